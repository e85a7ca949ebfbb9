//! The pages that say no, or not yet.

use http::{Method, StatusCode};
use maud::{Markup, html};

use crate::model::Problem;
use crate::visit::{PageError, Visit};
use crate::{Page, Shown, look, pending};

impl PageError {
    /// The page that says so.
    pub(super) fn page(self, v: &Visit) -> Page {
        if let Some(page) = pending::page(v, &self, v.path(), &[]) {
            return page;
        }
        let problem = match self {
            Self::LoggedOut => {
                let here = if v.method() == Method::POST { v.next() } else { v.uri().to_string() };
                return Page::Moved(format!("/login?next={}", look::escaped(&here)));
            }
            Self::NoPage => {
                return simple(
                    v,
                    StatusCode::NOT_FOUND,
                    v.say("There is no such page", "페이지를 찾을 수 없습니다"),
                    &html! { (v.say("The link may be old.", "오래된 링크일 수 있습니다.")) },
                );
            }
            Self::Late => {
                return simple(
                    v,
                    StatusCode::SERVICE_UNAVAILABLE,
                    v.say("This takes too long", "응답이 늦어지고 있습니다"),
                    &html! { (v.say("Try again in a moment.", "잠시 후 다시 시도해 주세요."))
                    (repeat_form(v)) },
                );
            }
            Self::Refused(problem) => problem,
        };
        let status = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::BAD_REQUEST);
        let body = html! {
            section.notice data-code=(problem.code) {
                h1 { (problem.title) }
                @if let Some(detail) = explanation(v, &problem) { p { (detail) } }
                @if let Some(ticket) = problem.ticket {
                    p.hint { (v.say("Your ticket is number ", "접수 번호: ")) (ticket) }
                }
                (look::errors(&problem))
                @if let Some(id) = &problem.order_id {
                    p { a.button href={ (v.home().trim_end_matches('/')) "/orders/" (id) } { (v.say("Go to this order", "주문 보기")) } }
                }
                @if let Some(target) = problem.line() { (look::waitlist_form(v, target)) }
                @if problem.retryable { (repeat_form(v)) }
                p { a href=(v.next()) { (v.say("Back", "돌아가기")) } }
            }
        };
        Page::Shown(Shown { status, ..Shown::new(problem.title, body) })
    }
}

/// The details of the API name fields and headers. Those that people often meet are put in their terms.
fn explanation<'p>(v: &Visit, problem: &'p Problem) -> Option<&'p str> {
    Some(match problem.code.as_str() {
        "sold_out" => v.say(
            "Others were faster, and not enough is left. You have not been charged.",
            "남은 수량이 부족합니다. 결제된 금액은 없습니다.",
        ),
        "already_holding" => v.say(
            "You already have an order in this sale. Pay for it or cancel it first.",
            "이미 주문하셨습니다. 먼저 결제하거나 취소해 주세요.",
        ),
        "limit_reached" => v.say(
            "That would be more than one customer may buy in this sale.",
            "1인당 구매 한도를 넘습니다.",
        ),
        "sale_not_open" => {
            v.say("The sale has not opened yet.", "아직 판매가 시작되지 않았습니다.")
        }
        "already_waiting" => v.say("You are already in line.", "이미 대기 중입니다."),
        "outcome_unknown" => v.say(
            "We cannot tell yet whether it went through.",
            "처리 결과를 아직 확인하지 못했습니다.",
        ),
        "provider_unavailable" => v.say(
            "Your payment is not ready yet: many people may be paying. You have not been charged.",
            "결제하는 분이 많아 결제 준비가 늦어지고 있습니다. 결제된 금액은 없습니다.",
        ),
        "overloaded" | "no_quorum" | "rate_limited" => {
            v.say("Try again in a moment.", "잠시 후 다시 시도해 주세요.")
        }
        "version_mismatch" => v.say(
            "It was changed while you were editing. Go back to see it as it is now.",
            "수정하는 동안 내용이 바뀌었습니다. 돌아가서 다시 확인해 주세요.",
        ),
        "permission_denied" => {
            v.say("Your role does not allow this.", "이 역할로는 할 수 없습니다.")
        }
        "validation_failed" => return None,
        _ => return problem.detail.as_deref(),
    })
}

/// The same form with the same key, which the script sends by itself: whatever became of it, it counts
/// once. A form without a key is not repeated, and the routes of webhooks take no keys. A password must
/// never be in a page: [`pending`] repeats those forms.
fn repeat_form(v: &Visit) -> Markup {
    let counts_once = v.form().contains_key("key") && !v.path().starts_with("/console/webhooks");
    html! {
        @if counts_once && !pending::has_password(v) {
            form method="post" action=(v.path()) data-again="2" {
                @for (name, value) in v.form() { input type="hidden" name=(name) value=(value); }
                button { (v.say("Try again", "다시 시도")) }
            }
        }
    }
}

fn simple(v: &Visit, status: StatusCode, title: &str, text: &Markup) -> Page {
    let body = html! { section.notice { h1 { (title) } div { (text) } p { a href=(v.home()) { (v.say("To the start page", "처음으로")) } } } };
    Page::Shown(Shown { status, ..Shown::new(title, body) })
}
