//! Tests draws, and the pacing that limits how fast waiting buyers are served. `Shop` checks every
//! invariant after each command.

use firstcome_domain::command::*;
use firstcome_domain::draw::shuffle::Shuffle;
use firstcome_domain::draw::tree::{self, Hash, Tree as _};
use firstcome_domain::draw::{Chain, Draw, DrawLeaf, DrawPlan, Randomness, tree_of};
use firstcome_domain::invariant::{self, Rule};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::Status;
use firstcome_domain::sale::{Admission, AdmissionChanges};
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::PoolId;
use firstcome_domain::waitlist::position::ahead_in_draw;
use firstcome_domain::waitlist::{EntryStatus, WaitlistEntry};
use firstcome_domain::{Millis, ProductId, Refusal, View as _, WaitlistEntryId};
use firstcome_testing::fixture;
use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};

use crate::properties::config;
use crate::shop::*;

/// A sale that opens after a minute.
fn shop_with(units: u64, admission: Admission) -> Shop {
    with_draw(Shop::empty(), units, admission)
}

fn with_draw(mut shop: Shop, units: u64, admission: Admission) -> Shop {
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 1_000)));
    let opens_at = Millis::new(MINUTE);
    let per_customer_limit = 3;
    let sale = SaleCreate { admission, opens_at, per_customer_limit, ..sale_of(SALE, units) };
    shop.done(STAFF, Action::SaleCreate(sale));
    shop
}

/// Customer `id` enters under the entry id `id`.
fn enters(shop: &mut Shop, id: u128, quantity: u32) -> &'static str {
    shop.code(customer(id), enter(id, S, quantity, Pass::default()))
}

fn draw(shop: &Shop) -> Draw {
    (*shop.memory.get::<Draw>(SALE).unwrap()).clone()
}

fn row(shop: &Shop, id: u128) -> WaitlistEntry {
    (*shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(id)).unwrap()).clone()
}

fn open_and_throw(shop: &mut Shop) {
    shop.now = MINUTE;
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
}

/// Computes the Merkle tree root directly from its definition in RFC 9162, section 2.1.1.
fn root_by_definition(leaves: &[Hash]) -> Hash {
    if let [leaf] = leaves {
        return tree::leaf_hash(leaf);
    }
    let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
    tree::node_hash(&root_by_definition(left), &root_by_definition(right))
}

/// Computes the Merkle tree root from an inclusion proof, as in RFC 9162, section 2.1.3.2.
fn root_by_proof(leaf: &Hash, mut index: u32, entries: u32, path: &[Hash]) -> Hash {
    let mut hash = tree::leaf_hash(leaf);
    let mut last = entries - 1;
    for sibling in path {
        if index % 2 == 1 || index == last {
            hash = tree::node_hash(sibling, &hash);
            while index.is_multiple_of(2) && index > 0 {
                (index, last) = (index / 2, last / 2);
            }
        } else {
            hash = tree::node_hash(&hash, sibling);
        }
        (index, last) = (index / 2, last / 2);
    }
    assert_eq!(last, 0);
    hash
}

#[test]
fn merkle_roots_and_inclusion_proofs_match_rfc_9162_for_1_to_35_draw_entries() {
    let mut shop = shop_with(1, fixture::local_draw());
    for entries in 1..=35 {
        assert_eq!(enters(&mut shop, entries.into(), 1), "done");
        let leaves: Vec<_> = shop.memory.all::<DrawLeaf>().map(|row| row.leaf).collect();
        let tree = tree_of(&shop.memory, SALE);
        let root = root_by_definition(&leaves);
        assert_eq!(tree.root(entries), Some(root));
        for (index, leaf) in (0..).zip(&leaves) {
            let path = tree.path(index, entries).unwrap();
            assert_eq!(root_by_proof(leaf, index, entries, &path), root, "{index} of {entries}");
        }
    }
}

#[test]
fn the_shuffle_is_an_invertible_permutation() {
    for entries in [0, 1, 2, 3, 257] {
        let shuffle = Shuffle::new([9; 32], entries);
        let mut places = shuffle.places();
        for (index, place) in (0..).zip(&places) {
            assert_eq!((shuffle.place_of(index), shuffle.index_at(*place)), (*place, index));
        }
        places.sort_unstable();
        assert!(places.into_iter().eq(0..entries));
    }
}

#[test]
fn a_draw_uses_the_first_beacon_round_at_least_six_seconds_after_the_opening() {
    let chain = Chain { public_key: Vec::new(), genesis: Millis::new(1_000), period_seconds: 3 };
    for (opens_at, round, comes_at) in [(1_000, 3, 7_000), (1_001, 4, 10_000), (4_000, 4, 10_000)] {
        assert_eq!(chain.round_for(Millis::new(opens_at)), round);
        assert_eq!(chain.time_of(round), Millis::new(comes_at));
    }
}

