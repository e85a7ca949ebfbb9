//! Every field of every body of `/v1/auth/*` and `/v1/me*`: wrong shapes, and values at their limits
//! and beyond.

use serde_json::{Value, json};

use crate::accounts::{PASSWORD, access, login, post};
use crate::site::{Ask, Reply, Site};

/// A route, a well-formed body for it, and the body's required fields.
struct Route {
    method: &'static str,
    path: &'static str,
    body: Value,
    required: &'static [&'static str],
}

fn routes() -> Vec<Route> {
    let route = |method, path, body, required| Route { method, path, body, required };
    let address = json!({
        "label": "Home", "recipient": "Kim", "phone": "01012345678", "country": "KR",
        "postcode": "1", "region": "Seoul", "city": "Seoul", "line1": "1", "line2": "2",
    });
    let person = json!({
        "email": "new@example.com", "password": PASSWORD, "name": "Kim", "phone": "01012345678",
        "verification_token": "x", "address": address,
    });
    let passwords = json!({ "current_password": "wrong one", "new_password": PASSWORD });
    let reset = json!({ "reset_token": "x", "new_password": PASSWORD });
    let mut change = address.clone();
    change["is_default"] = json!(true);
    vec![
        route("POST", "/v1/auth/email-verifications", json!({ "email": "a@b.c" }), &["email"]),
        route(
            "POST",
            "/v1/auth/email-verifications/confirm",
            json!({ "email": "a@b.c", "code": "123456" }),
            &["email", "code"],
        ),
        route(
            "POST",
            "/v1/auth/sign-up",
            person,
            &["email", "password", "name", "verification_token"],
        ),
        route(
            "POST",
            "/v1/auth/login",
            json!({ "email": "a@b.c", "password": "x" }),
            &["email", "password"],
        ),
        route("POST", "/v1/auth/refresh", json!({ "refresh_token": "x" }), &["refresh_token"]),
        route(
            "POST",
            "/v1/auth/node-proofs",
            json!({ "session_id": "ses_00000000000000000000000001", "generation": 1, "nonce": "x" }),
            &["session_id", "generation", "nonce"],
        ),
        route("POST", "/v1/auth/logout", json!({}), &[]),
        route("POST", "/v1/auth/password-resets", json!({ "email": "a@b.c" }), &["email"]),
        route("POST", "/v1/auth/password-resets/confirm", reset, &["reset_token", "new_password"]),
        route("PATCH", "/v1/me", json!({ "name": "Kim", "phone": "01012345678" }), &[]),
        route("POST", "/v1/me/password", passwords, &["current_password", "new_password"]),
        route(
            "POST",
            "/v1/me/email-changes",
            json!({ "email": "a@b.c", "current_password": "x" }),
            &["email", "current_password"],
        ),
        route(
            "POST",
            "/v1/me/email-changes/confirm",
            json!({ "email": "a@b.c", "code": "123456" }),
            &["email", "code"],
        ),
        route("POST", "/v1/me/addresses", address.clone(), &["recipient", "line1"]),
        route("PATCH", "/v1/me/addresses/adr_00000000000000000000000001", change, &[]),
        route(
            "PUT",
            "/v1/me/wishlist/prd_00000000000000000000000001",
            json!({ "quantity": 1 }),
            &["quantity"],
        ),
        route(
            "POST",
            "/v1/me/wishlist/orders",
            json!({ "address_id": "x", "address": address }),
            &[],
        ),
    ]
}

/// A user with an account, and their access token.
async fn user(site: &Site, email: &str) -> String {
    let body =
        json!({ "email": email, "password": PASSWORD, "name": "Ann", "phone": "01012345678" });
    post(site, "/v1/admin/bootstrap", &body).token(&site.admin()).send().await.is(201);
    access(&login(site, email, PASSWORD).send().await.is(200)).to_owned()
}

fn ask<'s>(site: &'s Site, token: &str, method: &'static str, path: &str) -> Ask<'s> {
    let ask = site.ask(method, path).token(token);
    if path.ends_with("/orders") { ask.key("k") } else { ask }
}

#[track_caller]
fn refuses(reply: &Reply, pointer: &str, code: &str, what: &str) {
    let problem = reply.is_problem(422, "validation_failed");
    let errors = problem["errors"].as_array().unwrap();
    let wanted = errors.iter().any(|e| e["pointer"] == pointer && e["code"] == code);
    assert!(wanted, "{what}: no {code} at {pointer} in {problem}");
}

#[tokio::test]
async fn bodies_with_missing_unknown_or_mistyped_fields_are_refused_field_by_field() {
    let site = Site::start().await;
    let token = user(&site, "ann@example.com").await;
    for Route { method, path, body, required } in routes() {
        let send = |body: &Value| ask(&site, &token, method, path).json(body).send();
        for (name, right) in body.as_object().unwrap() {
            let pointer = format!("/{name}");
            let what = format!("{method} {path} {name}");
            let mut wrong = vec![json!([right]), json!(1.5)];
            if !right.is_object() {
                wrong.push(json!({ name: right }));
            }
            if !right.is_boolean() {
                wrong.push(json!(true));
            }
            if !right.is_string() {
                wrong.push(json!("x"));
            }
            for value in wrong {
                let mut body = body.clone();
                body[name] = value;
                refuses(&send(&body).await, &pointer, "invalid_type", &format!("{what} {body}"));
            }
            let twice = format!("{{\"{name}\":{right},\"{name}\":{right}}}");
            let twice = ask(&site, &token, method, path).raw("application/json", twice.into());
            refuses(&twice.send().await, &pointer, "duplicate_field", &what);
        }
        for name in required {
            let pointer = format!("/{name}");
            let what = format!("{method} {path} {name}");
            let mut body = body.clone();
            body[name] = Value::Null;
            refuses(&send(&body).await, &pointer, "invalid_type", &what);
            body.as_object_mut().unwrap().remove(*name);
            refuses(&send(&body).await, &pointer, "required", &what);
        }
        let mut more = body.clone();
        more["role"] = json!("admin");
        refuses(&send(&more).await, "/role", "unknown_field", path);
        refuses(&send(&json!([])).await, "", "invalid_type", path);
    }
}

