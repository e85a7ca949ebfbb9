//! What each feature level enables.
//!
//! Code checks for a feature by name: `draft.has(...)` in a rule, and `#[since(...)]` on an
//! optional field or an operation. Below the feature's level, the previous level's rules apply. Code
//! outside this crate checks only for features above [`Level::FLOOR`].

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
    /// Draws, rate-limited waitlists, access codes, and limits per person.
    Admission,
    /// Two-factor authentication for staff.
    SecondFactors,
    /// Users change their e-mail address.
    EmailChanges,
    /// The address of an order can change, an expired order can be reinstated, and a return can be
    /// withdrawn or rejected.
    OrderCorrections,
    /// Staff can retry refunds, and close the review of a payment that had a problem.
    PaymentReviews,
    /// Staff send a failed mail again.
    MailResends,
    /// The test clock can be reset.
    TestClockReset,
    /// An order has a number, and records when it was paid and which units were refunded. Its timers can
    /// be turned off. Staff can mark it as fulfilled without a parcel, correct its shipment, and extend
    /// its payment deadline by up to 14 days.
    OrderDetails,
    /// Staff refund part of an order, within the refund limit. An erasure waits while money is owed.
    PartialRefunds,
    /// A payment's state follows the payment provider's reports. Each refund has its own record. If the
    /// provider is slow, the order's deadline is extended and the payment does not fail.
    ProviderReports,
    /// Buyers are mailed about changes to an order. The time that a mail waits in the queue does not
    /// count towards the period in which it is retried.
    OrderNotices,
    /// Events that timers and waitlists cause during a user's command are attributed to the node instead
    /// of the user.
    NodeEvents,
    /// After a restore, the whole shop is closed, and no timers run in the log entry that closes it.
    ClosedAfterRestore,
    /// Backups and the log archive are encrypted in full.
    EncryptedBackups,
    ;
    THIRD:
    /// A sale follows its product's price until it opens. Staff can correct the price of a paused sale
    /// or of one variant, change the time to pay, add a variant, and postpone a draw.
    SaleCorrections,
    /// Bulk mails (automatic notices and messages from staff), and calling off a sale.
    Mailings,
    /// A waitlist entry keeps its position if it cannot be served for a temporary reason. An entry that
    /// asks for more than the limit per customer gets units up to that limit. Buyers can lower an
    /// entry's quantity.
    KeptPlaces,
    /// If a draw has units left, but too few to serve any of its entrants, they are kept from other
    /// buyers for the length of the sale's payment period. The same units are not held back a second
    /// time.
    WaitingUnits,
    /// A customer who enters a draw with an access code and then leaves can still use that code to enter
    /// again. A canceled order no longer counts as a use of its code, and staff can revoke codes.
    KeptCodeUses,
    /// A refund scraps units that are not known to have come back, and does not remove free-of-charge
    /// units from the order. It includes the shipping fee when nothing is left to ship. When staff
    /// cancel an order, they choose whether to restock its units.
    ExactRefunds,
    /// Buyers cannot cancel a paid order after its `cancel_until`, or if it has an item that needs no
    /// shipping and is not returnable, such as a ticket.
    CancellationTerms,
    /// Buyers can return part of an order, and staff can exchange variants.
    ReturnsAndExchanges,
    /// An order keeps the return window that its buyer was promised.
    KeptReturnWindow,
    /// A customer's receipt shows the seller's details as they were when the order was placed.
    KeptSeller,
    /// An order that has no parcel, but was marked as shipped, advances by timer to a final status.
    TimersWithoutParcel,
    /// A new cluster applies purchase limits per e-mail address, in all its spellings. It also starts
    /// with the settings `line_mails`, `code_login` and `show_customers` turned on.
    NewClusterDefaults,
    /// Once a draw's entries are frozen, a report records what becomes of its units and entrants. Staff
    /// can remove a waitlist entry.
    DrawReports,
    /// Customers sign in with a code from a mail, and need no password.
    CodeLogin,
    /// The shipping fee is taxed at the rates of the goods, a shipping rule may have its own rate,
    /// and a refund of units uses the rates of those units.
    ExactTax,
    /// Payments and refunds are summed by time, for revenue reports.
    Revenue,
    /// Staff can reveal the customers' personal data for a whole page of orders at once, and the console
    /// offers an address file for the courier.
    OrderListReveals,
    /// A client can upload a small version of a picture.
    SmallPictures,
    /// Staff sort the variants of a product.
    VariantOrder,
    /// The shop's profile has an introduction and payment instructions.
    ProfileTexts,
    /// Failures at payment providers are recorded, and a payment that its provider has canceled is
    /// created again.
    ProviderIncidents,
    ;
    FOURTH:
    /// The cluster stores the settings for the payment providers and the mail relay. Admins get a mail
    /// when these settings or the payment instructions change.
    Connections,
    /// A new host can join the cluster with an invitation token.
    Invitations,
    /// The cluster obtains its own TLS certificate by ACME, and stores it.
    Acme,
    /// A mailed code's lifetime starts when it is sent, and a new code does not invalidate earlier
    /// ones.
    LastingCodes,
        /// Each order line has its own fulfilment state. That state, and not the order's status, is used
        /// to cancel a sale, to choose the recipients of a message, to refund, and to erase a customer.
        /// A return is received line by line.
        LinesApart,
        /// Buyers are reminded of an outstanding bank transfer, and staff can record one that is late or
        /// for another amount. Buyers are mailed about failed refunds, which can be retried for a whole
        /// sale.
        Transfers,
        /// Exports of addresses for a courier are recorded, and an order whose shipping label is out of
        /// date is listed for staff.
        Labels,
        /// Money transactions are stored, an order records its tax country, and staff can stop a bulk
        /// message.
        Records,
        /// Buyers can declare their legal withdrawal from a purchase.
        Withdrawals,
    /// A staff command that affects a draw is recorded in its report as an intervention, unless it is
    /// known to be harmless. Buyers are notified of changes to the terms that they were shown, and
    /// editing a sale or a product never ends their waitlist entries.
    Acts,
    /// Orders can be paid in the seller's external shop, such as WooCommerce.
    OtherShop,
    /// The shop's profile has languages and appearance settings, and an account can change its language.
    Storefront,
    ;
    FIFTH:
    /// Admins get a mail when an alarm is raised, and when it has ended.
    AlarmMail,
    /// The cluster stores the settings of an S3 bucket for its backups.
    BackupBucket,
    /// A restore from backup records whether the restored data is the real shop or only a copy.
    RestorePurpose,
    /// The leader makes smaller copies of every picture.
    PictureSizes,
    /// A variant can have its own pictures.
    VariantImages,
    /// The mails that a buyer's own actions trigger are limited per day.
    MailCap,
    /// The shop has a list of domain names, each with its own certificate.
    Names,
    /// An invitation can be revoked.
    RevokedInvitations,
    /// Every report from the seller's external shop is compared with the local order, and a mismatch
    /// opens a staff review. An order that awaits a bank transfer there keeps its units, and a free
    /// order needs no payment link.
    ComparedStates,
    /// The bank transfers for an order are added up. Staff can reverse a transfer, or waive the amount
    /// that is still unpaid.
    Balances,
    /// A command about an order can include the version of the order that the sender last saw.
    OrderVersions,
    /// The period for withdrawing from a purchase is counted in whole days. Buyers can withdraw with a
    /// mailed code or through staff, and a repeated withdrawal is not acknowledged again.
    LegalPeriods,
    /// When staff place an order for one variant of a sale, that is recorded as an intervention in the
    /// draws of all its variants.
    WholeSaleActs,
    /// Transactions are summed by country and tax rate.
    TaxSums,
    /// Admins get a daily mail about the work that is waiting for staff.
    DailyMail,
    /// Staff search recent orders by name, phone number, tracking number or reference.
    OrderSearch,
    /// Events explain every change of an order's money and total, and name the refund that they are about.
    CompleteEvents,
    /// A delivery can still be reported after a timer has marked the order as delivered.
    LateDeliveries,
    /// An order can begin as a reservation, which binds its buyer only once they commit to it. The
    /// shop's profile has a delivery time.
    Reservations,
    /// The response to a request can be stored under its idempotency key.
    StoredResponses,
    /// Buyers can book a reminder mail for a sale's opening, and stay signed in until then.
    Reminders,
    /// Products are found by their SKU, and transactions by the revision that recorded them.
    IntegrationFilters,
    ;
    SIXTH:
    /// New hosts get the setting `storage.repair`, with which a node whose data is damaged leaves the
    /// cluster and rejoins under a new id. The audit log names the members that were removed for that
    /// reason.
    SelfRepair,
    /// The backup bucket holds a copy of the Raft log, and files that say which copy of the cluster is
    /// current after a restore. A shop stops selling if its data is older than that in the bucket.
    BucketHistory,
    /// Timers do not run while the shop is closed after a restore, and a restore records the point in
    /// the log that it reached.
    Reopening,
    /// The cluster records that a copy of the master key was checked.
    KeyCopy,
    /// A reservation can have an early deadline (a short hold), and blocking a buyer ends their
    /// reservations.
    ShortHolds,
    /// An order can be marked as being packed. Its buyer can then only request a cancellation.
    Packing,
    /// An order records when it became binding, and when it was shipped, delivered and given a new
    /// address. A delivery can be backdated, and an undeliverable parcel can get a new address.
    OrderTimes,
    /// A mail about an order keeps a copy of the order, and waits for the earlier mails about it. The
    /// shop keeps old versions of its legal texts.
    MailFacts,
    /// Four fixes for bank transfers. Transfers are refused for free orders. The `settlements` API route
    /// publishes the same events as in release 0.4.0. If that route recorded an overpayment and staff
    /// refund it, the amount is not owed to the buyer a second time. When a partly paid order's address
    /// changes, the money paid so far moves to the new tax country, but only a few times per order.
    CheckedTransfers,
    /// Erasing a customer removes the references of their bank transfers.
    ErasedReferences,
    /// A sale with variants publishes the total stock of all its variants.
    WholeSaleStock,
    /// The shop's profile can require a phone number in addresses.
    RequiredPhone,
    /// A payment that is in progress at the deadline gets a grace period, and an order whose payment is
    /// authorised in the seller's external shop keeps its units. The time that a buyer waits for a
    /// payment link is added to their deadline.
    PaymentGrace,
    /// A recorded failure at a payment provider can include the provider's own explanation, and a
    /// webhook that does not arrive is recorded too. Stripe can offer payment methods other than cards.
    ProviderSetup,
    /// A sale can be an unpublished draft, can add new stock when it is created, and can have its own
    /// first day of shipping. It keeps the warnings that were raised at its creation.
    NextDrop,
    /// Adds mails to entrants who did not win a draw, to buyers who join a waitlist, and to buyers with
    /// a reminder of a sale whose details change.
    LineNews,
    /// The shop's profile says where to pick up items that are not shipped.
    PickUp,
    /// After the payment deadlines of a sale are extended, all of its unpaid orders are updated in
    /// batches, not only the first batch.
    ExtensionWalks,
    ;
    SEVENTH:
    /// The copy of the Raft log in the backup bucket records who wrote it. So if two copies of a cluster
    /// are running, only one continues. A copy that is restored for a rehearsal has its own id in the
    /// bucket.
    BucketFencing,
    /// The progress of reopening a shop after a restore from backup is stored in the Raft log. When a
    /// payment without an order is refunded, the refund is recorded before the payment provider is
    /// called.
    ReopeningProgress,
    /// An order that a buyer pays in the seller's external shop has a counterpart there, called a
    /// payment link. The timeout for closing that link counts from the first attempt to close it.
    LinkCloseWait,
    /// A buyer cannot cancel an order that is being packed, and an export for shipping labels marks
    /// exactly the orders that it contains.
    ExactPacking,
    /// Changing an account invalidates its reset links and codes and cancels its pending mails. The
    /// owner of a new API key gets a mail about it.
    AccountEndings,
    /// Free text about a buyer is encrypted with that buyer's key. Erasing the buyer also clears the
    /// texts that were stored unencrypted before this feature.
    SealedTexts,
    /// Devices that have signed in before have separate limits on sign-in codes and attempts.
    DeviceCodes,
    /// Blocking an account also stops orders from accounts with other spellings of its e-mail address.
    /// When staff re-enter an order and its account after a restore has lost them, the purchase limit
    /// for that e-mail address applies at once.
    BlockedMailboxes,
    /// Once a customer has left three orders from one waitlist unpaid, any further order from that
    /// waitlist gets a short payment deadline, and no mail is sent about it.
    UnpaidTurns,
    /// When staff re-enter an order that was lost in a restore from backup, the buyer stays on the
    /// waitlist for the time being. So if staff picked the wrong buyer and cancel the order, that buyer
    /// keeps their position.
    ReenteredPlaces,
    /// The lines of a bank statement can be recorded, each at most once.
    Statements,
    /// An order has a private note for staff, counts its packing slips, and is flagged if its shipping
    /// date is postponed while it is being packed.
    OrderDesk,
    /// A payment keeps all its disputes, and records which are only inquiries. A payment attempt that
    /// the buyer abandons before authorising it does not count towards the limit on attempts.
    WalletTerms,
    /// A buyer can ask to be told of a product's next sale. Staff are warned if they create a sale
    /// without a shipping date while the previous sale's shipping date is still in the future.
    NextDropRequests,
    /// When staff place an ended order again or exchange its units, they can take the units from
    /// another sale of the same product.
    OtherSaleUnits,
    /// A sale can have its own pick-up instructions, and an order keeps those that its buyer saw.
    KeptPickUps,
    /// If one edit changes the first day of shipping and other terms, the waitlist gets a single mail
    /// about all of them.
    JoinedNotices,
    /// A new sale can set prices for individual variants. Discarding a draft sale also removes the units
    /// that were added after its creation.
    RepeatedDrops,
    /// When staff refund an overpayment from before feature level 6, the amount is not owed to the buyer
    /// a second time. Pictures that release 0.5.0 found too large are resized.
    Level5Remainders,
    /// A refund that was made directly at the payment provider is booked with its tax, even if it was
    /// pending at first.
    PendingRefundTax,
    ;
    EIGHTH:
    /// Publishing or calling off a sale makes its product sale-only. A draw has a longer time to pay,
    /// and is refused if nobody could enter it.
    DropDefaults,
    /// A sale's times do not pass until it is published, and a sale can bring new variants with it.
    Unpublished,
    /// General stock keeps the first day of shipping of the units that a pre-order returns to it.
    StockDays,
    /// Units from general stock that an exchange gives to an order count as part of the order's sale.
    ExchangesInSale,
    /// A unit that has left the shop is restocked only by a received return, or if staff ask for it.
    AskedRestocks,
    /// Staff decide late cancellations of items that are not shipped, and hand such items over apart
    /// from a parcel. Open orders follow their sale's pick-up instructions.
    Handovers,
    /// A new product price that some buyers would not get must say what it applies to.
    PriceScopes,
    /// A reinstated order keeps the staff note.
    KeptStaffNotes,
    /// A request to hear of the next sale lasts until a sale opens or takes entries. Buyers with a
    /// reminder are told of every change.
    LastingRequests,
    /// The resized JPEGs of earlier releases, which some decoders garble, are made again.
    OrdinaryJpegs,
    /// A second factor or a new e-mail address ends the account's other logins, and a password reset
    /// revokes its API keys. Requiring a second factor binds the logins that exist.
    EndedLogins,
    /// Tracking numbers, and the reasons for actions on one buyer, are encrypted under that buyer's key.
    SealedTracking,
    /// Choosing a bank transfer moves an order's deadline, and a sale with little time to pay offers
    /// transfers only if there is no other way.
    TransferTime,
    /// A correction or a reversal of a transfer waives nothing, and a refund counts against a surplus
    /// first.
    Shortfalls,
    /// Order numbers have a fixed length and a check digit that catches every simple typing error.
    CheckedNumbers,
    /// A paid order's tax follows its address.
    MovedTax,
    /// An order that staff pay with a provider's test keys is a test order.
    TestKeys,
    /// New payments stop while the shop moves to another account at a provider.
    AccountMoves,
    /// A shop in the EU offers withdrawal unless staff decline that. One in production chooses its tax
    /// rate and shipping rules before it sells. Finalizing replaces earlier unsafe defaults.
    ShopDefaults,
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
