//! Routes for the connections to external services. A change needs the master key: a stolen login
//! must not redirect money or sign-in codes.

use std::time::Duration;

use firstcome_api_types::connection::{ConnectionBody, ConnectionChange, ConnectionTestBody};
use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_domain::Action;
use firstcome_domain::OrderId;
use firstcome_domain::connection::Service;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::payment::ways::{ProviderPause, STRANDED_MAX};
use firstcome_raft::Reply;
use firstcome_services::connection::{ChangeError, Connections, Invalid, Prepared, TestFailure};

use super::{CHANGE, READ};
use crate::openapi::spec::{Form, IfMatch, MasterKey, Parameter, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;
use crate::series;

const NAME: &[Parameter] = &[parameter(
    "name",
    Form::Words(&["stripe", "toss", "smtp", "external", "backup"]),
    "The name of the connection.",
)];
/// The time limit for the routes that test and change connections to external services. A test may wait
/// for the service, and a change may also wait for a mail to be sent through the previous SMTP server.
const TIME_MAX: Duration = Duration::from_secs(90);

routes! {
    with { master_key: MasterKey::Accepted, ..READ }

    /// Lists the payment providers, the mail relay and the bucket for backups as this node uses them,
    /// without their secrets.
    list_connections => list;

    with { names: NAME, status: 200, time_max: TIME_MAX, budget: Admin, ..CHANGE }

    /// Tests the connection to an external service from this node. If the test fails, the status is
    /// still 200, with `passed: false`. For Stripe, the test creates a payment, cancels it, and waits
    /// up to 8 seconds for its webhook.
    test_connection { master_key: MasterKey::Accepted, codes: &[] } => test;

    /// Tests new settings for a connection, and stores them for all nodes. Needs a token signed with the
    /// master key.
    set_connection {
        master_key: MasterKey::Required,
        body_optional: false,
        codes: &[ConnectionFailed, OtherAccount, PaymentsOpen, VersionMismatch],
    } => set;

    /// Removes the stored settings for an external service. Needs a token signed with the master key.
    remove_connection {
        master_key: MasterKey::Required,
        if_match: IfMatch::Unused,
        status: 204,
        codes: &[PaymentsOpen],
    } => remove;
}

/// Returns this node's connections to external services, without reloading them. Fails with
/// `not_ready` if the API was started without access to them.
fn connections(call: &Call) -> Result<&Connections, Problem> {
    call.app.options.outside.as_deref().ok_or_else(|| Problem::new(Code::NotReady))
}

/// Returns the external service that the request's path names, or fails with 404.
fn service(call: &Call) -> Result<Service, Problem> {
    let found = Service::ALL.into_iter().find(|it| it.as_str() == call.path_id);
    found.ok_or_else(|| {
        Problem::new(Code::NotFound).detail("Use stripe, toss, smtp, external or backup.")
    })
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let all = connections(&call)?;
    let revision = call.read(|_| ()).await?.revision;
    all.follow();
    let read = call.read_applied(|rows| Service::ALL.map(|it| all.status(rows, it, call.now())))?;
    call.short_list(&read.value, revision.get())
}

async fn test(call: Call) -> Result<ApiResponse, Problem> {
    let EmptyBody {} = call.json()?;
    let all = connections(&call)?;
    let service = service(&call)?;
    let (warnings, failure) = match Box::pin(all.test(service)).await {
        Ok(warnings) => (warnings, None),
        Err(failure) => (Vec::new(), Some(failure)),
    };
    let body = ConnectionTestBody {
        object: "connection_test".into(),
        name: service.as_str().into(),
        node: call.app.node.name().to_owned(),
        passed: failure.is_none(),
        code: failure.as_ref().map(|it| it.code.into()),
        detail: failure.map(|it| it.detail),
        warnings,
    };
    ApiResponse::json(call.route, &body)
}

async fn set(call: Call) -> Result<ApiResponse, Problem> {
    let service = service(&call)?;
    let change: ConnectionChange = call.json()?;
    let all = current(&call).await?;
    let Prepared { command, left_behind, warnings, change_warnings } =
        Box::pin(all.prepare(service, &change)).await.map_err(refused)?;
    if command.is_new_account && service != Service::External {
        Box::pin(leave_account(&call, service, change.force == Some(true))).await?;
    }
    let reply = decide(&call, Action::ConnectionSet(command)).await?;
    let mut warnings = Box::pin(all.test_stored(service)).await.unwrap_or(warnings);
    warnings.extend(change_warnings);
    let body = call.read_applied(|rows| all.status(rows, service, call.now()))?.value;
    let unrefundable_payments = left_behind.map(|count| count as u64);
    call.wrote(&ConnectionBody { unrefundable_payments, warnings, ..body }, &reply)
}

/// Stops new payments at a provider's current account. Refuses while any are open there, unless `force` is
/// set, which gives each of them a review.
async fn leave_account(call: &Call, service: Service, force: bool) -> Result<(), Problem> {
    let provider = service.provider().filter(|_| call.app.node.level().has(Feature::AccountMoves));
    let pause = async |stranded: &[OrderId]| {
        let Some(provider) = provider else { return Ok(()) };
        let pause = Action::ProviderPause(ProviderPause { provider, stranded: stranded.to_vec() });
        call.await_applied(&call.propose_part(series::fresh_key(), pause).await?).await.map(drop)
    };
    pause(&[]).await?;
    let open = connections(call)?.open_payments(service).await.map_err(refused)?;
    if let Some(newest) = open.first().filter(|_| !force) {
        return Err(refused(ChangeError::PaymentsOpen(open.len(), newest.payment())));
    }
    for stranded in open.chunks(STRANDED_MAX) {
        pause(stranded).await?;
    }
    Ok(())
}

async fn remove(call: Call) -> Result<ApiResponse, Problem> {
    let service = service(&call)?;
    let all = current(&call).await?;
    let command = Box::pin(all.prepare_removal(service)).await.map_err(refused)?;
    call.wrote(&(), &decide(&call, Action::ConnectionRemove(command)).await?)
}

/// Waits until this node is up to date, then reloads and returns its connections to external
/// services.
async fn current(call: &Call) -> Result<&Connections, Problem> {
    call.app.linearize().await?;
    connections(call).inspect(|all| all.follow())
}

/// Proposes a connection change, waits until it is applied, and reloads this node's connections.
async fn decide(call: &Call, action: Action) -> Result<Reply, Problem> {
    let reply = call.propose(action).await?;
    call.await_applied(&reply).await?;
    connections(call)?.follow();
    call.report_providers().await;
    Ok(reply)
}

/// Converts a failed connection change to an API error.
fn refused(error: ChangeError) -> Problem {
    match error {
        ChangeError::Invalid(Invalid { pointer, code, what }) => {
            Problem::field(pointer, code, what)
        }
        ChangeError::Failed(TestFailure { code, detail }) => Problem::new(Code::ConnectionFailed)
            .detail(format!("Nothing was changed: {detail}."))
            .member("cause", code),
        ChangeError::OtherAccount(payment) => {
            Problem::new(Code::OtherAccount).member("payment_id", payment.to_string())
        }
        ChangeError::PaymentsOpen(count, newest) => Problem::new(Code::PaymentsOpen)
            .member("payments", count)
            .member("payment_id", newest.to_string()),
        ChangeError::Node(failure) => failure.into(),
        ChangeError::Seal(error) => error.into(),
    }
}
