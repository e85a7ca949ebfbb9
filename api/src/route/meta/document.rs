//! The OpenAPI document, a viewer for it, and the page of error codes; all served from the binary.
//!
//! The viewer is Swagger UI, as npm has it: `assets/swagger-ui` holds its files, compressed.
//! `just swagger-ui VERSION` replaces them.

use std::fmt::Write as _;
use std::sync::OnceLock;

use bytes::Bytes;
use firstcome_api_types::op;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::openapi;
use crate::openapi::spec::Reads;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with {
        tag: "documents",
        permission: Open,
        budget: Unbounded,
        reads: Reads::None,
        is_cacheable: true,
    }

    /// Returns this document.
    openapi => document;

    /// Shows this document as a web page, from which requests can be sent.
    viewer => viewer;

    /// What the web pages load.
    viewer_file { hidden: true, codes: &[NotFound] } => file;

    /// Explains each error code: what happened, whether the request ran, and what to do.
    error_codes => errors;
}

const HTML: &str = "text/html; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";
const JS: &str = "text/javascript; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

async fn document(call: Call) -> Result<ApiResponse, Problem> {
    static DOCUMENT: OnceLock<Bytes> = OnceLock::new();
    let document = DOCUMENT.get_or_init(|| openapi::document(&call.app.specs).to_string().into());
    Ok(ApiResponse::media(call.route, "application/json", document.clone()))
}

async fn viewer(call: Call) -> Result<ApiResponse, Problem> {
    let page = include_bytes!("assets/viewer.html");
    Ok(ApiResponse::media(call.route, HTML, Bytes::from_static(page)))
}

async fn file(call: Call) -> Result<ApiResponse, Problem> {
    let plain = |media, text| Ok(ApiResponse::media(call.route, media, Bytes::from_static(text)));
    let packed = |media, gzip| Ok(ApiResponse::packed(call.route, media, gzip));
    match call.path_id.as_str() {
        "errors.css" => plain(CSS, include_bytes!("assets/errors.css")),
        "viewer.js" => plain(JS, include_bytes!("assets/viewer.js")),
        "swagger-ui.css" => packed(CSS, include_bytes!("assets/swagger-ui/swagger-ui.css.gz")),
        "swagger-ui-bundle.js" => {
            packed(JS, include_bytes!("assets/swagger-ui/swagger-ui-bundle.js.gz"))
        }
        "swagger-ui-bundle.js.LICENSE.txt" => {
            let text = include_bytes!("assets/swagger-ui/swagger-ui-bundle.js.LICENSE.txt");
            plain(TEXT, text)
        }
        _ => Err(Problem::new(Code::NotFound)),
    }
}

async fn errors(call: Call) -> Result<ApiResponse, Problem> {
    static PAGE: OnceLock<Bytes> = OnceLock::new();
    let page = PAGE
        .get_or_init(|| errors_page(include_str!("../../../../docs/reference/errors.md")).into());
    Ok(ApiResponse::media(call.route, HTML, page.clone()))
}

/// The page of error codes. Each code is an anchor: the `type` of a problem document leads there.
fn errors_page(markdown: &str) -> String {
    let mut text = String::new();
    for line in markdown.lines() {
        let code = line.strip_prefix("### `").and_then(|line| line.strip_suffix('`'));
        let anchor = code.map(|code| format!(" {{#{code}}}")).unwrap_or_default();
        writeln!(text, "{line}{anchor}").unwrap_or_default();
    }
    let parts = Parser::new_ext(&text, Options::ENABLE_TABLES | Options::ENABLE_HEADING_ATTRIBUTES);
    let parts = parts.filter_map(|part| match part {
        // Drop the links: this node does not serve their targets.
        Event::Start(Tag::Link { .. }) | Event::End(TagEnd::Link) => None,
        Event::SoftBreak => Some(Event::HardBreak),
        part => Some(part),
    });
    let mut page = String::from(concat!(
        r#"<!DOCTYPE html><html lang="en"><head><meta charset="utf-8">"#,
        r#"<meta name="viewport" content="width=device-width, initial-scale=1">"#,
        r#"<title>Error codes</title><link rel="icon" href="data:,">"#,
        r#"<link rel="stylesheet" href="/docs/errors.css"></head><body>"#,
    ));
    pulldown_cmark::html::push_html(&mut page, parts);
    page + "</body></html>"
}
