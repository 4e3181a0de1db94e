//! Tests the steps of a restore with the real program: `recover --hold`, `--resume` and `--moved`.

mod kills;
mod lines;
mod obstacles;
mod protections;
mod refusals;
mod rejections;
mod repeated;
mod room;
mod wrong_lists;

use std::fs;

use razz_dealer::internal::evidence::Verifier;
use razz_dealer::pb;
use support::command::{RunOutput, run};
use support::requests::{TABLE, deal, deposit, player, resume_play, withdraw};
use support::test_dealer::TestDb;
use support::wait::eventually;

use room::{Contents, IN_WALLET, LOG_NAME, Room, STACK, assert_exit, fetch_table, finish, payment, stop};

support::on_both_stores!(
    restore_repeats_what_was_lost_and_leaves_play_stopped,
    each_restore_of_one_backup_gets_its_own_log: slow,
    planned_move_keeps_the_log_and_the_open_hand: slow,
    list_from_an_outdated_old_database_is_called_incomplete: slow,
);

fn printed_verifier(ended: &RunOutput) -> Verifier {
    let key = ended.out.lines().find_map(|line| line.strip_prefix("new verifier key: "));
    key.unwrap_or_else(|| panic!("no key in: {}{}", ended.out, ended.err)).parse().expect("a verifier key")
}

async fn is_play_stopped(client: &mut razz_dealer::internal::client::Client) -> bool {
    let info = client.server.get_server_info(pb::GetServerInfoRequest::default()).await;
    info.expect("the info").into_inner().play_stopped
}

async fn restore_repeats_what_was_lost_and_leaves_play_stopped(old: &TestDb) {
    let (room, _) = Room::with_open_hand(old).await;
    let db = room.copy(old).await;
    let dealer = room.serve(old);
    let mut client = dealer.client().await;
    let payout = pb::WithdrawRequest { reference: "für \"ann\" 🂡".to_owned(), ..withdraw(1, 500) };
    client.wallets.withdraw(payout.clone()).await.expect("paid out");
    client.wallets.deposit(deposit(3, 40)).await.expect("paid in");
    let exclusion = pb::SuspendPlayerRequest {
        player_id: player(2),
        reason: "Her own request".to_owned(),
        request_id: "exclusion".to_owned(),
        ..Default::default()
    };
    client.staff.suspend_player(exclusion.clone()).await.expect("excluded");
    stop(dealer, client);

    room.hold(&db);
    let list_lost = || room.run(&db, &["recover", "--old", &old.dealer_url(), "--departures", ""]);
    fs::write(room.path("lost.jsonl"), list_lost().out).expect("a list");
    let mut resume = room.command(&db, &["recover", "--resume", "-"]);
    resume.stdin(fs::File::open(room.path("lost.jsonl")).expect("the list"));
    let resumed = finish(resume);

    assert_exit(&resumed, 0, &["1 voided", "the hold has ended, and play is stopped"]);
    let listed_again = list_lost();
    assert_exit(&listed_again, 0, &["shows only what that restore has not repeated"]);
    assert!(!listed_again.out.contains("call"), "{}", listed_again.out);
    assert_exit(&room.resume(&db, &[]), 2, &["not held, so nothing was changed. A restore ended its last hold at 20"]);

    // The platform retries its requests, and then play resumes.
    let dealer = room.serve(&db);
    let mut client = dealer.client().await;
    assert!(is_play_stopped(&mut client).await);
    let retried = client.wallets.withdraw(payout).await.expect("a retry").into_inner().transfer.expect("a transfer");
    client.staff.suspend_player(exclusion).await.expect("a retry");
    let table = fetch_table(&mut client, TABLE).await;
    client.staff.resume_play(resume_play()).await.expect("resumed");
    client.wallets.deposit(deposit(3, 2)).await.expect("a new payment");
    stop(dealer, client);

    assert_eq!(retried.reference, "für \"ann\" 🂡");
    assert_eq!(table.hand.expect("a hand").status(), pb::HandStatus::Voided);
    assert_eq!(table.players.iter().map(|seat| seat.chips).collect::<Vec<_>>(), [STACK]);
    let contents = Contents::read(&db).await;
    assert_eq!((&contents.balances[..], contents.staff_records), (&[IN_WALLET - 500, IN_WALLET + STACK, 42][..], 1));
    let verifier = printed_verifier(&resumed);
    assert!(contents.checkpoint().verify([&verifier]).is_ok());
    assert_eq!(contents.checkpoint().head().size, contents.log.leaves, "the dealer continues the new log");
    let published = fs::read_to_string(room.path("tlog.key.pub")).expect("the verifier keys");
    assert!(published.starts_with(&format!("{LOG_NAME}+")) && published.ends_with(&format!("\n{verifier}\n")));
    db.reconcile().await;
}

