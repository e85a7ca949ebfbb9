//! The rules of every form: it takes values as people type them, and if it is refused it comes back
//! as it was typed, with the error beside its field, in the visitor's words and language.

use std::sync::atomic::{AtomicU32, Ordering};

use firstcome_domain::Role;
use serde_json::{Value, json};

use super::console::{read, staff};
use super::{Browser, shop};
use crate::accounts::{PASSWORD, code};
use crate::back_office::{place, sale_at, step, text};
use crate::site::{Site, path};

const WRONG_PASSWORD: &str = "not the password";
const ADDRESS: &str =
    "recipient=Kim|line1=Road 1|country=KR|postcode=04524|city=Seoul|region=Seoul";

/// A form's action, the typed values (the invalid field last), and part of the expected error in
/// English and in Korean. `LONG` stands for 300 letters, and other upper-case words for ids.
type Case = (&'static str, &'static str, &'static str, &'static str);

const OF_BUYERS: &[Case] = &[
    ("/login", "password=WRONG|email=kim", "ann@example.com", "이메일 주소를"),
    ("/sign-up", "email=kim@", "ann@example.com", "이메일 주소를"),
    ("/sign-up", "email=a@b.example|name=Kim|phone=1|password=WRONG|code=12 34", "wrong", "코드"),
    ("/sign-up", "NEWCOMER|name=Kim|password=WRONG|phone=--------", "15 digits", "15자리"),
    ("/sign-up", "NEWCOMER|phone=01012345678|password=WRONG|name= ", "Fill this in", "필수"),
    ("/sign-up", "NEWCOMER|name=Kim|phone=01012345678|password=Zq7", "at least 8", "8자 이상"),
    ("/password", "email=kim at example.com", "ann@example.com", "이메일 주소를"),
    ("/account/email", "current_password=WRONG|email=lee", "ann@example.com", "이메일 주소를"),
    ("/account/email", "email=lee@example.com|current_password=WRONG", "is wrong", "비밀번호가"),
    ("/account/email/confirmation", "email=lee@example.com|code=000 000", "wrong", "코드"),
    ("/account/addresses", "ADDRESS|phone=call me", "15 digits", "15자리"),
    ("/account/addresses", "ADDRESS|phone=01012345678|line2=LONG", "at most 200", "200자"),
    ("/orders/ORDER/address", "ADDRESS|phone=--------", "15 digits", "15자리"),
    ("/orders/ORDER/address", "country=DE|city=Bonn|postcode=", "in Germany", "독일 주소"),
    ("/wishlist", "target=PRODUCT|quantity=1,000", "from 0 to 100", "0부터 100까지"),
    ("/wishlist", "target=PRODUCT|quantity=", "from 0 to 100", "0부터 100까지"),
];

const OF_STAFF: &[Case] = &[
    ("products", "name=Mug|price=5EUR|stock=1.5", "whole number", "정수"),
    ("products", "price=5EUR|stock=1,000|name=LONG", "at most 100", "100자"),
    ("products", "name=Mug|price=5EUR|stock=1|image_url=cup.jpg", "web address", "웹 주소"),
    ("products", "name=Mug|price=5EUR|stock=1|ships_from=1/2/27", "year first", "연도부터"),
    ("products/PRODUCT/edit", "version=\"1\"|sku=A-1|name= ", "Fill this in", "필수"),
    ("products/PRODUCT/stock-adjustments", "delta=5|reason= ", "Fill this in", "필수"),
    ("products/PRODUCT/stock-adjustments", "reason=Broken|delta=−9,000", "available: ", "부족"),
    ("sales", "product_id=PRODUCT|SALE|per_customer_limit=101", "from 1 to 100", "1부터 100까지"),
    ("sales", "product_id=PRODUCT|SALE|closes_at=2001-01-01T10:00", "after the", "시작 시각"),
    ("drops", "name=Mug|price=5EUR|size0=S|units0=two", "from 0 to 1000000000", "0부터"),
    ("drops", "name=Mug|price=5EUR|units=1|pay_unit=hours|pay_within=337", "to 336", "336까지"),
    ("products/PRODUCT/edit", "version=\"1\"|cancel_until=soon", "date and a time", "시각"),
    ("products/PRODUCT/messages", "to=line|subject=Late|text= ", "Fill this in", "필수"),
    ("products/PRODUCT/messages", "to=all|subject=LONG", "at most 150", "150자"),
    ("sales/DROP/cancellations", "reason=LONG", "at most 200", "200자"),
    ("sales/DROP/variants", "product_id=PRODUCT|units=1.5", "whole number", "정수"),
    ("sales/DROP/access-code-revocations", "codes= ", "Fill this in", "필수"),
    ("orders/ORDER/shipments", "carrier=DHL|tracking_no=6.821E+11", "shortened", "축약"),
    ("orders/ORDER/address", "ADDRESS|phone=none", "15 digits", "15자리"),
    ("orders/ORDER/refunds", "reason=Dented|units0=３", "left (2)", "2개"),
    ("orders/ORDER/reveals", "reason= ", "Fill this in", "필수"),
    ("api-keys", "name=CI|current_password=WRONG|networks=office", "203.0.113.0/24", "네트워크"),
    ("webhooks", "url=https://shop.example/hook|events=paid", "order.paid", "이벤트"),
    ("system-settings", "SETTINGS|pay_attempts=0", "from 1 to", "1부터"),
    ("shop", "SHOP|name=Mugs|accent_color=red", "#d9412b", "색상"),
    (
        "shop/legal",
        "SHOP|seller.legal_name=Mugs|seller.email=mugs",
        "ann@example.com",
        "이메일 주소를",
    ),
    ("checklist", "to=nobody", "ann@example.com", "이메일 주소를"),
];

