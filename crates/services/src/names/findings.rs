//! Decides which failed probes of the shop's DNS names raise an alarm, and which only give advice.
//!
//! Some networks do not let a host reach its own public IP address, or answer there with the router's
//! page. So a missing response raises an alarm only if that address has answered this node before. A
//! response from a server other than the shop raises an alarm only if this node has reached the shop
//! before, at any address.

use firstcome_domain::shop_name::ShopNames;

use super::probe::{AddressProbe, NameProbe, Reply};

/// The result of probing all of the shop's DNS names, divided into an alarm and advice.
#[derive(Default, Debug)]
pub struct Findings {
    /// A description of the failed probes that raise the alarm.
    pub fault: Option<String>,
    /// Advice about IP addresses whose probe failed, but possibly only because this node cannot reach
    /// them from inside its own network.
    pub advice: Vec<String>,
}

impl Findings {
    /// Turns the failed probes of the shop's DNS names into an alarm text and advice. `node` is the id
    /// of the member that probed. A failure gives only advice if that member may simply be unable to
    /// reach the shop from inside its own network. A name that does not resolve raises the alarm if it
    /// has a certificate, and is ignored otherwise.
    pub(super) fn of(probes: &[NameProbe], names: &ShopNames, node: u64) -> Self {
        let sees_shop = names.reached.iter().any(|it| it.node == node)
            || probes.iter().flat_map(|it| &it.addresses).any(|it| it.best() == Reply::Shop);
        let is_fault = |it: &AddressProbe| match it.best() {
            Reply::Shop => true,
            Reply::Other => sees_shop,
            Reply::Silent => names.was_reached(node, &it.ip.to_string()),
        };
        let mut faults = Vec::new();
        let mut advice = Vec::new();
        for probe in probes {
            let name = &probe.name;
            if probe.addresses.is_empty() {
                // A name without a certificate raises no alarm here, because its certificate's status
                // reports the problem.
                let is_in_use = names.find(name).is_some_and(|it| it.certificate.is_some());
                faults.extend(probe.problem().filter(|_| is_in_use));
                continue;
            }
            faults.extend(probe.describe(is_fault).map(|what| format!("{name}: {what}")));
            advice.extend(probe.describe(|it| !is_fault(it)).map(|what| {
                format!(
                    "{name}: {what}. This host has never reached the shop there, which some networks do not \
                     allow from inside. Check it from outside, and remove the DNS record if it is wrong."
                )
            }));
        }
        Self { fault: (!faults.is_empty()).then(|| faults.join("; ")), advice }
    }
}

impl NameProbe {
    /// Returns whether this probe gives no evidence that an ACME challenge would fail. That is so if the
    /// name resolves, and each IP address either answers as this shop over HTTP, or did not respond and
    /// has never been reached from the member with the id `node`.
    pub fn is_inconclusive(&self, names: &ShopNames, node: u64) -> bool {
        let is_unknown = |it: &AddressProbe| {
            it.best() == Reply::Silent && !names.was_reached(node, &it.ip.to_string())
        };
        !self.addresses.is_empty()
            && self.addresses.iter().all(|it| it.http == Reply::Shop || is_unknown(it))
    }
}

#[cfg(test)]
mod tests {
    use firstcome_domain::shop_name::ReachedAddress;
    use firstcome_testing::samples::shop_names;

    use super::Reply::{Other, Shop, Silent};
    use super::*;

    /// Returns the findings of node 1 if 203.0.113.1 gives these replies. `reached` lists which
    /// nodes have reached which addresses before.
    fn judge(http: Reply, https: Reply, reached: &[(u64, &str)]) -> (Option<String>, usize) {
        let address = AddressProbe { ip: "203.0.113.1".parse().unwrap(), http, https: Some(https) };
        let probe =
            NameProbe { name: "shop.example".into(), addresses: vec![address], ports: [80, 443] };
        let reached = reached.iter().map(|&(node, it)| ReachedAddress { node, address: it.into() });
        let found =
            Findings::of(&[probe], &ShopNames { reached: reached.collect(), ..shop_names() }, 1);
        (found.fault, found.advice.len())
    }

    #[test]
    fn a_dns_record_raises_an_alarm_only_if_its_ip_address_is_known_not_to_serve_the_shop() {
        let fault = |what: &str| (Some(format!("shop.example: 203.0.113.1 {what}")), 0);
        let this = "203.0.113.1";
        let another = "203.0.113.2";
        assert_eq!(judge(Shop, Shop, &[]), (None, 0));
        assert_eq!(judge(Silent, Silent, &[(1, another), (2, this)]), (None, 1));
        assert_eq!(judge(Other, Other, &[]), (None, 1));
        assert_eq!(judge(Silent, Silent, &[(1, this)]), fault("does not answer on port 80 or 443"));
        assert_eq!(judge(Shop, Silent, &[]), fault("does not answer on port 443"));
        assert_eq!(
            judge(Other, Silent, &[(1, another)]),
            fault("is not a node of this shop on port 80")
        );
    }
}
