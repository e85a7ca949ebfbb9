//! Stock adjustments by staff.

use super::command::{Adjustment, StockAdjust};
use super::movements::{Cause, pool_of, require_units, shift};
use super::row::{PoolId, Reason};
use crate::draft::Draft;
use crate::field::{self, Errors};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::value::NOTE_CHARS_MAX;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::product::row::Product;
use crate::rule::{Rule, Touch};
use crate::sale::row::Sale;
use crate::sale::rules::require_not_over;
use crate::sale::supply;

impl StockAdjust {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let errors = field::check().delta("/delta", self.quantity);
        errors.line("/reason", self.note.as_deref(), NOTE_CHARS_MAX)
    }
}

impl Rule for StockAdjust {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::StockAdjust)
    }

    fn touches(&self) -> Vec<Touch> {
        let mut touches = Vec::new();
        if let PoolId::Sale(id) = self.pool {
            touches.push(Touch::Sale(id));
        }
        match self.adjustment {
            Adjustment::Out | Adjustment::Scrap => {
                touches.push(Touch::Units(self.pool, self.quantity));
            }
            Adjustment::In | Adjustment::Unscrap => {}
        }
        touches
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        adjust(draft, self)
    }
}

/// Adds or removes units of a product's or sale's stock, scraps them, or makes scrapped units available
/// again.
fn adjust(draft: &mut Draft<'_>, command: &StockAdjust) -> Result<Done, Refusal> {
    command.check().refuse()?;
    let sale = match command.pool {
        PoolId::Product(id) => {
            let product = draft.get::<Product>(id).ok_or(Refusal::NotFound(Kind::Product))?;
            if product.is_parent() {
                return Err(Refusal::VariantRequired);
            }
            None
        }
        PoolId::Sale(id) => Some(draft.get::<Sale>(id).ok_or(Refusal::NotFound(Kind::Sale))?),
    };
    if sale.as_ref().is_some_and(|sale| sale.is_parent()) {
        return Err(Refusal::VariantRequired);
    }
    let reason = match command.adjustment {
        Adjustment::In => Reason::StockIn,
        Adjustment::Out => Reason::StockOut,
        Adjustment::Scrap => Reason::Scrap,
        Adjustment::Unscrap => Reason::Unscrap,
    };
    if command.adjustment == Adjustment::In {
        sale.as_deref().map_or(Ok(()), |sale: &Sale| require_not_over(sale, draft.now()))?;
    } else {
        let (source, _) = reason.states();
        require_units(&pool_of(draft, command.pool), source, command.quantity)?;
    }
    shift(draft, command.pool, reason, command.quantity, Cause::note(command.note.clone()));
    if let Some(sale) = &sale {
        supply::note_added(draft, sale, reason, command.quantity);
    }
    Ok(Done::Stock(*pool_of(draft, command.pool)))
}
