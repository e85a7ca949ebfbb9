//! `firstcome address ...`: a customer's saved addresses.

use clap::Subcommand;
use firstcome_api_types::address::{AddressBody, AddressChange, DeliveryAddress};
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_terminal::client::{Paging, Remote, page_table, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, cells, object};
use firstcome_terminal::parse;
use serde_json::Value;

use super::argument::or_null;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome address add --recipient Kim --phone 010-1234-5678 --line1 \"Sejong-daero 110\" --subject usr_...
  firstcome address list --subject usr_...
  firstcome address set adr_... --line2 B1 --label \"\" --subject usr_...     removes the label
  firstcome address default adr_... --subject usr_...
  firstcome order create --sale sal_... --address-id adr_... --subject usr_...

Without a session or a token, each command acts as a new customer; use --subject usr_... to act as the same one.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Save an address. A customer's first one becomes the default.
    Add {
        /// Who receives the parcels.
        #[arg(long)]
        recipient: String,
        /// Phone number: digits, + and -.
        #[arg(long)]
        phone: Option<String>,
        /// First line of the street address.
        #[arg(long)]
        line1: String,
        #[command(flatten)]
        optional: Optional,
        /// Idempotency key; a retry with the same key never saves twice.
        #[arg(long)]
        key: Option<String>,
    },
    /// List the addresses, newest first.
    List(Paging),
    /// Show an address.
    Show {
        /// Address id (adr_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Change the given fields of an address. An empty value removes an optional field.
    Set {
        /// Address id (adr_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Who receives the parcels.
        #[arg(long)]
        recipient: Option<String>,
        /// Phone number: digits, + and -.
        #[arg(long)]
        phone: Option<String>,
        /// First line of the street address.
        #[arg(long)]
        line1: Option<String>,
        #[command(flatten)]
        optional: Optional,
    },
    /// Remove an address. If it was the default, the oldest remaining address becomes the default.
    Remove {
        /// Address id (adr_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Make an address the default.
    Default {
        /// Address id (adr_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
}

/// The optional fields of an address.
#[derive(clap::Args)]
struct Optional {
    /// A name for the address.
    #[arg(long)]
    label: Option<String>,
    /// ISO 3166-1 country code, such as KR; defaults to the shop's country.
    #[arg(long)]
    country: Option<String>,
    /// Postcode.
    #[arg(long)]
    postcode: Option<String>,
    /// State, province or the like.
    #[arg(long)]
    region: Option<String>,
    /// City.
    #[arg(long)]
    city: Option<String>,
    /// Second line of the street address.
    #[arg(long)]
    line2: Option<String>,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let key = if let Verb::Add { key, .. } = &args.verb { key.as_deref() } else { None };
    let client = args.remote.customer_client(key)?;

    match args.verb {
        Verb::Add { recipient, phone, line1, optional, key } => {
            let Optional { label, country, postcode, region, city, line2 } = optional;
            let body = DeliveryAddress {
                label,
                recipient,
                phone: phone.unwrap_or_default(),
                country,
                postcode,
                region,
                city,
                line1,
                line2,
            };
            show(&client, op::add_address(&body).key_if_any(key), format, object).await
        }
        Verb::List(paging) => {
            show(&client, op::list_addresses().page(paging.limit, paging.cursor), format, list)
                .await
        }
        Verb::Show { id } => show(&client, op::get_address(&id), format, object).await,
        Verb::Set { id, recipient, phone, line1, optional } => {
            let body = AddressChange {
                label: optional.label.map(or_null),
                recipient: recipient.map(Some),
                phone: phone.map(or_null),
                country: optional.country.map(Some),
                postcode: optional.postcode.map(or_null),
                region: optional.region.map(or_null),
                city: optional.city.map(or_null),
                line1: line1.map(Some),
                line2: optional.line2.map(or_null),
                is_default: None,
            };
            let etag = client.etag(op::get_address(&id)).await?;
            show(&client, op::update_address(&id, &body).if_match(etag), format, object).await
        }
        Verb::Remove { id } => {
            let done = |_: &Value| format!("{id} was removed\n");
            show(&client, op::remove_address(&id), format, done).await
        }
        Verb::Default { id } => {
            let body = AddressChange { is_default: Some(Some(true)), ..AddressChange::default() };
            let etag = client.etag(op::get_address(&id)).await?;
            let done = |_: &Value| format!("{id} is the default\n");
            show(&client, op::update_address(&id, &body).if_match(etag), format, done).await
        }
    }
}

fn list(page: &List<AddressBody>) -> String {
    page_table(page, &["ID", "DEFAULT", "LABEL", "RECIPIENT", "COUNTRY", "LINE1"], |it| {
        cells![it.id, it.is_default, it.label, it.recipient, it.country, it.line1]
    })
}
