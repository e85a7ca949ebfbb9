//! What a product page offers: a sale, or the product's general stock (its units outside any sale), each
//! with or without variants.

use std::fmt;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::product::{ProductBody, ProductImageBody};
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::stock::StockBody;
use firstcome_api_types::variant::Options;
use firstcome_api_types::words::{Availability, DrawState, SaleAccess, SaleState, StockLevel};
use firstcome_domain::reminder::LEAD_MS;
use firstcome_i18n::text;
use http::Method;
use xxhash_rust::xxh3::xxh3_64;

use crate::error::PageError;
use crate::format::money;
use crate::format::ms_until;
use crate::store::{load, waitlist};
use crate::visit::Visit;
use crate::{picture, url};

/// What a product page offers: a sale, or the product's general stock (its units outside any sale).
#[derive(Clone)]
pub(in crate::store) struct Offer<'a> {
    /// The id of the sale (`sal_...`) or of the product (`prd_...`).
    pub(super) id: &'a str,
    pub(super) sale: Option<&'a SaleBody>,
    pub(super) variants: Vec<Variant<'a>>,
    pub(super) is_sold_out: bool,
    pub(super) has_waitlist: bool,
    /// When the draw starts taking entries, if it has not started yet.
    pub(super) entries_open_at: Option<&'a str>,
    /// The time until a scheduled or paused sale opens. It is 0 or less if there is no opening to wait for.
    ms_until_opening: i64,
    /// Whether the sale opens in more than an hour, so that a reminder would still be mailed.
    pub(super) can_remind: bool,
    /// The ids of the sales whose available units are reserved for people on their waitlists or in their
    /// draws.
    queued: Vec<String>,
    own_price: &'a MoneyBody,
    chosen: Option<usize>,
    /// The name of the variant option, such as the colour, that determines the pictures. Buyers choose
    /// it first. If `None`, they start with the option whose name sorts first.
    lead: Option<&'a str>,
    /// If the buyer has chosen a colour but no size, the index of that colour's first variant.
    colour: Option<usize>,
}

/// One variant of an offer, such as a size or a colour.
#[derive(Clone)]
pub(super) struct Variant<'a> {
    /// The id to use when ordering this variant.
    pub(super) id: &'a str,
    /// This variant's index among all variants, including those that are no longer offered.
    pub(super) position: usize,
    pub(super) product_id: &'a str,
    pub(super) options: &'a Options,
    pub(super) price: &'a MoneyBody,
    pub(super) stock: &'a StockBody,
    /// The variant's own pictures. If it has none, the product's pictures are shown.
    pub(super) images: &'a [ProductImageBody],
    pub(super) is_gone: bool,
    /// Whether a current sale has units of this variant. It is set only when the page offers the product
    /// outside a sale.
    pub(super) is_in_sale: bool,
}

impl<'a> Offer<'a> {
    pub(in crate::store) fn of_sale(sale: &'a SaleBody) -> Self {
        // Hide the variants that have never been stocked. If no variant has been stocked yet, show them
        // anyway, so that buyers see what the sale will offer.
        let has_units = sale.variants.iter().any(|it| !it.never_stocked);
        let offered = sale.variants.iter().zip(0..).filter(|(it, _)| {
            it.state != SaleState::Discontinued && !(has_units && it.never_stocked)
        });
        let variants = offered.map(|(it, position)| Variant {
            id: &it.sale_id,
            position,
            product_id: &it.product_id,
            options: &it.options,
            price: &it.price,
            stock: &it.stock,
            images: &it.images,
            is_gone: it.state == SaleState::SoldOut || is_empty(&it.stock),
            is_in_sale: false,
        });
        Self {
            id: &sale.id,
            sale: Some(sale),
            variants: variants.collect(),
            is_sold_out: sale.state == SaleState::SoldOut,
            has_waitlist: sale.waitlist,
            own_price: &sale.price,
            chosen: None,
            lead: None,
            colour: None,
            entries_open_at: None,
            ms_until_opening: 0,
            can_remind: false,
            queued: Vec::new(),
        }
    }

    /// Builds the offer for a product's general stock, which is its units outside any sale. `sales` are
    /// the product's current sales.
    pub(in crate::store) fn of_product(product: &'a ProductBody, sales: &[SaleBody]) -> Self {
        let has_units = |sale: &SaleBody, id: &str| {
            sale.product_id == id
                || sale
                    .variants
                    .iter()
                    .any(|it| it.product_id == id && it.state != SaleState::SoldOut)
        };
        let offered = product
            .variants
            .iter()
            .zip(0..)
            .filter(|(it, _)| it.status != Availability::Discontinued);
        let variants = offered.map(|(it, position)| Variant {
            id: &it.id,
            position,
            product_id: &it.id,
            options: &it.options,
            price: &it.price,
            stock: &it.stock,
            images: &it.images,
            is_gone: it.status != Availability::Available,
            is_in_sale: sales.iter().any(|sale| has_units(sale, &it.id)),
        });
        Self {
            id: &product.id,
            sale: None,
            variants: variants.collect(),
            is_sold_out: product.status != Availability::Available,
            has_waitlist: product.waitlist,
            own_price: &product.price,
            chosen: None,
            lead: None,
            colour: None,
            entries_open_at: None,
            ms_until_opening: 0,
            can_remind: false,
            queued: Vec::new(),
        }
    }

