//! The flags of `sale create` and `sale update` that say how a sale admits buyers.

use clap::ValueEnum;
use firstcome_api_types::admission::OpeningBody;
use firstcome_api_types::words::DrawRandomness;
use firstcome_domain::sale::admission::ADMIT_PER_SECOND;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::Format;
use firstcome_terminal::parse;
use serde::Serialize;
use serde_json::{Value, json};

use crate::command::argument::identities;
use crate::command::time;

#[derive(clap::Args)]
pub(super) struct Flags {
    /// How the sale decides who is served first. A draw puts everyone who enters before the opening time
    /// on a waitlist, in random order.
    #[arg(long, value_enum, ignore_case = true)]
    opening: Option<Opening>,
    /// The source of a draw's randomness; a new draw uses local by default.
    #[arg(long, value_enum, ignore_case = true)]
    randomness: Option<Randomness>,
    /// The time from which buyers can enter the draw; an empty value means at once.
    #[arg(long, value_name = "TIME")]
    entries_open_at: Option<String>,
    /// Maximum number of waitlist entries that become orders per second; an empty value means no limit.
    #[arg(long, value_name = "COUNT", value_parser = parse_pace)]
    admit_per_second: Option<Value>,
    /// How buyers are recognised as the same person for the purchase limit: by account, by mailbox (any
    /// spelling of one e-mail address) or by claim (a value in the token from your own login system).
    /// Separate several with commas; an empty value uses the setting limit_by.
    #[arg(long, value_name = "IDENTITIES", value_parser = parse_limit_by)]
    limit_by: Option<Value>,
    /// Who may buy.
    #[arg(long, value_enum, ignore_case = true)]
    access: Option<Access>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Opening {
    /// In the order of arrival.
    #[value(alias = "first_come")]
    FirstCome,
    /// In a random order, decided by a draw.
    Draw,
}

#[derive(Clone, Copy, ValueEnum, Serialize)]
#[serde(rename_all = "snake_case")]
enum Randomness {
    /// Take the randomness from a round of drand, a public randomness beacon.
    #[value(alias = "drand")]
    Beacon,
    /// Take the randomness from a secret that the cluster generates; buyers then have to trust the shop.
    Local,
}

#[derive(Clone, Copy, ValueEnum, Serialize)]
#[serde(rename_all = "snake_case")]
enum Access {
    /// Anybody.
    Open,
    /// Buyers with a code from `firstcome sale access-codes`.
    Code,
}

impl Flags {
    /// Adds these flags to the JSON `request` that creates or updates a sale. The API replaces a sale's
    /// `opening` settings as a whole, so any that no flag sets are copied from `current`.
    pub(super) async fn add_to(
        self,
        request: &mut Value,
        current: &OpeningBody,
        client: &Client,
        format: Format,
    ) -> anyhow::Result<()> {
        let is_draw = self.opening.map_or(current.is_draw(), |opening| opening == Opening::Draw);
        let has_details = self.randomness.is_some() || self.entries_open_at.is_some();
        if has_details && !is_draw {
            let why = "--randomness and --entries-open-at need --opening draw";
            return Err(ExitError::new(Exit::Usage, why).into());
        }
        if is_draw && (has_details || self.opening.is_some()) {
            let entries_open_at = match self.entries_open_at {
                None => current.entries_open_at.clone(),
                Some(typed) if is_unset(&typed) => None,
                typed => time::resolve(client, "--entries-open-at", typed, format).await?,
            };
            let kept = || json!(current.randomness.as_ref().unwrap_or(&DrawRandomness::Local));
            let randomness = self.randomness.map_or_else(kept, |chosen| json!(chosen));
            request["opening"] = json!({ "mode": "draw", "randomness": randomness, "entries_open_at": entries_open_at });
        } else if self.opening.is_some() && current.is_draw() {
            request["opening"] = json!({ "mode": "first_come" });
        }
        let others = [
            ("admit_per_second", self.admit_per_second),
            ("limit_by", self.limit_by),
            ("access", self.access.map(|access| json!(access))),
        ];
        for (name, value) in others {
            if let Some(value) = value {
                request[name] = value;
            }
        }
        Ok(())
    }
}

fn is_unset(text: &str) -> bool {
    matches!(text.trim(), "" | "null")
}

fn parse_pace(text: &str) -> Result<Value, String> {
    if is_unset(text) {
        return Ok(Value::Null);
    }
    let (min, max) = ADMIT_PER_SECOND.into_inner();
    parse::between::<u32>(min.into(), max.into())(text).map(Value::from)
}

fn parse_limit_by(text: &str) -> Result<Value, String> {
    if is_unset(text) { Ok(Value::Null) } else { identities(text) }
}
