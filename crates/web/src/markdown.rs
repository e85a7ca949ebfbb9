//! Renders what staff wrote in Markdown. Raw HTML stays text, and a link can run no script.

use maud::{Html, html};
use pulldown_cmark::{Event, HeadingLevel, LinkType, Options, Parser, Tag, TagEnd};

/// Renders Markdown as safe HTML: raw HTML is escaped, and headings start at `h2` because the page
/// has its own `h1`.
pub(crate) fn render(text: &str) -> Html {
    // The text's top heading level becomes `h2`, whichever level it is.
    let levels = parse(text).filter_map(|event| match event {
        Event::Start(Tag::Heading { level, .. }) => Some(level as usize),
        _ => None,
    });
    let top = levels.min().unwrap_or(1);
    let shifted =
        |level| HeadingLevel::try_from(level as usize - top + 2).unwrap_or(HeadingLevel::H6);
    // A stack with one flag for each link or picture whose end tag is still to come: whether its start
    // tag was kept.
    let mut kept = Vec::new();
    let events = parse(text).filter_map(|event| match event {
        Event::Html(line) | Event::InlineHtml(line) => Some(Event::Text(line)),
        Event::Start(Tag::HtmlBlock) => Some(Event::Start(Tag::Paragraph)),
        Event::End(TagEnd::HtmlBlock) => Some(Event::End(TagEnd::Paragraph)),
        // People who do not know Markdown expect a new line where they typed one.
        Event::SoftBreak => Some(Event::HardBreak),
        Event::Start(Tag::Heading { level, id, classes, attrs }) => {
            Some(Event::Start(Tag::Heading { level: shifted(level), id, classes, attrs }))
        }
        Event::End(TagEnd::Heading(level)) => Some(Event::End(TagEnd::Heading(shifted(level)))),
        // Drop a table's column alignment. It would be rendered as a `style` attribute, which the
        // content security policy forbids.
        Event::Start(Tag::Table(_)) => Some(Event::Start(Tag::Table(Vec::new()))),
        Event::Start(
            Tag::Link { link_type, ref dest_url, .. } | Tag::Image { link_type, ref dest_url, .. },
        ) => {
            let is_kept = link_type == LinkType::Email || is_safe(dest_url);
            kept.push(is_kept);
            is_kept.then_some(event)
        }
        Event::End(TagEnd::Link | TagEnd::Image) => kept.pop()?.then_some(event),
        event => Some(event),
    });
    let mut markup = String::new();
    pulldown_cmark::html::push_html(&mut markup, events);
    html! { div.prose { (Html::from_already_escaped(markup)) } }
}

/// Converts Markdown to one line of plain text for a link preview, truncated to 200 characters.
pub(crate) fn summary(text: &str) -> String {
    const CHARS_MAX: usize = 200;
    let mut plain = String::new();
    for event in parse(text) {
        match event {
            Event::Text(part) | Event::Code(part) | Event::Html(part) | Event::InlineHtml(part) => {
                plain.push_str(&part);
            }
            Event::Start(_)
            | Event::End(
                TagEnd::Emphasis | TagEnd::Strong | TagEnd::Strikethrough | TagEnd::Link,
            ) => {}
            _ => plain.push(' '),
        }
    }
    let line = plain.split_whitespace().collect::<Vec<_>>().join(" ");
    if line.chars().count() <= CHARS_MAX {
        return line;
    }
    line.chars().take(CHARS_MAX - 1).chain(['\u{2026}']).collect()
}

fn parse(text: &str) -> Parser<'_> {
    Parser::new_ext(text, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH)
}

/// Checks whether a URL is relative, or has the scheme `https`, `http`, `mailto` or `tel`.
fn is_safe(url: &str) -> bool {
    let start = url.split(['/', '?', '#']).next().unwrap_or_default();
    start.split_once(':').is_none_or(|(scheme, _)| {
        ["https", "http", "mailto", "tel"].iter().any(|safe| scheme.eq_ignore_ascii_case(safe))
    })
}
