//! "New drop": one form that creates a sale, and its product and variants unless they exist.
//!
//! That takes several requests, and it may be interrupted after any of them. So the whole form is
//! checked first, a new product is a draft until the sale exists, and each request's idempotency key
//! is derived from the form's. Resubmitting the form resumes the work, and creates nothing twice.

mod form;
mod grid;
mod pay_time;
mod plan;
mod repeat;
mod stocked;

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::product::{NewProduct, ProductBody, ProductChange};
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::{NewSaleVariant, SaleBody};
use firstcome_api_types::time::TimeBody;
use firstcome_domain::kernel::feature::Feature;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};
use serde::de::DeserializeOwned;

use self::grid::Cell;
use self::pay_time::PAY_SECONDS;
use self::plan::{Plan, Subject, Units};
use super::field::{DISCLOSURE, Field, Kind};
use super::parts::titled;
use super::{admission, colours, paced, redisplay, require_staff, sale_only};
use crate::error::PageError;
use crate::form::new_key;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::url;
use crate::visit::Visit;

/// Returns the fields of the "New drop" form that correspond to fields of the API request that creates a
/// sale.
pub(super) fn fields() -> Vec<Field> {
    let names = "product_id title units price opens_at closes_at per_customer_limit waitlist ships_from pickup_instructions draft restock sale_only";
    let given = names.split(' ').map(|name| Field(name, Kind::Given));
    let others = [&[PAY_SECONDS, DISCLOSURE], admission::OPENING, admission::TERMS].concat();
    given.chain(others).collect()
}

/// Renders the "New drop" link, with `product` preselected if given. Renders nothing if the visitor
/// may not create sales.
pub(super) fn button(v: &Visit, product: Option<&ProductBody>) -> Html {
    let path = match product {
        Some(product) => url::with("/console/sales/new", "product_id", &product.id),
        None => "/console/drops/new".to_owned(),
    };
    html! { @if v.may(op::create_sale::OPERATION) { a.button href=(path) { (text!(v, "console-drop-new")) } } }
}

/// Renders the "New drop" page.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let TimeBody { now, .. } = v.send(op::get_time()).await?;
    let body = if let Some(id) = v.query_param("product_id") {
        let product = v.send(op::get_product(&id)).await?;
        match repeat::draft(&product) {
            Some(draft) => repeat::draft_notice(v, draft),
            None => {
                form::empty(v, Some(&product), repeat::last_sale(v, &product).await?.as_ref(), &now)
            }
        }
    } else {
        let products = v.send(op::list_products().query("limit", 100)).await?.data;
        html! {
            @if !products.is_empty() { (form::chooser(v, &products)) }
            (form::empty(v, None, None, &now))
        }
    };
    Ok(titled(&text!(v, "console-drop-new"), &html! { (form::style()) (body) }))
}

/// Creates the drop from the submitted form, or shows the form again with its errors.
pub(super) async fn submit(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let TimeBody { now, .. } = v.send(op::get_time()).await?;
    let existing = match v.optional_form_value("product_id") {
        Some(id) => Some(v.send(op::get_product(&id)).await?),
        None => None,
    };
    let last = match &existing {
        Some(product) => repeat::last_sale(v, product).await?,
        None => None,
    };
    let again = |problem: &Problem, key: &str, created: Option<&str>| {
        redisplay(v, &text!(v, "console-drop-new"), problem, || {
            html! {
                (form::style())
                @if let Some(id) = created { p.waiting { (text!(v, "console-drop-product-exists")) " " a href={ "/console/products/" (id) } { (v.form_value("name")) } } }
                (form::as_sent(v, existing.as_ref(), last.as_ref(), key))
            }
        })
    };
    let plan = match Plan::entered(v, existing.as_ref(), &now) {
        Err(PageError::Refused(problem)) => return Ok(again(&problem, v.form_value("key"), None)),
        plan => plan?,
    };
    // Refuse if the product already has an unpublished (draft) sale. A draft with the same opening time
    // is let through, because an earlier submission of this same form may have created it.
    let draft = existing.as_ref().and_then(repeat::draft);
    if let Some(draft) = draft.filter(|it| rfc3339::parse(&it.opens_at) != Some(plan.opens_at)) {
        return Ok(refused_for(v, draft));
    }
    let (created, sale) = match &plan.subject {
        Subject::Existing(id) => (None, finish(v, &plan, id).await),
        Subject::New(product) => match post(v, op::create_product(product), "").await {
            Ok(product) => (Some(product.id.clone()), finish(v, &plan, &product.id).await),
            Err(error) => (None, Err(error)),
        },
    };
    if let (Ok(sale), Some(draft)) = (&sale, draft)
        && sale.draft
        && sale.id != draft.id
    {
        // The product already had a draft sale with the same opening time, but it did not come from an
        // earlier submission of this form. So this submission has created a second draft, which must be
        // closed.
        v.send(op::close_sale(&sale.id)).await?;
        return Ok(refused_for(v, draft));
    }
    match sale {
        Ok(sale) => Ok(Page::Redirect(format!("/console/sales/{}", sale.id))),
        // The API stores a refusal under its idempotency key and would replay it, so show the form again
        // with a new key.
        Err(PageError::Refused(mut problem)) if problem.is_about_input() => {
            if problem.code == Code::IdempotencyKeyReused {
                problem.body.title = text!(v, "console-drop-sent-before");
                problem.body.detail = Some(text!(v, "console-drop-sent-before-detail"));
            }
            Ok(again(&problem, &new_key(), created.as_deref()))
        }
        // The error page resubmits this form with the same idempotency key.
        Err(error) => Err(error),
    }
}

