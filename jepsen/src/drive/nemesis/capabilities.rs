//! Capability detection: which faults this binary and this machine support. An unsupported fault is
//! reported, never skipped silently.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use super::Nemesis;
use crate::drive::cluster::netns::{self, Netns};
use crate::drive::cluster::network::{Backend, Direct, Network, NoopNetwork};
use crate::drive::cluster::process::certs::{self, Authority};
use crate::drive::cluster::process::{Cluster, ClusterConfig};
use crate::drive::cluster::proxy::Proxy;
use crate::drive::cluster::tmpfs::Tmpfs;
use crate::drive::cluster::wan::Wan;

/// Where distributions put libfaketime.
const FAKETIME: &[&str] = &[
    "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/faketime/libfaketimeMT.so.1",
    "/usr/lib64/faketime/libfaketimeMT.so.1",
];
/// The environment variable that arms seeded bugs in a fault build.
const BUG: &str = "FIRSTCOME_FAULT_BUG";
/// Nodes that can join during the run.
const SPARES: usize = 2;
/// Snapshot settings small enough for several snapshots a minute, and for a node that was down to
/// need one.
const TEST_SIZES: &[&str] = &["snapshot.entries=100", "snapshot.retain_entries=50"];
/// Settings that let a run see several repairs, and make nodes read their pages from disk.
const QUICK_REPAIR: &[&str] = &[
    "storage.repair=true",
    "storage.scrub_every=2s",
    "storage.state_cache=1MiB",
    "autopilot.promote_after=0s",
];
/// The rate limits to turn off under `netns` and on distant hosts. Nodes exempt only loopback
/// clients, so the test clients would mostly get 429.
const RATE_LIMITS: &[&str] = &[
    "public_read_ip",
    "purchase_ip",
    "purchase_account",
    "payment_ip",
    "payment_account",
    "customer_account",
    "admin_account",
    "auth_ip",
    "auth_account",
    "verification_ip",
    "sign_in_ip",
];

/// Options of a run that say how faults are injected.
#[derive(Clone, PartialEq, Eq, Debug, Default, clap::Args)]
pub struct FaultOptions {
    /// A fault build of the product, for faults that the plain binary does not support.
    #[arg(long)]
    pub fault_binary: Option<PathBuf>,
    /// The previous binary, for `upgrade`.
    #[arg(long)]
    pub previous: Option<PathBuf>,
    /// How the links between nodes are made.
    #[arg(long, value_enum, default_value_t = Backend::Proxy)]
    pub network: Backend,
    /// The round trip between distant hosts; default: 160 under `distance`, 29 under `blip`, else 40.
    #[arg(long, value_name = "MS", value_parser = clap::value_parser!(u64).range(0..=300))]
    pub round_trip: Option<u64>,
    /// Nodes identify each other by certificates; always on under the nemesis `certs`.
    #[arg(long, conflicts_with = "resume")]
    pub certs: bool,
    /// A setting for every node; may be repeated.
    #[arg(long, value_name = "SECTION.KEY=VALUE")]
    pub set: Vec<String>,
    /// Claims faults and injects none: the verdict must be unknown.
    #[arg(long, hide = true)]
    pub silent_nemesis: bool,
    /// Arms a seeded bug in every node of a fault build: a checker must notice it.
    #[arg(long, hide = true)]
    pub bug: Option<String>,
}

/// The kinds of faults that this binary and this machine support.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Capabilities {
    /// The binary is a fault build.
    pub fault_build: bool,
    /// There is a previous binary.
    pub previous: bool,
    /// Small disks can be mounted.
    pub small_disks: bool,
    /// The path of libfaketime, if it is installed and needed.
    pub faketime: Option<PathBuf>,
    /// The backend that implements the links between nodes.
    pub network: Backend,
    /// Why the chosen network backend is unavailable, if it is.
    pub no_network: Option<String>,
}

/// The network between the nodes: loopback, unless the nemesis breaks it.
pub const fn network_word(nemesis: Nemesis, options: &FaultOptions) -> &'static str {
    if nemesis.is_wan() {
        "wan"
    } else if breaks_network(nemesis) {
        options.network.name()
    } else {
        "loopback"
    }
}

