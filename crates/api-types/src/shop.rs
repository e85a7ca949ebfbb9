//! The shop's public profile.

use std::borrow::Cow;

use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::shop::{Pages, Seller, ShippingRule, Shop, Terms};
use firstcome_domain::value::Currency;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::money::MoneyBody;
use crate::patch::patch;
use crate::{image, rfc3339};

/// The placeholder in a shipping rule for all countries that no other rule names.
pub const REST_OF_WORLD: &str = "*";

/// The shop's public profile.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Shop)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about one shop")]
pub struct ShopBody {
    /// Always `shop`.
    #[schema(example = "shop")]
    pub object: Cow<'static, str>,
    /// The shop's name, as shown on pages and in mails.
    #[schema(example = "Nordkick")]
    pub name: Option<String>,
    /// Where buyers reach the storefront, without a query or a fragment. Mails link to it.
    #[schema(example = "https://shop.example")]
    pub url: Option<String>,
    /// A zone of the IANA database, in which pages and mails show times.
    #[schema(example = "Europe/Berlin")]
    pub time_zone: Option<String>,
    /// The default currency, for prices that are entered without a currency.
    #[schema(example = "EUR")]
    pub currency: Option<String>,
    /// The default country, for addresses that are sent without a country.
    #[schema(example = "DE")]
    pub country: Option<String>,
    /// An uploaded picture: `img_...`
    #[schema(example = "img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub logo: Option<String>,
    /// The colour of buttons and links: `#rrggbb`.
    #[schema(example = "#d9412b")]
    pub accent_color: Option<String>,
    /// The URL path of the logo, which every node serves.
    #[schema(example = "/v1/images/img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub logo_url: Option<String>,
    pub seller: SellerBody,
    pub pages: PagesBody,
    /// The version of `pages.terms`, which starts at 1 and rises with each change; `null` without terms.
    pub terms_version: Option<u64>,
    /// The shipping fees by country. Without rules, delivery is free everywhere.
    pub shipping: Vec<ShippingRuleBody>,
    /// The tax rate that prices include: 1900 is 19 %.
    pub tax_basis_points: Option<u16>,
    /// A few lines of plain text for the front page.
    #[schema(example = "Small runs, made in Porto.")]
    pub intro: Option<String>,
    /// Instructions for paying by bank transfer, in plain text. If they are set, buyers are offered a
    /// bank transfer, even if the shop also has a payment provider.
    #[schema(example = "IBAN DE02 1203 0000 0000 2020 51")]
    pub payment_instructions: Option<String>,
    /// The expected delivery time, shown above the button that places a binding order.
    #[schema(example = "2 to 4 working days")]
    pub delivery_time: Option<String>,
    /// Whether new addresses, orders and waitlist entries need a phone number.
    pub phone_required: bool,
    /// Where and when buyers get the items that are not shipped, in plain text.
    #[schema(example = "Torstraße 1, Saturdays from 8 to 12")]
    pub pickup_instructions: Option<String>,
    /// Whether buyers can withdraw from the contract online, as the EU requires.
    pub withdrawal: bool,
    /// The languages of pages and mails. The first is the default.
    #[schema(example = json!(["de", "en"]))]
    pub languages: Vec<String>,
    /// `auto`, `light` or `dark`.
    #[schema(example = "dark")]
    pub color_scheme: Option<String>,
    /// `#rrggbb`
    #[schema(example = "#f6f1e7")]
    pub background_color: Option<String>,
    /// `sans`, `serif`, `rounded` or `mono`.
    #[schema(example = "serif")]
    pub typeface: Option<String>,
    /// `soft`, `square` or `round`.
    #[schema(example = "square")]
    pub corners: Option<String>,
    /// An uploaded picture for the start page: `img_...`
    #[schema(example = "img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub cover: Option<String>,
    pub header_links: Vec<LinkBody>,
    pub footer_links: Vec<LinkBody>,
    /// Whether customers can sign in with a mailed code. This mirrors the setting `code_login`.
    pub code_login: bool,
    /// Whether staff can see the personal data of an order's customer without giving a reason. This
    /// mirrors the setting `show_customers`.
    pub show_customers: bool,
    /// Present if new orders are paid in the seller's external shop, and that shop is allowed to add tax
    /// to the order's total.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub plus_tax: bool,
    /// The profile's version, which is also its `ETag`; 0 until the profile is changed.
    pub version: u64,
    /// The log entry that last wrote the profile.
    pub revision: u64,
}

