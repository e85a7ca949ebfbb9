//! The limits on connections and streams are derived from the limit on open files.

use crate::support::http::Request;
use crate::support::process::{OWN, program};
use crate::support::serve::{SERVE, serving};

#[test]
fn a_node_raises_its_soft_file_limit_and_stays_below_the_hard_one() {
    let here = tempfile::tempdir().expect("a directory");
    let arguments = [&["--nofile=256:1000", OWN], SERVE].concat();
    let (_node, address, _log) = serving(program("prlimit", here.path(), &arguments));
    let metrics = Request::get("/metrics").text_from(&address).expect("metrics");
    for line in [
        "process_max_fds 1000",
        "firstcome_connections_max 500",
        "firstcome_streams_max{share=\"watchers\"} 250",
    ] {
        assert!(metrics.lines().any(|written| written == line), "{line} in\n{metrics}");
    }
}
