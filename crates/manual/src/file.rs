//! The embedded files, and the names by which readers ask for them.

/// A page, a picture or an example file of the manual.
#[derive(Debug)]
pub struct File {
    /// The path in the repository, such as `docs/sell/orders.md`.
    pub path: &'static str,
    /// The file's contents.
    pub bytes: &'static [u8],
}

static FILES: &[File] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

impl File {
    /// Returns all files, sorted by path.
    pub fn all() -> &'static [Self] {
        FILES
    }

    /// Finds a file by its name (`sell/orders`), its URL or its path in the repository. Ignores the
    /// case of the name, and any `#fragment`.
    pub fn find(reference: &str) -> Option<&'static Self> {
        let name = name_in(reference);
        FILES.iter().find(|file| file.name().eq_ignore_ascii_case(name))
    }

    /// Returns the file's name, such as `sell/orders`. The name of the manual's front page is
    /// empty.
    pub fn name(&self) -> &'static str {
        name_of(self.path)
    }

    /// Returns the path at which a node serves this file, such as `/manual/sell/orders`.
    pub fn url(&self) -> String {
        format!("/manual/{}", self.name()).trim_end_matches('/').to_owned()
    }

    /// Returns the text of a page, or `None` for a picture or an example file.
    pub fn markdown(&self) -> Option<&'static str> {
        self.path.strip_suffix(".md").and_then(|_| str::from_utf8(self.bytes).ok())
    }

    /// Returns the heading in the first line of a page, or `None` if this file is not a page.
    pub fn title(&self) -> Option<&'static str> {
        self.markdown()?.lines().next()?.strip_prefix("# ")
    }

    /// Returns the file that a relative link in this page points to, or `None` if the manual lacks
    /// it. Ignores any `#fragment`; a link that is only a fragment gives `None`.
    pub fn follow(&self, link: &str) -> Option<&'static Self> {
        let mut parts: Vec<_> = self.path.split('/').collect();
        parts.pop();
        for part in link.split('#').next()?.split('/') {
            match part {
                "." => {}
                ".." => _ = parts.pop()?,
                _ => parts.push(part),
            }
        }
        let path = parts.join("/");
        FILES.iter().find(|file| file.path == path)
    }
}

/// Returns the name of the manual page that `reference` points to. The reference can be a page name, a
/// URL or a path in the repository.
pub(crate) fn name_in(reference: &str) -> &str {
    let path = reference.split('#').next().unwrap_or_default();
    name_of(path.split_once("/manual").map_or(path, |(_, rest)| rest))
}

/// Shortens a path to a name: it drops `docs/` and `.md`, and a `README` takes the name of its folder.
fn name_of(path: &str) -> &str {
    let name = path.trim_matches('/').trim_start_matches("docs/").trim_end_matches(".md");
    name.trim_end_matches("README").trim_end_matches('/')
}
