//! The staff client of `variants`: creates the product and its variants (sizes), and opens sales.

use serde::Deserialize as _;

use super::Variants;
use crate::drive::workload::in_flight::{InFlight, RetryPolicy};
use crate::drive::workload::sale_workload::{SaleState, SaleWorkload as _};
use crate::drive::workload::{IDLE, Route, Sale, Step};
use crate::record::invocation::Reply;
use crate::record::variants::{self, CreatedSale, NewSale};

/// Variants of the product.
const SIZES: usize = 3;

/// The product, and its current sale.
#[derive(Debug)]
pub(super) struct Catalogue {
    making: InFlight<Making>,
    parent: Option<String>,
    sizes: Vec<String>,
    /// The current sale of each variant. Empty when staff need to open the next sale.
    pub(super) current: Vec<Sale>,
}

#[derive(Clone, Copy, Debug)]
enum Making {
    Parent,
    Size,
    Sale { limit: u64 },
}

impl Catalogue {
    pub(super) fn new() -> Self {
        Self { making: InFlight::new(1), parent: None, sizes: Vec::new(), current: Vec::new() }
    }

    /// Creates the product, its next size or the next sale, once `may_begin` is true.
    pub(super) fn next(&mut self, state: &mut SaleState<Variants>, may_begin: bool) -> Step {
        if let Some(step) = self.making.open(0) {
            return step;
        }
        if state.closing {
            return Step::Done;
        }
        if !may_begin || !self.current.is_empty() {
            return Step::Wait(IDLE);
        }
        let staff = &state.config.staff;
        let key = state.keys.next();
        let begun = match &self.parent {
            None => (variants::parent(staff, &key), Making::Parent),
            Some(parent) if self.sizes.len() < SIZES => {
                (variants::variant(staff, &key, parent, self.sizes.len()), Making::Size)
            }
            Some(parent) => {
                let seed = &mut state.sales.seed;
                let (most, limit) = Variants::size(seed);
                let units = self.sizes.iter().map(|id| (id.as_str(), seed.between(1, most)));
                let opens_at = &state.config.opens_at;
                let new = NewSale { parent, variants: units.collect(), limit, opens_at };
                (variants::sale(staff, &key, &new), Making::Sale { limit })
            }
        };
        self.making.begin(0, begun, RetryPolicy::UntilKnown, Route::Home)
    }

    pub(super) fn on_reply(&mut self, state: &mut SaleState<Variants>, reply: &Reply) {
        let Some((making, reply)) = self.making.on_reply(0, reply) else { return };
        let product = reply.text("product").map(str::to_owned);
        match (making, &reply) {
            (Making::Parent, _) => self.parent = product,
            (Making::Size, _) => self.sizes.extend(product),
            (Making::Sale { limit }, Reply::Done { value, .. }) => {
                let ids = CreatedSale::deserialize(value).into_iter().flat_map(|it| it.variants);
                self.current = ids.map(|id| Sale { id, limit }).collect();
                state.sales.all.extend_from_slice(&self.current);
            }
            (Making::Sale { .. }, _) => {}
        }
    }
}
