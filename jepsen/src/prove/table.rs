//! The table of seeded bugs, and the test or checker that must catch each.
//!
//! A row of L1 or L2 names one test, which must fail with the bug armed. A row of L3 or L4 names
//! the checker that must say false, in the simulation or on real nodes. A bug may have rows on
//! several layers; the lowest one that can notice it is the cheapest. Two rows test the checkers
//! and not the product: [`CANARY`] and [`SILENT_NEMESIS`].

use crate::drive::bucket::Nemesis;

/// Where a bug is noticed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum Layer {
    /// L1: the rules alone, in memory.
    L1,
    /// L2: storage, on a disk that crashes or is damaged.
    L2,
    /// L3: a whole cluster in one process, in virtual time.
    L3,
    /// L4: real processes.
    L4,
}

impl Layer {
    /// The name in tables.
    pub const fn name(self) -> &'static str {
        match self {
            Self::L1 => "L1",
            Self::L2 => "L2",
            Self::L3 => "L3",
            Self::L4 => "L4",
        }
    }
}

/// What must notice the bug.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Catcher {
    /// A test of a package, by its folder, its target and its name.
    Test {
        /// Folder of the package.
        package: &'static str,
        /// Test target, or library for unit tests.
        target: &'static str,
        /// Full name.
        name: &'static str,
    },
    /// A check of the simulation, or several separated by " or ".
    Simulation(&'static str),
    /// Every checker, on the invalid histories recorded for it.
    Recorded,
    /// Workload, nemesis and checker on real nodes.
    Live {
        /// What clients do.
        workload: &'static str,
        /// Which faults are injected.
        nemesis: &'static str,
        /// Which checker must say false.
        checker: &'static str,
    },
    /// A run with a bucket, and the checker that must say false.
    Bucket(Nemesis, &'static str),
}

impl Catcher {
    /// The name in tables.
    pub fn name(&self) -> String {
        match self {
            Self::Test { name, .. } => (*name).to_owned(),
            Self::Simulation(check) => format!("simulation: {check}"),
            Self::Recorded => "every checker, on its invalid histories".to_owned(),
            Self::Live { workload, nemesis, checker } => {
                format!("{workload} x {nemesis}: {checker}")
            }
            Self::Bucket(nemesis, checker) => format!("bucket x {}: {checker}", nemesis.name()),
        }
    }
}

/// One bug on one layer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Row {
    /// The name for `FIRSTCOME_FAULT_BUG`.
    pub bug: &'static str,
    /// The layer.
    pub layer: Layer,
    /// What must notice it.
    pub catcher: Catcher,
}

const fn rule(bug: &'static str, name: &'static str) -> Row {
    let catcher = Catcher::Test { package: "crates/domain", target: "rules", name };
    Row { bug, layer: Layer::L1, catcher }
}

const fn disk(bug: &'static str, name: &'static str) -> Row {
    let catcher = Catcher::Test { package: "storage", target: "storage", name };
    Row { bug, layer: Layer::L2, catcher }
}

const fn nodes(bug: &'static str, target: &'static str, name: &'static str) -> Row {
    Row { bug, layer: Layer::L2, catcher: Catcher::Test { package: "raft", target, name } }
}

const fn secrets(bug: &'static str, name: &'static str) -> Row {
    let catcher = Catcher::Test { package: "crates/secrets", target: "firstcome_secrets", name };
    Row { bug, layer: Layer::L1, catcher }
}

const fn services(bug: &'static str, name: &'static str) -> Row {
    let catcher = Catcher::Test { package: "crates/services", target: "firstcome_services", name };
    Row { bug, layer: Layer::L1, catcher }
}

const fn simulated(bug: &'static str, check: &'static str) -> Row {
    Row { bug, layer: Layer::L3, catcher: Catcher::Simulation(check) }
}

const fn live(
    bug: &'static str,
    workload: &'static str,
    nemesis: &'static str,
    checker: &'static str,
) -> Row {
    Row { bug, layer: Layer::L4, catcher: Catcher::Live { workload, nemesis, checker } }
}

const fn bucket(bug: &'static str, nemesis: Nemesis, checker: &'static str) -> Row {
    Row { bug, layer: Layer::L4, catcher: Catcher::Bucket(nemesis, checker) }
}

/// The pseudo-bug that stands for the recorded invalid histories, which the checkers must reject.
pub const CANARY: &str = "canary";
/// A nemesis that claims faults and injects none.
pub const SILENT_NEMESIS: &str = "silent_nemesis";

