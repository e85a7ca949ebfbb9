//! `firstcome shop ...`: the shop's public profile.

mod set;

use clap::Subcommand;
use firstcome_api_types::op;
use firstcome_api_types::shop::{ShippingRuleBody, TermsBody};
use firstcome_domain::Role;
use firstcome_terminal::client::{Remote, print, show};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format, cells, object, object_with_table};
use serde_json::Value;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome shop show
  firstcome shop set name=Nordkick currency=EUR country=DE time_zone=Europe/Berlin --tax 19
  firstcome shop set url=https://shop.example     where buyers reach the storefront; mails link to it
  firstcome shop set url=null                     removes it
  firstcome shop set --logo logo.png accent_color=#d9412b
  firstcome shop set seller.legal_name=\"Nordkick GmbH\" seller.email=hello@shop.example
  firstcome shop set --shipping DE=4.90:200 --shipping AT,FR=9.90
  firstcome shop get pages.terms > terms.md
  firstcome shop set --terms terms.md --privacy privacy.md --returns returns.md
  firstcome shop terms 1                          as a buyer accepted them")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Show the profile.
    Show,
    /// Print one field of the profile in full.
    Get {
        /// Name of the field, such as pages.terms; without it, the profile is shown.
        name: Option<String>,
    },
    /// Change the given fields; all others keep their values.
    Set(set::Changes),
    /// Print one version of the terms of sale.
    Terms {
        /// Version of the terms, counted from 1; firstcome shop show prints the newest version.
        #[arg(id = "number", value_name = "VERSION")]
        version: u64,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?;
    if let Verb::Terms { version } = args.verb {
        let text = |terms: &TermsBody| format!("{}\n", terms.text.trim_end());
        return show(&client, op::get_terms(&version.to_string()), format, text).await;
    }
    let shop = client.send(op::get_shop()).await?;
    match args.verb {
        Verb::Set(changes) if shop.status.is_success() => {
            let body = changes.body(&client, &shop.parse()?).await?;
            let change =
                op::update_shop::OPERATION.with_fields::<()>(&[], body).if_match(shop.etag()?);
            show(&client, change, format, shown).await
        }
        Verb::Get { name: Some(name) } if shop.status.is_success() => {
            print_field(&shop.body, &name, format)
        }
        _ => print(&shop, format, shown),
    }
}

/// Prints one field of the shop's profile, named by a dotted path. Text is printed unquoted and
/// null as nothing, so that the output can be passed to `shop set`.
fn print_field(shop: &Value, name: &str, format: Format) -> anyhow::Result<Exit> {
    let Some(value) = name.split('.').try_fold(shop, |at, name| at.get(name)) else {
        let message = format!("the profile has no field {name}; `firstcome shop show` lists them");
        return Err(ExitError::new(Exit::Usage, message).into());
    };
    match value {
        _ if format.is_json() => output::json(value),
        Value::Null => {}
        Value::String(text) => output::document(text.trim_end()),
        Value::Object(_) => output::write(&object(value)),
        _ => output::json(value),
    }
    Ok(Exit::Done)
}

/// Formats the shop's profile for the terminal. Legal pages are shown only by their length, and
/// shipping rules as a table.
fn shown(shop: &Value) -> String {
    let mut shop = shop.clone();
    let pages = shop.get_mut("pages").and_then(Value::as_object_mut);
    for (_, page) in pages.into_iter().flatten() {
        if let Value::String(text) = page {
            *text = format!("({} characters)", text.chars().count());
        }
    }
    let headers = ["SHIPPING TO", "FEE", "FREE FROM"];
    object_with_table(&shop, "shipping", &headers, |it: &ShippingRuleBody| {
        cells![it.countries.join(","), it.fee, it.free_from]
    })
}
