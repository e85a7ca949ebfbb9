//! The shop and the console in chromium, on three nodes of the fault build. Each test runs the
//! script that it names.

#[path = "../support/mod.rs"]
mod support;

use std::path::Path;
use std::sync::{PoisonError, RwLock};

use crate::support::beacon::{Beacon, Relay};
use crate::support::process::{OWN, code, program, stderr, stdout};

/// What `run.sh` ends with if chromium, npm or a package is missing.
const UNAVAILABLE: i32 = 69;

/// Scripts share the machine, except one whose pages must keep up with a draw in real time.
static MACHINE: RwLock<()> = RwLock::new(());

#[test]
fn buyers_and_staff_complete_a_sale_although_the_leader_dies() {
    run("main");
}

#[test]
fn a_paid_pre_order_can_be_shipped_after_60_days_and_then_partly_refunded() {
    run("preorder");
}

#[test]
fn a_buyer_enters_a_draw_is_offered_a_purchase_and_verifies_the_draw() {
    run("draw");
}

#[test]
fn the_draw_verification_page_shows_whether_the_shop_changed_the_entrant_list_or_intervened() {
    let _alone = MACHINE.write().unwrap_or_else(PoisonError::into_inner);
    let beacon = Beacon::new();
    run_with("outcome", &beacon.arguments(&[beacon.relay(Relay::Honest)]));
}

#[test]
fn a_new_buyer_pays_in_few_steps_in_a_shop_with_realistic_images_and_long_names() {
    run("storefront");
}

#[test]
fn checkout_copes_with_the_back_button_and_with_browsers_that_block_storage_or_cookies() {
    run("detours");
}

#[test]
fn buyers_pages_show_the_changes_that_staff_make_to_a_sale() {
    run("plans");
}

#[test]
fn a_buyer_on_a_phone_pays_by_bank_transfer_and_withdraws_from_the_contract() {
    run("withdrawal");
}

#[test]
fn staff_can_process_bank_transfers_and_packing_slips_on_the_order_pages() {
    run("desk");
}

#[test]
fn staff_need_only_ten_actions_to_mark_500_orders_as_paid_and_shipped() {
    run("days-work");
}

#[test]
fn a_batch_of_five_thousand_orders_shows_its_progress_and_finishes_after_the_leader_is_killed() {
    run("large-batch");
}

#[test]
fn a_buyer_on_a_phone_places_an_order_and_pays_at_the_checkout_of_an_external_shop() {
    run("other-shop");
}

#[test]
fn checkout_handles_a_redirect_payment_whether_or_not_the_buyer_comes_back_in_time() {
    run("wallet");
}

#[test]
fn a_german_only_shop_shows_german_pages_from_entering_a_draw_to_withdrawing_from_the_order() {
    run("brand");
}

#[test]
fn staff_create_a_sale_with_three_colour_variants_in_one_form_and_a_buyer_orders_from_it() {
    run("whole-drop");
}

#[test]
fn pages_and_mails_about_earlier_orders_stay_correct_after_later_sales_and_product_changes() {
    run("three-weeks");
}

#[test]
fn the_manuals_front_end_example_works_with_the_typescript_client_while_the_leader_dies() {
    run("front-end");
}

fn run(name: &str) {
    let _shared = MACHINE.read().unwrap_or_else(PoisonError::into_inner);
    run_with(name, &[]);
}

fn run_with(name: &str, more: &[String]) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/browser/run.sh");
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let ran =
        program(script, kept, &[name, OWN, "screenshots"]).args(more).output().expect("it starts");
    let printed = stdout(&ran) + &stderr(&ran);
    assert_ne!(code(&ran), UNAVAILABLE, "install chromium, nodejs and npm: {printed}");
    assert_eq!(code(&ran), 0, "{printed}");
}
