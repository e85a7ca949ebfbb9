//! The checklist for going live: what is missing, where to set it, and a test mail.

use firstcome_api_types::diagnosis::{
    ChecklistBody, ChecklistFinding, ChecklistItem, MailTestBody, MailTestRequest,
};
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::titled;
use super::refused;
use crate::error::PageError;
use crate::form;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let me = v.send(op::get_me()).await?;
    let list = list(v, &me.email.unwrap_or_default(), None).await?;
    Ok(titled(&text!(v, "checklist-title"), &list))
}

pub(super) async fn send_test_mail(v: &Visit) -> Result<Page, PageError> {
    let title = text!(v, "checklist-title");
    let to = v.form_value("to");
    let body = MailTestRequest { to: to.to_owned() };
    match v.send(op::send_test_mail(&body)).await {
        Ok(test) => Ok(titled(&title, &list(v, to, Some(&test)).await?)),
        Err(PageError::Refused(problem)) => {
            v.mark(&problem);
            Ok(refused(v, &title, &problem, &list(v, to, None).await?))
        }
        Err(error) => Err(error),
    }
}

/// Renders the unfinished items of the shop's setup checklist for the console's start page. Renders
/// nothing if all are done, or the visitor may not see them.
pub(super) async fn summary(v: &Visit) -> Html {
    let checklist = v.send(op::get_checklist().local()).await.ok();
    let Some(ChecklistBody { items, .. }) = checklist.filter(|it| !it.done) else {
        return html! {};
    };
    let done = items.iter().filter(|item| item.done).count();
    html! {
        aside.waiting.to-do {
            p {
                a href="/console/checklist" { strong { (text!(v, "checklist-title")) } } " "
                (text!(v, "checklist-progress", done = done, all = items.len()))
            }
            p.facts { @for item in items.iter().filter(|item| !item.done) {
                a href={ "/console/checklist#" (item.name) } { (title_and_remedy(v, &item.name).0) }
            } }
        }
    }
}

/// Renders the checklist, preceded by the result of a test mail if one was sent. `to` prefills the
/// recipient of the next test mail.
async fn list(v: &Visit, to: &str, test: Option<&MailTestBody>) -> Result<Html, PageError> {
    let mut checklist = v.send(op::get_checklist()).await?;
    // Mark the mail item as not done after a failed test mail. The API checks only the mail settings and
    // the queue, and does not remember tests.
    if test.is_some_and(|test| !test.accepted) {
        checklist.done = false;
        checklist.items.iter_mut().filter(|it| it.name == "mail").for_each(|it| it.done = false);
    }
    let done = checklist.items.iter().filter(|item| item.done).count();
    Ok(html! {
        @if let Some(test) = test { (report(v, test)) }
        p {
            @if checklist.done { (text!(v, "checklist-complete")) }
            @else { (text!(v, "checklist-progress", done = done, all = checklist.items.len())) }
        }
        ul.checklist { @for item in &checklist.items { (row(v, item, to)) } }
        p { a.button href="/console/drops/new" { (text!(v, "console-drop-new")) } }
    })
}

/// Renders a checklist item with what is missing and where to fix it. The mail item has a test form
/// with the recipient `to`.
fn row(v: &Visit, item: &ChecklistItem, to: &str) -> Html {
    let (title, remedy) = title_and_remedy(v, &item.name);
    html! {
        li id=(item.name) {
            h2 {
                (title) " "
                @if item.done { span.state.is-succeeded { (text!(v, "checklist-done")) } }
                @else { span.state.is-failed { (text!(v, "checklist-to-do")) } }
            }
            @if !item.missing.is_empty() {
                ul { @for missing in &item.missing { li {
                    (finding(v, missing))

                } } }
            }
            @if !item.done { (remedy) }
            @if item.name == "mail" {
                form method="post" action="/console/checklist" {
                    (form::field(v, &text!(v, "checklist-test-to"), "to", "email", to, "email"))
                    button.quiet { (text!(v, "checklist-test-send")) }
                }
            }
        }
    }
}

