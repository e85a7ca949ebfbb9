//! The draws and waitlists of a sale, and the Merkle leaves of a draw's entries. Binary values are in
//! hex.

use std::borrow::Cow;

use firstcome_domain::draw::row::Lot;
use firstcome_domain::draw::{Chain, Draw, DrawLeaf, Randomness};
use firstcome_domain::sale::Sale;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::admission::OpeningBody;
use crate::stock::StockBody;
use crate::{rfc3339, words};

/// The draw of one waitlist. Together with the entries' leaf hashes, this is enough to recompute the
/// drawn order. Binary values are in hex, and `null` until they are known.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Draw)]
pub struct DrawBody {
    /// Always `draw`.
    #[schema(example = "draw")]
    pub object: Cow<'static, str>,
    /// The sale that the waitlist belongs to: `sal_...`. This id is part of the shuffle's seed.
    pub sale_id: String,
    pub state: words::DrawState,
    /// When the sale opens, which freezes the list of entries.
    pub opens_at: String,
    /// The previous opening times, oldest first, if staff postponed the opening after somebody had
    /// entered.
    #[serde(default)]
    #[schema(required = true, example = json!([]))]
    pub earlier_openings: Vec<String>,
    /// Whether the sale was closed before the draw, which therefore never takes place.
    #[serde(default)]
    #[schema(required = true)]
    pub closed_before_draw: bool,
    /// The number of entries in the draw's list (the leaves of its Merkle tree), including those of
    /// buyers who have left the draw.
    pub entries: u32,
    /// The RFC 9162 Merkle tree hash of the draw's entries.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub root: Option<String>,
    /// If the cluster supplies the draw's randomness (`local`): the SHA-256 of the secret that decides
    /// the order of the entrants.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub commitment: Option<String>,
    /// The chain of drand, a public randomness beacon, that supplies the draw's randomness; `null` if
    /// the cluster supplies the randomness itself (`local`).
    pub beacon: Option<BeaconBody>,
    /// The round of the randomness beacon that decides the order of the entrants.
    pub round: Option<u64>,
    /// The randomness beacon's signature of `round`.
    #[schema(example = "9f86d081884c7d65")]
    pub beacon_signature: Option<String>,
    /// The draw's random value. If it comes from a beacon, it is the SHA-256 of `beacon_signature`.
    /// Otherwise it is the secret that the cluster generated.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub randomness: Option<String>,
    /// The Ed25519 key of the cluster, which signs the draw's Merkle root and the buyers' receipts.
    #[schema(example = "9f86d081884c7d65")]
    pub public_key: String,
    /// The cluster's signature of the draw's final list of entries, which is fixed when the sale opens.
    /// It covers `sale_id`, `entries`, `root`, `round` and `commitment`.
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
        // A draw that uses the cluster's own randomness instead of a beacon always takes place once its
        // list of entries is final (`root` is set), even if the sale is closed after that.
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

/// The parameters of a drand randomness beacon, named as in drand's `/info` response.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Beacon)]
pub struct BeaconBody {
    /// The BLS public key that verifies the signature of each beacon round.
    #[schema(example = "9f86d081884c7d65")]
    pub public_key: String,
    /// The time of the beacon's first round, in seconds since 1970.
    pub genesis_time: i64,
    /// Seconds between two rounds of the beacon.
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
    /// The entry's position in the draw's list, from 0, in the order in which the entries were logged.
    pub index: u32,
    /// The entry's leaf in the draw's Merkle tree: the SHA-256 of the entry's id and its salt.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub leaf: String,
}

impl LeafBody {
    /// Converts a draw's Merkle leaf to its API representation: the index and the hash in hex.
    pub fn of(row: &DrawLeaf) -> Self {
        Self { index: row.index, leaf: hex::encode(row.leaf) }
    }
}

/// The receipt that a buyer gets for their entry in a draw. Binary values are in hex.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = EntryDraw)]
pub struct EntryDrawBody {
    /// The index of the entry's leaf in the draw's list.
    pub index: u32,
    /// The entry's leaf in the draw's Merkle tree: the SHA-256 of the entry's id and `salt`.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub leaf: String,
    /// The salt of the leaf hash. Only the entry's owner sees it.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub salt: String,
    /// The cluster's signature over the sale's id, `index` and `leaf`.
    #[schema(example = "9f86d081884c7d65")]
    pub signature: String,
    /// The entry's position in the drawn order, where 0 is served first; `null` until the draw.
    pub place: Option<u32>,
    /// The RFC 9162 Merkle inclusion proof of the entry, from its leaf up to the root; `null` until the
    /// draw has taken place.
    pub path: Option<Vec<String>>,
}

impl EntryDrawBody {
    /// Builds a buyer's receipt for an entry in a draw, from the entry's index and salt (`lot`), its
    /// Merkle leaf hash and the cluster's signature. The entry's position in the drawn order (`place`)
    /// and its Merkle path are left unset.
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

/// The progress of a sale's waitlists, over all its variants. It is the same for every buyer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Line)]
pub struct WaitlistsBody {
    /// Always `line`.
    #[schema(example = "line")]
    pub object: Cow<'static, str>,
    /// The sale: `sal_...`. If it has variants, this is the parent sale.
    pub sale_id: String,
    pub state: words::SaleState,
    /// The maximum number of entries that become orders per second, over all of the sale's waitlists;
    /// `null` for no limit.
    pub admit_per_second: Option<u32>,
    /// One waitlist for each variant, or a single waitlist if the sale has no variants.
    pub lines: Vec<WaitlistBody>,
    /// A compact summary of the sale and all its variants, as the sale's event stream sends it in its
    /// brief form.
    pub brief: crate::brief::SaleBrief,
}

impl WaitlistsBody {
    /// Returns the total number of waiting entries in all of the sale's waitlists.
    pub fn waiting(&self) -> u32 {
        self.lines.iter().fold(0, |sum, line| sum.saturating_add(line.waiting))
    }
}

/// The progress of one waitlist of a sale.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LineState)]
pub struct WaitlistBody {
    /// The id of the sale that this waitlist is for: `sal_...`. Each variant has its own sale id.
    pub sale_id: String,
    /// The state of this waitlist's draw; `null` if it has no draw.
    pub draw: Option<words::DrawState>,
    /// The number of entries in this waitlist's draw; 0 without a draw.
    pub entries: u32,
    /// The position, in the order that the draw produced, of the next entry to be served; 0 if the
    /// waitlist has no draw.
    pub cursor: u32,
    /// The number of waiting entries, including those that joined after the draw.
    pub waiting: u32,
    /// The stock, in as much detail as the sale's `disclosure` allows.
    pub stock: StockBody,
}
