//! The bytes of a response. Shared content is compressed only once, however many clients get it.

use std::cell::RefCell;
use std::io::Write as _;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use zstd::bulk::Compressor;

/// A fast level, to leave CPU time for purchases.
const ZSTD_LEVEL: i32 = 1;

thread_local! {
    /// Kept, because setting one up allocates and clears its tables.
    static ZSTD: RefCell<Option<Compressor<'static>>> = const { RefCell::new(None) };
}

/// A value of `Content-Encoding`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Encoding {
    Zstd,
    Gzip,
}

impl Encoding {
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Zstd => "zstd",
            Self::Gzip => "gzip",
        }
    }

    fn compress(self, body: &[u8]) -> Option<Bytes> {
        let compressed = match self {
            Self::Zstd => ZSTD.with_borrow_mut(|kept| match kept {
                Some(compressor) => compressor.compress(body),
                None => kept.insert(Compressor::new(ZSTD_LEVEL)?).compress(body),
            }),
            Self::Gzip => {
                let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
                encoder.write_all(body).and_then(|()| encoder.finish())
            }
        };
        compressed.ok().map(Bytes::from)
    }
}

/// The bytes of a response.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Content {
    plain: Bytes,
    /// The compressed forms, by [`Encoding`]. Only shared content caches them.
    compressed: Option<Arc<[OnceLock<Option<Bytes>>; 2]>>,
}

impl<T: Into<Bytes>> From<T> for Content {
    fn from(plain: T) -> Self {
        Self { plain: plain.into(), compressed: None }
    }
}

impl Content {
    /// Makes all clones of this content share its compressed forms.
    #[must_use]
    pub fn shared(self) -> Self {
        Self { compressed: Some(Arc::default()), ..self }
    }

    /// Its bytes, not compressed.
    pub const fn plain(&self) -> &Bytes {
        &self.plain
    }

    /// Its uncompressed bytes, owned.
    pub fn into_plain(self) -> Bytes {
        self.plain
    }

    pub(crate) fn compressed(&self, encoding: Encoding) -> Option<Bytes> {
        let compress = || encoding.compress(&self.plain);
        match &self.compressed {
            Some(forms) => forms[encoding as usize].get_or_init(compress).clone(),
            None => compress(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shared_content_is_compressed_once_for_each_encoding() {
        let content = Content::from("lamp ".repeat(500)).shared();
        let zstd = content.clone().compressed(Encoding::Zstd).unwrap();
        assert_eq!(zstd::decode_all(&zstd[..]).unwrap(), content.plain);
        assert_ne!(content.compressed(Encoding::Gzip).unwrap(), zstd);
        assert_eq!(content.compressed(Encoding::Zstd).unwrap().as_ptr(), zstd.as_ptr());
    }
}
