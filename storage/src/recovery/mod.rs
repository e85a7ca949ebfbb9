//! Backups, archives and offline inspection.

pub mod backup;
pub mod cipher;
pub mod inspect;
mod inspect_log;
pub mod log_archive;
pub mod order_archive;
