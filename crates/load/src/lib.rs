//! `demo`, `rehearse` and `bench`: real nodes on loopback, and the traffic that is sent to them.
//!
//! - `local_cluster`: node processes that end with the command that started them
//! - `connection`: raw HTTP/1.1 over keep-alive connections, cheap enough that the load generator
//!   does not compete for the CPU with the nodes it measures
//! - `nodes`: a connection pool, and retries until the response is definite
//! - `user`: one user's requests through that pool; `purchase`: the requests of a buyer
//! - `draw`: a sale that opens with a draw as soon as everybody has entered
//! - `audit`: the checks of units, orders, money and state hashes after a run
//! - `demo`: one sale, a killed leader, and a verdict on units and money
//! - `rehearse`: a whole drop, with stand-ins for the payment provider and the mail server
//! - `bench`: purchases per second or a whole opening, and an audit afterwards

#![expect(missing_docs, reason = "only `cli` uses it, and most fields are its flags")]
#![expect(
    clippy::format_push_string,
    reason = "text for people: one more allocation reads better than a write that cannot fail"
)]

pub mod bench;
pub mod demo;
pub mod rehearse;

mod audit;
mod connection;
mod draw;
mod html;
mod label;
mod latency;
pub mod local_cluster;
mod nodes;
mod purchase;
mod requests;
mod usage;
mod user;
