//! The requests of the `variants` workload, except orders and waitlist requests, and a lookup of
//! the sales that those requests created.

use std::collections::BTreeMap;

use anyhow::Context;
use serde::Deserialize;
use serde_json::{Value, json};

use super::history::{End, History};
use super::http::Request;
use super::invocation::Invocation;
use super::payment::UNIT_PRICE;

const PARENT: &str = "parent";
const VARIANT: &str = "variant";
const SALE: &str = "variant_sale";
const ADVANCE: &str = "advance";

/// General stock of each variant: more than the sales of any run take.
const STOCK: u64 = 1_000_000;
/// The shortest hold that is allowed.
pub const PAY_WITHIN_SECONDS: u64 = 60;

/// Whether the operation `f` is one of this module's requests.
pub fn covers(f: &str) -> bool {
    matches!(f, PARENT | VARIANT | SALE | ADVANCE)
}

/// Staff creates a product that will have variants.
pub fn parent(staff: &str, key: &str) -> Invocation {
    let price = json!({"amount": UNIT_PRICE, "currency": "KRW"});
    let body = json!({"name": key, "price": price, "stock": 0, "no_shipping": true});
    let request = Request::post("/v1/admin/products", staff, key, body);
    Invocation { f: PARENT, pool: None, value: Value::Null, request }
}

/// Builds the staff request that adds a variant named `size` to the product `parent`.
pub fn variant(staff: &str, key: &str, parent: &str, size: usize) -> Invocation {
    let body = json!({"parent_id": parent, "options": {"Size": size.to_string()}, "stock": STOCK});
    let request = Request::post("/v1/admin/products", staff, key, body);
    Invocation { f: VARIANT, pool: Some(parent.to_owned()), value: json!({"size": size}), request }
}

/// A sale over variants to be created. It has a waitlist.
#[derive(Clone, Debug)]
pub struct NewSale<'a> {
    /// `prd_...`
    pub parent: &'a str,
    /// Each variant with its units.
    pub variants: Vec<(&'a str, u64)>,
    /// Units per customer, over all variants.
    pub limit: u64,
    /// RFC 3339.
    pub opens_at: &'a str,
}

/// Staff creates a sale over variants.
pub fn sale(staff: &str, key: &str, new: &NewSale<'_>) -> Invocation {
    let variants = new.variants.iter().map(|(id, units)| json!({"product_id": id, "units": units}));
    let body = json!({
        "product_id": new.parent, "title": key, "variants": variants.collect::<Vec<_>>(),
        "opens_at": new.opens_at, "allow_past": true, "per_customer_limit": new.limit,
        "pay_within_seconds": PAY_WITHIN_SECONDS, "waitlist": true,
    });
    let units: Vec<u64> = new.variants.iter().map(|(_, units)| *units).collect();
    let request = Request::post("/v1/admin/sales", staff, key, body);
    Invocation { f: SALE, pool: None, value: json!({"units": units, "limit": new.limit}), request }
}

/// Staff moves the test clock forward.
pub fn advance(staff: &str, key: &str, seconds: u64) -> Invocation {
    let value = json!({"seconds": seconds});
    let request = Request::post("/v1/admin/test-clock/advances", staff, key, value.clone());
    Invocation { f: ADVANCE, pool: None, value, request }
}

/// Extracts the response fields that the history records; `None` if they are missing.
pub(super) fn answer(f: &str, body: &Value) -> Option<Value> {
    Some(match f {
        SALE => {
            let ids = body.get("variants")?.as_array()?.iter().map(|it| it.get("sale_id"));
            json!({"sale": body.get("id")?, "variants": ids.collect::<Option<Vec<_>>>()?})
        }
        ADVANCE => json!({}),
        _ => json!({"product": body.get("id")?}),
    })
}

/// The answer to [`sale`].
#[derive(Debug, Deserialize)]
pub struct CreatedSale {
    /// The whole sale.
    pub sale: String,
    /// The sale of each variant, in the order of the request.
    pub variants: Vec<String>,
}

/// The sale of one variant, as staff asked for it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VariantSale {
    /// The whole sale.
    pub whole: String,
    /// Its own units.
    pub units: u64,
    /// Units per customer, over the whole sale.
    pub limit: u64,
    /// The revision that created it.
    pub revision: u64,
}

/// The sales of all variants whose creation was acknowledged, by id.
pub fn sales(history: &History) -> anyhow::Result<BTreeMap<String, VariantSale>> {
    #[derive(Deserialize)]
    struct Asked {
        units: Vec<u64>,
        limit: u64,
    }

    let mut sales = BTreeMap::new();
    for attempt in history.attempts.iter().filter(|attempt| attempt.f == SALE) {
        let End::Ok { value, rev, .. } = &attempt.end else { continue };
        if value.get("refused").is_some() {
            continue;
        }
        let place = || format!("{SALE} at {} ns", attempt.called);
        let Asked { units, limit } = Asked::deserialize(&attempt.asked).with_context(place)?;
        let created = CreatedSale::deserialize(value).with_context(place)?;
        for (id, units) in created.variants.into_iter().zip(units) {
            let whole = created.sale.clone();
            sales.insert(id, VariantSale { whole, units, limit, revision: *rev });
        }
    }
    Ok(sales)
}
