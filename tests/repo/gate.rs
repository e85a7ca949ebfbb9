//! The steps of the gate agree with its modes and with the docs. These tests need no `just`.

use std::collections::{BTreeMap, BTreeSet};

use crate::files::read;

/// A recipe of `.ci/gate.just`. Only steps have a group; the other recipes put them in order.
struct Recipe {
    group: Option<String>,
    needs: Vec<String>,
}

fn recipes() -> BTreeMap<String, Recipe> {
    let text = read(".ci/gate.just").replace("\\\n", "");
    let mut recipes = BTreeMap::new();
    let mut group = None;
    for line in text.lines().filter(|line| !line.starts_with([' ', '#']) && !line.contains(":=")) {
        if let Some(rest) = line.strip_prefix("[script, group('") {
            group = rest.strip_suffix("')]").map(str::to_owned);
        } else if let Some((name, needs)) = line.split_once(':') {
            let needs = needs.split_whitespace().map(str::to_owned).collect();
            recipes.insert(name.to_owned(), Recipe { group: group.take(), needs });
        }
    }
    recipes
}

#[test]
fn each_mode_runs_the_steps_of_its_group_and_of_the_smaller_modes() {
    let recipes = recipes();
    let mut expected = BTreeSet::new();
    for mode in ["quick", "gate", "all"] {
        let steps = recipes.iter().filter(|(_, recipe)| recipe.group.as_deref() == Some(mode));
        expected.extend(steps.map(|(name, _)| name.clone()));

        let mut reached = BTreeSet::new();
        let mut open = vec![format!("_{mode}")];
        while let Some(name) = open.pop() {
            let recipe = &recipes[&name];
            open.extend(recipe.needs.iter().cloned());
            if !name.starts_with('_') && recipe.group.as_deref() != Some("setup") {
                reached.insert(name);
            }
        }
        assert_eq!(reached, expected, "in the mode {mode}");
    }
}

#[test]
fn the_steps_that_the_contributors_guide_names_exist() {
    let guide = read("CONTRIBUTING.md");
    let cells = guide.lines().filter_map(|line| line.strip_suffix("` |")?.rsplit('`').next());
    let steps: Vec<_> = cells.flat_map(str::split_whitespace).collect();
    assert!(steps.contains(&"prove"), "{steps:?}");
    let recipes = recipes();
    for step in steps {
        assert!(recipes.contains_key(step), "there is no step {step}");
    }
}
