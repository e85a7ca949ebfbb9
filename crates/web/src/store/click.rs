//! Handles a failed attempt to buy, join a waitlist or add to the cart: redirects to the login, or shows
//! the form again.

use firstcome_api_types::code::Code;
use maud::html;

use super::{buy, clicked_item, product};
use crate::error::PageError;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::{form, intent};

/// Handles the result of buying, joining a waitlist or adding to the cart. If the visitor must log in
/// first, saves the form and redirects to the login page. If the request was refused but other input
/// could succeed, shows the form again. Other results pass through.
pub(super) async fn follow(v: &Visit, result: Result<Page, PageError>) -> Result<Page, PageError> {
    match result {
        Err(PageError::Unauthenticated) if can_wait(v) => Ok(intent::record(
            v,
            clicked_item::describe(v, buy::target(v)?).await,
            buy::quantity(v)?,
        )),
        Err(PageError::Refused(problem)) if can_choose_again(v, &problem) => {
            Box::pin(form_again(v, &problem)).await.ok_or(PageError::Refused(problem))
        }
        result => result,
    }
}

/// Checks whether the submitted form may be saved and replayed after a login. Edits on the cart page may
/// not. Neither may a purchase form without a `price` field, so that nothing is bought at a price that
/// the buyer has not seen.
fn can_wait(v: &Visit) -> bool {
    match v.path() {
        "/orders" => v.optional_form_value("price").is_some(),
        "/wishlist" => v.form_value("next") != "/wishlist",
        _ => true,
    }
}

/// Checks whether to show the product or sale page again after a refused purchase, because other input
/// could succeed. Returns `false` for access code errors. For "sold out", the commonest refusal in a
/// rush, returns `true` only if another variant or a lower quantity could be chosen and the node is not
/// busy.
fn can_choose_again(v: &Visit, problem: &Problem) -> bool {
    let has_choice = v.chosen_variant().is_some() || buy::quantity(v).is_ok_and(|it| it > 1);
    problem.is_about_input()
        && !problem.wants_access_code()
        && (problem.code != Code::SoldOut || (has_choice && !v.host.is_busy()))
}

/// Renders the sale or product page that the refused form came from, with the refusal on top and
/// the buyer's choices kept. Returns `None` if the form came from elsewhere, or the page cannot be
/// rendered.
async fn form_again(v: &Visit, problem: &Problem) -> Option<Page> {
    let page = match v.form_value("next").split('/').collect::<Vec<_>>()[..] {
        ["", "sales", id] => product::sale(v, id).await,
        ["", "products", id] => product::product(v, id).await,
        _ => return None,
    };
    let Ok(Page::Html(page)) = page else { return None };
    let body = html! {
        div data-address=(v.next_without_code()) {
            (form::problem_alert(v, Some(problem)))
            (form::related_orders(v, problem))
        }
        (page.body)
    };
    Some(Page::Html(HtmlPage { status: problem.status_code(), is_public: false, body, ..page }))
}
