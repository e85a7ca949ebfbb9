//! What may have happened in the time that a restore has lost, and what the restore has stopped.

use std::collections::BTreeSet;
use std::str::FromStr;

use super::row::{RestorePoint, Restored};
use crate::audit::row::{AuditEntry, Restores};
use crate::command::Action;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::value::Revision;
use crate::rule::Touch;
use crate::sale::row::Sale;
use crate::view::{RowSource, View as _};

/// Returns whether a command can change an order, a waitlist or money by itself. Timers that it
/// happens to run do not count.
pub fn may_change_orders(action: &Action) -> bool {
    let is_about_orders =
        |touch: &Touch| !matches!(touch, Touch::Sale(_) | Touch::GeneralUnits(..));
    action.touches().iter().any(is_about_orders)
        || matches!(
            action,
            Action::DrawThrow(_)
                | Action::OrderExtend(_)
                | Action::SaleCallOff(_)
                | Action::SaleRefundRetry(_)
                | Action::WaitlistJoin(_)
                | Action::WaitlistReserve(_)
                | Action::WaitlistLeave(_)
                | Action::WaitlistRemove(_)
        )
}

/// Returns whether a sale's draw must wait until staff resume the sale. It was due in the time that
/// the latest restore has lost, so buyers may already have seen other winners.
pub fn is_draw_held(view: &dyn RowSource, sale: &Sale) -> bool {
    sale.paused && view.get::<RestorePoint>(()).is_some_and(|it| sale.opens_at <= it.lost_until)
}

/// The sales that a restore has paused and the products that it has withdrawn, except those whose
/// state staff have set since.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Stopped {
    /// Whole sales.
    pub sales: BTreeSet<SaleId>,
    /// Products and variants.
    pub products: BTreeSet<ProductId>,
}

impl Stopped {
    /// Reads them from the audit log, in which every release has recorded the commands of a restore.
    /// Both sets are empty unless the shop is on hold.
    pub fn read(view: &dyn RowSource) -> Self {
        let mut stopped = Self::default();
        let Some(restored) = view.get::<Restored>(()) else { return stopped };
        let (first, last) =
            ((restored.row.created.revision, 0), (Revision::new(u64::MAX), u64::MAX));
        let Some((_, hold)) = view.scan::<Restores>(first, last, 1).pop() else { return stopped };
        for entry in view.rows::<AuditEntry>(hold, usize::MAX) {
            match entry.action.as_str() {
                "SalePause" | "SaleResume" => follow(&mut stopped.sales, &entry),
                "ProductSetStatus" => follow(&mut stopped.products, &entry),
                _ => {}
            }
        }
        stopped
    }
}

/// Adds the target of an audit entry to `ids` if the restore acted, and removes it if staff did.
fn follow<Id: FromStr + Ord>(ids: &mut BTreeSet<Id>, entry: &AuditEntry) {
    let Ok(id) = entry.target.parse() else { return };
    if entry.actor == AuditEntry::CLUSTER {
        ids.insert(id);
    } else {
        ids.remove(&id);
    }
}
