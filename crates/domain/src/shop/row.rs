//! The one row of the shop's profile.

use serde::{Deserialize, Serialize};

use crate::kernel::extra::optional_fields;
use crate::kernel::id::ImageId;
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::Millis;
use crate::kernel::value::{CountryCode, Currency, Money, RowStamp};
use crate::kernel::version::Versioned;

/// The most characters in the shop's URL.
pub const URL_CHARS_MAX: usize = 200;
/// The most characters in the shop's name, in the name of its time zone, and in its delivery time.
pub const NAME_CHARS_MAX: usize = 100;
/// The most characters in each of the seller's details.
pub const SELLER_CHARS_MAX: usize = 500;
/// The most characters in the introduction, and in the payment instructions.
pub const TEXT_CHARS_MAX: usize = 1_000;
/// The most characters in each legal page.
pub const PAGE_CHARS_MAX: usize = 50_000;
/// The most links in the header or the footer, and the most languages.
pub const LINKS_MAX: usize = 8;
/// The most shipping rules.
pub const SHIPPING_RULES_MAX: usize = 50;
/// The most countries in one shipping rule.
pub const RULE_COUNTRIES_MAX: usize = 300;

/// The single row with the shop's profile, from feature level 2 on. While it is absent, the profile is
/// empty.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Shop {
    /// The profile.
    pub profile: Profile,
    /// The version of the shop's newest [terms of sale](super::Terms); 0 if it never had any.
    pub last_terms: u64,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

optional_fields! {
    /// The shop's public profile.
    pub struct Profile {
        /// Where buyers reach the storefront, without a slash at the end. Mails link to it.
        pub url: Option<String>,
        /// The shop's name on pages and in mails.
        pub name: Option<String>,
        /// The shop's time zone, as an IANA name. It has no effect on how commands are processed.
        pub time_zone: Option<String>,
        /// The currency of prices that are entered without a currency.
        pub currency: Option<Currency>,
        /// The country of addresses that are submitted without a country.
        pub country: Option<CountryCode>,
        /// Its logo.
        pub logo: Option<ImageId>,
        /// The shop's accent colour, as red, green and blue.
        pub accent_color: Option<[u8; 3]>,
        /// The seller's legal and contact details.
        pub seller: Seller,
        /// The shop's legal pages.
        pub pages: Pages,
        /// Where the shop delivers, and the shipping fees. If the list is empty, delivery is free
        /// everywhere.
        pub shipping: Vec<ShippingRule>,
        /// The tax rate of products that have no rate of their own.
        pub tax_basis_points: Option<u16>,
        /// For each shipping rule, an optional tax rate for everything shipped under it. Empty if
        /// no rule has one.
        #[since(ExactTax)]
        pub shipping_tax: Vec<Option<u16>>,
        /// A few lines for the front page.
        #[since(ProfileTexts)]
        pub intro: Option<String>,
        /// How to pay by bank transfer.
        #[since(ProfileTexts)]
        pub payment_instructions: Option<String>,
        /// Whether the shop offers buyers an online function for their legal withdrawal from the
        /// contract.
        #[since(Withdrawals)]
        pub withdrawal: bool,
        /// The shop's language tags, with its main language first. They do not affect the outcome of any
        /// command.
        #[since(Storefront)]
        pub languages: Vec<String>,
        /// The appearance of the shop's web pages.
        #[since(Storefront)]
        pub look: Box<Look>,
        /// How long a parcel takes, in the shop's own words.
        #[since(Reservations)]
        pub delivery_time: Option<String>,
        /// Whether new addresses, orders and waitlist entries need a phone number.
        #[since(RequiredPhone)]
        pub phone_required: bool,
        /// Where and when buyers get the items that are not shipped.
        #[since(PickUp)]
        pub pickup_instructions: Option<String>,
        /// Whether staff have turned `withdrawal` off. Otherwise a shop in the EU has it on.
        #[since(ShopDefaults)]
        pub declines_withdrawal: bool,
    }
}