/// Returns the error page which says that no sale was created, because the product already has the
/// unpublished sale `draft`.
fn refused_for(v: &Visit, draft: &SaleBody) -> Page {
    let title = text!(v, "console-drop-new");
    let body = html! { h1 { (title) } (repeat::draft_notice(v, draft)) };
    Page::Html(HtmlPage { status: StatusCode::CONFLICT, ..HtmlPage::new(title, body) })
}

/// Completes a new drop for a stored product: creates the planned variants, their pictures and the
/// sale, then publishes the product. Returns the sale.
async fn finish(v: &Visit, plan: &Plan, product_id: &str) -> Result<SaleBody, PageError> {
    let product = v.send(op::get_product(product_id)).await?;
    let is_new = matches!(plan.subject, Subject::New(_));
    // A new product hides its variants as long as it is a draft. Those of an existing one are left to the
    // sale, so that they become public only with it.
    let are_left_to_sale = !is_new && v.shop.level.has(Feature::Unpublished);
    let has_sale = product.sales.as_ref().is_some_and(|sales| !sales.is_empty());
    if let Units::New(cells) = &plan.units
        && !are_left_to_sale
        && (has_sale || (is_new && !product.draft))
        && product.variants.len() < cells.len()
    {
        // This form has already created its sale, and is now resubmitted with more variants. Refuse it:
        // each extra variant would get a new idempotency key and be created, with stock that belongs to
        // no sale.
        let mut problem = Problem::field("", "", String::new());
        problem.body.errors.clear();
        problem.body.code = Code::IdempotencyKeyReused;
        return Err(PageError::Refused(Box::new(problem)));
    }
    let adds_stock = matches!(plan.units, Units::New(_)) && !plan.restocks;
    let is_deferred = plan.is_sale_draft && !adds_stock && !are_left_to_sale;
    let sale_only =
        sale_only::prepare(v, product_id, plan.sale_only.filter(|_| !is_deferred)).await?;
    let (mut variants, cells, restocks) = match &plan.units {
        Units::Plain(_) => (Vec::new(), &[][..], false),
        Units::Stocked(variants, added) => (variants.clone(), &added[..], true),
        Units::New(cells) => (Vec::new(), &cells[..], plan.restocks),
    };
    if are_left_to_sale {
        variants.extend(cells.iter().map(|Cell { options, units, price, images }| {
            NewSaleVariant {
                product_id: None,
                options: Some(options.clone()),
                images: images.clone(),
                units: *units,
                price: price.clone(),
            }
        }));
    } else {
        variants.extend(create_variants(v, &product, cells, (is_new, restocks)).await?);
    }
    colours::save(v, &plan.pictures).await?;
    let sale =
        op::create_sale::OPERATION.with_fields(&[], plan.sale(product_id, variants, sale_only));
    let sale: SaleBody = post(v, sale, "").await?;

    // Publish the product only if it is unchanged since the sale was created. If it has changed, either
    // an earlier submission of this form already published it, or somebody made an edit that resubmitting
    // must not undo.
    let (product, version) = v.get_with_etag(op::get_product(product_id)).await?;
    if product.draft && plan.draft == Some(false) && product.revision <= sale.revision {
        let change = ProductChange { draft: Some(false), ..ProductChange::default() };
        let request = op::update_product(product_id, &change).if_match(version);
        match paced::retry(|| v.send(request.clone())).await {
            Err(PageError::Refused(problem)) if problem.code == Code::VersionMismatch => {}
            done => drop(done?),
        }
    }
    Ok(sale)
}

/// Creates a variant of `product`, with its pictures, for each cell of the grid, and returns the
/// variants for the new sale. Each gets its cell's units as stock, unless the sale itself adds them
/// (`restocks`).
///
/// Unless this form created the product (`is_new`), an existing variant with the same options is reused,
/// and keeps its own stock and pictures. Pauses before each request to stay within the rate limit. After
/// a failure, the variants already created remain.
async fn create_variants(
    v: &Visit,
    product: &ProductBody,
    cells: &[Cell],
    (is_new, restocks): (bool, bool),
) -> Result<Vec<NewSaleVariant>, PageError> {
    let mut variants = Vec::new();
    for (position, Cell { options, units, price, images }) in cells.iter().enumerate() {
        let in_sale = |id| NewSaleVariant {
            product_id: Some(id),
            units: *units,
            price: price.clone(),
            ..NewSaleVariant::default()
        };
        // Reuse a variant that an earlier, failed submission created. The form got a new idempotency key
        // after that failure, so repeating the request would create a duplicate.
        if let Some(made) = product.variants.iter().find(|it| !is_new && it.options == *options) {
            variants.push(in_sale(made.id.clone()));
            continue;
        }
        paced::pause().await;
        let variant = NewProduct {
            parent_id: Some(product.id.clone()),
            options: Some(options.clone()),
            stock: if restocks { 0 } else { *units },
            images: images.clone(),
            ..NewProduct::default()
        };
        let variant = post(v, op::create_product(&variant), &format!("-{position}")).await?;
        variants.push(in_sale(variant.id));
    }
    Ok(variants)
}

/// Sends an API request with retries. Its idempotency key is the form's key plus `suffix`.
async fn post<T: DeserializeOwned>(
    v: &Visit,
    request: Request<T>,
    suffix: &str,
) -> Result<T, PageError> {
    let request = request.key(format!("{}{suffix}", v.form_value("key")));
    paced::retry(|| v.send(request.clone())).await
}
