//! The link that creates the first admin, and the checklist that it leads to.

use firstcome_api::{ApiOptions, setup_token};
use serde_json::json;

use super::Browser;
use crate::accounts::PASSWORD;
use crate::clock::advance;
use crate::site::{Reply, Site};

fn token(site: &Site) -> String {
    setup_token(&site.node, &site.keys).unwrap()
}

async fn create(site: &Site, token: &str, email: &str) -> Reply {
    let body = json!({
        "token": token, "email": email, "password": PASSWORD, "name": "Ann", "phone": "01012345678"
    });
    site.post("/v1/auth/setup").json(&body).send().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_setup_link_creates_only_one_admin_and_redirects_to_the_checklist() {
    let url = |options: &mut ApiOptions| options.setup_url = Some("https://shop.example".into());
    let (site, relay) = crate::mail::start_with(url).await;
    let link = format!("/setup?token={}", token(&site));
    let page = site.get(&link).send().await;
    assert_eq!(page.header("referrer-policy"), Some("strict-origin"));
    assert_eq!(page.header("cache-control"), Some("no-store"));
    let text = String::from_utf8(page.body).unwrap();
    assert_eq!(text.matches(&link["/setup?token=".len()..]).count(), 1, "only in the form");

    let mut ann = Browser::new(&site);
    let mut late = Browser::new(&site);
    ann.open(&link).await;
    late.open(&link).await;
    let form = |email, password| {
        [("name", "Ann"), ("phone", "+49 30 123456"), ("email", email), ("password", password)]
    };
    ann.submit("/setup", &form("ann@example.com", "short")).await;
    assert_eq!(ann.status, 422);
    let again = ann.form("/setup", &form("ann@example.com", PASSWORD));
    ann.submit("/setup", &form("ann@example.com", PASSWORD)).await;
    assert_eq!(ann.path, "/console/checklist", "{}", ann.page);
    ann.shows("The terms are missing.");
    assert_eq!(site.get("/v1/shop").send().await.is(200)["url"], "https://shop.example");
    assert_eq!(setup_token(&site.node, &site.keys), None);

    // A double click.
    "/setup".clone_into(&mut ann.path);
    ann.request(Some(again)).await;
    assert_eq!(ann.path, "/console/checklist", "{}", ann.page);
    late.submit("/setup", &form("eve@example.com", PASSWORD)).await;
    late.shows("This shop has an admin");
    late.open(&link).await;
    assert_eq!((late.status, late.cookies.len()), (409, 0));

    relay.refuse(|step, _| (step == "RCPT").then_some("550 <b>unknown</b>"));
    ann.submit("/console/checklist", &[("to", "ann@example.com")]).await;
    ann.shows("550 &lt;b&gt;unknown&lt;/b&gt;");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn creating_the_first_admin_requires_an_unexpired_setup_token_from_this_cluster() {
    let options = ApiOptions {
        test_clock: true,
        setup_url: Some("https://shop.example".into()),
        ..ApiOptions::default()
    };
    let site = Site::start_with(options).await;
    let other = Site::start().await;
    let old = token(&site);
    let same_key = setup_token(&other.node, &site.keys).unwrap();
    let prolonged = format!("B{}", &old[1..]);
    for wrong in ["", &old[..old.len() - 2], &prolonged, &same_key, &token(&other)] {
        create(&site, wrong, "ann@example.com").await.is_problem(403, "setup_link_invalid");
    }
    advance(&site, 3601).await;
    let mut browser = Browser::new(&site);
    browser.open(&format!("/setup?token={old}")).await;
    browser.shows("This link does not work");

    let fresh = token(&site);
    let (one, two) = tokio::join!(
        create(&site, &fresh, "ann@example.com"),
        create(&site, &fresh, "bob@example.com")
    );
    let (won, lost) = if one.status == 201 { (one, two) } else { (two, one) };
    assert_eq!(won.is(201)["role"], "admin");
    // On a busy machine, the second password may be refused while the first is still being hashed.
    let is_busy = lost.json()["code"] == "auth_busy";
    let lost = if is_busy { create(&site, &fresh, "cy@example.com").await } else { lost };
    lost.is_problem(409, "admin_exists");
}
