//! Command encoding. The consensus code treats a command as opaque bytes with a header and an optional
//! idempotency key.
//!
//! This is the only file in this crate that encodes or decodes commands. A command is encoded once, by
//! the node that received the request, and decoded once per node, when it is applied. Metrics count both
//! operations.

use bytes::Bytes;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Command, Refusal};
use firstcome_storage::codec::{self, DecodeError};

use crate::store::counters::Counters;

/// Returns the refusal for a command that is not available at feature level `level`, or `None` if
/// it may be proposed.
pub(crate) fn unavailable(command: &Command, level: Level) -> Option<Refusal> {
    firstcome_domain::unavailable(&command.action, level)
}

/// Encodes a command that this node is about to propose.
pub(crate) fn encode(command: &Command, level: Level, counters: &Counters) -> Bytes {
    counters.commands_encoded.inc();
    codec::encode_command(command, level)
}

/// Decodes a command that is being applied.
pub(crate) fn decode(bytes: &[u8], counters: &Counters) -> Result<Command, DecodeError> {
    counters.commands_decoded.inc();
    codec::decode_command(bytes)
}

/// Returns whether a command that a peer has forwarded begins with the header of a format that this
/// release can read.
///
/// The check keeps commands from another release out of the log, where they would stop every node that
/// cannot read them. The bytes after the header are not checked, because the sender is a trusted cluster
/// member.
pub(crate) fn has_known_header(bytes: &[u8]) -> bool {
    codec::is_known_command(bytes)
}

/// Checks whether the command has an idempotency key, so that sending it again is safe.
pub(crate) const fn is_keyed(command: &Command) -> bool {
    command.receipt.is_some()
}

/// Decodes a stored command, and returns the name of its action.
pub(crate) fn name(bytes: &[u8]) -> Result<&'static str, DecodeError> {
    codec::decode_command(bytes).map(|command| command.action.name())
}
