//! "New drop": one form that creates a product, its sizes and their sale.
//!
//! That takes several requests, and it may be interrupted after any of them. So the whole form is
//! checked first, the product is a draft until the sale exists, and each request's idempotency key
//! is derived from the form's. Resubmitting the form resumes the work, and creates nothing twice.

mod form;
mod plan;

use std::time::Duration;

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::product::NewProduct;
use firstcome_api_types::product::ProductChange;
use firstcome_api_types::sale::{NewSaleVariant, SaleBody};
use firstcome_api_types::time::TimeBody;
use firstcome_i18n::text;
use maud::html;
use serde::de::DeserializeOwned;

use self::plan::Plan;
use super::{link, redisplay, require_staff, titled};
use crate::error::PageError;
use crate::form::new_key;
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;

/// Staff may make 20 requests a second by default, and the next page needs some of them.
const PACE: Duration = Duration::from_millis(50);

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    // Refused below feature level 2, which has no drafts.
    v.send(op::get_shop()).await?;
    let TimeBody { now, .. } = v.send(op::get_time()).await?;
    Ok(titled(&text!(v, "console-drop-new"), &form::empty(v, &now)))
}

pub(super) async fn submit(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let title = text!(v, "console-drop-new");
    let TimeBody { now, .. } = v.send(op::get_time()).await?;
    let plan = match Plan::entered(v, &now) {
        Err(PageError::Refused(problem)) => {
            return Ok(redisplay(v, &title, &problem, || form::as_sent(v, v.form_value("key"))));
        }
        plan => plan?,
    };
    let (product_id, sale) = match post(v, op::create_product(&plan.product), "").await {
        Ok(product) => (Some(product.id.clone()), finish(v, &plan, &product.id).await),
        Err(error) => (None, Err(error)),
    };
    match sale {
        Ok(sale) => Ok(Page::Redirect(format!("/console/sales/{}", sale.id))),
        // A refusal is stored under its idempotency key, so this form needs a new key.
        Err(PageError::Refused(mut problem)) if problem.is_about_input() => {
            if problem.code == Code::IdempotencyKeyReused {
                problem.body.title = text!(v, "console-drop-sent-before");
                problem.body.detail = Some(text!(v, "console-drop-sent-before-detail"));
            }
            let body = || {
                html! {
                    @if let Some(id) = &product_id { p.waiting { (text!(v, "console-drop-product-exists")) " " (link(v, id)) } }
                    (form::as_sent(v, &new_key()))
                }
            };
            Ok(redisplay(v, &title, &problem, body))
        }
        // The error page sends the same form again.
        Err(error) => Err(error),
    }
}

/// Adds the sizes and the sale to the draft, and publishes it.
async fn finish(v: &Visit, plan: &Plan, product_id: &str) -> Result<SaleBody, PageError> {
    let (before, _) = v.get_with_etag(op::get_product(product_id)).await?;
    let is_finished = !before.draft || before.sales.is_some_and(|sales| !sales.is_empty());
    if is_finished && before.variants.len() < plan.sizes.len() {
        // The form has gained a size since it was completed. That size has an unused key, so it
        // would be created with units that are in no sale.
        let mut problem = Problem::field("", "", String::new());
        problem.body.errors.clear();
        problem.body.code = Code::IdempotencyKeyReused;
        return Err(PageError::Refused(Box::new(problem)));
    }
    let mut variants = Vec::new();
    for (position, (options, units)) in plan.sizes.iter().enumerate() {
        tokio::time::sleep(PACE).await;
        let variant = NewProduct {
            parent_id: Some(product_id.to_owned()),
            options: Some(options.clone()),
            stock: *units,
            ..NewProduct::default()
        };
        let variant = post(v, op::create_product(&variant), &format!("-{position}")).await?;
        variants.push(NewSaleVariant { product_id: variant.id, units: *units });
    }
    let sale = op::create_sale::OPERATION.with_fields(&[], plan.sale(product_id, variants));
    let sale: SaleBody = post(v, sale, "").await?;
    if !plan.stays_draft {
        publish(v, product_id, &sale).await?;
    }
    Ok(sale)
}

/// Publishes the draft, unless the product was changed after the sale was created: by an earlier
/// attempt, or by somebody whose change a resubmitted form must not undo.
async fn publish(v: &Visit, product_id: &str, sale: &SaleBody) -> Result<(), PageError> {
    let (product, version) = v.get_with_etag(op::get_product(product_id)).await?;
    if product.revision > sale.revision {
        return Ok(());
    }
    let change = ProductChange { draft: Some(false), ..ProductChange::default() };
    match v.send(op::update_product(product_id, &change).if_match(version)).await {
        Err(PageError::Refused(problem)) if problem.code == Code::VersionMismatch => Ok(()),
        done => done.map(drop),
    }
}

/// Creates something under the form's key and a suffix. Waits out the rate limit, for as long as the
/// page may take.
async fn post<T: DeserializeOwned>(
    v: &Visit,
    request: Request<T>,
    suffix: &str,
) -> Result<T, PageError> {
    let request = request.key(format!("{}{suffix}", v.form_value("key")));
    loop {
        match v.send(request.clone()).await {
            Err(PageError::Refused(problem)) if problem.code == Code::RateLimited => {}
            done => return done,
        }
        tokio::time::sleep(4 * PACE).await;
    }
}
