//! Streams behind nginx, with nothing set but `proxy_pass`.

use std::path::Path;
use std::process::{Child, Command};
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};

use crate::site::{Site, path};
use crate::support::listener::Listener;

struct Nginx {
    process: Child,
    address: String,
}

impl Nginx {
    /// Starts nginx on a free port, and retries on another port if another test takes it first.
    async fn start(program: &str, folder: &Path, upstream: &str) -> Self {
        loop {
            let free = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
            let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
            let temporary = temporary.map(|name| format!("{name}_temp_path {name};")).concat();
            let settings = format!(
                "daemon off; master_process off; pid nginx.pid; events {{}}
                 http {{ access_log off; {temporary}
                   server {{ listen {free}; location / {{ proxy_pass http://{upstream}; }} }} }}"
            );
            std::fs::write(folder.join("nginx.conf"), settings).unwrap();
            let mut command = Command::new(program);
            command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(folder);
            let mut nginx = Self { process: command.spawn().unwrap(), address: free.to_string() };
            while nginx.process.try_wait().unwrap().is_none() {
                // nginx writes its pid file once it has bound the port.
                if folder.join("nginx.pid").exists() && TcpStream::connect(free).await.is_ok() {
                    return nginx;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        drop(self.process.kill().and_then(|()| self.process.wait()));
    }
}

/// Story: nginx kept events in its buffer, and the page got 0 bytes in 40 s.
#[tokio::test]
async fn events_pass_through_nginx_as_they_happen() {
    let is_there = |program: &&str| Command::new(program).arg("-v").output().is_ok();
    let program = ["nginx", "/usr/sbin/nginx"].into_iter().find(is_there);
    let program = program.expect("nginx is missing: install it");
    let site = Site::start().await;
    let folder = tempfile::tempdir().unwrap();
    let sale = site.sale(1, 1).await;
    let watch = async {
        let nginx = Nginx::start(program, folder.path(), site.address()).await;
        let events = path(&sale, "/v1/sales", "/events");
        let mut buyer = Listener::open_at(&nginx.address, &events, "").await;
        let token = format!("authorization: Bearer {}\r\n", site.operator());
        let mut staff = Listener::open_at(&nginx.address, "/v1/admin/events", &token).await;
        assert_eq!(buyer.next().await.data["stock"]["available"], 1);
        site.order(1, "k", &sale, 1).send().await.is(201);
        assert_eq!(buyer.next().await.name, "sale.sold_out");
        while staff.next().await.name != "order.created" {}
    };
    tokio::time::timeout(Duration::from_secs(30), watch).await.expect("the events arrive");
}
