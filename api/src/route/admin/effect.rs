//! Staff: mail and payment calls that are pending or failed, the state of the circuit breakers,
//! and resending a failed mail.

use firstcome_api_types::{rfc3339, words};
use firstcome_domain::command::MailResend;
use firstcome_domain::effect::{Effect, Lane, Mail, Notice, Work, resendable};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::payment::Provider;
use firstcome_domain::{Action, Done, Outcome, Permission, View as _};
use firstcome_services::outbound::breaker::{BreakerState, BreakerView};
use serde::Serialize;
use utoipa::ToSchema;

use crate::limit::budget::Budget;
use crate::openapi::spec::{Form, Spec, Success, parameter, schema_of};
use crate::pipeline::call::{Call, PageRequest, Read, unexpected};
use crate::problem::{Code, Problem};
use crate::request::body::EmptyBody;
use crate::request::paging::ListName;
use crate::response::answer::Answer;
use crate::route::routes::Routes;

const LIST: Spec = Spec {
    path: "/v1/admin/effects",
    operation: "list_effects",
    tag: "staff: effects",
    summary: "Lists mails that are not sent and calls to payment providers that are not done, newest first by default. Failed mails stay for 7 days.",
    permission: Permission::PaymentsRead,
    budget: Budget::Admin,
    query: &[
        parameter("state", Form::Words(&["waiting", "failed"]), "`waiting` or `failed`."),
        parameter("kind", Form::Words(&["mail", "payment"]), "`mail` or `payment`."),
    ],
    sortable: true,
    success: Success::List(schema_of::<EffectBody>()),
    ..Spec::GET
};
const RESEND: Spec = Spec {
    path: "/v1/admin/effects/{id}/resends",
    operation: "resend_mail",
    tag: "staff: effects",
    summary: "Puts a failed mail back into the queue. A code can be resent until it expires.",
    permission: Permission::OrdersAct,
    budget: Budget::Admin,
    body: Some(schema_of::<EmptyBody>()),
    body_optional: true,
    success: Success::One(schema_of::<ResendBody>()),
    codes: &[Code::MailNotFailed, Code::MailExpired, Code::FeatureUnavailable],
    ..Spec::POST
};

/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes.with(&LIST, list).with(&RESEND, resend)
}

/// A mail that is not sent, or a call to a payment provider that is not done.
#[derive(Serialize, ToSchema)]
#[schema(as = Effect)]
struct EffectBody {
    /// Always `effect`.
    #[schema(example = "effect")]
    object: &'static str,
    /// `eff_...`; of a mail also its `Message-ID`.
    id: String,
    #[schema(value_type = words::EffectKind)]
    kind: &'static str,
    /// What the mail is about, or what the provider is asked.
    #[schema(value_type = words::EffectSubject)]
    subject: &'static str,
    /// The user that a mail is for, if it is for one.
    user_id: Option<String>,
    /// The order that it is about, if it is about one.
    order_id: Option<String>,
    #[schema(value_type = words::EffectState)]
    state: &'static str,
    /// Attempts that failed.
    attempts: u32,
    /// Why the last one failed.
    last_code: Option<String>,
    /// When the next attempt is due; `null` if there is none.
    next_at: Option<String>,
    /// Whether it is a failed mail that staff can resend now.
    resendable: bool,
    created_at: String,
    updated_at: String,
}

impl EffectBody {
    fn of(effect: &Effect, resendable: bool) -> Self {
        let (kind, subject, user, order) = match &effect.work {
            Work::Payment(call) => {
                ("payment", call.call.as_str(), None, Some(call.payment.order()))
            }
            Work::Mail(Mail::Letter { .. }) => ("mail", "code", None, None),
            Work::Mail(Mail::Notice { user, notice }) => {
                let (subject, order) = match notice {
                    Notice::AlreadyRegistered => ("already_registered", None),
                    Notice::PasswordChanged => ("password_changed", None),
                    Notice::SessionReuse => ("session_reuse", None),
                    Notice::Order { order, .. } => ("order", Some(*order)),
                    Notice::Promoted { order } => ("promoted", Some(*order)),
                };
                ("mail", subject, Some(user.to_string()), order)
            }
        };
        Self {
            object: "effect",
            id: effect.id.to_string(),
            kind,
            subject,
            user_id: user,
            order_id: order.map(|order| order.to_string()),
            state: if effect.failed { "failed" } else { "waiting" },
            attempts: effect.attempts,
            last_code: effect.last_code.clone(),
            next_at: (!effect.failed).then(|| rfc3339::format(effect.next_at)),
            resendable,
            created_at: rfc3339::format(effect.row.created.now),
            updated_at: rfc3339::format(effect.row.updated.now),
        }
    }
}

