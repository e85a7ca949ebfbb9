//! Checks which configuration keys exist, and suggests the likely intended key for a misspelt one.

use super::settings::{PLANNED, SETTINGS};

/// Keys that are not in the `SETTINGS` table, because they hold lists or maps.
const STRUCTURED: [&str; 3] = ["cluster.nodes", "network.dial", "auth.issuers"];

/// Fails unless `path` is the key of a supported setting. The error suggests a similar key, if
/// there is one.
pub(super) fn check(path: &str) -> Result<(), String> {
    if SETTINGS.iter().any(|setting| setting.key == path) || STRUCTURED.contains(&path) {
        return Ok(());
    }
    if PLANNED.iter().any(|key| path == *key || is_below(path, key)) {
        return Err(format!("{path} has no effect in this version; remove it"));
    }
    if is_section(path) {
        return Err(format!("{path} is a section, not a setting"));
    }
    let known = SETTINGS.iter().map(|setting| setting.key).chain(STRUCTURED);
    Err(format!("unknown key {path:?}{}", nearest(path, known)))
}

/// Converts a setting's key to lower case, except for the node name in `network.dial.NAME`.
pub(super) fn in_lower_case(path: &str) -> String {
    let lower = path.to_ascii_lowercase();
    match lower.strip_prefix("network.dial.") {
        Some(name) => format!("network.dial.{}", &path[path.len() - name.len()..]),
        None => lower,
    }
}

/// Returns whether `path` is a section, that is, a dotted prefix of some setting's key.
pub(super) fn is_section(path: &str) -> bool {
    SETTINGS.iter().any(|setting| is_below(setting.key, path))
        || STRUCTURED.iter().any(|key| is_below(key, path))
        || PLANNED.iter().any(|key| is_below(key, path))
}

fn is_below(key: &str, section: &str) -> bool {
    key.strip_prefix(section).is_some_and(|rest| rest.starts_with('.'))
}

/// Returns the error suffix `; did you mean ...?` with the known key closest to `wrong`, or an
/// empty string if none is close enough.
pub(super) fn nearest<'a>(wrong: &str, known: impl Iterator<Item = &'a str>) -> String {
    let best = known.map(|key| (distance(wrong, key), key)).min();
    // Suggest a key only if at most a third of the letters differ. A more distant suggestion would be
    // misleading.
    match best {
        Some((edits, key)) if edits <= wrong.len().max(key.len()) / 3 => {
            format!("; did you mean {key:?}?")
        }
        _ => String::new(),
    }
}

/// Levenshtein distance: the number of single-letter edits between two words.
fn distance(one: &str, other: &str) -> usize {
    let mut row: Vec<usize> = (0..=other.chars().count()).collect();
    for (i, a) in one.chars().enumerate() {
        let mut diagonal = i;
        let mut left = i + 1;
        for (cell, b) in row.iter_mut().skip(1).zip(other.chars()) {
            let substituted = diagonal + usize::from(a != b);
            diagonal = *cell;
            left = substituted.min(diagonal + 1).min(left + 1);
            *cell = left;
        }
        if let Some(first) = row.first_mut() {
            *first = i + 1;
        }
    }
    row.last().copied().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelled_config_key_gets_the_closest_known_key_as_a_suggestion() {
        assert_eq!(distance("kitten", "sitting"), 3);
        assert_eq!(distance("", "abc"), 3);
        let hint = nearest("raft.hartbeat", ["raft.heartbeat", "raft.election_min"].into_iter());
        assert_eq!(hint, "; did you mean \"raft.heartbeat\"?");
        assert_eq!(nearest("zzz", ["raft.heartbeat"].into_iter()), "");
    }
}
