//! Staff routes for managing sales and their stock.

use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::sale::{
    AddedSaleVariant, AllotFrom, AllotmentChange, NewSale, NewSaleVariant, ProductAllotment,
    SaleBody, SaleCancellation, SaleChange, SaleContext,
};
use firstcome_domain::command::{
    Allotment, NewVariant, SaleAllot, SaleCallOff, SaleClose, SaleCreate, SaleCreateExtra,
    SalePause, SaleResume, SaleUpdate, SaleUpdateExtra, SaleVariantAdd,
};
use firstcome_domain::id::{ProductId, SaleId};
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::product::{Product, Variant};
use firstcome_domain::sale::admission::Admission;
use firstcome_domain::sale::{Disclosure, Sale};
use firstcome_domain::value::Money;
use firstcome_domain::value::VARIANTS_MAX;
use firstcome_domain::{Action, Done, Outcome, Permission, View as _};
use firstcome_raft::Reply;
use http::header::IF_MATCH;
use uuid::Uuid;

use super::admission::AdmissionFields;
use super::product::{fresh_id, images};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, unexpected};
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::response::warnings;
use crate::route::table::routes;

routes! {
    with { tag: "staff: sales", permission: SalesWrite, budget: Admin }

    /// Creates a sale. Its units come out of the available stock of the product, or of each variant.
    /// Publishing it makes the product `sale_only`. The response has `warnings` about settings that are
    /// probably unintended.
    create_sale {
        codes: &[
            NotFound, ProductDiscontinued, NotEnoughUnits, UnitsNotDue, IdInUse, TaxNotChosen, ShippingNotChosen,
        ],
    } => create;

    /// Changes a sale. Once the sale is open, its opening time and draw settings cannot be changed, and
    /// its price can be changed only while it is paused. People on the waitlist are notified of new
    /// terms.
    update_sale {
        codes: &[SaleOpen, SaleClosed, PartOfSale, UnitsNotDue, TaxNotChosen, ShippingNotChosen],
    } => update;

    /// Pauses new orders for a sale. Payments and timers continue.
    pause_sale {
        body_optional: true, codes: &[SaleClosed, PartOfSale, VersionMismatch],
    } => |call| step(call, |id, if_version| Action::SalePause(SalePause { id, if_version }));

    /// Resumes a paused sale.
    resume_sale {
        body_optional: true, codes: &[SaleClosed, PartOfSale, VersionMismatch],
    } => |call| step(call, |id, if_version| Action::SaleResume(SaleResume { id, if_version }));

    /// Closes a sale now. Unsold units return to the product.
    close_sale {
        body_optional: true, codes: &[SaleClosed, PartOfSale, VersionMismatch],
    } => |call| step(call, |id, if_version| Action::SaleClose(SaleClose { id, if_version }));

    /// Cancels a sale: closes it, ends its waitlist, cancels its unpaid orders, refunds its units in
    /// unshipped orders, and mails the reason to everybody affected. The product becomes `sale_only`.
    call_off_sale {
        permission: PaymentsResolve, key: KeyRule::Required, codes: &[SaleClosed, PartOfSale],
    } => call_off;

    /// Adds a product variant to a sale. A sale with a draw accepts new variants only before it opens.
    add_sale_variant {
        codes: &[SaleOpen, SaleClosed, PartOfSale, ProductDiscontinued, NotEnoughUnits, UnitsNotDue],
    } => add_variant;

    with {
        tag: "staff: stock",
        permission: StockAdjust,
        budget: Admin,
        key: KeyRule::Required,
        codes: &[SaleClosed, NotEnoughUnits, UnitsNotDue, VariantRequired],
    }

    /// Moves units between a sale and its product's general stock.
    allot_units => allot;

    /// Moves units between a product's general stock and one of its sales.
    allot_units_of_product => allot_of_product;
}

/// The order in which a response lists invalid fields.
const ORDER: &str = "title variants units price amount opens_at closes_at per_customer_limit \
    pay_within_seconds opening admit_per_second waitlist ships_from pickup_instructions draft delta from \
    sale_id reason";
const PICKUP: &str = "/pickup_instructions";

/// The variants that a new sale names.
#[derive(Default)]
struct Variants {
    units: Vec<(ProductId, u64)>,
    prices: Vec<(ProductId, Money)>,
    new: Vec<NewVariant>,
}

