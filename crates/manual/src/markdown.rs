//! Turns a page into HTML. Headings get the anchors that GitHub gives them, so that the same links work
//! in the repository and on a node.

use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd};

use crate::file::File;

/// Renders a page as HTML without its layout, and points its relative links at the node's URLs.
/// Gives each heading an anchor, links each picture to itself, and shows raw HTML as text.
pub(crate) fn render(page: &File, markdown: &str) -> String {
    let mut anchors = anchors(markdown).into_iter();
    let mut events = Vec::new();
    for mut event in parse(markdown) {
        match &mut event {
            Event::Start(Tag::Heading { id, .. }) => *id = anchors.next().map(CowStr::from),
            Event::Start(Tag::Link { dest_url, .. }) => *dest_url = url_of(page, dest_url),
            // A picture links to itself, so that it can be enlarged on a phone.
            Event::Start(Tag::Image { dest_url, link_type, title, id }) => {
                *dest_url = url_of(page, dest_url);
                let dest_url = dest_url.clone();
                let title = title.clone();
                let id = id.clone();
                events.push(Event::Start(Tag::Link { link_type: *link_type, dest_url, title, id }));
            }
            Event::End(TagEnd::Image) => {
                events.push(event);
                event = Event::End(TagEnd::Link);
            }
            // A placeholder such as `<name>` must stay visible.
            Event::Html(text) | Event::InlineHtml(text) => event = Event::Text(text.clone()),
            _ => {}
        }
        events.push(event);
    }
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    // Wide code and tables scroll sideways, which a keyboard can do only if they take the focus.
    html.replace("<pre>", "<pre tabindex=\"0\">").replace("<table>", "<table tabindex=\"0\">")
}

/// Returns the anchor of each heading, in order. A repeated anchor gets a number, as in `limits-1`.
pub fn anchors(markdown: &str) -> Vec<String> {
    let mut anchors = Vec::new();
    let mut heading = String::new();
    for event in parse(markdown) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading.push_str(&text),
            Event::End(TagEnd::Heading(_)) => {
                let mut slug = heading.to_lowercase().replace(' ', "-");
                slug.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
                let mut anchor = slug.clone();
                let mut number = 0;
                while anchors.contains(&anchor) {
                    number += 1;
                    anchor = format!("{slug}-{number}");
                }
                anchors.push(anchor);
            }
            _ => {}
        }
    }
    anchors
}

/// Returns the target of each link and picture, as it is written.
pub fn links(markdown: &str) -> impl Iterator<Item = String> {
    parse(markdown).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            Some(dest_url.into_string())
        }
        _ => None,
    })
}

fn parse(markdown: &str) -> Parser<'_> {
    Parser::new_ext(markdown, Options::ENABLE_TABLES)
}

/// Returns the node's URL for a link to another file of the manual, and any other link unchanged.
fn url_of(page: &File, link: &str) -> CowStr<'static> {
    let fragment = link.find('#').map_or("", |at| &link[at..]);
    page.follow(link).map_or_else(|| link.to_owned(), |file| file.url() + fragment).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn anchors_drop_punctuation_and_number_repeats() {
        let page = "# Relay, provider's `key_file`\n## Limits\n```\n# comment\n```\n## Limits";
        assert_eq!(anchors(page), ["relay-providers-key_file", "limits", "limits-1"]);
    }

    #[test]
    fn relative_links_become_urls_and_markup_stays_text() {
        let text = "[a](../runbook/README.md#x) [b](#y) [c](https://c.example/orders.md) <name>";
        assert_eq!(
            render(File::find("sell/orders").unwrap(), text),
            "<p><a href=\"/manual/runbook#x\">a</a> <a href=\"#y\">b</a> \
             <a href=\"https://c.example/orders.md\">c</a> &lt;name&gt;</p>\n"
        );
    }
}
