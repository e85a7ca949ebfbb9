//! Fuzz target for encoded commands, as nodes propose them and the log stores them.

use std::sync::LazyLock;

use firstcome_domain::command::{FeatureLevelRaise, RaiseExtra};
use firstcome_domain::invariant::check;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Action, Command, Millis, View as _};
use firstcome_storage::codec;
use firstcome_testing::memory::Memory;

use crate::{Reached, shop};

/// A copy of the test shop for each feature level, because the rules differ between levels.
static SHOPS: LazyLock<Vec<Memory>> = LazyLock::new(|| {
    let mut memory = shop::memory();
    let mut shops = vec![memory.clone()];
    for to in Level::SECOND.0..=Level::KNOWN.0 {
        let raise =
            FeatureLevelRaise { to, release: "0.2.0".to_owned(), extra: RaiseExtra::default() };
        memory.step(&shop::by(shop::STAFF, Action::FeatureLevelRaise(raise)), Millis::new(0));
        assert_eq!(memory.level(), Level(to));
        shops.push(memory.clone());
    }
    shops
});

/// Decodes a command, and runs it through `decide` in the test shop at each feature level. No
/// sender is trusted, so any command that decodes must have an outcome, and every invariant must
/// hold after it.
pub fn command_bytes(data: &[u8]) -> Reached {
    let Ok(command) = codec::decode_command(data) else { return Reached::Refused };
    assert!(codec::is_known_command(data), "decoded, but a peer's would be turned away");
    let bytes = codec::encode_command(&command, Level::KNOWN);
    let again = codec::decode_command(&bytes).expect("what was encoded can be decoded");
    assert_eq!(again, command);
    for memory in SHOPS.iter() {
        decide(&command, memory.clone());
    }
    Reached::Accepted
}

fn decide(command: &Command, mut memory: Memory) {
    for now in [0, 1_000, 90_000_000] {
        let step = memory.step(command, Millis::new(now));
        let bytes = codec::encode_at(&step.outcome, Level::KNOWN);
        let outcome = codec::decode_outcome(&bytes);
        assert_eq!(outcome, Ok(step.outcome), "an outcome changes on its way");
        let Ok(broken) = check(&memory);
        assert!(broken.is_empty(), "{broken:?} after {command:?}");
    }
}
