//! Joins a script and the modules that it imports, so that a visitor needs one request for all.
//!
//! It knows only the forms that our scripts use: `import { a, b } from "./file.js";` on one line, and
//! `export` before `function` or `const`.

/// The modules in one text. Each may import those before it.
pub(super) fn bundle<'a>(modules: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let mut lines = vec!["const modules = {};".to_owned()];
    for (name, text) in modules {
        let mut exports = Vec::new();
        lines.push("{".to_owned());
        for line in text.lines() {
            let import = line.strip_prefix("import ").and_then(|it| it.split_once(" from \"./"));
            if let Some((names, file)) = import {
                lines.push(format!(
                    "const {names} = modules[\"{}\"];",
                    file.trim_end_matches("\";")
                ));
            } else {
                let exported = line.strip_prefix("export ");
                exports.extend(exported.and_then(|it| it.split([' ', '(']).nth(1)));
                lines.push(exported.unwrap_or(line).to_owned());
            }
        }
        lines.push(format!("modules[\"{name}\"] = {{ {} }};\n}}", exports.join(", ")));
    }
    lines.join("\n") + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_module_has_its_own_scope_and_shares_its_exports() {
        let first = "export function a() {}\nexport const b = 1;";
        let text = bundle([("x.js", first), ("y.js", "import { a } from \"./x.js\";\na();")]);
        let expected = "const modules = {};\n\
            {\nfunction a() {}\nconst b = 1;\nmodules[\"x.js\"] = { a, b };\n}\n\
            {\nconst { a } = modules[\"x.js\"];\na();\nmodules[\"y.js\"] = {  };\n}\n";
        assert_eq!(text, expected);
    }
}
