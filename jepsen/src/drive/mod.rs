//! The driver of a run: real nodes, clients that send requests, and a nemesis that injects faults.
//!
//! Reading order: [`workload`] (what clients do, without sockets or clocks), [`http_client`],
//! [`client_loop`], [`crowd`], [`steady_buyer`] and [`admin_client`] (sending the requests),
//! [`cluster`] and [`probe`] (the nodes), [`nemesis`] (the faults), [`run`] (one run, with its
//! [`people`], [`final_phase`] and [`inspection`]), [`resume`] (a run on the data of an earlier
//! one), and [`child_run`], [`matrix`] and [`soak`] (many runs in a row). [`bucket`] has the runs
//! in which a shop outlives its hosts.

pub mod workload;

pub mod admin_client;
pub mod client_loop;
pub mod crowd;
pub mod http_client;
pub mod probe;
pub mod steady_buyer;

pub mod cluster;
pub mod nemesis;
pub mod provider;

pub mod binary;
pub mod final_phase;
pub mod inspection;
pub mod people;
pub mod resume;
pub mod run;

pub mod bucket;

pub mod child_run;
pub mod matrix;
pub mod soak;
