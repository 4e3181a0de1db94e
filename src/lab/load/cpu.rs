//! The CPU time of the service and of the database, as Linux counts it.

use std::fs;
use std::path::Path;

/// The name of the threads that run a service in this process.
pub(super) const SERVICE_THREADS: &str = "razz-service";

/// CPU time since the start of the processes, in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Cpu {
    pub service: u64,
    pub database: u64,
}

impl Cpu {
    /// Adds up all services and databases on this machine: threads of a service in this process, other processes
    /// of this program that run `serve`, the threads of SQLite, and Postgres servers. `None` if this is not
    /// Linux.
    pub fn now() -> Option<Cpu> {
        let mut cpu = Cpu::default();
        let own_id = std::process::id().to_string();
        let own_name = name(Path::new("/proc/self"))?;
        for process in fs::read_dir("/proc").ok()?.flatten() {
            let (path, id) = (process.path(), process.file_name());
            // `self` and `thread-self` are this process again.
            if !id.as_encoded_bytes().iter().all(u8::is_ascii_digit) {
                continue;
            }
            let is_own = id.to_str() == Some(&own_id);
            // A process can end while this reads it. Then it does not count.
            let Some(command) = name(&path) else { continue };
            if !is_own && command != "postgres" && !(command == own_name && is_serving(&path)) {
                continue;
            }
            for thread in fs::read_dir(path.join("task")).into_iter().flatten().flatten() {
                let thread = thread.path();
                let (Some(time), Some(of_thread)) = (time(&thread), name(&thread)) else { continue };
                if command == "postgres" || of_thread.starts_with("sqlx-sqlite") {
                    cpu.database += time;
                } else if !is_own || of_thread == SERVICE_THREADS {
                    cpu.service += time;
                }
            }
        }
        Some(cpu)
    }

    /// The time since `before`.
    pub const fn since(self, before: Cpu) -> Cpu {
        Cpu {
            service: self.service.saturating_sub(before.service),
            database: self.database.saturating_sub(before.database),
        }
    }
}

/// The name of a process or thread.
fn name(path: &Path) -> Option<String> {
    fs::read_to_string(path.join("comm")).ok().map(|name| name.trim_end().to_owned())
}

/// Whether a process has the argument `serve`.
fn is_serving(path: &Path) -> bool {
    fs::read_to_string(path.join("cmdline")).is_ok_and(|line| line.split('\0').any(|argument| argument == "serve"))
}

/// The CPU time of a thread.
fn time(path: &Path) -> Option<u64> {
    fs::read_to_string(path.join("schedstat")).ok()?.split(' ').next()?.parse().ok()
}
