//! The files of `init --hosts` on three hosts, each in a network namespace of its own.

use crate::install::require;
use crate::support::process::{code, stderr, stdout};
use crate::support::transcript::terminal;

/// Runs a function of `hosts.sh`. Its hosts and processes end with it.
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
fn an_address_that_comes_late_is_waited_for() {
    on_three_hosts("late_addresses");
}

#[test]
fn an_address_that_never_comes_gets_the_remedy_and_a_restart() {
    on_three_hosts("foreign_address");
}

/// Story: with names, the nodes listened on 0.0.0.0.
#[test]
fn names_may_have_only_ipv6_or_only_ipv4() {
    on_three_hosts("names");
}
