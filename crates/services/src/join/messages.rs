//! What a new host and a member say to each other, as one JSON document each.
//!
//! The connection is encrypted, and each side has proved the key that the token names. Hosts may run
//! different releases, so a new field needs a default.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::names::BrowserPorts;

/// What a joining host asks.
#[derive(Serialize, Deserialize)]
pub struct JoinRequest {
    /// Known only to this host. With it, the host may use its token again.
    pub secret: String,
    /// Its address; `None` for the one that it calls from.
    pub address: Option<IpAddr>,
    /// Its port for the other hosts.
    pub peer_port: u16,
    /// What the host says to callers while it waits, at its peer port and at `listening`.
    pub echo: String,
    /// Ports for browsers at which it waits.
    pub listening: Vec<u16>,
    /// Ports for browsers that another program has.
    pub busy: Vec<u16>,
}

/// All that the host needs to start its node. `S` is the form of its settings.
#[derive(Serialize, Deserialize)]
pub struct JoinResponse<S> {
    /// The name of the new node.
    pub name: String,
    /// Its address.
    pub address: IpAddr,
    /// Name, REST address and peer address of each other member.
    pub members: Vec<[String; 3]>,
    /// The text of the key file.
    pub master_key: String,
    /// Where nodes serve browsers.
    pub ports: Option<BrowserPorts>,
    /// The settings that all hosts share.
    pub settings: S,
    /// What the operator should know.
    pub warnings: Vec<String>,
}

/// Why a host was not admitted.
#[derive(Serialize, Deserialize)]
pub enum JoinError {
    /// Why no member would let it join, with the remedy.
    Refused(String),
    /// Why this member cannot answer now.
    Later(String),
}
