//! Checks that all reads of a draw agree on its entry list, Merkle root and order, and that the
//! list holds exactly the customers who entered in time.

use std::collections::{BTreeMap, BTreeSet};

use super::record::{Record, Seen};
use crate::judge::check::Finding;
use crate::judge::model::draw as model;
use crate::record::draw::{Draw, State};
use crate::record::timestamp;

/// Checks a sale's entry list. Returns the drawn place of each list index, computed from the first
/// read that shows the finished draw.
pub(super) fn check(id: &str, sale: &Record<'_>, finding: &mut Finding) -> Option<Vec<u64>> {
    let drawn = sale.reads.iter().filter(|it| it.value.state == State::Drawn);
    let drawn = drawn.min_by_key(|it| it.revision)?;
    let leaves = &sale.lists.iter().max_by_key(|it| it.revision)?.value;
    for read in &sale.reads {
        finding.count();
        if let Some(what) = contradiction(read, drawn) {
            let here = read.revision;
            let there = drawn.revision;
            let note = format!("{id} shows another {what} at revision {here} than at {there}");
            finding.wrong_at(read.attempt.called, note);
        }
    }
    for list in &sale.lists {
        let is_whole = list.revision < drawn.revision || list.value.len() == leaves.len();
        if !is_whole || !leaves.starts_with(&list.value) {
            let note =
                format!("{id} has another list at revision {} than at the end", list.revision);
            finding.wrong_at(list.attempt.called, note);
        }
    }
    let Draw { entries, root, commitment, randomness, .. } = &drawn.value;
    let [root, commitment, randomness] =
        [root, commitment, randomness].map(|it| bytes(it.as_deref().unwrap_or_default()));
    let decoded: Vec<_> = leaves.iter().map(|leaf| bytes(leaf)).collect();
    if *entries != leaves.len() || root != model::root(&decoded) {
        let count = leaves.len();
        finding.wrong(format!(
            "{id}: its root of {entries} entries is not that of its {count} leaves"
        ));
    }
    if commitment != model::hash(&[&randomness]) {
        finding.wrong(format!("{id}: its randomness is not what it committed to"));
    }
    check_receipts(id, sale, leaves, finding);
    check_strangers(id, sale, leaves.len(), finding);
    let places = model::places(id, &root, &randomness, *entries);
    for Seen { attempt, value: (index, place), .. } in &sale.places {
        if places.get(*index) != Some(place) {
            finding
                .wrong_at(attempt.called, format!("{id}: index {index} is not at place {place}"));
        }
    }
    Some(places)
}

/// Decodes hex. Invalid input gives an empty vector, which matches no hash.
pub(super) fn bytes(text: &str) -> Vec<u8> {
    hex::decode(text).unwrap_or_default()
}

/// Returns the name of the first field in which `read` contradicts `drawn`.
fn contradiction(read: &Seen<'_, Draw>, drawn: &Seen<'_, Draw>) -> Option<&'static str> {
    let this = &read.value;
    let that = &drawn.value;
    let randomness = that.randomness.as_ref().filter(|_| this.state == State::Drawn);
    let is_frozen = this.state != State::Collecting;
    let differences = [
        ("state", this.state != State::Drawn && read.revision >= drawn.revision),
        ("commitment", this.commitment != that.commitment),
        ("key", this.public_key != that.public_key),
        ("root", is_frozen && (this.entries, &this.root) != (that.entries, &that.root)),
        ("randomness", this.randomness.as_ref() != randomness),
    ];
    differences.into_iter().find_map(|(what, differs)| differs.then_some(what))
}

/// Checks that an entry has a Merkle leaf if and only if it was created before the sale opened, and
/// that no customer has two leaves.
fn check_receipts(id: &str, sale: &Record<'_>, leaves: &[String], finding: &mut Finding) {
    let mut indexes = BTreeMap::new();
    for Seen { attempt, value: receipt, .. } in &sale.receipts {
        finding.count();
        let entry = &receipt.id;
        let mut wrong =
            |what: &str| finding.wrong_at(attempt.called, format!("{id}: {entry} {what}"));
        let is_early = timestamp::unix_ms(&receipt.created_at).is_some_and(|at| at < sale.opens_ms);
        let Some(lot) = &receipt.draw else {
            if is_early {
                wrong("came before the opening and got no leaf");
            }
            continue;
        };
        if !is_early {
            wrong("got a leaf after the freeze");
        }
        if bytes(&lot.leaf) != model::hash(&[entry.as_bytes(), &bytes(&lot.salt)]) {
            wrong("has a leaf that is not its own");
        }
        if leaves.get(lot.index) != Some(&lot.leaf) {
            wrong(&format!(
                "was acknowledged at index {}, and is not in the list there",
                lot.index
            ));
        }
        if *indexes.entry(attempt.asked["customer"].as_str()).or_insert(lot.index) != lot.index {
            wrong("is a second chance for its customer");
        }
    }
}

/// Checks that every leaf without a receipt is explained by an unanswered request that was sent
/// before any client saw the list frozen.
fn check_strangers(id: &str, sale: &Record<'_>, leaves: usize, finding: &mut Finding) {
    let lots = sale.receipts.iter().filter_map(|it| it.value.draw.as_ref());
    let known: BTreeSet<usize> = lots.map(|lot| lot.index).collect();
    let strangers = (0..leaves).filter(|index| !known.contains(index)).count();
    let frozen = sale.reads.iter().filter(|it| it.value.state != State::Collecting);
    let frozen = frozen.filter_map(|it| it.attempt.ended).min().unwrap_or(u64::MAX);
    let lost = sale.unanswered.iter().filter(|it| it.called < frozen);
    let lost = lost.map(|it| it.key.as_deref()).collect::<BTreeSet<_>>().len();
    if strangers > lost {
        finding
            .wrong(format!("{id}: {strangers} leaves are nobody's, and {lost} answers were lost"));
    }
}
