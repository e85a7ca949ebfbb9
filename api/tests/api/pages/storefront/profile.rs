//! The shop's public appearance: its profile, pictures, Markdown, link previews, and unknown URLs.

use serde_json::{Value, json};

use super::{id, nordkick, runner, set_profile, shop};
use crate::images::png;
use crate::pages::Browser;
use crate::site::{Site, path};

async fn upload(site: &Site, seed: u8) -> Value {
    let ask = site.post("/v1/admin/images").token(&site.admin());
    ask.raw("image/png", png(seed, 100)).send().await.is(201)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_page_shows_the_shops_name_and_logo_and_links_only_to_legal_pages_that_exist() {
    let site = nordkick().await;
    let icon = site.get("/favicon.ico").send().await;
    assert_eq!((icon.header("content-type"), icon.body.len()), (Some("image/x-icon"), 326));
    let logo = upload(&site, 1).await;
    set_profile(&site, json!({ "logo": logo["id"], "pages": { "terms": "# Scope" } })).await;
    assert_eq!(site.get("/favicon.ico").send().await.body, png(1, 100));
    let mut browser = Browser::new(&site);
    for page in ["/", "/login", "/legal/privacy", "/legal/seller", "/legal/terms"] {
        browser.open(page).await;
        assert_eq!(browser.status, if page == "/legal/privacy" { 404 } else { 200 });
        for text in ["Nord &amp; &lt;Kick&gt;", id(&logo), "\"/legal/terms\"", "\"/legal/seller\""]
        {
            browser.shows(text);
        }
        browser.lacks("\"/legal/privacy\"");
    }
    browser.shows("<h2>Scope</h2>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_product_page_renders_its_images_and_markdown_description_as_safe_html() {
    let site = nordkick().await;
    let front = upload(&site, 1).await;
    let sole = upload(&site, 2).await;
    let description = "**Light** \"mesh\"\nshoe\n\n<script>one()</script>\n\n<b onclick=two()> \
        [a](javascript:three()) [b](<JAVA&#9;SCRIPT:four()>) ![c](data:text/html,five) <vbscript:x> \
        [guide](https://example.com/?a=\"b\") <ann@example.com>\n\n|EU|\n|-:|\n|42|";
    let images = json!([{ "id": front["id"], "alt": "From the \"side\"" }, { "id": sole["id"] }]);
    let product = runner(&site, 1, json!({ "description": description, "images": images })).await;
    let mut browser = Browser::new(&site);
    browser.open(&path(&product, "/products", "")).await;
    for text in [
        "alt=\"From the &quot;side&quot;\"",
        "alt=\"Runner\"",
        "<strong>Light</strong>",
        "&lt;script&gt;one()",
        "<a href=\"https://example.com/?a=%22b%22\">guide</a>",
        "href=\"mailto:ann@example.com\"",
        "<td>42</td>",
        "og:description\" content=\"Light &quot;mesh&quot; shoe ",
        &format!("og:image\" content=\"https://shop.example/v1/images/{}\"", id(&front)),
        &format!("og:url\" content=\"https://shop.example/products/{}\"", id(&product)),
    ] {
        browser.shows(text);
    }
    for text in ["<script>", "<b ", "three", "four", "five", "\"vbscript", "style="] {
        browser.lacks(text);
    }
}

/// Returns the WCAG 2.2 contrast ratio of two colours, each written as `rrggbb`.
fn contrast(one: &str, other: &str) -> f64 {
    let [one, other] = [one, other].map(|color| {
        let weighted = [(0, 0.2126), (2, 0.7152), (4, 0.0722)].map(|(at, weight)| {
            let value = f64::from(u8::from_str_radix(&color[at..at + 2], 16).unwrap()) / 255.0;
            weight
                * if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
        });
        weighted.iter().sum::<f64>() + 0.05
    });
    one.max(other) / one.min(other)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn text_is_readable_with_any_accent_colour() {
    let site = shop().await;
    set_profile(&site, json!({ "accent_color": "#d9412b" })).await;
    let mut browser = Browser::new(&site);
    browser.open("/login").await;
    let own = browser.page.split('"').find(|word| word.ends_with("/d9412b.css")).unwrap();
    let levels = ["00", "44", "77", "bb", "ff"];
    for at in 0..125 {
        let accent = [levels[at / 25], levels[at / 5 % 5], levels[at % 5]].concat();
        let css = site.get(&own.replace("d9412b", &accent)).send().await.body;
        let css = String::from_utf8(css).unwrap();
        let colors: Vec<&str> = css.split('#').skip(1).collect();
        let [link, dark_link, fill, dark_fill, label, dark_label] = colors[..] else {
            panic!("{css}")
        };
        // Test against `--raised` of shop.css, which has less contrast with the text than
        // `--ground`.
        for (text, ground) in
            [(link, "f5f6f8"), (dark_link, "1e2127"), (label, fill), (dark_label, dark_fill)]
        {
            assert!(contrast(text, ground) >= 4.5, "{accent}: {css}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unknown_url_returns_an_html_404_to_browsers_and_a_json_404_to_api_clients() {
    let site = shop().await;
    let open = |path| site.get(path).header("accept", "text/html,*/*;q=0.8").send();
    let page = open("/nothing/here").await;
    assert_eq!(page.status, 404);
    assert!(String::from_utf8(page.body).unwrap().contains("<h1>There is no such page</h1>"));
    open("/v1/nothing").await.is_problem(404, "not_found");
    site.get("/nothing/here").send().await.is_problem(404, "not_found");
}
