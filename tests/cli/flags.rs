//! The CLI never accepts a flag and then silently ignores it.

use crate::orders::Shop;
use crate::support::process::stderr;

#[test]
fn a_flag_without_effect_gets_a_warning() {
    let shop = Shop::start();
    // Each line also gets `--url`.
    for (line, flags) in [
        ("keys init new.key", &["--url"][..]),
        ("verify --as admin local --data-dir none", &["--url", "--as"]),
        ("cluster join --key-file none", &["--url", "--key-file"]),
        ("cluster hash --local", &["--local"]),
        ("order list --token T --key-file none", &["--key-file"]),
        ("order list --token T --as admin", &["--as"]),
        ("order list --ca none", &["--ca"]),
        ("--json export orders", &["--json"]),
        ("logout --quiet", &["--quiet"]),
        ("keys status --as admin --key-file data/master.key", &[]),
        ("cluster status --local --json", &[]),
        ("order list --quiet", &[]),
    ] {
        let printed = stderr(&shop.output(line));
        let warnings = printed.lines().filter(|line| line.contains(" has no effect "));
        let named: Vec<_> = warnings.filter_map(|warning| warning.split(' ').nth(1)).collect();
        assert_eq!(named, flags, "{line}");
    }
    shop.exits(0, "cluster hash --local");
}

#[test]
fn advancing_the_clock_by_a_fraction_of_a_second_is_a_usage_error() {
    let shop = Shop::start();
    let printed = shop.exits(64, "clock advance 1500ms");
    assert!(printed.contains("whole seconds"), "{printed}");
}
