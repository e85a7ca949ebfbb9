//! What a new host and a member say to each other, as one JSON document each.
//!
//! The connection is encrypted, and each side has proved the key that the token names. Hosts may run
//! different releases, so a new field needs a default.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::settings::{BrowserPorts, SettingsFile};

#[derive(Serialize, Deserialize)]
pub(crate) struct JoinRequest {
    /// Known only to this host. With it, the host may use its token again.
    pub(crate) secret: String,
    /// `None` for the address that it calls from.
    pub(crate) address: Option<IpAddr>,
    pub(crate) peer_port: u16,
    /// What the host says to callers while it waits, at its peer port and at `listening`.
    pub(crate) echo: String,
    pub(crate) listening: Vec<u16>,
    /// Ports for browsers that another program has.
    pub(crate) busy: Vec<u16>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Welcome {
    /// The name and the address of the new node.
    pub(crate) name: String,
    pub(crate) address: IpAddr,
    /// Name, REST address and peer address of each other member.
    pub(crate) members: Vec<[String; 3]>,
    /// The text of the key file.
    pub(crate) master_key: String,
    pub(crate) ports: Option<BrowserPorts>,
    pub(crate) settings: SettingsFile,
    pub(crate) warnings: Vec<String>,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum JoinError {
    /// Why no member would let it join, with the remedy.
    Refused(String),
    /// Why this member cannot answer now.
    Later(String),
}
