//! Resolves a DNS name to its public IP addresses.
//!
//! Many systems map a host's own name to 127.0.1.1 in `/etc/hosts`, which hides its DNS records from
//! programs on that host. A name with a final dot matches no line of that file, so it is looked up in DNS.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

const LOOKUP_TIME: Duration = Duration::from_secs(4);

/// Returns whether the name is `localhost` or one of its subdomains (RFC 6761).
pub fn is_local(name: &str) -> bool {
    name.rsplit('.').next() == Some("localhost")
}

/// Resolves a DNS name, bypassing loopback entries in `/etc/hosts`. Those entries are kept for
/// `localhost` names, and when the shop is tried out on one machine without DNS records. The result is
/// empty if the name has no records, or DNS does not respond. `hosts` are the IP addresses of the shop's
/// own machines.
pub async fn addresses_of(name: &str, hosts: &[IpAddr]) -> BTreeSet<IpAddr> {
    let found = resolve(name).await;
    if is_local(name) || !found.iter().any(IpAddr::is_loopback) {
        return found;
    }
    let hosts_file = std::fs::read_to_string("/etc/hosts").unwrap_or_default();
    let overrides = loopback_entries(&hosts_file, name);
    if overrides.is_empty() {
        return found;
    }
    without_overrides(found, &overrides, resolve(&format!("{name}.")).await, hosts)
}

async fn resolve(name: &str) -> BTreeSet<IpAddr> {
    let found = tokio::time::timeout(LOOKUP_TIME, tokio::net::lookup_host((name, 0))).await;
    found.into_iter().flatten().flatten().map(|it| it.ip()).collect()
}

/// Returns the loopback addresses that a hosts file gives for a name.
fn loopback_entries(file: &str, name: &str) -> BTreeSet<IpAddr> {
    let entry = |line: &str| {
        let mut words = line.split('#').next()?.split_whitespace();
        let address = words.next()?.parse().ok().filter(IpAddr::is_loopback)?;
        if words.any(|it| it.eq_ignore_ascii_case(name)) { Some(address) } else { None }
    };
    file.lines().filter_map(entry).collect()
}

/// Replaces the addresses in `found` that came from `/etc/hosts` (`overrides`) with those that DNS
/// returned (`in_dns`). If DNS only repeats the overrides, uses the addresses of the shop's own `hosts`
/// instead.
///
/// If all `hosts` are loopback addresses, as in a trial on one machine, returns `found` unchanged unless
/// DNS has an address that is not an override.
fn without_overrides(
    found: BTreeSet<IpAddr>,
    overrides: &BTreeSet<IpAddr>,
    in_dns: BTreeSet<IpAddr>,
    hosts: &[IpAddr],
) -> BTreeSet<IpAddr> {
    // Detect DNS results that only repeat `/etc/hosts`: systemd-resolved answers DNS queries from that
    // file too.
    let is_hidden = !in_dns.is_empty() && in_dns.is_subset(overrides);
    // If all of the shop's hosts are loopback addresses and DNS has no record of its own, the shop is
    // being tried out on one machine and uses `/etc/hosts` on purpose.
    if hosts.iter().all(IpAddr::is_loopback) && (in_dns.is_empty() || is_hidden) {
        return found;
    }
    let public = if is_hidden { hosts.iter().copied().collect() } else { in_dns };
    found.difference(overrides).copied().chain(public).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(text: &str) -> BTreeSet<IpAddr> {
        text.split_whitespace().map(|it| it.parse().unwrap()).collect()
    }

    #[test]
    fn only_loopback_entries_of_the_hosts_file_that_match_the_whole_name_are_returned() {
        let file = "127.0.1.1 web Shop.Example # own\n#127.0.0.2 shop.example\n10.0.0.1 shop.example\n\
                    127.0.0.3 www.shop.example # shop.example\n::1\tshop.example";
        assert_eq!(loopback_entries(file, "shop.example"), set("127.0.1.1 ::1"));
    }

    #[test]
    fn dns_overrides_the_hosts_file_unless_all_nodes_are_on_loopback_addresses() {
        for (in_dns, hosts, expected) in [
            ("203.0.113.1 203.0.113.2", "203.0.113.1", "203.0.113.1 203.0.113.2"),
            ("", "203.0.113.1", ""),
            ("127.0.1.1", "203.0.113.1", "203.0.113.1"),
            ("", "127.0.0.5", "127.0.1.1"),
            ("127.0.0.5", "127.0.0.5", "127.0.0.5"),
        ] {
            let own = set("127.0.1.1");
            let hosts = Vec::from_iter(set(hosts));
            assert_eq!(without_overrides(own.clone(), &own, set(in_dns), &hosts), set(expected));
        }
    }
}
