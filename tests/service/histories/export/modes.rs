//! Only the owner can read the files of an export.

use std::os::unix::fs::PermissionsExt;

use support::command::run;
use support::test_dealer::{TestDb, settings};

use super::{dealer_with_key_file, file_names};

#[tokio::test(flavor = "multi_thread")]
async fn exported_files_are_private() {
    let db = TestDb::sqlite();
    let mut dealer = dealer_with_key_file(&db).await;
    dealer.set_up_table(settings(), 2).await;
    dealer.play_hand().await;
    dealer.close().await;
    let folder = tempfile::tempdir().expect("a folder");

    // The empty name selects the folder, which gets a file for the hand.
    for (format, name) in [("csv", "hands.csv"), ("phh", "")] {
        let out = folder.path().join(name).display().to_string();
        let ended = run(&["export", "--database", &db.url(), "--format", format, "--out", &out]);
        assert_eq!(ended.code, Some(0), "{}", ended.err);
    }

    let mode = |name| folder.path().join(name).metadata().expect("a file").permissions().mode() & 0o777;
    assert_eq!(file_names(folder.path()).into_iter().map(mode).collect::<Vec<_>>(), [0o600; 2]);
}
