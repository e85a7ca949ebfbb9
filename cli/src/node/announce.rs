//! Start-up messages and warnings for the operator.

use std::io::{self, IsTerminal as _};
use std::net::SocketAddr;
use std::path::Path;

use firstcome_config::Config;
use firstcome_config::settings::Settings;
use firstcome_terminal::client::default_urls;
use firstcome_terminal::output;

use crate::version::Build;

/// Logs the version, addresses and explicitly set settings, so that the log shows how the node is
/// configured. Warns if this node's zone holds a majority of the nodes.
pub(super) fn announce(
    config: &Config,
    api: SocketAddr,
    peer: Option<SocketAddr>,
    data_dir: &Path,
) {
    let settings = &config.settings;
    let peer = peer.map_or_else(|| "none".to_owned(), |address| address.to_string());
    tracing::info!(
        version = Build::current().version,
        cluster = settings.cluster_name(),
        api = %api,
        peer,
        data_dir = %data_dir.display(),
        "starting"
    );
    for shown in config.changed() {
        tracing::info!(origin = %shown.origin, "setting {} = {}", shown.key, shown.value);
    }
    for zone in settings.nodes.iter().map(|node| &node.zone).filter(|zone| !zone.is_empty()) {
        let inside = settings.nodes.iter().filter(|node| &node.zone == zone).count();
        if inside * 2 > settings.nodes.len()
            && settings.own_entry().is_some_and(|e| &e.zone == zone)
        {
            tracing::warn!(
                zone,
                "this zone holds a majority of the nodes: losing it stops all sales"
            );
            break;
        }
    }
}

/// Logs the storefront's URL, if the node serves the storefront. The URL is normally built from the REST
/// address `api`. If the node has a separate HTTPS port, or `api` is a wildcard address, `shop_url` is
/// used instead when it is known.
///
/// On a terminal, a standalone development node with the default data directory also prints example
/// commands to try next.
pub(super) fn welcome(
    settings: &Settings,
    scheme: &str,
    api: SocketAddr,
    shop_url: Option<String>,
) {
    let url = format!("{scheme}://{api}");
    if settings.faces().store {
        let has_other_entrance = settings.https_listen().is_some() || api.ip().is_unspecified();
        match shop_url {
            Some(shop_url) if has_other_entrance => tracing::info!("the shop is at {shop_url}/"),
            _ => tracing::info!("the shop is at {url}/"),
        }
    }
    // Print example commands only if the node uses the default data directory, because that is where
    // those commands look for the master key.
    let is_default = settings.own_entry().is_none() && settings.data_dir() == Path::new("data");
    if !is_default || settings.is_production() || !io::stderr().is_terminal() {
        return;
    }
    let elsewhere = if default_urls() == [url.as_str()] {
        String::new()
    } else {
        format!("  export FIRSTCOME_URL={url}\n")
    };
    output::note(&format!(
        "\nThe REST API is described at {url}/docs. In another terminal, in this directory:\n\n\
         {elsewhere}  \
         firstcome product create --name Lamp --price 15000KRW --stock 100 --no-shipping\n  \
         firstcome token --role customer     # an access token, for curl\n\n\
         Ctrl-C stops the node; firstcome serve starts it again with all its data.\n"
    ));
}
