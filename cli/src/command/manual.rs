//! `firstcome manual`: prints a page of the manual. It needs no node, so it works even when the whole
//! shop is down.

use firstcome_manual::{File, Heading, headings};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format};
use serde_json::json;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome manual                               lists the pages
  firstcome manual runbook/restore | less
  firstcome manual cluster.toml > example.toml   saves an example file

Every node also serves the manual, with its pictures, at /manual.")]
pub(crate) struct Args {
    /// Page or example file to print, by its name or its URL.
    page: Option<String>,
}

pub(crate) fn run(args: &Args, format: Format) -> anyhow::Result<Exit> {
    let Some(wanted) = &args.page else {
        list(format);
        return Ok(Exit::Done);
    };
    let usage = |message| ExitError::new(Exit::Usage, message);
    let file = find(wanted).map_err(usage)?;
    let text = str::from_utf8(file.bytes)
        .map_err(|_| usage(format!("this is a picture: open {} in a browser", file.url())))?;
    match format {
        Format::Json => output::json(&json!({ "name": file.name(), "text": text })),
        Format::Text | Format::Ids => output::line(text.trim_end()),
    }
    // Print the pointer to the requested section last, because the start of a long page scrolls out of
    // view.
    if let Some(Heading { text, line, .. }) = section(wanted, file) {
        output::remark(format, &format!("see \"{text}\" at line {line} of {}", file.name()));
    }
    Ok(Exit::Done)
}

/// Returns the manual heading that the `#fragment` in `wanted` refers to.
fn section(wanted: &str, file: &File) -> Option<Heading> {
    let (_, anchor) = wanted.split_once('#')?;
    headings(file.markdown()?).into_iter().find(|heading| heading.anchor == anchor)
}

/// Finds a file of the manual by its full name, or by the end of its path, as
/// links between pages give it. Ignores a fragment or query. Fails with a message for the user if
/// no file matches, or if several do.
fn find(wanted: &str) -> Result<&'static File, String> {
    let link = wanted.split(['#', '?']).next().unwrap_or_default().trim_start_matches("../");
    // Also accept `/docs/errors`, the URL that problem documents use in their `type`.
    let link = if link.ends_with("/docs/errors") { "reference/errors" } else { link };
    if let Some(file) = File::find(link) {
        return Ok(file);
    }
    let end = format!("/{link}");
    let is_match = |file: &&File| file.path.ends_with(&end) || file.name().ends_with(&end);
    match File::all().iter().filter(is_match).collect::<Vec<_>>().as_slice() {
        [file] => Ok(file),
        [] => Err(format!("the manual has no page {wanted:?}: `firstcome manual` lists them")),
        several => {
            let names: Vec<_> = several.iter().map(|file| file.name()).collect();
            Err(format!("several pages have that name: choose {}", names.join(" or ")))
        }
    }
}

/// Prints the name and the title of each page, or only the name for `Format::Ids`.
fn list(format: Format) {
    let named = File::all().iter().filter(|file| !file.name().is_empty());
    let pages = named.filter_map(|file| Some((file.name(), file.title()?)));
    match format {
        Format::Text => pages.for_each(|(name, title)| output::line(&format!("{name:28}{title}"))),
        Format::Ids => pages.for_each(|(name, _)| output::line(name)),
        Format::Json => {
            let data = pages.map(|(name, title)| json!({ "name": name, "title": title }));
            output::json(&json!({ "object": "list", "data": data.collect::<Vec<_>>() }));
        }
    }
}