    /// Selects the variant whose sale id or product id is `id`, and returns the offer. If there is only
    /// one variant, it is always selected. If `id` is the name of a colour, selects that colour but no
    /// size.
    pub(super) fn choosing(mut self, id: Option<&str>) -> Self {
        let is_named = |it: &Variant<'_>| id == Some(it.id) || id == Some(it.product_id);
        let only = (self.variants.len() == 1).then_some(0);
        self.chosen = self.variants.iter().position(is_named).or(only);
        self.lead = picture::option(self.variants.iter().map(|it| (it.options, it.images)));
        self.colour = self.variants.iter().position(|it| id.is_some() && self.colour_of(it) == id);
        self
    }

    /// Returns the selected variant's id, or else the selected colour's name, as [`Self::choosing`]
    /// accepts it. Returns `None` if neither is selected.
    pub(super) fn choice(&self) -> Option<&'a str> {
        self.chosen().map(|it| it.id).or_else(|| self.colour_of(self.variants.get(self.colour?)?))
    }

    /// Checks whether every variant has several options, so that buyers choose in two steps, such as
    /// colour and then size. Also returns `true` if there are no variants.
    pub(super) fn has_colours(&self) -> bool {
        self.variants.iter().all(|it| it.options.len() > 1)
    }

    /// Returns the names and values of a variant's options, in the order in which buyers choose
    /// them.
    pub(super) fn options_of(&self, variant: &Variant<'a>) -> Vec<(&'a str, &'a str)> {
        let all = variant.options.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let mut options: Vec<_> = all.collect();
        options.sort_by_key(|(name, _)| Some(*name) != self.lead);
        options
    }

    /// Returns a variant's "colour", which buyers choose first: its value for the option that the
    /// pictures depend on, or else for its first option.
    pub(super) fn colour_of(&self, variant: &Variant<'a>) -> Option<&'a str> {
        let led = self.lead.and_then(|name| variant.options.get(name));
        led.or_else(|| variant.options.values().next()).map(String::as_str)
    }

    /// Returns the variant whose colour the page shows. That is the selected variant, or else the first
    /// variant in the selected colour. If nothing is selected, it is the first variant, provided that
    /// buyers choose a colour in a separate step.
    pub(super) fn shown(&self) -> Option<&Variant<'a>> {
        self.variants.get(self.chosen.or(self.colour).or_else(|| self.has_colours().then_some(0))?)
    }

    /// Returns whether choosing a variant would change the pictures on the page.
    pub(super) fn has_other_pictures(&self, variant: &Variant<'_>) -> bool {
        variant.images != self.shown().map_or_default(|it| it.images)
    }

    /// Returns the URL that shows this page again, with a variant chosen.
    pub(super) fn url(&self, v: &Visit, variant: Option<&str>) -> String {
        let page = if v.method() == Method::POST { &url::page_of(self.id) } else { v.path() };
        v.offer_url(page, variant)
    }

    pub(super) fn chosen(&self) -> Option<&Variant<'a>> {
        self.variants.get(self.chosen?)
    }

    /// Loads the offer's current admission state: the time until the opening, whether reminders and
    /// draw entries are possible, and which units are reserved for a waitlist.
    pub(super) async fn with_admission(mut self, v: &Visit) -> Result<Self, PageError> {
        let may_be_early =
            |sale: &&SaleBody| matches!(sale.state, SaleState::Scheduled | SaleState::Paused);
        if let Some(sale) = self.sale.filter(may_be_early) {
            self.ms_until_opening = ms_until(v, &sale.opens_at);
            self.can_remind = self.ms_until_opening >= LEAD_MS;
        }
        let Some(sale) = self.sale.filter(|sale| waitlist::has_room(sale)) else { return Ok(self) };
        if matches!(sale.state, SaleState::Open | SaleState::SoldOut) {
            let lines = match load::lines(v, sale).await {
                // Ignore a 404 when staff preview an unpublished sale. Its waitlists are not public yet,
                // and nobody can join them.
                Err(error) if error.is_missing() && url::is_preview(v.path()) => return Ok(self),
                lines => lines?,
            };
            let queued = lines.lines.iter().filter(|it| {
                it.waiting > 0 || it.draw.as_ref().is_some_and(|it| *it != DrawState::Drawn)
            });
            self.queued = queued.map(|it| it.sale_id.clone()).collect();
        } else if let Some(at) = sale.opening.entries_open_at.as_deref()
            && ms_until(v, at) > 0
        {
            self.entries_open_at = Some(at);
        }
        Ok(self)
    }

    /// Checks whether the offer is a first-come sale that has not opened yet.
    pub(super) fn is_early(&self) -> bool {
        self.sale.is_some_and(|sale| sale.state == SaleState::Scheduled && !sale.opening.is_draw())
    }

    /// Returns whether the sale is paused, and its opening is still to come.
    pub(super) fn is_paused_early(&self) -> bool {
        self.ms_until_opening > 0 && self.sale.is_some_and(|sale| sale.state == SaleState::Paused)
    }

    /// Checks whether the offer is a sale with a draw that has not opened yet.
    pub(super) fn is_collecting(&self) -> bool {
        self.sale.is_some_and(|sale| sale.state == SaleState::Scheduled && sale.opening.is_draw())
    }

    pub(super) fn needs_code(&self) -> bool {
        self.sale.is_some_and(|sale| sale.access == SaleAccess::Code)
    }

    /// Returns whether the available units of `id`, which is this sale or one of its variants, are
    /// reserved for people on the waitlist.
    pub(super) fn is_queued(&self, id: &str) -> bool {
        self.queued.iter().any(|it| it == id)
    }

    /// Checks whether nothing can be ordered directly: the offer is sold out, or each variant either has
    /// no units left or has them reserved for its waitlist.
    pub(super) fn must_wait(&self) -> bool {
        let is_taken = |it: &Variant<'_>| it.is_gone || self.is_queued(it.id);
        let are_taken = !self.queued.is_empty() && self.variants.iter().all(is_taken);
        self.is_sold_out || are_taken
    }

    /// Returns a copy of the offer with `is_sold_out` overridden and no units reserved for
    /// waitlists.
    pub(super) fn with_sold_out(&self, is_sold_out: bool) -> Self {
        Self { is_sold_out, queued: Vec::new(), ..self.clone() }
    }

    /// Returns a hash of the offer's state, variants and `terms`. The page's script replaces the
    /// offer only when this hash changes.
    pub(super) fn version(&self, terms: &impl fmt::Debug) -> String {
        let sale = self.sale.map(|sale| (&sale.state, &sale.called_off_at));
        let sizes = self.variants.iter().map(|it| (it.id, it.options, it.is_gone, it.price));
        let sizes: Vec<_> = sizes.collect();
        let parts = format!("{:?}", (terms, sale, sizes, self.entries_open_at, &self.queued));
        format!("{:x}", xxh3_64(parts.as_bytes()))
    }

    /// Joins the names of the variants' options, as in `Colour / Size`. It is empty without
    /// variants.
    pub(super) fn option_names(&self) -> String {
        let names = self.variants.first().into_iter().flat_map(|it| it.options.keys());
        names.map(String::as_str).collect::<Vec<_>>().join(" / ")
    }

    pub(super) fn has_one_price(&self) -> bool {
        self.variants.windows(2).all(|pair| pair[0].price == pair[1].price)
    }

    /// Returns the selected variant's price, or else the cheapest variant's. Without variants,
    /// returns the offer's own price.
    pub(super) fn price(&self) -> &'a MoneyBody {
        let cheapest = || self.variants.iter().min_by_key(|it| it.price.amount);
        self.chosen().or_else(cheapest).map_or(self.own_price, |it| it.price)
    }

    pub(in crate::store) fn price_text(&self, v: &Visit) -> String {
        self.amount_text(v, self.price())
    }

    /// Formats `amount` as money. Adds "from" if the variants differ in price and none is selected.
    pub(super) fn amount_text(&self, v: &Visit, amount: &MoneyBody) -> String {
        if self.chosen.is_some() || self.has_one_price() {
            money(v, amount)
        } else {
            text!(v, "catalogue-price-from", price = money(v, amount))
        }
    }
}