fn title_and_remedy(v: &Visit, name: &str) -> (String, Html) {
    let link = |path: &str, label: String| html! { p { a href=(path) { (label) } } };
    let in_profile =
        |part: &str| link(&format!("/console/shop{part}"), text!(v, "checklist-edit-shop"));
    let connections = |manual: &str| {
        html! {
            (link(manual, text!(v, "console-help-steps")))
            (link("/console/connections", text!(v, "checklist-see-connections")))
        }
    };
    match name {
        "payments" => (text!(v, "checklist-payments"), connections("/manual/sell/payments")),
        "mail" => (text!(v, "checklist-mail"), connections("/manual/sell/mail")),
        "backups" => (text!(v, "checklist-backups"), connections("/manual/operate/backup")),
        "shop" => (text!(v, "checklist-shop"), in_profile("")),
        "seller" => (text!(v, "checklist-seller"), in_profile("/legal")),
        "legal_pages" => (text!(v, "checklist-legal-pages"), in_profile("/legal#pages")),
        "withdrawal" => (text!(v, "checklist-withdrawal"), in_profile("/legal#pages")),
        "timers" => (
            text!(v, "checklist-timers"),
            link("/console/settings", text!(v, "checklist-edit-settings")),
        ),
        "second_factor" => (
            text!(v, "checklist-second-factor"),
            link("/console/second-factor", text!(v, "checklist-add-second-factor")),
        ),
        "master_key" => (
            text!(v, "checklist-master-key"),
            link("/manual/operate/backup#encryption-and-keys", text!(v, "console-help-steps")),
        ),
        other => (word(v, other), html! {}),
    }
}

/// Returns the translated text for a problem that the checklist reports. Falls back to the API's own
/// advice if the problem's code is unknown.
fn finding(v: &Visit, finding: &ChecklistFinding) -> String {
    match &*finding.code {
        "provider" => text!(v, "checklist-no-provider"),
        "withdrawal" => text!(v, "checklist-no-withdrawal"),
        "client_key" => text!(v, "checklist-no-client-key"),
        "relay" => text!(v, "checklist-no-relay"),
        "sender" => text!(v, "checklist-no-sender"),
        "dns" => text!(v, "checklist-no-dns"),
        "notices_per_day" => text!(v, "checklist-no-mail-cap"),
        "held" => text!(v, "checklist-mail-held"),
        "schedule" => text!(v, "checklist-no-backups"),
        "bucket" => text!(v, "checklist-no-bucket"),
        "key_copy" => text!(v, "checklist-no-key-copy"),
        "url" => text!(v, "checklist-no-url"),
        "time_zone" => text!(v, "checklist-no-time-zone"),
        "legal_name" => text!(v, "checklist-no-legal-name"),
        "address" => text!(v, "checklist-no-address"),
        "email" => text!(v, "checklist-no-email"),
        "phone" => text!(v, "checklist-no-phone"),
        "registration" => text!(v, "checklist-no-registration"),
        "terms" => text!(v, "checklist-no-terms"),
        "privacy" => text!(v, "checklist-no-privacy"),
        "returns" => text!(v, "checklist-no-returns"),
        "deliver_after_seconds" => text!(v, "checklist-delivers-early"),
        "return_window_seconds" => text!(v, "checklist-short-returns"),
        "second_factor" => text!(v, "checklist-password-only"),
        _ => finding.advice.clone(),
    }
}

/// The result of a test mail, with the relay's reply.
pub(super) fn report(v: &Visit, test: &MailTestBody) -> Html {
    let (class, verdict) = match (test.transport.as_str(), test.accepted) {
        ("smtp", true) => ("won", text!(v, "checklist-test-accepted")),
        ("file", true) => ("waiting", text!(v, "checklist-test-file", node = test.node.as_str())),
        ("none", _) => ("refused", text!(v, "checklist-test-no-relay")),
        _ => ("refused", text!(v, "checklist-test-failed")),
    };
    html! {
        div class=(class) role="status" {
            strong { (verdict) }
            @if let Some(reply) = &test.reply { p { samp { (reply) } } }
            @if let Some(code) = &test.code { p.hint { code { (code) } } }
        }
    }
}