/// Whether a nemesis breaks links.
const fn breaks_network(nemesis: Nemesis) -> bool {
    matches!(nemesis, Nemesis::Partition | Nemesis::Link | Nemesis::Chaos) || nemesis.needs_repair()
}

/// Returns a cluster for a nemesis, ready to start, and the faults that it supports.
pub fn prepare(
    nemesis: Nemesis,
    options: &FaultOptions,
    binary: &Path,
    founders: usize,
    dir: &Path,
) -> anyhow::Result<(Cluster, Capabilities)> {
    let binary = options.fault_binary.as_deref().unwrap_or(binary);
    let spares = matches!(
        nemesis,
        Nemesis::Membership | Nemesis::Replace | Nemesis::Chaos | Nemesis::Failpoint
    );
    let nodes = founders + if spares { SPARES } else { 0 };
    let wants_netns = breaks_network(nemesis) && options.network == Backend::Netns;
    let mut no_network = if wants_netns { netns::unavailable() } else { None };
    let network: Box<dyn Network> = match options.network {
        _ if nemesis.is_wan() => match Wan::new(nodes) {
            Ok(wan) => Box::new(wan),
            Err(error) => {
                no_network = Some(format!("distant hosts need root, ip and VXLAN: {error:#}"));
                Box::new(Direct::new(nodes)?)
            }
        },
        Backend::Netns if wants_netns && no_network.is_none() => Box::new(Netns::new(nodes)?),
        Backend::Proxy if breaks_network(nemesis) => {
            Box::new(Proxy::new(nodes, &dir.join("proxy.jsonl"))?)
        }
        Backend::Proxy | Backend::Netns => Box::new(Direct::new(nodes)?),
    };
    let lies = matches!(nemesis, Nemesis::Clock) && options.fault_binary.is_none();
    let faketime = FAKETIME.iter().map(PathBuf::from).find(|path| lies && path.is_file());
    let small_disks = nemesis == Nemesis::Disk && Tmpfs::works();
    // Runs on distant hosts test the product's default sizes.
    let sizes = if nemesis.is_wan() { &[] } else { TEST_SIZES };
    let mut settings: Vec<String> = sizes.iter().map(|&text| text.to_owned()).collect();
    if wants_netns || nemesis.is_wan() {
        settings.push("tls.insecure=true".to_owned());
        settings.extend(RATE_LIMITS.iter().map(|name| format!("limits.{name}=off")));
    }
    if small_disks {
        // With the default threshold, even an empty small disk would count as almost full.
        settings.push("disk.low=8MiB".to_owned());
    }
    if nemesis.needs_repair() || nemesis == Nemesis::Volume {
        settings.extend(QUICK_REPAIR.iter().map(|&text| text.to_owned()));
    }
    let has_certs = options.certs || nemesis == Nemesis::Certs;
    if has_certs {
        settings.extend(certs::settings(dir));
    }
    settings.extend(options.set.iter().cloned());
    let mut environment = match &faketime {
        Some(library) => lying_clock(library, dir, nodes)?,
        None => Vec::new(),
    };
    environment.extend(options.bug.iter().map(|bug| (BUG.to_owned(), bug.clone())));
    let parts = ClusterConfig {
        binary: binary.to_owned(),
        previous: options.previous.clone().filter(|_| nemesis == Nemesis::Upgrade),
        founders,
        settings,
        environment,
        network: if options.silent_nemesis { Box::new(NoopNetwork(network)) } else { network },
        small_disks,
        silent: options.silent_nemesis,
    };
    let mut cluster = Cluster::prepare(parts, dir)?;
    if has_certs {
        let authority = Authority::create(&cluster, dir)?;
        authority.trust(None)?;
        (0..founders).zip(1..).try_for_each(|(at, id)| authority.issue(&cluster, at, id))?;
        cluster.authority = Some(authority);
    }
    ensure!(options.bug.is_none() || cluster.is_fault_build, "only a fault build has seeded bugs");
    let capabilities = Capabilities {
        fault_build: cluster.is_fault_build,
        previous: options.previous.is_some(),
        small_disks,
        faketime,
        network: options.network,
        no_network,
    };
    Ok((cluster, capabilities))
}

