//! Sales.

use std::borrow::Cow;

use firstcome_domain::Millis;
use firstcome_domain::sale::{Disclosure, Phase, Sale};
use firstcome_domain::stock::Pool;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::money::MoneyBody;
use crate::rfc3339;
use crate::stock::StockBody;
use crate::words::{self, disclosure_word, phase_word};

/// A sale of a limited number of units of one product.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Sale)]
pub struct SaleBody {
    /// Always `sale`.
    #[schema(example = "sale")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub id: String,
    /// `prd_...`
    pub product_id: String,
    pub title: String,
    /// Price of one unit.
    pub price: MoneyBody,
    /// When it opens, in log time.
    pub opens_at: String,
    /// When it closes, in log time; `null`: when staff close it.
    pub closes_at: Option<String>,
    /// Maximum number of units one customer may hold or own.
    pub per_customer_limit: u32,
    /// How long an order may stay unpaid; `null`: the setting of the cluster.
    pub pay_within_seconds: Option<i64>,
    /// How much of the stock the public sees.
    #[schema(value_type = words::Disclosure)]
    pub disclosure: Cow<'static, str>,
    /// Whether customers may wait in line when it is sold out.
    pub waitlist: bool,
    pub paused: bool,
    #[schema(value_type = words::SaleState)]
    pub state: Cow<'static, str>,
    pub stock: StockBody,
    /// Also the `ETag`.
    pub version: u64,
    pub created_at: String,
    pub updated_at: String,
    /// The log entry that last wrote the sale.
    pub revision: u64,
}

/// A sale with everything its response depends on.
pub struct SaleContext<'a> {
    pub sale: &'a Sale,
    pub pool: &'a Pool,
    pub discontinued: bool,
    pub now: Millis,
    /// Staff see exact stock, whatever is disclosed to the public.
    pub staff: bool,
}

/// The current phase.
pub fn phase(context: &SaleContext<'_>) -> Phase {
    context.sale.phase(context.discontinued, context.pool.balances.available, context.now)
}

/// The stock, as far as it is disclosed.
pub fn stock(context: &SaleContext<'_>) -> StockBody {
    let disclosure = if context.staff { Disclosure::Exact } else { context.sale.disclosure };
    StockBody::sale(context.pool, disclosure, Some(phase(context)))
}

impl SaleBody {
    /// Shows a sale.
    pub fn of(context: &SaleContext<'_>) -> Self {
        let sale = context.sale;
        Self {
            object: "sale".into(),
            id: sale.id.to_string(),
            product_id: sale.product.to_string(),
            title: sale.title.clone(),
            price: MoneyBody::of(sale.price.amount, sale.price.currency),
            opens_at: rfc3339::format(sale.opens_at),
            closes_at: sale.closes_at.map(rfc3339::format),
            per_customer_limit: sale.per_customer_limit,
            pay_within_seconds: sale.pay_within_ms.map(|ms| ms / 1000),
            disclosure: disclosure_word(sale.disclosure).into(),
            waitlist: sale.waitlist,
            paused: sale.paused,
            state: phase_word(phase(context)).into(),
            stock: stock(context),
            version: sale.row.version,
            created_at: rfc3339::format(sale.row.created.now),
            updated_at: rfc3339::format(sale.row.updated.now),
            revision: sale.row.updated.revision.get(),
        }
    }
}
