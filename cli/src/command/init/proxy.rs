//! The reverse proxies that `init` supports, and where their configuration files go.

/// The path from which the proxy reads its copy of `certs/ca.pem`. The proxy's system user has no access
/// to the shop's directory.
pub(super) const AUTHORITY: &str = "/etc/ssl/firstcome-ca.pem";

#[derive(clap::ValueEnum, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Proxy {
    #[default]
    Caddy,
    Nginx,
    Haproxy,
}

impl Proxy {
    /// Returns the name of the proxy's executable and system service.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Caddy => "caddy",
            Self::Nginx => "nginx",
            Self::Haproxy => "haproxy",
        }
    }

    pub(super) const fn file(self) -> &'static str {
        match self {
            Self::Caddy => "Caddyfile",
            Self::Nginx => "nginx.conf",
            Self::Haproxy => "haproxy.cfg",
        }
    }

    /// Returns the path of the proxy's configuration file on Debian.
    pub(super) const fn installed(self) -> &'static str {
        match self {
            Self::Caddy => "/etc/caddy/Caddyfile",
            Self::Nginx => "/etc/nginx/conf.d/firstcome.conf",
            Self::Haproxy => "/etc/haproxy/haproxy.cfg",
        }
    }

    /// Returns the path at which the proxy expects the TLS certificate for `host`, or `None` for
    /// Caddy, which obtains its own.
    pub(super) fn certificate(self, host: &str) -> Option<String> {
        match self {
            Self::Caddy => None,
            Self::Nginx => Some(format!("/etc/letsencrypt/live/{host}")),
            Self::Haproxy => Some(format!("/etc/haproxy/{host}.pem")),
        }
    }
}
