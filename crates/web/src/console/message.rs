//! A message to the customers of a sale or a product: the form, a preview with a test mail, and
//! progress.

use firstcome_api_types::message::{
    AudienceBody, MessageAudience, MessageBody, MessageTest, NewMessage,
};
use firstcome_api_types::op;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::words::MessageStatus;
use firstcome_domain::mailing::command::{SUBJECT_CHARS_MAX, TEXT_CHARS_MAX};
use firstcome_i18n::text;
use maud::{Html, html};

use super::field::{Field, Kind};
use super::parts::{Titles, cell, more, table, titled};
use super::{action, checklist, redisplay};
use crate::error::PageError;
use crate::form::{self, Errors};
use crate::format::{number, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// Renders the link for writing to the buyers of the current page's sale or product, if the visitor
/// may do that.
pub(super) fn button(v: &Visit) -> Html {
    html! {
        @if v.may(op::send_sale_message::OPERATION) {
            a.button.quiet href={ (v.path()) "/messages" } { (text!(v, "console-message-write")) }
        }
    }
}

pub(super) async fn page(
    v: &Visit,
    kind: &str,
    id: &str,
    is_form: bool,
) -> Result<Page, PageError> {
    let (people, name) = if kind == "sales" {
        (v.send(op::get_sale_audience(id)).await?, v.send(op::get_sale(id)).await?.title)
    } else {
        let product = v.send(op::get_product(id)).await?;
        (v.send(op::get_product_audience(id)).await?, full_name(&product.name, &product.options))
    };
    let title = text!(v, "console-message-write");
    let form = || html! { p.hint { a href={ "/console/" (kind) "/" (id) } { (name) } } (editor(v, &people)) };
    if !is_form || v.form_value("step") == "edit" {
        return Ok(titled(&title, &form()));
    }
    match submit(v, kind, id, &people).await {
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            Ok(redisplay(v, &title, &problem, form))
        }
        page => page,
    }
}

/// Returns the groups of people that staff can send a message to. Each has a form value, the API's
/// audience value, and a label with the group's size. Three groups are always listed: buyers, people on
/// the waitlist, and both together. People affected by the sale's cancellation come first, but only if
/// there are any.
fn audiences(v: &Visit, people: &AudienceBody) -> Vec<(&'static str, MessageAudience, String)> {
    let AudienceBody { buyers, line, called_off, .. } = *people;
    let called_off = (called_off > 0).then(|| {
        (
            "called_off",
            MessageAudience::CalledOff,
            text!(v, "console-message-to-called-off", count = number(v, called_off)),
        )
    });
    let usual = [
        (
            "buyers",
            MessageAudience::Buyers,
            text!(v, "console-message-to-buyers", count = number(v, buyers)),
        ),
        (
            "line",
            MessageAudience::Line,
            text!(v, "console-message-to-line", count = number(v, line)),
        ),
        (
            "all",
            MessageAudience::All,
            text!(v, "console-message-to-all", count = number(v, buyers + line)),
        ),
    ];
    called_off.into_iter().chain(usual).collect()
}

fn editor(v: &Visit, people: &AudienceBody) -> Html {
    let input = |field: Field| field.input(v, v.form_value(field.0), true);
    html! {
        form.message method="post" action=(v.path()) {
            p.hint { (text!(v, "console-message-no-promotions")) " " (text!(v, "console-message-no-account")) }
            div.fields {
                div.field { label { span { (text!(v, "console-message-to")) }
                    select name="to" aria-invalid=[form::is_invalid(v, "to")] { @for (name, _, label) in audiences(v, people) {
                        option value=(name) selected[v.form_value("to") == name] { (label) }
                    } }
                    (form::error(v, "to"))
                } }
                (input(Field("subject", Kind::Text)))
                (input(Field("text", Kind::Paragraphs)))
            }
            button { (text!(v, "console-message-preview")) }
        }
    }
}