/// The values of `color_scheme`, the default first.
pub const COLOR_SCHEMES: &[&str] = &["auto", "light", "dark"];
/// The values of `typeface`.
pub const TYPEFACES: &[&str] = &["sans", "serif", "rounded", "mono"];
/// The values of `corners`.
pub const CORNERS: &[&str] = &["soft", "square", "round"];

/// A link in the header or the footer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ShopLink)]
pub struct LinkBody {
    #[schema(min_length = 1, max_length = 100, example = "About us")]
    pub label: String,
    /// A web address, or a path of this shop.
    #[schema(max_length = 200, example = "https://nordkick.example/about")]
    pub url: String,
}

impl LinkBody {
    /// Parses a link such as `About us https://example.com`: the last word is the URL, and the rest
    /// is the label. A single word gives an empty label. The URL is not validated.
    pub fn read(text: &str) -> Self {
        let (label, url) =
            text.trim().rsplit_once(char::is_whitespace).unwrap_or_else(|| ("", text.trim()));
        Self { label: label.trim().to_owned(), url: url.to_owned() }
    }
}

/// The business behind the shop.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Seller)]
pub struct SellerBody {
    /// The name of the company or person.
    #[schema(example = "Nordkick GmbH")]
    pub legal_name: Option<String>,
    /// The postal address, which may have several lines.
    #[schema(example = "Torstr. 1, 10119 Berlin")]
    pub address: Option<String>,
    /// The seller's contact e-mail address.
    #[schema(example = "hello@shop.example")]
    pub email: Option<String>,
    /// The seller's contact phone number.
    #[schema(example = "+49 30 1234567")]
    pub phone: Option<String>,
    /// The seller's company registration and tax numbers. The text may have several lines.
    #[schema(example = "HRB 12345")]
    pub registration: Option<String>,
}

/// The legal pages, in Markdown.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LegalPages)]
pub struct PagesBody {
    /// The terms of sale.
    #[schema(example = "# Terms")]
    pub terms: Option<String>,
    /// The privacy notice.
    #[schema(example = "# Privacy")]
    pub privacy: Option<String>,
    /// The returns policy.
    #[schema(example = "# Returns")]
    pub returns: Option<String>,
}

/// A shipping rule: the fee for shipping to a group of countries.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ShippingRule)]
pub struct ShippingRuleBody {
    /// ISO 3166-1 country codes; `*` stands for all countries that no other rule names.
    #[schema(min_items = 1, max_items = 250, example = json!(["DE"]))]
    pub countries: Vec<String>,
    /// The fee for one order.
    pub fee: MoneyBody,
    /// Shipping is free if the order's subtotal is at least this amount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub free_from: Option<MoneyBody>,
    /// The tax rate of everything that is shipped to these countries; 0 for exports. It does not change
    /// the prices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 10_000)]
    pub tax_basis_points: Option<u16>,
}

impl ShippingRuleBody {
    fn of(
        ShippingRule { countries, fee, free_from }: &ShippingRule,
        tax_basis_points: Option<u16>,
    ) -> Self {
        let codes = countries.iter().map(|it| it.as_ref().map_or(REST_OF_WORLD, |it| it.as_str()));
        Self {
            countries: codes.map(str::to_owned).collect(),
            fee: MoneyBody::of(fee.amount, fee.currency),
            free_from: free_from.map(|amount| MoneyBody::of(amount, fee.currency)),
            tax_basis_points,
        }
    }
}

