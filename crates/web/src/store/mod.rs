//! The storefront: the pages for buyers.

pub(crate) mod access_code;
mod account;
mod address_check;
pub(crate) mod address_form;
mod bank_details;
mod binding;
mod buy;
pub(crate) mod cart;
mod catalogue;
mod checkout;
mod click;
mod clicked_item;
mod crawlers;
mod credentials;
mod draw_check;
mod email_change;
mod erasure;
pub(crate) mod legal;
mod load;
pub(crate) mod loser;
mod name;
mod next_drop;
mod order;
mod payment_pass;
mod place;
mod polling;
mod product;
mod reminder;
mod room;
mod shipping;
pub(crate) mod slip;
mod terms;
mod transfer;
pub(crate) mod unfinished;
mod waitlist;

pub(crate) use waitlist::waitlist_form;

use self::order::steps::{self, Step};
use crate::error::PageError;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;

/// Checks whether a form posted to this path places an order or joins a waitlist.
pub(super) fn is_purchase(path: &str) -> bool {
    matches!(path.trim_matches('/'), "orders" | "places" | "wishlist/orders")
}

/// Routes a request to a page or form of the storefront.
pub(super) async fn page(v: &Visit, parts: &[&str], is_form: bool) -> Result<Page, PageError> {
    match (is_form, parts) {
        (false, [""]) => catalogue::home(v).await,
        (false, ["robots.txt"]) => Ok(crawlers::robots(v)),
        (false, ["sitemap.xml"]) => crawlers::sitemap(v).await,
        (false, ["sales", id]) => product::sale(v, id).await,
        (false, ["sales", id, "embed"]) => catalogue::embedded_sale(v, id).await,
        (false, ["sales", id, "ready"]) => product::ready(v, id).await,
        (false, ["sales", id, "reminder"]) => reminder::show(v, id).await,
        (true, ["sales", id, "reminder"]) => reminder::book(v, id).await,
        (true, ["sales", id, "reminder", "removal"]) => reminder::cancel(v, id).await,
        (false, ["sales", id, "calendar.ics"]) => product::calendar::file(v, id).await,
        (false, ["sales", id, "place"]) => room::find(v, id, "").await,
        (false, ["sales", id, "place", "check"]) => room::find(v, id, "/check").await,
        (false, ["sales", id, "draw"]) => draw_check::public(v, id).await,
        (false, ["products", id]) => product::product(v, id).await,
        (false, ["products", id, "next-drop"]) => next_drop::show(v, id).await,
        (true, ["products", id, "next-drop"]) => next_drop::ask(v, id).await,
        (true, ["products", id, "next-drop", "removal"]) => next_drop::cancel(v, id).await,
        (false, ["sales", id, "preview"]) => product::draft::sale(v, id).await,
        (false, ["products", id, "preview"]) => product::draft::product(v, id).await,
        (false, ["products", id, "embed"]) => catalogue::embedded_product(v, id).await,

        (false, ["orders"]) => order::list(v).await,
        (true, ["orders"]) => click::follow(v, buy::place(v).await).await,
        (false, ["orders", id]) => order::show(v, id).await,
        (false, ["orders", id, "receipt"]) => order::receipt::show(v, id).await,
        (true, ["orders", id, "payments"]) => checkout::choose(v, id).await,
        (false, ["orders", id, "transfer"]) => transfer::show(v, id).await,
        (true, ["orders", id, "commitments"]) => binding::commit(v, id).await,
        (false, ["orders", id, "checkout"]) => checkout::show(v, id).await,
        (false, ["orders", id, "confirmations", key]) => checkout::returned(v, id, key),
        (true, ["orders", id, "confirmations"]) => checkout::confirm(v, id).await,
        (false, ["orders", id, "address"]) => Ok(Page::Redirect(url::order(id))),
        (true, ["orders", id, "address"]) => order::address::set(v, id).await,
        (false, ["withdrawal"]) => order::withdrawal::list(v).await,
        (false, ["withdrawal", "code" | "statement"]) => Ok(order::withdrawal_code::ask(v)),
        (true, ["withdrawal", "code"]) => order::withdrawal_code::request(v).await,
        (true, ["withdrawal", "statement"]) => order::withdrawal_code::submit(v).await,
        (false, ["orders", id, "withdrawals"]) => order::withdrawal::ask(v, id).await,
        (true, ["orders", id, "withdrawals"]) => order::withdrawal::submit(v, id).await,
        (false, ["orders", id, step]) => steps::ask(v, id, Step::named(step)?).await,
        (true, ["orders", id, step]) => steps::take(v, id, Step::named(step)?).await,
        (true, ["places"]) => click::follow(v, waitlist::join(v).await).await,
        (false, ["places", id]) => room::show(v, id).await,
        (false, ["places", id, "confirmation"]) => place::confirmation(v, id).await,
        (false, ["places", id, "check"]) => draw_check::own(v, id).await,
        (false, ["places", id, "receipt"]) => room::receipt(v, id).await,
        (true, ["places", id, "change"]) => room::change(v, id).await,
        (true, ["places", id, "quantity"]) => waitlist::lower(v, id).await,
        (true, ["places", id, "removal"]) => room::leave(v, id).await,
        (false, ["cart"]) => Ok(Page::Redirect("/wishlist".to_owned())),
        (false, ["wishlist"]) => cart::show(v).await,
        (true, ["wishlist"]) => click::follow(v, cart::change::submit(v).await).await,
        (true, ["wishlist", "orders"]) => cart::checkout::submit(v).await,

        (false, ["account"]) => account::show(v).await,
        (true, ["account", "addresses"]) => account::add_address(v).await,
        (true, ["account", "addresses", id, step @ ("default" | "removal")]) => {
            account::change_address(v, id, step).await
        }
        (false, ["account", "export"]) => account::export(v).await,
        (_, ["account", "name"]) => name::change(v).await,
        (_, ["account", "password"]) => credentials::set_password(v).await,
        (_, ["account", "email"]) => email_change::request(v).await,
        (true, ["account", "email", "confirmation"]) => email_change::confirm(v).await,
        (false, ["account", "erasure"]) => erasure::ask(v).await,
        (true, ["account", "erasure"]) => erasure::erase(v).await,
        _ => Err(PageError::NotFound),
    }
}
