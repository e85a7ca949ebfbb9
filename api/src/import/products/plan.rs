//! Plans the commands that import each product in a file, with its variants.

use super::super::step::Sequence;
use super::drafts::{self, Publish};
use super::entry::{Entry, Family};
use super::matching::Target;
use super::planner::Planner;
use super::variants;
use super::work::Work;

/// Plans the commands of a product import in two rounds, which run one after the other. Variants that
/// the file lists without their parent product go in the second round, so that all parents are imported
/// first.
pub(super) fn rounds(
    mut planner: Planner<'_>,
    families: Vec<Family>,
    targets: Vec<Target>,
    publish: Publish,
) -> [Vec<Sequence<Work>>; 2] {
    let is_first = |(family, target): &(Family, Target)| {
        !family.is_reference && !matches!(target, Target::Named(it) if it.extra.parent.is_some())
    };
    let rounds: (Vec<_>, Vec<_>) = families.into_iter().zip(targets).partition(is_first);
    <[_; 2]>::from(rounds).map(|round| {
        let sequences = round.into_iter().map(|(family, target)| {
            plan(&mut planner, family, target, publish);
            planner.take_steps()
        });
        sequences.filter(|steps| !steps.is_empty()).collect()
    })
}

/// Adds to `planner` the commands that create or update one product and its variants, and decides
/// whether the product is a draft.
///
/// Edits made since an earlier import are kept for `Target::Repeated`, and also when staff import the
/// same lines again to publish them. Sale prices that may have ended do not replace an existing
/// product's prices, unless the same lines created it.
///
/// Plans nothing if the target is unclear, or if the variants refer to a parent that does not exist,
/// which is reported as an error.
fn plan(planner: &mut Planner<'_>, mut family: Family, target: Target, publish: Publish) {
    for entry in family.entries() {
        planner.report.read(entry.line);
    }
    // Unless the file gives an id, a product's id is derived from the content of its lines. So if the
    // stored id equals the derived one, an earlier import of these lines created the product.
    let is_repeat = matches!(&target, Target::Named(it) | Target::Repeated(it) if it.id == family.new_id() && family.head.id.is_none());
    let publishes = drafts::decide(&mut family, &target, is_repeat, publish, planner.report);
    let keeps_prices = matches!(target, Target::Named(_))
        && !is_repeat
        && drafts::drop_dated_prices(&mut family, planner.report);
    let lowest_price = if keeps_prices { None } else { family.lowest_price() };
    let target = match target {
        // Keep the edits that staff made to a draft: importing the same lines again to publish it must
        // not undo them.
        Target::Named(it) if publish.is_requested && is_repeat => Target::Repeated(it),
        target => target,
    };
    planner.has_variant_prices = family.variants.iter().any(|it| it.price.is_some());
    let head = &mut family.head;
    let has_variants = !family.variants.is_empty();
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
        // Only publish the draft. Staff may have edited the product since the first import, so its other
        // fields are kept.
        Target::Repeated(product) if publishes => {
            let only_draft =
                Entry { line: head.line, ..Entry::default() }.with("draft", Some(false));
            planner.update(&only_draft, &product, false)
        }
        Target::Named(product) | Target::Repeated(product) => {
            // Use the lowest variant price as the parent's price only if the file lists at least as many
            // variants as the stored product has.
            if family.variants.len() >= product.extra.variants.len() {
                head.price = head.price.or(lowest_price);
            }
            planner.update(head, &product, keeps_edits)
        }
    };
    if let Some(parent) = parent
        && has_variants
    {
        variants::plan(planner, &family, &parent, keeps_edits);
    }
}
