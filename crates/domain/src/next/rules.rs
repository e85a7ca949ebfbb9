//! Adding a note to an order.

use super::command::OrderAnnotate;
use super::row::OrderNote;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::{NOTE_CHARS_MAX, RowStamp};
use crate::kernel::version::Level;
use crate::order::row::Order;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

impl Rule for OrderAnnotate {
    const SINCE: Level = Feature::OrderNotes.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let Actor::User { id: author, .. } = actor else {
            return Err(Refusal::PermissionDenied);
        };
        field::text("/text", &self.text, NOTE_CHARS_MAX)?;
        let order = draft.get::<Order>(self.order).ok_or(Refusal::NotFound(Kind::Order))?;
        let mut order = (*order).clone();
        order.extra.noted_at = Some(draft.now());
        let id = order.id;
        let text = self.text.clone();
        draft.put(OrderNote { order: id, author, text, row: RowStamp::default() });
        Ok(Done::Order(draft.put(order)))
    }
}
