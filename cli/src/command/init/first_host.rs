//! `init --address`: sets up the first host of a shop that serves browsers directly, without a proxy.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::time::{Duration, Instant};

use firstcome_api_types::certificate::AcmeBody;
use firstcome_api_types::name::NameBody;
use firstcome_api_types::op;
use firstcome_config::{Config, ShopUrl};
use firstcome_domain::Millis;
use firstcome_raft::cluster_at;
use firstcome_services::names::{BrowserPorts, addresses_of};
use firstcome_storage::DataDir;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format};
use firstcome_terminal::{credentials, rfc3339};
use serde_json::json;

use super::{Answers, settings, usage};
use crate::command::certs::await_order;
use crate::command::installation::{self, Started, say};
use crate::host::paths::InstallPaths;
use crate::host::settings::{API_PORT, OwnNode, PEER_PORT};
use crate::node::{self, permit};

/// How long the hosts get to open their ports for browsers, once there is a certificate.
const OPEN_TIME: Duration = Duration::from_secs(20);

/// Runs `init --address`: installs and starts the first node, and prints the join tokens and the
/// setup link. Running it again continues an interrupted run.
pub(super) async fn run(
    dir: Option<&Path>,
    address: IpAddr,
    answers: &Answers,
    format: Format,
) -> anyhow::Result<Exit> {
    let url = checked_url(answers)?;
    let paths = InstallPaths::new(dir)?;
    let config = match paths.installed()? {
        Some(config) => resume(&paths, config, (url, address), answers).await?,
        None => install(&paths, address, url, answers).await?,
    };
    let key = paths.key_file();
    say(&format!(
        "Copy {} to a safe place elsewhere: without it, neither data nor backups can be read.\n",
        key.display()
    ));
    let mut result = json!({
        "object": "host", "node": config.settings.node_name(), "url": url.to_string(),
        "master_key_file": key, "start_command": paths.start_command()?, "tokens": [],
        "setup_url": null,
    });
    if let Some(started) = installation::start(&paths, &config, |_| true).await? {
        let tokens = started.invite_hosts().await?;
        let Started { client, master, installation } = started;
        // The shop's domain name may have changed since `init` was first run on this host.
        if let Some(acme) = installation.acme.as_ref().filter(|it| it.name != url.host) {
            output::note(&format!(
                "The shop's address is {}, and stays so. To change it, run `sudo firstcome name use {}`.",
                acme.name, url.host
            ));
        }
        let url = &installation
            .acme
            .as_ref()
            .map_or_else(|| url.clone(), |it| ShopUrl { host: it.name.clone(), ..url.clone() });
        result["url"] = json!(url.to_string());
        // With `--json`, do not wait for the certificate. Issuing it may require the other hosts, which
        // cannot join until their tokens are printed.
        if let Some(acme) = installation.acme.filter(|_| !format.is_json()) {
            if acme.expires_at.is_none() {
                await_certificate(&|| installation::local_client(&paths, &config), &acme).await?;
            }
            await_names(&client).await?;
        }
        let keys = credentials::derive(&master)?;
        let now = Millis::new(rfc3339::now_ms());
        let token = firstcome_api::mint_setup_token(&keys, &installation.cluster_uuid, now);
        let link =
            token.filter(|_| !installation.has_admin).map(|it| format!("{url}/setup?token={it}"));
        say(&link.as_ref().map_or_else(
            || format!("The shop is at {url}/"),
            |link| {
                format!(
                    "Open this link within an hour to create the first admin:\n\n  {link}\n\n\
                     Then run `sudo firstcome connection set smtp`, and the same for stripe or toss, and for backup."
                )
            },
        ));
        (result["tokens"], result["setup_url"]) = (json!(tokens), json!(link));
    }
    if format.is_json() {
        output::json(&result);
    }
    Ok(Exit::Done)
}

/// Returns `--url`. Fails unless it is an HTTPS URL with a DNS name, and the ACME terms were
/// accepted.
fn checked_url(answers: &Answers) -> Result<&ShopUrl, ExitError> {
    let url = answers.url.as_ref().filter(|url| is_certifiable(url));
    let url = url
        .ok_or_else(|| usage("--address needs the shop's name: add --url https://shop.example"))?;
    require_terms(answers).map(|()| url)
}

/// Returns whether a URL uses HTTPS and its host is a DNS name rather than an IP address.
pub(super) fn is_certifiable(url: &ShopUrl) -> bool {
    url.is_encrypted && url.host.trim_matches(['[', ']']).parse::<IpAddr>().is_err()
}

