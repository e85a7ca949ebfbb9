//! Generates `docs/reference/settings.md` from the defaults and limits of a new cluster.

use std::fmt::Write as _;

use firstcome_testing::reference;
use serde_json::{Value, json};

use crate::site::Site;

const HEAD: &str = "| Setting | Default | Range | Meaning |\n|---|---|---|---|\n";

/// Formats the value of the setting `name` for the manual. A duration uses the largest unit that
/// divides it, such as `2h`.
fn shown(name: &str, value: &Value) -> String {
    let Some(seconds) = value.as_u64().filter(|it| name.ends_with("_seconds") && *it > 0) else {
        return value.to_string().replace(['"', '[', ']'], "");
    };
    let units = [("d", 86_400), ("h", 3_600), ("m", 60), ("s", 1)];
    let (unit, length) = units.into_iter().find(|it| seconds % it.1 == 0).unwrap();
    format!("{}{unit}", seconds / length)
}

#[tokio::test]
async fn the_manual_has_every_setting_with_its_default_and_its_limits() {
    let site = Site::start().await;
    let admin = site.admin();
    let path = "/v1/admin/settings";
    let defaults = site.get(path).token(&admin).send().await.is(200);
    let document = site.get("/openapi.json").send().await.is(200);
    let schemas = &document["components"]["schemas"];
    let mut table = HEAD.to_owned();
    for (name, field) in schemas["SettingsChange"]["properties"].as_object().unwrap() {
        let mut range = String::new();
        if field["type"].to_string().contains("integer") {
            let too_much = if field["format"] == "int32" { u32::MAX.into() } else { i64::MAX };
            let change = site.ask("PATCH", path).token(&admin).header("if-match", "\"0\"");
            let refused = change.json(&json!({ name: too_much })).send().await.is(422);
            let [min, max] = ["min", "max"].map(|end| shown(name, &refused["errors"][0][end]));
            range = format!("{min}\u{2013}{max}");
        }
        let meaning = schemas["Settings"]["properties"][name]["description"].as_str().unwrap();
        let default = shown(name, &defaults[name]);
        let meaning = meaning.replace('\n', " ");
        writeln!(table, "| `{name}` | {default} | {range} | {meaning} |").unwrap();
    }
    reference::check("settings", &table);
}