const MODEL: &str = "properties::decisions_on_random_commands_agree_with_a_naive_model";
const SAME_ROWS: &str =
    "properties::replaying_the_same_commands_gives_the_same_decisions_and_state";
const FIRST_OUTCOME: &str =
    "properties::a_command_repeated_with_the_same_idempotency_key_gets_the_first_outcome";
const ALL_INVARIANTS: &str = "properties::invariants_hold_after_every_command";
const SELL_OUT: &str =
    "properties::after_any_command_sequence_every_available_unit_can_still_be_bought";
const MONEY_MODEL: &str =
    "properties::refunds_and_stock_under_random_order_corrections_agree_with_a_naive_model";
const TIME: &str = "properties::log_time_never_goes_back";
const CRASH: &str =
    "crash::a_crash_at_any_point_recovers_to_a_consistent_state_with_all_acknowledged_writes";
const FAILING: &str = "crash::a_disk_error_at_any_io_call_never_loses_an_acknowledged_write";
const BARRIER: &str =
    "crash::a_checkpoint_never_contains_entries_that_are_not_yet_durable_in_the_log";
const REPLAY: &str =
    "apply::replaying_the_log_after_a_restart_gives_the_same_state_hash_as_before_the_restart";

/// All rows.
pub const ROWS: &[Row] = &[
    rule("oversell_off_by_one", MODEL),
    live("oversell_off_by_one", "flash_sale", "kill", "oversell"),
    rule("expiry_loses_unit", SELL_OUT),
    live("expiry_loses_unit", "conservation", "clock", "undersell"),
    rule("cancel_and_expire_both_release", ALL_INVARIANTS),
    rule("late_capture_revives_order", MODEL),
    live("late_capture_revives_order", "deadline", "clock", "witness"),
    rule("limit_before_receipt", FIRST_OUTCOME),
    live("limit_before_receipt", "orders_once", "kill", "once"),
    rule("no_receipt", FIRST_OUTCOME),
    live("no_receipt", "orders_once", "kill", "once"),
    rule("receipt_ignores_body", MODEL),
    live("receipt_ignores_body", "orders_once", "kill", "once"),
    disk(
        "receipt_not_in_snapshot",
        "snapshot::idempotency_keys_are_still_recognized_after_a_snapshot_install",
    ),
    simulated("receipt_not_in_snapshot", "rows or once or hash"),
    rule("refund_forgotten", ALL_INVARIANTS),
    rule("stamp_goes_back", TIME),
    simulated("stamp_goes_back", "clock"),
    simulated("expire_by_local_time", "hash or clock"),
    disk("apply_reads_wall_clock", REPLAY),
    simulated("apply_reads_wall_clock", "hash"),
    rule("unordered_iteration", SAME_ROWS),
    disk("unordered_iteration", REPLAY),
    simulated("unordered_iteration", "hash"),
    disk("ack_before_fsync", CRASH),
    live("ack_before_fsync", "orders_once", "power", "once"),
    disk("vote_not_synced", CRASH),
    simulated("vote_not_synced", "monotonic vote"),
    Row {
        bug: "truncate_skipped",
        layer: Layer::L2,
        catcher: Catcher::Test {
            package: "raft",
            target: "firstcome_raft",
            name: "store::suite::openraft_storage_suite_passes_on_real_files",
        },
    },
    disk("applied_index_in_second_transaction", CRASH),
    disk("checkpoint_ahead_of_log", BARRIER),
    disk("rename_without_dir_sync", CRASH),
    live("rename_without_dir_sync", "orders_once", "power", "recovery"),
    disk("purge_too_far", CRASH),
    simulated("purge_too_far", "rows or restart"),
    simulated("snapshot_meta_ahead", "hash"),
    disk("io_error_ignored", FAILING),
    live("io_error_ignored", "orders_once", "disk", "recovery"),
    simulated("stale_follower_read", "witness"),
    live("stale_follower_read", "register", "partition", "witness"),
    live("lease_read_after_pause", "register", "pause", "witness"),
    live("early_refusal_too_old", "flash_sale", "partition", "witness"),
    simulated("maybe_reported_as_no", "once or witness"),
    live("maybe_reported_as_no", "orders_once", "kill", "once"),
    live("blind_retry_without_key", "register", "kill", "once"),
    live("forward_drops_key", "orders_once", "kill", "once"),
    simulated("wiped_node_keeps_id", "membership"),
    simulated("commit_without_quorum", "decided on a quorum"),
    live("revocation_on_one_node", "accounts", "kill", "revocation"),
    live("closed_session_stays_cached", "accounts", "kill", "revocation"),
    rule("grace_forgotten", "users::concurrent_refreshes_with_one_token_get_the_same_new_token"),
    live("grace_forgotten", "accounts", "kill", "renewal"),
    rule(
        "tries_per_node",
        "users::an_email_code_expires_when_used_or_after_ten_minutes_or_after_five_wrong_tries",
    ),
    live("tries_per_node", "accounts", "kill", "tries"),
    rule(
        "email_checked_outside_log",
        "users::sign_up_is_refused_until_the_email_address_is_verified_with_a_code",
    ),
    live("email_checked_outside_log", "accounts", "kill", "one_account"),
    rule(
        "reset_keeps_epoch",
        "users::a_password_reset_requires_a_valid_link_and_ends_every_session",
    ),
    live("reset_keeps_epoch", "accounts", "kill", "revocation"),
    live("sign_in_code_reused", "accounts", "kill", "sign_in_code"),
    secrets("seal_without_owner", "seal::tests::a_data_key_cannot_be_unwrapped_for_another_user"),
    rule(
        "backlog_decides",
        "domain_rules::an_order_that_must_first_expire_many_overdue_orders_is_refused_but_succeeds_on_retry",
    ),
    rule("settle_twice", "pitfalls::a_repeated_payment_report_from_a_provider_changes_nothing"),
    rule("fence_ignored", "payments::a_payment_cannot_begin_after_the_payment_deadline"),
    services(
        "new_key_on_retry",
        "payment::worker::tests::asking_the_provider_again_about_a_paid_order_does_not_charge_twice",
    ),
    services(
        "deposed_leader_acts",
        "payment::worker::tests::a_deposed_leader_does_not_call_the_provider",
    ),
    rule(
        "waiter_overtaken",
        "waitlist::the_customer_who_joined_the_waitlist_first_is_served_first",
    ),
    rule(
        "promotion_unchecked",
        "waitlist::a_waitlisted_buyers_eligibility_is_checked_again_when_their_turn_comes",
    ),
    rule(
        "event_before_order",
        "pitfalls::an_order_row_is_written_before_its_event_in_the_same_transaction",
    ),
    rule(
        "timer_from_creation",
        "pitfalls::after_a_long_outage_timers_still_move_an_order_through_each_status_in_turn",
    ),
    rule("partial_refund_sends_rest", MONEY_MODEL),
    live("partial_refund_sends_rest", "payments", "kill", "refunds"),
    rule("refunded_units_stay_sold", MONEY_MODEL),
    live("refunded_units_stay_sold", "payments", "kill", "refunds"),
    rule(
        "call_off_skips_shipped_orders",
        "records::calling_off_a_sale_accounts_for_every_paid_order_and_notifies_its_buyer",
    ),
    rule(
        "withdrawn_units_overlooked",
        "draw_report_histories::the_draw_report_matches_an_independent_recount_in_random_histories",
    ),
    rule(
        "item_changed_in_silence",
        "changed_drop::affected_buyers_are_notified_of_every_staff_change_to_a_drop",
    ),
    rule(
        "other_total_pays",
        "other_shop_edits::an_order_paid_in_the_external_shop_ends_up_sold_or_flagged_for_staff_review",
    ),
    rule(
        "limit_changed_in_silence",
        "properties::a_buyer_is_notified_of_every_change_that_affects_them",
    ),
    rule(
        "limit_per_variant",
        "variants::the_purchase_limit_holds_across_all_variants_of_a_sale_in_random_histories",
    ),
    live("limit_per_variant", "variants", "kill", "limit"),
    live("draw_drops_entry", "draw", "kill", "draw"),
    live("draw_takes_late_entry", "draw", "kill", "draw"),
    live("draw_thrown_again", "draw", "kill", "draw"),
    live("removed_winner_unpaid", "draw", "kill", "draw"),
    disk(
        "page_verified_once",
        "damage::a_page_corrupted_on_disk_after_a_successful_read_fails_the_next_read",
    ),
    disk("scrub_reads_nothing", "damage::a_scrub_finds_damage_in_data_that_is_never_read"),
    disk(
        "lost_file_unnoticed",
        "damage::deleting_or_replacing_the_log_or_state_file_of_a_running_store_is_detected",
    ),
    disk(
        "snapshot_sent_unchecked",
        "damage::a_snapshot_fails_if_its_rows_do_not_match_the_state_hash",
    ),
    disk("rule_assertion_fails", "damage::orders_of_one_to_ten_units_are_all_applied"),
    nodes(
        "snapshot_taken_unchecked",
        "firstcome_raft",
        "network::tests::a_damaged_snapshot_is_discarded",
    ),
    nodes(
        "rollback_unnoticed",
        "raft",
        "forgetting::a_node_whose_disk_was_rolled_back_does_not_vote",
    ),
    nodes(
        "lost_entries_unnoticed",
        "raft",
        "forgetting::a_follower_that_lost_acknowledged_entries_stops",
    ),
    nodes(
        "conflict_unnoticed",
        "raft",
        "forgetting::a_node_with_committed_entries_that_the_others_lost_keeps_its_data_and_does_not_rejoin",
    ),
    nodes(
        "later_backup_ignored",
        "raft",
        "forgetting::a_single_node_restarted_with_data_older_than_its_backup_refuses_orders",
    ),
    nodes(
        "silent_founder_is_empty",
        "raft",
        "forming::empty_founding_nodes_do_not_form_a_new_cluster_while_another_founder_is_unreachable",
    ),
    nodes(
        "survivors_call_ignored",
        "raft",
        "forming::three_wiped_founders_do_not_form_a_new_cluster_while_two_later_members_survive",
    ),
    simulated("gives_way_to_nobody", "liveness"),
    live("gives_way_to_nobody", "flash_sale", "bare_majority", "availability"),
    nodes(
        "stranded_voter_ignored",
        "raft",
        "network::if_the_leader_is_cut_off_from_one_follower_leadership_moves_to_the_node_that_reaches_both",
    ),
    simulated("stranded_voter_ignored", "liveness"),
    bucket("call_before_upload", Nemesis::LoseAll, "not_lost"),
    bucket("later_claim_ignored", Nemesis::OldHost, "paid_once"),
    bucket("writer_unfenced", Nemesis::Clone, "paid_once"),
    bucket("copy_uses_real_id", Nemesis::Staging, "stays_open"),
    bucket("closing_bucket_accepted", Nemesis::Staging, "stays_open"),
    bucket("unread_bucket_is_empty", Nemesis::OlderBackup, "kept"),
    bucket("comparison_forgotten", Nemesis::BlindReopening, "not_lost"),
    bucket("claim_not_retracted", Nemesis::RefusedReopening, "stays_open"),
    bucket("refund_before_record", Nemesis::Interrupted, "same_ending"),
    services(
        "empty_page_ends_list",
        "backup::bucket::tests::a_bucket_listing_continues_past_an_empty_page",
    ),
    Row {
        bug: "fenced_files_read",
        layer: Layer::L2,
        catcher: Catcher::Test {
            package: "storage",
            target: "firstcome_storage",
            name: "recovery::log_archive::tests::if_two_writers_archived_overlapping_revisions_the_later_writers_entries_are_read",
        },
    },
    rule(
        "backlog_frees_units",
        "link_closing::the_timeout_for_closing_a_payment_link_starts_at_the_first_attempt_not_when_queued",
    ),
    Row { bug: CANARY, layer: Layer::L4, catcher: Catcher::Recorded },
    live(SILENT_NEMESIS, "flash_sale", "kill", "coverage"),
];

