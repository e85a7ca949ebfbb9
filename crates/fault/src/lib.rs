//! Fault injection inside a node: seeded bugs, failpoints, clock skew and disk errors.
//!
//! The product's crates call this one to learn whether a bug is armed, whether to stop at a
//! failpoint, how far the clock is off, and whether a disk call fails. In a plain build these
//! [`hooks`] do nothing. A fault build keeps the settings in this process, changes them over a Unix
//! socket, and starts with the bugs that `FIRSTCOME_FAULT_BUG` names. This crate is below all
//! others, so that each can call it. `README.md` beside it documents the requests.

mod armed;
mod hooks;

pub use armed::{clock_from, disk_call, seed, shuffle};
pub use hooks::{
    armed, clock_offset_ms, install, install_for_prove, is_installed, listen, on_trigger, reach,
    start, wall_ms,
};

/// Declares an enum whose variants have names, for the environment and the control socket.
macro_rules! named {
    ($(#[$about:meta])* $name:ident { $($(#[$doc:meta])* $variant:ident = $text:literal,)* }) => {
        $(#[$about])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum $name { $($(#[$doc])* $variant,)* }

        impl $name {
            /// Every variant, with its name.
            pub const ALL: &'static [(&'static str, Self)] = &[$(($text, Self::$variant),)*];

            /// Parses a variant's name. The error lists the valid names.
            pub fn named(text: &str) -> Result<Self, String> {
                let found = Self::ALL.iter().find(|(name, _)| *name == text);
                found.map(|(_, found)| *found).ok_or_else(|| {
                    let names: Vec<&str> = Self::ALL.iter().map(|(name, _)| *name).collect();
                    format!("{text:?} is none of: {}", names.join(", "))
                })
            }

            /// Returns the variant's name, as `named` accepts it.
            pub fn name(self) -> &'static str {
                let found = Self::ALL.iter().find(|(_, other)| *other == self);
                found.map_or("", |(name, _)| name)
            }
        }
    };
}

