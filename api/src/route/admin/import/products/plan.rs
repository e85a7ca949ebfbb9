//! Turns the families of a file into commands.

use firstcome_storage::query::ReadView;

use super::super::report::Report;
use super::super::step::Sequence;
use super::entry::Family;
use super::matching::Target;
use super::planner::Planner;
use super::variants;
use super::work::Work;
use crate::request::fields::Fields;

/// The commands of a file. Variants that the file lists without their parent go in a second round,
/// after all parents.
pub(super) fn rounds(
    rows: &ReadView,
    families: Vec<Family>,
    targets: Vec<Target>,
    fields: &mut Fields,
    report: &mut Report,
) -> [Vec<Sequence<Work>>; 2] {
    let mut planner = Planner::new(rows, fields, report);
    let is_first = |(family, target): &(Family, Target)| {
        !family.is_reference && !matches!(target, Target::Named(it) if it.extra.parent.is_some())
    };
    let rounds: (Vec<_>, Vec<_>) = families.into_iter().zip(targets).partition(is_first);
    <[_; 2]>::from(rounds).map(|round| {
        let sequences = round.into_iter().map(|(family, target)| {
            plan(&mut planner, family, target);
            planner.take_steps()
        });
        sequences.filter(|steps| !steps.is_empty()).collect()
    })
}

fn plan(planner: &mut Planner<'_>, mut family: Family, target: Target) {
    for entry in family.entries() {
        planner.report.read(entry.line);
    }
    let lowest_price = family.lowest_price();
    let is_new = matches!(target, Target::New(_));
    let is_repeat = matches!(&target, Target::Named(it) | Target::Repeated(it) if it.id == family.new_id() && family.head.id.is_none());
    if is_new && !family.doubts.is_empty() {
        family.head.flags.insert("draft", true);
        for (line, note, title) in family.doubts.drain(..) {
            planner.report.note_on(line, note, title);
        }
    } else if is_repeat && !family.doubts.is_empty() {
        // The same lines made it a draft, so they must not publish it now.
        family.head.flags.remove("draft");
    }
    let (head, has_variants) = (&mut family.head, !family.variants.is_empty());
    let keeps_edits = matches!(target, Target::Repeated(_));
    let parent = match target {
        Target::Unclear => None,
        Target::New(_) if family.is_reference => {
            let detail = "no product in this file or in the shop has this ID or SKU";
            planner.fields.wrong(head.pointer("parent_id"), "not_found", detail);
            None
        }
        Target::New(id) => {
            head.price = head.price.or(lowest_price);
            planner.create(id, head, has_variants)
        }
        Target::Named(product) if family.is_reference => Some(planner.as_planned(&product)),
        Target::Named(product) | Target::Repeated(product) => {
            // Derive the parent's price only from a full set of variants.
            if family.variants.len() >= product.extra.variants.len() {
                head.price = head.price.or(lowest_price);
            }
            planner.update(head, &product, keeps_edits)
        }
    };
    if let Some(parent) = parent.filter(|_| has_variants) {
        variants::plan(planner, &family, &parent, keeps_edits);
    }
}
