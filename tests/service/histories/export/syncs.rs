//! An export is synced to disk, whatever the file system supports.

use std::fs;

use support::command::{Process, RunOutput, command};
use support::kills::with_strace;
use support::test_dealer::{TestDb, settings};
use support::wait::TIMEOUT;

use super::dealer_with_key_file;

/// An export of more than 100 files may sync their whole file system instead.
const HANDS: usize = 101;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs strace: tests/run"]
async fn export_falls_back_to_fsync_only_if_a_better_sync_is_unsupported() {
    let db = TestDb::sqlite();
    let mut dealer = dealer_with_key_file(&db).await;
    dealer.set_up_table(settings(), 2).await;
    for _ in 0..HANDS {
        dealer.play_hand().await;
    }
    dealer.close().await;
    let export = |format: &str, name: &str, fault: &str| -> (RunOutput, usize) {
        let folder = tempfile::tempdir().expect("a folder");
        let [out, trace] = [name, "trace"].map(|name| folder.path().join(name).display().to_string());
        let command = command(&["export", "--database", &db.url(), "--format", format, "--out", &out]);
        let options = ["-y", "-o", &trace, "-e", "trace=fsync,fstatfs", "-e", &format!("inject={fault}")];
        let ended = Process::spawn(with_strace(&command, &options)).finish(TIMEOUT);
        let calls = fs::read_to_string(trace).expect("a trace");
        (ended, calls.lines().filter(|call| call.contains("fsync(") && call.contains(".part>")).count())
    };

    // Each case has the format, the output, the fault, the exit code, and the number of syncs of exported files.
    for (format, name, fault, code, syncs) in [
        ("csv", "hands.csv", "fsync:error=EOPNOTSUPP:when=1", 0, 2),
        ("csv", "hands.csv", "fsync:error=EIO:when=1", 2, 1),
        ("phh", "", "fstatfs:error=ENOSYS", 0, HANDS),
    ] {
        let (ended, found) = export(format, name, fault);

        assert_eq!((ended.code, found), (Some(code), syncs), "{fault}: {}", ended.err);
    }
}
