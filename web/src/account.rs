//! Who buys: signing up, logging in, addresses, places in the line.

use firstcome_api_types::address::AddressBody;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::session::{LoginBody, VerificationBody};
use firstcome_api_types::user::UserBody;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use http::{Method, StatusCode};
use maud::{Markup, html};
use serde_json::{Value, json};

use crate::look::{field, optional_field, refusal};
use crate::model::{List, Problem};
use crate::purchase::address_lines;
use crate::visit::{PageError, Visit};
use crate::{Page, Shown, look, pending};

/// Shows a form again with what is wrong with it; any other trouble has a page of its own.
fn again(
    v: &Visit,
    trouble: PageError,
    form: impl FnOnce(&Problem) -> Page,
) -> Result<Page, PageError> {
    if let Some(page) = pending::page(v, &trouble, v.path(), &[]) {
        return Ok(page);
    }
    match trouble {
        PageError::Refused(problem) if problem.status < 500 => Ok(form(&problem)),
        trouble => Err(trouble),
    }
}

/// A form in a narrow column.
fn form_page(title: &str, problem: Option<&Problem>, form: &Markup) -> Page {
    let body = html! { div.narrow { h1 { (title) } (refusal(problem)) (form) } };
    let status = problem.and_then(|problem| StatusCode::from_u16(problem.status).ok());
    Page::Shown(Shown { status: status.unwrap_or_default(), ..Shown::new(title, body) })
}

pub(super) fn login_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let next = v.next();
    let form = html! {
        form method="post" action="/login" {
            input type="hidden" name="next" value=(next);
            (field(v.say("E-mail", "이메일"), "email", "email", v.entered("email"), "username"))
            (field(v.say("Password", "비밀번호"), "password", "password", "", "current-password"))
            button.big { (v.say("Log in", "로그인")) }
        }
        p { a href={ "/sign-up?next=" (look::escaped(&next)) } {
            (v.say("I have no account yet", "회원가입"))
        } }
        p { a href="/password" { (v.say("I forgot my password", "비밀번호를 잊었습니다")) } }
    };
    form_page(v.say("Log in", "로그인"), problem, &form)
}

pub(super) async fn log_in(v: &Visit) -> Result<Page, PageError> {
    let body = json!({
        "email": v.entered("email"),
        "password": secret(v),
        "device_token": v.device_token(),
    });
    match v.act_as_stranger::<LoginBody>("/v1/auth/login", &body).await {
        Ok(login) => {
            v.log_in(&login);
            Ok(Page::Moved(v.next()))
        }
        // After a sign-up, only the login is left to repeat.
        Err(trouble) => match pending::page(v, &trouble, "/login", &[]) {
            Some(page) => Ok(page),
            None => again(v, trouble, |problem| login_page(v, Some(problem))),
        },
    }
}

/// A password as it was typed, with its spaces.
fn secret(v: &Visit) -> &str {
    v.form().get("password").map_or("", String::as_str)
}

/// Renews the session before it ends, so that nobody has to when a sale opens.
pub(super) async fn renew(v: &Visit) -> Result<Page, PageError> {
    v.renew().await?;
    Ok(Page::Moved(v.next()))
}

pub(super) async fn log_out(v: &Visit) -> Result<Page, PageError> {
    v.log_out().await;
    Ok(Page::Moved(v.next()))
}

/// The first step of signing up: an address that a code is mailed to.
pub(super) fn email_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action="/sign-up" {
            input type="hidden" name="next" value=(v.next());
            (field(v.say("E-mail", "이메일"), "email", "email", v.entered("email"), "email"))
            button.big { (v.say("Send me a code", "인증 코드 받기")) }
        }
    };
    form_page(v.say("Sign up", "회원가입"), problem, &form)
}

/// The second step. `proof` is there once the code was right.
fn details_page(v: &Visit, proof: Option<&str>, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action="/sign-up" {
            input type="hidden" name="next" value=(v.next());
            input type="hidden" name="email" value=(v.entered("email"));
            (look::key())
            @if let Some(proof) = proof { input type="hidden" name="proof" value=(proof); }
            @else {
                p { (v.say("We have mailed a code to ", "인증 코드를 보냈습니다: ")) (v.entered("email")) }
                label { (v.say("Code from the mail", "메일의 인증 코드"))
                    input name="code" inputmode="numeric" autocomplete="one-time-code" required;
                }
            }
            (field(v.say("Name", "이름"), "name", "text", v.entered("name"), "name"))
            (field(v.say("Phone", "전화번호"), "phone", "tel", v.entered("phone"), "tel"))
            (field(v.say("Password", "비밀번호"), "password", "password", "", "new-password"))
            button.big { (v.say("Create my account", "가입하기")) }
        }
        p { a href={ "/sign-up?next=" (look::escaped(&v.next())) } {
            (v.say("Send another code", "인증 코드 다시 받기"))
        } }
    };
    form_page(v.say("Sign up", "회원가입"), problem, &form)
}

