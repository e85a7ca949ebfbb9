//! Each language of the catalogue, from `Accept-Language` to problem documents, accounts and mails.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_domain::user::User;
use firstcome_domain::value::Language;
use firstcome_domain::{UserId, View as _};
use firstcome_i18n::Locale;
use firstcome_storage::codec;
use serde_json::json;

use crate::accounts::PASSWORD;
use crate::site::Site;

/// The `lang` of a mail's HTML part, which is either quoted-printable or base64.
fn language_of(mail: &str) -> Option<String> {
    mail.lines().find_map(|line| {
        let decoded = STANDARD.decode(line).unwrap_or_else(|_| line.replace("=3D", "=").into());
        let decoded = String::from_utf8_lossy(&decoded);
        Some(decoded.split_once("<html lang=\"")?.1.split_once('"')?.0.to_owned())
    })
}

#[tokio::test]
async fn accounts_and_mails_use_the_requested_language_if_supported_and_english_otherwise() {
    for locale in Locale::all() {
        let tag = locale.tag();
        // The shop offers English and Korean.
        let is_offered = ["en", "ko"].contains(&locale.base().tag());
        let expected = if is_offered { tag } else { "en" };
        let site = Site::start().await;

        let missing = site.get("/nothing").header("accept-language", tag).send().await;
        let title = locale.format("problem-not_found-title", None);
        assert_eq!(missing.is_problem(404, "not_found")["title"], title);
        assert_eq!(missing.header("content-language"), Some(locale.base().tag()));

        let post = |path| site.post(path).header("accept-language", tag);
        let body = json!({ "email": "ann@example.com" });
        post("/v1/auth/email-verifications").json(&body).send().await.is(202);
        assert_eq!(site.mailed(language_of).await, expected, "{tag}");

        let body = json!({
            "email": "bo@example.com", "password": PASSWORD, "name": "Bo", "phone": "01012345678",
        });
        let user = post("/v1/admin/bootstrap").token(&site.admin()).json(&body).send().await;
        let id: UserId = user.is(201)["id"].as_str().unwrap().parse().unwrap();
        let user = site.node.read(|rows| rows.get::<User>(id)).unwrap().unwrap();
        let stored = user.account.as_ref().unwrap().language;
        assert_eq!(stored.tag(), expected, "{tag}");
        site.stop().await;
    }
}

#[test]
fn the_binary_encoding_of_stored_languages_is_stable() {
    for (tag, bytes) in [("en", &b"\x01\x00"[..]), ("ko", b"\x01\x01"), ("fr", b"\x01\x02\x02fr")] {
        let language = Language::from_tag(tag).unwrap();
        assert_eq!(codec::encode(&language), bytes, "{tag}");
        assert_eq!(codec::decode::<Language>(bytes), Ok(language));
    }
}
