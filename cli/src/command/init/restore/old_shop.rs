//! Reads the old shop's hosts and settings from a backup, and checks whether those hosts are still
//! running.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::Context as _;
use firstcome_config::{Config, ShopUrl};
use firstcome_domain::View as _;
use firstcome_domain::acme::{Acme, AcmeCertificate};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::shop_name::ShopNames;
use firstcome_raft::{Peer, Restore, cluster_at};
use firstcome_secrets::keys::MasterKey;
use firstcome_services::names::{BrowserPorts, addresses_of, answers_challenges};
use firstcome_terminal::exit::{Exit, ExitError};
use futures_util::future::join_all;

use crate::command::backup::restore::Connections;
use crate::command::init::first_host::{is_certifiable, require_terms};
use crate::command::init::{Answers, settings, usage};
use crate::host::in_backup::SavedHost;
use crate::host::settings::SettingsFile;

pub(super) struct OldShop {
    level: Level,
    /// The old host's saved settings. `None` if the backup comes from release 0.4.0 or earlier, or from
    /// a host that reads its certificates from files.
    host: Option<SavedHost>,
    acme: Arc<Acme>,
    /// The shop's DNS names. `None` below feature level 5, and for a shop that orders no certificates.
    names: Option<Arc<ShopNames>>,
    profile_url: Option<String>,
    members: Vec<Peer>,
}

impl OldShop {
    /// Collects the old cluster's members, names and host settings from the restored data and the
    /// backup's attachment.
    pub(super) fn read(data: &Restore, attachment: Option<&[u8]>) -> anyhow::Result<Self> {
        let host = attachment.map(serde_json::from_slice).transpose();
        let host = host.context("cannot read the settings in the backup")?;
        let members = data.former_members()?;
        Ok(data.read(|rows| Self {
            level: rows.level(),
            host,
            acme: rows.get::<Acme>(()).unwrap_or_default(),
            names: rows.get::<ShopNames>(()),
            profile_url: rows.shop().profile.url.clone(),
            members,
        })?)
    }

    /// Builds the restored host's settings: flags override the backup's settings, which override the
    /// defaults. Also returns the HTTPS and HTTP ports, or `None` if ACME is switched off.
    ///
    /// For a copy of the shop (`Connections::Drop`), leaves out the saved settings that would reach the
    /// real shop's mail relay, payment providers or backups. For the real shop (`Connections::Keep`),
    /// adds the default backup settings, with `backup_dir` as their directory.
    ///
    /// Fails if no HTTPS URL with a DNS name is known, or if the backup shows no use of ACME and
    /// `--accept-acme-terms` is missing.
    pub(super) fn settings(
        &self,
        answers: &Answers,
        connections: Connections,
        backup_dir: &str,
    ) -> Result<(SettingsFile, Option<BrowserPorts>), ExitError> {
        let mut saved = self.host.as_ref().map_or_default(|it| it.settings.clone());
        // The saved settings hold the domain name that the shop had at setup, which may have changed
        // since. Prefer the primary domain name in the restored data.
        if let Some(address) = self.names.as_ref().and_then(|it| it.address()) {
            let saved_url = saved.get("setup.url").and_then(|it| it.parse::<ShopUrl>().ok());
            let url = ShopUrl {
                is_encrypted: true,
                host: address.name.clone(),
                port: saved_url.map_or(443, |it| it.port),
            };
            if saved.get("tls.acme.name").is_some_and(|it| !it.is_empty() && it != address.name) {
                saved.rename(&address.name, &url.to_string());
            }
        }
        let url = self.url(answers, &saved)?;
        let account = self.acme.account.as_ref().map(|it| &it.directory);
        let authority = self.certificate().map(|it| &it.directory).or(account);
        // A shop that used ACME before has accepted the terms already.
        if saved.get("tls.acme.name").is_none() && authority.is_none() {
            require_terms(answers)?;
        }
        if answers.url.is_some() && saved.get("tls.acme.name") != Some("") {
            saved.retain(|key| key != "tls.acme.name");
        }
        let mut defaults = settings::of_any_host(&url)?;
        if let Some(authority) = authority.filter(|_| self.host.is_none()) {
            defaults.set("tls.acme.url", authority);
        }
        match connections {
            Connections::Keep if saved.get("backup.dir") == Some("") => {
                saved.retain(|key| key != "backup.dir");
            }
            Connections::Keep => {}
            Connections::Drop => saved.retain(is_safe_for_a_copy),
        }
        let mut all = settings::of_flags(answers)?.over(saved).over(defaults).with_repair();
        if connections == Connections::Keep {
            all = all.with_backups(backup_dir);
        }
        let saved_ports = self.host.as_ref().and_then(|it| it.ports);
        let https = saved_ports.filter(|_| answers.url.is_none()).map_or(url.port, |it| it.https);
        let http = saved_ports.and_then(|it| it.http).or(Some(80));
        let serves_browsers = all.get("tls.acme.name") != Some("");
        Ok((all, serves_browsers.then_some(BrowserPorts { https, http })))
    }