pub(super) async fn sign_up(v: &Visit) -> Result<Page, PageError> {
    let (email, name) = (v.entered("email"), v.entered("name"));
    if name.is_empty() {
        let body = json!({ "email": email });
        let sent: Result<Value, _> = v.act_as_stranger("/v1/auth/email-verifications", &body).await;
        return match sent {
            Ok(_) => Ok(details_page(v, None, None)),
            Err(trouble) => again(v, trouble, |problem| email_page(v, Some(problem))),
        };
    }
    let proof = match v.entered("proof") {
        "" => {
            let body = json!({ "email": email, "code": v.entered("code") });
            let path = "/v1/auth/email-verifications/confirm";
            match v.act_as_stranger::<VerificationBody>(path, &body).await {
                Ok(proof) => proof.verification_token,
                Err(trouble) => {
                    return again(v, trouble, |problem| details_page(v, None, Some(problem)));
                }
            }
        }
        proof => proof.to_owned().into(),
    };
    let body = json!({
        "email": email, "name": name, "phone": v.entered("phone"), "password": secret(v),
        "verification_token": proof,
    });
    let key = Some(v.entered("key")).filter(|key| !key.is_empty());
    let Err(trouble) = v.act_once_as_stranger::<Value>("/v1/auth/sign-up", key, &body).await else {
        return log_in(v).await;
    };
    // The code is used up, so its proof stays with the form.
    if let Some(page) = pending::page(v, &trouble, "/sign-up", &[("proof", &proof)]) {
        return Ok(page);
    }
    match trouble {
        // The proof was too old: it takes another code.
        PageError::Refused(problem) if problem.code == "email_unverified" => {
            Ok(email_page(v, Some(&problem)))
        }
        PageError::Refused(problem) => Ok(details_page(v, Some(&proof), Some(&problem))),
        trouble => Err(trouble),
    }
}

pub(super) fn forgotten_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action="/password" {
            (field(v.say("E-mail", "이메일"), "email", "email", v.entered("email"), "email"))
            button.big { (v.say("Send me a link", "재설정 링크 받기")) }
        }
    };
    form_page(v.say("Forgotten password", "비밀번호 재설정"), problem, &form)
}

pub(super) async fn forgotten(v: &Visit) -> Result<Page, PageError> {
    let body = json!({ "email": v.entered("email") });
    match v.act_as_stranger::<Value>("/v1/auth/password-resets", &body).await {
        Ok(_) => Ok(form_page(
            v.say("Look into your mail", "메일을 확인해 주세요"),
            None,
            &html! { p { (v.say(
                "If there is an account with this address, a link is on its way.",
                "가입된 이메일이라면 재설정 링크를 보내 드렸습니다.",
            )) } },
        )),
        Err(trouble) => again(v, trouble, |problem| forgotten_page(v, Some(problem))),
    }
}

pub(super) fn reset_page(v: &Visit, token: &str, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action={ "/password/" (token) } {
            (look::hidden("next", "/login"))
            (field(v.say("New password", "새 비밀번호"), "password", "password", "", "new-password"))
            button.big { (v.say("Change my password", "비밀번호 변경")) }
        }
    };
    form_page(v.say("New password", "새 비밀번호"), problem, &form)
}

pub(super) async fn reset(v: &Visit, token: &str) -> Result<Page, PageError> {
    let body = json!({ "reset_token": token, "new_password": secret(v) });
    match v.act_as_stranger::<Value>("/v1/auth/password-resets/confirm", &body).await {
        Ok(_) => Ok(Page::Moved("/login".to_owned())),
        Err(trouble) => again(v, trouble, |problem| reset_page(v, token, Some(problem))),
    }
}

/// Name, places in the line, addresses.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    account_page(v, None).await
}

async fn account_page(v: &Visit, problem: Option<&Problem>) -> Result<Page, PageError> {
    let user: UserBody = v.own("/v1/me").await?;
    let addresses: List<AddressBody> = v.own("/v1/me/addresses").await?;
    let places: List<WaitlistEntryBody> = v.own("/v1/me/waitlist-entries").await?;
    let mut rows = Vec::new();
    for place in &places.data {
        rows.push(place_row(v, place, &awaited(v, place).await.unwrap_or_default()));
    }
    let body = html! {
        h1 { (v.say("Account", "내 계정")) }
        p { (user.name.unwrap_or_default()) " " (user.email.unwrap_or_default()) }
        form method="post" action="/logout" { button.quiet { (v.say("Log out", "로그아웃")) } }
        @if !places.data.is_empty() {
            section #places {
                h2 { (v.say("Waitlist", "대기 목록")) }
                ul.rows { @for row in rows { li { (row) } } }
            }
        }
        section #address {
            h2 { (v.say("Addresses", "배송지")) }
            @if v.parameter("next").is_some() && addresses.data.is_empty() {
                p.won { (v.say(
                    "Where should it go? Enter an address, then press the button once more.",
                    "배송지를 입력한 후 구매 버튼을 다시 눌러 주세요.",
                )) }
            }
            ul.rows { @for address in &addresses.data { li { (address_row(v, address)) } } }
            (refusal(problem))
            details open[addresses.data.is_empty() || problem.is_some()] {
                summary { (v.say("Add an address", "배송지 추가")) }
                (address_form(v))
            }
        }
    };
    Ok(Page::own(v.say("Account", "내 계정"), body))
}

