//! Commands and queries about draws, and what staff and buyers change in a waitlist.

use std::fmt::Write as _;

use firstcome_domain::command::{Action, WaitlistLower, WaitlistRemove};
use firstcome_domain::draw::report::{DrawPlace, DrawReport};
use firstcome_domain::{View as _, WaitlistEntryId};
use goldenscript::ArgumentConsumer;

use super::args::name;
use super::{Parsed, Reply, Script, Store};
use crate::fixture;

impl<S: Store> Script<S> {
    /// Parses the script commands `draw`, `lower` and `remove`. Returns `Ok(None)` for any other
    /// verb.
    pub(super) fn about_draws(&mut self, verb: &str, args: &mut ArgumentConsumer<'_>) -> Parsed {
        Ok(Some(match verb {
            "draw" => Action::DrawThrow(fixture::throw(self.sale(name(args)?))),
            "lower" => Action::WaitlistLower(WaitlistLower {
                id: WaitlistEntryId::new(self.bits(name(args)?)),
                quantity: name(args)?.parse()?,
            }),
            "remove" => Action::WaitlistRemove(WaitlistRemove {
                id: WaitlistEntryId::new(self.bits(name(args)?)),
                reason: name(args)?.into(),
            }),
            _ => return Ok(None),
        }))
    }

    /// Formats the draw report of the sale named in `args`: its units, the changes to the sale's
    /// terms, and the outcome for each drawn position that has been reached.
    pub(super) fn report(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let sale = self.sale(name(args)?);
        let view = self.store.view();
        let report = view.get::<DrawReport>(sale).ok_or("it has no report")?;
        let mut out = format!("{:?} {:?}\n", report.state, report.units);
        for change in &report.changes {
            writeln!(out, "  changed: {:?}", change.what)?;
        }
        for place in view.rows::<DrawPlace>((sale, 0), 100).iter().filter(|it| it.sale == sale) {
            writeln!(
                out,
                "  place {} quantity={} {}",
                place.place,
                place.quantity,
                place.fate.as_str()
            )?;
        }
        Ok(out)
    }
}
