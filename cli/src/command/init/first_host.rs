//! `init --address`: the first host of a shop that serves browsers itself.

use std::net::IpAddr;
use std::path::Path;

use firstcome_api_types::certificate::AcmeBody;
use firstcome_api_types::op;
use firstcome_config::{Config, ShopUrl};
use firstcome_domain::Millis;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format};
use firstcome_terminal::{credentials, rfc3339};
use serde_json::json;

use super::{Answers, settings, usage};
use crate::command::certs::await_order;
use crate::command::installation::{self, Started, say};
use crate::host::place::Place;
use crate::host::settings::{API_PORT, BrowserPorts, OwnNode, PEER_PORT};
use crate::node::{self, permit};

pub(super) async fn run(
    dir: Option<&Path>,
    address: IpAddr,
    answers: &Answers,
    format: Format,
) -> anyhow::Result<Exit> {
    let url = checked_url(answers)?;
    let place = Place::new(dir)?;
    let config = match place.installed()? {
        Some(config) => resume(&place, config, (url, address), answers)?,
        None => install(&place, address, url, answers).await?,
    };
    let key = place.key_file();
    say(&format!(
        "Copy {} to a safe place elsewhere: without it, neither data nor backups can be read.\n",
        key.display()
    ));
    let mut result = json!({
        "object": "host", "node": config.settings.node_name(), "url": url.to_string(),
        "master_key_file": key, "start_command": place.start_command()?, "tokens": [],
        "setup_url": null,
    });
    if let Some(started) = installation::start(&place, &config, |_| true).await? {
        let tokens = started.invite_hosts().await?;
        let Started { client, master, installation } = started;
        // A program needs the tokens before the other hosts can answer for the certificate.
        if let Some(acme) =
            installation.acme.filter(|it| it.expires_at.is_none() && !format.is_json())
        {
            await_certificate(&client, &acme).await?;
        }
        let (keys, now) = (credentials::derive(&master)?, Millis::new(rfc3339::now_ms()));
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

fn checked_url(answers: &Answers) -> Result<&ShopUrl, ExitError> {
    let url = answers.url.as_ref().filter(|url| is_certifiable(url));
    let url = url
        .ok_or_else(|| usage("--address needs the shop's name: add --url https://shop.example"))?;
    require_terms(answers).map(|()| url)
}

/// Whether a URL is HTTPS with a name, and not with an IP address.
pub(super) fn is_certifiable(url: &ShopUrl) -> bool {
    url.is_encrypted && url.host.trim_matches(['[', ']']).parse::<IpAddr>().is_err()
}

pub(super) fn require_terms(answers: &Answers) -> Result<(), ExitError> {
    if answers.accept_acme_terms {
        return Ok(());
    }
    Err(usage(
        "the shop's certificate comes from Let's Encrypt, unless tls.acme.url names another authority: \
         read its terms at https://letsencrypt.org/repository/, and add --accept-acme-terms",
    ))
}

/// The settings of an earlier run, if its job can be finished.
fn resume(
    place: &Place,
    config: Config,
    (url, address): (&ShopUrl, IpAddr),
    answers: &Answers,
) -> anyhow::Result<Config> {
    if config.settings.shop_url().as_ref() != Some(url) {
        return Err(
            installation::set_up_otherwise(place, "--url", "setup.url and tls.acme.name").into()
        );
    }
    installation::require_address(place, &config, address)?;
    if !permit::is_in_use(&config.settings.data_dir())? {
        let why = "this host has lost its data, and does not found a second shop. Run `sudo firstcome \
                   cluster invite` on another host, and `sudo firstcome join` here. If there is no \
                   other, restore a backup with `firstcome init --from`: docs/runbook/shop-lost.md";
        return Err(ExitError::new(Exit::Identity, why).into());
    }
    place.require_unchanged(
        &config,
        &settings::of_flags(answers)?,
        (answers.port, answers.peer_port),
    )?;
    output::note(&format!("{} exists, and stays as it is.", place.settings_file().display()));
    Ok(config)
}

async fn install(
    place: &Place,
    address: IpAddr,
    url: &ShopUrl,
    answers: &Answers,
) -> anyhow::Result<Config> {
    place.require_no_data()?;
    let settings = settings::of_flags(answers)?.over(settings::of_any_host(url)?);
    let settings = settings.with_backups(&place.backup_dir());
    let own = OwnNode {
        name: "n1",
        address,
        api_port: answers.port.unwrap_or(API_PORT),
        peer_port: answers.peer_port.unwrap_or(PEER_PORT),
        browsers: Some(BrowserPorts { https: url.port, http: Some(80) }),
    };
    let (text, key) = (settings.text(&own, &[], &place.data), place.key_file());
    // The key of an interrupted run, or of the package, may have been copied already.
    let master = if key.exists() { credentials::load(&key)? } else { credentials::generate()? };
    let config = installation::check(&text, &settings)?;
    node::check_ports(&config.settings).await?;
    check_records(&url.host, address).await?;
    place.install(
        (&text, &config),
        &settings,
        &master,
        Some(&permit::path(&config.settings.data_dir())),
    )?;
    Ok(config)
}

async fn check_records(name: &str, address: IpAddr) -> Result<(), ExitError> {
    let found = tokio::net::lookup_host((name, 0)).await.into_iter().flatten();
    let found: Vec<IpAddr> = found.map(|it| it.ip()).collect();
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

async fn await_certificate(client: &Client, acme: &AcmeBody) -> anyhow::Result<()> {
    if !acme.ordering {
        client.send_ok(op::renew_certificate()).await?;
    }
    output::line(&format!(
        "The certificate is ordered once every address of {} answers.",
        acme.name
    ));
    let acme = await_order(client).await?;
    if acme.expires_at.is_some() {
        output::line("The shop has its certificate.\n");
        return Ok(());
    }
    let why = acme.problem.unwrap_or_default();
    let message =
        format!("there is no certificate yet: {why}\n  repair that, and run this command again");
    Err(ExitError::new(Exit::Refused, message).into())
}
