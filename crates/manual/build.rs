//! Embeds the files of the manual, so that a new page or picture needs no code.

use std::fmt::Write as _;
use std::path::Path;
use std::{env, fs};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// The files and folders of the manual, relative to the root of the repository.
const SOURCES: &[&str] = &[
    "CHANGELOG.md",
    "cluster.toml",
    "deploy/Caddyfile",
    "deploy/Containerfile",
    "deploy/README.md",
    "deploy/compose.yaml",
    "deploy/firstcome@.service",
    "deploy/grafana/firstcome.json",
    "deploy/haproxy.cfg",
    "deploy/kubernetes-production/firstcome.yaml",
    "deploy/kubernetes/firstcome.yaml",
    "deploy/nginx.conf",
    "deploy/prometheus/alerts.yml",
    "deploy/prometheus/prometheus.yml",
    "docs/README.md",
    "docs/integrate",
    "docs/limits.md",
    "docs/operate",
    "docs/order.svg",
    "docs/pictures",
    "docs/reference",
    "docs/runbook",
    "docs/sell",
];

/// The file endings that are embedded from the manual's folders. Everything embedded is public, so this
/// list keeps out any keys, data and packages that somebody left there by running an example.
const ENDINGS: &[&str] =
    &[".md", ".png", ".py", ".mjs", ".sh", ".rs", ".jmx", ".postman_collection.json"];
const SUBFOLDERS: &[&str] = &["scenarios", "tokens"];

fn main() -> Result<()> {
    let mut paths = Vec::new();
    for source in SOURCES {
        println!("cargo::rerun-if-changed=../../{source}");
        collect(source, &mut paths)?;
    }
    paths.sort();
    let mut table = String::from("&[");
    for path in paths {
        let file = format!("concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/../../\", {path:?})");
        write!(table, "File {{ path: {path:?}, bytes: include_bytes!({file}) }},")?;
    }
    table.push(']');
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("files.rs"), table)?)
}

/// Adds `path` to `paths` if it is a file, or the manual's files in it if it is a folder.
fn collect(path: &str, paths: &mut Vec<String>) -> Result<()> {
    let on_disk = Path::new("../..").join(path);
    if !on_disk.is_dir() {
        paths.push(path.to_owned());
        return Ok(());
    }
    for entry in fs::read_dir(on_disk)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        let is_wanted = SUBFOLDERS.contains(&&*name) || ENDINGS.iter().any(|it| name.ends_with(it));
        if is_wanted && !name.starts_with('.') {
            collect(&format!("{path}/{name}"), paths)?;
        }
    }
    Ok(())
}
