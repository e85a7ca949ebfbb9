//! What the pages of sales and products show of their units.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::stock::{Numbers, StockBody};
use firstcome_api_types::variant::{Options, options_text};
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::url;
use crate::visit::Visit;
use crate::words::word;
use firstcome_api_types::op;

/// Sums the stock numbers of a product and its variants, not counting units allocated to sales.
pub(super) fn total(product: &ProductBody) -> Numbers {
    let all = product.variants.iter().map(|it| &it.stock).chain([&product.stock]);
    all.filter_map(|stock: &StockBody| stock.numbers).fold(Numbers::default(), |sum, it| Numbers {
        stocked: sum.stocked.saturating_add(it.stocked),
        available: sum.available.saturating_add(it.available),
        held: sum.held.saturating_add(it.held),
        sold: sum.sold.saturating_add(it.sold),
        scrapped: sum.scrapped.saturating_add(it.scrapped),
        waiting: sum.waiting.saturating_add(it.waiting),
    })
}

/// Returns whether a product has never had units, and has no sale. Only then can it get its first
/// variant.
pub(super) fn is_unused(product: &ProductBody) -> bool {
    total(product).stocked == 0 && product.sales.as_ref().is_none_or(Vec::is_empty)
}

/// Renders a hint with the number of units of a product and its variants that should physically be
/// in stock.
pub(super) fn on_hand(v: &Visit, product: &ProductBody) -> Markup {
    let all = product.variants.iter().map(|it| &it.stock).chain([&product.stock]);
    let units: u64 = all.filter_map(|it| it.on_hand).sum();
    html! { p.hint { (text!(v, "console-stock-on-hand", units = units)) } }
}

pub(super) fn figures(v: &Visit, numbers: Numbers) -> Markup {
    let Numbers { sold, held, available, waiting, .. } = numbers;
    html! {
        dl.figures {
            @for (name, units) in [("sold", sold), ("held", held), ("available", available), ("waiting", waiting.into())] {
                div { dt { (word(v, name)) } dd { (units) } }
            }
        }
        (bar(v, numbers))
    }
}

/// Renders a stacked SVG bar that shows the sold and held units as shares of all stocked units.
pub(super) fn bar(v: &Visit, numbers: Numbers) -> Markup {
    let Numbers { stocked, sold, held, available, .. } = numbers;
    let label = text!(v, "console-stock-summary", sold = sold, held = held, available = available);
    let part = |units: u64| units.saturating_mul(1000) / stocked.max(1);
    let (sold, held) = (part(sold), part(held));
    html! {
        svg.bar viewBox="0 0 1000 10" preserveAspectRatio="none" role="img" aria-label=(label) {
            rect.sold width=(sold) height="10" {}
            rect.held x=(sold) width=(held) height="10" {}
        }
    }
}

/// Renders a link to the orders of a sale or product, and one to its stock ledger if `has_ledger`
/// is true and the visitor may read it.
pub(super) fn links(v: &Visit, id: &str, has_ledger: bool) -> Markup {
    html! {
        a href={ "/console/orders?q=" (id) } { (word(v, "orders")) }
        @if has_ledger && v.may(op::list_ledger::OPERATION) { a href={ "/console" (url::page_of(id)) "/ledger" } { (word(v, "ledger")) } }
    }
}

/// Renders a drop-down for choosing one of `variants`, given as id and options, in a form that
/// changes stock. Renders nothing if there are none.
pub(super) fn variant_select<'v>(
    v: &Visit,
    variants: impl ExactSizeIterator<Item = (&'v str, &'v Options)>,
) -> Markup {
    if variants.len() == 0 {
        return html! {};
    }
    html! {
        div.field { label { span { (word(v, "variant")) }
            select name="variant" required { @for (id, options) in variants { option value=(id) { (options_text(options)) } } }
        } }
    }
}
