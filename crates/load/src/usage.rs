//! Reads the CPU time and memory use of other processes. This works only on Linux.

use std::fs::read_to_string;
use std::time::Duration;

/// The unit of the times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// Returns the CPU time that a running process has used so far, in user and kernel mode together.
pub(crate) fn cpu_time(process: u32) -> Option<Duration> {
    let stat = read_to_string(format!("/proc/{process}/stat")).ok()?;
    // Skip past the last `)`, because the program's name before it may contain spaces and parentheses.
    let mut fields = stat.rsplit_once(") ")?.1.split(' ').skip(11);
    let user: u32 = fields.next()?.parse().ok()?;
    let system: u32 = fields.next()?.parse().ok()?;
    Some(TICK * (user + system))
}

/// Returns a memory `field` of a running process, such as `VmRSS:`, in KiB.
pub(crate) fn memory_kib(process: u32, field: &str) -> Option<u64> {
    let status = read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(field))?;
    line.trim().trim_end_matches(" kB").parse().ok()
}
