//! Pictures, named by the hash of their bytes.
//!
//! A picture arrives in chunks, one log entry each, so that no entry holds up a heartbeat or a purchase.
//! A final command makes it an [`Image`]. Until then an [`ImageUpload`] lists the chunks, and the
//! periodic `Tick` command deletes the chunks of an abandoned upload.
//!
//! Rules check sizes only. The node that receives the request checks the type and the hash.

pub mod command;
mod resize;
pub mod row;
pub(crate) mod rules;
pub mod sizes;

pub use row::{
    CHUNK_BYTES, ChunkBytes, IMAGE_BYTES_MAX, Image, ImageChunk, ImageFormat, ImageUpload,
};
pub use rules::{file_of, full_sizes, is_in_use};
