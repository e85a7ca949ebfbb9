//! What the buttons of the console do. A form at `/console/PATH` is one request to
//! `/v1/admin/PATH`; with `/removal` at its end, a `DELETE`.

use http::{Method, StatusCode};
use maud::{Markup, html};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::delivery::deliveries;
use super::field::Kind::{
    Flag, Given, Number, Paragraphs, Password, Price, Scopes, Text, Time, Words,
};
use super::field::{DISCLOSURE, Field};
use super::{or_dash, table, titled};
use crate::model::Problem;
use crate::visit::{PageError, Visit};
use crate::{Page, Shown, look};

#[derive(Default)]
struct Verb {
    label: &'static str,
    /// What to know before pressing the button.
    note: Option<&'static str>,
    required: &'static [Field],
    optional: &'static [Field],
}

fn verb(v: &Visit, path: &str) -> Option<Verb> {
    let named = |english, korean| Verb { label: v.say(english, korean), ..Verb::default() };
    let note = |english, korean| Some(v.say(english, korean));
    let for_good = note("This cannot be undone.", "되돌릴 수 없습니다.");
    Some(match path.split('/').collect::<Vec<_>>()[..] {
        ["products"] => Verb {
            required: &[Field("name", Text), Field("price", Price), Field("stock", Number)],
            optional: &[
                Field("image_url", Text),
                Field("no_shipping", Flag),
                Field("waitlist", Flag),
                Field("description", Paragraphs),
            ],
            ..named("Create a product", "상품 만들기")
        },
        ["sales"] => Verb {
            note: note(
                "By default it opens now, at the price of the product.",
                "비워 두면 상품 가격으로 지금 시작합니다.",
            ),
            required: &[Field("product_id", Given), Field("title", Text), Field("units", Number)],
            optional: &[
                Field("opens_at", Time),
                Field("closes_at", Time),
                Field("price", Price),
                Field("per_customer_limit", Number),
                Field("pay_within_seconds", Number),
                Field("waitlist", Flag),
                DISCLOSURE,
            ],
            ..named("Create a sale", "판매 만들기")
        },
        ["sales", _, "pauses"] => named("Pause", "일시 중단"),
        ["sales", _, "resumptions"] => named("Resume", "재개"),
        ["sales", _, "closures"] => Verb {
            note: note(
                "Units that are left go back to the product. Orders stay as they are.",
                "남은 수량은 상품 재고로 돌아가고, 주문은 그대로 유지됩니다.",
            ),
            ..named("Close for good", "판매 종료")
        },
        ["sales", _, "allotments"] => Verb {
            note: note(
                "Moves units from the product to this sale, or back.",
                "상품 재고와 이 판매 사이에서 수량을 옮깁니다.",
            ),
            required: &[Field("delta", Number)],
            ..named("Allot", "수량 배정")
        },
        ["sales" | "products", _, "stock-adjustments"] => Verb {
            note: note("Adds new units, or writes some off.", "새 수량을 더하거나 뺍니다."),
            required: &[Field("delta", Number), Field("reason", Text)],
            ..named("Restock", "재고 변경")
        },
        ["sales" | "orders", _, "extensions"] => Verb {
            required: &[Field("add_seconds", Number)],
            ..named("Give more time to pay", "결제 기한 연장")
        },
        ["orders", _, "settlements"] => named("Mark as paid", "외부 결제 확인"),
        ["orders", _, "shipments"] => Verb {
            optional: &[Field("tracking_no", Text)],
            ..named("Mark as shipped", "발송 처리")
        },
        ["orders", _, "deliveries"] => named("Mark as delivered", "배송 완료 처리"),
        ["orders", _, "return-receipts"] => Verb {
            required: &[Field("restock", Flag)],
            ..named("Receive the return", "반품 수령")
        },
        ["orders", _, "cancellations"] => {
            Verb { note: for_good, ..named("Cancel the order", "주문 취소") }
        }
        ["orders", _, "refunds"] => Verb { note: for_good, ..named("Refund", "환불") },
        ["payments", _, "refund-retries"] => Verb {
            required: &[Field("reason", Text)],
            ..named("Retry the refund", "환불 다시 시도")
        },
        ["payments", _, "resolutions"] => Verb {
            note: note(
                "Only if you gave the money back yourself, such as by transfer. No money moves.",
                "계좌 이체 등으로 직접 환불한 경우에만 사용하세요. 돈은 이동하지 않습니다.",
            ),
            required: &[Field("outcome", Given), Field("reason", Text)],
            ..named("Mark as refunded", "환불 완료 처리")
        },
        ["payments", _, "reviews"] => Verb {
            note: note(
                "The order can be shipped again. Money that is owed stays owed.",
                "주문을 다시 발송할 수 있습니다. 환불할 금액은 그대로 남습니다.",
            ),
            required: &[Field("reason", Text)],
            ..named("Close the review", "검토 완료")
        },
        ["orders" | "users", _, "reveals"] => Verb {
            note: note("This is noted in the audit log.", "감사 기록에 남습니다."),
            required: &[Field("reason", Text)],
            ..named("Show personal data", "개인 정보 보기")
        },
        ["users", _, "sessions", _, "removal"] => named("End session", "세션 종료"),
        ["api-keys"] => Verb {
            required: &[Field("name", Text), Field("current_password", Password)],
            optional: &[
                Field("ttl_seconds", Number),
                Field("networks", Words),
                Field("scopes", Scopes),
            ],
            ..named("Create a key", "키 만들기")
        },
        ["api-keys", _, "removal"] => Verb { note: for_good, ..named("Revoke", "폐기") },
        ["effects", _, "resends"] => named("Resend", "다시 보내기"),
        ["webhooks"] => Verb {
            required: &[Field("url", Text)],
            optional: &[Field("events", Words)],
            ..named("Add a webhook", "웹훅 추가")
        },
        ["webhooks", _, "tests"] => named("Send a test event", "테스트 이벤트 보내기"),
        ["webhooks", _, "secret-rotations"] => Verb {
            note: note(
                "Your server will need the new one.",
                "서버에 새 비밀 키를 설정해야 합니다.",
            ),
            ..named("Rotate the secret", "비밀 키 교체")
        },
        ["webhooks", _, "removal"] => Verb { note: for_good, ..named("Delete", "삭제") },
        ["cluster", "members"] => Verb {
            note: note(
                "Start the node first. It joins as a learner, so the majority stays as it is.",
                "노드를 먼저 시작하세요. 학습 노드로 추가되므로 과반수는 그대로입니다.",
            ),
            required: &[Field("name", Text), Field("api", Text), Field("peer", Text)],
            ..named("Add a node", "노드 추가")
        },
        _ => return None,
    })
}

