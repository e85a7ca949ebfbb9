//! What each feature level enables.
//!
//! Code checks for a feature by name: `draft.has(...)` in a rule, and `#[since(...)]` on an
//! optional field or an operation. Below the feature's level, the previous level's rules apply.

use super::version::Level;

macro_rules! features {
    ($($level:ident: $($(#[doc = $doc:literal])* $(#[cfg($cfg:meta)])? $name:ident,)*;)*) => {
        /// A rule or a format that requires a feature level.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Feature {$($($(#[doc = $doc])* $(#[cfg($cfg)])? $name,)*)*}

        impl Feature {
            /// Returns the feature level that enables this feature.
            pub const fn level(self) -> Level {
                match self {
                    $($($(#[cfg($cfg)])? Self::$name => Level::$level,)*)*
                }
            }
        }
    };
}

features! {
    SECOND:
    /// The shop's profile, with its terms, shipping rules and tax rate.
    ShopProfile,
    /// Uploaded pictures.
    Pictures,
    /// Products have variants, a stock keeping unit, a tax rate, and flags such as `draft`.
    ProductDetails,
    /// Draws, paced waitlists, access codes, and limits per person.
    Admission,
    /// Second factors for staff.
    SecondFactors,
    /// Users change their e-mail address.
    EmailChanges,
    /// The address of an order can change, an expired order can be reinstated, and a return can be
    /// withdrawn or rejected.
    OrderCorrections,
    /// Staff retry refunds and close the reviews of payments.
    PaymentReviews,
    /// Staff send a failed mail again.
    MailResends,
    /// The test clock can be reset.
    TestClockReset,
    /// An order has a number, and records when it was paid and which units were refunded. Its timers can
    /// be turned off, and staff can hand it over, correct its shipment, and extend it by up to 14 days.
    OrderDetails,
    /// Staff refund part of an order, within the refund limit. An erasure waits while money is owed.
    PartialRefunds,
    /// A payment follows what its provider reports: each refund has a record of its own, and a slow
    /// provider extends the order instead of failing the payment.
    ProviderReports,
    /// Buyers are mailed about changes to an order, and waiting in the queue costs a mail no retries.
    OrderNotices,
    /// Events that timers and waitlists cause during a user's command are attributed to the node.
    NodeEvents,
    /// A restored shop is closed as a whole, and the command that closes it runs no timers.
    ClosedAfterRestore,
    /// Backups and the log archive are encrypted whole.
    EncryptedBackups,
    ;
    THIRD:
    /// A sale follows its product's price until it opens. Staff can correct the price of a paused sale
    /// or of one variant, change the time to pay, add a variant, and postpone a draw.
    SaleCorrections,
    /// Notices, messages, and calling off a sale.
    Mailings,
    /// A waitlist entry keeps its place when the obstacle is temporary, and an entry above the
    /// limit is served up to the limit. Buyers can lower an entry's quantity.
    KeptPlaces,
    /// In a draw, available units are held back once for an entry that wants more than is
    /// available.
    WaitingUnits,
    /// In a draw, a use of an access code stays reserved for the account that took it. A canceled
    /// order returns its use, and staff can withdraw codes.
    KeptCodeUses,
    /// Refunds scrap units that are not known to have come back, leave zero-price units in the
    /// order, and include the shipping fee when nothing is left to ship. Staff choose `restock`
    /// when they cancel.
    ExactRefunds,
    /// Buyers cannot cancel tickets that are not returnable, nor anything after `cancel_until`.
    CancellationTerms,
    /// Buyers can return part of an order, and staff can exchange variants.
    ReturnsAndExchanges,
    /// An order keeps the return window that its buyer was promised.
    KeptReturnWindow,
    /// A customer's receipt shows the seller as of the time of the order.
    KeptSeller,
    /// A shipped order without a parcel reaches a final status.
    TimersWithoutParcel,
    /// A new cluster limits purchases per mailbox, and has `line_mails`, `code_login` and
    /// `show_customers` on.
    NewClusterDefaults,
    /// A draw keeps a report from its freeze on, and staff can remove a waitlist entry.
    DrawReports,
    /// Customers sign in with a code from a mail, and need no password.
    CodeLogin,
    /// The shipping fee is taxed at the rates of the goods, a shipping rule may have its own rate,
    /// and a refund of units uses the rates of those units.
    ExactTax,
    /// Revenue is summed by time.
    Revenue,
    /// Staff reveal the customers of a page of orders at once, and the console offers the courier's file.
    OrderListReveals,
    /// A client can upload a small size of a picture.
    SmallPictures,
    /// Staff sort the variants of a product.
    VariantOrder,
    /// The profile has an introduction and payment instructions.
    ProfileTexts,
    /// Failures at payment providers are recorded, and a payment that its provider has canceled is
    /// created again.
    ProviderIncidents,
    ;
    FOURTH:
    /// The cluster stores the payment providers and the mail relay. Admins get a mail when one of
    /// them changes, or the payment instructions do.
    Connections,
    /// A new host joins with a token.
    Invitations,
    /// The cluster orders and stores its own certificate.
    Acme,
    /// A mailed code's lifetime starts when it is sent, and a new code does not invalidate earlier
    /// ones.
    LastingCodes,
        /// Call-offs, messages, refunds and erasures use each line's fulfilment state instead of
        /// the order's status, and a return is received line by line.
        LinesApart,
        /// Transfers are reminded of, and recorded when they are late or for another amount. Failed
        /// refunds are mailed about, and retried for a whole sale.
        Transfers,
        /// Exports for a courier are remembered, and an order whose label is out of date is listed.
        Labels,
        /// Transactions are stored, an order keeps its tax country, and a message can be stopped.
        Records,
        /// Buyers withdraw from the contract.
        Withdrawals,
    /// A staff command counts against a draw unless it is known to be harmless. Notices follow from what
    /// buyers were shown, and no edit ends their places.
    Acts,
    /// Orders can be paid in the seller's other shop.
    OtherShop,
    /// The profile has languages and a look, and an account can change its language.
    Storefront,
    ;
    FIFTH:
    /// Admins get a mail when an alarm is raised, and when it has ended.
    AlarmMail,
    /// The cluster stores a bucket for its backups.
    BackupBucket,
    /// A restore records whether its result is the real shop or a copy.
    RestorePurpose,
    /// The leader makes smaller sizes of every picture.
    PictureSizes,
    /// A variant can have its own pictures.
    VariantImages,
    /// The mails that a buyer's own acts cause are limited per day.
    MailCap,
    /// The shop has a list of names, each with its own certificate.
    Names,
    /// An invitation can be revoked.
    RevokedInvitations,
    /// Every report of the other shop is compared with the order here, and a mismatch opens a review. A
    /// bank transfer there holds its units, and a free order needs no link.
    ComparedStates,
    /// The bank transfers of an order add up, and staff can reverse one or waive the rest.
    Balances,
    /// A command about an order can name the version that its sender saw.
    OrderVersions,
    /// The period for a withdrawal is counted in whole days. A withdrawal can come with a mailed code or
    /// through staff, and a repeated one is not acknowledged again.
    LegalPeriods,
    /// An order that staff place for one variant counts as an act in the draws of all variants.
    WholeSaleActs,
    /// Transactions are summed by country and tax rate.
    TaxSums,
    /// Admins get a daily mail about what is waiting.
    DailyMail,
    /// Staff search recent orders by name, phone number, tracking number or reference.
    OrderSearch,
    /// Events explain every change of an order's money and total, and name the refund that they are about.
    CompleteEvents,
    /// A delivery can be reported after a timer has assumed it.
    LateDeliveries,
    /// An order can begin as a reservation, which binds its buyer only once they commit to it. The profile
    /// has a delivery time.
    Reservations,
    /// The response to a request can be stored under its idempotency key.
    StoredResponses,
    /// Buyers book a mail before a sale opens, and stay signed in until then.
    Reminders,
    /// Products are found by their SKU, and transactions by the revision that recorded them.
    IntegrationFilters,
    ;
    SIXTH:
    /// New hosts get the setting `storage.repair`, and the audit log names members that were removed
    /// for a repair.
    SelfRepair,
    /// The bucket holds the log and the claims of histories, and a shop that is behind it closes.
    BucketHistory,
    /// Timers stand still while the shop is closed, and a restore records the point that it reached.
    Reopening,
    /// The cluster records that a copy of the master key was checked.
    KeyCopy,
    /// A reservation can be a short hold, and blocking a buyer ends their reservations.
    ShortHolds,
    /// An order can be marked as being packed. Its buyer can then only request a cancellation.
    Packing,
    /// An order keeps when it became binding, and when it was shipped, delivered and readdressed. A
    /// delivery can be dated back, and an undeliverable parcel can get a new address.
    OrderTimes,
    /// A mail about an order keeps a copy of it, and waits for the earlier mails about that order.
    /// Replaced legal texts are kept.
    MailFacts,
    /// No transfer is recorded for a free order, `settlements` has the events of release 0.4.0, and a
    /// refund can stand for its surplus. Changes of country move a deposit only a few times.
    CheckedTransfers,
    /// Erasing a customer removes the references of their bank transfers.
    ErasedReferences,
    /// A sale with variants publishes the sum of their stock.
    WholeSaleStock,
    /// The profile can require a phone number in addresses.
    RequiredPhone,
    /// A payment that is under way at the deadline gets a grace period, an authorised one in the other shop
    /// keeps its units, and a buyer gets back the time that they waited for a link.
    PaymentGrace,
    /// An incident can quote the provider, a missing webhook is recorded, and Stripe can offer other
    /// methods than cards.
    ProviderSetup,
    /// A sale can be a draft, bring in new units and have its own first day of shipping. It keeps the
    /// warnings about it from when it was created.
    NextDrop,
    /// Entrants who were not drawn, buyers who join a waitlist and holders of a reminder get more news.
    LineNews,
    /// The profile says where to pick up items that are not shipped.
    PickUp,
    /// After a sale is extended, all of its unpaid orders are updated, not only the first ones.
    ExtensionWalks,
    ;
    SEVENTH:
    /// The log in the bucket says who wrote it, so only one of two clones carries on. A copy for a
    /// rehearsal has an id of its own there.
    BucketFencing,
    /// A reopening keeps its progress in the log, and records each refund before it is made.
    ReopeningProgress,
    /// The wait for a payment link to close counts from the first attempt to close it.
    LinkCloseWait,
    /// A buyer cannot cancel an order that is being packed, and an export marks exactly its orders.
    ExactPacking,
    /// A change of an account ends its links, codes and mails, and a new API key is mailed about.
    AccountEndings,
    /// Free texts about a buyer are sealed under their key, and erasing the buyer clears the earlier ones.
    SealedTexts,
    /// A known device has its own allowance of sign-in codes and tries.
    DeviceCodes,
    /// The mailbox of a blocked account cannot order, and that of a lost account counts at once.
    BlockedMailboxes,
    /// After three turns in a line that ended unpaid, further turns are short and silent.
    UnpaidTurns,
    /// A lost order that was entered for the wrong buyer leaves them their place in line.
    ReenteredPlaces,
    /// The lines of a bank statement can be recorded, each at most once.
    Statements,
    /// An order has a private note for staff, counts its packing slips, and is flagged if it is postponed
    /// while it is being packed.
    OrderDesk,
    /// A payment keeps all its disputes, and knows which are inquiries. A buyer who returns before paying has
    /// used no attempt.
    WalletTerms,
    /// A buyer can ask to hear of a product's next sale, and a new sale is warned about if it forgets a pre-order.
    NextDropRequests,
    /// Reinstating and exchanging can take units from another sale of the product.
    OtherSaleUnits,
    /// A sale can have its own pick-up instructions, and an order keeps those that its buyer saw.
    KeptPickUps,
    /// A new first day of shipping is told to a waitlist in the same mail as the other terms of that edit.
    JoinedNotices,
    /// A new sale can price single variants, and a discarded draft also takes back units that it got later.
    RepeatedDrops,
    /// A refund can stand for a surplus from before level 6, and a picture that release 0.5.0 found too large
    /// gets its sizes.
    Level5Remainders,
    ;
    KNOWN:
    /// Staff can add a note to an order. Only in the `next` build, which simulates a later release.
    #[cfg(feature = "next")]
    OrderNotes,
    ;
}

impl Feature {
    /// Returns this feature's level if `is_used`, otherwise the first level.
    pub(crate) const fn level_if(self, is_used: bool) -> Level {
        if is_used { self.level() } else { Level::FIRST }
    }
}

impl Level {
    /// Returns whether this level enables the feature.
    pub const fn has(self, feature: Feature) -> bool {
        self.0 >= feature.level().0
    }
}
