//! `firstcome sale ...`: sales of a limited number of units.

mod admission;
mod create;
mod remind;
mod test_checkout;
mod update;

use std::time::Duration;

use clap::Subcommand;
use firstcome_api_types::access_code::{AccessCodesBody, NewAccessCodes, NewRevocation};
use firstcome_api_types::draw::WaitlistBody;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::refund::NewRefundRetry;
use firstcome_api_types::sale::{
    AddedSaleVariant, AllotFrom, AllotmentChange, SaleBody, SaleCancellation, SaleVariantBody,
};
use firstcome_api_types::stock::StockChange;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::waitlist::{EntryRemoval, StaffEntryBody};
use firstcome_domain::Role;
use firstcome_terminal::client::{Paging, Remote, page_table, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, cells, object, object_with_table};
use firstcome_terminal::parse;
use serde::Deserialize as _;
use serde_json::Value;

use super::order::extension;
use crate::command::price::{self, Price};

/// The timeout for `totals`, which gives the node time to sum up the orders of a large sale.
pub(super) const TOTALS_TIME: Duration = Duration::from_mins(1);

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome sale create --product prd_... --title Spring --units 500 --opens-at +10s
  firstcome sale create --product prd_... --title \"Round 2\" --units 80 --restock --ships-from 2027-06-01
  firstcome sale create --product prd_... --title Night --units 50 --opens-at 2026-12-01T20:00:00Z \\
      --closes-at 2026-12-01T22:00:00Z --limit-per-customer 2
  firstcome sale create --product prd_... --title Drop --variant RUN-42=10 --variant RUN-43=8 \\
      --opens-at 2026-12-04T10:00
  firstcome sale create --product prd_... --title Fair --units 500 --opens-at +1d \\
      --opening draw --randomness beacon --admit-per-second 24 --limit-by account,mailbox
  firstcome sale line sal_...
  firstcome sale access-codes sal_... --count 200 > codes.txt
  firstcome sale list --state open
  firstcome sale remind sal_...
  firstcome sale totals sal_...
  firstcome sale pause sal_...
  firstcome sale allot sal_... --delta 100 --reason \"second batch\"

