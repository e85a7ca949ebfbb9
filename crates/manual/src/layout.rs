//! The header and the sidebar around every page. They need no script.

use std::sync::LazyLock;

use maud::{DOCTYPE, Html, html};

use crate::file::File;
use crate::markdown::{headings, links};

pub(crate) const STYLESHEET_URL: &str = "/manual/manual.css";

/// The sections of the sidebar, each with the folders and top-level pages that belong to it.
const SECTIONS: [(&str, &[&str]); 5] = [
    ("Sell", &["sell"]),
    ("Operate", &["operate", "deploy"]),
    ("Repair", &["runbook"]),
    ("Integrate", &["integrate"]),
    ("Reference", &["reference", "limits", "CHANGELOG"]),
];

/// All pages of the manual, in the order in which its front page links to them. Pages that it does not
/// link to come last, sorted by title.
static PAGES: LazyLock<Vec<&File>> = LazyLock::new(|| {
    let first = File::find("").expect("docs/README.md is embedded");
    let linked = links(first.markdown().unwrap_or_default()).filter_map(|link| first.follow(&link));
    let order: Vec<_> = linked.map(|file| file.path).collect();
    let mut pages: Vec<_> = File::all().iter().filter(|file| file.title().is_some()).collect();
    pages.sort_by_cached_key(|page| {
        (order.iter().rposition(|path| *path == page.path).unwrap_or(usize::MAX), page.title())
    });
    pages
});

/// Wraps the HTML `body` in a complete document with a sidebar. The sidebar highlights the page named
/// `current`, and lists that page's section headings.
pub(crate) fn document(current: &str, title: &str, body: &str) -> String {
    let is_in = |folders: &[&str], name: &str| folders.iter().any(|it| name.starts_with(it));
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="robots" content="noindex";
                title { (title) " - firstcome" }
                link rel="icon" href="data:,";
                link rel="stylesheet" href=(STYLESHEET_URL);
            }
            body {
                header {
                    a href="/manual" { strong { "firstcome" } " manual" }
                    a.to-contents href="#all-pages" { "All pages" }
                }
                main { (Html::from_already_escaped(body.to_owned())) }
                nav #all-pages aria-label="All pages" {
                    @for (heading, folders) in SECTIONS {
                        details open[is_in(folders, current)] {
                            summary { (heading) }
                            @for page in PAGES.iter().filter(|page| is_in(folders, page.name())) {
                                a href=(page.url()) aria-current=[(page.name() == current).then_some("page")] {
                                    (page.title().unwrap_or_default())
                                }
                                @if page.name() == current {
                                    @for section in headings(page.markdown().unwrap_or_default()) {
                                        @if section.level == 2 {
                                            a.section href={ "#" (section.anchor) } { (section.text) }
                                        }
                                    }
                                }
                            }
                        }
                    }
                    a href="/docs" { "REST API" }
                }
            }
        }
    };
    page.into_string()
}