impl Variants {
    /// Reads the variants of a new sale. `listed` are those that its product has.
    fn read(named: Vec<NewSaleVariant>, listed: &[Variant], fields: &mut Fields) -> Self {
        fields.range("/variants", named.len(), 1..=VARIANTS_MAX);
        let mut all = Self::default();
        for (at, variant) in named.into_iter().take(VARIANTS_MAX).enumerate() {
            let pointer = |name: &str| format!("/variants/{at}/{name}");
            let id = if let Some(options) = variant.options {
                let is_alone = variant.product_id.is_none();
                fields.check(
                    is_alone,
                    &pointer("options"),
                    "invalid",
                    "must not be sent with product_id",
                );
                let options = fields.options(&pointer("options"), options.iter());
                listed.iter().find(|it| it.options == options).map_or_else(
                    || {
                        let id = fresh_id();
                        all.new.push(NewVariant {
                            id,
                            options,
                            images: images(variant.images, fields),
                        });
                        id
                    },
                    |it| it.product,
                )
            } else {
                let has_images = !variant.images.is_empty();
                fields.check(
                    !has_images,
                    &pointer("images"),
                    "invalid",
                    "must be sent with options",
                );
                // An unparsable id becomes 0, which matches no variant.
                let id = fields.required(&pointer("product_id"), variant.product_id);
                id.and_then(|it| it.parse().ok()).unwrap_or(ProductId::new(0))
            };
            all.units.push((id, variant.units));
            all.prices.extend(variant.price.map(|it| (id, fields.money(&pointer("price"), &it))));
        }
        all
    }
}

/// Returns what a request says about `sale_only`. Before the upgrade is finalized, no sale changes its
/// product, so `false` is left out.
fn sale_only(call: &Call, sent: Option<bool>) -> Option<bool> {
    sent.filter(|it| *it || call.app.node.level().has(Feature::DropDefaults))
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let body: NewSale = call.json()?;
    if body.restock && !call.caller()?.may(Permission::StockAdjust) {
        let detail = "Adding units with restock needs the permission stock:adjust.";
        return Err(Problem::new(Code::PermissionDenied).detail(detail));
    }
    let id = SaleId::new(Uuid::now_v7().as_u128());
    let mut fields = Fields::default();
    let product = body.product_id.parse().ok();
    let mut listed = Vec::new();
    if body.variants.iter().flatten().any(|it| it.options.is_some()) {
        let read = call.read_current(move |rows| {
            let parent = product.and_then(|id| rows.get::<Product>(id));
            parent.map_or_default(|it| Variant::all_of(rows, &it))
        });
        listed = read.await?.value;
    }
    let variants = body.variants.map(|named| Variants::read(named, &listed, &mut fields));
    let units = if variants.is_some() {
        fields.check(body.units.is_none(), "/units", "invalid", "must not be sent with variants");
        0
    } else {
        fields.required("/units", body.units).unwrap_or(0)
    };
    let opens_at = fields.instant("/opens_at", &body.opens_at);
    let admission = AdmissionFields {
        opening: body.opening,
        admit_per_second: body.admit_per_second.map(Some),
        limit_by: body.limit_by.map(Some),
        access: body.access,
    };
    let admission = admission.read(&call, id, &mut fields)?;
    let variants = variants.unwrap_or_default();
    let command = SaleCreate {
        id,
        product: product.unwrap_or(ProductId::new(0)),
        title: fields.tidy("/title", &body.title, false),
        units,
        price: body.price.map(|price| fields.money("/price", &price)),
        opens_at,
        closes_at: body.closes_at.map(|at| fields.instant("/closes_at", &at)),
        per_customer_limit: body.per_customer_limit,
        pay_within_ms: body.pay_within_seconds.map(|seconds| seconds.saturating_mul(1000)),
        disclosure: body.disclosure.into(),
        waitlist: body.waitlist,
        allow_past: body.allow_past,
        variants: variants.units,
        admission: Admission {
            draw: admission.draw.flatten(),
            per_second: admission.per_second.flatten(),
            limit_by: admission.limit_by.flatten(),
            needs_code: admission.needs_code.unwrap_or_default(),
        },
        extra: SaleCreateExtra {
            ships_from: body.ships_from.and_then(|text| fields.date("/ships_from", &text)),
            is_draft: body.draft,
            restocks: body.restock,
            variant_prices: variants.prices,
            new_variants: variants.new,
            sale_only: sale_only(&call, body.sale_only),
            pickup_instructions: fields.tidy_if_any(PICKUP, body.pickup_instructions, true),
        },
    };
    fields.finish_with(command.check(), ORDER)?;
    product.ok_or_else(|| Problem::new(Code::NotFound).detail("There is no such product."))?;
    let reply = call.propose(Action::SaleCreate(command)).await?;
    let (sale, body) = decided(&reply)?;
    let warnings = Some(warnings::bodies(&sale.extra.first_warnings));
    respond(&call, &reply, &SaleBody { warnings, ..body })
}

fn answer(call: &Call, reply: &Reply) -> Result<ApiResponse, Problem> {
    respond(call, reply, &decided(reply)?.1)
}

fn respond(call: &Call, reply: &Reply, sale: &SaleBody) -> Result<ApiResponse, Problem> {
    let answer = call.wrote(sale, reply)?.tagged(sale.version);
    let created = call.route.status == 201;
    Ok(if created { answer.located(format!("/v1/sales/{}", sale.id)) } else { answer })
}

