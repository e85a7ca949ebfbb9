//! Tells the user that a duration without a unit was read as seconds, so that `--add 10` is not mistaken
//! for ten minutes.

use clap::{ArgMatches, Command};
use firstcome_terminal::parse::{DURATION, bare_seconds};

/// Returns a note for each duration argument typed without a unit, saying that it was read as
/// seconds. `matches` must come from `command`.
pub(crate) fn units(command: &Command, matches: &ArgMatches) -> Vec<String> {
    if let Some((name, inner)) = matches.subcommand() {
        return command.find_subcommand(name).map_or_default(|verb| units(verb, inner));
    }
    let durations = command.get_arguments().filter(|argument| {
        argument.get_value_names().is_some_and(|names| names.iter().any(|name| name == DURATION))
    });
    let remarks = durations.filter_map(|argument| {
        let typed = matches.try_get_raw(argument.get_id().as_str()).ok()??.next()?.to_str()?;
        let count = bare_seconds(typed).filter(|count| *count > 0)?;
        let flag = argument.get_long().map_or_default(|long| format!("--{long} "));
        let unit = if count == 1 { "second" } else { "seconds" };
        Some(format!("{flag}{count}: taken as {count} {unit}; write {count}m for minutes"))
    });
    remarks.collect()
}
