//! Lists: tabs, a search form, a table, and the link to the next page.

use firstcome_api_types::list::List;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::url;
use crate::visit::Visit;
use crate::words::word;

/// A link to one of several views of a page.
pub(in crate::console) struct Tab {
    /// The translation key of the tab's label.
    pub(in crate::console) name: &'static str,
    pub(in crate::console) path: String,
    /// The number of items in the tab's view, if it is known and not 0.
    pub(in crate::console) count: Option<String>,
    pub(in crate::console) is_current: bool,
}

/// Renders a row of tabs. `label` names the row for screen readers.
pub(in crate::console) fn tabs(
    v: &Visit,
    label: &str,
    tabs: impl IntoIterator<Item = Tab>,
) -> Html {
    html! {
        nav.tabs aria-label=(label) { @for tab in tabs {
            a href=(tab.path) aria-current=[tab.is_current.then_some("page")] {
                (word(v, tab.name))
                @if let Some(count) = tab.count { " " span.tally { (count) } }
            }
        } }
    }
}

/// Renders a table whose column headings are the translated `heads`. A column with an empty heading is
/// left out. On a phone, each row becomes a card.
pub(in crate::console) fn table<const N: usize>(
    v: &Visit,
    heads: [&str; N],
    rows: impl IntoIterator<Item = [Html; N]>,
) -> Html {
    let heads = heads.map(|head| (!head.is_empty()).then(|| word(v, head)));
    let mut rows = rows.into_iter().peekable();
    if rows.peek().is_none() {
        return html! { p.empty { (text!(v, "console-nothing-here")) } };
    }
    html! {
        table.records {
            thead { tr { @for head in heads.iter().flatten() { th scope="col" { (head) } } } }
            tbody { @for row in rows {
                tr { @for (head, cell) in heads.iter().zip(row) {
                    @if let Some(head) = head { td data-head=(head) { span { (cell) } } }
                } }
            } }
        }
    }
}

/// Renders a value as the content of a table cell.
pub(in crate::console) fn cell(value: impl maud::ToHtml) -> Html {
    value.to_html()
}

/// Renders an optional value as the content of a table cell, with a dash for `None`.
pub(in crate::console) fn or_dash(value: Option<impl maud::ToHtml>) -> Html {
    value.map_or_else(|| cell("–"), cell)
}

/// Renders the link to the next page of a list, if there is one. `kept` holds further query parameters
/// for the link, each formatted as `&name=value`.
pub(in crate::console) fn more<T>(v: &Visit, list: &List<T>, kept: &str) -> Html {
    html! {
        @if let Some(cursor) = &list.next_cursor {
            p { a.button.quiet rel="next" href={ (v.path()) "?cursor=" (url::encode(cursor)) (kept) } {
                (text!(v, "console-next-page"))
            } }
        }
    }
}

/// Renders a search form: a text box for the query parameter `name`, and a drop-down of `words` for
/// the parameter `filter`.
pub(in crate::console) fn search(
    v: &Visit,
    (name, label): (&str, &str),
    (filter, words): (&str, &[&str]),
) -> Html {
    let chosen = v.query_param(filter).unwrap_or_default();
    html! {
        form.search role="search" {
            input type="search" name=(name) value=[v.query_param(name)] aria-label=(label) placeholder=(label);
            select name=(filter) aria-label=(word(v, filter)) {
                option value="" { (text!(v, "console-all")) }
                @for name in words { option value=(name) selected[*name == chosen] { (word(v, name)) } }
            }
            button.quiet { (text!(v, "common-search")) }
        }
    }
}
