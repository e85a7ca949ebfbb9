//! Types that describe how a sale admits buyers: who is served first when it opens, how buyers are
//! recognised as the same person, and whether they need an access code.

use firstcome_domain::draw::Randomness;
use firstcome_domain::kernel::identity::LimitBy;
use firstcome_domain::sale::Sale;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::patch::present;
use crate::{rfc3339, words};

/// How a sale decides who is served first when it opens. If the sale has no random draw, every field
/// except `mode` is `null`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Opening)]
pub struct OpeningBody {
    pub mode: words::OpeningMode,
    pub randomness: Option<words::DrawRandomness>,
    /// The time from which buyers can enter the draw; `null` if they can enter at once.
    pub entries_open_at: Option<String>,
    /// If the randomness is `beacon`: the beacon round that decides the order of the entrants.
    pub round: Option<u64>,
    /// If the randomness is `local`: the SHA-256 of the secret that decides the order of the entrants,
    /// in hex.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub commitment: Option<String>,
}

impl Default for OpeningBody {
    fn default() -> Self {
        let mode = "first_come".into();
        Self { mode, randomness: None, entries_open_at: None, round: None, commitment: None }
    }
}

impl OpeningBody {
    /// Describes how a sale opens: first come, first served, or with a draw.
    pub fn of(sale: &Sale) -> Self {
        let Some(plan) = &sale.extra.admission.draw else { return Self::default() };
        let (randomness, commitment) = match plan.randomness {
            Randomness::Beacon(_) => ("beacon", None),
            Randomness::Local { commitment } => ("local", Some(hex::encode(commitment))),
        };
        Self {
            mode: "draw".into(),
            randomness: Some(randomness.into()),
            entries_open_at: plan.entries_open_at.map(rfc3339::format),
            round: plan.round_for(sale.opens_at),
            commitment,
        }
    }

    /// Checks whether the sale opens with a draw.
    pub fn is_draw(&self) -> bool {
        self.mode == words::OpeningMode::Draw
    }
}

/// Who is served first when a sale opens.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewOpening {
    /// Who is served first. `draw` also turns on the sale's `waitlist`.
    #[schema(value_type = words::OpeningMode)]
    pub mode: OpeningMode,
    /// For a draw, the source of randomness: a value published by drand, a public randomness beacon, or
    /// a secret that the cluster generates (`local`). The default is `local`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<words::DrawRandomness>, nullable = false)]
    pub randomness: Option<RandomnessKind>,
    /// For a draw, the time from which buyers can enter, which must be before `opens_at`. By default
    /// they can enter at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub entries_open_at: Option<String>,
}

impl NewOpening {
    /// Creates an opening with a draw that accepts entries immediately.
    pub const fn draw(randomness: RandomnessKind) -> Self {
        Self { mode: OpeningMode::Draw, randomness: Some(randomness), entries_open_at: None }
    }
}

/// Who is served first.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OpeningMode {
    #[default]
    FirstCome,
    Draw,
}

/// Where the randomness of a draw comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RandomnessKind {
    Beacon,
    #[default]
    Local,
}

/// Who may buy.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Access {
    #[default]
    Open,
    Code,
}

/// A way to recognise buyers as the same person for purchase limits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Identity {
    Account,
    Mailbox,
    Claim,
}

/// Converts a request's `limit_by` list to flags. The account always counts, whether it is listed
/// or not.
pub fn limit_by(identities: &[Identity]) -> LimitBy {
    LimitBy {
        mailbox: identities.contains(&Identity::Mailbox),
        claim: identities.contains(&Identity::Claim),
    }
}

/// Converts `limit_by` flags to the API's list, which always includes `account`.
pub fn limit_by_words(limit_by: LimitBy) -> Vec<words::Identity> {
    let all = [("account", true), ("mailbox", limit_by.mailbox), ("claim", limit_by.claim)];
    all.into_iter().filter(|(_, counts)| *counts).map(|(word, _)| word.into()).collect()
}
