//! Staff: mail and payment calls that are pending or failed, the state of the circuit breakers,
//! and resending a failed mail.

use firstcome_api_types::effect::{BreakerBody, EffectBody, EffectsBody, ResendBody};
use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_domain::command::MailResend;
use firstcome_domain::effect::{Effect, Lane, Mail, Notice, Work, resendable};
use firstcome_domain::payment::Provider;
use firstcome_domain::{Action, Done, Outcome};
use firstcome_services::outbound::breaker::{BreakerState, BreakerView};

use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::{Call, PageRequest, Read, unexpected};
use crate::problem::Problem;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: effects", budget: Admin }

    /// Lists unsent mails and unfinished calls to payment providers, newest first by default. Failed
    /// mails stay for 7 days.
    list_effects {
        permission: PaymentsRead,
        sortable: true,
        query: &[
            parameter("state", Form::Words(&["waiting", "failed"]), "`waiting` or `failed`."),
            parameter("kind", Form::Words(&["mail", "payment"]), "`mail` or `payment`."),
        ],
    } => list;

    /// Puts a failed mail back into the queue. A mail that contains a code can be resent only until the
    /// code expires.
    resend_mail {
        permission: OrdersAct, body_optional: true, codes: &[MailNotFailed, MailExpired],
    } => resend;
}

fn effect_body(effect: &Effect, resendable: bool) -> EffectBody {
    let (kind, subject, user, order) = match &effect.work {
        Work::Payment(call) => ("payment", call.call.as_str(), None, Some(call.payment.order())),
        Work::Mail(Mail::Letter { .. }) => ("mail", "code", None, None),
        Work::Mail(Mail::Notice { user, notice }) => {
            let (subject, order) = match notice {
                Notice::AlreadyRegistered => ("already_registered", None),
                Notice::PasswordChanged => ("password_changed", None),
                Notice::SessionReuse => ("session_reuse", None),
                Notice::SecondFactorChanged => ("second_factor_changed", None),
                Notice::UsePassword => ("use_password", None),
                Notice::SecondFactorGuessed => ("second_factor_guessed", None),
                Notice::ApiKeyCreated(_) => ("api_key_created", None),
                Notice::Order { order, .. } | Notice::OrderChanged { order, .. } => {
                    ("order", Some(*order))
                }
                Notice::Promoted { order } => ("promoted", Some(*order)),
                Notice::Mailing(_) => ("mailing", None),
                Notice::Reminder { .. } | Notice::NextDrop { .. } => ("reminder", None),
                Notice::Admin(_)
                | Notice::AlarmRaised(_)
                | Notice::AlarmEnded(_)
                | Notice::Digest(_) => ("admin_notice", None),
                Notice::PlaceEnded(_) => ("place_ended", None),
            };
            ("mail", subject, Some(user.to_string()), order)
        }
    };
    EffectBody {
        object: "effect".into(),
        id: effect.id.to_string(),
        kind: kind.into(),
        subject: subject.into(),
        user_id: user,
        order_id: order.map(|order| order.to_string()),
        state: if effect.failed { "failed".into() } else { "waiting".into() },
        attempts: effect.attempts,
        last_code: effect.last_code.clone(),
        next_at: (!effect.failed).then(|| rfc3339::format(effect.next_at)),
        resendable,
        created_at: rfc3339::format(effect.row.created.now),
        updated_at: rfc3339::format(effect.row.updated.now),
    }
}

fn breaker_body(node: &str, target: &'static str, breaker: BreakerView) -> BreakerBody {
    BreakerBody {
        target: target.into(),
        node: node.to_owned(),
        state: match breaker.state {
            BreakerState::Closed => "closed".into(),
            BreakerState::Open => "open".into(),
            BreakerState::HalfOpen => "half_open".into(),
        },
        failures: breaker.failures,
        retry_in_seconds: breaker.retry_in.map(|wait| wait.as_secs()),
    }
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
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
    let list = ListName::new("effects");
    let now = call.now();
    let PageRequest { list, direction, after, limit } = call.page_of(list, &["state", "kind"])?;
    let read = call.read(|rows| {
        let page = rows.effects(failed, direction, after, limit);
        let wanted = page.items.iter().filter(|it| lane.is_none_or(|lane| it.lane() == lane));
        let items = wanted.map(|it| effect_body(it, resendable(rows, it, now).is_ok()));
        (items.collect(), page.next)
    });
    let Read { value: (items, next), revision } = read.await?;
    let next_cursor = next.and_then(|place| list.cursor(&call.app.keys, &place));
    let node = call.app.node.name();
    let options = &call.app.options;
    let mail = options.mailer.as_ref().map(|mailer| ("mail", mailer.breaker()));
    let offered = Provider::ALL.into_iter().filter(|provider| options.payments.offers(*provider));
    let payments = offered.map(|provider| (provider.as_str(), options.payments.view(provider)));
    let breakers = mail.into_iter().chain(payments);
    let body = EffectsBody {
        object: "list".into(),
        data: items,
        next_cursor,
        breakers: breakers.map(|(target, view)| breaker_body(node, target, view)).collect(),
    };
    Ok(ApiResponse::json(call.route, &body)?.at(revision))
}

async fn resend(call: Call) -> Result<ApiResponse, Problem> {
    let EmptyBody {} = call.json()?;
    let reply = call.propose(Action::MailResend(MailResend { id: call.id()? })).await?;
    let Outcome::Done(Done::Noted(id)) = &reply.outcome else { return Err(unexpected(&reply)) };
    call.wrote(&ResendBody { object: "mail_resend".into(), id: id.clone() }, &reply)
}
