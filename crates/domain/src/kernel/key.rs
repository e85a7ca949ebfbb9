//! Keys: fixed-width and big-endian, so that the order of the bytes is the order of the values.
//!
//! A key type declares its width at compile time, so an oversized key does not compile, and no
//! offset is counted by hand: [`KeyPart::take`] reads back what [`KeyPart::put`] wrote.

use std::fmt;
use std::hash::{Hash, Hasher};

use super::id::{
    AddressId, ApiKeyId, EffectId, ImageId, MessageId, OrderId, ProductId, SaleId, SessionId,
    UserId, WaitlistEntryId, WebhookId,
};
use super::value::{Millis, Revision};

/// The maximum width of a key in bytes. The widest key in use holds a word of a product's name (22
/// bytes), the product's creation revision (8) and its id (16).
pub const KEY_BYTES_MAX: usize = 47;

/// A key or a key prefix, stored without an allocation.
#[derive(Clone, Copy)]
pub struct Key {
    len: u8,
    /// Zero-padded after `len`, so that keys compare at a fixed width, without calling `memcmp`.
    bytes: [u8; KEY_BYTES_MAX],
}

impl Key {
    /// The empty key: it sorts first, and is a prefix of every key.
    pub const EMPTY: Self = Self { len: 0, bytes: [0; KEY_BYTES_MAX] };

    /// Encodes a key, or the first parts of one.
    pub fn of<K: KeyPart>(parts: &K) -> Self {
        const { assert!(K::WIDTH <= KEY_BYTES_MAX, "this key is wider than KEY_BYTES_MAX") };
        let mut key = Self::EMPTY;
        parts.put(&mut key);
        key
    }

    /// Creates a key from its encoded bytes. Returns `None` if there are more than `KEY_BYTES_MAX`.
    #[inline]
    pub fn from_slice(bytes: &[u8]) -> Option<Self> {
        let mut key = Self::EMPTY;
        key.bytes.get_mut(..bytes.len())?.copy_from_slice(bytes);
        key.len = u8::try_from(bytes.len()).ok()?;
        Some(key)
    }

    /// Returns the key's encoded bytes.
    #[inline]
    pub fn as_slice(&self) -> &[u8] {
        self.bytes.get(..usize::from(self.len)).unwrap_or_default()
    }

    /// Decodes a whole key; `None` if bytes are missing, left over, or invalid.
    pub fn decode<K: KeyPart>(&self) -> Option<K> {
        let mut rest = self.as_slice();
        let key = K::take(&mut rest)?;
        if !rest.is_empty() {
            return None;
        }
        Some(key)
    }

    /// Returns the first key after all keys with this prefix; `None` if there is none.
    pub fn successor(mut self) -> Option<Self> {
        while let Some(last) = usize::from(self.len).checked_sub(1) {
            let byte = self.bytes.get_mut(last)?;
            if let Some(next) = byte.checked_add(1) {
                *byte = next;
                return Some(self);
            }
            *byte = 0;
            self.len = u8::try_from(last).ok()?;
        }
        None
    }

    #[inline]
    fn push(&mut self, part: &[u8]) {
        let start = usize::from(self.len);
        let end = start.saturating_add(part.len());
        let room = self.bytes.get_mut(start..end).expect("Key::of checked the width");
        room.copy_from_slice(part);
        self.len = u8::try_from(end).expect("a key is at most KEY_BYTES_MAX wide");
    }
}

/// A key as integers, which sort in the same order and compare faster: the key's bytes, padded with
/// zeros, then its length.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SortKey(u128, u128, u128);

impl From<Key> for SortKey {
    #[inline]
    fn from(key: Key) -> Self {
        let mut words = [[key.len; 16]; 3];
        words.as_flattened_mut().split_at_mut(KEY_BYTES_MAX).0.copy_from_slice(&key.bytes);
        let [a, b, c] = words;
        Self(u128::from_be_bytes(a), u128::from_be_bytes(b), u128::from_be_bytes(c))
    }
}

impl From<SortKey> for Key {
    #[inline]
    fn from(SortKey(a, b, c): SortKey) -> Self {
        let mut all = [0; 48];
        all.copy_from_slice([a.to_be_bytes(), b.to_be_bytes(), c.to_be_bytes()].as_flattened());
        let [bytes @ .., len] = all;
        Self { len, bytes }
    }
}

