//! `firstcome alarm ...`: lists and clears alarms.

use clap::builder::PossibleValue;
use firstcome_api_types::cluster::Alarm;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_domain::Role;
use firstcome_terminal::client::{Client, Remote, show};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::Format;
use serde_json::Value;

use super::consent::Consent;
use super::doctor::alarms;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome alarm list
  firstcome alarm clear test_clock")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// List the alarms of the cluster and its members, the most urgent first.
    List,
    /// End an alarm that does not end by itself.
    Clear {
        /// The alarm to clear. Other alarms end by themselves when their cause is gone.
        #[arg(value_parser = [PossibleValue::new("test_clock"), PossibleValue::new("refunds_waiting"), PossibleValue::new("restored").hide(true)])]
        name: String,
        #[command(flatten)]
        consent: Consent,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let is_read = matches!(args.verb, Verb::List);
    let client =
        if is_read { args.remote.operator_client()? } else { args.remote.client(Role::Admin)? };
    match args.verb {
        Verb::Clear { name, consent } if name == "test_clock" => {
            clear_test_clock(&client, &consent, format).await
        }
        Verb::Clear { name, .. } if name == "restored" => {
            let message = "this alarm ends when you open the shop: run `firstcome reopen`";
            Err(ExitError::new(Exit::Usage, message).into())
        }
        Verb::Clear { consent, .. } => release_refunds(&client, &consent, format).await,
        Verb::List => {
            let request = op::list_alarms();
            show(&client, request, format, |list: &List<Alarm>| alarms(&list.data)).await
        }
    }
}

async fn release_refunds(
    client: &Client,
    consent: &Consent,
    format: Format,
) -> anyhow::Result<Exit> {
    if consent.dry_run {
        return show(client, op::list_alarms(), format, |list: &List<Alarm>| {
            let is_raised = list.data.iter().any(|it| it.name == "refunds_waiting");
            format!("would release {}\n", if is_raised { "the refunds" } else { "nothing" })
        })
        .await;
    }
    consent
        .confirm("Are you sure that this shop was not restored and reopened on another host?")?;
    let done = |_: &Value| "refunds are released\n".to_owned();
    show(client, op::clear_refunds_alarm(), format, done).await
}

async fn clear_test_clock(
    client: &Client,
    consent: &Consent,
    format: Format,
) -> anyhow::Result<Exit> {
    if consent.dry_run {
        return show(client, op::list_alarms(), format, |list: &List<Alarm>| {
            let is_raised = list.data.iter().any(|it| it.name == "test_clock");
            format!("would reset {}\n", if is_raised { "the test clock" } else { "nothing" })
        })
        .await;
    }
    consent.confirm("Keep this data, although its dates may lie in the future?")?;
    let done = "the test clock is reset; log time does not go back\n";
    let request = op::clear_test_clock_alarm();
    show(client, request, format, |_: &Value| done.to_owned()).await
}
