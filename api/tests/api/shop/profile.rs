//! The shop's profile.

use serde_json::{Value, json};

use super::{ANN, Sneakers, address, eur, has, invalid};

#[tokio::test]
async fn a_shop_profile_patch_keeps_other_fields_and_earlier_versions_of_the_terms() {
    let shop = Sneakers::start().await;
    let profile = json!({
        "name": "Nordkick", "url": "https://shop.example", "time_zone": "Europe/Berlin",
        "currency": "EUR", "country": "DE", "accent_color": "#d9412b",
        "seller": { "legal_name": "Nordkick GmbH", "address": "Torstr. 1\n10119 Berlin" },
        "pages": { "terms": "# One", "privacy": "\u{d55c}".repeat(50_000) },
        "shipping": [{ "countries": ["DE", "*"], "fee": eur(490), "free_from": eur(20_000) }],
        "tax_basis_points": 1900,
    });
    shop.patch("shop", profile.clone()).await.is(200);
    let change =
        json!({ "seller": { "email": "hello@shop.example" }, "pages": { "returns": "14" } });
    shop.patch("shop", change.clone()).await.is(200);
    let shown = shop.site.get("/v1/shop").send().await.is(200);
    for pattern in [profile, change, json!({ "terms_version": 1 })] {
        has(&shown, &pattern);
    }
    for (terms, version) in [(Value::Null, Value::Null), (json!("# Two"), json!(2))] {
        let changed = shop.patch("shop", json!({ "pages": { "terms": terms } })).await.is(200);
        assert_eq!(changed["terms_version"], version);
    }
    assert_eq!(shop.site.get("/v1/shop/terms/1").send().await.is(200)["text"], "# One");
    shop.site.get("/v1/shop/terms/3").send().await.is_problem(404, "not_found");

    let mut sent = address("KR");
    sent.as_object_mut().unwrap().remove("country");
    assert_eq!(shop.buyer(ANN, "/v1/me/addresses", sent).await.is(201)["country"], "DE");
}

#[tokio::test]
async fn an_invalid_shop_profile_is_refused_with_an_error_that_names_the_field() {
    let shop = Sneakers::start().await;
    shop.patch("shop", json!({ "currency": "EUR" })).await.is(200);
    let rule = |countries: Value, fee: Value| json!({ "countries": countries, "fee": fee });
    let won = json!({ "amount": 1, "currency": "KRW" });
    for (field, value, error) in [
        ("name", json!("a\nb"), "/name invalid"),
        ("time_zone", json!("Europe/Berln"), "/time_zone invalid"),
        ("currency", json!("EURO"), "/currency invalid"),
        ("country", json!("Germany"), "/country invalid"),
        ("accent_color", json!("red;}"), "/accent_color invalid"),
        ("logo", json!("img_01JD9XK3VQZ6T8M2N4P5R7S9WA"), "/logo not_found"),
        ("tax_basis_points", json!(10_001), "/tax_basis_points out_of_range"),
        ("seller", json!({ "email": "hello" }), "/seller/email invalid"),
        ("pages", json!({ "terms": "a".repeat(50_001) }), "/pages/terms too_long"),
        ("shipping", json!([rule(json!([]), eur(1))]), "/shipping/0/countries out_of_range"),
        ("shipping", json!([rule(json!(["EU"]), eur(1))]), "/shipping/0/countries/0 invalid"),
        ("shipping", json!([rule(json!(["DE", "DE"]), eur(1))]), "/shipping/0/countries duplicate"),
        ("shipping", json!([rule(json!(["DE"]), eur(-1))]), "/shipping/0/fee/amount out_of_range"),
        ("shipping", json!([rule(json!(["DE"]), won)]), "/shipping/0/fee/currency other_currency"),
    ] {
        assert_eq!(invalid(&shop.patch("shop", json!({ field: value })).await), error);
    }
    assert_eq!(shop.read("/v1/shop").await["version"], 1);
}
