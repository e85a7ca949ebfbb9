//! The banner with the raised alarms, which admins see on every page of the console.

use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::html;

use crate::page::{HtmlPage, Page};
use crate::visit::Visit;

/// How many alarms the banner names. The cluster page lists all.
const SHOWN_MAX: usize = 3;

/// Puts a banner with the first `SHOWN_MAX` raised alarms above a console page. Returns `page`
/// unchanged if it is not HTML, the visitor is not an admin, no alarm is raised, or the alarms
/// cannot be read.
pub(crate) async fn with_alarms(v: &Visit, page: Page) -> Page {
    let Page::Html(shown) = page else { return page };
    // Ignore a failure to read the alarms, so that the requested page is still shown.
    let all = if v.is_admin() { v.send(op::list_alarms()).await.ok() } else { None };
    let Some(all) = all.map(|it| it.data).filter(|all| !all.is_empty()) else {
        return Page::Html(shown);
    };
    let body = html! {
        aside.alarms aria-label=(text!(v, "console-cluster-alarms")) {
            @for alarm in all.iter().take(SHOWN_MAX) {
                p {
                    strong { (v.locale.format(&format!("alarm-{}", alarm.name), None)) } " "
                    span.hint lang="en" {
                        code { (alarm.name) } " · "
                        @if let Some(node) = &alarm.node { (node) ": " } (alarm.detail)
                        " · " (super::help::remedy(&alarm.remedy))
                    }
                }
            }
            p { a href="/console/cluster" { (text!(v, "console-alarms-see-all", count = all.len())) } }
        }
        (shown.body)
    };
    Page::Html(HtmlPage { body, ..shown })
}
