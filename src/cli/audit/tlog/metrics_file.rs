//! The file from which Prometheus learns, through its node exporter, whether a watcher works and has seen an alarm.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::os;

/// Its modification time is that of the last completed check.
pub(super) struct MetricsFile {
    path: PathBuf,
    /// The number of alarms that is known to be on disk.
    synced_alarms: Option<usize>,
}

impl MetricsFile {
    pub fn new(path: &Path) -> MetricsFile {
        MetricsFile { path: path.to_owned(), synced_alarms: None }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn write(&mut self, alarms: usize, incomparable_files: usize) -> io::Result<()> {
        let text = format!(
            "# HELP razz_log_watcher_incomparable_files The files whose checkpoints cannot be compared with the log.\n\
             # TYPE razz_log_watcher_incomparable_files gauge\n\
             razz_log_watcher_incomparable_files {incomparable_files}\n\
             # HELP razz_log_watcher_alarms The alarms in the log watcher's folder.\n\
             # TYPE razz_log_watcher_alarms gauge\n\
             razz_log_watcher_alarms {alarms}\n"
        );

        // The folder is usually root's, so the file cannot be replaced. It is not emptied first, because a scrape could
        // then miss the metric.
        let mut file = File::options().write(true).create(true).truncate(false).open(&self.path)?;
        file.write_all(text.as_bytes())?;
        file.set_len(text.len() as u64)?;

        if self.synced_alarms != Some(alarms) {
            os::sync_file(&file)?;
            self.synced_alarms = Some(alarms);
        }
        Ok(())
    }
}
