//! How many client connections this machine can hold.
//!
//! A node that runs out of file descriptors can neither accept a connection nor open the next segment of
//! its log, so the number of client connections is kept below the limit on open files. By default,
//! connections may also use at most half of the memory.

use std::fs::read_to_string;
use std::path::Path;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// File descriptors reserved for storage, peers, health checks, and calls to providers, mail
/// servers and webhooks.
const RESERVED: usize = 2048;
/// The memory of one connection with TLS, HTTP/2 and an event stream, including its socket; see
/// docs/reference/benchmarks.md.
const CONNECTION_BYTES: usize = 64 * 1024;
/// The lower bound for the default connection limit. It applies even if memory is scarce or its size is
/// unknown.
const DEFAULT_MIN: usize = 10_000;

/// Raises the soft limit on open files to the hard limit, because shells and systemd start programs with
/// a soft limit of 1024. Returns how many of the `wanted` client connections fit or, if `wanted` is
/// `None`, as many as the machine allows.
pub fn connections_max(wanted: Option<usize>) -> usize {
    let hard = getrlimit(Resource::Nofile).maximum;
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: hard, maximum: hard }) {
        tracing::debug!(%error, "cannot raise the limit on open files");
    }
    let files = getrlimit(Resource::Nofile).current.and_then(|it| usize::try_from(it).ok());
    let files = files.unwrap_or(usize::MAX);
    let most = wanted.unwrap_or_else(|| fitting_memory(Path::new("/")));
    let connections = most.min(files - RESERVED.min(files / 2));
    if connections < wanted.unwrap_or(DEFAULT_MIN) {
        let advice = "raise LimitNOFILE or `ulimit -Hn`";
        tracing::warn!(files, connections, advice, "the file limit lowers admission.connections");
    }
    connections
}

/// Returns how many connections fit into half of the available memory, but at least `DEFAULT_MIN`. The
/// available memory is the machine's, or the lowest limit of this process's control group and its
/// ancestors. `root` is the directory that contains `proc` and `sys`.
fn fitting_memory(root: &Path) -> usize {
    let read = |file: &Path| read_to_string(root.join(file)).unwrap_or_default();
    let machine = read(Path::new("proc/meminfo")).lines().find_map(|line| {
        let kib = line.strip_prefix("MemTotal:")?.trim().strip_suffix(" kB")?;
        kib.parse::<usize>().ok()?.checked_mul(1024)
    });
    let groups = read(Path::new("proc/self/cgroup"));
    let own = groups.lines().find_map(|line| line.strip_prefix("0::/")).unwrap_or_default();
    let files = Path::new(own).ancestors().map(|group| group.join("memory.max"));
    // With cgroup v1, a container's memory limit is in `memory.limit_in_bytes` instead of `memory.max`.
    let files = files.chain(["memory/memory.limit_in_bytes".into()]);
    let limit = |file| read(&Path::new("sys/fs/cgroup").join(file)).trim().parse::<usize>().ok();
    let bytes = machine.map_or(0, |machine| files.filter_map(limit).fold(machine, usize::min));
    (bytes / 2 / CONNECTION_BYTES).max(DEFAULT_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_connection_limit_follows_the_tightest_memory_limit() {
        let root = tempfile::tempdir().unwrap();
        for (file, text, connections) in [
            ("proc/self/cgroup", "0::/system.slice/firstcome.service\n", 10_000),
            ("proc/meminfo", "MemTotal:       16777216 kB\nMemFree: 1 kB\n", 131_072),
            ("sys/fs/cgroup/system.slice/firstcome.service/memory.max", "max\n", 131_072),
            ("sys/fs/cgroup/system.slice/memory.max", "4294967296\n", 32_768),
            ("sys/fs/cgroup/memory/memory.limit_in_bytes", "2147483648\n", 16_384),
            ("sys/fs/cgroup/memory.max", "268435456\n", 10_000),
        ] {
            let path = root.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            assert_eq!(fitting_memory(root.path()), connections, "{file}");
        }
    }
}