/// A page of effects.
#[derive(Serialize, ToSchema)]
#[schema(as = EffectList)]
struct EffectsBody {
    /// Always `list`.
    #[schema(example = "list")]
    object: &'static str,
    data: Vec<EffectBody>,
    next_cursor: Option<String>,
    /// The circuit breakers of the node that responds. Only the leader sends mail and asks payment
    /// providers.
    breakers: Vec<BreakerBody>,
}

/// A circuit breaker: after repeated failures, attempts pause for a while.
#[derive(Serialize, ToSchema)]
#[schema(as = Breaker)]
struct BreakerBody {
    /// `mail`, or a payment provider: `sandbox`, `toss` or `stripe`.
    #[schema(example = "mail")]
    target: &'static str,
    /// Of which node.
    node: String,
    #[schema(value_type = words::BreakerState)]
    state: &'static str,
    /// Failures in a row.
    failures: u32,
    /// How long until an open one lets an attempt through.
    retry_in_seconds: Option<u64>,
}

impl BreakerBody {
    fn of(node: &str, target: &'static str, breaker: BreakerView) -> Self {
        Self {
            target,
            node: node.to_owned(),
            state: match breaker.state {
                BreakerState::Closed => "closed",
                BreakerState::Open => "open",
                BreakerState::HalfOpen => "half_open",
            },
            failures: breaker.failures,
            retry_in_seconds: breaker.retry_in.map(|wait| wait.as_secs()),
        }
    }
}

async fn list(call: Call) -> Result<Answer, Problem> {
    let failed = match call.query.get("state") {
        None => None,
        Some("waiting") => Some(false),
        Some("failed") => Some(true),
        Some(_) => {
            return Err(Problem::field("/query/state", "invalid", "must be waiting or failed"));
        }
    };
    let lane = match call.query.get("kind") {
        None => None,
        Some("mail") => Some(Lane::Mail),
        Some("payment") => Some(Lane::Payment),
        Some(_) => return Err(Problem::field("/query/kind", "invalid", "must be mail or payment")),
    };
    let (list, now) = (ListName::new("effects"), call.now());
    let PageRequest { list, direction, after, limit } = call.page_of(list, &["state", "kind"])?;
    let read = call.read(|rows| {
        let page = rows.effects(failed, direction, after, limit);
        let wanted = page.items.iter().filter(|it| lane.is_none_or(|lane| it.lane() == lane));
        let can_resend = |it| rows.level() >= Level::SECOND && resendable(rows, it, now).is_ok();
        let items = wanted.map(|it| EffectBody::of(it, can_resend(it)));
        (items.collect(), page.next)
    });
    let Read { value: (items, next), revision } = read.await?;
    let next_cursor = next.and_then(|place| list.cursor(&call.app.keys, &place));
    let (node, options) = (call.app.node.name(), &call.app.options);
    let mail = options.mailer.as_ref().map(|mailer| ("mail", mailer.breaker()));
    let offered = Provider::ALL.into_iter().filter(|provider| options.payments.offers(*provider));
    let payments = offered.map(|provider| (provider.as_str(), options.payments.view(provider)));
    let breakers = mail.into_iter().chain(payments);
    let body = EffectsBody {
        object: "list",
        data: items,
        next_cursor,
        breakers: breakers.map(|(target, view)| BreakerBody::of(node, target, view)).collect(),
    };
    Ok(Answer::json(call.route, &body)?.at(revision))
}

/// A failed mail that is in the queue again.
#[derive(Serialize, ToSchema)]
#[schema(as = MailResend)]
struct ResendBody {
    /// Always `mail_resend`.
    #[schema(example = "mail_resend")]
    object: &'static str,
    /// Of the mail: `eff_...`
    id: String,
}

async fn resend(call: Call) -> Result<Answer, Problem> {
    let EmptyBody {} = call.json()?;
    let reply = call.propose(Action::MailResend(MailResend { id: call.id()? })).await?;
    let Outcome::Done(Done::Noted(id)) = &reply.outcome else { return Err(unexpected(&reply)) };
    call.wrote(&ResendBody { object: "mail_resend", id: id.clone() }, &reply)
}
