//! API types for stock. Depending on a sale's `disclosure`, buyers see exact unit counts, an
//! approximate level such as `low`, or neither.

use std::borrow::Cow;

use firstcome_domain::sale::{Disclosure, Phase};
use firstcome_domain::stock::{Balances, Pool, PoolId};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::words::{self, disclosure_word, phase_word};

/// The stock of a product or a sale. If a sale's `disclosure` is `bucketed`, buyers see `level` instead
/// of the numbers; if it is `hidden`, they see only `state`. Staff always see the numbers.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Stock)]
pub struct StockBody {
    /// Always `stock`.
    #[schema(example = "stock")]
    pub object: Cow<'static, str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sale_id: Option<String>,
    pub disclosure: words::Disclosure,
    /// The state of the sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<words::SaleState>,
    /// The approximate stock. `low` means at most 10 units or 5 % of `stocked`, whichever is more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub level: Option<words::StockLevel>,
    #[serde(flatten)]
    pub numbers: Option<Numbers>,
    /// How many units are sold, but neither shipped nor handed over yet. Shown only to staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unshipped: Option<u64>,
    /// When staff read a product: the units that should be on the shelf. These are the available, held and
    /// unshipped units of its general stock and of all its sales.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on_hand: Option<u64>,
    /// The log entry that last changed the stock.
    pub revision: u64,
}

/// The exact unit counts of a product's or a sale's stock.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = StockNumbers)]
pub struct Numbers {
    /// All units: available, held, sold and scrapped.
    pub stocked: u64,
    /// Units that can be ordered.
    pub available: u64,
    /// Units that unpaid orders hold.
    pub held: u64,
    /// Units that were paid for.
    pub sold: u64,
    /// Units that were scrapped.
    pub scrapped: u64,
    /// The number of customers on the waitlist.
    pub waiting: u32,
}

impl Numbers {
    pub(crate) fn of(balances: Balances, waiting: u32) -> Self {
        let Balances { available, held, sold, scrapped } = balances;
        Self { stocked: balances.stocked(), available, held, sold, scrapped, waiting }
    }
}

impl StockBody {
    /// Builds the API representation of a pool's stock with exact numbers.
    pub fn exact(pool: &Pool) -> Self {
        Self::sale(pool, Disclosure::Exact, None)
    }

    /// Builds the API representation of a product's or a sale's stock. Depending on `disclosure`, it
    /// has exact numbers, a coarse level, or neither. `phase` is the sale's state to include, if any.
    pub fn sale(pool: &Pool, disclosure: Disclosure, phase: Option<Phase>) -> Self {
        let (product_id, sale_id) = match pool.id {
            PoolId::Product(id) => (Some(id.to_string()), None),
            PoolId::Sale(id) => (None, Some(id.to_string())),
        };
        let exact = disclosure == Disclosure::Exact;
        let bucketed = disclosure == Disclosure::Bucketed;
        Self {
            object: "stock".into(),
            product_id,
            sale_id,
            disclosure: disclosure_word(disclosure),
            state: phase.map(phase_word),
            level: bucketed
                .then(|| level(Numbers::of(pool.balances, pool.waiting)))
                .map(Into::into),
            numbers: exact.then(|| Numbers::of(pool.balances, pool.waiting)),
            unshipped: None,
            on_hand: None,
            revision: pool.row.updated.revision.get(),
        }
    }

    /// Removes the stock details that buyers may not see. Depending on `disclosure`, the exact
    /// numbers are kept, replaced by a coarse level, or dropped. `unshipped` and `on_hand` are
    /// always dropped.
    pub fn disclose(&mut self, disclosure: &words::Disclosure) {
        let is_bucketed = *disclosure == words::Disclosure::Bucketed;
        self.level = self.numbers.filter(|_| is_bucketed).map(|numbers| level(numbers).into());
        self.numbers = self.numbers.filter(|_| *disclosure == words::Disclosure::Exact);
        self.disclosure = disclosure.clone();
        (self.unshipped, self.on_hand) = (None, None);
    }
}

/// Returns the coarse stock level: `none`, `low` or `plenty`. Low means at most 10 units or 5 % of
/// the stock, whichever is more.
fn level(numbers: Numbers) -> &'static str {
    let low = (numbers.stocked / 20).max(10);
    match numbers.available {
        0 => "none",
        some if some <= low => "low",
        _ => "plenty",
    }
}

/// Units to add or remove.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockChange {
    /// Units to add; negative to remove. Not 0.
    #[schema(minimum = -1_000_000_000, maximum = 1_000_000_000)]
    pub delta: i64,
    /// The reason, recorded in the ledger.
    #[schema(min_length = 1, max_length = 200)]
    pub reason: String,
    /// If `true`, a negative `delta` scraps available units, and a positive `delta` makes scrapped units
    /// available again. Otherwise `delta` adds or removes units.
    #[serde(default)]
    pub scrap: bool,
}