    /// Returns the stored ACME certificate of the shop's primary domain name, or else the one in the
    /// `Acme` row, where it was kept before feature level 5. Returns `None` if the backup has neither.
    fn certificate(&self) -> Option<&AcmeCertificate> {
        let listed = self.names.as_ref().and_then(|it| it.address()?.certificate.as_ref());
        listed.or(self.acme.certificate.as_ref())
    }

    /// Returns the shop's URL: from `--url`, or else from the saved settings, the profile or the
    /// certificate. Fails unless that yields an HTTPS URL with a DNS name.
    fn url(&self, answers: &Answers, saved: &SettingsFile) -> Result<ShopUrl, ExitError> {
        let certified = self.certificate().map(|it| it.name.as_str());
        // The URL in the shop's public profile is useful because it includes the port. It may point to a
        // separate front end, though, so ignore it if its host differs from the name in the stored
        // certificate.
        let profile = self.profile_url.as_deref().and_then(|it| it.parse::<ShopUrl>().ok());
        let profile = profile.filter(|url| certified.is_none_or(|name| name == url.host));
        let parsed = |text: Option<&str>| text?.parse::<ShopUrl>().ok();
        let known = [
            parsed(saved.get("setup.url")),
            parsed(saved.get("tls.acme.name")),
            profile,
            parsed(certified),
        ];
        if answers.url.as_ref().is_some_and(|url| !is_certifiable(url)) {
            return Err(usage(
                "--url must have https:// and a DNS name, such as https://shop.example",
            ));
        }
        let url = answers.url.clone().or_else(|| known.into_iter().flatten().find(is_certifiable));
        url.ok_or_else(|| {
            usage("this restore needs the shop's name, which the backup lacks: add --url https://shop.example")
        })
    }

    /// Fails if the shop being restored is still running elsewhere: at the address of one of its old
    /// cluster members, or at an IP address that its domain name resolves to.
    pub(super) async fn require_gone(
        &self,
        config: &Config,
        cluster_uuid: &str,
        master: &MasterKey,
    ) -> Result<(), ExitError> {
        let name = config.settings.shop_url().map_or_default(|it| it.host);
        let own = config.settings.own_entry().and_then(|it| it.peer.parse::<SocketAddr>().ok());
        let ips = addresses_of(&name, own.map(|it| it.ip()).as_slice()).await;

        // Hosts that joined after the backup are found only through DNS.
        // Assume that they use the same peer port.
        let mut peers: BTreeSet<String> = self.members.iter().map(|it| it.peer.clone()).collect();
        let ports =
            self.members.iter().filter_map(|it| it.peer.rsplit_once(':')?.1.parse::<u16>().ok());
        peers.extend(
            ports.flat_map(|port| ips.iter().map(move |ip| SocketAddr::new(*ip, port).to_string())),
        );
        let keys = &master.peer_keys();
        let as_member = peers.into_iter().map(async |peer| {
            (cluster_at(&peer, keys).await.as_deref() == Some(cluster_uuid)).then_some(peer)
        });

        // Also look for the old shop on its HTTP port, where it answers ACME challenges. That port is
        // public, while a firewall may hide the peer port from this host.
        let http = self.host.as_ref().and_then(|it| it.ports?.http).unwrap_or(80);
        let as_name = ips.iter().map(async |ip| {
            let address = SocketAddr::new(*ip, http);
            let account = self.acme.account.as_ref()?;
            answers_challenges(&name, address, &account.thumbprint)
                .await
                .then(|| format!("{name} at {ip}"))
        });

        let (as_member, as_name) = tokio::join!(join_all(as_member), join_all(as_name));
        let alive: Vec<String> = as_member.into_iter().chain(as_name).flatten().collect();
        if alive.is_empty() {
            return Ok(());
        }
        let message = format!(
            "this shop still answers: {}. Two copies would sell the same units, so nothing was written. To \
             replace a lost host, use `firstcome join`; to rehearse, pass --connections drop; to go back to \
             this backup, stop all old hosts first. If you cannot stop them, pass --force",
            alive.join(", ")
        );
        Err(ExitError::new(Exit::Refused, message))
    }

    /// Returns warnings for a backup that lacks its host's settings, or comes from an earlier
    /// release.
    pub(super) fn warnings(&self) -> Vec<String> {
        let no_settings = "this backup does not hold its host's settings. Connections are restored, but repeat \
                           any changes that you had made to cluster.toml, such as a relay or a provider there";
        let level = "the backup is of an earlier release: run `firstcome upgrade finalize` for the features of this one";
        let found = [(self.host.is_none(), no_settings), (self.level < Level::KNOWN, level)];
        found.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()).collect()
    }
}

/// Returns whether a rehearsal copy may keep this setting. It may keep nothing under `mail`,
/// `payments` or `backup`, which could reach the real shop's relay, providers or backups, except
/// `mail.shop_name` and `payments.sandbox`.
fn is_safe_for_a_copy(key: &str) -> bool {
    ["mail.shop_name", "payments.sandbox"].contains(&key)
        || !["mail.", "payments.", "backup."].iter().any(|section| key.starts_with(section))
}
