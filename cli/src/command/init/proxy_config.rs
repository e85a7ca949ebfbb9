//! Generates the reverse proxy's configuration from its template in `deploy/`, with this shop's address
//! and nodes.

use firstcome_services::certificate::API_NAME;

use super::plan::Plan;
use super::proxy::{AUTHORITY, Proxy};
use crate::host::template::Template;

pub(super) fn config(plan: &Plan) -> anyhow::Result<String> {
    let proxy = plan.proxy;
    let mut file = Template::new(match proxy {
        Proxy::Caddy => include_str!("../../../../deploy/Caddyfile"),
        Proxy::Nginx => include_str!("../../../../deploy/nginx.conf"),
        Proxy::Haproxy => include_str!("../../../../deploy/haproxy.cfg"),
    });
    let head = format!("# The proxy of this shop. On Debian, copy it to {}.", proxy.installed());
    file.replace("# One address", &head)?.remove(&["# Put in", "# (limits."])?;
    if plan.proxied_url().is_some_and(|url| url.is_encrypted) {
        file.remove(&["# For customers"])?;
    }
    match proxy {
        Proxy::Caddy => caddy(&mut file, plan)?,
        Proxy::Nginx => nginx(&mut file, plan)?,
        Proxy::Haproxy => haproxy(&mut file, plan)?,
    }
    // Caddy warns of a block that begins with an empty line.
    Ok(file.into_text().replace("{\n\n", "{\n"))
}

fn caddy(file: &mut Template, plan: &Plan) -> anyhow::Result<()> {
    let nodes: Vec<&str> = plan.nodes.iter().map(|node| node.api.as_str()).collect();
    file.replace("to 127.", &format!("to {}", nodes.join(" ")))?;
    match plan.proxied_url() {
        Some(url) if url.is_encrypted => {
            file.replace("http://:8080", &format!("{url} {{"))?.remove(&["bind "])?;
        }
        Some(url) => {
            file.replace("http://:8080", &format!("http://:{} {{", url.port))?;
        }
        None => {}
    }
    if plan.is_distributed() {
        let tls = format!("&\ntls_trusted_ca_certs {AUTHORITY}\ntls_server_name {API_NAME}");
        file.replace("dial_timeout", &tls)?.replace("lb_policy", "&\nheader_up Host {hostport}")?;
    }
    if nodes.len() == 1 {
        // Remove the health checks: marking the only node as down would turn a slow response into an outage.
        file.remove(&["# Without this", "fail_duration", "# Only nodes", "health_"])?;
    }
    Ok(())
}

fn nginx(file: &mut Template, plan: &Plan) -> anyhow::Result<()> {
    let servers = |options: &str| {
        let lines = plan.nodes.iter().map(|node| format!("server {}{options};", node.api));
        lines.collect::<Vec<_>>().join("\n")
    };
    file.remove(&["server 127.0.0.1:8082", "server 127.0.0.1:8083"])?
        .replace("server 127.0.0.1:8081;", &servers(""))?
        .replace("server 127.0.0.1:8081 backup", &servers(" backup max_fails=0"))?;
    if let Some(url) = plan.proxied_url() {
        let host = &url.host;
        let port = url.port;
        let ipv6 = plan.may_need_ipv6().then(|| format!("listen [::]:{port} ssl http2;\n"));
        let ipv6 = ipv6.unwrap_or_default();
        let listen = match Proxy::Nginx.certificate(host).filter(|_| url.is_encrypted) {
            Some(dir) => format!(
                "listen {port} ssl http2;\n{ipv6}server_name {host};\n\
                 ssl_certificate {dir}/fullchain.pem;\nssl_certificate_key {dir}/privkey.pem;"
            ),
            None => format!("listen 127.0.0.1:{port};"),
        };
        file.replace("listen 127.", &listen)?;
    }
    if plan.is_distributed() {
        let tls = format!(
            "&\nproxy_ssl_verify on;\nproxy_ssl_trusted_certificate {AUTHORITY};\n\
             proxy_ssl_name {API_NAME};"
        );
        file.replace("proxy_http_version", &tls)?
            .replace("proxy_pass ", "proxy_pass https://firstcome;")?;
    }
    Ok(())
}

fn haproxy(file: &mut Template, plan: &Plan) -> anyhow::Result<()> {
    let tls = format!(" ssl verify required ca-file {AUTHORITY} verifyhost {API_NAME}");
    let tls = if plan.is_distributed() { tls.as_str() } else { "" };
    let nodes = plan.nodes.iter().map(|node| format!("server {} {}{tls}", node.name, node.api));
    file.remove(&["server n2", "server n3"])?
        .replace("server n1", &nodes.collect::<Vec<_>>().join("\n"))?;
    if let Some(url) = plan.proxied_url() {
        let (any, both) = if plan.may_need_ipv6() { ("[::]", " v4v6") } else { ("", "") };
        let bind = match Proxy::Haproxy.certificate(&url.host).filter(|_| url.is_encrypted) {
            Some(pem) => format!("bind {any}:{}{both} ssl crt {pem} alpn h2,http/1.1", url.port),
            None => format!("bind 127.0.0.1:{}", url.port),
        };
        file.replace("bind 127.", &bind)?;
    }
    if plan.nodes.len() == 1 {
        // Remove the health checks: marking the only node as down would turn a slow response into an outage.
        file.remove(&["# A node that says nothing", "default-server"])?;
    }
    Ok(())
}
