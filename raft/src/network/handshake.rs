//! The version handshake: the first frame each way names the release and the protocols it supports.
//!
//! ```text
//! oldest protocol u16 | newest protocol u16 | length u8 | release | encoded `Hello` or `Welcome`
//! ```
//!
//! Numbers are little endian. The part in front of the encoded value never changes, so that two releases
//! without a common protocol can still identify themselves. The value is decoded only if both sides
//! share a protocol.

use std::fmt;

use bytes::{Buf, BufMut, Bytes};
use firstcome_storage::codec::{self, DecodeError};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::frame::Frame;
use super::incompatible::Incompatibility;
use crate::network::protocol::PROTOCOL;

const ADVICE: &str = "stop all nodes, and start them with the later release: see `firstcome manual \
                      operate/upgrade#from-an-older-release`";

/// A node's software release, and the range of peer protocol versions that it supports.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PeerVersion {
    oldest: u16,
    newest: u16,
    release: String,
}

impl PeerVersion {
    /// Returns this build's release and the range of protocol versions that it speaks.
    fn own() -> Self {
        let release = codec::RELEASE.to_owned();
        Self { oldest: PROTOCOL, newest: PROTOCOL, release }
    }

    const fn is_compatible_with(&self, other: &Self) -> bool {
        self.oldest <= other.newest && other.oldest <= self.newest
    }
}

impl fmt::Display for PeerVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { oldest, newest, release } = self;
        if oldest == newest {
            write!(f, "release {release} (peer protocol {newest})")
        } else {
            write!(f, "release {release} (peer protocols {oldest} to {newest})")
        }
    }
}

/// A handshake message: the sender's release and protocol versions, and a payload that is decoded only
/// if both sides share a protocol.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Handshake<T> {
    version: PeerVersion,
    value: Option<T>,
}

impl<T> Handshake<T> {
    /// Wraps `value` in a handshake that names this build's release and protocol versions.
    pub(crate) fn own(value: T) -> Self {
        Self { version: PeerVersion::own(), value: Some(value) }
    }

    /// Returns the payload if the two releases share a protocol; otherwise the incompatibility.
    pub(crate) fn into_payload(self) -> Result<T, Incompatibility> {
        let own = PeerVersion::own();
        let version = self.version;
        self.value.ok_or_else(|| {
            Incompatibility::Release(format!(
                "the peer is {version}, but this node is {own}; {ADVICE}"
            ))
        })
    }

    /// Builds a handshake without a payload, as from a `release` that speaks only `protocol`.
    #[cfg(test)]
    pub(crate) fn foreign(release: &str, protocol: u16) -> Self {
        let release = release.to_owned();
        Self { version: PeerVersion { oldest: protocol, newest: protocol, release }, value: None }
    }
}

impl<T: Serialize + DeserializeOwned> Frame for Handshake<T> {
    fn put(&self, body: &mut Vec<u8>) {
        body.put_u16_le(self.version.oldest);
        body.put_u16_le(self.version.newest);
        let release = self.version.release.as_bytes();
        body.put_u8(u8::try_from(release.len()).expect("a release has a short name"));
        body.put_slice(release);
        if let Some(value) = &self.value {
            codec::encode_into(value, body);
        }
    }

    fn take(mut body: Bytes) -> Result<Self, DecodeError> {
        let error = |what: &str| DecodeError::malformed(format!("greeting: {what}"));
        if body.len() < 5 {
            return Err(error("cut short"));
        }
        let oldest = body.get_u16_le();
        let newest = body.get_u16_le();
        let length = usize::from(body.get_u8());
        if oldest > newest || body.len() < length {
            return Err(error("not a release"));
        }
        let release = String::from_utf8(body.split_to(length).to_vec());
        let release = release.map_err(|_| error("not a release"))?;
        let version = PeerVersion { oldest, newest, release };
        // Do not decode the payload of an incompatible peer, because it may have another format.
        if !version.is_compatible_with(&PeerVersion::own()) {
            return Ok(Self { version, value: None });
        }
        Ok(Self { version, value: Some(codec::decode(&body)?) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::protocol::Welcome;

    fn sent(handshake: &Handshake<Welcome>) -> Handshake<Welcome> {
        let mut body = Vec::new();
        handshake.put(&mut body);
        Handshake::take(body.into()).unwrap()
    }

    #[test]
    fn a_handshake_is_accepted_if_the_protocol_version_ranges_overlap() {
        assert_eq!(sent(&Handshake::own(Welcome::Yes)).into_payload(), Ok(Welcome::Yes));
        let mut newer = Handshake::own(Welcome::Removed);
        newer.version.newest = 9;
        assert_eq!(sent(&newer).into_payload(), Ok(Welcome::Removed));
    }

    #[test]
    fn a_handshake_of_release_0_5_0_is_refused() {
        let mut older = Handshake::own(Welcome::Yes);
        older.version = PeerVersion { oldest: 1, newest: 3, release: "0.5.0".to_owned() };
        assert!(sent(&older).into_payload().is_err());
    }

    #[test]
    fn the_error_for_incompatible_protocols_names_both_releases() {
        let why = sent(&Handshake::foreign("7.8.9", 9)).into_payload().unwrap_err();
        let own = codec::RELEASE;
        let expected = format!(
            "the peer is release 7.8.9 (peer protocol 9), but this node is release {own} (peer \
             protocol 4); {ADVICE}"
        );
        assert_eq!(why.to_string(), expected);
    }

    /// Whatever a later release sends after its name, this release must still be able to read the
    /// name.
    #[test]
    fn a_handshake_of_an_unknown_protocol_is_refused_without_parsing_its_payload() {
        let mut body = Vec::new();
        Handshake::<Welcome>::foreign("7.8.9", 9).put(&mut body);
        body.extend_from_slice(b"\xff\xfe something new");
        assert!(Handshake::<Welcome>::take(body.into()).unwrap().into_payload().is_err());
    }
}
