//! Opens what earlier releases stored. `tests/fixtures/README.md` describes the files.
//!
//! - `releases`: what holds for every release, whether its data is a directory, a backup, a log archive
//!   or a bucket
//! - `level_1` to `level_7`, `open_orders`: what only some releases stored
//! - `three_nodes`: a cluster of release 0.3.0
//! - `unfinalized`: a shop at level 6 whose bucket answers
//! - `shop` runs the nodes, and `responses` compares their responses with the recorded ones

/// Makes a test for each level from each function that takes a level, so that levels run in parallel.
macro_rules! test_levels {
    (@one $test:ident [$($name:ident = $level:literal),+]) => {
        mod $test {
            $(
                #[test]
                fn $name() {
                    super::$test($level);
                }
            )+
        }
    };
    ($levels:tt: $($test:ident),+ $(,)?) => {
        $(test_levels!(@one $test $levels);)+
    };
}

mod level_1;
mod level_2;
mod level_3;
mod level_4;
mod level_5;
mod level_6;
mod level_7;
mod open_orders;
mod releases;
mod responses;
mod shop;
mod three_nodes;
mod unfinalized;

pub(crate) use self::shop::{FLOOR, Shop};
