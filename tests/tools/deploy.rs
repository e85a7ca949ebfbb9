//! The files in `deploy/`, checked by validators of their formats, and the service's sandbox.

use std::path::Path;
use std::process::Command;

use crate::install::{from_pypi, require};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{OWN, Running, code, program, stderr, stdout};
use crate::support::serve::{SERVE, serving};

fn deploy() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/deploy"))
}

#[test]
fn files_for_kubernetes_and_compose_fit_their_schemas() {
    let here = tempfile::tempdir().expect("a directory");
    from_pypi(here.path(), &["kubernetes-validate==1.37.0", "check-jsonschema==0.40.0"]);
    for (tool, arguments, file) in [
        ("kubernetes-validate", &["--strict"][..], "kubernetes/firstcome.yaml"),
        ("kubernetes-validate", &["--strict"], "kubernetes-production/firstcome.yaml"),
        ("check-jsonschema", &["--builtin-schema", "vendor.compose-spec"], "compose.yaml"),
    ] {
        let mut command = Command::new(here.path().join("venv/bin").join(tool));
        let checked = command.args(arguments).arg(deploy().join(file)).output().expect("it starts");
        assert_eq!(code(&checked), 0, "{file}: {}{}", stdout(&checked), stderr(&checked));
    }
}

#[test]
fn the_shipped_unit_file_passes_systemd_analyze_verify_and_security() {
    let here = tempfile::tempdir().expect("a directory");
    require("systemd-analyze --offline=true --version", "systemd 250 or later");
    let unit = std::fs::read_to_string(deploy().join("firstcome@.service")).expect("the unit");
    // The unit refers to the installed binary, which does not exist here.
    let unit = unit.replace("/usr/bin/firstcome", OWN);
    std::fs::write(here.path().join("firstcome@.service"), unit).expect("written");
    let analyze = |arguments: &[&str]| {
        let mut command = Command::new("systemd-analyze");
        command.args(arguments).arg("firstcome@.service").current_dir(here.path());
        let analyzed = command.output().expect("it starts");
        assert_eq!(code(&analyzed), 0, "{}{}", stdout(&analyzed), stderr(&analyzed));
        stderr(&analyzed)
    };
    let complaints = analyze(&["verify"]);
    assert!(!complaints.contains("firstcome@"), "{complaints}");
    // Exposure in tenths, from 0 to 100: most services have 95.
    analyze(&["security", "--offline=true", "--threshold=25"]);
}

/// Starts a node with the mounts that systemd.exec(5) describes for a unit, where `here` stands for
/// the root directory. It has the backup settings that the package suggests.
fn sandboxed(here: &Path, unit: &str) -> (Running, String) {
    let namespaces = "--map-root-user --mount --pid --kill-child";
    require(&format!("unshare {namespaces} true"), "util-linux, and allow user namespaces");
    let values = |key| unit.lines().filter_map(move |line| line.strip_prefix(key));
    let subset = values("ProcSubset=").map(|subset| format!("-o subset={subset}")).next_back();
    let mut script = vec![
        format!("mount -t proc {} proc /proc", subset.unwrap_or_default()),
        "mkdir -p var/lib/firstcome var/backups/firstcome && mount --bind var var".to_owned(),
    ];
    let writable = values("ReadWritePaths=").chain(["/var/lib/firstcome"]);
    let writable = writable.map(|path| path.trim_start_matches('-'));
    script.extend(writable.map(|path| format!("mount --bind .{path} .{path}")));
    script.push("mount -o remount,bind,ro var && exec \"$0\" \"$@\"".to_owned());

    let settings = std::fs::read_to_string(deploy().join("debian/cluster.toml")).expect("settings");
    let suggested = settings.lines().filter_map(|line| line.strip_prefix("# backup."));
    let suggested = suggested.map(|line| line.replace(" = \"", "=.").replace('"', ""));
    let mut command = program("unshare", here, &namespaces.split(' ').collect::<Vec<_>>());
    command.args(["sh", "-c", &script.join(" && "), OWN]).args(SERVE);
    command.args(["--data-dir=var/lib/firstcome/n1", "--set=backup.archive_every=1s"]);
    command.args(suggested.map(|setting| format!("--set=backup.{setting}")));
    let (node, address, _log) = serving(command);
    (node, address)
}

fn process_metrics(address: &str) -> Vec<String> {
    let metrics = Request::get("/metrics").text_from(address).expect("metrics");
    let names = metrics.lines().filter_map(|line| line.strip_prefix("process_")?.split_once(' '));
    names.map(|(name, _)| name.to_owned()).collect()
}

#[test]
fn a_node_in_the_systemd_units_sandbox_exports_process_metrics_and_writes_backups() {
    let here = tempfile::tempdir().expect("a directory");
    let unit = std::fs::read_to_string(deploy().join("firstcome@.service")).expect("the unit");
    let (_node, address) = sandboxed(here.path(), &unit);
    assert_eq!(
        process_metrics(&address),
        ["cpu_seconds_total", "resident_memory_bytes", "open_fds", "max_fds", "start_time_seconds"]
    );
    let entries = |dir: &Path| std::fs::read_dir(dir).into_iter().flatten().flatten();
    let root = here.path().join("var/backups/firstcome");
    until("there is a backup", || {
        entries(&root.join("backups")).find(|it| it.path().extension() == Some("backup".as_ref()))
    });
    until("the log is archived", || {
        entries(&root.join("archive")).flat_map(|folder| entries(&folder.path())).next()
    });
}

/// Operators may still use a copy of release 0.1.0's systemd unit, whose `ProcSubset=pid` hides
/// `/proc/stat`.
#[test]
fn without_access_to_proc_stat_only_the_process_start_time_metric_is_missing() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, address) = sandboxed(here.path(), "ProcSubset=pid");
    let shown = process_metrics(&address);
    assert_eq!(shown, ["cpu_seconds_total", "resident_memory_bytes", "open_fds", "max_fds"]);
}