optional_fields! {
    /// The appearance of the shop's pages. The string values are the same as in the API.
    pub struct Look {
        /// Light or dark. If unset, the visitor's system setting decides.
        pub color_scheme: Option<String>,
        /// The background colour of the pages, as red, green and blue.
        pub background_color: Option<[u8; 3]>,
        /// The kind of typeface.
        pub typeface: Option<String>,
        /// The shape of the corners of buttons, fields and pictures.
        pub corners: Option<String>,
        /// A picture for the start page.
        pub cover: Option<ImageId>,
        /// The links in the page header, as `(label, URL)`.
        pub header_links: Vec<(String, String)>,
        /// The links in the page footer, as `(label, URL)`.
        pub footer_links: Vec<(String, String)>,
    }
}

optional_fields! {
    /// The legal and contact details of the business behind the shop, as its legal notice (imprint)
    /// shows them.
    pub struct Seller {
        /// The name of the company or person.
        pub legal_name: Option<String>,
        /// The postal address; may have several lines.
        pub address: Option<String>,
        /// The e-mail address at which buyers can contact the seller.
        pub email: Option<String>,
        /// The phone number at which buyers can contact the seller.
        pub phone: Option<String>,
        /// Company register and tax numbers; may have several lines.
        pub registration: Option<String>,
    }
}

optional_fields! {
    /// The legal pages, in Markdown.
    pub struct Pages {
        /// The terms of sale.
        pub terms: Option<String>,
        /// The privacy notice.
        pub privacy: Option<String>,
        /// The returns policy.
        pub returns: Option<String>,
    }
}

/// What a parcel to some countries costs.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ShippingRule {
    /// The countries that the rule applies to. `None` stands for every country that no rule names.
    pub countries: Vec<Option<CountryCode>>,
    /// The fee for one order.
    pub fee: Money,
    /// The subtotal at or above which shipping is free, in the currency of `fee`.
    pub free_from: Option<i64>,
}

impl ShippingRule {
    /// Returns the fee for goods of this value; `None` if the rule charges a fee in another
    /// currency.
    pub fn fee_for(&self, subtotal: Money) -> Option<i64> {
        if self.fee.currency != subtotal.currency {
            return if self.fee.amount == 0 { Some(0) } else { None };
        }
        let is_free = self.free_from.is_some_and(|least| subtotal.amount >= least);
        Some(if is_free { 0 } else { self.fee.amount })
    }
}

/// The members of the European Union.
pub const EU: &str =
    "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK";

impl Profile {
    /// Returns whether the shop's country is a member of the European Union.
    pub fn is_in_eu(&self) -> bool {
        self.country.is_some_and(|own| EU.split(' ').any(|it| it == own.as_str()))
    }

    /// Returns the shipping rule that names this country, or else the rule for the rest of the world.
    pub fn shipping_rule(&self, country: CountryCode) -> Option<&ShippingRule> {
        self.shipping.get(self.rule_of(country)?)
    }

    /// Returns the tax rate of everything that is shipped to a country, if its shipping rule has one.
    pub fn shipping_tax_of(&self, country: CountryCode) -> Option<u16> {
        *self.shipping_tax.get(self.rule_of(country)?)?
    }

    fn rule_of(&self, country: CountryCode) -> Option<usize> {
        let naming = |entry| self.shipping.iter().position(|rule| rule.countries.contains(&entry));
        naming(Some(country)).or_else(|| naming(None))
    }
}

impl Shop {
    /// Returns the version number of the shop's current terms and conditions, or `None` if it has
    /// none.
    pub fn terms_version(&self) -> Option<u64> {
        self.profile.pages.terms.as_ref().map(|_| self.last_terms)
    }
}

impl Versioned for Shop {}

impl Row for Shop {
    const TABLE: TableId = TableId(90);
    const NAME: &'static str = "shop";
    const HOT: bool = true;
    type Key = ();

    fn key(&self) {}

    stamped!(row);
}

/// The seller's details before a change of the profile.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FormerSeller {
    /// The last instant at which these former seller details applied.
    pub until: Millis,
    /// The seller's details. If the shop's profile had no legal name, the shop's name is stored in its
    /// place.
    pub seller: Seller,
}

impl Versioned for FormerSeller {}

impl Row for FormerSeller {
    const TABLE: TableId = TableId(114);
    const NAME: &'static str = "former_sellers";
    type Key = Millis;

    fn key(&self) -> Millis {
        self.until
    }
}