/// The button for a path. If there is something to enter or to know first, it unfolds.
pub(super) fn button(v: &Visit, path: &str) -> Markup {
    button_with(v, path, v.path(), &html! {})
}

/// The same with the page that comes next, and inputs that the caller has made.
pub(super) fn button_with(v: &Visit, path: &str, next: &str, given: &Markup) -> Markup {
    let verb = verb(v, path).expect("pages offer listed verbs");
    let form = verb.form(v, path, next, given);
    html! {
        @if verb.unfolds() { details.verb { summary.button.quiet { (verb.label) "…" } (form) } }
        @else { (form) }
    }
}

impl Verb {
    const fn unfolds(&self) -> bool {
        self.note.is_some() || !self.required.is_empty() || !self.optional.is_empty()
    }

    fn form(&self, v: &Visit, path: &str, next: &str, given: &Markup) -> Markup {
        html! {
            form method="post" action={ "/console/" (path) } {
                (look::key()) (look::hidden("next", next))
                @if let Some(note) = self.note { p.hint { (note) } }
                div.fields {
                    (given)
                    @for field in self.required { (field.input(v, v.entered(field.0), true)) }
                    @for field in self.optional { (field.input(v, v.entered(field.0), false)) }
                }
                button.quiet[!self.unfolds()] { (self.label) }
            }
        }
    }
}

/// Shows a refused form again, as it was filled in.
fn again(v: &Visit, path: &str, problem: &Problem) -> Result<Page, PageError> {
    let verb = verb(v, path).ok_or(PageError::NoPage)?;
    let given = html! { @for name in ["product_id", "now", "outcome"] { (look::hidden(name, v.entered(name))) } };
    let body = html! {
        h1 { (verb.label) }
        (look::refusal(Some(problem)))
        (verb.form(v, path, &v.next(), &given))
    };
    let status = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::BAD_REQUEST);
    Ok(Page::Shown(Shown { status, ..Shown::new(verb.label, body) }))
}

/// Sends a form to the API, and returns the response.
pub(super) async fn send<T: DeserializeOwned>(v: &Visit, path: &str) -> Result<T, PageError> {
    let Verb { required, optional, .. } = verb(v, path).ok_or(PageError::NoPage)?;
    let mut body = Map::new();
    for field in required.iter().chain(optional) {
        body.insert(field.0.to_owned(), field.entered(v)?);
    }
    body.retain(|_, value| !value.is_null());
    if path == "sales" && !body.contains_key("opens_at") {
        // "Now" is when the form was made, so that sending it again asks for the same sale.
        body.insert("opens_at".to_owned(), v.entered("now").into());
        body.insert("allow_past".to_owned(), true.into());
    }
    let (method, path) =
        path.strip_suffix("/removal").map_or((Method::POST, path), |path| (Method::DELETE, path));
    let root = if path.starts_with("cluster/") { "/v1" } else { "/v1/admin" };
    let body = if body.is_empty() { Value::Null } else { body.into() };
    v.act(method, &format!("{root}/{path}"), Some(v.entered("key")), &body).await
}

/// Sends a form and goes on, unless the response has something that no other page shows.
pub(super) async fn submit(v: &Visit, path: &str) -> Result<Page, PageError> {
    let done: Value = match send(v, path).await {
        Err(PageError::Refused(problem))
            if problem.status == 422 || problem.code == "not_enough_units" =>
        {
            return again(v, path, &problem);
        }
        done => done?,
    };
    let text = |name: &str| done[name].as_str();
    let row = |names: [&str; 3]| table(v, names, [names.map(|name| or_dash(text(name)))]);
    let (title, body) = if let Some(secret) = text("key").or_else(|| text("secret")) {
        let note = v.say("It will not be shown again.", "다시 표시되지 않습니다.");
        (
            v.say("Copy this secret now", "지금 비밀 키를 복사하세요"),
            html! { p { (note) } p.secret { code { (secret) } } },
        )
    } else if path.ends_with("/reveals") {
        (v.say("Personal data", "개인 정보"), row(["name", "email", "phone"]))
    } else if path.ends_with("/tests") {
        (v.say("Test event", "테스트 이벤트"), deliveries(v, serde_json::from_value(done).ok()))
    } else if let ("sales", Some(id)) = (path, text("id")) {
        return Ok(Page::Moved(format!("/console/sales/{id}")));
    } else {
        return Ok(Page::Moved(v.next()));
    };
    Ok(titled(title, &html! { (body) p { a.button href=(v.next()) { (v.say("Done", "확인")) } } }))
}