async fn each_restore_of_one_backup_gets_its_own_log(backup: &TestDb) {
    let (room, _) = Room::with_open_hand(backup).await;
    let [first, second] = [room.copy(backup).await, room.copy(backup).await];
    let restore = async |db: &TestDb| {
        let resumed = room.resume(db, &[]);
        let dealer = room.serve(db);
        let mut client = dealer.client().await;
        assert!(is_play_stopped(&mut client).await);
        client.staff.resume_play(resume_play()).await.expect("resumed");
        let number = fetch_table(&mut client, TABLE).await.next_hand_number;
        client.dealer.deal(deal(number)).await.expect("a deal");
        stop(dealer, client);
        printed_verifier(&resumed)
    };

    // The third backup has the stop of the second restore, which was lifted.
    let mut verifiers = vec![restore(&first).await, restore(&second).await];
    verifiers.push(restore(&room.copy(&second).await).await);

    let names: Vec<_> = verifiers.iter().map(Verifier::name).collect();
    assert!(LOG_NAME < names[0] && names.is_sorted_by(|earlier, later| earlier < later), "{names:?}");
    let published = fs::read_to_string(room.path("tlog.key.pub")).expect("the verifier keys");
    assert_eq!(
        published.lines().skip(1).collect::<Vec<_>>(),
        verifiers.iter().map(Verifier::to_string).collect::<Vec<_>>()
    );
}

