//! The files of `init --hosts` on three hosts, each in a network namespace of its own.

use crate::install::require;
use crate::support::process::{code, stderr, stdout};
use crate::support::transcript::terminal;

/// Runs the function `case` of `hosts.sh` in new namespaces, and asserts that it succeeds. Its
/// hosts and processes end with it.
fn on_three_hosts(case: &str) {
    let namespaces = "--map-root-user --net --mount --pid --kill-child --mount-proc";
    require(&format!("unshare {namespaces} ip link"), "iproute2, and allow user namespaces");
    let here = tempfile::tempdir().expect("a directory");
    let mut script = terminal("unshare", here.path());
    script.args(namespaces.split(' ')).args(["bash", "-c", include_str!("hosts.sh"), "bash", case]);
    let output = script.output().expect("bash");
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
}

/// Story: the node exited with 78, after which systemd does not restart it.
#[test]
fn a_node_waits_for_a_listen_address_that_is_assigned_late() {
    on_three_hosts("late_addresses");
}

#[test]
fn a_node_whose_listen_address_is_never_assigned_exits_with_75_and_explains_the_fix() {
    on_three_hosts("foreign_address");
}

/// Story: with names, the nodes listened on 0.0.0.0.
#[test]
fn host_names_may_resolve_to_only_ipv6_or_only_ipv4() {
    on_three_hosts("names");
}
