//! `firstcome`: sells limited stock first come, first served, and proves it.

use std::process::ExitCode;

use firstcome_allocator::Allocator;
use firstcome_cli::Build;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> ExitCode {
    firstcome_allocator::delay_purges();
    #[cfg(feature = "debug-fault")]
    {
        firstcome_fault::install();
        firstcome_storage::disk::make_system_volatile();
    }
    firstcome_cli::main(Build {
        version: env!("BUILD_VERSION"),
        commit: env!("BUILD_COMMIT"),
        commit_time_seconds: env!("BUILD_COMMIT_TIME").parse().unwrap_or_default(),
    })
}
