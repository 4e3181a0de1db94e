//! Tests that only a whole list of this restore ends the hold, and only one run at a time.

use support::command::Process;
use support::database;
use support::kills::WriteBlocker;
use support::requests::{deposit, withdraw};
use support::test_dealer::TestDb;
use support::wait::TIMEOUT;

use super::room::{Contents, IN_WALLET, Room, assert_exit, payment, stop};

support::on_both_stores!(
    list_that_is_cut_or_belongs_elsewhere_changes_nothing: slow,
    list_and_old_database_of_an_earlier_restore_are_refused: slow,
);

/// Pays one chip to player 1 through a dealer.
async fn pay_out(room: &Room, db: &TestDb) {
    let dealer = room.serve(db);
    let mut client = dealer.client().await;
    client.wallets.withdraw(withdraw(1, 1)).await.expect("paid out");
    stop(dealer, client);
}

async fn list_that_is_cut_or_belongs_elsewhere_changes_nothing(old: &TestDb) {
    let (room, _) = Room::with_open_hand(old).await;
    let db = room.copy(old).await;
    pay_out(&room, old).await;
    let newer_backup = room.copy(old).await;
    pay_out(&room, old).await;
    room.hold(&db);
    let before = Contents::read(&db).await;

    let whole = room.list(old, &db).out;
    let lines: Vec<&str> = whole.lines().collect();
    let cases = [
        (lines[..2].join("\n"), "lacks the list's last line"),
        (whole[..whole.len() - 30].to_owned(), "lacks the list's last line"),
        (lines[2..].join("\n"), "lacks the list's first line"),
        (whole.replace(r#""room":""#, r#""room":"other"#), "written for another room"),
        (room.list(old, &newer_backup).out, "written for a newer backup"),
        (format!("{whole}{}", "x".repeat(1 << 20)), "line 5 of"),
    ];

    for (list, cause) in cases {
        let refused = room.resume_text(&db, &list);

        assert_exit(&refused, 2, &["nothing was changed", cause]);
        assert!(refused.err.len() < 1000, "an error quotes no long line");
    }
    Contents::read(&db).await.assert_unchanged(&before);
    assert_exit(&room.resume_text(&db, &whole), 0, &["2 of 2 requests are done"]);
}

async fn list_and_old_database_of_an_earlier_restore_are_refused(first_old: &TestDb) {
    let (room, _) = Room::with_open_hand(first_old).await;
    let [second_old, same_backup] = [room.copy(first_old).await, room.copy(first_old).await];
    pay_out(&room, first_old).await;
    let first_list = room.list(first_old, &second_old).out;
    assert_exit(&room.resume_text(&second_old, &first_list), 0, &[]);
    let db = room.copy(&second_old).await;
    pay_out(&room, &second_old).await;

    // The dealer's witness is all that knows of the first restore if its backup is loaded again.
    let same_backup_again = room.resume_text(&same_backup, &first_list);
    std::fs::remove_file(room.path("tlog.key.witness")).expect("a new machine has no witness");
    let stale_database = room.list(first_old, &db);
    let stale_list = room.resume_text(&db, &first_list);
    let resumed = room.resume_text(&db, &room.list(&second_old, &db).out);

    assert_exit(&same_backup_again, 2, &["written for an earlier restore"]);
    assert_exit(&stale_database, 2, &["nothing was listed", "from before this room's last restore"]);
    assert_exit(&stale_list, 2, &["written for an earlier restore", "copy only that line into a new file"]);
    assert_exit(&resumed, 0, &["1 of 1 requests are done"]);
    assert_eq!(Contents::read(&db).await.balances[0], IN_WALLET - 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn stalled_run_excludes_another_and_stops_once_it_has_lost_its_lock() {
    let db = TestDb::postgres().await;
    let TestDb::Postgres(fleet) = &db else { unreachable!() };
    let (room, dealer, mut client) = Room::with_players(&db).await;
    client.wallets.deposit(deposit(3, 1)).await.expect("a wallet");
    stop(dealer, client);
    room.hold(&db);
    let mut blocker = WriteBlocker::install(&fleet.database, 1).await;
    let mut command = room.resume_command(&db, &[payment("Deposit", 3, 5000, "deleted-by-the-reviewer")]);
    command.env("RAZZ_DATABASE_TIMEOUT_MS", "60000");
    let mut stalled = Process::spawn(command);
    blocker.wait_for(&mut stalled).await.expect("the stop of play is blocked");

    let second = room.resume(&db, &[]);
    let end_lock = "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity \
                    WHERE datname = current_database() AND application_name = 'razz-dealer recover'";
    database::run(&database::url(&database::Database::server_url(), None, fleet.database.name()), end_lock).await;
    blocker.unblock().await;
    let first = stalled.finish(TIMEOUT);

    assert_exit(&second, 3, &["another `razz-dealer recover --resume` is running"]);
    assert_exit(&first, 3, &["has lost its lock"]);
    assert_exit(&room.resume(&db, &[]), 0, &["the hold has ended"]);
    assert_eq!(Contents::read(&db).await.balances[2], 1);
}
