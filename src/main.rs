//! `firstcome`: sells limited stock first come, first served, and proves it.

use std::process::ExitCode;

use firstcome_allocator::Allocator;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> ExitCode {
    firstcome_allocator::delay_purges();
    firstcome_cli::main()
}
