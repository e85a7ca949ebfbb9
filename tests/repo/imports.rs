//! Builds the import graph between the files of one crate from their source text.

use std::collections::{BTreeMap, BTreeSet};

/// The path of a module or an item, starting at its crate's root.
pub(crate) type Path = Vec<String>;

/// The files of a crate by their modules.
pub(crate) struct Crate(BTreeMap<Path, Source>);

#[derive(Default)]
struct Source {
    /// The paths imported with `use`, keyed by their local name.
    imports: BTreeMap<String, Path>,
    /// Every path in its code.
    paths: Vec<Path>,
}

impl Crate {
    /// Takes the text of each file, with its path below `src/`. Tests are left out.
    pub(crate) fn of(files: impl IntoIterator<Item = (String, String)>) -> Self {
        let modules = files.into_iter().map(|(file, text)| {
            let mut module: Path =
                file.trim_end_matches(".rs").split('/').map(Into::into).collect();
            module.pop_if(|last| matches!(last.as_str(), "mod" | "lib" | "main"));
            let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            (module, Source::of(&tokens(code)))
        });
        Self(modules.filter(|(module, _)| !module.iter().any(|it| it == "tests")).collect())
    }

    /// Each group of files that use each other, with the imports between them. A module and the
    /// modules inside it are one unit, so a child may use its parent.
    pub(crate) fn cycles(&self) -> Vec<Vec<String>> {
        let uses: BTreeMap<_, _> = self.0.keys().map(|it| (it, self.used_by(it))).collect();
        let reach: BTreeMap<_, _> = uses.keys().map(|it| (*it, reachable(&uses, it))).collect();
        let mut cycles = BTreeMap::<_, Vec<_>>::new();
        for (from, used) in &uses {
            for to in used.iter().filter(|to| reach[*to].contains(from)) {
                let first = reach[from].iter().find(|it| reach[*it].contains(from));
                let import = format!("{} -> {}", from.join("::"), to.join("::"));
                cycles.entry(first).or_default().push(import);
            }
        }
        cycles.into_values().collect()
    }

    fn used_by(&self, module: &Path) -> BTreeSet<&Path> {
        let used = self.0[module].paths.iter().filter_map(|path| self.file_of(module, path, 0));
        used.filter(|it| !module.starts_with(it) && !it.starts_with(module)).collect()
    }

    /// Returns the file that declares the item at `path`, following re-exports. Returns `None` for
    /// an item of another crate.
    fn file_of(&self, from: &Path, path: &[String], hops: u8) -> Option<&Path> {
        let mut at = from.clone();
        for (place, name) in path.iter().enumerate() {
            let child = [at.clone(), vec![name.clone()]].concat();
            match (name.as_str(), self.0.get(&at)?.imports.get(name)) {
                ("crate", _) => at.clear(),
                ("super", _) => drop(at.pop()),
                ("self", _) => {}
                _ if self.0.contains_key(&child) => at = child,
                // Limits the hops, because an import inside a macro can refer to its own file and
                // loop forever.
                (_, Some(import)) if hops < 8 => {
                    return self.file_of(&at, &[import, &path[place + 1..]].concat(), hops + 1);
                }
                _ if place == 0 => return None,
                _ => break,
            }
        }
        self.0.get_key_value(&at).map(|(module, _)| module)
    }
}

fn reachable<'a>(uses: &BTreeMap<&Path, BTreeSet<&'a Path>>, from: &Path) -> BTreeSet<&'a Path> {
    let mut found = BTreeSet::new();
    let mut open = Vec::from_iter(&uses[from]);
    while let Some(next) = open.pop() {
        if found.insert(*next) {
            open.extend(&uses[next]);
        }
    }
    found
}

impl Source {
    fn of<'a>(mut tokens: &'a [&'a str]) -> Self {
        let mut source = Self::default();
        while let Some(first) = tokens.first() {
            if *first == "use" {
                tokens = source.tree(&[], &tokens[1..], true);
            } else if is_name(first) && tokens.get(1) == Some(&"::") {
                tokens = source.tree(&[], tokens, false);
            } else {
                tokens = &tokens[1..];
            }
        }
        source
    }

    /// Reads a path or a tree of paths, and returns the tokens after it.
    fn tree<'a>(
        &mut self,
        stem: &[String],
        mut rest: &'a [&'a str],
        is_use: bool,
    ) -> &'a [&'a str] {
        let mut path = stem.to_vec();
        while let [name, "::", after @ ..] = rest {
            path.push((*name).into());
            rest = after;
        }
        match rest {
            ["{", ..] if is_use => {
                while let ["{" | ",", after @ ..] = rest {
                    rest = self.tree(&path, after, true);
                }
                &rest[1..]
            }
            [name, after @ ..] if is_name(name) => {
                path.extend((*name != "self").then(|| (*name).into()));
                let (alias, after) = match after {
                    ["as", alias, after @ ..] if is_use => (Some((*alias).into()), after),
                    _ => (path.last().cloned(), after),
                };
                self.imports.extend(alias.filter(|_| is_use).map(|alias| (alias, path.clone())));
                self.paths.push(path);
                after
            }
            ["*", after @ ..] => {
                self.paths.push(path);
                after
            }
            _ => rest,
        }
    }
}

fn is_name(token: &str) -> bool {
    token.starts_with(|c: char| c.is_alphabetic() || c == '_')
}

/// Splits code into words, `::` and punctuation, skipping comment lines.
fn tokens(code: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    for mut rest in code.lines().map(str::trim).filter(|line| !line.starts_with("//")) {
        while let Some(first) = rest.chars().next() {
            let word = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
            let sign = if rest.starts_with("::") { 2 } else { first.len_utf8() };
            let (token, after) = rest.split_at(word.max(sign));
            tokens.push(token);
            rest = after.trim_start();
        }
    }
    tokens
}

#[test]
fn an_import_cycle_is_detected_through_re_exports_and_inline_paths() {
    let cycles = |rules: &str| {
        let files = [
            ("lib.rs", "mod draft; mod shop; pub use draft::Draft;"),
            ("draft.rs", "use crate::{shop::{self, Other as _}, Absent}; fn f(_: shop::Row) {}"),
            ("shop/mod.rs", "mod row; pub use row::Row;"),
            ("shop/row.rs", rules),
        ];
        Crate::of(files.map(|(file, text)| (file.into(), text.into()))).cycles()
    };
    let both_ways = [["draft -> shop::row", "shop::row -> draft"]];
    assert_eq!(cycles("fn keep(_: crate::Draft) {}"), both_ways);
    assert_eq!(cycles("use super::super::draft::*;"), both_ways);
    assert_eq!(cycles("#[cfg(test)]\nmod tests;\n\nuse crate::Draft;"), both_ways);
    assert!(cycles("use super::Other;\n// crate::Draft").is_empty());
    assert!(cycles("#[cfg(test)]\nmod tests { use crate::Draft; }").is_empty());
}
