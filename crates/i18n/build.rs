//! Embeds `locales/*/*.ftl`, so that a new language or file needs no code.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> Result<()> {
    println!("cargo::rerun-if-changed=locales");
    let mut languages = entries(Path::new("locales"))?;
    languages.retain(|path| path.is_dir());
    // English is the fallback, and `Locale::ENGLISH` expects it first.
    languages.sort_by_key(|path| !path.ends_with("en"));
    let mut table = String::from("&[");
    for language in languages {
        let tag = language.file_name().unwrap_or_default().display();
        write!(table, "(\"{tag}\", &[")?;
        for file in entries(&language)? {
            if file.extension().is_some_and(|extension| extension == "ftl") {
                write!(table, "{:?},", fs::read_to_string(file)?)?;
            }
        }
        table.push_str("]),");
    }
    table.push(']');
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("sources.rs"), table)?)
}

fn entries(folder: &Path) -> Result<Vec<PathBuf>> {
    let paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
    let mut paths = paths.collect::<Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}
