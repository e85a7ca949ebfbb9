//! Pictures, named by the hash of their bytes.
//!
//! A picture arrives in chunks, one log entry each, so that no entry holds up a heartbeat or a
//! purchase. A last command makes it an [`Image`]. Until then an [`ImageUpload`] lists the chunks,
//! and a Tick drops those of an upload that was given up.
//!
//! Rules check sizes only. Type and hash are up to the node that takes the request.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{
    CHUNK_BYTES, ChunkBytes, IMAGE_BYTES_MAX, Image, ImageChunk, ImageFormat, ImageUpload,
};
pub use rules::{full_sizes, is_in_use};
