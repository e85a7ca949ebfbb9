//! The frozen stored formats ("shapes") of release 0.1.0: version 1 of command outcomes and of the rows
//! that they hold.
//!
//! A cluster at feature level 1 writes these bytes, and every later release reads them. From level 2
//! on the types are written as they are declared in their aggregates, as version 2.
//!
//! Each shape is a [remote definition](https://serde.rs/remote-derive.html) of the live type, so
//! nothing is converted or copied, and a live type that changes without its shape does not compile.
//! **No shape ever gains, loses or moves a byte.** A field that level 1 lacks is marked `absent`.

mod catalogue;
mod order;
mod outcome;
mod shape;
mod shop;
mod users;