/// Planned rows that cannot be proved: bug, layer and the reason.
pub const NOT_PROVED: &[(&str, Layer, &str)] = &[(
    "checkpoint_ahead_of_log",
    Layer::L3,
    "openraft brings a log that is behind its rows into line, unless its tail contradicts them; \
         no seed of 100 met that",
)];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    /// `ROWS` repeats the bug names of the fault crate, because this crate must not depend on the
    /// code that it tests. This test keeps the two lists in sync.
    #[test]
    fn the_bug_table_lists_exactly_the_seeded_bugs_of_the_fault_crate() {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/fault/src/lib.rs");
        let source = std::fs::read_to_string(source).unwrap();
        let bugs = source.split("    Bug {").nth(1).unwrap().split("\n    }").next().unwrap();
        let names = bugs.lines().filter_map(|line| line.split_once(" = \"")?.1.split('"').next());
        let seeded: BTreeSet<&str> = names.collect();
        let of_judges = |bug: &&str| [CANARY, SILENT_NEMESIS].contains(bug);
        let rows = ROWS.iter().map(|row| row.bug);
        let rows: BTreeSet<&str> = rows.filter(|bug| !of_judges(bug)).collect();
        assert_eq!(seeded, rows);
        assert!(seeded.len() >= 30, "{seeded:?}");
        for (bug, layer, _) in NOT_PROVED {
            assert!(!ROWS.iter().any(|row| row.bug == *bug && row.layer == *layer), "{bug}");
        }
    }
}
