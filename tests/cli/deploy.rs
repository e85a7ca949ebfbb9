//! What supervisors of a node rely on: `firstcome health`, readiness for systemd, and the files in
//! `deploy/`.

use std::os::unix::net::UnixDatagram;
use std::path::Path;

use crate::support::cluster::{Cluster, PATIENCE, until};
use crate::support::http::Request;
use crate::support::process::{OWN, code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, serving, terminate};

fn health(address: &str, more: &[&str]) -> (i32, String) {
    let url = format!("http://{address}");
    let asked = run(Path::new("/"), &[&["health", "--url", &url], more].concat());
    (code(&asked), stdout(&asked) + &stderr(&asked))
}

#[test]
fn the_health_command_reports_whether_a_node_is_ready_and_which_peers_it_is_waiting_for() {
    let mut cluster = Cluster::stopped([OWN; 3], &[]);
    let address = cluster.api(0).to_owned();
    assert_eq!(health(&address, &[]).0, 69);
    cluster.spawn(0);
    let waiting = until("the node names its peers", || {
        let (code, said) = health(&address, &[]);
        (code == 1 && said.contains("missing")).then_some(said)
    });
    assert!(waiting.contains("n2 at ") && waiting.contains("n3 at "), "{waiting}");
    assert_eq!(health(&address, &["--live"]), (0, "live\n".to_owned()));
    cluster.restart(&[1, 2]);
    let (code, said) = health(&address, &[]);
    assert!(code == 0 && said.starts_with("ready\n"), "{code}: {said}");
}

#[test]
fn a_node_notifies_systemd_when_it_is_ready_and_when_it_is_stopping() {
    let here = tempfile::tempdir().expect("a directory");
    let path = here.path().join("notify");
    let socket = UnixDatagram::bind(&path).expect("a socket");
    socket.set_read_timeout(Some(PATIENCE)).expect("a time limit");
    let next = |wanted: &str| {
        let mut message = [0; 4096];
        loop {
            let length = match socket.recv(&mut message) {
                Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
                result => result.expect("a message"),
            };
            let text = String::from_utf8_lossy(&message[..length]).into_owned();
            if text.lines().any(|line| line == wanted) {
                return text;
            }
            assert!(text.starts_with("STATUS=not ready: "), "{text}");
        }
    };

    let mut command = firstcome(here.path(), SERVE);
    command.env("NOTIFY_SOCKET", &path);
    let (node, address, _log) = serving(command);
    next("READY=1");
    assert_eq!(Request::get("/readyz").send(&address).expect("a response").status, 200);
    assert_eq!(terminate(node), 0);
    next("STOPPING=1");
}

fn deploy() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/deploy"))
}

#[test]
fn the_cluster_config_in_the_kubernetes_manifest_is_valid_for_each_pod() {
    let yaml = std::fs::read_to_string(deploy().join("kubernetes/firstcome.yaml")).expect("it");
    let (_, settings) = yaml.split_once("  cluster.toml: |\n").expect("settings");
    let settings = settings.lines().take_while(|line| line.starts_with("    "));
    let here = tempfile::tempdir().expect("a directory");
    let settings = settings.collect::<Vec<_>>().join("\n");
    std::fs::write(here.path().join("cluster.toml"), settings).expect("written");
    for pod in ["firstcome-0", "firstcome-1", "firstcome-2"] {
        let arguments = ["serve", "--config", "cluster.toml", "--node", pod, "--print-config"];
        let shown = run(here.path(), &arguments);
        assert_eq!(code(&shown), 0, "{}", stderr(&shown));
    }
}

#[test]
fn deployed_settings_are_valid_and_their_ports_match() {
    let read = |path: &Path| std::fs::read_to_string(path).expect("the file");
    let file = deploy().join("cluster.toml");
    for node in ["n1", "n2", "n3"] {
        let mut command = firstcome(deploy(), &["serve", "--print-config", "--node", node]);
        let shown = command.arg("--config").arg(&file).output().expect("the program starts");
        assert_eq!(code(&shown), 0, "{}", stderr(&shown));
    }
    let settings = read(&file);
    let compose = read(&deploy().join("compose.yaml"));
    let image = read(&deploy().join("Containerfile"));
    assert!(settings.contains("node.listen.api = \"0.0.0.0:8080\""), "{settings}");
    for node in 1..=3 {
        let entry = format!("name = \"n{node}\", api = \"n{node}:8080\", peer = \"n{node}:9090\"");
        assert!(settings.contains(&entry), "{entry}");
        let published = format!("127.0.0.1:808{node}:8080");
        assert!(compose.contains(&published), "{published}");
    }
    assert!(image.contains("EXPOSE 8080 9090"), "{image}");
}

/// Docker counts restarts under `on-failure:N` over a container's whole life, so with such a limit
/// a long-running node would eventually stay down.
#[test]
fn the_compose_file_restarts_nodes_without_a_retry_limit() {
    let compose = std::fs::read_to_string(deploy().join("compose.yaml")).expect("the file");
    let policies = compose.lines().filter_map(|line| line.trim().strip_prefix("restart: "));
    assert_eq!(policies.collect::<Vec<_>>(), ["unless-stopped"]);
}

/// `setpriority` is in the `@resources` group. Later `SystemCallFilter` lines override earlier ones
/// (systemd.exec(5)), so the line that allows it must come last.
#[test]
fn the_systemd_unit_allows_the_setpriority_system_call_for_password_hashing() {
    let unit = std::fs::read_to_string(deploy().join("firstcome@.service")).unwrap();
    let last = unit.lines().rfind(|line| line.starts_with("SystemCallFilter="));
    assert_eq!(last, Some("SystemCallFilter=setpriority"));
}

#[test]
fn the_default_and_production_kubernetes_manifests_differ_only_in_settings_and_ingress() {
    let after_settings = |folder: &str| {
        let yaml =
            std::fs::read_to_string(deploy().join(folder).join("firstcome.yaml")).expect("it");
        yaml.split("---\n").skip(1).map(str::to_owned).collect::<Vec<_>>()
    };
    let mut production = after_settings("kubernetes-production");
    assert!(production.pop().expect("an ingress").contains("kind: Ingress"));
    assert_eq!(production, after_settings("kubernetes"));
}
