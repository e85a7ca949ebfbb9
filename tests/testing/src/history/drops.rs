//! Generates the staff's commands about the later drops of a random history: drafts, pre-orders that end
//! or are called off, and new prices.

use firstcome_domain::SaleId;
use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::product::command::PriceScope;
use firstcome_domain::sale::Sale;

use super::setup::{HOODIE, LAMP, SIZES, price};
use super::{DAY, History, MINUTE};
use crate::fixture;

const TITLE: &str = "Later drop";

impl History {
    pub(super) fn last_drop(&self) -> Option<Sale> {
        let drops = self.memory.sales().filter(|it| it.title == TITLE && it.extra.parent.is_none());
        drops.max_by_key(|it| it.row.created.revision).cloned()
    }

    pub(super) fn change_of_drops(&mut self) -> Action {
        if self.chance(30) {
            return self.change_of_product();
        }
        let Some(drop) = self.last_drop().filter(|it| !it.closed) else { return self.new_drop() };
        let id = drop.id;
        match self.below(10) {
            ..6 if drop.extra.is_draft => {
                let mut update = fixture::no_sale_update(id, drop.row.version);
                update.extra.is_draft = Some(false);
                update.extra.sale_only = self.chance(90).then_some(false);
                Action::SaleUpdate(update)
            }
            ..4 => Action::SaleAllot(SaleAllot {
                id: self.pick(&drop.sales_with_stock().collect::<Vec<_>>()),
                allotment: self.pick(&[
                    Allotment::UpFromGeneral,
                    Allotment::UpFromNew,
                    Allotment::Down,
                ]),
                quantity: 1,
                note: None,
            }),
            4..6 => {
                Action::SaleCallOff(SaleCallOff { id, reason: "The factory has closed.".into() })
            }
            _ => Action::SaleClose(SaleClose { id, if_version: None }),
        }
    }

    fn new_drop(&mut self) -> Action {
        let id = SaleId::new(1_000 + u128::from(self.fresh()));
        let (product, units, variants) =
            self.pick(&[(LAMP, 3, Vec::new()), (HOODIE, 0, SIZES.map(|id| (id, 2)).to_vec())]);
        let ahead = self.pick(&[None, Some(5 * DAY), Some(200 * DAY)]);
        let extra = SaleCreateExtra {
            ships_from: ahead.map(|it| Date::of(self.now.plus(it))),
            is_draft: self.chance(40),
            restocks: true,
            sale_only: self.chance(90).then_some(false),
            ..SaleCreateExtra::default()
        };
        Action::SaleCreate(SaleCreate {
            title: TITLE.into(),
            opens_at: self.now.plus(self.pick(&[0, 0, 10 * MINUTE])),
            closes_at: self.chance(30).then(|| self.now.plus(DAY)),
            variants,
            extra,
            ..fixture::sale(id, product, units)
        })
    }

    /// Changes a price, or lets buyers order from general stock again.
    fn change_of_product(&mut self) -> Action {
        if self.chance(30) {
            let id = self.pick(&[LAMP, HOODIE]);
            let mut update = self.no_update(id);
            update.extra.is_sale_only = Some(false);
            return Action::ProductUpdate(update);
        }
        let id = self.pick(&[LAMP, HOODIE, SIZES[0], SIZES[1]]);
        let mut update = self.no_update(id);
        update.price = Some(price(self.pick(&[1_000, 4_900, 4_900, 6_900])));
        update.extra.price_scope = self
            .chance(50)
            .then(|| PriceScope { variants: self.chance(60), sales: self.chance(60) });
        Action::ProductUpdate(update)
    }
}
