//! What a later release could add, to test nodes of two releases together. Compiled only with the
//! cargo feature `next`: nothing in here is part of the product.
//!
//! The build with this feature has `-next` after its version, and knows one more feature level. It
//! has one more table ([`row`]), two more indexes over existing rows ([`index`]), one more command
//! ([`command`]), and one more optional field each in orders (`noted_at`) and in `ReturnReceive`
//! (`note`). Below its level it must store and answer what this release does, byte for byte.
//! `storage/tests/next` and `tests/next` test this.

pub mod command;
pub mod index;
pub mod row;
mod rules;