/// Returns the visible text of a page.
fn visible(page: &str) -> String {
    let main = page.split_once("<main").unwrap().1;
    main.split('<').filter_map(|part| Some(part.split_once('>')?.1)).collect::<Vec<_>>().join(" ")
}

fn between<'p>(page: &'p str, start: &str, end: &str) -> &'p str {
    let rest = page.split_once(start).unwrap_or_else(|| panic!("no {start}: {page}")).1;
    rest.split(end).next().unwrap()
}

async fn post(browser: &mut Browser<'_>, action: &str, typed: &[(&str, &str)]) {
    static SENT: AtomicU32 = AtomicU32::new(0);
    let key = format!("form-{}", SENT.fetch_add(1, Ordering::Relaxed));
    let form = form_urlencoded::Serializer::new(String::new())
        .append_pair("key", &key)
        .extend_pairs(typed)
        .finish();
    action.clone_into(&mut browser.path);
    browser.request(Some(form)).await;
}

fn pairs(typed: &str) -> Vec<(&str, &str)> {
    typed.split('|').map(|pair| pair.split_once('=').unwrap()).collect()
}

async fn check(browser: &mut Browser<'_>, action: &str, typed: &str, error: &str) {
    let typed = pairs(typed);
    post(browser, action, &typed).await;
    let page = &browser.page;
    let wrong = typed.last().unwrap().0;
    let case = format!("{action} {wrong} in {}: {} {page}", browser.language, browser.status);
    assert!((400..500).contains(&browser.status), "{case}");
    assert!(page.contains(&format!("action=\"{action}\"")), "not the same form: {case}");
    for (name, value) in &typed {
        let is_kept = match *name {
            "password" | "current_password" => !page.contains(value),
            "version" => true,
            _ => value.trim().is_empty() || page.contains(&format!("value=\"{value}\"")),
        };
        assert!(is_kept, "{name}: {case}");
    }
    let label = page.split("<label").find(|it| it.contains(&format!("data-field=\"{wrong}\"")));
    let label = label.unwrap_or_else(|| panic!("no error beside the field: {case}"));
    assert!(
        label.contains(&format!("name=\"{wrong}\"")) && label.contains("aria-invalid"),
        "{case}"
    );
    assert!(between(label, "data-field", "</small>").contains(error), "{error}: {case}");

    let alert = visible(&format!("<main{}", between(page, "role=\"alert\"", "</div>")));
    assert!(!alert.contains(['_', '`']) && !alert.contains(" /"), "{alert}: {case}");
    assert!(!visible(page).contains('`'), "{case}");
    let words = alert.split_whitespace().filter(|it| it.bytes().all(|b| b.is_ascii_lowercase()));
    assert!(browser.language == "en" || words.count() == 0, "English in {alert}: {case}");
    for strict in ["type=\"number\"", "type=\"email\"", " pattern=", " maxlength="] {
        assert!(!page.contains(strict), "{strict}: {case}");
    }
}

async fn version(site: &Site, path: &str) -> String {
    let reply = site.get(path).token(&site.admin()).send().await;
    format!("version={}", reply.header("etag").unwrap())
}

