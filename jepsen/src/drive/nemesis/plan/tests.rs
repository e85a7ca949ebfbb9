//! Tests of the properties that every fault plan must have.

use std::collections::BTreeSet;

use clap::ValueEnum as _;

use super::draw::modes;
use super::*;
use crate::drive::cluster::network::Backend;
use crate::drive::nemesis::Nemesis;
use crate::drive::nemesis::capabilities::Capabilities;
use crate::drive::workload::Kind;
use crate::seed::Seed;

const KINDS: &[Nemesis] = &[
    Nemesis::Kill,
    Nemesis::Stop,
    Nemesis::Pause,
    Nemesis::Cold,
    Nemesis::Partition,
    Nemesis::Link,
    Nemesis::Power,
    Nemesis::Disk,
    Nemesis::Failpoint,
    Nemesis::Clock,
    Nemesis::Membership,
    Nemesis::Upgrade,
    Nemesis::Replace,
    Nemesis::Backup,
    Nemesis::Recover,
    Nemesis::Certs,
    Nemesis::Abuse,
    Nemesis::Chaos,
];

fn request(nemesis: Nemesis, seconds: u64, seed: u64) -> PlanRequest {
    let capabilities = Capabilities {
        fault_build: true,
        previous: true,
        small_disks: true,
        ..Capabilities::default()
    };
    let advances = false;
    let pays = false;
    let seed = Seed::new(seed);
    PlanRequest { nemesis, advances, pays, steps: &[], seconds, nodes: 3, capabilities, seed }
}

#[test]
fn every_one_minute_plan_has_at_least_six_faults_and_heals_them_before_the_end() {
    for &nemesis in KINDS {
        for seed in 0..100 {
            let drawn = draw(&request(nemesis, 60, seed));
            assert!(drawn.faults.len() >= 6, "{nemesis:?}: {:#?}", drawn.faults);
            assert!(drawn.missing.is_empty(), "{:?}", drawn.missing);
            for planned in &drawn.faults {
                assert!(planned.at_ms >= FIRST_MS.0, "{planned:?}");
                assert!(planned.at_ms + planned.lasts_ms + CALM_MS <= 60_000, "{planned:?}");
            }
        }
    }
    assert_eq!(draw(&request(Nemesis::None, 60, 1)), DrawnPlan::default());
}

#[test]
fn a_bare_majority_plan_kills_a_follower_every_ten_seconds_while_the_minority_is_down() {
    let drawn = draw(&request(Nemesis::BareMajority, 310, 1));
    let (minority, kills) = drawn.faults.split_first().unwrap();
    assert_eq!(kills.len(), 30);
    for kill in kills {
        assert!(kill.at_ms > minority.at_ms, "{kill:?}");
        assert!(kill.at_ms + kill.lasts_ms < minority.at_ms + minority.lasts_ms, "{kill:?}");
    }
    let too_short = draw(&request(Nemesis::BareMajority, 15, 1));
    assert_eq!(too_short.missing, ["bare_majority needs 20 s and three nodes"]);
}

#[test]
fn a_one_minute_plan_includes_every_required_fault_mode() {
    for &nemesis in KINDS {
        let drawn = draw(&request(nemesis, 60, 4));
        let planned: BTreeSet<String> = drawn
            .faults
            .iter()
            .flat_map(|p| [p.kind().name().into(), format!("{}/{}", p.kind().name(), p.mode())])
            .collect();
        assert!(drawn.required.iter().all(|mode| planned.contains(mode)), "{drawn:#?}");
        let all = modes(nemesis, 3, Backend::Proxy).len();
        assert!(nemesis == Nemesis::Chaos || drawn.required.len() == all, "{drawn:#?}");
    }
    assert_eq!(draw(&request(Nemesis::Kill, 20, 4)).required.first().unwrap(), "kill/leader");
}

#[test]
fn the_same_seed_generates_the_same_plan() {
    for &nemesis in KINDS {
        let drawn = |seed| draw(&request(nemesis, 60, seed));
        assert_eq!(drawn(7), drawn(7));
        assert_ne!(drawn(7), drawn(8));
        let text = serde_json::to_string(&drawn(7).faults).unwrap();
        let read: Vec<PlannedFault> = serde_json::from_str(&text).unwrap();
        assert_eq!(read, drawn(7).faults);
    }
}