async fn submit(v: &Visit, kind: &str, id: &str, people: &AudienceBody) -> Result<Page, PageError> {
    let chosen = audiences(v, people).into_iter().find(|it| it.0 == v.form_value("to"));
    let (_, to, label) = chosen.ok_or_else(|| form::invalid(v, "to", text!(v, "field-choice")))?;
    let mut errors = Errors::default();
    let [subject, text] =
        [("subject", SUBJECT_CHARS_MAX), ("text", TEXT_CHARS_MAX)].map(|(name, most)| {
            let typed = v.form_value(name).replace("\r\n", "\n");
            errors.check(name, form::clean(v, &typed, most, name == "text")).unwrap_or_default()
        });
    errors.finish(v)?;
    let mut trial = None;
    match v.form_value("step") {
        "send" => {
            let send =
                if kind == "sales" { op::send_sale_message } else { op::send_product_message };
            let message = v.submit(send(id, &NewMessage { to, subject, text })).await?;
            return Ok(Page::Redirect(format!("/console/messages/{}", message.id)));
        }
        "test" => trial = Some(v.send(op::test_message(&MessageTest { subject, text })).await?),
        _ => {}
    }
    let body = html! {
        @if let Some(trial) = &trial { (checklist::report(v, trial)) }
        p { (text!(v, "console-message-to")) ": " strong { (label) } }
        div.waiting.message {
            h2 { (v.form_value("subject")) }
            p { @for line in v.form_value("text").lines() { (line) br; } }
        }
        form.steps method="post" action=(v.path()) {
            (form::key())
            @for name in ["to", "subject", "text"] { (form::hidden(name, v.form_value(name))) }
            button name="step" value="send" { (text!(v, "console-message-send")) }
            button.quiet name="step" value="test" { (text!(v, "console-message-send-test")) }
            button.quiet name="step" value="edit" { (text!(v, "console-message-edit")) }
        }
    };
    Ok(titled(&text!(v, "console-message-preview"), &body))
}

/// Shows a page of the messages that staff have sent to buyers or waitlists, newest first.
pub(super) async fn list(v: &Visit) -> Result<Page, PageError> {
    let messages = v.send(v.page(op::list_messages(), 30, &[])).await?;
    let titles =
        Titles::of(v, messages.data.iter().map(|it| it.target_id.as_str()).collect()).await;
    let rows = messages.data.iter().map(|it| {
        let subject = html! { a href={ "/console/messages/" (it.id) } { (it.subject.as_deref().unwrap_or_default()) } };
        [subject, titles.link(v, &it.target_id), cell(state(v, it)), time(v, &it.created_at)]
    });
    let body =
        html! { (table(v, ["subject", "to", "status", "time"], rows)) (more(v, &messages, "")) };
    Ok(titled(&word(v, "messages"), &body))
}

pub(super) async fn progress(v: &Visit, id: &str) -> Result<Page, PageError> {
    let message = v.send(op::get_message(id)).await?;
    let body = html! {
        section data-live { p role="status" { (state(v, &message)) } }
        @if let Some(text) = &message.text {
            div.waiting.message { p { @for line in text.lines() { (line) br; } } }
            @if message.status != MessageStatus::Stopped { div.steps { (action::button(v, &format!("messages/{id}/stops"))) } }
        }
        p { a href="/console/outbox" { (text!(v, "console-message-outbox")) } }
    };
    Ok(titled(&message.subject.unwrap_or_else(|| text!(v, "console-message-write")), &body))
}

pub(super) fn state(v: &Visit, message: &MessageBody) -> String {
    if message.status == MessageStatus::Stopped {
        text!(v, "console-message-stopped", count = number(v, message.queued))
    } else if message.status == MessageStatus::Sent {
        text!(v, "console-message-sent", count = number(v, message.queued))
    } else {
        text!(v, "console-message-sending", count = number(v, message.queued))
    }
}
