//! Disaster recovery: the archives that a running node keeps, and offline restore and recovery.

pub(crate) mod backup;
pub(crate) mod damage;
pub(crate) mod log_archive;
pub(crate) mod look_ahead;
pub(crate) mod offline;
pub(crate) mod order_archive;
pub(crate) mod recover;
pub(crate) mod restore;