named! {
    /// A seeded bug: something that the tests must notice once it is armed.
    Bug {
        /// An order takes one unit more than there is.
        OversellOffByOne = "oversell_off_by_one",
        /// An order that expires does not give its units back.
        ExpiryLosesUnit = "expiry_loses_unit",
        /// A canceled order keeps its timer, and releases its units again when that is due.
        CancelAndExpireBothRelease = "cancel_and_expire_both_release",
        /// Money for an expired order makes it a paid one.
        LateCaptureRevivesOrder = "late_capture_revives_order",
        /// The customer's limit is checked before the receipt of a retry is looked up.
        LimitBeforeReceipt = "limit_before_receipt",
        /// No outcome is remembered.
        NoReceipt = "no_receipt",
        /// An idempotency key returns its stored outcome even for a different request.
        ReceiptIgnoresBody = "receipt_ignores_body",
        /// The way from a key to its receipt does not travel with a snapshot.
        ReceiptNotInSnapshot = "receipt_not_in_snapshot",
        /// Money that arrives for an ended order is not refunded.
        RefundForgotten = "refund_forgotten",
        /// The leader's stamp counts as it is, even behind the last one.
        StampGoesBack = "stamp_goes_back",
        /// Each node ends orders by its own clock.
        ExpireByLocalTime = "expire_by_local_time",
        /// Each node applies entries at its own time.
        ApplyReadsWallClock = "apply_reads_wall_clock",
        /// Rows that are due come in an order that differs from node to node.
        UnorderedIteration = "unordered_iteration",
        /// A command is decided although more is due on what it names.
        BacklogDecides = "backlog_decides",
        /// Entries are acknowledged before they are synced.
        AckBeforeFsync = "ack_before_fsync",
        /// A vote is acknowledged before it is synced.
        VoteNotSynced = "vote_not_synced",
        /// Conflicting log entries from an old leader are not truncated.
        TruncateSkipped = "truncate_skipped",
        /// A checkpoint writes its rows and its applied index in separate transactions.
        AppliedIndexInSecondTransaction = "applied_index_in_second_transaction",
        /// A checkpoint does not wait for the log.
        CheckpointAheadOfLog = "checkpoint_ahead_of_log",
        /// A received state gets its name, but the directory is not synced. The index file skips
        /// its directory sync too, which would otherwise hide the bug.
        RenameWithoutDirSync = "rename_without_dir_sync",
        /// The log forgets entries that no checkpoint has.
        PurgeTooFar = "purge_too_far",
        /// A snapshot's metadata claims a later log index than its rows reflect.
        SnapshotMetaAhead = "snapshot_meta_ahead",
        /// A failed commit counts as one that worked.
        IoErrorIgnored = "io_error_ignored",
        /// A follower reads what it has, without asking how far "now" is.
        StaleFollowerRead = "stale_follower_read",
        /// A leader reads what it has for as long as it believes to lead.
        LeaseReadAfterPause = "lease_read_after_pause",
        /// An early refusal may be based on arbitrarily stale state.
        EarlyRefusalTooOld = "early_refusal_too_old",
        /// A command whose outcome is unknown is reported as not executed.
        MaybeReportedAsNo = "maybe_reported_as_no",
        /// A command without a key is proposed again after its answer was lost.
        BlindRetryWithoutKey = "blind_retry_without_key",
        /// The idempotency key is dropped when a command is forwarded to the leader.
        ForwardDropsKey = "forward_drops_key",
        /// A node that lost its disk rejoins under its old id.
        WipedNodeKeepsId = "wiped_node_keeps_id",
        /// A peer that cannot be reached counts as one that has the entries.
        CommitWithoutQuorum = "commit_without_quorum",
        /// A logout is remembered by the node that answered it, and by no other.
        RevocationOnOneNode = "revocation_on_one_node",
        /// A closed session stays in the cache of signed-in buyers.
        ClosedSessionStaysCached = "closed_session_stays_cached",
        /// A second renewal within the grace period counts as reuse.
        GraceForgotten = "grace_forgotten",
        /// Each node counts the wrong tries of a code that were typed at it.
        TriesPerNode = "tries_per_node",
        /// A sign-up counts if its address was free and proven when its node looked.
        EmailCheckedOutsideLog = "email_checked_outside_log",
        /// A new password leaves the epoch of its user as it was.
        ResetKeepsEpoch = "reset_keeps_epoch",
        /// A sealed value can be opened as somebody else's.
        SealWithoutOwner = "seal_without_owner",
        /// A capture that is reported a second time counts as another one.
        SettleTwice = "settle_twice",
        /// The buyer is charged although the order has ended.
        FenceIgnored = "fence_ignored",
        /// A provider gets another key each time it is asked the same.
        NewKeyOnRetry = "new_key_on_retry",
        /// A provider is called before the log has recorded that the call begins.
        DeposedLeaderActs = "deposed_leader_acts",
        /// The last in line is served first.
        WaiterOvertaken = "waiter_overtaken",
        /// Whoever waits gets units, whatever became of them since they joined.
        PromotionUnchecked = "promotion_unchecked",
        /// An order is announced before it is decided.
        EventBeforeOrder = "event_before_order",
        /// The timers of an order all run from the time at which it was placed.
        TimerFromCreation = "timer_from_creation",
        /// A partial refund gives back all the money that is left.
        PartialRefundSendsRest = "partial_refund_sends_rest",
        /// Units that are refunded from an order that goes on stay sold.
        RefundedUnitsStaySold = "refunded_units_stay_sold",
        /// A call-off leaves a ticket alone if a parcel of the same order has left.
        CallOffSkipsShippedOrders = "call_off_skips_shipped_orders",
        /// A customer's limit counts for each variant of a sale, not for the whole sale.
        LimitPerVariant = "limit_per_variant",
        /// Units that staff take out of a draw before its opening are no act.
        WithdrawnUnitsOverlooked = "withdrawn_units_overlooked",
        /// People in line get no notice when their variant becomes another.
        ItemChangedInSilence = "item_changed_in_silence",
        /// People in line get no notice of a new limit.
        LimitChangedInSilence = "limit_changed_in_silence",
        /// The freeze leaves the last entry out of the list of a draw.
        DrawDropsEntry = "draw_drops_entry",
        /// An entry that comes after the freeze is added to the list.
        DrawTakesLateEntry = "draw_takes_late_entry",
        /// An entry that comes after the draw has it thrown again, with other randomness.
        DrawThrownAgain = "draw_thrown_again",
        /// The outcome of a draw says that a winner whom staff removed did not pay.
        RemovedWinnerUnpaid = "removed_winner_unpaid",
        /// A sign-in code is not used up by its login.
        SignInCodeReused = "sign_in_code_reused",
        /// A payment in the other shop pays for its order, whatever its total.
        OtherTotalPays = "other_total_pays",
        /// A page of a database is verified only at its first read after a start.
        PageVerifiedOnce = "page_verified_once",
        /// The daily scrub reports success without reading anything.
        ScrubReadsNothing = "scrub_reads_nothing",
        /// A node goes on writing to files that were deleted, replaced or cut short.
        LostFileUnnoticed = "lost_file_unnoticed",
        /// A snapshot or a backup is completed although its rows do not match the state hash.
        SnapshotSentUnchecked = "snapshot_sent_unchecked",
        /// A damaged snapshot is handed to Raft, which stops its receiver.
        SnapshotTakenUnchecked = "snapshot_taken_unchecked",
        /// A node ignores that its peers remember a later term or checkpoint of it.
        RollbackUnnoticed = "rollback_unnoticed",
        /// A follower ignores that it lacks entries that it has acknowledged.
        LostEntriesUnnoticed = "lost_entries_unnoticed",
        /// A node follows a leader whose log conflicts with its own committed entries.
        ConflictUnnoticed = "conflict_unnoticed",
        /// A node that is alone opens although one of its backups is ahead of its log.
        LaterBackupIgnored = "later_backup_ignored",
        /// An assertion in the rules fails for an order of exactly seven units.
        RuleAssertionFails = "rule_assertion_fails",
        /// A leader gives way to a voter that has no majority without it, and stays out of elections.
        GivesWayToNobody = "gives_way_to_nobody",
        /// A leader stays although it cannot reach a part of a healthy majority.
        StrandedVoterIgnored = "stranded_voter_ignored",
        /// An empty node counts a founder that does not answer as empty.
        SilentFounderIsEmpty = "silent_founder_is_empty",
        /// Empty founders form a shop although a member of another one calls them.
        SurvivorsCallIgnored = "survivors_call_ignored",
        /// Calls to the outside world do not wait for the bucket.
        CallBeforeUpload = "call_before_upload",
        /// A host sells on although another history has claimed the bucket.
        LaterClaimIgnored = "later_claim_ignored",
        /// A leader uploads without claiming to be the only writer.
        WriterUnfenced = "writer_unfenced",
        /// A restore reads the log files of a writer that was fenced.
        FencedFilesRead = "fenced_files_read",
        /// A copy for a rehearsal stores its objects under the real shop's id.
        CopyUsesRealId = "copy_uses_real_id",
        /// A shop may switch to a bucket whose contents conflict with its data, which then closes the shop.
        ClosingBucketAccepted = "closing_bucket_accepted",
        /// A list of the bucket ends at its first empty page.
        EmptyPageEndsList = "empty_page_ends_list",
        /// A reopening refunds although the bucket could not be read.
        UnreadBucketIsEmpty = "unread_bucket_is_empty",
        /// A reopening calls the provider before it records the refund.
        RefundBeforeRecord = "refund_before_record",
        /// A refused reopening leaves its claim in the bucket.
        ClaimNotRetracted = "claim_not_retracted",
        /// A shop that has reopened without its bucket never compares itself with it.
        ComparisonForgotten = "comparison_forgotten",
        /// An order ends and frees its units while our own backlog delays closing its payment link.
        BacklogFreesUnits = "backlog_frees_units",
    }
}

