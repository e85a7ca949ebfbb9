//! Bundles a script with the modules that it imports, so that a browser needs only one request.
//!
//! The bundler supports only the syntax that our scripts use: `import { a, b } from "./file.js";` on one
//! line, and `export` before `function` or `const`. It strips indentation and comment lines, so a string
//! literal must not span lines.

/// Joins JavaScript modules, given as `(file name, source)`, into one script. Each may import those
/// before it. Indentation, blank lines and comment lines are dropped.
pub(super) fn bundle<'a>(modules: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let mut lines = vec!["const modules = {};".to_owned()];
    for (name, text) in modules {
        let mut exports = Vec::new();
        lines.push("{".to_owned());
        for line in text.lines().map(str::trim_start).filter(|line| is_code(line)) {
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

/// Checks whether a trimmed JavaScript line is neither empty, a `//` comment nor a line of a `/**
/// */` comment. A plain `/* */` comment counts as code, and any line that starts with an asterisk
/// and a space counts as a comment.
fn is_code(line: &str) -> bool {
    let is_comment = ["//", "* "].iter().any(|start| line.starts_with(start))
        || matches!(line, "/**" | "*" | "*/")
        || (line.starts_with("/**") && line.find("*/") == Some(line.len() - 2));
    !line.is_empty() && !is_comment
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bundler_gives_each_javascript_module_its_own_scope_and_resolves_imports_to_exports() {
        let first = "export function a() {}\nexport const b = 1;";
        let text = bundle([("x.js", first), ("y.js", "import { a } from \"./x.js\";\na();")]);
        let expected = "const modules = {};\n\
            {\nfunction a() {}\nconst b = 1;\nmodules[\"x.js\"] = { a, b };\n}\n\
            {\nconst { a } = modules[\"x.js\"];\na();\nmodules[\"y.js\"] = {  };\n}\n";
        assert_eq!(text, expected);
    }

    #[test]
    fn the_bundler_strips_whole_line_comments_and_indentation_from_javascript() {
        let text = "// One.\n\n/**\n * Two.\n */\n/** Three. */\n  /** @type {A} */ a(\"//\");";
        let code = "{\n/** @type {A} */ a(\"//\");\nmodules";
        assert!(bundle([("x.js", text)]).contains(code));
    }
}
