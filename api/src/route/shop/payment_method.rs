//! Which payment providers a buyer can choose.

use firstcome_api_types::op;
use firstcome_api_types::payment_method::{MethodBody, MethodsBody};
use firstcome_domain::field;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::Unpayable;
use firstcome_domain::payment::ways::is_paused;
use firstcome_domain::value::{Currency, Money};
use firstcome_services::payment::StripeMethods;
use firstcome_services::payment::alarms::refuses_account;

use crate::openapi::spec::{Form, Reads, parameter};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::fields;
use crate::request::query::wrong;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The largest `amount` that the query accepts, which is more than any order can cost.
const AMOUNT_MAX: u64 = 2_000_000_000_000_000;

routes! {
    with { tag: "payments", permission: PublicRead, budget: PublicRead }

    /// Lists the payment providers, and whether each can be used now, or for a given total.
    list_payment_methods {
        reads: Reads::None,
        query: &[
            parameter("amount", Form::Whole(0, AMOUNT_MAX), "A total in minor units; with `currency`."),
            parameter(
                "currency",
                Form::Pattern("^[A-Z]{3}$"),
                "Its currency, such as `EUR`; with `amount`.",
            ),
        ],
    } => list;
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let payments = &call.app.options.payments;
    let total = total(&call)?;
    let now = call.now();
    let refusing = call
        .read_applied(|rows| {
            Provider::ALL.map(|it| refuses_account(rows, it, now) || is_paused(rows, it, now))
        })?
        .value;
    let shown = |(provider, is_refusing): (Provider, bool)| {
        let is_offered = super::payment::offers(&call, provider);
        let refusal = match total {
            Some(total) if is_offered => payments.refusal(provider, total),
            _ => None,
        };
        MethodBody {
            object: "payment_method".into(),
            provider: provider.as_str().into(),
            available: is_offered && refusal.is_none() && !is_refusing,
            suspended: is_offered && is_refusing,
            methods: Some(payments.stripe_methods())
                .filter(|it| provider == Provider::Stripe && *it != StripeMethods::Card)
                .map(|it| it.to_string()),
            reason: refusal.map(Unpayable::as_str).map(Into::into),
        }
    };
    let data = Provider::ALL
        .into_iter()
        .zip(refusing)
        .filter(|(it, _)| *it != Provider::External || payments.offers(*it))
        .map(shown)
        .collect();
    ApiResponse::json(call.route, &MethodsBody { object: "list".into(), data, next_cursor: None })
}

fn total(call: &Call) -> Result<Option<Money>, Problem> {
    let amount = call.query.typed::<u64>("amount", "a whole number of minor units")?;
    match (amount, call.query.get("currency")) {
        (None, None) => Ok(None),
        (None, Some(_)) => Err(wrong("amount", "required", "is required with currency")),
        (Some(_), None) => Err(wrong("currency", "required", "is required with amount")),
        (Some(amount), Some(code)) => {
            fields::require(field::check().range("/query/amount", amount, 0..=AMOUNT_MAX))?;
            let amount = amount.cast_signed();
            let invalid = || wrong("currency", "invalid", "must be three letters, such as EUR");
            Ok(Some(Money { amount, currency: Currency::new(code).ok_or_else(invalid)? }))
        }
    }
}