#[test]
fn a_buyer_who_leaves_and_rejoins_a_draw_before_it_opens_gets_their_original_entry_back() {
    let mut shop = shop_with(1, fixture::local_draw());
    let settings = Settings { waitlist_cap: 2, ..Settings::default() };
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings }));
    assert_eq!([1, 2, 3].map(|id| enters(&mut shop, id, 1)), ["done", "done", "waitlist_full"]);
    let lot = row(&shop, 1).lot;
    shop.done(customer(1), leave(1));
    assert_eq!(enters(&mut shop, 3, 1), "waitlist_full", "the leaf stays");
    shop.done(customer(1), enter(11, S, 2, Pass::default()));
    let again = row(&shop, 1);
    assert_eq!((again.lot, again.quantity, again.status), (lot, 2, EntryStatus::Waiting));

    shop.now = MINUTE;
    shop.done(customer(1), leave(1));
    shop.done(customer(1), enter(12, S, 1, Pass::default()));
    assert_eq!((row(&shop, 12).lot, draw(&shop).entries), (None, 2));
    assert_eq!(shop.code(customer(9), order_of(9, &[(S, 1)])), "sold_out");
    assert_eq!(shop.units(S), [1, 0, 0], "nobody is served before the draw");
    open_and_throw(&mut shop);
    assert_eq!(row(&shop, 2).status, EntryStatus::Promoted);
}

#[test]
fn a_draw_accepts_only_the_announced_randomness_and_runs_only_once() {
    let mut shop = shop_with(1, fixture::local_draw());
    assert_eq!(shop.code(Actor::Node, Action::DrawThrow(fixture::throw(SALE))), "sale_not_open");
    shop.now = MINUTE;
    let other = DrawThrow { proof: vec![8; 32], ..fixture::throw(SALE) };
    assert_eq!(shop.code(Actor::Node, Action::DrawThrow(other)), "invalid_field");
    assert_eq!(shop.code(ADMIN, Action::DrawThrow(fixture::throw(SALE))), "permission_denied");

    let chain = Chain { public_key: vec![1; 96], genesis: Millis::new(0), period_seconds: 3 };
    let plan = DrawPlan { randomness: Randomness::Beacon(chain), entries_open_at: None };
    let mut shop = shop_with(1, Admission { draw: Some(Box::new(plan)), ..Admission::default() });
    shop.now = MINUTE;
    let throw = |round, byte| {
        Action::DrawThrow(DrawThrow { sale: SALE, round: Some(round), proof: vec![byte; 48] })
    };
    assert_eq!(shop.code(Actor::Node, throw(22, 1)), "invalid_field");
    shop.done(Actor::Node, throw(23, 1));
    let first = draw(&shop);
    shop.done(Actor::Node, throw(23, 2));
    assert_eq!((draw(&shop), first.beacon_signature.clone()), (first, Some(vec![1; 48])));
}

#[test]
fn a_draw_takes_entries_only_from_the_announced_time_on() {
    let opens_at = Millis::new(MINUTE / 2);
    let mut admission = fixture::local_draw();
    admission.draw.as_mut().unwrap().entries_open_at = Some(opens_at);
    let mut shop = shop_with(1, admission);
    shop.now = opens_at.get() - 1;
    let refusal = shop.refused(customer(1), enter(1, S, 1, Pass::default()));
    assert_eq!(refusal, Refusal::SaleNotOpen { opens_at });
    shop.now += 1;
    assert_eq!(enters(&mut shop, 1, 1), "done");
}

#[test]
fn a_draw_takes_no_entries_while_its_sale_is_paused() {
    let mut shop = shop_with(1, fixture::local_draw());
    shop.done(STAFF, pause(SALE));
    assert_eq!(enters(&mut shop, 1, 1), "sale_paused");
    shop.done(STAFF, resume(SALE));
    assert_eq!(enters(&mut shop, 1, 1), "done");
}

#[test]
fn the_waitlist_of_a_sale_with_a_draw_cannot_be_turned_off() {
    let mut shop = shop_with(1, fixture::local_draw());
    let update = SaleUpdate { waitlist: Some(false), ..no_update(SALE, shop.sale().row.version) };
    assert_eq!(
        shop.refused(STAFF, Action::SaleUpdate(update)),
        Refusal::InvalidField { pointer: "/waitlist".into(), code: "needed_by_draw".into() }
    );
}

