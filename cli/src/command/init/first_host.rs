//! `init --address`: the first host of a shop that serves browsers itself.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;

use firstcome_api_types::certificate::AcmeBody;
use firstcome_api_types::op;
use firstcome_config::{Config, ShopUrl};
use firstcome_domain::Millis;
use firstcome_storage::DataDir;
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
use crate::host::token::Token;
use crate::node::{self, permit};

/// With this many, any one may fail.
const HOSTS: usize = 3;

pub(super) async fn run(
    dir: Option<&Path>,
    address: IpAddr,
    answers: &Answers,
    format: Format,
) -> anyhow::Result<Exit> {
    let url = checked_url(answers)?;
    let place = Place::new(dir)?;
    let config = match place.installed()? {
        Some(config) => resume(&place, config, url, address)?,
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
    if let Some(Started { client, master, installation }) =
        installation::start(&place, &config, |_| true).await?
    {
        let mut tokens = Vec::new();
        for _ in installation.members.len()..HOSTS {
            tokens.push(Token::invite(&client, &master).await?.0.to_string());
        }
        if !tokens.is_empty() {
            say(&format!(
                "To add hosts, run `sudo firstcome join` on each within an hour, with a token of its own:\n\n  {}\n",
                tokens.join("\n\n  ")
            ));
        }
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
                     Then run `sudo firstcome connection set smtp`, and the same for stripe or toss."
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
    let is_named = |url: &&ShopUrl| url.host.trim_matches(['[', ']']).parse::<IpAddr>().is_err();
    let url = answers.url.as_ref().filter(|url| url.is_encrypted).filter(is_named);
    let url = url
        .ok_or_else(|| usage("--address needs the shop's name: add --url https://shop.example"))?;
    if answers.accept_acme_terms {
        return Ok(url);
    }
    Err(usage(
        "the shop's certificate comes from Let's Encrypt, unless tls.acme.url names another authority: \
         read its terms at https://letsencrypt.org/repository/, and add --accept-acme-terms",
    ))
}

/// The settings of an earlier run, if its job can be finished.
fn resume(place: &Place, config: Config, url: &ShopUrl, address: IpAddr) -> anyhow::Result<Config> {
    let (file, data) = (place.settings_file(), config.settings.data_dir());
    let peer = config.settings.own_entry().and_then(|it| it.peer.parse::<SocketAddr>().ok());
    let differs = |what: &str, keys: &str| {
        let file = file.display();
        format!(
            "this host is set up with another {what}: to change it, edit {keys} in {file}, restart the node, and run this again"
        )
    };
    let (exit, why) = if config.settings.shop_url().as_ref() != Some(url) {
        (Exit::Refused, differs("--url", "setup.url and tls.acme.name"))
    } else if peer.is_none_or(|it| it.ip() != address) {
        (Exit::Refused, differs("--address", "cluster.nodes"))
    } else if DataDir::is_vacant(&data)? && !permit::is_any(&data) {
        let why = "this host has lost its data, and does not found a second shop. Run `sudo firstcome \
                   cluster invite` on another host, and `sudo firstcome join` here. If there is no \
                   other, restore a backup: docs/runbook/disk-lost.md";
        (Exit::Identity, why.to_owned())
    } else {
        output::note(&format!("{} exists, and stays as it is.", file.display()));
        return Ok(config);
    };
    Err(ExitError::new(exit, why).into())
}

async fn install(
    place: &Place,
    address: IpAddr,
    url: &ShopUrl,
    answers: &Answers,
) -> anyhow::Result<Config> {
    place.require_no_data()?;
    let settings = settings::of_first_host(answers, url)?;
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
        &permit::path(&config.settings.data_dir()),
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
