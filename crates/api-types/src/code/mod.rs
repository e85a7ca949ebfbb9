//! Error codes, each with its HTTP status and whether a retry can help.
//!
//! The code and its status are the contract. Its title and detail are in the message catalogue.

mod table;

use serde::{Deserialize, Deserializer};

pub use self::table::Code;

impl Code {
    /// Returns the error code's name in the API.
    pub const fn as_str(self) -> &'static str {
        self.row().0
    }

    /// Returns the HTTP status.
    pub const fn status(self) -> u16 {
        self.row().1
    }

    /// Returns whether repeating the request can help.
    pub const fn is_retryable(self) -> bool {
        self.row().2
    }

    /// Returns this code's position in [`Code::ALL`].
    pub const fn index(self) -> usize {
        self as usize
    }
}

impl std::fmt::Display for Code {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(self.as_str())
    }
}

impl<'de> Deserialize<'de> for Code {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        String::deserialize(from).map(|word| word.as_str().into())
    }
}
