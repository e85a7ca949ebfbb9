//! Tells the operator what `init` has written, and which commands to run next.

use std::path::Path;

use firstcome_terminal::output::{self, Format};
use serde::Serialize;
use serde_json::json;

use super::plan::Plan;
use super::proxy::{AUTHORITY, Proxy};
use super::{KEY_FILE, SETTINGS_FILE, service};

#[derive(Serialize)]
struct Step {
    text: String,
    commands: Vec<String>,
}

fn step(text: impl Into<String>, commands: Vec<String>) -> Step {
    Step { text: text.into(), commands }
}

pub(super) fn print(plan: &Plan, files: &[String], format: Format) {
    let steps = steps(plan);
    match format {
        Format::Ids => {}
        Format::Json => {
            let nodes =
                plan.nodes.iter().map(|it| json!({"name": it.name, "url": plan.url_of(it)}));
            output::json(&json!({
                "object": "init", "dir": plan.absolute_dir, "files": files,
                "nodes": nodes.collect::<Vec<_>>(), "start": start(plan), "steps": steps,
            }));
        }
        Format::Text => {
            output::line(&format!("wrote {} to {}", files.join(", "), plan.absolute_dir));
            for Step { text, commands } in steps {
                output::line(&format!("\n{text}"));
                for command in commands {
                    output::line(&format!("  {command}"));
                }
            }
        }
    }
}

fn steps(plan: &Plan) -> Vec<Step> {
    let mut steps = Vec::new();
    if plan.is_distributed() {
        let dir = word(&format!("{}/", plan.absolute_dir));
        let program = &plan.program;
        let copy = |host: &String| {
            let host = if host.contains(':') { format!("[{host}]") } else { host.clone() };
            format!(
                "rsync -as --exclude ca.key {dir} {}",
                word(&format!("{host}:{}/", plan.absolute_dir))
            )
        };
        let text = format!(
            "Copy the directory to each machine, for the same user. Each needs the program as \
             {program},\nand ports {} and {} open to the proxy and the other nodes:",
            plan.api_port, plan.peer_port
        );
        steps.push(step(text, plan.answers.hosts.iter().map(copy).collect()));
    }
    let text = if plan.is_distributed() {
        "Start one node on each machine. Once all run, they print a link that creates the admin:"
    } else {
        "Start the shop. It prints a link that creates the admin:"
    };
    steps.push(step(text, start(plan)));
    steps.push(as_service(plan));
    steps.extend(proxy(plan));
    steps.extend(plan.is_distributed().then(|| login(plan)));
    steps.push(trial(plan));
    let key = file(plan, KEY_FILE);
    let text =
        format!("Keep a copy of {key} elsewhere: without it, no data or backup can be read.");
    steps.push(step(text, Vec::new()));
    steps
}

/// Returns how printed commands should call this program: `firstcome` if it was started by that
/// name, or else its shell-quoted path.
fn program(plan: &Plan) -> String {
    let is_on_path = std::env::args_os().next().is_some_and(|called| called == "firstcome");
    if is_on_path { "firstcome".to_owned() } else { word(&plan.program) }
}

/// Returns the instruction that tells the operator how to log in to the new cluster.
fn login(plan: &Plan) -> Step {
    let urls: Vec<_> = plan.nodes.iter().map(|node| plan.url_of(node)).collect();
    let urls = word(&urls.join(","));
    let authority = file(plan, "certs/ca.pem");
    let text = "Log in as the admin. Later commands remember the nodes and their authority:";
    step(text, vec![format!("{} login --url {urls} --ca {authority}", program(plan))])
}

/// Builds the instruction for starting a trial shop, which shares no file and no port with the real
/// one.
fn trial(plan: &Plan) -> Step {
    let text = "To try a purchase without money or mail, start a trial shop and open its link.\n\
                The second command shows the code that a buyer needs to sign in:";
    let serve = format!("{} serve --data-dir trial --listen 127.0.0.1:0", program(plan));
    step(text, vec![serve, "grep -hE '^[0-9]{8}\\s*$' trial/mail/*.eml".to_owned()])
}

fn start(plan: &Plan) -> Vec<String> {
    let program = program(plan);
    let config = file(plan, SETTINGS_FILE);
    if plan.nodes.len() > 1 && !plan.is_distributed() {
        return vec![format!("{program} cluster start --config {config}")];
    }
    let serve = |name| format!("{program} serve --config {config} --node {name} --bootstrap");
    plan.nodes.iter().map(|node| serve(&node.name)).collect()
}

fn as_service(plan: &Plan) -> Step {
    let backups = plan.backup_dir.iter().map(|dir| format!("mkdir -p {}", word(dir)));
    let mut commands: Vec<_> = backups.collect();
    commands
        .push(format!("sudo install -b -m 644 {} /etc/systemd/system/", file(plan, service::FILE)));
    let units: Vec<_> = plan.nodes.iter().map(|node| format!("firstcome@{}", node.name)).collect();
    let enable = |units: &str| format!("sudo systemctl enable --now {units}");
    if plan.is_distributed() {
        let on_hosts = units.iter().zip(&plan.answers.hosts);
        commands.extend(on_hosts.map(|(unit, host)| format!("{}   # on {host}", enable(unit))));
    } else {
        commands.push(enable(&units.join(" ")));
    }
    commands.push("sudo journalctl -u 'firstcome@*' | grep token=".to_owned());
    let place = if plan.is_distributed() { " on each machine" } else { "" };
    step(format!("Or run it as a service{place}, with the same data:"), commands)
}

fn proxy(plan: &Plan) -> Option<Step> {
    let url = plan.proxied_url()?;
    let proxy = plan.proxy;
    let install = |name, to| format!("sudo install -b -m 644 {} {to}", file(plan, name));
    let mut commands = Vec::new();
    commands.extend(plan.is_distributed().then(|| install("certs/ca.pem", AUTHORITY)));
    commands.push(install(proxy.file(), proxy.installed()));
    commands.push(format!("sudo systemctl reload-or-restart {}", proxy.name()));
    let place = match (plan.is_distributed(), plan.answers.proxy_address) {
        (false, _) => "this machine".to_owned(),
        (true, None) => "one of the machines".to_owned(),
        (true, Some(_)) => "the machine of --proxy-address".to_owned(),
    };
    let needs = match proxy.certificate(&url.host) {
        _ if !url.is_encrypted => String::new(),
        None => {
            format!(".\nIt gets its certificate once {} leads there, on ports 80 and 443", url.host)
        }
        Some(path) if proxy == Proxy::Haproxy => {
            format!(".\nIt needs certificate and key in {path}")
        }
        Some(path) => format!(".\nIt needs a certificate in {path}, as certbot writes it"),
    };
    let alone = if plan.is_distributed() {
        ".\nWith only one proxy, the shop is down whenever that machine is. To let any machine fail,\n\
         see `firstcome manual operate/setup`. For each proxy"
    } else {
        ""
    };
    Some(step(format!("Serve {url} with {} on {place}{needs}{alone}:", proxy.name()), commands))
}

/// Returns the shell-quoted path of a generated file. The path is made absolute if the nodes run on
/// separate machines.
fn file(plan: &Plan, name: &str) -> String {
    let dir = if plan.is_distributed() { Path::new(&plan.absolute_dir) } else { &plan.dir };
    let dir = if dir == Path::new(".") { Path::new("") } else { dir };
    word(&dir.join(name).to_string_lossy())
}

/// Quotes a word for a shell, if it needs that.
fn word(text: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-@:+,".contains(c);
    if text.chars().all(is_plain) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', "'\\''"))
    }
}