/// Fails unless `--accept-acme-terms` was given.
pub(super) fn require_terms(answers: &Answers) -> Result<(), ExitError> {
    if answers.accept_acme_terms {
        return Ok(());
    }
    Err(usage(
        "the shop's certificate comes from Let's Encrypt, unless tls.acme.url names another authority: \
         read its terms at https://letsencrypt.org/repository/, and add --accept-acme-terms",
    ))
}

/// Lets `init` continue on a host that is already set up. Checks that the host matches the arguments and
/// still has its data, and returns `config`. `url` may differ from the configured URL only if the port
/// is the same, and the running node reports that the shop has been renamed to the domain of `url`.
async fn resume(
    paths: &InstallPaths,
    config: Config,
    (url, address): (&ShopUrl, IpAddr),
    answers: &Answers,
) -> anyhow::Result<Config> {
    let configured = config.settings.shop_url();
    if configured.as_ref() != Some(url) {
        let installation =
            installation::local_client(paths, &config)?.get(op::get_installation()).await;
        let is_renamed =
            installation.ok().and_then(|it| it.acme).is_some_and(|it| it.name == url.host);
        if !is_renamed || configured.is_none_or(|it| it.port != url.port) {
            let why = format!(
                "this host is set up with another --url: to rename the shop, run `sudo firstcome name use {}`",
                url.host
            );
            return Err(ExitError::new(Exit::Refused, why).into());
        }
    }
    installation::require_address(paths, &config, address)?;
    if !permit::is_in_use(&config.settings.data_dir())? {
        let why = "this host has lost its data, and does not found a second shop. Run `sudo firstcome \
                   cluster invite` on another host, and `sudo firstcome join` here. If there is no \
                   other, restore a backup with `firstcome init --from`: `firstcome manual runbook/restore`";
        return Err(ExitError::new(Exit::Identity, why).into());
    }
    let mut wanted = settings::of_flags(answers)?;
    wanted.retain(|key| key != "setup.url");
    paths.require_unchanged(&config, &wanted, (answers.port, answers.peer_port))?;
    output::note(&format!("{} exists, and stays as it is.", paths.settings_file().display()));
    Ok(config)
}

/// Validates the settings, ports and DNS records, writes the first host's files, and returns its
/// configuration. Reuses an existing master key. Also reuses the data that an earlier `uninstall` left
/// behind, unless the uninstalled node was removed from its cluster.
///
/// Fails before writing anything if the host has any other node's data, or if the leftover data lacks
/// its master key or belongs to a shop that is still running.
async fn install(
    paths: &InstallPaths,
    address: IpAddr,
    url: &ShopUrl,
    answers: &Answers,
) -> anyhow::Result<Config> {
    let mut settings = settings::of_flags(answers)?.over(settings::of_any_host(url)?);
    let kept = paths.uninstalled_node().filter(|(_, dir)| !DataDir::is_removed(dir));
    if let Some((_, dir)) = &kept {
        require_reopenable(paths, dir, (url, address), answers.peer_port.unwrap_or(PEER_PORT))
            .await?;
        settings.set("node.data_dir", &dir.to_string_lossy());
    } else {
        paths.require_no_data()?;
        settings = settings.with_repair();
    }
    let kept = kept.map(|(name, _)| name);
    let settings = settings.with_backups(&paths.backup_dir());
    let own = OwnNode {
        name: kept.as_deref().unwrap_or("n1"),
        address,
        api_port: answers.port.unwrap_or(API_PORT),
        peer_port: answers.peer_port.unwrap_or(PEER_PORT),
        browsers: Some(BrowserPorts { https: url.port, http: Some(80) }),
    };
    let text = settings.text(&own, &[], &paths.data);
    let key = paths.key_file();
    // Reuse a master key that an interrupted run or the installed package has created, because the
    // operator may already have saved a copy of it.
    let master = if key.exists() { credentials::load(&key)? } else { credentials::generate()? };
    let config = installation::check(&text, &settings)?;
    node::check_ports(&config.settings).await?;
    check_records(&url.host, address).await?;
    let permit = kept.is_none().then(|| permit::path(&config.settings.data_dir()));
    paths.install((&text, &config), &settings, &master, permit.as_deref())?;
    if let Some(name) = &kept {
        paths.hand_over(&config.settings.data_dir())?;
        output::note(&format!(
            "The shop continues with the data of {name}, which `uninstall` has kept."
        ));
    }
    Ok(config)
}

