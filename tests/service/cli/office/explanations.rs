//! The back-office commands explain results that could be misread.

use razz_dealer::internal::identity::Role;
use razz_dealer::pb::RulesPreset::Pokerstars;
use support::command::run_at_terminal;
use support::requests::{TABLE, deal, leave_seat};
use support::test_dealer::{TestDb, settings};
use support::test_server::TestServer;
use support::wait::eventually;

use super::staff::named_token_option;
use super::{OfficeCli, assert_contains, run_expecting};
use crate::histories::export::dealer_with_key_file;
use crate::identity::auth_server::AuthServer;
use crate::reports::compare::wait_for_reports;

#[tokio::test(flavor = "multi_thread")]
async fn suspension_mentions_a_lifted_block_only_if_there_was_one() {
    let server = TestServer::with_table(Pokerstars, true).await;
    let office = OfficeCli(server.address());

    for (step, lifts_block) in [
        ("suspend", false),
        ("suspend --case-id card --block-withdrawals", false),
        ("suspend --case-id card", true),
        ("suspend --case-id card", false),
        ("suspend --case-id fraud --block-withdrawals", false),
        ("suspend", false),
        ("suspend --case-id fraud", true),
        ("suspend --block-withdrawals", false),
        ("suspend", false),
    ] {
        let text = office.run(&format!("{step} player-1 --reason review"), 0).out;

        assert_eq!(text.contains("lifts"), lifts_block, "{step}: {text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_records_are_titled_as_being_about_their_subject() {
    let server = TestServer::with_table(Pokerstars, true).await;

    let text = OfficeCli(server.address()).run("staff-records --subject xavier", 0).out;

    assert_contains(&text, &["Staff records about xavier"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_table_list_tells_a_player_without_a_seat_from_a_typo() {
    let mut server = TestServer::with_table(Pokerstars, true).await;
    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    let office = OfficeCli(server.address());

    for (options, has_wallet) in [("player-1", true), ("Player-1", false)] {
        let hint = office.run(&format!("tables --include-closed --player {options}"), 0).err;

        assert_eq!(hint.is_empty(), has_wallet, "{options}: {hint}");
        assert_eq!(hint.contains("spelling"), !has_wallet, "{options}: {hint}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn session_report_for_a_period_says_that_it_counts_whole_sessions() {
    const NOTE: &str = "including any hands outside the period";
    let db = TestDb::sqlite();
    let dealer = dealer_with_key_file(&db).await;
    dealer.set_up_table(settings(), 2).await;
    dealer.close().await;
    let serve = db.serve();
    let office = OfficeCli(serve.addr());
    eventually("a session", async || !office.column("report sessions p1", "table_id").is_empty()).await;

    let text = office.run("report sessions p1 --from 2020-01-01", 0);
    let csv = office.run("report sessions p1 --from 2020-01-01 --csv", 0);
    let all_time = office.run("report sessions p1", 0);

    assert_contains(&text.out, &[NOTE]);
    assert!(!csv.out.contains(NOTE), "{}", csv.out);
    assert!(!all_time.out.contains(NOTE), "{}", all_time.out);
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn correct_command_prints_advice_only_at_a_terminal() {
    let db = TestDb::sqlite();
    let mut server = TestServer::with_system_clock(db.store().await).await;
    server.seat_three(Pokerstars, true).await;
    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    wait_for_reports(&mut server.client).await;
    let office = OfficeCli(server.address());
    let cases = [
        ("hands --csv", "times and days are in Europe/Berlin"),
        ("hands --player player-2", "if you expected rows"),
        ("payments --day 2020-01-01", "if you expected rows"),
        ("tables --player player-1", "has a wallet, but no seat"),
        ("staff-records --subject ann", "the spelling of the subject"),
        ("report books --from 2020-01-01 --csv", "seamless wallets"),
        ("report books --day 2020-01-01", "had no chips in the period"),
        ("report statement player-1 --day 2020-01-01", "had no chips in the period"),
        ("report balances --at 2020-01-01", "a day means its start"),
        ("report sessions player-2 --from 2020-01-01 --csv", "any hands outside the period"),
        ("report suspicious --csv", "never a proof"),
        ("report quick-losses --csv", "never a proof"),
        ("openings", "no deck openings"),
    ];

    for (line, advice) in cases {
        assert_eq!(office.run(line, 0).err, "", "{line}");
        assert_contains(&run_at_terminal(&office.command(line)), &[advice]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_command_refuses_an_unknown_table_but_not_an_idle_one() {
    let db = TestDb::sqlite();
    let mut server = TestServer::with_system_clock(db.store().await).await;
    server.seat_three(Pokerstars, true).await;
    let office = OfficeCli(server.address());
    let folder = tempfile::tempdir().expect("a folder");
    let period = "--until 2020-01-01T00:00Z";
    let lines = [
        format!("hands {period} --table"),
        format!("transfers {period} --table"),
        format!("transfers {period} --player player-1 --table"),
        format!("export --format csv --out file.csv {period} --table"),
        format!("evidence --out hands {period} --table"),
        format!("report results {period} --table"),
        "table-history".to_owned(),
        "openings --table".to_owned(),
    ];

    for line in lines {
        // The refusal comes first, so the export also shows that it leaves no file in the way.
        for (table, code) in [("00000000-0000-4000-8000-00000000dead", 2), (TABLE, 0)] {
            let mut command = office.command(&format!("{line} {table}"));
            command.current_dir(folder.path());
            let errors = run_expecting(command, code).err;
            assert_eq!(errors.contains("table"), code == 2, "{line}: {errors}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn player_is_told_that_a_list_has_only_their_own_rows() {
    let server = AuthServer::start().await;
    server.deal().await;
    let office = OfficeCli(server.address());
    let ann = named_token_option(&server, &[Role::Player], "ann");
    let operator = named_token_option(&server, &[Role::Operator], "olga");

    for list in ["hands".to_owned(), "wallets".to_owned(), format!("transfers --table {TABLE}")] {
        assert_contains(&office.run(&format!("{list} {ann}"), 0).err, &["--player ann"]);
        assert_eq!(office.run(&format!("{list} --player ann {ann}"), 0).err, "");
        assert_eq!(office.run(&format!("{list} {operator}"), 0).err, "");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn openings_of_a_hand_at_another_table_are_not_silently_empty() {
    let mut server = TestServer::with_table(Pokerstars, true).await;
    let hand = server.client.dealer.deal(deal(1)).await.expect("dealt").into_inner().hand.expect("a hand").hand_id;

    let line = format!("openings --hand {hand} --table 00000000-0000-4000-8000-00000000dead");

    assert_contains(&OfficeCli(server.address()).run(&line, 0).err, &["leave out --table"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn misspelt_viewer_and_empty_period_are_named() {
    let db = TestDb::sqlite();
    let mut server = TestServer::with_system_clock(db.store().await).await;
    server.seat_three(Pokerstars, true).await;
    let hand = server.client.dealer.deal(deal(1)).await.expect("dealt").into_inner().hand.expect("a hand").hand_id;
    let office = OfficeCli(server.address());
    let lines = [
        (format!("show {hand} --as-player"), "was not dealt into"),
        (format!("proof --hand {hand} --out proofs --player"), "was not dealt into"),
        ("export --format csv --out - --player".to_owned(), "has no wallet"),
        ("export --format csv --out - --as-player".to_owned(), "has no wallet"),
        ("evidence --until 2020-01-01 --out hands --player".to_owned(), "has no wallet"),
    ];

    for (line, warning) in lines {
        for (player, is_misspelt) in [("player-1", false), ("Player-1", true)] {
            let folder = tempfile::tempdir().expect("a folder");
            let mut command = office.command(&format!("{line} {player}"));
            command.current_dir(folder.path());
            let errors = run_expecting(command, 0).err;
            assert_eq!(errors.contains(warning), is_misspelt, "{line} {player}: {errors}");
        }
    }
    let one_day = "export --format csv --out - --from 2027-01-09 --until 2027-01-09 --time-zone UTC";
    assert_contains(&office.run(one_day, 2).err, &["the period is empty", "--day"]);
}
