//! Looks up the titles of objects that a list gives only by id, and renders links with those titles.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_api_types::op;
use firstcome_api_types::title::{IDS_MAX, Title};
use maud::{Html, html};

use crate::visit::Visit;
use crate::words::word;

/// A page makes at most this many requests for titles.
const REQUESTS_MAX: usize = 5;

/// The titles of the objects that one console page refers to by id.
pub(in crate::console) struct Titles(BTreeMap<String, Title>);

impl Titles {
    /// Reads the titles of these ids from this node. If that fails, the page shows the ids instead.
    pub(in crate::console) async fn of(v: &Visit, ids: Vec<&str>) -> Self {
        let ids: Vec<_> =
            BTreeSet::from_iter(ids).into_iter().filter(|id| folder(id).is_some()).collect();
        let mut titles = BTreeMap::new();
        for chunk in ids.chunks(IDS_MAX).take(REQUESTS_MAX) {
            let request =
                chunk.iter().fold(op::get_titles().local(), |request, id| request.query("id", id));
            if let Ok(found) = v.send(request).await {
                titles.extend(found.titles.into_iter().map(|title| (title.id.clone(), title)));
            }
        }
        Self(titles)
    }

    /// Renders the title of the object `id`, linked to its console page if the visitor may open that
    /// page. If the title is unknown, shows the last characters of the id. An id of a type that has no
    /// console page is shown in full, without a link.
    pub(in crate::console) fn link(&self, v: &Visit, id: &str) -> Html {
        let Some(folder) = folder(id) else { return html! { code { (id) } } };
        let known = self.0.get(id);
        let name =
            match (known.and_then(|it| it.title.as_ref()), known.and_then(|it| it.role.as_ref())) {
                (Some(number), _) if folder == "orders" => html! { code { (number) } },
                (Some(title), _) => html! { bdi { (title) } },
                (None, role) => html! {
                    @if let Some(role) = role { (word(v, role)) " " }
                    code { "…" (id.get(id.len().saturating_sub(6)..).unwrap_or(id)) }
                },
            };
        let may_open = match folder {
            "webhooks" => v.may(op::get_webhook::OPERATION),
            "users" => v.may(op::get_user::OPERATION),
            _ => true,
        };
        html! { @if may_open { a href={ "/console/" (folder) "/" (id) } { (name) } } @else { (name) } }
    }
}

/// Returns the path segment, such as `orders`, under which the console has a page for the object with
/// this id.
fn folder(id: &str) -> Option<&'static str> {
    match id.split_once('_')?.0 {
        "ord" => Some("orders"),
        "prd" => Some("products"),
        "sal" => Some("sales"),
        "whk" => Some("webhooks"),
        "usr" => Some("users"),
        _ => None,
    }
}