/// Checks that the data that `uninstall` left in `dir` can safely be used again. Fails if the master key
/// file is missing, or if a node with that key still answers on `peer_port` at one of the IP addresses
/// of `url`. `address` is this host's own IP address, and is used only to resolve the name in `url`.
async fn require_reopenable(
    paths: &InstallPaths,
    dir: &Path,
    (url, address): (&ShopUrl, IpAddr),
    peer_port: u16,
) -> Result<(), ExitError> {
    let dir = dir.display();
    let key = paths.key_file();
    if !key.exists() {
        let why = format!(
            "{dir} has the data of an uninstalled shop, but its master key is missing: put it back as {}. For a new, \
             empty shop, move that directory out of {}",
            key.display(),
            paths.data
        );
        return Err(ExitError::new(Exit::Identity, why));
    }
    let keys = credentials::load(&key)?.peer_keys();
    for ip in addresses_of(&url.host, &[address]).await {
        if cluster_at(&SocketAddr::new(ip, peer_port).to_string(), &keys).await.is_some() {
            let why = format!(
                "this shop runs at {ip}, and the older data in {dir} could sell the same units again, so nothing was \
                 written. To add this host to the shop, move that directory away, and run `sudo firstcome join`"
            );
            return Err(ExitError::new(Exit::Refused, why));
        }
    }
    Ok(())
}

/// Fails if the DNS name does not resolve, and warns if it does not resolve to `address`.
async fn check_records(name: &str, address: IpAddr) -> Result<(), ExitError> {
    let found = addresses_of(name, &[address]).await;
    let Some(other) = found.first() else {
        return Err(ExitError::config(format!(
            "{name} has no address: add a DNS record for {address}, and one for each further host; \
             nothing was written"
        )));
    };
    if !found.contains(&address) {
        output::note(&format!(
            "warning: {name} leads to {other}, and not to {address}. Correct its DNS records, unless \
             that is a floating address or a load balancer."
        ));
    }
    Ok(())
}

/// Orders the shop's certificate unless an order is running, and waits for it. Fails if the shop
/// has no certificate afterwards.
async fn await_certificate(
    client: &impl Fn() -> anyhow::Result<Client>,
    acme: &AcmeBody,
) -> anyhow::Result<()> {
    if !acme.ordering {
        client()?.send_ok(op::renew_certificate()).await?;
    }
    output::line(&format!(
        "The certificate is ordered once every address of {} answers.",
        acme.name
    ));
    let acme = await_order(client, None).await?;
    if acme.expires_at.is_some() {
        output::line("The shop has its certificate.\n");
        return Ok(());
    }
    let why = acme.problem.unwrap_or_default();
    let message =
        format!("there is no certificate yet: {why}\n  repair that, and run this command again");
    Err(ExitError::new(Exit::Refused, message).into())
}

/// Waits up to `OPEN_TIME` while any DNS name of the shop has a certificate on order, or answers
/// over HTTP but not HTTPS. Fails if the primary name still answers only over HTTP, and warns of
/// other problems. Does nothing if the names cannot be listed.
async fn await_names(client: &Client) -> anyhow::Result<()> {
    // If this host can reach the shop over HTTP but not over HTTPS, assume that browsers cannot reach
    // the HTTPS port either.
    let is_closed = |name: &NameBody| {
        name.addresses
            .iter()
            .any(|it| it.http == "shop" && it.https.as_ref().is_some_and(|it| it != "shop"))
    };
    let since = Instant::now();
    let names = loop {
        // The shop is set up by now, so a failure to list its names is not worth an error.
        let Ok(names) = client.get(op::list_names()).await else { return Ok(()) };
        if since.elapsed() > OPEN_TIME
            || !names.data.iter().any(|it| is_closed(it) || it.certificate.ordering)
        {
            break names.data;
        }
        tokio::time::sleep(installation::PAUSE).await;
    };
    for it in &names {
        let name = &it.name;
        let problem = it.problem.as_ref().or(it.certificate.problem.as_ref());
        match problem {
            Some(problem) if it.primary && is_closed(it) => {
                let message = format!(
                    "browsers cannot reach {name}: {problem}\n  open that port, and run this command again"
                );
                return Err(ExitError::new(Exit::Refused, message).into());
            }
            Some(problem) => output::note(&format!("warning: {name}: {problem}")),
            None if !it.primary => output::line(&format!("{name} redirects to the shop.\n")),
            None => {}
        }
    }
    Ok(())
}
