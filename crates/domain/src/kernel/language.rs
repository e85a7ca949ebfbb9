//! The language of an account and of its mails.
//!
//! The rules only store it. Which languages have texts is up to the message catalogue, which may
//! differ between the nodes of a cluster.

use std::fmt;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::version::Level;

/// Room for a language, a script and a region or variant, such as `ca-ES-valencia`.
const TAG_BYTES_MAX: usize = 16;

/// The language that a user reads. Release 0.1.0 knows only the first two variants, whose encoding
/// must not change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Language {
    /// `en`
    #[serde(rename = "en")]
    English,
    /// `ko`
    #[serde(rename = "ko")]
    Korean,
    /// Any other language, from feature level 2 on.
    #[serde(rename = "other")]
    Other(LanguageTag),
}

impl Language {
    /// Returns the language with this BCP 47 tag; `None` unless it is 1 to 16 letters, digits and
    /// hyphens.
    pub fn from_tag(tag: &str) -> Option<Self> {
        match tag {
            "en" => Some(Self::English),
            "ko" => Some(Self::Korean),
            _ => LanguageTag::new(tag).map(Self::Other),
        }
    }

    /// Returns the language's BCP 47 tag.
    pub fn tag(&self) -> &str {
        match self {
            Self::English => "en",
            Self::Korean => "ko",
            Self::Other(tag) => tag.as_str(),
        }
    }

    /// Returns the lowest feature level that can store this language.
    pub const fn since(&self) -> Level {
        match self {
            Self::English | Self::Korean => Level::FIRST,
            Self::Other(_) => Level::SECOND,
        }
    }
}

/// A BCP 47 tag. It is stored as a string, so the limit on its length is not part of the format.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct LanguageTag([u8; TAG_BYTES_MAX]);

impl LanguageTag {
    fn new(tag: &str) -> Option<Self> {
        let mut padded = [0; TAG_BYTES_MAX];
        padded.get_mut(..tag.len())?.copy_from_slice(tag.as_bytes());
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        if !tag.is_empty() && tag.bytes().all(is_allowed) { Some(Self(padded)) } else { None }
    }

    fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or_default().trim_end_matches('\0')
    }
}

impl fmt::Debug for LanguageTag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl Serialize for LanguageTag {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for LanguageTag {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let tag = String::deserialize(deserializer)?;
        Self::new(&tag).ok_or_else(|| D::Error::custom("invalid language tag"))
    }
}
