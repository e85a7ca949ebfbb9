//! The benchmark: one sale under load from distinct buyers, and an audit afterwards.
//!
//! `phase` generates and measures the load, `tokens` signs the buyers' tokens beforehand, `audit`
//! checks that what was measured really happened, `report` prints the result. Purchases can be
//! measured under background load: `catalogue` creates a large catalogue, `readers` reads it, `abuse`
//! misuses the API, and `round` measures purchases once under each load. Compare ratios within one run.
//! `accounts` creates real buyer accounts, and `paying` pays for their orders.
//! `draw` uses the same clients to enter a sale's lottery, and then measures the draw itself.
//! `opening` measures the rush when a sale opens: many connections, with one purchase attempt on each.

mod abuse;
mod accounts;
mod audit;
mod catalogue;
mod draw;
mod measured;
pub mod opening;
mod paying;
mod phase;
mod plan;
mod readers;
mod reads;
mod report;
mod round;
mod target;
mod tokens;

use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;

use firstcome_api_types::op;
use firstcome_api_types::order::NewOrder;
use firstcome_api_types::product::NewProduct;
use firstcome_api_types::sale::SaleBody;
use firstcome_domain::{AddressId, Role};
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::LocalSet;

pub use self::plan::{Abuse, Beside, Plan, Through};

use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};

use self::audit::Orders;
use self::phase::Load;
use self::target::{ADMIN_LIMIT, Target};
use self::tokens::Tokens;
use crate::{purchase, requests};

/// The stock of a benchmark's sale: more units than any run can sell.
const UNITS: u64 = 1_000_000_000;

/// Runs the benchmark.
pub async fn run(plan: Plan) -> anyhow::Result<Exit> {
    until_interrupted(Box::pin(measure(&plan))).await
}

/// Runs a measurement. Ctrl-C or SIGTERM ends it with an error, and stops the nodes that it started.
async fn until_interrupted(
    measurement: impl Future<Output = anyhow::Result<Exit>>,
) -> anyhow::Result<Exit> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    let local = LocalSet::new();
    tokio::select! {
        done = local.run_until(measurement) => done,
        _ = tokio::signal::ctrl_c() => Err(ExitError::new(Exit::Refused, "interrupted").into()),
        _ = terminate.recv() => Err(ExitError::new(Exit::Refused, "terminated").into()),
        _ = hangup.recv() => Err(ExitError::new(Exit::Refused, "the terminal was closed").into()),
    }
}

/// Sets up nodes, buyers and sales, runs the planned load, audits it and prints the report. Returns
/// `Exit::Refused` if the audit finds violations.
async fn measure(plan: &Plan) -> anyhow::Result<Exit> {
    let target = Target::prepare(plan).await?;
    let through = target.through(plan.through).await?;
    let tokens = Rc::new(match plan.real_buyers {
        Some(count) => {
            Tokens::of_accounts(&target.keys, plan, accounts::create(&target, count).await?)
        }
        None => Tokens::mint(&target.keys, plan),
    });
    catalogue::create(&target, plan.products).await?;
    // A sale with variants has one child sale for each variant. Orders must name a child sale, but the
    // audit counts by the parent. So `offers` lists the ids to order from, and `sales` the ids to audit.
    let mut sales = Vec::new();
    let mut offers = Vec::new();
    for _ in 0..plan.sales {
        let sale = open_sale(plan, &target).await?;
        if sale.variants.is_empty() {
            offers.push(sale.id.clone());
        }
        offers.extend(sale.variants.into_iter().map(|variant| variant.sale_id));
        sales.push(sale.id);
    }
    let order = |sale_id: &String| {
        let address_id = plan.real_buyers.map(|_| AddressId::new(0).to_string());
        serde_json::json!(NewOrder { address_id, ..purchase::order(sale_id) }).to_string()
    };
    let tls = target.tls().map(|tls| tls.config(true)).transpose()?.map(Arc::new);
    let load = |path: &str| Load {
        tls: tls.clone().map(Into::into),
        addresses: through.clone(),
        path: path.to_owned(),
        bodies: offers.iter().map(order).collect(),
        connections: plan.connections,
        warmup: plan.warmup,
        measured: plan.measured,
        rate: plan.rate,
        wanted: None,
        pays: plan.pays,
    };
    let ceiling = if plan.ceiling {
        Some(phase::run(load(op::noop::OPERATION.path), Rc::clone(&tokens)).await?)
    } else {
        None
    };
    if plan.sold_out {
        for sale_id in &offers {
            buy_the_only_unit(&target, sale_id).await?;
        }
    }
    tokens.rewind();
    let since = Instant::now();
    let first_sale = sales.first().map_or("", String::as_str);
    let rounds =
        round::run_all(plan, &target, &load(op::create_order::OPERATION.path), &tokens, first_sale)
            .await?;
    if tokens.is_used_up() && rounds.iter().any(|round| round.purchases.counted.is_empty()) {
        let message = "all buyers had bought before the warm-up was over: raise --real-buyers, or \
                       lower --warmup";
        return Err(ExitError::new(Exit::Usage, message).into());
    }
    let extra = if plan.sold_out { offers.len() as u64 } else { 0 };
    let purchases = || rounds.iter().map(|round| &round.purchases);
    let orders = Orders {
        acknowledged: extra + purchases().map(|it| it.answered("201")).sum::<u64>(),
        unknown: purchases().map(|it| it.lost + it.unknown()).sum(),
        may_expire: since.elapsed() > plan.pay_within,
    };
    let mut audit = audit::run(&target, &sales, orders).await?;
    let wanted = if plan.sold_out { "409 sold_out" } else { "201" };
    let nodes = target.addresses.len();
    // Stop the first cluster, so that the nodes for the draw benchmark have the machine to themselves.
    drop((target, tokens));
    let draw = match plan.entrants {
        Some(entrants) => Some(draw::run(plan, entrants).await?),
        None => None,
    };
    audit.violations.extend(draw.iter().flat_map(|draw| draw.violations.clone()));
    report::print(plan, nodes, ceiling.as_ref(), &rounds, wanted, &audit, draw.as_ref());
    Ok(if audit.violations.is_empty() { Exit::Done } else { Exit::Refused })
}

/// Creates a product, its variants if it has any, and a sale that is open at once.
async fn open_sale(plan: &Plan, target: &Target) -> anyhow::Result<SaleBody> {
    let admin = target.admin(0)?;
    let units = if plan.sold_out { 1 } else { UNITS };
    let product = requests::product("Bench", "Load test.", (15000, "KRW"), 0);
    let product = NewProduct { no_shipping: plan.real_buyers.is_none(), ..product };
    let sale = requests::stock_sale(&admin, product, plan.variants, units, plan.pay_within).await?;
    admin.retry(op::create_sale(&sale)).await
}

/// Buys the only unit of a sale, so that it is sold out.
async fn buy_the_only_unit(target: &Target, sale_id: &str) -> anyhow::Result<()> {
    let address = target.addresses.first().map_or("", String::as_str);
    let buyer =
        Client::as_new_user(address, target.tls(), &target.keys, Role::Customer, ADMIN_LIMIT)?;
    buyer.retry(op::create_order(&purchase::order(sale_id))).await?;
    Ok(())
}
