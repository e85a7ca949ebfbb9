//! Free text about a buyer.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The marker character that precedes an encrypted text in storage. No valid text contains this control
/// character, so encrypted and plain texts can share the string format that was used before feature
/// level 7.
const SEALED_MARK: char = '\u{1}';

/// Free text that staff write about a buyer, such as the reference of a transfer or the reason for a
/// refund. It may contain a name, so erasing the buyer must make it unreadable.
///
/// From feature level 7 on, the rules accept it only encrypted under the buyer's key. Equal texts about
/// one buyer have equal ciphertexts, so the rules can still detect a repeated reference.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BuyerText {
    /// The unencrypted text, as it was typed: in a request, in a response, or stored below feature level
    /// 7.
    Plain(String),
    /// The ciphertext, in Base64.
    Sealed(String),
}

impl BuyerText {
    /// Returns the text, or `None` if it is encrypted.
    pub fn readable(&self) -> Option<&str> {
        match self {
            Self::Plain(text) => Some(text),
            Self::Sealed(_) => None,
        }
    }

    /// Returns a copy of the text, or `None` if it is encrypted.
    pub fn to_plain(&self) -> Option<String> {
        self.readable().map(str::to_owned)
    }

    /// Returns the text in its stored form: unchanged if it is plain, and with a marker in front if it
    /// is encrypted. If the text is a bank transfer's reference, this form is also used as the name of
    /// the `Capture` that records the money.
    pub(crate) fn to_stored(&self) -> String {
        match self {
            Self::Plain(text) => text.clone(),
            Self::Sealed(ciphertext) => format!("{SEALED_MARK}{ciphertext}"),
        }
    }

    pub(crate) fn from_stored(stored: String) -> Self {
        match stored.strip_prefix(SEALED_MARK) {
            Some(ciphertext) => Self::Sealed(ciphertext.to_owned()),
            None => Self::Plain(stored),
        }
    }
}

impl From<String> for BuyerText {
    fn from(text: String) -> Self {
        Self::Plain(text)
    }
}

impl From<&str> for BuyerText {
    fn from(text: &str) -> Self {
        Self::Plain(text.to_owned())
    }
}

impl Serialize for BuyerText {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&self.to_stored())
    }
}

impl<'de> Deserialize<'de> for BuyerText {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        String::deserialize(from).map(Self::from_stored)
    }
}