#[test]
fn faults_overlap_only_in_chaos_plans() {
    let overlaps = |faults: &[PlannedFault]| {
        faults.windows(2).any(|pair| pair[0].at_ms + pair[0].lasts_ms >= pair[1].at_ms)
    };
    for &nemesis in KINDS.iter().filter(|nemesis| **nemesis != Nemesis::Chaos) {
        assert!((0..50).all(|seed| !overlaps(&draw(&request(nemesis, 60, seed)).faults)));
    }
    assert!((0..50).any(|seed| overlaps(&draw(&request(Nemesis::Chaos, 60, seed)).faults)));
}

#[test]
fn a_plan_never_destroys_the_disks_of_a_majority_at_once() {
    for nemesis in [Nemesis::Disk, Nemesis::Membership, Nemesis::Chaos] {
        for seed in 0..100 {
            let faults = draw(&request(nemesis, 60, seed)).faults;
            for planned in faults.iter().filter(|planned| planned.destroys()) {
                let hit = planned.target.resolve(&[0, 1, 2], Some(1), planned.node);
                assert_eq!(hit.len(), 1, "{planned:?}");
            }
        }
    }
}

#[test]
fn a_plan_reports_missing_host_capabilities_and_a_chaos_plan_omits_faults_that_need_them() {
    let plain =
        |nemesis| PlanRequest { capabilities: Capabilities::default(), ..request(nemesis, 60, 1) };
    let power = draw(&plain(Nemesis::Power));
    assert!(power.faults.is_empty());
    assert_eq!(power.missing.len(), 3, "{:?}", power.missing);
    let disk = draw(&plain(Nemesis::Disk));
    assert!(disk.faults.iter().all(|planned| planned.mode() == "bit_flip"));
    assert!(disk.missing.iter().any(|line| line.starts_with("disk/eio needs")));
    let chaos = draw(&plain(Nemesis::Chaos));
    assert!(chaos.missing.is_empty());
    assert!(chaos.faults.iter().all(|planned| planned.kind() != Nemesis::Power));
    let no_network = Some("netns needs root".to_owned());
    let capabilities =
        Capabilities { network: Backend::Netns, no_network, ..Capabilities::default() };
    let unrooted = draw(&PlanRequest { capabilities, ..request(Nemesis::Chaos, 60, 1) });
    assert_eq!(unrooted.missing.len(), 1, "{:?}", unrooted.missing);
    let holds = PlanRequest { advances: true, ..plain(Nemesis::Kill) };
    assert_eq!(draw(&holds).missing.len(), 1);
    let moved = draw(&PlanRequest { advances: true, ..request(Nemesis::Kill, 60, 1) });
    assert!(moved.faults.iter().any(|planned| planned.mode() == "advance"));
}

#[test]
fn a_kill_plan_targets_the_leader_at_every_step_of_a_draw() {
    for seed in 0..20 {
        let mut drawn =
            draw(&PlanRequest { steps: Kind::Draw.steps(), ..request(Nemesis::Kill, 40, seed) });
        drawn.required.sort();
        assert_eq!(drawn.required, ["kill/collect", "kill/draw", "kill/freeze", "kill/serve"]);
        assert!(drawn.faults.iter().all(|planned| planned.target == Target::Leader));
    }
}

#[test]
fn a_wan_plan_has_one_fault_or_lists_its_missing_requirements() {
    for &nemesis in Nemesis::value_variants().iter().filter(|nemesis| nemesis.is_wan()) {
        let drawn = draw(&request(nemesis, 25, 1));
        let [planned] = drawn.faults.as_slice() else { panic!("{drawn:#?}") };
        assert_eq!((planned.kind(), planned.at_ms + planned.lasts_ms), (nemesis, 22_000));
        assert_eq!(drawn.required, [nemesis.name()]);
        let mut unrooted = request(nemesis, 25, 1);
        unrooted.capabilities.no_network = Some("needs root".to_owned());
        for drawn in [draw(&unrooted), draw(&request(nemesis, 24, 1))] {
            assert_eq!((drawn.faults.len(), drawn.missing.len()), (0, 1), "{drawn:#?}");
        }
    }
}
