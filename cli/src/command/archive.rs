//! `firstcome archive ...`: the files with old orders and ledger rows.

use firstcome_domain::{OrderId, Role};
use serde_json::{Value, json};

use crate::client::{Client, Remote, Request, more, page, print, show};
use crate::exit::{Exit, Stop};
use crate::output::{self, Form, field, items, object, table};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome settings set order_retention_seconds=31536000     archive orders after a year
  firstcome archive list
  firstcome archive show 1
  firstcome archive show ord_...
  firstcome archive verify

Exit codes of verify: 0 all is well, 1 a member did not answer, 65 a copy is missing or damaged.
For the log archive of a point-in-time restore, see firstcome backup --help.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// List the files, newest first.
    List {
        /// Rows per page, 1 to 100.
        #[arg(long, default_value_t = 20)]
        limit: u32,
        /// Cursor of the next page, as printed with the previous one.
        #[arg(long)]
        cursor: Option<String>,
    },
    /// Show an archived order, or everything in a file.
    Show {
        /// Order id (ord_...), or the number of a file.
        #[arg(value_name = "ORDER|FILE", value_parser = parse_target)]
        target: Target,
    },
    /// Compare every file on every member with its checksum.
    Verify,
}

#[derive(Clone, Copy)]
enum Target {
    Order(OrderId),
    File(u64),
}

fn parse_target(text: &str) -> Result<Target, &'static str> {
    let target = text.parse().map(Target::Order).or_else(|_| text.parse().map(Target::File));
    target.map_err(|_| "use an order id (ord_...), or a number from firstcome archive list")
}

pub(crate) async fn run(args: Args, form: Form) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Operator)?;
    match args.verb {
        Verb::List { limit, cursor } => {
            let path = page("/v1/admin/archive/files", limit, cursor.as_deref(), &[]);
            show(&client, Request::get(&path), form, list).await
        }
        Verb::Show { target: Target::Order(id) } => {
            let path = format!("/v1/admin/archive/orders/{id}");
            show(&client, Request::get(&path), form, object).await
        }
        Verb::Show { target: Target::File(number) } => {
            let path = format!("/v1/admin/archive/files/{number}");
            show(&client, Request::get(&path), form, contents).await
        }
        Verb::Verify => verify(&client, form).await,
    }
}

fn list(page: &Value) -> String {
    let fields = ["number", "orders", "first_placed_at", "last_placed_at", "ledger_rows"];
    let files = columns(items(page, "data"), &fields);
    files.unwrap_or_else(|| "Nothing is archived.\n".to_owned()) + &more(page)
}

fn contents(file: &Value) -> String {
    let orders = ["id", "status", "customer_id", "total", "placed_at"];
    let ledger = ["revision", "pool", "from", "to", "quantity", "reason", "order_id"];
    let parts = [
        Some(object(&file["file"])),
        columns(items(file, "orders"), &orders),
        columns(items(file, "ledger"), &ledger),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join("\n")
}

/// A table with a column for each field; `None` without rows.
fn columns(objects: &[Value], fields: &[&str]) -> Option<String> {
    let headers: Vec<_> = fields.iter().map(|name| name.replace('_', " ").to_uppercase()).collect();
    let headers: Vec<_> = headers.iter().map(String::as_str).collect();
    let row = |object| fields.iter().map(|name| field(object, name)).collect();
    let rows: Vec<_> = objects.iter().map(row).collect();
    (!rows.is_empty()).then(|| table(&headers, &rows))
}

async fn verify(client: &Client, form: Form) -> anyhow::Result<Exit> {
    let (mut files, mut cursor) = (Vec::new(), None::<String>);
    loop {
        let path = page("/v1/cluster/archive-copies", 100, cursor.as_deref(), &[("order", "asc")]);
        let response = client.send(Request::get(&path)).await?;
        if !response.status.is_success() {
            return print(&response, form, object);
        }
        files.extend_from_slice(items(&response.body, "data"));
        cursor = response.body["next_cursor"].as_str().map(str::to_owned);
        if cursor.is_none() {
            break;
        }
    }
    let lacking: Vec<_> = files.iter().filter(|file| !items(file, "missing").is_empty()).collect();
    if form.is_json() {
        output::json(&json!({ "object": "list", "data": files, "next_cursor": null }));
    } else {
        for file in &lacking {
            let (missing, intact) = (names(file, "missing"), names(file, "intact"));
            let number = field(file, "file");
            output::line(&format!(
                "file {number}: missing or damaged on {missing}; intact on {intact}"
            ));
        }
        output::line(&format!("files checked: {}, with problems: {}", files.len(), lacking.len()));
    }
    if !lacking.is_empty() {
        let advice = "members fetch what they lack from each other: verify again in a minute, then \
                      see docs/order-archive.md";
        return Err(
            Stop::new(Exit::Corrupt, format!("the archive is incomplete\n  {advice}")).into()
        );
    }
    match files.iter().find(|file| !items(file, "unreachable").is_empty()) {
        Some(file) => {
            Err(Stop::new(Exit::Refused, format!("no answer from {}", names(file, "unreachable")))
                .into())
        }
        None => Ok(Exit::Done),
    }
}

fn names(file: &Value, state: &str) -> String {
    let names: Vec<_> = items(file, state).iter().filter_map(Value::as_str).collect();
    if names.is_empty() { "no member".to_owned() } else { names.join(", ") }
}
