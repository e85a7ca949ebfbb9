//! A shop with sizes, shipping fees, tax and a profile.

mod profile;
mod shipping;
mod variant_images;
mod variants;

use std::cell::Cell;

use firstcome_api::ApiOptions;
use firstcome_domain::kernel::version::Level;
use serde_json::{Value, json};

use crate::site::{Reply, Site, path};
use crate::support::shop::contains;

const ANN: u128 = 1;
const BO: u128 = 2;

fn eur(amount: i64) -> Value {
    json!({ "amount": amount, "currency": "EUR" })
}

fn address(country: &str) -> Value {
    json!({ "recipient": "Ann", "phone": "030-1234567", "line1": "Torstr. 1", "country": country })
}

/// Asserts that `actual` contains every field of `pattern`.
#[track_caller]
fn has(actual: &Value, pattern: &Value) {
    assert!(contains(actual, pattern), "{actual:#} lacks {pattern:#}");
}

/// The pointer and the code of the first invalid field.
#[track_caller]
fn invalid(reply: &Reply) -> String {
    let error = reply.is_problem(422, "validation_failed")["errors"][0].take();
    format!("{} {}", error["pointer"].as_str().unwrap(), error["code"].as_str().unwrap())
}

struct Sneakers {
    site: Site,
    keys: Cell<u32>,
}

impl Sneakers {
    async fn start() -> Self {
        Self::start_at(Level::KNOWN).await
    }

    async fn start_at(level: Level) -> Self {
        let options = ApiOptions { test_clock: true, ..ApiOptions::default() };
        Self { site: Site::start_at(level, options).await, keys: Cell::new(0) }
    }

    async fn post_as(&self, token: &str, path: &str, body: Value) -> Reply {
        let key = self.keys.replace(self.keys.get() + 1).to_string();
        self.site.post(path).token(token).key(&key).json(&body).send().await
    }

    async fn staff(&self, path: &str, body: Value) -> Reply {
        self.post_as(&self.site.admin(), path, body).await
    }

    async fn buyer(&self, user: u128, path: &str, body: Value) -> Reply {
        self.post_as(&self.site.customer(user), path, body).await
    }

    async fn read(&self, path: &str) -> Value {
        self.site.get(path).token(&self.site.admin()).send().await.is(200)
    }

    /// Changes what is at `/v1/{what}`, at its current version.
    async fn patch(&self, what: &str, body: Value) -> Reply {
        let version = format!("\"{}\"", self.read(&format!("/v1/{what}")).await["version"]);
        let ask = self.site.ask("PATCH", &format!("/v1/admin/{what}")).token(&self.site.admin());
        ask.header("if-match", &version).json(&body).send().await
    }

    async fn edit(&self, product: &Value, body: Value) -> Reply {
        self.patch(&path(product, "products", ""), body).await
    }
}
