//! Public reads of the outcome of a draw.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_api_types::outcome::{PlaceBody, PlacesBody};
use firstcome_domain::View as _;
use firstcome_domain::draw::report::DrawReport;
use firstcome_domain::draw::report::act::DrawActs;
use firstcome_domain::sale::Disclosure;

use super::draw::{DRAW, LIMIT, draw_of, page_of, read_sale};
use crate::openapi::spec::{CURSOR, Form, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::query::Consistency;
use crate::response::outcomes::SignedOutcome;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { ..DRAW }

    /// Returns a signed report of what happened to the units and the entries of a draw. Under heavy
    /// traffic it may be up to a second old, unless the request sets `consistency` or `Min-Revision`.
    get_draw_outcome { codes: &[VariantRequired, NotDisclosed] } => outcome;

    /// Lists the results of a draw's entries in the drawn order, up to the last entry processed so far.
    /// The list contains no personal data.
    list_draw_places {
        query: &[
            LIMIT,
            CURSOR,
            parameter(
                "revision",
                Form::Whole(0, u64::MAX),
                "The revision of the outcome that you have read. The page uses it too, if the node still has it.",
            ),
        ],
        codes: &[VariantRequired, NotDisclosed, CursorInvalid],
    } => places;
}

async fn outcome(call: Call) -> Result<ApiResponse, Problem> {
    let outcome = signed(&call, None).await?;
    call.shown(&outcome.body, outcome.read_at)
}

async fn places(call: Call) -> Result<ApiResponse, Problem> {
    let (list, wanted) = page_of(&call, "draw places")?;
    let outcome = signed(&call, call.query.typed("revision", "a revision")?).await?;
    let rows = outcome.places.iter().skip(wanted.start as usize);
    let data = wanted.clone().zip(rows).map(|(place, (quantity, fate))| PlaceBody {
        place,
        quantity: (*quantity).into(),
        fate: fate.as_str().into(),
    });
    let next = if wanted.end < outcome.body.reached { Some(u64::from(wanted.end)) } else { None };
    let page = PlacesBody {
        object: "list".into(),
        data: data.collect(),
        next_cursor: next.and_then(|next| list.cursor(&call.app.keys, &next)),
        revision: outcome.body.revision,
    };
    call.shown(&page, outcome.read_at)
}

/// Returns the signed report on the draw of the sale in the request path. If the client asked for a
/// particular revision (`named`), a cached report of that revision is accepted even if it is outdated.
/// Fails if there is no report, or it is not public yet.
async fn signed(call: &Call, named: Option<u64>) -> Result<Arc<SignedOutcome>, Problem> {
    let read = read_sale(call, |view, sale| {
        let draw = draw_of(view, &sale)?;
        let row = if draw.randomness.is_some() { view.get::<DrawReport>(sale.id) } else { None };
        let row = row.ok_or_else(|| {
            let detail = "It has not been drawn, or was drawn before the shop kept outcomes.";
            Problem::new(Code::NotFound).detail(detail)
        })?;
        let was_public = || view.get::<DrawActs>(sale.id).is_some_and(|it| it.was_public);
        if sale.disclosure != Disclosure::Exact && !sale.closed && !was_public() {
            return Err(Problem::new(Code::NotDisclosed));
        }
        Ok(row)
    });
    let row = read.await?.value;
    let may_lag = call.query.consistency()? != Some(Consistency::Linearizable)
        && !call.headers.contains_key("min-revision");
    let app = Arc::clone(&call.app);
    let ring = call.ring()?;
    let sale = row.sale;
    let compute =
        move || app.node.read(|view| SignedOutcome::read(view, &ring.own.fairness, sale)).ok()?;
    let is_wanted = |revision| revision >= row.revision.get() || Some(revision) == named;
    let outcome = call.app.outcomes.get(sale, is_wanted, may_lag, compute).await;
    outcome.ok_or_else(|| Problem::new(Code::NotReady))
}