impl PartialEq for Key {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.bytes == other.bytes
    }
}

impl Eq for Key {}

impl PartialOrd for Key {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Key {
    #[inline]
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        SortKey::from(*self).cmp(&SortKey::from(*other))
    }
}

impl Hash for Key {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.as_slice().hash(state);
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_slice().iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// One part of a key, or a whole key. A tuple of parts encodes as those parts in order.
pub trait KeyPart: Sized {
    /// The fixed width of the encoded key part, in bytes.
    const WIDTH: usize;
    /// Appends the encoding of this key part to `key`.
    fn put(&self, key: &mut Key);
    /// Decodes the part from the front of `bytes`, and advances past it.
    fn take(bytes: &mut &[u8]) -> Option<Self>;
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (part, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*part)
}

impl KeyPart for () {
    const WIDTH: usize = 0;
    fn put(&self, _: &mut Key) {}
    fn take(_: &mut &[u8]) -> Option<Self> {
        Some(())
    }
}

impl KeyPart for bool {
    const WIDTH: usize = 1;
    #[inline]
    fn put(&self, key: &mut Key) {
        key.push(&[u8::from(*self)]);
    }
    fn take(bytes: &mut &[u8]) -> Option<Self> {
        match take::<1>(bytes)? {
            [0] => Some(false),
            [1] => Some(true),
            _ => None,
        }
    }
}

macro_rules! numbers {
    ($($number:ty),*) => {$(
        impl KeyPart for $number {
            const WIDTH: usize = size_of::<$number>();
            #[inline]
            fn put(&self, key: &mut Key) {
                key.push(&self.to_be_bytes());
            }
            fn take(bytes: &mut &[u8]) -> Option<Self> {
                take(bytes).map(<$number>::from_be_bytes)
            }
        }
    )*};
}

numbers!(u8, u16, u32, u64, u128);

macro_rules! ids {
    ($($id:ty),*) => {$(
        impl KeyPart for $id {
            const WIDTH: usize = 16;
            #[inline]
            fn put(&self, key: &mut Key) {
                self.get().put(key);
            }
            fn take(bytes: &mut &[u8]) -> Option<Self> {
                u128::take(bytes).map(Self::new)
            }
        }
    )*};
}

ids!(
    AddressId,
    ApiKeyId,
    EffectId,
    OrderId,
    ImageId,
    MessageId,
    ProductId,
    SaleId,
    SessionId,
    UserId,
    WaitlistEntryId,
    WebhookId
);

impl KeyPart for Revision {
    const WIDTH: usize = 8;
    #[inline]
    fn put(&self, key: &mut Key) {
        self.get().put(key);
    }
    fn take(bytes: &mut &[u8]) -> Option<Self> {
        u64::take(bytes).map(Self::new)
    }
}

/// Instants before 1970 sort before those after: the sign bit is flipped.
impl KeyPart for Millis {
    const WIDTH: usize = 8;
    #[inline]
    fn put(&self, key: &mut Key) {
        key.push(&(self.get() ^ i64::MIN).to_be_bytes());
    }
    fn take(bytes: &mut &[u8]) -> Option<Self> {
        take(bytes).map(|bytes| Self::new(i64::from_be_bytes(bytes) ^ i64::MIN))
    }
}

impl<const N: usize> KeyPart for [u8; N] {
    const WIDTH: usize = N;
    #[inline]
    fn put(&self, key: &mut Key) {
        key.push(self);
    }
    fn take(bytes: &mut &[u8]) -> Option<Self> {
        take(bytes)
    }
}

macro_rules! tuples {
    ($(($($part:ident),+);)*) => {$(
        impl<$($part: KeyPart),+> KeyPart for ($($part,)+) {
            const WIDTH: usize = 0 $(+ $part::WIDTH)+;
            #[expect(non_snake_case, reason = "each value is named after its type")]
            #[inline]
            fn put(&self, key: &mut Key) {
                let ($($part,)+) = self;
                $($part.put(key);)+
            }
            fn take(bytes: &mut &[u8]) -> Option<Self> {
                Some(($($part::take(bytes)?,)+))
            }
        }
    )*};
}

tuples! {
    (A, B);
    (A, B, C);
    (A, B, C, D);
}