/// A text of `count` characters.
fn long(character: &str, count: usize) -> String {
    character.repeat(count)
}

#[tokio::test]
async fn text_fields_are_accepted_up_to_their_maximum_length_and_refused_beyond_it() {
    let site = Site::start().await;
    let token = user(&site, "ann@example.com").await;
    let home = json!({ "recipient": "Kim", "phone": "01012345678", "line1": "1" });
    let home = ask(&site, &token, "POST", "/v1/me/addresses").json(&home).send().await.is(201);
    let home = format!("/v1/me/addresses/{}", home["id"].as_str().unwrap());
    let hangul = "\u{d55c}";
    let texts = [
        ("/v1/me", "name", 50),
        (home.as_str(), "label", 50),
        (&home, "recipient", 50),
        (&home, "postcode", 20),
        (&home, "region", 100),
        (&home, "city", 100),
        (&home, "line1", 200),
        (&home, "line2", 200),
    ];
    let mut cases = Vec::new();
    for (path, name, most) in texts {
        for good in
            [long("x", most), long(hangul, most), long("\u{1f469}", most), "O'\u{c9}".into()]
        {
            cases.push((path, name, good, None));
        }
        for (bad, code) in [
            (long("x", most + 1), "too_long"),
            (long(hangul, most + 1), "too_long"),
            ("a\u{0}b".to_owned(), "invalid"),
            ("a\nb".to_owned(), "invalid"),
        ] {
            cases.push((path, name, bad, Some(code)));
        }
        if ["name", "recipient", "line1"].contains(&name) {
            cases.extend(["", " \t "].map(|it| (path, name, it.to_owned(), Some("required"))));
        }
    }
    for path in ["/v1/me", &home] {
        for good in ["12345678", "+82-10-1234-5678-123"] {
            cases.push((path, "phone", good.to_owned(), None));
        }
        for bad in ["", "1234567", "+82-10-1234-5678-1234", "0101234567x", "--------"] {
            cases.push((path, "phone", bad.to_owned(), Some("invalid")));
        }
    }
    for (country, refused) in [("KR", None), ("DE", None), ("XK", None), ("XX", Some("invalid"))] {
        cases.push((&home, "country", country.to_owned(), refused));
    }
    for (path, name, value, refused) in cases {
        let reply = ask(&site, &token, "PATCH", path).json(&json!({ name: value })).send().await;
        match refused {
            Some(code) => refuses(&reply, &format!("/{name}"), code, &format!("{name} {value:?}")),
            None => assert_eq!(reply.is(200)[name], json!(value)),
        }
    }
    // A letter with a combining accent is normalized to its composed form.
    let name = json!({ "name": " e\u{301}ric " });
    let shown = ask(&site, &token, "PATCH", "/v1/me").json(&name).send().await.is(200);
    assert_eq!(shown["name"], json!("\u{e9}ric"));
}

#[tokio::test]
async fn email_addresses_are_normalized_and_malformed_addresses_and_codes_are_refused() {
    let site = Site::start().await;
    let token = user(&site, "Root@B\u{fc}cher.Example").await;
    let shown = site.get("/v1/me").token(&token).send().await.is(200);
    assert_eq!(shown["email"], "root@xn--bcher-kva.example");
    for email in [
        "ROOT@xn--bcher-kva.example",
        " root@b\u{fc}cher.example ",
        "root@bu\u{308}cher.example",
        "\u{ff32}oot@b\u{fc}cher.example",
    ] {
        login(&site, email, PASSWORD).send().await.is(200);
    }
    let email = |email: &str| {
        let body = json!({ "email": email, "password": PASSWORD });
        post(&site, "/v1/auth/login", &body).send()
    };
    for (bad, code) in [
        ("", "required"),
        ("root", "invalid"),
        ("root@", "invalid"),
        ("a@b@c", "invalid"),
        ("ro\u{0}ot@example.com", "invalid"),
        (&format!("{}@example.com", long("x", 65)), "too_long"),
    ] {
        let problem = email(bad).await.is_problem(422, "validation_failed");
        let error = &problem["errors"][0];
        assert_eq!(
            (&error["pointer"], &error["code"]),
            (&json!("/email"), &json!(code)),
            "{bad:?}"
        );
    }
    for code in ["", "12345", "1234567", "12345a", " 123456", "\u{661}23456", "-12345", "1e5"] {
        let body = json!({ "email": "a@example.com", "code": code });
        let confirm = post(&site, "/v1/auth/email-verifications/confirm", &body).send().await;
        confirm.is_problem(400, "code_invalid");
    }
    let reset = |token: &str| json!({ "reset_token": token, "new_password": "quite another one" });
    for token in ["", "rst_", "rst_x.y", "rst_00000000000000000000000001.y", &long("x", 9_000)] {
        let confirm = post(&site, "/v1/auth/password-resets/confirm", &reset(token)).send().await;
        confirm.is_problem(400, "code_invalid");
    }
}