/// The name of what a place in the line is for.
async fn awaited(v: &Visit, place: &WaitlistEntryBody) -> Option<String> {
    if let Some(id) = &place.sale_id {
        return Some(v.nearby::<SaleBody>(&format!("/v1/sales/{id}")).await.ok()?.title);
    }
    let path = format!("/v1/products/{}", place.product_id.as_ref()?);
    Some(v.nearby::<ProductBody>(&path).await.ok()?.name)
}

fn place_row(v: &Visit, place: &WaitlistEntryBody, name: &str) -> Markup {
    let target = place.sale_id.as_ref().or(place.product_id.as_ref());
    html! {
        a href=(look::page_of(target.map_or("", String::as_str))) { span { (name) " × " (place.quantity) } }
        @match (place.position, &place.order_id) {
            (Some(0), _) => span { (v.say("You are next", "다음 차례입니다")) },
            (Some(ahead), _) => span {
                (ahead) @if !place.position_exact { "+" } (v.say(" ahead of you", "명이 앞에 있습니다"))
            },
            (None, Some(order)) => a href={ "/orders/" (order) } { (v.say("Your order", "주문 보기")) },
            (None, None) => span.hint { (v.say("Over", "종료")) },
        }
        @if place.status == "waiting" {
            form method="post" action={ "/places/" (place.id) "/removal" } {
                button.quiet { (v.say("Leave", "대기 취소")) }
            }
        }
    }
}

fn address_row(v: &Visit, address: &AddressBody) -> Markup {
    let button = |step: &str, label: &str| {
        html! {
            form method="post" action={ "/account/addresses/" (address.id) "/" (step) } {
                button.quiet { (label) }
            }
        }
    };
    html! {
        (address_lines(&address.to_delivery_address()))
        @if address.is_default { span.state { (v.say("Orders go here", "기본 배송지")) } }
        @else { (button("default", v.say("Send orders here", "기본 배송지로"))) }
        (button("removal", v.say("Remove", "삭제")))
    }
}

fn address_form(v: &Visit) -> Markup {
    html! {
        form.narrow method="post" action="/account/addresses" {
            (look::key())
            input type="hidden" name="next" value=(v.next());
            (field(v.say("Recipient", "받는 사람"), "recipient", "text", v.entered("recipient"), "name"))
            (field(v.say("Phone", "전화번호"), "phone", "tel", v.entered("phone"), "tel"))
            (field(v.say("Street and number", "주소"), "line1", "text", v.entered("line1"), "address-line1"))
            (optional_field(v.say("Apartment, floor", "상세 주소"), "line2", v.entered("line2"), "address-line2"))
            (optional_field(v.say("Postcode", "우편번호"), "postcode", v.entered("postcode"), "postal-code"))
            (optional_field(v.say("City", "시/군/구"), "city", v.entered("city"), "address-level2"))
            (optional_field(v.say("State or province", "시/도"), "region", v.entered("region"), "address-level1"))
            button.big { (v.say("Save the address", "저장")) }
        }
    }
}

pub(super) async fn add_address(v: &Visit) -> Result<Page, PageError> {
    let fields = ["recipient", "phone", "line1", "line2", "postcode", "city", "region"];
    let entered = fields.map(|name| (name.to_owned(), v.entered(name)));
    let body: serde_json::Map<String, Value> = entered
        .into_iter()
        .filter(|(_, text)| !text.is_empty())
        .map(|(n, t)| (n, t.into()))
        .collect();
    let key = Some(v.entered("key"));
    match v.act::<Value>(Method::POST, "/v1/me/addresses", key, &body.into()).await {
        Ok(_) => Ok(Page::Moved(if v.next() == "/" { "/account".to_owned() } else { v.next() })),
        Err(PageError::Refused(problem)) if problem.status < 500 => {
            account_page(v, Some(&problem)).await
        }
        Err(trouble) => Err(trouble),
    }
}

/// Makes an address the default, or removes it.
pub(super) async fn change_address(v: &Visit, id: &str, step: &str) -> Result<Page, PageError> {
    let path = format!("/v1/me/addresses/{}", look::escaped(id));
    let (method, body) = match step {
        "default" => (Method::PATCH, json!({ "is_default": true })),
        _ => (Method::DELETE, Value::Null),
    };
    v.act::<Value>(method, &path, None, &body).await?;
    Ok(Page::Moved("/account#address".to_owned()))
}