named! {
    /// A place in the product where a fault build may stop, or wait.
    Point {
        /// The log thread has taken a batch and not written it.
        LogAppendBefore = "log_append_before",
        /// The batch is durable, but has not been acknowledged yet.
        LogAppendAfter = "log_append_after",
        /// Just before the flush callbacks of the batch run.
        FlushCallback = "flush_callback",
        /// Committed entries are about to be applied.
        ApplyCommitBefore = "apply_commit_before",
        /// The committed entries are applied, but no response has been sent yet.
        ApplyCommitAfter = "apply_commit_after",
        /// The rows of a checkpoint are frozen, the log is durable, nothing is written.
        CheckpointBefore = "checkpoint_before",
        /// The checkpoint is durable, and not in use yet.
        CheckpointAfter = "checkpoint_after",
        /// A received snapshot is whole, under its temporary name.
        SnapshotRenameBefore = "snapshot_rename_before",
        /// The snapshot is renamed, but the rename is not durable yet.
        SnapshotRenameAfter = "snapshot_rename_after",
        /// A new membership is about to be applied.
        MembershipSaveBefore = "membership_save_before",
        /// The new membership has just been applied.
        MembershipSaveAfter = "membership_save_after",
        /// The log allows a call to a payment provider; nobody has made it.
        PaymentCallBefore = "payment_call_before",
        /// The provider has answered; nobody has proposed what it said.
        PaymentCallAfter = "payment_call_after",
        /// A repair has made one more change durable.
        RepairStep = "repair_step",
    }
}

named! {
    /// What kind of file a disk call is about.
    File {
        /// The Raft log.
        Log = "log",
        /// The rows, and a snapshot that is to become them.
        State = "state",
        /// Identity, markers and names.
        Other = "other",
    }
}

named! {
    /// What the node can be asked to do.
    Trigger {
        /// Stand for election now.
        Elect = "elect",
        /// Make a checkpoint, move the snapshot mark and purge.
        Snapshot = "snapshot",
    }
}
