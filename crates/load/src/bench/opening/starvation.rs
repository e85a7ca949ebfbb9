//! Starves the nodes of CPU time, without slowing down the load generator.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Spinning threads that compete with the nodes for their CPU core. The threads end when this value is
/// dropped.
pub(super) struct Starvation {
    is_over: Arc<AtomicBool>,
}

impl Starvation {
    /// Pins the `nodes` processes to one core and the `load` processes to the others, and starts
    /// `threads` busy threads on the nodes' core.
    pub(super) fn begin(nodes: &[u32], load: &[u32], threads: usize) -> anyhow::Result<Self> {
        let cores = affinity::cores()?;
        let [shared, _, ..] = cores[..] else { anyhow::bail!("--busy needs at least two cores") };
        for node in nodes {
            confine(*node, &[shared])?;
        }
        for process in load {
            confine(*process, &cores[1..])?;
        }
        let starvation = Self { is_over: Arc::default() };
        for _ in 0..threads {
            let is_over = Arc::clone(&starvation.is_over);
            std::thread::Builder::new().spawn(move || -> io::Result<()> {
                affinity::set(0, &[shared])?;
                while !is_over.load(Ordering::Relaxed) {
                    std::hint::spin_loop();
                }
                Ok(())
            })?;
        }
        Ok(starvation)
    }
}

impl Drop for Starvation {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
    }
}

/// Lets all threads of a process run only on these cores.
fn confine(process: u32, cores: &[usize]) -> anyhow::Result<()> {
    for thread in std::fs::read_dir(format!("/proc/{process}/task"))? {
        let id = thread?.file_name().to_string_lossy().parse()?;
        // A thread may have ended meanwhile.
        affinity::set(id, cores).ok();
    }
    Ok(())
}

#[cfg(target_os = "linux")]
mod affinity {
    use std::io;

    use rustix::thread::{CpuSet, Pid, sched_getaffinity, sched_setaffinity};

    /// Returns the cores that this thread may use.
    pub(super) fn cores() -> io::Result<Vec<usize>> {
        let allowed = sched_getaffinity(None)?;
        Ok((0..CpuSet::MAX_CPU).filter(|core| allowed.is_set(*core)).collect())
    }

    /// Sets the CPU cores that a thread may run on. A `thread` of 0 means the calling thread.
    pub(super) fn set(thread: i32, cores: &[usize]) -> io::Result<()> {
        let mut allowed = CpuSet::new();
        for core in cores {
            allowed.set(*core);
        }
        Ok(sched_setaffinity(Pid::from_raw(thread), &allowed)?)
    }
}

#[cfg(not(target_os = "linux"))]
mod affinity {
    use std::io;

    pub(super) fn cores() -> io::Result<Vec<usize>> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(super) fn set(_: i32, _: &[usize]) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
