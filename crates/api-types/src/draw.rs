//! Draws, their leaves, and the lines of a sale. Bytes are in hex.

use std::borrow::Cow;

use firstcome_domain::draw::row::Lot;
use firstcome_domain::draw::{Chain, Draw, DrawLeaf, Randomness};
use firstcome_domain::sale::Sale;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::admission::OpeningBody;
use crate::stock::StockBody;
use crate::{rfc3339, words};

/// The draw of one line: with its leaves, all that is needed to recompute the order. Bytes are in
/// hex, and `null` until they are known.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Draw)]
pub struct DrawBody {
    /// Always `draw`.
    #[schema(example = "draw")]
    pub object: Cow<'static, str>,
    /// `sal_...`: the sale of the line, which is part of the seed.
    pub sale_id: String,
    pub state: words::DrawState,
    /// When the list is frozen.
    pub opens_at: String,
    /// The openings that staff put off after somebody had entered, oldest first.
    #[serde(default)]
    #[schema(required = true, example = json!([]))]
    pub earlier_openings: Vec<String>,
    /// The sale was closed first, so it is never drawn.
    #[serde(default)]
    #[schema(required = true)]
    pub closed_before_draw: bool,
    /// The number of leaves, including those of entries that were given up.
    pub entries: u32,
    /// The RFC 9162 Merkle tree hash of the leaves.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub root: Option<String>,
    /// With local randomness: its SHA-256.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub commitment: Option<String>,
    /// The drand chain; `null` with local randomness.
    pub beacon: Option<BeaconBody>,
    /// The round of the beacon that decides the order.
    pub round: Option<u64>,
    /// The beacon's signature of that round.
    #[schema(example = "9f86d081884c7d65")]
    pub beacon_signature: Option<String>,
    /// The SHA-256 of `beacon_signature`, or the local secret.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub randomness: Option<String>,
    /// The Ed25519 key of the cluster, which signs roots and entries.
    #[schema(example = "9f86d081884c7d65")]
    pub public_key: String,
    /// Of the frozen list: over `sale_id`, `entries`, `root`, `round` and `commitment`.
    #[schema(example = "9f86d081884c7d65")]
    pub signature: Option<String>,
}

impl DrawBody {
    /// Builds the API representation of a sale's draw, with the signature of its Merkle root.
    pub fn of(sale: &Sale, draw: &Draw, public_key: &[u8], signature: Option<&[u8]>) -> Self {
        let OpeningBody { round, commitment, .. } = OpeningBody::of(sale);
        let beacon = sale.extra.admission.draw.as_ref().and_then(|plan| match &plan.randomness {
            Randomness::Beacon(chain) => Some(BeaconBody::of(chain)),
            Randomness::Local { .. } => None,
        });
        // With local randomness, a frozen list is always drawn, even if the sale closes.
        let is_to_come = draw.randomness.is_some() || (draw.root.is_some() && beacon.is_none());
        Self {
            closed_before_draw: sale.closed && !is_to_come,
            object: "draw".into(),
            sale_id: sale.id.to_string(),
            state: draw.state().as_str().into(),
            opens_at: rfc3339::format(sale.opens_at),
            earlier_openings: sale
                .extra
                .earlier_openings
                .iter()
                .copied()
                .map(rfc3339::format)
                .collect(),
            entries: draw.entries,
            root: draw.root.map(hex::encode),
            commitment,
            beacon,
            round,
            beacon_signature: draw.beacon_signature.as_ref().map(hex::encode),
            randomness: draw.randomness.map(hex::encode),
            public_key: hex::encode(public_key),
            signature: signature.map(hex::encode),
        }
    }
}

/// A drand chain, in the terms of its `/info`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Beacon)]
pub struct BeaconBody {
    /// The BLS key that signs its rounds.
    #[schema(example = "9f86d081884c7d65")]
    pub public_key: String,
    /// When round 1 came, in seconds since 1970.
    pub genesis_time: i64,
    /// Seconds between two rounds.
    pub period: u32,
}

impl BeaconBody {
    /// Converts the parameters of a drand randomness chain to their API representation.
    pub fn of(chain: &Chain) -> Self {
        Self {
            public_key: hex::encode(&chain.public_key),
            genesis_time: chain.genesis.get() / 1000,
            period: chain.period_seconds,
        }
    }
}

/// One entry in the list of a draw.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = DrawLeaf)]
pub struct LeafBody {
    /// From 0, in the order of the log.
    pub index: u32,
    /// The SHA-256 of the entry's id and its salt.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub leaf: String,
}

impl LeafBody {
    /// Converts a draw's Merkle leaf to its API representation: the index and the hash in hex.
    pub fn of(row: &DrawLeaf) -> Self {
        Self { index: row.index, leaf: hex::encode(row.leaf) }
    }
}

/// What an entry has in a draw: its owner's receipt. Bytes are in hex.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = EntryDraw)]
pub struct EntryDrawBody {
    /// The index of the entry's leaf in the draw's list.
    pub index: u32,
    /// The SHA-256 of the entry's id and `salt`.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub leaf: String,
    /// Only the owner sees it.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub salt: String,
    /// The cluster's signature over the sale's id, `index` and `leaf`.
    #[schema(example = "9f86d081884c7d65")]
    pub signature: String,
    /// 0 is served first; `null` until the draw.
    pub place: Option<u32>,
    /// The RFC 9162 inclusion proof, from the leaf up; `null` until the draw.
    pub path: Option<Vec<String>>,
}

impl EntryDrawBody {
    /// Builds a draw entry's receipt from its index and salt (`lot`), its leaf hash and the
    /// cluster's signature. The place and the Merkle path are left unset.
    pub fn of(lot: Lot, leaf: [u8; 32], signature: &[u8]) -> Self {
        let leaf = hex::encode(leaf);
        let salt = hex::encode(lot.salt);
        Self {
            index: lot.index,
            leaf,
            salt,
            signature: hex::encode(signature),
            place: None,
            path: None,
        }
    }
}

/// How the lines of a whole sale move. It is the same for every buyer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Line)]
pub struct WaitlistsBody {
    /// Always `line`.
    #[schema(example = "line")]
    pub object: Cow<'static, str>,
    /// `sal_...`: the whole sale.
    pub sale_id: String,
    pub state: words::SaleState,
    /// The most entries that become orders in one second, over all lines; `null`: any number.
    pub admit_per_second: Option<u32>,
    /// One line for each variant, or a single line if the sale has no variants.
    pub lines: Vec<WaitlistBody>,
    /// The whole sale, as its brief event stream shows it.
    #[serde(default)]
    #[schema(required = true)]
    pub brief: crate::brief::SaleBrief,
}

impl WaitlistsBody {
    /// Returns the total number of waiting entries in all of the sale's waitlists.
    pub fn waiting(&self) -> u32 {
        self.lines.iter().fold(0, |sum, line| sum.saturating_add(line.waiting))
    }
}

/// One line of a sale.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LineState)]
pub struct WaitlistBody {
    /// `sal_...`: the sale that this line's entries name.
    pub sale_id: String,
    /// `null` without a draw.
    pub draw: Option<words::DrawState>,
    /// The leaves of its draw; 0 without one.
    pub entries: u32,
    /// The first place of the draw that has not had its turn; 0 without a draw.
    pub cursor: u32,
    /// The number of waiting entries, including those that joined after the draw.
    pub waiting: u32,
    /// As far as the sale discloses it.
    pub stock: StockBody,
}