impl ShopBody {
    /// Builds the API representation of the shop's profile, with the settings that web pages need.
    pub fn of(shop: &Shop, settings: &SettingsExtra) -> Self {
        let profile = &shop.profile;
        let rule = |(at, rule)| {
            ShippingRuleBody::of(rule, profile.shipping_tax.get::<usize>(at).copied().flatten())
        };

        let Pages { terms, privacy, returns } = profile.pages.clone();
        let look = profile.look.clone();
        let links =
            |all: Vec<_>| all.into_iter().map(|(label, url)| LinkBody { label, url }).collect();
        let color = |rgb| format!("#{}", hex::encode(rgb));
        let word = |own: Option<String>, all: &[&str]| {
            own.or_else(|| all.first().map(|it| (*it).to_owned()))
        };
        Self {
            object: "shop".into(),
            name: profile.name.clone(),
            url: profile.url.clone(),
            time_zone: profile.time_zone.clone(),
            currency: profile.currency.as_ref().map(Currency::as_str).map(str::to_owned),
            country: profile.country.map(|country| country.as_str().to_owned()),
            logo: profile.logo.map(|id| id.to_string()),
            accent_color: profile.accent_color.map(color),
            logo_url: profile.logo.map(image::path),
            seller: SellerBody::of(&profile.seller),
            pages: PagesBody { terms, privacy, returns },
            terms_version: shop.terms_version(),
            shipping: profile.shipping.iter().enumerate().map(rule).collect(),
            intro: profile.intro.clone(),
            delivery_time: profile.delivery_time.clone(),
            phone_required: profile.phone_required,
            pickup_instructions: profile.pickup_instructions.clone(),
            payment_instructions: profile.payment_instructions.clone(),
            withdrawal: profile.withdrawal,
            languages: if profile.languages.is_empty() {
                vec!["en".into(), "ko".into()]
            } else {
                profile.languages.clone()
            },
            color_scheme: word(look.color_scheme, COLOR_SCHEMES),
            background_color: look.background_color.map(color),
            typeface: word(look.typeface, TYPEFACES),
            corners: word(look.corners, CORNERS),
            cover: look.cover.map(|id| id.to_string()),
            header_links: links(look.header_links),
            footer_links: links(look.footer_links),
            code_login: settings.code_login,
            show_customers: settings.show_customers,
            plus_tax: settings.is_checkout_external && settings.adds_external_tax,
            tax_basis_points: profile.tax_basis_points,
            version: shop.row.version,
            revision: shop.row.updated.revision.get(),
        }
    }

    /// Returns the shipping rule that names `country`, or else the rule for the rest of the world.
    /// Returns `None` if neither exists.
    pub fn shipping_rule(&self, country: &str) -> Option<&ShippingRuleBody> {
        let naming =
            |code| self.shipping.iter().find(|it| it.countries.iter().any(|it| it == code));
        naming(country).or_else(|| naming(REST_OF_WORLD))
    }

    /// Returns the shipping fee to `country` for an order with this subtotal. The fee is 0 if the shop
    /// has no shipping rules. Returns `None` if the shop does not deliver there, or charges a fee in
    /// another currency.
    pub fn shipping_fee(&self, country: &str, subtotal: &MoneyBody) -> Option<MoneyBody> {
        let free = MoneyBody { amount: 0, ..subtotal.clone() };
        if self.shipping.is_empty() {
            return Some(free);
        }
        let ShippingRuleBody { fee, free_from, .. } = self.shipping_rule(country)?;
        if fee.currency != subtotal.currency {
            return (fee.amount == 0).then_some(free);
        }
        let is_free = free_from.as_ref().is_some_and(|least| subtotal.amount >= least.amount);
        Some(if is_free { free } else { fee.clone() })
    }
}

/// One version of the shop's terms.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Terms)]
pub struct TermsBody {
    /// Always `terms`.
    #[schema(example = "terms")]
    pub object: Cow<'static, str>,
    pub version: u64,
    /// Markdown.
    #[schema(example = "# Terms")]
    pub text: String,
    pub created_at: String,
}

impl TermsBody {
    /// Converts one version of the shop's terms to its API representation.
    pub fn of(terms: &Terms) -> Self {
        Self {
            object: "terms".into(),
            version: terms.version,
            text: terms.text.clone(),
            created_at: rfc3339::format(terms.stamp.now),
        }
    }
}

