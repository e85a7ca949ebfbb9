//! Checks a draw's algorithms against independent implementations: drand's client reads our test
//! beacon, and the shuffle of Lodestar, an Ethereum client, matches ours.

use std::path::Path;
use std::process::Command;

use firstcome_domain::draw::shuffle::Shuffle;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::install::from_npm;
use crate::support::beacon::{Beacon, Relay};
use crate::support::process::{code, stderr};

/// Runs `drand.cjs` beside the installed packages, and returns what it prints.
fn node(here: &Path, task: &str, input: &Value) -> Value {
    std::fs::write(here.join("drand.cjs"), include_str!("drand.cjs")).expect("the script");
    let mut node = Command::new("node");
    let output = node.args(["drand.cjs", task, &input.to_string()]).current_dir(here).output();
    let output = output.expect("node runs");
    assert_eq!(code(&output), 0, "{}", stderr(&output));
    serde_json::from_slice(&output.stdout).expect("JSON")
}

#[test]
fn the_drand_client_accepts_a_valid_round_from_the_test_beacon_and_rejects_a_forged_one() {
    let here = tempfile::tempdir().expect("a directory");
    from_npm(here.path(), &["drand-client@1.4.2"]);
    let beacon = Beacon::new();
    let fetch = |relay| {
        let input = json!({
            "relay": beacon.relay(relay), "chainHash": beacon.hash(),
            "publicKey": beacon.public_key(), "time": (beacon.genesis_time + 41) * 1000,
        });
        node(here.path(), "round", &input)
    };
    assert_eq!(fetch(Relay::Honest), beacon.round(42));
    let refused = fetch(Relay::Lying);
    assert!(refused["error"].as_str().is_some_and(|why| why.contains("not valid")), "{refused}");
}

#[test]
fn the_draw_shuffle_matches_ethereums_compute_shuffled_index() {
    let here = tempfile::tempdir().expect("a directory");
    from_npm(here.path(), &["@chainsafe/swap-or-not-shuffle@1.2.1"]);
    let seed = |entries: u32| -> [u8; 32] { Sha256::digest(entries.to_be_bytes()).into() };
    let sizes = [1, 2, 3, 255, 256, 257, 1000, 4097, 5_000_000];
    // All indexes of a short list, and a few hundred of a long one.
    let indexes = |entries: u32| (0..entries).rev().step_by(entries as usize / 300 + 1);
    let cases = sizes.map(|entries| {
        let indexes: Vec<_> = indexes(entries).collect();
        json!({ "seed": hex::encode(seed(entries)), "entries": entries, "indexes": indexes })
    });
    let theirs = node(here.path(), "shuffle", &json!(cases));
    let theirs: [Vec<u32>; 9] = serde_json::from_value(theirs).expect("places");
    for (entries, places) in sizes.into_iter().zip(theirs) {
        let shuffle = Shuffle::new(seed(entries), entries);
        let all = (entries < 10_000).then(|| shuffle.places());
        assert_eq!(places.len(), indexes(entries).count());
        for (index, place) in indexes(entries).zip(places) {
            assert_eq!(shuffle.place_of(index), place, "index {index} of {entries}");
            assert_eq!(shuffle.index_at(place), index, "place {place} of {entries}");
            if let Some(all) = &all {
                assert_eq!(all[index as usize], place, "index {index} of all {entries}");
            }
        }
    }
}