impl Variant<'_> {
    /// Joins this variant's option values into a label, such as `Red / 42`.
    pub(super) fn label(&self) -> String {
        self.options.values().map(String::as_str).collect::<Vec<_>>().join(" / ")
    }
}

/// Returns whether `sale` sells `product` or one of its variants.
pub(in crate::store) fn is_sale_of(sale: &SaleBody, product: &ProductBody) -> bool {
    sale.product_id == product.id || product.variants.iter().any(|it| it.id == sale.product_id)
}

/// Returns whether these stock figures show that no units are available.
pub(in crate::store) fn is_empty(stock: &StockBody) -> bool {
    stock.numbers.is_some_and(|it| it.available == 0) || stock.level == Some(StockLevel::None)
}

/// Returns the text that tells buyers how much stock is left: a number, a rough level, or nothing if the
/// stock is hidden.
pub(in crate::store) fn stock_text(v: &Visit, stock: &StockBody) -> String {
    match (stock.numbers, &stock.level) {
        _ if is_empty(stock) => text!(v, "catalogue-sold-out"),
        (Some(numbers), _) => text!(v, "stock-left", count = numbers.available),
        (None, Some(StockLevel::Low)) => text!(v, "stock-almost-gone"),
        (None, Some(_)) => text!(v, "stock-in-stock"),
        (None, None) => String::new(),
    }
}