/// The file that sets the clock error of a node.
pub(super) fn faketime_file(dir: &Path, node: &str) -> PathBuf {
    dir.join(format!("faketime-{node}"))
}

fn lying_clock(library: &Path, dir: &Path, nodes: usize) -> anyhow::Result<Vec<(String, String)>> {
    for at in 0..nodes {
        let file = faketime_file(dir, &format!("n{}", at + 1));
        std::fs::write(&file, "+0\n")
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    let file = faketime_file(dir, "{node}");
    let pairs = [
        ("LD_PRELOAD", library.to_string_lossy().into_owned()),
        ("FAKETIME_TIMESTAMP_FILE", file.to_string_lossy().into_owned()),
        // Checked once a second, because otherwise every reading of the clock would read the file.
        ("FAKETIME_CACHE_DURATION", "1".to_owned()),
        // Timers must stay correct.
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
    ];
    Ok(pairs.map(|(name, value)| (name.to_owned(), value)).to_vec())
}

impl Capabilities {
    /// Returns what is missing to run a mode of a nemesis here, or `None` if nothing is. With
    /// `in_chaos`, the text does not suggest the alternatives to a fault build (root, libfaketime).
    pub fn lacks(&self, nemesis: Nemesis, mode: &str, in_chaos: bool) -> Option<String> {
        let fault_build = || (!self.fault_build).then(|| "a fault build".to_owned());
        let or = |other: &str| {
            let other = if in_chaos { String::new() } else { format!(", or {other}") };
            fault_build().map(|needed| needed + &other)
        };
        match (nemesis, mode) {
            (Nemesis::Power | Nemesis::Failpoint, _) | (Nemesis::Disk, "slow" | "eio") => {
                fault_build()
            }
            (Nemesis::Disk, "full") if !self.small_disks => or("root for a small disk"),
            (Nemesis::Clock, "advance") => fault_build(),
            (Nemesis::Clock, _) if self.faketime.is_none() => or("libfaketime"),
            (Nemesis::Upgrade, _) if !self.previous => Some("--previous BINARY".to_owned()),
            (Nemesis::Partition | Nemesis::Link, _) => self.no_network.clone(),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The limits on access codes are left out, because no workload sends access codes.
    #[test]
    fn the_rate_limits_disabled_in_network_namespaces_match_those_in_the_example_config() {
        let limits: Vec<&str> = include_str!("../../../../cluster.toml")
            .lines()
            .filter_map(|line| line.strip_prefix("limits.")?.split_once(" = "))
            .filter(|(name, rate)| rate.contains('/') && !name.starts_with("access_code"))
            .map(|(name, _)| name)
            .collect();
        assert_eq!(limits, RATE_LIMITS);
    }

    #[test]
    fn an_unavailable_fault_reports_the_capability_that_it_lacks() {
        let plain = Capabilities::default();
        assert_eq!(plain.lacks(Nemesis::Kill, "leader", false), None);
        assert_eq!(plain.lacks(Nemesis::Disk, "bit_flip", true), None);
        for (nemesis, mode, part) in [
            (Nemesis::Power, "one", "fault build"),
            (Nemesis::Disk, "eio", "fault build"),
            (Nemesis::Disk, "full", "root"),
            (Nemesis::Clock, "jump", "libfaketime"),
            (Nemesis::Clock, "advance", "fault build"),
            (Nemesis::Upgrade, "forward", "--previous"),
        ] {
            let lacks = plain.lacks(nemesis, mode, false).unwrap();
            assert!(lacks.contains(part), "{lacks}");
        }
        let in_chaos = plain.lacks(Nemesis::Disk, "full", true);
        assert_eq!(in_chaos.unwrap(), "a fault build", "chaos looks for no small disk");
        let no_network = Some("netns needs root".to_owned());
        let without_root = Capabilities { network: Backend::Netns, no_network, ..plain.clone() };
        assert!(without_root.lacks(Nemesis::Partition, "one", false).is_some());
        let able = Capabilities { fault_build: true, previous: true, ..plain };
        assert_eq!(able.lacks(Nemesis::Power, "one", false), None);
        assert_eq!(able.lacks(Nemesis::Upgrade, "forward", false), None);
    }
}
