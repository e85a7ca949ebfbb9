//! The stock counts and state badges on the console's pages for sales and products.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::stock::{Numbers, StockBody};
use firstcome_api_types::variant::{Options, options_text};
use firstcome_api_types::words::SaleState;
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts;
use crate::url;
use crate::visit::Visit;
use crate::words::{badge, word};
use firstcome_api_types::op;

/// Sums the stock numbers of a product and its variants, not counting units allocated to sales.
pub(super) fn total(product: &ProductBody) -> Numbers {
    let all = product.variants.iter().map(|it| &it.stock).chain([&product.stock]);
    sum(all.filter_map(|stock: &StockBody| stock.numbers))
}

/// Returns whether a product has never had units, and has no sale. Only then can it get its first
/// variant.
pub(super) fn is_unused(product: &ProductBody) -> bool {
    total(product).stocked == 0 && product.sales.as_ref().is_none_or(Vec::is_empty)
}

/// Sums all stock of the product `id`: its stock outside sales (`own`), plus its units in the open and
/// upcoming `sales`. The product must not have variants. If it is itself a variant, `sales` may be its
/// parent product's sales.
pub(super) fn everywhere(id: &str, own: &StockBody, sales: &[SaleBody]) -> Numbers {
    let of_sale =
        |sale: &SaleBody| match sale.variants.iter().find(|variant| variant.product_id == id) {
            Some(variant) => variant.stock.numbers,
            None if sale.product_id == id && sale.variants.is_empty() => sale.stock.numbers,
            None => None,
        };
    sum(sales.iter().filter_map(of_sale).chain(own.numbers))
}

/// Adds up the stock figures (available, held, sold and so on) of several products or sales.
pub(super) fn sum(all: impl Iterator<Item = Numbers>) -> Numbers {
    all.fold(Numbers::default(), |sum, it| Numbers {
        stocked: sum.stocked.saturating_add(it.stocked),
        available: sum.available.saturating_add(it.available),
        held: sum.held.saturating_add(it.held),
        sold: sum.sold.saturating_add(it.sold),
        scrapped: sum.scrapped.saturating_add(it.scrapped),
        waiting: sum.waiting.saturating_add(it.waiting),
    })
}

/// Returns how many units of a product and its variants should be on the shelf.
pub(super) fn on_hand(product: &ProductBody) -> u64 {
    let all = product.variants.iter().map(|it| &it.stock).chain([&product.stock]);
    all.filter_map(|it| it.on_hand).sum()
}

/// Renders the counts of sold units, held units and waiting buyers for a cell of a variant grid,
/// omitting any that is zero.
pub(super) fn others(v: &Visit, numbers: Numbers) -> Html {
    let counts =
        [("sold", numbers.sold), ("held", numbers.held), ("waiting", numbers.waiting.into())];
    html! { @for (name, count) in counts { @if count > 0 { small { (word(v, name)) ": " (count) } } } }
}

pub(super) fn figures(v: &Visit, numbers: Numbers) -> Html {
    let Numbers { sold, held, available, waiting, .. } = numbers;
    let counts =
        [("sold", sold), ("held", held), ("available", available), ("waiting", waiting.into())];
    html! { (parts::figures(v, counts)) (bar(v, numbers)) }
}

/// Renders a stacked SVG bar that shows the sold and held units as shares of all stocked units.
pub(super) fn bar(v: &Visit, numbers: Numbers) -> Html {
    let Numbers { stocked, sold, held, available, .. } = numbers;
    let label = text!(v, "console-stock-summary", sold = sold, held = held, available = available);
    let part = |units: u64| units.saturating_mul(1000) / stocked.max(1);
    let sold = part(sold);
    let held = part(held);
    html! {
        svg.bar viewBox="0 0 1000 10" preserveAspectRatio="none" role="img" aria-label=(label) {
            rect.sold width=(sold) height="10" {}
            rect.held x=(sold) width=(held) height="10" {}
        }
    }
}

/// Renders a label, which links to the ledger of a sale or product if the visitor may read that.
pub(super) fn ledger_link(v: &Visit, id: &str, label: &str) -> Html {
    html! {
        @if v.may(op::list_ledger::OPERATION) { a href={ "/console" (url::page_of(id)) "/ledger" } { (label) } } @else { span { (label) } }
    }
}

/// Renders a drop-down for choosing one of `variants`, given as id and options, in a form that
/// changes stock. Renders nothing if there are none.
pub(super) fn variant_select<'v>(
    v: &Visit,
    variants: impl ExactSizeIterator<Item = (&'v str, &'v Options)>,
) -> Html {
    if variants.len() == 0 {
        return html! {};
    }
    html! {
        div.field { label { span { (word(v, "variant")) }
            select name="variant" required { @for (id, options) in variants { option value=(id) { (options_text(options)) } } }
        } }
    }
}

/// Renders a badge with the sale's state. A canceled (called-off) sale gets its own badge instead of
/// "closed". An unpublished sale shows "draft" instead of "open" or "scheduled", whatever its dates are.
pub(super) fn sale_state(v: &Visit, sale: &SaleBody, is_draft: bool) -> Html {
    let state = match sale.state {
        _ if sale.called_off_at.is_some() => "called_off",
        SaleState::Closed => sale.state.as_str(),
        _ if is_draft => "draft",
        _ => sale.state.as_str(),
    };
    badge(v, state)
}
