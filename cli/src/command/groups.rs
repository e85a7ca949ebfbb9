//! Lists long sets of commands under headings in `--help`, which clap can do only for flags.

use clap::Command;

/// Every top-level command, in the order in which a newcomer needs them.
const GROUPS: [(&str, &str); 6] = [
    ("Start", "demo serve cluster init join admin login logout whoami manual"),
    (
        "Sell",
        "product image sale order payment waitlist customer message mail import export shop settings connection rehearse",
    ),
    ("Your account", "account session second-factor address wishlist"),
    (
        "Operate",
        "doctor alarm health backup upgrade node name certs keys invitation audit archive bench uninstall",
    ),
    ("Repair", "verify inspect recover reopen debug"),
    ("Integrate", "apikey token event webhook clock completions man"),
];

/// The prefix in an `order` subcommand's description that marks it as for staff only.
const STAFF: &str = "Staff: ";

/// Groups the commands under headings in the top-level help and in the help of `order`.
pub(crate) fn apply(program: Command) -> Command {
    let find =
        |names: &str| names.split(' ').filter_map(|it| program.find_subcommand(it)).collect();
    let template = template(&program, &GROUPS.map(|(heading, names)| (heading, find(names))));
    program.help_template(template).mut_subcommand("order", |order| {
        let (staff, buyers) = order.get_subcommands().partition(|it| about(it).starts_with(STAFF));
        let groups = [("For buyers, and with --staff for staff", buyers), ("For staff", staff)];
        let template = self::template(&order, &groups);
        order.help_template(template)
    })
}

fn about(command: &Command) -> String {
    command.get_about().map_or_default(ToString::to_string)
}

/// Returns clap's template for the help of `parent`, with its commands under these headings.
fn template(parent: &Command, groups: &[(&str, Vec<&Command>)]) -> String {
    let bold = parent.get_styles().get_header();
    let literal = parent.get_styles().get_literal();
    let width = parent.get_subcommands().map(|it| it.get_name().len()).max().unwrap_or(0);
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, commands) in groups {
        text.push_str(&format!("\n{bold}{heading}:{bold:#}\n"));
        for command in commands {
            let name = command.get_name();
            let mut about = about(command).replacen(STAFF, "", 1);
            if let Some(first) = about.get_mut(..1) {
                first.make_ascii_uppercase();
            }
            text.push_str(&format!("  {literal}{name:width$}{literal:#}  {about}\n"));
        }
    }
    format!("{text}\n{bold}Options:{bold:#}\n{{options}}{{after-help}}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let program = crate::command_line();
        let mut all: Vec<_> = program.get_subcommands().map(Command::get_name).collect();
        let mut grouped: Vec<_> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        all.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(all, grouped);
    }
}