patch! {
    /// The fields to change; all others keep their values, and `null` removes one.
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    #[schema(example = json!({ "url": "https://shop.example" }))]
    pub struct ShopChange {
        /// The shop's name, as shown on pages and in mails.
        #[schema(max_length = 100, example = "Nordkick")]
        pub name: Option<String>,
        /// Where buyers reach the storefront, without a query or a fragment. Mails link to it.
        #[schema(max_length = 200, example = "https://shop.example")]
        pub url: Option<String>,
        /// A zone of the IANA database, in which pages and mails show times.
        #[schema(max_length = 100, example = "Europe/Berlin")]
        pub time_zone: Option<String>,
        /// The default currency, for prices that are entered without a currency.
        #[schema(max_length = 3, example = "EUR")]
        pub currency: Option<String>,
        /// The default country, for addresses that are sent without a country.
        #[schema(max_length = 2, example = "DE")]
        pub country: Option<String>,
        /// An uploaded picture: `img_...`
        #[schema(max_length = 30, example = "img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
        pub logo: Option<String>,
        /// The colour of buttons and links: `#rrggbb`.
        #[schema(max_length = 7, example = "#d9412b")]
        pub accent_color: Option<String>,
        /// The seller's details to change; the others keep their values.
        pub seller: Option<SellerChange>,
        /// The legal pages to change; the others keep their text.
        pub pages: Option<PagesChange>,
        /// Replaces all shipping rules. A country may appear in only one rule.
        #[schema(max_items = 50)]
        pub shipping: Option<Vec<ShippingRuleBody>>,
        /// A few lines of plain text for the front page.
        #[schema(max_length = 1_000, example = "Small runs, made in Porto.")]
        pub intro: Option<String>,
        /// Instructions for paying by bank transfer, in plain text.
        #[schema(max_length = 1_000, example = "IBAN DE02 1203 0000 0000 2020 51")]
        pub payment_instructions: Option<String>,
        /// How long a parcel takes, in one line of plain text.
        #[schema(max_length = 100, example = "2 to 4 working days")]
        pub delivery_time: Option<String>,
        /// Whether new addresses, orders and waitlist entries need a phone number.
        pub phone_required: bool,
        /// Where and when buyers get the items that are not shipped, in plain text.
        #[schema(max_length = 1_000, example = "Torstraße 1, Saturdays from 8 to 12")]
        pub pickup_instructions: Option<String>,
        /// Whether buyers can withdraw from the contract online. Orders that were placed while this was
        /// on keep that option.
        pub withdrawal: bool,
        /// The languages of pages and mails: `en`, `ko` or `de`. The first is the default.
        #[schema(max_items = 8, example = json!(["de", "en"]))]
        pub languages: Option<Vec<String>>,
        /// `auto`, `light` or `dark`.
        #[schema(max_length = 10, example = "dark")]
        pub color_scheme: Option<String>,
        /// The background colour, as `#rrggbb`. Pages lighten or darken it until their text is readable.
        #[schema(max_length = 7, example = "#f6f1e7")]
        pub background_color: Option<String>,
        /// `sans`, `serif`, `rounded` or `mono`.
        #[schema(max_length = 10, example = "serif")]
        pub typeface: Option<String>,
        /// `soft`, `square` or `round`.
        #[schema(max_length = 10, example = "square")]
        pub corners: Option<String>,
        /// An uploaded picture for the start page: `img_...`
        #[schema(max_length = 30, example = "img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
        pub cover: Option<String>,
        #[schema(max_items = 8)]
        pub header_links: Option<Vec<LinkBody>>,
        #[schema(max_items = 8)]
        pub footer_links: Option<Vec<LinkBody>>,
        /// The shop's tax rate in basis points: 1900 is 19 %. Existing orders keep their rate.
        #[schema(maximum = 10_000)]
        pub tax_basis_points: Option<u16>,
    }
}

patch! {
    /// The details to change; `null` removes one.
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    pub struct SellerChange {
        /// The name of the company or person.
        #[schema(max_length = 500, example = "Nordkick GmbH")]
        pub legal_name: Option<String>,
        /// The postal address, which may have several lines.
        #[schema(max_length = 500, example = "Torstr. 1, 10119 Berlin")]
        pub address: Option<String>,
        /// The seller's contact e-mail address.
        #[schema(max_length = 254, example = "hello@shop.example")]
        pub email: Option<String>,
        /// The seller's contact phone number.
        #[schema(max_length = 500, example = "+49 30 1234567")]
        pub phone: Option<String>,
        /// The seller's company registration and tax numbers. The text may have several lines.
        #[schema(max_length = 500, example = "HRB 12345")]
        pub registration: Option<String>,
    }
}

patch! {
    /// The pages to change, in Markdown; `null` removes one.
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    pub struct PagesChange {
        /// The terms of sale.
        #[schema(max_length = 50_000, example = "# Terms")]
        pub terms: Option<String>,
        /// The privacy notice.
        #[schema(max_length = 50_000, example = "# Privacy")]
        pub privacy: Option<String>,
        /// The returns policy.
        #[schema(max_length = 50_000, example = "# Returns")]
        pub returns: Option<String>,
    }
}

impl SellerBody {
    /// Converts the seller's legal and contact details to their API representation.
    pub fn of(seller: &Seller) -> Self {
        let Seller { legal_name, address, email, phone, registration } = seller.clone();
        Self { legal_name, address, email, phone, registration }
    }
}
