//! The reference model of the level 3 commands with which staff change or call off a sale. It
//! models no mails; the `told` module checks those.

use firstcome_domain::Millis;
use firstcome_domain::command::*;
use firstcome_domain::order::Status;
use firstcome_domain::stock::PoolId;

use super::{Model, ensure};

type Verdict = Result<(), &'static str>;

impl Model {
    pub(super) fn change_sale(&mut self, ask: &SaleUpdate) -> Verdict {
        let now = self.now;
        let corrects = self.level >= 3;
        let offer = self.live_offer(ask.id)?;
        let is_fixed = ask.opens_at.is_some()
            || (ask.price.is_some() && !(corrects && offer.paused))
            || (ask.pay_within_ms.is_some() && !corrects);
        ensure(!is_fixed || now < offer.opens, "sale_open")?;
        let opens = ask.opens_at.map_or(offer.opens, Millis::get);
        let closes = ask.closes_at.flatten().map_or(offer.closes, Millis::get);
        ensure(opens.max(now) < closes, "invalid_field")?;
        (offer.opens, offer.closes) = (opens, closes);
        offer.price = ask.price.map_or(offer.price, |price| price.amount);
        offer.limit = ask.per_customer_limit.map_or(offer.limit, u64::from);
        offer.pay_within = ask.pay_within_ms.flatten().unwrap_or(offer.pay_within);
        Ok(())
    }

    pub(super) fn call_off(&mut self, ask: &SaleCallOff) -> Verdict {
        let pool = PoolId::Sale(ask.id);
        let offer = self.sales.get_mut(&pool).unwrap();
        ensure(!offer.is_called_off, "sale_closed")?;
        (offer.closed, offer.is_called_off) = (true, true);
        for at in 0..self.orders.len() {
            let order = &self.orders[at];
            let units = order.lines.iter().map(|it| if it.pool == pool { it.left } else { 0 });
            let units: Vec<u64> = units.collect();
            match order.status {
                _ if units.iter().all(|units| *units == 0) => {}
                Status::PaymentPending => self.enter(at, Status::Canceled),
                Status::Paid => self.undo(at, &units),
                _ if self.level >= 4 && order.of(&units).all(|line| order.is_here(line)) => {
                    self.undo(at, &units);
                }
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn lower(&mut self, actor: Actor, ask: &WaitlistLower) -> Verdict {
        let mut places = self.places.iter_mut();
        let place = places.find(|it| it.id == ask.id && Some(it.customer) == actor.user());
        let place = place.ok_or("not_found")?;
        ensure(place.waits, "not_waiting")?;
        ensure(u64::from(ask.quantity) <= place.quantity, "invalid_field")?;
        place.quantity = ask.quantity.into();
        Ok(())
    }
}

/// Returns whether a command needs feature level 3. Covers only the commands that histories use.
pub(super) const fn needs_level_3(action: &Action) -> bool {
    match action {
        Action::SaleCallOff(_)
        | Action::MessageSend(_)
        | Action::MailingStep(_)
        | Action::WaitlistLower(_)
        | Action::OrderCancelWithRestock(_)
        | Action::OrderReturnLines(_)
        | Action::SettingsExtraUpdate(_) => true,
        Action::ProductUpdate(ask) => ask.extra.cancel_until.is_some(),
        _ => false,
    }
}