#[test]
fn validation_of_a_sale_update_reports_the_waitlist_only_if_it_is_turned_off_along_with_a_draw() {
    let errors = |draw, waitlist| {
        let admission = AdmissionChanges { draw: Some(draw), ..AdmissionChanges::default() };
        let update = SaleUpdate { admission, waitlist, ..no_update(SALE, 1) };
        update.check().0.into_iter().map(|it| it.pointer).collect::<Vec<_>>()
    };
    assert_eq!(errors(fixture::local_draw().draw, Some(false)), ["/waitlist"]);
    assert!(errors(fixture::local_draw().draw, None).is_empty());
    assert!(errors(None, Some(false)).is_empty());
}

#[test]
fn a_draw_that_has_entrants_can_be_postponed_at_most_100_times() {
    let postpone = |shop: &Shop| {
        let sale = shop.sale();
        let opens_at = Some(sale.opens_at.plus(MINUTE));
        Action::SaleUpdate(SaleUpdate { opens_at, ..no_update(SALE, sale.row.version) })
    };
    let mut shop = shop_with(1, fixture::local_draw());
    assert_eq!(enters(&mut shop, 1, 1), "done");
    for _ in 0..100 {
        shop.done(STAFF, postpone(&shop));
    }
    assert_eq!(
        shop.refused(STAFF, postpone(&shop)),
        Refusal::InvalidField { pointer: "/opens_at".into(), code: "postponed_too_often".into() }
    );
}

#[test]
fn at_feature_level_2_the_draw_mode_and_opening_time_are_locked_after_the_first_entry() {
    let mut shop = with_draw(Shop::at(Level::SECOND), 1, fixture::local_draw());
    let put_off = |version, at| {
        Action::SaleUpdate(SaleUpdate {
            opens_at: Some(Millis::new(at)),
            ..no_update(SALE, version)
        })
    };
    shop.done(STAFF, put_off(1, 2 * MINUTE));
    enters(&mut shop, 1, 1);
    shop.done(customer(1), leave(1));
    assert_eq!(shop.refused(STAFF, put_off(2, 3 * MINUTE)), Refusal::DrawEntered);
    let admission = AdmissionChanges { draw: Some(None), ..AdmissionChanges::default() };
    let first_come = Action::SaleUpdate(SaleUpdate { admission, ..no_update(SALE, 2) });
    assert_eq!(shop.refused(STAFF, first_come), Refusal::DrawEntered);
    shop.done(STAFF, put_off(2, 2 * MINUTE));
}

#[test]
fn a_draw_serves_its_winners_no_faster_than_the_sales_rate_limit() {
    let mut shop = shop_with(100, Admission { per_second: Some(10), ..fixture::local_draw() });
    for id in 1..=30 {
        enters(&mut shop, id, 1);
    }
    open_and_throw(&mut shop);
    let version = shop.sale().row.version;
    assert_eq!(shop.code(customer(99), order_of(99, &[(S, 1)])), "sold_out");
    while let (_, Some(due)) = shop.tick()
        && shop.units(S)[1] < 30
    {
        // Simulate a leader whose timer fires slightly late.
        shop.now = due.get() + shop.now % 20;
    }
    let mut turns: Vec<_> = shop.memory.orders().map(|order| order.ticket.now.get()).collect();
    turns.sort_unstable();
    assert!(turns.windows(11).all(|some| some[10] - some[0] >= 1_000), "{turns:?}");
    assert!(turns[29] - turns[0] < 3_100, "{turns:?}");
    assert_eq!(shop.sale().row.version, version);
    shop.order(99, S, 1);
}

#[test]
fn a_rate_limited_draw_alternates_between_variants_when_it_serves_winners() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    let variants = [41, 42].map(|size| {
        shop.done(STAFF, variant_of(size, 3));
        (ProductId::new(size), 3)
    });
    let admission = Admission { per_second: Some(1), ..fixture::local_draw() };
    let opens_at = Millis::new(MINUTE);
    let variants = variants.to_vec();
    shop.done(
        STAFF,
        Action::SaleCreate(SaleCreate { admission, opens_at, variants, ..sale_of(SALE, 0) }),
    );
    let sizes: Vec<_> = shop.sale().extra.variants.into_iter().map(PoolId::Sale).collect();
    for (id, size) in (1..=6).zip(sizes.iter().cycle()) {
        shop.done(customer(id), enter(id, *size, 1, Pass::default()));
    }
    assert_eq!(shop.code(customer(1), enter(7, sizes[1], 1, Pass::default())), "already_waiting");
    open_and_throw(&mut shop);
    for _ in 0..3 {
        shop.now += 1_040;
        shop.tick();
    }
    assert_eq!([shop.units(sizes[0]), shop.units(sizes[1])], [[1, 2, 0]; 2]);
}

