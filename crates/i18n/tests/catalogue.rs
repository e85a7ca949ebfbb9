//! Finds texts that are missing, broken or unused.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use firstcome_i18n::Locale;
use fluent_syntax::ast::{Entry, Resource};
use fluent_syntax::{parser, serializer};

/// Prefixes of the message ids that are built at runtime from a status, a field or an error code,
/// and of this crate's own ids. The crates that use them test them.
const COMPUTED: &[&str] = &["alarm-", "word-", "problem-", "detail-", "country-name-", "format-"];

fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let found = entries.flat_map(|path| match path.extension() {
        Some(found) if found == extension => vec![path],
        _ => files(&path, extension),
    });
    found.collect()
}

/// The messages of a language, each with the variables that it uses.
fn messages(locale: Locale) -> BTreeMap<String, BTreeSet<String>> {
    let mut messages = BTreeMap::new();
    for file in files(&Path::new("locales").join(locale.tag()), "ftl") {
        let source = fs::read_to_string(&file).expect("the file is UTF-8");
        let resource = parser::parse_runtime(source.as_str())
            .unwrap_or_else(|(_, errors)| panic!("{}: {errors:?}", file.display()));
        for entry in resource.body {
            let Entry::Message(message) = &entry else { continue };
            let id = message.id.name.to_owned();
            let text = serializer::serialize(&Resource { body: vec![entry] });
            let variables = text.split('$').skip(1).filter_map(|rest| {
                rest.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next()
            });
            let variables = variables.map(str::to_owned).collect();
            assert!(messages.insert(id.clone(), variables).is_none(), "{locale:?} has {id} twice");
        }
    }
    messages
}

/// Returns every text between two double quotes in `code`, which includes all its string literals.
fn quoted(code: &str) -> BTreeSet<String> {
    code.split('"').map(str::to_owned).collect()
}

/// The source of every crate that shows texts.
fn code() -> String {
    let folders = ["../web/src", "../../api/src", "../services/src"];
    let files = folders.iter().flat_map(|folder| files(Path::new(folder), "rs"));
    files.map(|file| fs::read_to_string(file).expect("the file is UTF-8")).collect()
}

#[test]
fn every_language_translates_every_english_message() {
    let english = messages(Locale::ENGLISH);
    assert_eq!(Locale::ENGLISH.tag(), "en");
    for locale in Locale::all() {
        let translated = messages(locale);
        // A regional variant has only the texts that differ from those of its language.
        let is_whole = locale == locale.base();
        let missing: Vec<_> =
            english.keys().filter(|id| is_whole && !translated.contains_key(*id)).collect();
        assert!(missing.is_empty(), "{locale:?} lacks {missing:?}");
        for (id, variables) in &translated {
            let mut given =
                english.get(id).unwrap_or_else(|| panic!("only {locale:?} has {id}")).clone();
            // Translations may also use `hour24`, although the English text does not.
            given.extend((id == "format-date-time").then(|| "hour24".to_owned()));
            assert!(variables.is_subset(&given), "{id} in {locale:?} may use only {given:?}");
        }
    }
}

#[test]
fn the_catalogue_has_exactly_the_message_ids_that_the_code_uses() {
    let english = messages(Locale::ENGLISH);
    let code = code();
    let calls = code.split("text!(").skip(1).filter_map(|call| call.split('"').nth(1));
    let missing: Vec<_> = calls.filter(|id| !english.contains_key(*id)).collect();
    assert!(missing.is_empty(), "English lacks {missing:?}");

    let is_computed = |id: &str| COMPUTED.iter().any(|prefix| id.starts_with(prefix));
    let literals = quoted(&code);
    let is_used = |id: &str| is_computed(id) || literals.contains(id);
    let unused: Vec<_> = english.keys().filter(|id| !is_used(id)).collect();
    assert!(unused.is_empty(), "nothing uses {unused:?}");
}