/// Extracts the sale from a command's outcome, and returns both its stored row and the response body for
/// staff.
fn decided(reply: &Reply) -> Result<(&Sale, SaleBody), Problem> {
    let (sale, pool, discontinued, variants) = match &reply.outcome {
        Outcome::Done(Done::Sale(sale, pool, discontinued)) => (sale, pool, discontinued, &[][..]),
        Outcome::Done(Done::ParentSale(sale, pool, discontinued, variants)) => {
            (sale, pool, discontinued, &**variants)
        }
        _ => return Err(unexpected(reply)),
    };
    let context = SaleContext {
        sale,
        pool,
        variants,
        discontinued: *discontinued,
        now: reply.decided.now,
        staff: true,
    };
    Ok((sale, SaleBody::of(&context)))
}

async fn update(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let if_version = call.if_match()?;
    let body: SaleChange = call.json()?;
    let mut fields = Fields::default();
    let admission = AdmissionFields {
        opening: body.opening,
        admit_per_second: body.admit_per_second,
        limit_by: body.limit_by,
        access: body.access,
    };
    let command = SaleUpdate {
        id,
        if_version,
        title: body.title.map(|title| fields.tidy("/title", &title, false)),
        price: body.price.map(|price| fields.money("/price", &price)),
        opens_at: body.opens_at.map(|at| fields.instant("/opens_at", &at)),
        closes_at: body.closes_at.map(|at| at.map(|at| fields.instant("/closes_at", &at))),
        per_customer_limit: body.per_customer_limit,
        pay_within_ms: body.pay_within_seconds.map(|it| it.map(|it| it.saturating_mul(1000))),
        disclosure: body.disclosure.map(Disclosure::from),
        waitlist: body.waitlist,
        admission: admission.read(&call, id, &mut fields)?,
        extra: SaleUpdateExtra {
            ships_from: body.ships_from.map(|text| fields.date("/ships_from", &text?)),
            is_draft: body.draft,
            sale_only: sale_only(&call, body.sale_only),
            pickup_instructions: body
                .pickup_instructions
                .map(|text| fields.tidy_if_any(PICKUP, text, true)),
        },
    };
    fields.finish_with(command.check(), ORDER)?;
    answer(&call, &call.propose(Action::SaleUpdate(command)).await?)
}

async fn step(
    call: Call,
    action: fn(SaleId, Option<u64>) -> Action,
) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let EmptyBody {} = call.json()?;
    // Staff must be able to pause a sale quickly, so `If-Match` is optional here.
    let sent = call.headers.contains_key(IF_MATCH);
    let if_version = sent.then(|| call.if_match()).transpose()?;
    answer(&call, &call.propose(action(id, if_version)).await?)
}

async fn call_off(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let SaleCancellation { reason } = call.json()?;
    let mut fields = Fields::default();
    let command = SaleCallOff { id, reason: fields.tidy("/reason", &reason, false) };
    fields.finish_with(command.check(), ORDER)?;
    answer(&call, &call.propose(Action::SaleCallOff(command)).await?)
}

async fn add_variant(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let AddedSaleVariant { product_id, units, price } = call.json()?;
    let mut fields = Fields::default();
    // An unparsable id becomes 0, which matches no variant.
    let product = product_id.parse().unwrap_or(ProductId::new(0));
    let price = price.map(|price| fields.money("/price", &price));
    let command = SaleVariantAdd { id, product, units, price };
    fields.finish_with(command.check(), ORDER)?;
    answer(&call, &call.propose(Action::SaleVariantAdd(command)).await?)
}

async fn allot(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let body: AllotmentChange = call.json()?;
    let mut fields = Fields::default();
    let backwards = body.delta < 0 && body.from == AllotFrom::New;
    fields.check(!backwards, "/from", "invalid", "units can only be returned to general stock");
    let note = fields.tidy_if_any("/reason", body.reason, false);
    let allotment = match (body.delta > 0, body.from) {
        (true, AllotFrom::General) => Allotment::UpFromGeneral,
        (true, AllotFrom::New) => Allotment::UpFromNew,
        (false, _) => Allotment::Down,
    };
    let command = SaleAllot { id, allotment, quantity: body.delta.unsigned_abs(), note };
    fields.finish_with(command.check(), ORDER)?;
    answer(&call, &call.propose(Action::SaleAllot(command)).await?)
}

async fn allot_of_product(call: Call) -> Result<ApiResponse, Problem> {
    let product: ProductId = call.id()?;
    let body: ProductAllotment = call.json()?;
    let sale: SaleId = body
        .sale_id
        .parse()
        .map_err(|_| Problem::new(Code::NotFound).detail("There is no such sale."))?;
    let mut fields = Fields::default();
    let row = call.app.node.read(|rows| rows.get::<Sale>(sale))?;
    let is_its_sale = row.is_none_or(|row| row.product == product);
    fields.check(is_its_sale, "/sale_id", "invalid", "must be a sale of this product");
    let note = fields.tidy_if_any("/reason", body.reason, false);
    let allotment = if body.delta > 0 { Allotment::Down } else { Allotment::UpFromGeneral };
    let command = SaleAllot { id: sale, allotment, quantity: body.delta.unsigned_abs(), note };
    fields.finish_with(command.check(), ORDER)?;
    answer(&call, &call.propose(Action::SaleAllot(command)).await?)
}