/// Verifies an e-mail address with its mailed code, and returns the verification token.
async fn verified(site: &Site, email: &str) -> String {
    let asked = site.post("/v1/auth/email-verifications").json(&json!({ "email": email }));
    asked.send().await.is(202);
    let body = json!({ "email": email, "code": code(site, email, 1).await });
    let proof = site.post("/v1/auth/email-verifications/confirm").json(&body).send().await;
    text(&proof.is(200), "verification_token").to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_invalid_form_is_shown_again_with_its_values_and_an_error_in_the_visitors_language() {
    let site = shop().await;
    let mut buyer = Browser::new(&site);
    let mut admin = staff(&site, Role::Admin);
    buyer.sign_up("kim@example.com").await;
    let product = site.product_of("Lamp", 9, &json!({ "no_shipping": false })).await;
    let product = text(&product, "id");
    post(&mut buyer, "/account/addresses", &pairs(&format!("{ADDRESS}|phone=01012345678"))).await;
    let form = [("target", product), ("quantity", "2"), ("price", "15000"), ("currency", "KRW")];
    post(&mut buyer, "/orders", &form).await;
    let order = read(&site, &format!("/v1/admin{}", buyer.path)).await;
    step(&site, &order, "settlements", json!({})).await;
    post(&mut buyer, "/wishlist", &[("target", product)]).await;
    let proof = verified(&site, "new@example.com").await;
    let sale = site.sale(1, 1).await;
    let names = [
        ("DROP", text(&sale, "id").to_owned()),
        ("SETTINGS", version(&site, "/v1/admin/settings").await),
        ("SHOP", version(&site, "/v1/shop").await),
        ("SALE", "title=Drop|units=1|opens_at=2026-01-01T10:00".to_owned()),
        ("ADDRESS", ADDRESS.to_owned()),
        ("WRONG", WRONG_PASSWORD.to_owned()),
        ("LONG", "x".repeat(300)),
        ("PRODUCT", product.to_owned()),
        ("ORDER", text(&order, "id").to_owned()),
        ("NEWCOMER", format!("email=new@example.com|proof={proof}")),
    ];
    let fill =
        |text: &str| names.iter().fold(text.to_owned(), |it, (name, to)| it.replace(name, to));
    for (browser, root, cases) in [(&mut buyer, "", OF_BUYERS), (&mut admin, "/console/", OF_STAFF)]
    {
        for (action, typed, english, korean) in cases {
            for (language, error) in [("en", english), ("ko", korean)] {
                browser.language = language;
                check(browser, &format!("{root}{}", fill(action)), &fill(typed), error).await;
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forms_accept_local_number_and_date_formats_and_pasted_whitespace() {
    let site = shop().await;
    let mut buyer = Browser::new(&site);
    let mut admin = staff(&site, Role::Admin);
    let typed =
        "name=Mug|price=€ 5,50|stock=1,000|no_shipping=Y|ships_from=2027. 3. 1.|sku=\u{200b}";
    post(&mut admin, "/console/products", &pairs(typed)).await;
    let mug = read(&site, "/v1/products?consistency=linearizable").await["data"][0].clone();
    let stored = [&mug["price"]["amount"], &mug["stock"]["available"], &mug["no_shipping"]];
    assert_eq!(stored, [&json!(550), &json!(1000), &json!(true)], "{}", admin.page);
    assert_eq!((&mug["ships_from"], &mug["sku"]), (&json!("2027-03-01"), &Value::Null));
    post(&mut admin, "/console/products", &pairs("name=Cup|price=5EUR|stock=1|draft=maybe")).await;
    admin.shows("Choose yes or no.");

    post(&mut buyer, "/sign-up", &[("email", " kim@example.com\u{a0}")]).await;
    let code = code(&site, "kim@example.com", 1).await;
    let (left, right) = code.split_at(3);
    let details =
        format!("code={left} {right}|name=Kim|phone=+33 6 12 34 56 78|password={PASSWORD}");
    buyer.submit("/sign-up", &pairs(&details)).await;
    let form = format!("target={}|quantity= ２ |price=550|currency=EUR", text(&mug, "id"));
    post(&mut buyer, "/orders", &pairs(&form)).await;
    buyer.shows("€11.00");

    let order = place(&site, &site.customer(1), &[(&sale_at(&site, "Lamp", 1250).await, 1)]).await;
    for name in ["id", "number"] {
        admin
            .open(&format!("/console/orders?q=%20{}%C2%A0", text(&order, name).to_lowercase()))
            .await;
        assert_eq!(admin.path, path(&order, "/console/orders", ""), "{name}");
    }
    for search in ["orders?q=ord_1", "users?email=kim"] {
        admin.open(&format!("/console/{search}")).await;
        admin.shows(&format!("value=\"{}\"", search.rsplit('=').next().unwrap()));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rate_limited_page_says_when_to_retry_without_mentioning_the_retry_after_header() {
    let site = shop().await;
    let mut browser = Browser::new(&site);
    // The first request sends a code, and so does any that comes a minute after the last one.
    while browser.status != 429 {
        post(&mut browser, "/sign-up", &[("email", "kim@example.com")]).await;
        assert!(matches!(browser.status, 200 | 429), "{}", browser.page);
    }
    browser.shows("Try again in ");
    browser.lacks("Retry-After");
}