#[test]
fn skipping_many_withdrawn_draw_entries_is_spread_over_several_log_entries() {
    let mut shop = shop_with(1, fixture::local_draw());
    let mut ask = |id, action| {
        let command = Command::new(customer(id), action);
        shop.memory.step(&command, Millis::new(0));
    };
    for id in 1..=300 {
        ask(id, enter(id, S, 1, Pass::default()));
    }
    shop.now = MINUTE;
    shop.tick();
    let order = Draw { randomness: Some(fixture::DRAW_SECRET), ..draw(&shop) }.shuffle().unwrap();
    let last = u128::from(order.index_at(299)) + 1;
    for id in (1..=300).filter(|id| *id != last) {
        let command = Command::new(customer(id), leave(id));
        shop.memory.step(&command, Millis::new(MINUTE));
    }
    open_and_throw(&mut shop);
    assert_eq!(draw(&shop).cursor, 128);
    while shop.tick().0 {}
    assert_eq!(row(&shop, last).status, EntryStatus::Promoted);
}

/// Rule W2 of docs/internals/rules.md.
#[test]
fn the_invariant_check_detects_a_draw_whose_counts_do_not_match_its_entries() {
    let mut shop = shop_with(1, fixture::local_draw());
    enters(&mut shop, 1, 1);
    let right = draw(&shop);
    for wrong in
        [Draw { entries: 2, ..right.clone() }, Draw { unreached: [(2, 1)].into(), ..right }]
    {
        shop.memory.put(wrong);
        let Ok(found) = invariant::check(&shop.memory);
        assert_eq!(found.iter().map(|it| it.rule).collect::<Vec<_>>(), [Rule::W2]);
    }
}

/// The model lists the entries in the drawn order, and always serves the first one for which enough
/// units are available. From feature level 3 on, units are instead held for an earlier entrant who
/// wants more than is available; `kept_places` tests that.
#[test]
fn random_draws_serve_entrants_in_the_same_order_as_a_simple_list_model() {
    let entrants = prop::collection::vec((1..=3_u32, prop::bool::weighted(0.2)), 1..14);
    let steps = prop::collection::vec((0..4_u8, 0..20_usize, 1..=3_u32), 0..14);
    let mut runner = TestRunner::new(Config { cases: 40, ..config() });
    let result = runner.run(&(0..6_u64, entrants, steps), |(units, entrants, steps)| {
        let mut shop = with_draw(Shop::at(Level::SECOND), units, fixture::local_draw());
        let mut line = Vec::new();
        for (id, (quantity, leaves)) in (1..).zip(entrants) {
            enters(&mut shop, id, quantity);
            if leaves {
                shop.done(customer(id), leave(id));
            } else {
                line.push((id, quantity));
            }
        }
        open_and_throw(&mut shop);
        let order = draw(&shop).shuffle().unwrap();
        line.sort_by_key(|(id, _)| order.place_of(u32::try_from(id - 1).unwrap()));
        let mut free = units;
        for (new, (what, pick, quantity)) in (100..).zip(steps.into_iter().chain([(9, 0, 0)])) {
            while let Some(at) = line.iter().position(|(_, wants)| u64::from(*wants) <= free) {
                let (id, wants) = line.remove(at);
                free -= u64::from(wants);
                prop_assert_eq!(row(&shop, id).status, EntryStatus::Promoted);
            }
            prop_assert_eq!(shop.units(S)[0], free);
            for (ahead, (id, _)) in (0..).zip(&line) {
                let entry = row(&shop, *id);
                let place = entry.lot.map(|lot| order.place_of(lot.index));
                let told = ahead_in_draw(&shop.memory, &draw(&shop), &entry, place, 100).unwrap();
                prop_assert!(told.at_most == ahead || (told.at_most > ahead && !told.is_exact));
            }
            let unpaid = shop.memory.orders().filter(|it| it.status == Status::PaymentPending);
            let unpaid: Vec<_> = unpaid.cloned().collect();
            match (what, unpaid.get(pick % 3)) {
                (0 | 1, Some(order)) => {
                    let cancel = Action::OrderCancel(OrderCancel { id: order.id });
                    shop.done(customer(order.customer.get()), cancel);
                    free += u64::from(order.lines[0].quantity);
                }
                (2, _) if u64::from(quantity) > free => {
                    prop_assert_eq!(enters(&mut shop, new, quantity), "done");
                    line.push((new, quantity));
                }
                (3, _) if !line.is_empty() => {
                    let (id, _) = line.remove(pick % line.len());
                    shop.done(customer(id), leave(id));
                }
                _ => {}
            }
        }
        shop.done(STAFF, close(SALE));
        prop_assert_eq!(draw(&shop).unreached_total(), 0);
        Ok(())
    });
    result.unwrap();
}
