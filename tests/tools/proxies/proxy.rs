//! A running proxy.

use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::install::require;
use crate::support::cluster::{free_ports, until};
use crate::support::process::Running;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kind {
    Nginx,
    Caddy,
    Haproxy,
}

impl Kind {
    pub(super) const ALL: [Self; 3] = [Self::Nginx, Self::Caddy, Self::Haproxy];

    /// Returns the proxy's configuration from `deploy/`, with the addresses of these nodes.
    pub(super) fn shipped(self, nodes: [&str; 3]) -> String {
        let config = match self {
            Self::Nginx => include_str!("../../../deploy/nginx.conf"),
            Self::Caddy => include_str!("../../../deploy/Caddyfile"),
            Self::Haproxy => include_str!("../../../deploy/haproxy.cfg"),
        };
        (1..).zip(nodes).fold(config.to_owned(), |config, (number, node)| {
            config.replace(&format!("127.0.0.1:808{number}"), node)
        })
    }

    /// The command that reads the file `config` in its directory.
    fn command(self) -> Command {
        let (name, version, arguments) = match self {
            Self::Nginx => ("nginx", "-v", "-e stderr -p . -c config"),
            Self::Caddy => ("caddy", "version", "run --adapter caddyfile --config config"),
            Self::Haproxy => ("haproxy", "-v", "-db -f config"),
        };
        // Debian installs two of the proxies in `/usr/sbin`, which is only on root's `PATH`.
        let for_root = format!("/usr/sbin/{name}");
        let program = if Path::new(&for_root).exists() { &for_root } else { name };
        require(&format!("{program} {version}"), name);
        let mut command = Command::new(program);
        command.args(arguments.split(' '));
        command
    }

    /// Adds settings that keep the proxy in its directory, in one process, and off other ports.
    /// HAProxy also logs its health checks.
    fn confine(self, config: &str) -> String {
        match self {
            Self::Nginx => {
                let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
                let temporary = temporary.map(|name| format!("{name}_temp_path {name};")).concat();
                format!(
                    "daemon off; master_process off; pid nginx.pid; events {{}}
                     http {{ access_log off; {temporary}\n{config} }}"
                )
            }
            Self::Caddy => format!("{{\n\tadmin off\n}}\n{config}"),
            Self::Haproxy => {
                let config =
                    config.replace("\ndefaults\n", "\ndefaults\n  option log-health-checks\n");
                format!("global\n  maxconn 200\n{config}")
            }
        }
    }
}

pub(super) struct Proxy {
    pub(super) kind: Kind,
    pub(super) address: String,
    process: Running,
    directory: tempfile::TempDir,
}

impl Proxy {
    /// Starts a proxy with `config`, after replacing port 8080 in it with a free port.
    pub(super) fn start(kind: Kind, config: &str) -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let port = free_ports(1)[0];
        let here = directory.path();
        let address = format!("127.0.0.1:{port}");
        let config = kind.confine(&config.replace(":8080", &format!(":{port}")));
        std::fs::write(here.join("config"), config).expect("the file");
        let log = std::fs::File::create(here.join("log")).expect("a log");
        let mut command = kind.command();
        command.current_dir(here).env("XDG_CONFIG_HOME", here).env("XDG_DATA_HOME", here);
        let child = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn();
        let process = Running(child.expect("the proxy starts"));
        let mut proxy = Self { kind, address, process, directory };
        until("the proxy listens", || {
            assert!(proxy.process.0.try_wait().expect("a status").is_none(), "{kind:?} has exited");
            TcpStream::connect(&proxy.address).ok()
        });
        proxy
    }

    /// Returns what the proxy has logged so far.
    pub(super) fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join("log")).unwrap_or_default()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{:?}:\n{}", self.kind, self.log());
        }
    }
}
