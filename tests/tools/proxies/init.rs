//! The proxy files that `firstcome init` writes, in front of three hosts that speak TLS.

use serde_json::Value;

use super::client::Client;
use super::proxy::{Kind, Proxy};
use crate::support::cluster::until;
use crate::support::new_shop::{Started, ports};
use crate::support::process::ok;
use crate::support::transcript::own_host;

#[test]
fn each_proxy_configuration_from_init_reaches_three_hosts_over_tls() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let hosts = [(); 3].map(|()| own_host()).join(",");
    let (_, ports) = ports();
    let init = |proxy: &str| {
        let rest = format!("--url http://127.0.0.1:8080 --hosts {hosts} {ports} --json");
        let printed = ok(here, &format!("init --dir {proxy} --proxy {proxy} {rest}"));
        serde_json::from_str::<Value>(&printed).expect("JSON")
    };
    let written = ["nginx", "caddy", "haproxy"].map(init);
    // A renewed certificate must work as well.
    ok(here, "certs issue --api --dir nginx/certs");
    let commands = written[0]["start"].as_array().expect("commands").iter().enumerate();
    let start = |(at, line): (usize, &Value)| {
        Started::run(here, line.as_str().expect("a command"), &format!("{at}.log"))
    };
    let mut nodes: Vec<_> = commands.map(start).collect();
    let (_, token) = nodes[1].link();

    let authority = here.join("nginx/certs/ca.pem");
    let files = ["nginx/nginx.conf", "caddy/Caddyfile", "haproxy/haproxy.cfg"];
    let mut proxies = Vec::new();
    for (kind, file) in Kind::ALL.into_iter().zip(files) {
        let config = std::fs::read_to_string(here.join(file)).expect("the file");
        let config = config.replace("/etc/ssl/firstcome-ca.pem", &authority.to_string_lossy());
        let proxy = Proxy::start(kind, &config);
        let page = || Client::of(&proxy.address).get(&format!("/setup?token={token}"));
        until("the proxy serves the link", || (page().status == 200).then_some(()));
        proxies.push(proxy);
    }

    nodes.truncate(1);
    super::with_each(&proxies, |_, proxy| super::a_node_without_a_leader_answers(proxy));
}
