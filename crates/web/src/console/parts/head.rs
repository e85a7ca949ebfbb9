//! Layout components of console pages: the page header with its action buttons, dialogs, and boxes that
//! group content.

use firstcome_i18n::text;
use maud::{Html, html};
use xxhash_rust::xxh3::xxh3_64;

use crate::markup;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// The title of a page, with at most one main action and a menu for the others.
pub(in crate::console) struct Head<'t> {
    pub(in crate::console) title: &'t str,
    /// The markup below the title that shows the state of the page's subject, such as an order's status.
    pub(in crate::console) facts: Html,
    pub(in crate::console) main: Html,
    pub(in crate::console) menu: Html,
    /// A version marker for a page that updates live. The page's script replaces the header's action
    /// buttons only when this value changes, so that an update does not close an open dialog.
    pub(in crate::console) live: Option<String>,
}

impl<'t> Head<'t> {
    pub(in crate::console) fn new(title: &'t str) -> Self {
        Self { title, facts: html! {}, main: html! {}, menu: html! {}, live: None }
    }

    /// Renders a console page with this header above `body`.
    pub(in crate::console) fn page(&self, v: &Visit, body: &Html) -> Page {
        let whole = html! {
            header.head {
                h1 { (self.title) }
                div.actions data-live=[&self.live] {
                    @if !markup::is_empty(&self.main) { div.main { (self.main) } }
                    (menu(v, &self.menu))
                }
                (self.facts)
            }
            (body)
        };
        Page::private(self.title, whole)
    }
}

/// Renders a page with a title and a body, but no action buttons.
pub(in crate::console) fn titled(title: &str, body: &Html) -> Page {
    Page::private(title, html! { h1 { (title) } (body) })
}

/// Renders a menu of buttons and links, or nothing if there are none.
pub(in crate::console) fn menu(v: &Visit, items: &Html) -> Html {
    html! { @if !markup::is_empty(items) {
        details.menu { summary.button.quiet { (text!(v, "console-sale-more")) } div { (items) } }
    } }
}

/// Renders a button that opens `content` in a popover dialog, without shifting the page's layout. `name`
/// distinguishes dialogs on one page that have the same label.
pub(in crate::console) fn dialog(v: &Visit, name: &str, label: &str, content: &Html) -> Html {
    let id = format!("dialog-{:x}", xxh3_64(format!("{name} {label}").as_bytes()));
    html! {
        button.quiet type="button" popovertarget=(id) { (label) "…" }
        div.dialog id=(id) popover role="dialog" aria-label=(label) {
            div.heading {
                h2 { (label) }
                button.quiet type="button" popovertarget=(id) popovertargetaction="hide" aria-label=(text!(v, "console-close")) { "✕" }
            }
            (content)
        }
    }
}

/// Renders a box with a heading, or nothing if it has no content.
pub(in crate::console) fn card(title: &str, content: &Html) -> Html {
    html! { @if !markup::is_empty(content) { section.box { h2 { (title) } (content) } } }
}

/// Renders a row of figures, each below its translated label.
pub(in crate::console) fn figures<'n, T: maud::ToHtml>(
    v: &Visit,
    figures: impl IntoIterator<Item = (&'n str, T)>,
) -> Html {
    html! { dl.figures { @for (name, value) in figures { div { dt { (word(v, name)) } dd { (value) } } } } }
}
