//! Identifiers: a prefix that names the kind, and a `UUIDv7` in 26 characters of Crockford base32.
//!
//! The node that receives a request generates the ids in the command. A retry through another node
//! proposes different ids, so it is recognised by its idempotency receipt, not by an id. Ids are never
//! secrets. For rows that `decide` itself creates, [`derived`] builds the `UUIDv7` from the log entry's
//! time and revision. Source: RFC 9562 section 5.7; the alphabet is Crockford's.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::value::{Revision, Stamp};

/// The characters of ids and order numbers: Crockford's base 32.
pub const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

const PREFIX_CHARS: usize = 4;

/// Length of an id without its prefix: 128 bits in groups of five.
const ENCODED_CHARS: usize = 26;

/// Text that is not an id of the expected kind.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not a valid {prefix}... id")]
pub struct InvalidId {
    /// The expected prefix, with its underscore.
    pub prefix: &'static str,
}

/// Writes an id as text: its prefix, then its encoded bits. Uses a single write, so that a `String`
/// is allocated once.
fn encode(prefix: &str, mut bits: u128, out: &mut impl fmt::Write) -> fmt::Result {
    let mut text = [0; PREFIX_CHARS + ENCODED_CHARS];
    let (start, letters) = text.split_at_mut(PREFIX_CHARS);
    start.copy_from_slice(prefix.as_bytes());
    for letter in letters.iter_mut().rev() {
        let index = usize::try_from(bits & 31).unwrap_or(0);
        *letter = ALPHABET.get(index).copied().unwrap_or(b'0');
        bits >>= 5;
    }
    out.write_str(str::from_utf8(&text).map_err(|_| fmt::Error)?)
}

fn decode(text: &str) -> Option<u128> {
    if text.len() != ENCODED_CHARS {
        return None;
    }
    let mut bits: u128 = 0;
    for (place, byte) in text.bytes().enumerate() {
        let value = ALPHABET.binary_search(&byte).ok()?;
        if place == 0 && value > 7 {
            return None; // 26 groups are 130 bits; the top two must be zero.
        }
        bits = (bits << 5) | u128::try_from(value).ok()?;
    }
    Some(bits)
}

/// Builds the `UUIDv7` of a row whose id is generated while a log entry is applied. It holds 48 bits of
/// the entry's timestamp, 12 bits of `counter` (one sequence per id prefix and log entry), and 62 bits
/// of the entry's index.
pub fn derived(stamp: Stamp, counter: u16) -> u128 {
    let time = u128::from(stamp.now.get().unsigned_abs()) & ((1 << 48) - 1);
    let counter = u128::from(counter & 0x0fff);
    let revision = u128::from(stamp.revision.get()) & ((1 << 62) - 1);
    (time << 80) | (7 << 76) | (counter << 64) | (2 << 62) | revision
}

/// Extracts the revision and the counter from an id that [`derived`] built. Returns `None` if the
/// id is not a `UUIDv7`.
pub(crate) fn derived_from(id: u128) -> Option<(Revision, u16)> {
    let revision = u64::try_from(id & ((1 << 62) - 1)).ok()?;
    let counter = u16::try_from((id >> 64) & 0x0fff).ok()?;
    if (id >> 76) & 0xf == 7 && (id >> 62) & 3 == 2 {
        Some((Revision::new(revision), counter))
    } else {
        None
    }
}

macro_rules! ids {
    ($($(#[$doc:meta])* $name:ident = $prefix:literal;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(u128);

        impl $name {
            /// What every id of this kind begins with.
            pub const PREFIX: &'static str = $prefix;

            /// Wraps the 128 bits of a `UUIDv7`.
            pub const fn new(bits: u128) -> Self {
                Self(bits)
            }

            /// Returns the 128 bits. Ordering by them sorts ids by creation time.
            pub const fn get(self) -> u128 {
                self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                const { assert!($prefix.len() == PREFIX_CHARS) };
                encode($prefix, self.0, f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }

        impl FromStr for $name {
            type Err = InvalidId;

            fn from_str(text: &str) -> Result<Self, InvalidId> {
                text.strip_prefix($prefix)
                    .and_then(decode)
                    .map(Self)
                    .ok_or(InvalidId { prefix: $prefix })
            }
        }
    )*};
}

ids! {
    /// A user: a customer or a member of staff.
    UserId = "usr_";
    /// A product.
    ProductId = "prd_";
    /// A sale.
    SaleId = "sal_";
    /// A picture. Its bits are the first half of the SHA-256 of its bytes.
    ImageId = "img_";
    /// A saved address.
    AddressId = "adr_";
    /// A login.
    SessionId = "ses_";
    /// An API key.
    ApiKeyId = "key_";
    /// An effect: a pending mail or call to a payment provider.
    EffectId = "eff_";
    /// An order.
    OrderId = "ord_";
    /// The only payment of an order. Its id has the same bits as the order's, so either can be found
    /// from the other without an index.
    PaymentId = "pay_";
    /// A refund of a payment.
    RefundId = "rfd_";
    /// A waitlist entry.
    WaitlistEntryId = "wle_";
    /// A webhook.
    WebhookId = "whk_";
    /// A mailing: a message from staff, or a notice.
    MessageId = "msg_";
    /// The id of an event, derived from the index and time of its log entry and from its offset within
    /// that entry.
    EventId = "evt_";
}

impl OrderId {
    /// Returns the id of the order's payment, which has the same bits as the order's id.
    pub const fn payment(self) -> PaymentId {
        PaymentId(self.0)
    }
}

impl PaymentId {
    /// Returns the id of the order that this payment belongs to.
    pub const fn order(self) -> OrderId {
        OrderId(self.0)
    }
}