async fn planned_move_keeps_the_log_and_the_open_hand(old: &TestDb) {
    let (room, _) = Room::with_open_hand(old).await;
    let before = Contents::read(old).await;
    let [db, stale] = [room.copy(old).await, room.copy(old).await];

    let moved = room.run(&db, &["recover", "--moved"]);
    let moved_again = room.run(&db, &["recover", "--moved"]);

    assert_exit(&moved, 0, &["the hold has ended", "only if the move has lost nothing"]);
    assert_exit(&moved_again, 0, &["was not held"]);
    Contents::read(&db).await.assert_unchanged(&before);

    // Once a dealer has seen more, the other copy is no longer a move.
    let dealer = room.serve(&db);
    let mut client = dealer.client().await;
    assert!(!is_play_stopped(&mut client).await);
    client.wallets.deposit(deposit(3, 1)).await.expect("paid in");
    stop(dealer, client);
    assert_exit(&room.run(&stale, &["recover", "--moved"]), 2, &["lacks what this dealer has seen"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn hold_stops_a_running_dealer() {
    let db = TestDb::postgres().await;
    let (room, dealer, _client) = Room::with_players(&db).await;

    room.hold(&db);
    room.hold(&db);

    assert_eq!(dealer.wait_for_exit(), Some(3));
    room.assert_held(&db);
}

async fn list_from_an_outdated_old_database_is_called_incomplete(live: &TestDb) {
    let (room, _) = Room::with_open_hand(live).await;
    let (restored, outdated) = (room.copy(live).await, room.copy(live).await);
    let dealer = room.serve(live);
    let mut client = dealer.client().await;
    let witnessed_size = || {
        let saved = fs::read(room.path("tlog.key.witness")).expect("a witness");
        serde_json::from_slice::<serde_json::Value>(&saved).expect("JSON")["size"].as_u64()
    };
    // The table, two deposits and two buy-ins of two records each come before the withdrawal.
    let size = 1 + 2 + 2 * 2 + 1;
    client.wallets.withdraw(withdraw(1, 500)).await.expect("paid out");
    eventually("a witness of the withdrawal", async || witnessed_size() == Some(size)).await;
    stop(dealer, client);
    let list = |old: &TestDb| room.run(&restored, &["recover", "--old", &old.dealer_url(), "--no-departures"]);

    let incomplete = list(&outdated);

    assert_exit(&incomplete, 1, &["the old database also lacks entries that a dealer has seen"]);
    assert_exit(&room.resume_text(&restored, &incomplete.out), 2, &["lacks the list's last line"]);
    assert_exit(&list(live), 0, &["Withdraw"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_beside_the_wal_file_of_the_old_database_is_not_opened() {
    let db = TestDb::sqlite();
    let (room, dealer, _client) = Room::with_players(&db).await;
    let backup = room.copy(&db).await;
    dealer.kill();
    fs::copy(backup.url(), db.url()).expect("restored");
    let read_wal = || fs::read(db.url() + "-wal").expect("the -wal file");
    let wal = read_wal();

    for command in [&["serve", "--listen", "127.0.0.1:0"][..], &["recover", "--hold"], &["reconcile"]] {
        assert_exit(&room.run(&db, command), 2, &["Move the -wal and -shm files"]);
    }

    assert_eq!(read_wal(), wal);
}

fn write_blank_list(folder: &tempfile::TempDir) -> String {
    let list = folder.path().join("lost.jsonl");
    fs::write(&list, "\n").expect("a list");
    list.display().to_string()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn room_without_a_signed_log_needs_a_list_but_no_log_key() {
    let db = TestDb::postgres().await;
    let folder = tempfile::tempdir().expect("a folder");
    let recover = |step: &[&str]| run(&[&["recover", "--database", &db.dealer_url()], step].concat());

    let held = recover(&["--hold"]);
    let without_input = recover(&["--resume", "-"]);
    let resumed = recover(&["--resume", &write_blank_list(&folder)]);

    assert_exit(&held, 0, &[]);
    assert_exit(&without_input, 2, &["standard input is empty", "must be one blank line"]);
    assert_exit(&resumed, 0, &["the hold has ended"]);
    assert_eq!(Contents::read(&db).await.log.checkpoint, None);
}

#[tokio::test]
async fn default_key_files_of_sqlite_get_the_new_verifier_key() {
    let db = TestDb::sqlite();
    assert_eq!(db.serve().terminate(), Some(0));
    let published = || fs::read_to_string(format!("{}.tlog-key.pub", db.url())).expect("the verifier keys");
    let old_key = published();

    assert_exit(&run(&["recover", "--database", &db.url(), "--hold"]), 0, &[]);
    let folder = tempfile::tempdir().expect("a folder");
    let resumed = run(&["recover", "--database", &db.url(), "--resume", &write_blank_list(&folder)]);

    assert_eq!(published(), format!("{}\n{old_key}", printed_verifier(&resumed)));
}

#[tokio::test]
async fn verifier_key_that_cannot_be_saved_is_only_printed() {
    let db = TestDb::sqlite();
    let room = Room::create(&db);
    _ = fs::remove_file(room.path("tlog.key.pub"));
    fs::create_dir(room.path("tlog.key.pub")).expect("a folder in the file's place");
    room.hold(&db);

    let resumed = room.resume(&db, &[payment("Deposit", 3, 5, "in")]);

    assert_exit(&resumed, 0, &["is only printed, not saved"]);
    assert!(Contents::read(&db).await.checkpoint().verify([&printed_verifier(&resumed)]).is_ok());
}
