//! Routes for the go-live checklist and for sending a test mail.

use std::time::Duration;

use firstcome_api_types::diagnosis::{ChecklistBody, ChecklistItem, MailTestBody, MailTestRequest};
use firstcome_api_types::op;
use firstcome_domain::View;
use firstcome_raft::ClusterStatus;
use firstcome_secrets::email::EmailAddress;
use firstcome_services::advice::checklist::{self, Surroundings};
use firstcome_services::mail::Mailer;
use firstcome_services::mail::TestReport;
use firstcome_storage::query::ReadView;

use super::READ;
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::request::language;
use crate::request::query::Consistency;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// How long to wait for the mail relay when sending a test mail. This is longer than the default of
/// `mail.smtp.timeout`, and shorter than the request's time limit.
const RELAY_TIMEOUT: Duration = Duration::from_secs(12);

routes! {
    with { tag: "staff: settings", ..READ }

    /// Lists what must be set up before the shop can sell, which of it is still missing, and where to
    /// set it.
    get_checklist => show;

    with { tag: "staff: settings", permission: SettingsWrite, budget: Admin }

    /// Sends a test mail from this node at once, and returns the SMTP server's reply. If that server
    /// refuses the mail, the status is still 200, with `accepted: false`.
    send_test_mail { key: KeyRule::Stored, status: 200 } => test_mail;
}

/// Evaluates the shop's setup checklist from this node's rows and configuration.
pub(super) fn items(call: &Call, cluster: &ClusterStatus, rows: &ReadView) -> Vec<ChecklistItem> {
    let options = &call.app.options;
    let node = Surroundings {
        cluster,
        providers: &options.payments,
        mail: &options.mail_in_use(),
        backups: &options.backups,
        now: call.now(),
    };
    checklist::items(rows, node)
}

async fn show(call: Call) -> Result<ApiResponse, Problem> {
    let cluster = match call.consistency()? {
        Consistency::Local => call.app.node.cluster(true).await?,
        Consistency::Linearizable => call.app.node.poll_members().await,
    };
    let read = call.read(|rows| items(&call, &cluster, rows)).await?;
    let done = read.value.iter().all(|item| item.done);
    call.shown(
        &ChecklistBody { object: "checklist".into(), done, items: read.value },
        read.revision,
    )
}

async fn test_mail(call: Call) -> Result<ApiResponse, Problem> {
    let MailTestRequest { to } = call.json()?;
    let mut fields = Fields::default();
    let to = fields.accept("/to", EmailAddress::parse(&to));
    fields.finish()?;
    let to = to.ok_or_else(|| Problem::new(Code::Internal))?;
    let shop = call.read_applied(View::shop)?.value;
    let locale = language::negotiate(&call.headers);
    tested(&call, mailer(&call)?.send_test(to.as_str(), locale, &shop.profile)).await
}

/// Counts a test mail against the client's rate limit and returns the node's mailer. Fails if the
/// limit is exceeded or there is no mailer.
pub(crate) fn mailer(call: &Call) -> Result<&Mailer, Problem> {
    call.limit_mail()?;
    call.app.options.mailer.as_deref().ok_or_else(|| Problem::new(Code::NotReady))
}

/// Waits for a test mail to be sent, and responds with the result.
pub(crate) async fn tested(
    call: &Call,
    sending: impl Future<Output = TestReport>,
) -> Result<ApiResponse, Problem> {
    let timed_out = TestReport { code: Some("smtp_timeout"), reply: None };
    let report = tokio::time::timeout(RELAY_TIMEOUT, Box::pin(sending)).await.unwrap_or(timed_out);
    tracing::info!(by = %call.caller()?.id, code = report.code, "test mail");
    let body = MailTestBody {
        object: "mail_test".into(),
        node: call.app.node.name().to_owned(),
        transport: call.app.options.mail_in_use().transport.to_string(),
        accepted: report.code.is_none(),
        code: report.code.map(Into::into),
        reply: report.reply,
    };
    ApiResponse::json(call.route, &body)
}
