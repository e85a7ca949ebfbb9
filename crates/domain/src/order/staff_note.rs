//! The private note that staff keep on an order. Its buyer never gets it.

use super::command::StaffNoteSet;
use super::lifecycle::{done, load};
use crate::draft::Draft;
use crate::field::{self, Errors};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

impl StaffNoteSet {
    /// Validates the command's fields, and returns all errors.
    pub fn check(&self) -> Errors {
        field::check().buyer_text("/note", self.note.as_ref())
    }
}

/// Sets or removes the private staff note. A new note increments the order's version, so that a batch
/// action which staff confirmed before seeing the note skips the order.
impl Rule for StaffNoteSet {
    const SINCE: Level = Feature::OrderDesk.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let mut order = load(draft, self.id)?;
        if order.extra.staff_note == self.note {
            return Ok(done(order));
        }
        order.extra.staff_note.clone_from(&self.note);
        Ok(done(draft.put(order)))
    }
}
