//! The limit on open files. A node that reaches it can neither accept a connection nor open the next
//! segment of its log, so client connections stay below it.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Files kept for storage, peers, health checks, and calls to providers, mail servers and webhooks.
const RESERVED: usize = 2048;

/// Raises the soft limit of this process to the hard one, and returns how many of `wanted` client
/// connections fit. Shells and systemd start programs with a soft limit of 1024.
pub fn fit_file_limit(wanted: usize) -> usize {
    let hard = getrlimit(Resource::Nofile).maximum;
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: hard, maximum: hard }) {
        tracing::debug!(%error, "cannot raise the limit on open files");
    }
    let Some(files) = getrlimit(Resource::Nofile).current else { return wanted };
    let files = usize::try_from(files).unwrap_or(usize::MAX);
    let connections = wanted.min(files - RESERVED.min(files / 2));
    if connections < wanted {
        let advice = "raise LimitNOFILE or `ulimit -Hn`";
        tracing::warn!(files, connections, advice, "the file limit lowers admission.connections");
    }
    connections
}
