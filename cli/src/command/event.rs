//! `firstcome event ...`: lists and follows the event feed.

use std::time::Duration;

use clap::Subcommand;
use firstcome_api_types::event::EventBody;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_domain::Role;
use firstcome_terminal::client::{Client, Paging, Remote, page_table, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{self, Format, cells};
use serde_json::Value;

/// How often `event tail` polls for new events.
const PERIOD: Duration = Duration::from_millis(500);
/// The value of `--after` that starts at the oldest retained event. It is not sent to the API, which
/// would refuse it once any event has expired.
const OLDEST: &str = "0";

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome event tail                    new events, until Ctrl-C
  firstcome event tail --after 918273:0   continues after this one
  firstcome event list --after 0          from the oldest one that is kept")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List events, oldest first.
    List {
        /// Only events after this one: its id, or REVISION:OFFSET. 0 starts at the oldest that is kept.
        #[arg(long)]
        after: Option<String>,
        /// Only events of the order with this id or number.
        #[arg(long)]
        order: Option<String>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Print events as they happen, one per line.
    Tail {
        /// Start after this event instead of now: its id, or REVISION:OFFSET. 0 starts at the oldest that is kept.
        #[arg(long)]
        after: Option<String>,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?;
    match args.verb {
        Verb::List { after, order, paging } => {
            let events = op::list_events()
                .filter("after", after.filter(|it| it != OLDEST))
                .filter("order_id", order);
            show(&client, events.page(paging.limit, paging.cursor), format, list).await
        }
        Verb::Tail { after } => tail(&client, after, format).await,
    }
}

/// Polls the event feed and prints each event until interrupted. Starts after `after`, or else at
/// the current revision.
async fn tail(client: &Client, after: Option<String>, format: Format) -> anyhow::Result<Exit> {
    let mut after = match after {
        Some(after) => after,
        None => client.get(op::get_time()).await?.revision.to_string(),
    };
    let mut cursor = None::<String>;
    let mut has_connected = false;
    loop {
        let events = op::list_events().filter("after", Some(&after).filter(|it| *it != OLDEST));
        let events = events.page(100, cursor.as_deref());
        // The first request is not retried, so that a wrong URL is reported at once.
        let response = if has_connected {
            client.read_with_retries(events).await?
        } else {
            client.send_ok(events).await?
        };
        has_connected = true;
        let page: List<EventBody> = response.parse()?;
        if format.is_json() {
            for event in response.parse::<List<Value>>()?.data {
                output::line(&event.to_string());
            }
        } else {
            for event in &page.data {
                output::line(&line(event));
            }
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            // There are no more pages, so every event up to the response's revision (its log index) has
            // been printed. Start the next poll after that revision.
            let revision = response.headers.get("x-revision").and_then(|it| it.to_str().ok());
            revision.unwrap_or(&after).to_owned().clone_into(&mut after);
            tokio::time::sleep(PERIOD).await;
        }
    }
}

fn position(event: &EventBody) -> String {
    format!("{}:{}", event.revision, event.offset)
}

fn line(event: &EventBody) -> String {
    format!("{}  {:<14} {:<24} {}", event.at, position(event), event.r#type, event.data)
}

fn list(page: &List<EventBody>) -> String {
    page_table(page, &["AT", "EVENT", "TYPE", "DATA"], |it| {
        cells![it.at, position(it), it.r#type, it.data.to_string()]
    })
}
