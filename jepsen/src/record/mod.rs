//! The records of a run: their types, and how they are written and read back.
//!
//! Reading order: [`run_metadata`] (what was run: `test.json`), [`http`] (requests and responses),
//! [`invocation`] and [`account`] (what a client may ask for), [`classify`] (how a response becomes
//! an event), [`history`] and [`run_event`] (the events), [`recorder`] (writing them during a run),
//! [`dump`] and [`rows`] (what each node shows at the end), [`node_log`], [`inspect`] (what is left
//! on disk), [`copy`] (what backups held), [`reopening`] (what restored shops sold), [`bucket`]
//! (runs that lose all hosts), and [`edn`] (an export for other checkers).
//!
//! Nothing here starts a node, and nothing here judges.

pub mod run_metadata;

pub mod http;
pub mod invocation;

pub mod account;

mod answer;
pub mod classify;
mod codes;

pub mod history;
pub mod payment;
pub mod probe;
pub mod purchase;
pub mod recorder;
pub mod refund;
pub mod run_event;

pub mod copy;
pub mod dump;
pub mod inspect;
pub mod node_log;
pub mod reopening;
pub mod rows;

pub mod bucket;
pub mod call_off;
pub mod draw;
pub mod edn;
pub mod json_file;
pub mod outcome;
pub mod timestamp;
pub mod transfer;
pub mod variants;
pub mod visit;
pub mod waitlist;
pub mod withdrawal;
