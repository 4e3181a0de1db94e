//! Measures the CPU time of the service and the database, using Linux's `/proc`.

use std::fs;
use std::path::Path;

/// The name of the threads that run a service in this process.
pub(super) const SERVICE_THREADS: &str = "razz-service";

/// The CPU time that services and databases have used since their processes started, in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct CpuTime {
    pub service: u64,
    pub database: u64,
}

/// The kinds of process whose CPU time is measured.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ProcessKind {
    Postgres,
    /// This process, which also runs the callers. Their threads are not counted.
    Own,
    OtherDealer,
}

impl CpuTime {
    /// Sums the CPU time of all services and databases on this machine. Services are the service threads of this
    /// process and other `razz-dealer serve` processes. Databases are SQLite's threads and Postgres servers. Returns
    /// `None` on systems other than Linux.
    pub fn now() -> Option<CpuTime> {
        let mut cpu = CpuTime::default();
        let own_id = std::process::id().to_string();
        let own_name = read_task_name(Path::new("/proc/self"))?;

        for process in fs::read_dir("/proc").ok()?.flatten() {
            let path = process.path();
            let id = process.file_name();
            // Skip non-numeric entries, because `self` and `thread-self` would count this process again.
            if !id.as_encoded_bytes().iter().all(u8::is_ascii_digit) {
                continue;
            }

            // Skip a process that has exited since the directory was listed.
            let Some(process_name) = read_task_name(&path) else { continue };
            if process_name == "postgres" {
                cpu.add_threads(&path, ProcessKind::Postgres);
                // A session that ends during a run would otherwise take its time out of the sum.
                let stat = fs::read_to_string(path.join("stat")).unwrap_or_default();
                cpu.database += parse_ended_children_nanos(&stat).unwrap_or(0);
            } else if id.to_str() == Some(&own_id) {
                cpu.add_threads(&path, ProcessKind::Own);
            } else if process_name == own_name && is_dealer_process(&path) {
                cpu.add_threads(&path, ProcessKind::OtherDealer);
            }
        }
        Some(cpu)
    }

    /// Adds the CPU time of the service and database threads of one process.
    fn add_threads(&mut self, process: &Path, kind: ProcessKind) {
        let Ok(threads) = fs::read_dir(process.join("task")) else { return };
        for thread in threads.flatten() {
            let path = thread.path();
            let (Some(time), Some(name)) = (read_cpu_nanos(&path), read_task_name(&path)) else { continue };
            if kind == ProcessKind::Postgres || name.starts_with("sqlx-sqlite") {
                self.database += time;
            } else if kind == ProcessKind::OtherDealer || name == SERVICE_THREADS {
                self.service += time;
            }
        }
    }

    /// Returns the CPU time used since `before`.
    pub const fn since(self, before: CpuTime) -> CpuTime {
        CpuTime {
            service: self.service.saturating_sub(before.service),
            database: self.database.saturating_sub(before.database),
        }
    }
}

/// Reads the name of a process or thread.
fn read_task_name(path: &Path) -> Option<String> {
    fs::read_to_string(path.join("comm")).ok().map(|name| name.trim_end().to_owned())
}

/// Whether the command line of a process contains the argument `serve`.
fn is_dealer_process(path: &Path) -> bool {
    fs::read_to_string(path.join("cmdline")).is_ok_and(|line| line.split('\0').any(|argument| argument == "serve"))
}

/// Reads the CPU time of a thread, in nanoseconds.
fn read_cpu_nanos(path: &Path) -> Option<u64> {
    fs::read_to_string(path.join("schedstat")).ok()?.split(' ').next()?.parse().ok()
}

/// Returns the CPU time of a process's ended children, from the text of its `stat` file.
fn parse_ended_children_nanos(stat: &str) -> Option<u64> {
    const NANOS_PER_TICK: u64 = 10_000_000;

    // The name in parentheses is field 2. Fields 16 and 17 are the children's user and system time.
    let times = stat.rsplit_once(')')?.1.split_whitespace().skip(13).take(2);
    times.map(|ticks| Some(ticks.parse::<u64>().ok()? * NANOS_PER_TICK)).sum()
}

#[cfg(test)]
mod tests {
    #[test]
    fn time_of_ended_children_is_their_user_and_system_time() {
        let stat = "7 (postgres) S 1 7 7 0 -1 4194304 900 800 0 0 11 22 300 40 20 0 1";

        // 300 and 40 ticks of 10 ms.
        assert_eq!(super::parse_ended_children_nanos(stat), Some(3_400_000_000));
    }
}
