//! Changing the shop's profile.

use std::collections::BTreeSet;

use super::agreed;
use super::command::ShopUpdate;
use super::pick_up;
use super::row::{
    FormerSeller, LINKS_MAX, NAME_CHARS_MAX, PAGE_CHARS_MAX, Profile, RULE_COUNTRIES_MAX,
    SELLER_CHARS_MAX, SHIPPING_RULES_MAX, Shop, TEXT_CHARS_MAX, URL_CHARS_MAX,
};
use super::terms::Terms;
use crate::draft::Draft;
use crate::effect::row::AdminNotice;
use crate::effect::rules::notify_admins;
use crate::field::{self, Errors};
use crate::image::Image;
use crate::journal::event::Event;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::extra::OptionalFields as _;
use crate::kernel::feature::Feature;
use crate::kernel::value::Money;
use crate::kernel::value::TAX_BASIS_POINTS_MAX;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::{Needs, may};
use crate::product::row::Product;
use crate::rule::Rule;
use crate::waitlist::queue;

impl Rule for ShopUpdate {
    fn since(&self) -> Level {
        Level::SECOND.max(self.profile.since())
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SettingsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let before = draft.get::<Shop>(()).unwrap_or_default();
        let Shop { ref profile, mut last_terms, row } = *before;
        // Password reset links use this URL, so an API key that could change it could take over accounts.
        if profile.url != self.profile.url && !may(actor, Permission::UsersManage) {
            return Err(Refusal::PermissionDenied);
        }
        field::version(row, Some(self.if_version))?;
        let errors = self.profile.check();
        errors.refuse_except(&["/shipping", "/tax_basis_points"])?;
        require_shipping(&self.profile, &errors)?;
        errors.refuse()?;
        for (pointer, id) in [("/logo", self.profile.logo), ("/cover", self.profile.look.cover)] {
            field::require(
                id.is_none_or(|id| draft.get::<Image>(id).is_some()),
                pointer,
                "not_found",
            )?;
        }
        let was_served = |it: &Product| {
            !it.no_shipping && profile.shipping.iter().all(|rule| rule.fee_for(it.price).is_some())
        };
        field::require(
            !queue::would_be_stranded(draft, &self.profile.shipping, was_served),
            "/shipping",
            "would_end_places",
        )?;
        let terms = &self.profile.pages.terms;
        if let Some(text) = terms.clone()
            && *terms != profile.pages.terms
        {
            last_terms = last_terms.saturating_add(1);
            draft.put(Terms { version: last_terms, text, stamp: draft.stamp() });
        }
        let redirects_money = profile.payment_instructions != self.profile.payment_instructions;
        if redirects_money && draft.has(Feature::Connections) {
            notify_admins(draft, AdminNotice::PaymentInstructionsChanged, &[]);
        }
        FormerSeller::keep(draft, profile, &self.profile);
        agreed::keep_former(draft, profile, &self.profile);
        pick_up::keep_former(draft, profile, &self.profile);
        let mut profile = self.profile.clone();
        profile.withdrawal |=
            profile.is_in_eu() && !profile.declines_withdrawal && draft.has(Feature::ShopDefaults);
        let shop = draft.put(Shop { profile, last_terms, row });
        draft.publish(Event::ShopChanged);
        Ok(Done::Shop(shop))
    }
}

impl Profile {
    /// Validates the profile's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let Self { seller, pages, look, .. } = self;
        let mut errors = field::check()
            .line("/url", self.url.as_deref(), URL_CHARS_MAX)
            .line("/name", self.name.as_deref(), NAME_CHARS_MAX)
            .line("/time_zone", self.time_zone.as_deref(), NAME_CHARS_MAX)
            .line("/seller/legal_name", seller.legal_name.as_deref(), SELLER_CHARS_MAX)
            .line("/seller/email", seller.email.as_deref(), SELLER_CHARS_MAX)
            .line("/seller/phone", seller.phone.as_deref(), SELLER_CHARS_MAX)
            .text("/seller/address", seller.address.as_deref(), SELLER_CHARS_MAX, true)
            .text("/seller/registration", seller.registration.as_deref(), SELLER_CHARS_MAX, true)
            .line("/delivery_time", self.delivery_time.as_deref(), NAME_CHARS_MAX)
            .text("/intro", self.intro.as_deref(), TEXT_CHARS_MAX, true)
            .text(
                "/payment_instructions",
                self.payment_instructions.as_deref(),
                TEXT_CHARS_MAX,
                true,
            )
            .text("/pickup_instructions", self.pickup_instructions.as_deref(), TEXT_CHARS_MAX, true)
            .text("/pages/terms", pages.terms.as_deref(), PAGE_CHARS_MAX, true)
            .text("/pages/privacy", pages.privacy.as_deref(), PAGE_CHARS_MAX, true)
            .text("/pages/returns", pages.returns.as_deref(), PAGE_CHARS_MAX, true);
        for (at, rule) in self.shipping.iter().enumerate() {
            let free_from = rule.free_from.map(|amount| Money { amount, ..rule.fee });
            errors = errors.price(&format!("/shipping/{at}/fee"), Some(rule.fee));
            errors = errors.price(&format!("/shipping/{at}/free_from"), free_from);
        }
        for (at, rate) in self.shipping_tax.iter().enumerate() {
            errors = errors.range(
                format!("/shipping/{at}/tax_basis_points"),
                *rate,
                0..=TAX_BASIS_POINTS_MAX,
            );
        }
        let words = [&look.color_scheme, &look.typeface, &look.corners].into_iter().flatten();
        for word in words.chain(&self.languages) {
            errors = errors.line("/languages", Some(word.as_str()), NAME_CHARS_MAX);
        }
        errors = errors.list("/languages", &self.languages, LINKS_MAX);
        for (name, links) in
            [("/header_links", &look.header_links), ("/footer_links", &look.footer_links)]
        {
            errors = errors.list(name, links, LINKS_MAX);
            for (at, (label, url)) in links.iter().enumerate() {
                errors = errors.line(
                    &format!("{name}/{at}/label"),
                    Some(label.as_str()),
                    NAME_CHARS_MAX,
                );
                errors =
                    errors.line(&format!("{name}/{at}/url"), Some(url.as_str()), URL_CHARS_MAX);
            }
        }
        errors.tax_rate(self.tax_basis_points)
    }
}

/// Refuses invalid shipping rules. A country may appear only once, and all fees must be in one
/// currency: the shop's, if it has one.
fn require_shipping(profile: &Profile, errors: &Errors) -> Result<(), Refusal> {
    field::require(
        profile.shipping.len().max(profile.shipping_tax.len()) <= SHIPPING_RULES_MAX,
        "/shipping",
        "too_long",
    )?;
    let currency = profile.currency.or(profile.shipping.first().map(|rule| rule.fee.currency));
    let mut named = BTreeSet::new();
    for (at, rule) in profile.shipping.iter().enumerate() {
        let pointer = |name| format!("/shipping/{at}/{name}");
        let fits = (1..=RULE_COUNTRIES_MAX).contains(&rule.countries.len());
        field::require(fits, &pointer("countries"), "out_of_range")?;
        let are_new = rule.countries.iter().all(|country| named.insert(*country));
        field::require(are_new, &pointer("countries"), "duplicate")?;
        errors.refuse_at(&pointer("fee"))?;
        let is_same = Some(rule.fee.currency) == currency;
        field::require(is_same, &pointer("fee/currency"), "other_currency")?;
        errors.refuse_at(&pointer("free_from"))?;
    }
    Ok(())
}
