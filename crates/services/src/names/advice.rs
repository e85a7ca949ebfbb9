//! Advises the operator when node settings contradict the shop's stored list of DNS names, or when that
//! list lacks the `www.` name.

use std::collections::BTreeMap;

use firstcome_raft::Node;

use super::site::Site;

const NAME_SETTING: &str = "tls.acme.name";
const URL_SETTING: &str = "setup.url";

impl Site {
    /// Returns the DNS names in this node's settings, by setting key, so that other members can
    /// compare them. The map is empty if the settings have no name for ACME.
    pub fn described_settings(&self) -> BTreeMap<String, String> {
        let Some(name) = &self.options.name else { return BTreeMap::new() };
        let both =
            [(NAME_SETTING, name), (URL_SETTING, self.options.url_host.as_ref().unwrap_or(name))];
        both.map(|(key, value)| (key.to_owned(), value.clone())).into()
    }
}

/// Returns the `doctor` command's advice about the shop's DNS names, after polling the members for their
/// settings. It points out settings that differ from the shop's primary name, and a `www.` name that
/// resolves to the shop but is not among its names. Returns nothing if this node does not use ACME.
pub async fn advice(site: &Site, node: &Node) -> Vec<String> {
    let Ok(Some(names)) = node.read(|rows| site.names(rows)) else { return Vec::new() };
    let Some(address) = names.address().map(|it| it.name.as_str()) else { return Vec::new() };
    let www = format!("www.{address}");
    let lacks_www =
        async { names.find(&www).is_none() && Site::shares_hosts_with_www(node, address).await };
    let (members, lacks_www) = tokio::join!(node.poll_settings(), lacks_www);

    let mut differences = BTreeMap::<(&str, &str), Vec<&str>>::new();
    for (member, settings) in &members {
        for key in [NAME_SETTING, URL_SETTING] {
            if let Some(value) = settings.get(key).filter(|it| *it != address) {
                differences.entry((key, value)).or_default().push(member);
            }
        }
    }
    let describe = |((key, value), on): (&(&str, &str), &Vec<&str>)| {
        format!("{key} has {value} on {}", on.join(", "))
    };
    let differences: Vec<String> = differences.iter().map(describe).collect();
    let mut advice = Vec::new();
    if !differences.is_empty() {
        advice.push(format!(
            "The shop's address is {address}, but {}. The shop keeps working. To rename it, run `sudo firstcome \
             name use NAME`; otherwise put {address} into those settings in cluster.toml.",
            differences.join("; ")
        ));
    }
    if lacks_www {
        advice.push(format!(
            "{www} leads to this shop, but has no certificate. Run `sudo firstcome name add {www}`."
        ));
    }
    advice
}
