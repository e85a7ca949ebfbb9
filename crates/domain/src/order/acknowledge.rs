//! Staff acknowledge the problems flagged on orders, which removes those orders from the list that needs
//! attention.

use super::command::OrdersAcknowledge;
use super::lifecycle::load;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

/// Clears the problems flagged on these orders. An order without any is left unchanged. A buyer's
/// withdrawal from the contract that staff have yet to accept or reject cannot be cleared in this way.
impl Rule for OrdersAcknowledge {
    const SINCE: Level = Feature::LinesApart.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        self.ids.iter().take(Self::MAX).copied().map(Touch::Order).collect()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::check().range("/order_ids", self.ids.len(), 1..=Self::MAX).refuse()?;
        let orders = self.ids.iter().map(|id| load(draft, *id)).collect::<Result<Vec<_>, _>>()?;
        for mut order in orders {
            let extra = &mut order.extra;
            if std::mem::take(&mut extra.is_label_outdated)
                | std::mem::take(&mut extra.is_listed_by_call_off)
                | std::mem::take(&mut extra.is_postponed_while_packed)
            {
                draft.put(order);
            }
        }
        Ok(Done::Noted(self.ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")))
    }
}
