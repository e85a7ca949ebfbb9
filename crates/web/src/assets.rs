//! Static assets. Their URLs contain a content hash, so browsers cache them forever.

use std::sync::LazyLock;

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use firstcome_http::{Accept, Content};
use http::{StatusCode, header};
use xxhash_rust::xxh3::xxh3_64;

use crate::accent::Color;
use crate::bundle::bundle;
use crate::favicon;

const STYLE: &str = "text/css; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";
const FILES: [(&str, &str, &str); 19] = [
    ("shop.css", STYLE, include_str!("../assets/shop.css")),
    ("shop.js", SCRIPT, include_str!("../assets/shop.js")),
    ("product.js", SCRIPT, include_str!("../assets/product.js")),
    ("header.js", SCRIPT, include_str!("../assets/header.js")),
    ("sale.js", SCRIPT, include_str!("../assets/sale.js")),
    ("silence.js", SCRIPT, include_str!("../assets/silence.js")),
    ("polling.js", SCRIPT, include_str!("../assets/polling.js")),
    ("room.js", SCRIPT, include_str!("../assets/room.js")),
    ("draw-check.js", SCRIPT, include_str!("../assets/draw-check.js")),
    ("draw-proof.js", SCRIPT, include_str!("../assets/draw-proof.js")),
    ("draw-witness.js", SCRIPT, include_str!("../assets/draw-witness.js")),
    ("checkout.js", SCRIPT, include_str!("../assets/checkout.js")),
    ("console.css", STYLE, include_str!("../assets/console.css")),
    ("console.js", SCRIPT, include_str!("../assets/console.js")),
    ("profile.js", SCRIPT, include_str!("../assets/profile.js")),
    ("charts.js", SCRIPT, include_str!("../assets/charts.js")),
    ("drop.css", STYLE, include_str!("../assets/drop.css")),
    ("pictures.css", STYLE, include_str!("../assets/pictures.css")),
    ("pictures.js", SCRIPT, include_str!("../assets/pictures.js")),
];

/// The modules that are bundled into the script of every page. The main script comes last, after the
/// modules that it imports.
const SHOP_MODULES: [&str; 6] =
    ["header.js", "polling.js", "silence.js", "product.js", "sale.js", "shop.js"];

static HASH: LazyLock<u64> =
    LazyLock::new(|| xxh3_64(FILES.map(|(_, _, text)| text).concat().as_bytes()));

/// The contents of the static assets. Every new visitor requests them, so each is compressed only once.
static CONTENTS: LazyLock<[Content; FILES.len()]> =
    LazyLock::new(|| FILES.map(|(name, _, text)| content(name, text).into_static()));

/// Returns the content to serve for an asset: `text` itself, or for the main script, a bundle with
/// the modules that it imports.
fn content(name: &str, text: &'static str) -> Content {
    if Some(&name) != SHOP_MODULES.last() {
        return text.into();
    }
    let module = |name| FILES.iter().find(|file| file.0 == name).map(|file| (name, file.2));
    bundle(SHOP_MODULES.into_iter().filter_map(module)).into()
}

/// Returns the URL path of the static asset `name`, which includes a hash for cache busting.
pub(super) fn path(name: &str) -> String {
    format!("/assets/{:016x}/{name}", *HASH)
}

/// Returns the URL of the stylesheet for an accent colour. The stylesheet is generated from its
/// file name.
pub(super) fn accent_path(accent: Color) -> String {
    path(&format!("{accent}.css"))
}

/// Returns the URL of the icon for a shop without a logo.
pub(super) fn icon_path(accent: Option<Color>) -> String {
    path(&format!("{}.ico", accent.unwrap_or(Color::DEFAULT)))
}

fn file(address: &str) -> Option<(&'static str, Content)> {
    let name = address.strip_prefix(&path(""))?;
    if let Some((file, content)) = FILES.iter().zip(&*CONTENTS).find(|(file, _)| file.0 == name) {
        return Some((file.1, content.clone()));
    }
    match name.split_once('.')? {
        (color, "css") => Some((STYLE, Color::parse(color)?.stylesheet().into())),
        (color, "page.css") => Some((STYLE, Color::parse(color)?.background().into())),
        (color, "ico") => Some((favicon::MEDIA, favicon::generated(Color::parse(color)?).into())),
        _ => None,
    }
}

/// Serves the static asset at the URL path `address`, cacheable for a year. Responds with 404 if
/// there is no such asset.
pub(super) fn response(address: &str, accept: &Accept) -> Response {
    let Some((media, content)) = file(address) else {
        return (StatusCode::NOT_FOUND, [(header::CACHE_CONTROL, "no-store")]).into_response();
    };
    let headers = [
        (header::CONTENT_TYPE, media),
        (header::CACHE_CONTROL, "public, max-age=31536000, immutable"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    let mut response = headers.into_response();
    let body = accept.grant(&mut response, content);
    *response.body_mut() = Body::from(body);
    response
}
