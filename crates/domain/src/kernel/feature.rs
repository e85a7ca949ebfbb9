//! What each feature level enables.
//!
//! Code asks for a feature by its name: `draft.has(...)` in a rule, and `#[since(...)]` on an optional
//! field or an operation. Below its level, the rules of the level before decide. The rules of level 2
//! compare with [`Level::SECOND`] instead.

use super::version::Level;

macro_rules! features {
    ($($level:ident: $($(#[doc = $doc:literal])* $(#[cfg($cfg:meta)])? $name:ident,)*;)*) => {
        /// A rule or a format that came with a feature level.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Feature {$($($(#[doc = $doc])* $(#[cfg($cfg)])? $name,)*)*}

        impl Feature {
            /// The level that enables it.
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
    /// Draws, paced lines, access codes, and limits per person.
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
    ;
    THIRD:
    /// A sale follows its product's price until it opens. Staff can correct the price of a paused sale
    /// or of one variant, change the time to pay, add a variant, and postpone a draw.
    SaleCorrections,
    /// Notices, messages, and calling a sale off.
    Mailings,
    /// A reason that will pass ends no place in line, and an entry above the limit is served up to it.
    /// Buyers can lower its quantity.
    KeptPlaces,
    /// In a draw, free units wait once for an entry that wants more.
    WaitingUnits,
    /// In a draw, the use of an access code stays with its account. A canceled order gives its use
    /// back, and staff can withdraw codes.
    KeptCodeUses,
    /// Refunds scrap what nobody reported back, keep free units, and include the shipping fee when
    /// nothing is left to ship. Staff choose `restock` when they cancel.
    ExactRefunds,
    /// Buyers cannot cancel tickets that are not returnable, nor anything after `cancel_until`.
    CancellationTerms,
    /// Buyers return some units, and staff exchange variants.
    ReturnsAndExchanges,
    /// An order keeps the return window that its buyer was promised.
    KeptReturnWindow,
    /// A receipt keeps its seller.
    KeptSeller,
    /// A shipped order without a parcel reaches a final status.
    TimersWithoutParcel,
    /// A new cluster counts mailboxes, and has `line_mails`, `code_login` and `show_customers` on.
    NewClusterDefaults,
    /// A draw keeps its outcome from its freeze on, and staff can remove an entry from a line.
    DrawReports,
    /// Customers sign in with a code from a mail, and need no password.
    CodeLogin,
    /// The shipping fee has the tax rates of its goods, a shipping rule may have its own, and a refund
    /// of units has theirs.
    ExactTax,
    /// Revenue is summed by time.
    Revenue,
    /// Staff reveal the customers of a page of orders at once, and the console offers the courier's file.
    OrderListReveals,
    /// A picture may have a small size.
    SmallPictures,
    /// Staff sort the variants of a product.
    VariantOrder,
    /// The profile has an introduction and payment instructions.
    ProfileTexts,
    /// Failures at payment providers are recorded, and a payment that one has canceled is made anew.
    ProviderIncidents,
    ;
    KNOWN:
    /// Staff note something on an order: what the stand-in for a later release adds.
    #[cfg(feature = "next")]
    OrderNotes,
    ;
}

impl Feature {
    /// The level of a command that needs this feature if it `is_used`.
    pub(crate) const fn level_if(self, is_used: bool) -> Level {
        if is_used { self.level() } else { Level::FIRST }
    }
}

impl Level {
    /// Whether it enables a feature.
    pub const fn has(self, feature: Feature) -> bool {
        self.0 >= feature.level().0
    }
}
