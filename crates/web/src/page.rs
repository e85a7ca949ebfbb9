//! What a page handler returns.

use axum::body::Body;
use http::StatusCode;
use maud::Html;
use serde_json::Value;

/// The result of a page handler.
pub(crate) enum Page {
    Html(HtmlPage),
    /// A 303 redirect to this path.
    Redirect(String),
    /// A text file for crawlers, such as `robots.txt`, which is the same for everyone. The request's
    /// path determines its media type.
    Text(String),
    /// A file to save: JSON, CSV or a calendar, as its name says.
    Download {
        name: &'static str,
        body: Body,
    },
}

/// A page to show.
pub(crate) struct HtmlPage {
    pub(crate) status: StatusCode,
    pub(crate) title: String,
    pub(crate) body: Html,
    /// If JavaScript is disabled, the browser reloads the page after this many seconds.
    pub(crate) refresh_seconds: Option<u32>,
    /// The URL that the reload goes to, if not the current one.
    pub(crate) refresh_to: Option<String>,
    pub(crate) preview: Option<Box<Preview>>,
    /// The value of the response's `Retry-After` header, in seconds.
    pub(crate) retry_after: Option<u32>,
    /// Whether the page is the same for everyone, and so may be cached for a second.
    pub(crate) is_public: bool,
    /// The content security policy to use if the page shows a payment provider's form.
    pub(crate) policy: Option<&'static str>,
}

/// The link preview that other sites show for a page.
pub(crate) struct Preview {
    /// The page's canonical path.
    pub(crate) path: String,
    pub(crate) description: Option<String>,
    /// The path or full URL of the page's preview image. If `None`, the shop's logo is shown.
    pub(crate) image: Option<String>,
    /// The preview's title, if it differs from the page's title by adding more detail.
    pub(crate) title: Option<String>,
    /// Structured data, as JSON-LD.
    pub(crate) data: Option<Value>,
    /// Whether search engines are asked to leave the page out.
    pub(crate) is_unlisted: bool,
}

impl Preview {
    pub(crate) const fn new(
        path: String,
        description: Option<String>,
        image: Option<String>,
    ) -> Self {
        Self { path, description, image, title: None, data: None, is_unlisted: false }
    }
}

impl Page {
    /// Creates an HTML page that is specific to one visitor, and must not be cached for others.
    pub(crate) fn private(title: impl Into<String>, body: Html) -> Self {
        Self::Html(HtmlPage::new(title, body))
    }

    /// Creates an HTML page that is the same for everyone, and may be cached.
    pub(crate) fn public(title: impl Into<String>, body: Html) -> Self {
        Self::Html(HtmlPage { is_public: true, ..HtmlPage::new(title, body) })
    }
}

impl HtmlPage {
    pub(crate) fn new(title: impl Into<String>, body: Html) -> Self {
        Self {
            status: StatusCode::OK,
            title: title.into(),
            body,
            refresh_seconds: None,
            refresh_to: None,
            preview: None,
            retry_after: None,
            is_public: false,
            policy: None,
        }
    }
}
