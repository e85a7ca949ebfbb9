//! Incompatible peers: those with another protocol, master key or certificate authority.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

use crate::interface::result::StartError;

/// Why two nodes cannot talk to each other. Trying again does not help.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Incompatibility {
    /// The two nodes run releases that have no protocol version in common.
    #[error("{0}")]
    Release(String),
    /// The two nodes have different master keys.
    #[error("{0}")]
    Key(String),
    /// One of the two nodes does not accept the other's certificate.
    #[error("{0}")]
    Certificate(String),
}

impl From<Incompatibility> for io::Error {
    fn from(incompatibility: Incompatibility) -> Self {
        Self::other(incompatibility)
    }
}

impl Incompatibility {
    /// Extracts the incompatibility that a connection error wraps. Returns `None` for any other
    /// error.
    pub(crate) fn of(error: &io::Error) -> Option<&Self> {
        error.get_ref()?.downcast_ref()
    }

    /// Converts this incompatibility to the error that aborts bootstrapping or joining, with `peer`
    /// named in its message.
    pub(crate) fn start_error(&self, peer: &str) -> StartError {
        let why = format!("{peer}: {self}");
        match self {
            Self::Release(_) => StartError::Bootstrap(why),
            Self::Key(_) => StartError::Key(why),
            Self::Certificate(_) => StartError::Certificate(why),
        }
    }
}

/// The members that are incompatible, by id.
#[derive(Clone, Default)]
pub(crate) struct IncompatiblePeers(Arc<Inner>);

#[derive(Default)]
struct Inner {
    members: Mutex<BTreeMap<u64, Incompatibility>>,
    has_other_key: AtomicBool,
}

impl IncompatiblePeers {
    pub(crate) fn add(&self, id: u64, incompatibility: Incompatibility) {
        self.0.members.lock().insert(id, incompatibility);
    }

    pub(crate) fn why(&self, id: u64) -> Option<String> {
        self.0.members.lock().get(&id).map(Incompatibility::to_string)
    }

    /// Marks a member as compatible again, as after a restart with another binary or key.
    pub(crate) fn remove(&self, id: u64) {
        self.0.members.lock().remove(&id);
    }

    /// If a majority of the voters is incompatible with this node, returns the first cause and a
    /// message for the operator. Also records whether that cause is a different master key.
    pub(crate) fn majority(&self, voters: &[u64]) -> Option<(Incompatibility, String)> {
        let incompatible_peers = self.0.members.lock();
        let among: Vec<&Incompatibility> =
            voters.iter().filter_map(|id| incompatible_peers.get(id)).collect();
        let are_majority = among.len() * 2 > voters.len();
        let first = if are_majority { among.first().copied().cloned() } else { None };
        let has_other_key = matches!(first, Some(Incompatibility::Key(_)));
        self.0.has_other_key.store(has_other_key, Ordering::Relaxed);
        let count = among.len();
        let voters = voters.len();
        first.map(|first| {
            let why = format!("{count} of {voters} voters cannot talk to it, because {first}");
            (first, why)
        })
    }

    /// Returns whether a majority of the voters seems to have a different master key than this node. The
    /// evidence is unauthenticated, so a man in the middle could fake it.
    pub(crate) fn have_other_key(&self) -> bool {
        self.0.has_other_key.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_stops_only_when_a_majority_of_voters_is_incompatible_with_it() {
        let incompatible_peers = IncompatiblePeers::default();
        incompatible_peers.add(2, Incompatibility::Release("two".to_owned()));
        incompatible_peers.add(9, Incompatibility::Release("no voter".to_owned()));
        assert_eq!(incompatible_peers.majority(&[1, 2, 3]), None);
        assert_eq!(incompatible_peers.majority(&[1, 2]), None, "half is no majority");
        incompatible_peers.add(3, Incompatibility::Key("three".to_owned()));
        let (_, why) = incompatible_peers.majority(&[1, 2, 3]).unwrap();
        assert!(why.ends_with("2 of 3 voters cannot talk to it, because two"), "{why}");
        incompatible_peers.remove(2);
        assert_eq!(incompatible_peers.majority(&[1, 2, 3]), None);
        assert!(!incompatible_peers.have_other_key());
        assert!(incompatible_peers.majority(&[3]).is_some() && incompatible_peers.have_other_key());
    }
}
