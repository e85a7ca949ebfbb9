//! `demo`, `rehearse` and `bench`: real nodes on loopback, and the traffic that is sent to them.
//!
//! - `local_cluster`: node processes that end with the command that started them
//! - `connection`: raw HTTP/1.1 over keep-alive connections, cheap enough that the load generator
//!   does not compete for the CPU with the nodes it measures
//! - `retry_client`: retries a request on other nodes until the response is definite
//! - `draw`: a sale that opens with a draw as soon as everybody has entered
//! - `orders`: the orders of a sale with their money, for the checks after a run
//! - `demo`: one sale, a killed leader, and a verdict on units and money
//! - `rehearse`: a whole drop, with stand-ins for the payment provider and the mail server
//! - `bench`: purchases per second, and an audit afterwards

pub(crate) mod bench;
pub(crate) mod demo;
pub(crate) mod rehearse;

mod connection;
mod draw;
mod latency;
pub(crate) mod local_cluster;
mod orders;
mod requests;
mod retry_client;
