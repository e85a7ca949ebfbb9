//! Schema versions and feature levels: how a type's bytes may change between releases.
//!
//! A stored value begins with the version of its type. A release reads every version that was ever
//! written, and writes the version that the cluster's feature level allows, so that nodes of two
//! releases store the same bytes. A type that never changed needs no code: `impl Versioned for X {}`.
//! `docs/internals/extending.md` shows how to change one.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The release of this build. Builds with the cargo feature `next` simulate a later release.
pub const RELEASE: &str = if cfg!(feature = "next") {
    concat!(env!("CARGO_PKG_VERSION"), "-next")
} else {
    env!("CARGO_PKG_VERSION")
};

/// The previous release, whose level is [`Level::FLOOR`]. Only it can run in one cluster with this one.
pub const FLOOR_RELEASE: &str = "0.7.0";

/// A cluster's feature level: the version of the rules and stored formats that it uses. An operator
/// raises it once all nodes run a release that supports the new level. Release 0.1 is level 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct Level(pub u16);

impl Level {
    /// The feature level of a cluster whose level was never raised.
    pub const FIRST: Self = Self(1);
    /// The feature level of release 0.2.0. The stored formats of feature level 1 are in `level1/`.
    pub const SECOND: Self = Self(2);
    /// The level of release 0.3.0. [`Feature`](super::feature::Feature) lists what it enables.
    pub const THIRD: Self = Self(3);
    /// The level of release 0.4.0.
    pub const FOURTH: Self = Self(4);
    /// The level of release 0.5.0.
    pub const FIFTH: Self = Self(5);
    /// The level of release 0.6.0.
    pub const SIXTH: Self = Self(6);
    /// The level of release 0.7.0.
    pub const SEVENTH: Self = Self(7);
    /// The level of release 0.8.0.
    pub const EIGHTH: Self = Self(8);
    /// The lowest level at which this release sells: that of the previous release. The rules replay
    /// every level, but all code above them assumes this one or a later one.
    pub const FLOOR: Self = Self::SEVENTH;
    /// The highest level of this release.
    pub const NEWEST: Self = Self::EIGHTH;
    /// The highest feature level that this build supports. It is `NEWEST`, or one more in a build that
    /// simulates a later release (cargo feature `next`).
    pub const KNOWN: Self = Self(Self::NEWEST.0 + if cfg!(feature = "next") { 1 } else { 0 });

    /// Returns feature level 2 if `uses_level_2`, and otherwise feature level 1.
    pub(crate) const fn second_if(uses_level_2: bool) -> Self {
        if uses_level_2 { Self::SECOND } else { Self::FIRST }
    }
}

/// Serializes values into bytes. The storage codec is one implementation.
pub trait Encoder {
    /// The result of encoding.
    type Output;
    /// Encodes one value.
    fn value<T: Serialize>(self, value: &T) -> Self::Output;
}

/// Reads values out of bytes.
pub trait Decoder {
    /// The decoding error.
    type Error;
    /// Decodes one value.
    fn value<T: DeserializeOwned>(self) -> Result<T, Self::Error>;
}

/// A type whose bytes have a version. The first is 1; no type has a version 0.
///
/// A type with a second version must override every method: the defaults are correct for version 1
/// only, and do not compile for a type with another version.
///
/// ```compile_fail
/// # use firstcome_domain::kernel::version::{Level, Versioned};
/// #[derive(serde::Serialize, serde::Deserialize)]
/// struct Note(String);
///
/// impl Versioned for Note {
///     const VERSION: u8 = 2;
/// }
///
/// Note::version_at(Level::FIRST);
/// ```
pub trait Versioned: Serialize + DeserializeOwned {
    /// The newest version this release writes.
    const VERSION: u8 = 1;

    /// Returns the format version in which a cluster at this feature level stores the type. The
    /// default is 1.
    fn version_at(_level: Level) -> u8 {
        const { assert!(Self::VERSION == 1, "a type with a second version says when it writes it") };
        1
    }

    /// Encodes the value in a format version that [`Versioned::version_at`] returned.
    fn encode<E: Encoder>(&self, _version: u8, encoder: E) -> E::Output {
        const { assert!(Self::VERSION == 1, "a type with a second version encodes each of them") };
        encoder.value(self)
    }

    /// Decodes a value of any version up to [`Versioned::VERSION`]; `None` for a later one.
    fn decode<D: Decoder>(version: u8, decoder: D) -> Option<Result<Self, D::Error>> {
        const { assert!(Self::VERSION == 1, "a type with a second version decodes each of them") };
        if version != 1 {
            return None;
        }
        Some(decoder.value())
    }
}
