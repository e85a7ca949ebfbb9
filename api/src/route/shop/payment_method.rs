//! Which payment providers a buyer can choose.

use firstcome_api_types::words;
use firstcome_domain::Permission;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::Unpayable;
use firstcome_domain::value::{Currency, Money};
use serde::Serialize;
use utoipa::ToSchema;

use crate::limit::budget::Budget;
use crate::openapi::spec::{Form, Reads, Spec, Success, parameter, schema_of};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::query::wrong;
use crate::response::answer::Answer;
use crate::route::routes::Routes;

const LIST: Spec = Spec {
    path: "/v1/payment-methods",
    operation: "list_payment_methods",
    tag: "payments",
    summary: "Lists the payment providers, and whether each can be used now, or for a given total.",
    permission: Permission::PublicRead,
    budget: Budget::PublicRead,
    reads: Reads::None,
    query: &[
        parameter("amount", Form::Whole(0, AMOUNT_MAX), "A total in minor units; with `currency`."),
        parameter(
            "currency",
            Form::Pattern("^[A-Z]{3}$"),
            "Its currency, such as `EUR`; with `amount`.",
        ),
    ],
    success: Success::One(schema_of::<MethodsBody>()),
    ..Spec::GET
};

/// More than any order can cost.
const AMOUNT_MAX: u64 = 2_000_000_000_000_000;

/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes.with(&LIST, list)
}

/// The payment providers.
#[derive(Serialize, ToSchema)]
#[schema(as = PaymentMethodList)]
struct MethodsBody {
    /// Always `list`.
    #[schema(example = "list")]
    object: &'static str,
    data: Vec<MethodBody>,
    next_cursor: Option<String>,
}

/// A payment provider.
#[derive(Serialize, ToSchema)]
#[schema(as = PaymentMethod)]
struct MethodBody {
    /// Always `payment_method`.
    #[schema(example = "payment_method")]
    object: &'static str,
    #[schema(value_type = words::PaymentProvider)]
    provider: &'static str,
    /// Whether an order can be paid with it now.
    available: bool,
    /// Why it does not take the total that the request names.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<words::ProviderRefusal>)]
    reason: Option<&'static str>,
}

async fn list(call: Call) -> Result<Answer, Problem> {
    let (payments, total) = (&call.app.options.payments, total(&call)?);
    let shown = |provider: Provider| {
        let is_offered = payments.offers(provider);
        let refusal = total.filter(|_| is_offered).and_then(|it| payments.refusal(provider, it));
        MethodBody {
            object: "payment_method",
            provider: provider.as_str(),
            available: is_offered && refusal.is_none(),
            reason: refusal.map(Unpayable::as_str),
        }
    };
    let data = Provider::ALL.into_iter().map(shown).collect();
    Answer::json(call.route, &MethodsBody { object: "list", data, next_cursor: None })
}

fn total(call: &Call) -> Result<Option<Money>, Problem> {
    let amount = call.query.typed::<u64>("amount", "a whole number of minor units")?;
    match (amount, call.query.get("currency")) {
        (None, None) => Ok(None),
        (None, Some(_)) => Err(wrong("amount", "required", "is required with currency")),
        (Some(_), None) => Err(wrong("currency", "required", "is required with amount")),
        (Some(amount), Some(code)) => {
            let amount = i64::try_from(amount).ok().filter(|_| amount <= AMOUNT_MAX);
            let amount = amount.ok_or_else(|| wrong("amount", "out_of_range", "is too large"))?;
            let invalid = || wrong("currency", "invalid", "must be three capitals, such as EUR");
            Ok(Some(Money { amount, currency: Currency::new(code).ok_or_else(invalid)? }))
        }
    }
}