In a sale over variants, each variant has a sale id of its own, which `firstcome sale show` lists.
Orders, waitlist entries, draw, outcome, restock and allot take that one.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Create a sale, with units from the product's available stock.
    Create(create::Args),
    /// List sales.
    List {
        /// Only sales in this state: scheduled, open, closed or sold_out.
        #[arg(long)]
        state: Option<String>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show a sale, its stock and its variants.
    Show {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Show how much was paid for a sale, how much was refunded, and how much is still owed.
    Totals {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Change the given fields of a sale.
    Update(update::Args),
    /// As a buyer, book, show or cancel a reminder, which is mailed about an hour before the sale opens.
    Remind(remind::Args),
    /// Show the draw of a sale: its entries, Merkle root and randomness.
    Draw {
        /// Sale id (sal_...). If the sale has variants, use the variant's own sale id.
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Show the public outcome of a draw: what happened to the units and to the entrant at each drawn
    /// position.
    Outcome {
        /// Sale id (sal_...). If the sale has variants, use the variant's own sale id.
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// List a sale's waitlist entries, newest first; `firstcome export entries` writes them all.
    Entries {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// List only the entries of this customer (usr_...).
        #[arg(long, value_parser = parse::id)]
        customer: Option<String>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Remove an entry from a waitlist, and mail the reason to the customer.
    RemoveEntry {
        /// Entry id (wle_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Reason for the removal, 1 to 200 characters; shown to the customer.
        #[arg(long)]
        reason: String,
    },
    /// Show how far the waitlist of each variant has advanced.
    Line {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Create access codes for a sale that has `--access code`, and print them once, one per line.
    AccessCodes {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Number of codes to create, up to 10,000.
        #[arg(long, value_parser = parse::count::<u32>)]
        count: u32,
        /// Number of orders and waitlist entries that each code can be used for.
        #[arg(long, default_value_t = 1, value_parser = parse::count::<u32>)]
        uses: u32,
        /// Idempotency key; a retry with the same key prints the same codes.
        #[arg(long)]
        key: Option<String>,
    },
    /// Revoke access codes; orders and waitlist entries that used them are kept.
    RevokeCodes {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// The codes.
        #[arg(required = true)]
        codes: Vec<String>,
    },
    /// Add a variant to a sale. If the sale has a draw, this works only before it opens.
    AddVariant {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// The variant (prd_...).
        #[arg(long, value_parser = parse::id)]
        product: String,
        /// Number of units to take from the variant's available stock.
        #[arg(long, value_parser = parse::count::<u64>)]
        units: u64,
        /// Price of one unit [default: set in the same way as for the sale's other variants].
        #[arg(long)]
        price: Option<Price>,
    },
    /// Cancel a sale: close it, refund unshipped orders, and mail everybody affected. Its product is then
    /// sold only in sales. `firstcome sale totals` shows what is left to do.
    CallOff {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Reason for calling off the sale, 1 to 200 characters; shown to buyers and people on the
        /// waitlist.
        #[arg(long)]
        reason: String,
    },
    /// Make a new refund for each order of the sale whose refund has failed.
    RetryRefunds {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Reason for retrying the refunds, for the audit log.
        #[arg(long)]
        reason: Option<String>,
    },
    /// Check the settings and the sale's products in the external shop that you use for checkout; exits
    /// with 1 if it finds a problem.
    TestCheckout {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Also make a real order in the external shop, compare its total, and remove it again. With
        /// WooCommerce, also open its payment page. Only this proves that buyers can pay.
        #[arg(long)]
        order: bool,
    },
    /// Pause a sale.
    Pause {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Resume a paused sale.
    Resume {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Give all unpaid orders of a sale more time to pay.
    Extend {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Time to add, such as 10m; up to 14d.
        #[arg(
            long, value_name = parse::DURATION, value_parser = parse::seconds,
            required_unless_present = "pay_by", conflicts_with = "pay_by"
        )]
        add: Option<u64>,
        /// New payment deadline for the sale's unpaid orders, such as 2026-12-04T10:00. Orders with a
        /// later deadline keep theirs.
        #[arg(long, value_name = "TIME")]
        pay_by: Option<String>,
        /// Idempotency key; a retry with the same key never adds the time twice.
        #[arg(long)]
        key: Option<String>,
    },
    /// Close a sale for good; unsold units return to the product.
    Close {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Add new units to a sale, or write off available ones.
    Restock {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Units to add; a negative number removes available units.
        #[arg(long, allow_hyphen_values = true, value_parser = parse::delta)]
        delta: i64,
        /// Reason, recorded in the ledger.
        #[arg(long)]
        reason: String,
        /// Idempotency key; a retry with the same key never changes the stock twice.
        #[arg(long)]
        key: Option<String>,
    },
    /// Move units between a sale and its product's general stock.
    Allot {
        /// Sale id (sal_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Units to move to the sale; a negative number moves them back to the product.
        #[arg(long, allow_hyphen_values = true, value_parser = parse::delta)]
        delta: i64,
        /// Reason, recorded in the ledger.
        #[arg(long)]
        reason: String,
        /// Idempotency key; a retry with the same key never moves the units twice.
        #[arg(long)]
        key: Option<String>,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = match &args.verb {
        Verb::Remind(_) => args.remote.client(Role::Customer)?,
        Verb::AccessCodes { key, .. }
        | Verb::Extend { key, .. }
        | Verb::Restock { key, .. }
        | Verb::Allot { key, .. } => args.remote.client_for_retries(key.as_deref())?,
        _ => args.remote.client(Role::Admin)?,
    };
    match args.verb {
        Verb::Create(sale) => Box::pin(sale.run(&client, format)).await,
        Verb::List { state, paging } => {
            show(
                &client,
                op::list_sales().filter("state", state).page(paging.limit, paging.cursor),
                format,
                list,
            )
            .await
        }
        Verb::Show { id } => show(&client, op::get_sale(&id), format, shown).await,
        Verb::Totals { id } => {
            show(&client.with_min_timeout(TOTALS_TIME), op::get_sale_totals(&id), format, object)
                .await
        }
        Verb::Update(change) => change.run(&client, format).await,
        Verb::Remind(reminder) => reminder.run(&client, format).await,
        Verb::Draw { id } => show(&client, op::get_draw(&id), format, object).await,
        Verb::Outcome { id } => show(&client, op::get_draw_outcome(&id), format, object).await,
        Verb::Entries { id, customer, paging } => {
            let request = op::list_sale_entries(&id).filter("customer_id", customer);
            show(&client, request.page(paging.limit, paging.cursor), format, entries).await
        }
        Verb::RemoveEntry { id, reason } => {
            let request = op::remove_waitlist_entry(&id, &EntryRemoval { reason });
            show(&client, request, format, object).await
        }
        Verb::Line { id } => show(&client, op::get_line(&id), format, lines).await,
        Verb::AccessCodes { id, count, uses, key } => {
            let request = op::create_access_codes(&id, &NewAccessCodes { count, uses });
            let codes = |batch: &AccessCodesBody| batch.codes.join("\n") + "\n";
            show(&client, request.key_if_any(key), format, codes).await
        }
        Verb::RevokeCodes { id, codes } => {
            show(&client, op::revoke_access_codes(&id, &NewRevocation { codes }), format, object)
                .await
        }
        Verb::AddVariant { id, product, units, price } => {
            let currency = client.get(op::get_sale(&id)).await?.price.currency;
            let price = price.map(|price| price.or_in(Some(&currency))).transpose()?;
            let body = AddedSaleVariant { product_id: product, units, price };
            show(&client, op::add_sale_variant(&id, &body), format, shown).await
        }
        Verb::CallOff { id, reason } => {
            show(&client, op::call_off_sale(&id, &SaleCancellation { reason }), format, shown).await
        }
        Verb::RetryRefunds { id, reason } => {
            show(&client, op::retry_sale_refunds(&id, &NewRefundRetry { reason }), format, object)
                .await
        }
        Verb::TestCheckout { id, order } => test_checkout::run(client, &id, order, format).await,
        Verb::Pause { id } => show(&client, op::pause_sale(&id), format, shown).await,
        Verb::Resume { id } => show(&client, op::resume_sale(&id), format, shown).await,
        Verb::Extend { id, add, pay_by, key } => {
            let body = extension(&client, add, pay_by, format).await?;
            show(&client, op::extend_sale_orders(&id, &body).key_if_any(key), format, extended)
                .await
        }
        Verb::Close { id } => show(&client, op::close_sale(&id), format, shown).await,
        Verb::Restock { id, delta, reason, key } => {
            let body = StockChange { delta, reason, scrap: false };
            show(&client, op::adjust_sale_stock(&id, &body).key_if_any(key), format, shown).await
        }
        Verb::Allot { id, delta, reason, key } => {
            let body = AllotmentChange { delta, from: AllotFrom::General, reason: Some(reason) };
            show(&client, op::allot_units(&id, &body).key_if_any(key), format, shown).await
        }
    }
}

/// Formats the result of extending a sale's payment deadlines. Prints a warning if some orders keep a
/// deadline that is later than the requested one.
fn extended(extension: &Value) -> String {
    if let Some(count) = extension["later_orders"].as_u64() {
        firstcome_terminal::output::note(&format!(
            "warning: a deadline never moves earlier, so {count} unpaid order(s) keep their later one"
        ));
    }
    shown(extension)
}

/// Prints the warnings about a sale on stderr.
fn warn(sale: &SaleBody) {
    for it in sale.warnings.iter().flatten() {
        firstcome_terminal::output::note(&format!("warning: {} ({})", it.detail, it.code));
    }
}

/// Formats a sale for the terminal, with its variants as a table. Its warnings go to stderr.
fn shown(sale: &Value) -> String {
    let mut sale = sale.clone();
    SaleBody::deserialize(&sale).iter().for_each(warn);
    sale.as_object_mut().map(|it| it.remove("warnings"));
    let headers = ["SALE", "OPTIONS", "SKU", "PRICE", "STATE", "AVAILABLE", "HELD", "SOLD"];
    object_with_table(&sale, "variants", &headers, |it: &SaleVariantBody| {
        let units = it.stock.numbers.map(|units| [units.available, units.held, units.sold]);
        let [available, held, sold] = units.map_or_default(|units| units.map(Some));
        let options = options_text(&it.options);
        cells![it.sale_id, options, it.sku, it.price, it.state, available, held, sold]
    })
}

fn lines(line: &Value) -> String {
    let headers = ["SALE", "DRAW", "ENTRIES", "CURSOR", "WAITING", "AVAILABLE"];
    object_with_table(line, "lines", &headers, |it: &WaitlistBody| {
        let available = it.stock.numbers.map(|units| units.available);
        cells![it.sale_id, it.draw, it.entries, it.cursor, it.waiting, available]
    })
}

/// Formats a page of waitlist entries as a table.
fn entries(page: &List<StaffEntryBody>) -> String {
    page_table(page, &["ID", "SALE", "CUSTOMER", "QUANTITY", "PLACE", "STATUS", "REASON"], |it| {
        cells![it.id, it.sale_id, it.customer_id, it.quantity, it.place, it.status, it.reason]
    })
}

fn list(page: &List<SaleBody>) -> String {
    let headers = ["ID", "TITLE", "STATE", "OPENS AT", "CLOSES AT", "PRICE", "VARIANTS"];
    page_table(page, &headers, |it| {
        let variants = Some(it.variants.len()).filter(|count| *count > 0);
        let state = if it.draft { format!("{} (draft)", it.state) } else { it.state.to_string() };
        cells![
            it.id,
            it.title,
            state,
            it.opens_at,
            it.closes_at,
            price::range(it.price_range()),
            variants
        ]
    })
}
