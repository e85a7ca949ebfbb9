//! The buyers of the `pages` workload, a flash sale through the HTML storefront. Ten buyers arrive
//! per second, each at one node. They open the sale, click Buy, and pay with the sandbox provider
//! if they got a unit.

mod browser;

use std::net::SocketAddr;
use std::thread;
use std::time::Duration;

use serde_json::json;

use self::browser::{Browser, Page};
use crate::drive::client_loop::LiveRun;
use crate::record::invocation::Customer;
use crate::record::visit::{VISIT, Visit};

/// The number of buyers. It is enough to sell out even if a third of them reach a failed node.
pub const BUYERS: usize = 220;
/// The time between two buyers.
const ARRIVAL: Duration = Duration::from_millis(100);
/// How long a buyer looks at a page, so that a fault finds buyers at every step.
const READING: Duration = Duration::from_millis(500);
/// How often a page is loaded again while it says that the payment is being confirmed.
const RELOADS_MAX: usize = 30;

/// Runs a buyer thread for each customer, spread over the nodes, and records each visit in the
/// history.
pub fn run(live: &LiveRun, sale: &str, customers: &[Customer]) {
    thread::scope(|scope| {
        for (customer, (node, api)) in customers.iter().zip(live.nodes.iter().cycle()) {
            let visit = Visit {
                customer: customer.id.clone(),
                node: node.clone(),
                came: live.recorder.now(),
                ..Visit::default()
            };
            scope.spawn(move || live.record_event(VISIT, json!(shop(visit, *api, customer, sale))));
            thread::sleep(ARRIVAL);
        }
    });
}

/// Lets one customer try to buy from `sale` through the pages, and returns the record of the visit.
fn shop(visit: Visit, api: SocketAddr, customer: &Customer, sale: &str) -> Visit {
    let mut browser = Browser::new(api, &customer.token, visit);
    if let Err(error) = buy(&mut browser, sale) {
        browser.visit.errors.push(error);
    }
    browser.visit
}

/// Opens the sale's page, orders and pays. A sold-out sale is not an error; an error describes what
/// ended the visit early.
fn buy(browser: &mut Browser, sale: &str) -> Result<(), String> {
    let page = browser.open(&format!("/sales/{sale}"))?;
    let Ok(form) = page.form("action=\"/orders\"") else {
        return if page.says_sold_out() { Ok(()) } else { Err(page.lacks("a buy form")) };
    };
    thread::sleep(READING);
    let page = browser.click(&form)?;
    if page.attribute("data-code") == Some("sold_out") {
        return Ok(());
    }
    let order = page.path.strip_prefix("/orders/").ok_or_else(|| page.lacks("an order"))?;
    browser.visit.order = Some(order.to_owned());
    thread::sleep(READING);
    let mut page = browser.submit(&page.form("/payments\"")?)?;
    for _ in 0..RELOADS_MAX {
        let Some(pause) = page.reloads_after() else { break };
        thread::sleep(pause);
        page = browser.open(&page.path)?;
    }
    browser.visit.paid = is_paid(&page);
    Ok(())
}

fn is_paid(page: &Page) -> bool {
    page.attribute("data-status") == Some("paid")
}
