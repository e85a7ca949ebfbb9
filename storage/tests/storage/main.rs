//! What storage promises, from outside: on a real disk, and on one that loses what was not
//! synced.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod contents;
mod running;
mod shop;

mod apply;
mod blobs;
mod checking;
mod crash;
mod damage;
mod directory;
mod failing;
mod golden;
mod inspect;
mod later;
mod lists;
mod log;
mod names;
mod new_cluster;
mod next_build;
mod purchase;
#[path = "../next/recorded.rs"]
mod recorded;
mod retention;
mod snapshot;
mod views;
mod volatile;
