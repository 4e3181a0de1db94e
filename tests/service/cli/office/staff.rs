//! Tests of the commands that suspend players, revoke tokens and pause tournaments, and of `staff-records`.

use std::process::Stdio;

use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use serde_json::json;
use support::command::lines_with_timeout;
use support::errors::assert_error;
use support::errors::reason;
use support::requests::{self, ONE_HOUR, STAKES, TABLE};
use support::wait::eventually;

use super::{OfficeCli, assert_contains};
use crate::identity::auth_server::{AuthServer, issue_token, now_micros, signing_key};

/// Writes a token for a caller named after `role`, and returns the `--token-file` option that uses it.
fn token_option(server: &AuthServer, role: Role) -> String {
    named_token_option(server, &[role], role.name())
}

pub(super) fn named_token_option(server: &AuthServer, roles: &[Role], name: &str) -> String {
    let file = server.key_set_path().with_file_name(name);
    std::fs::write(&file, issue_token(&signing_key(1), roles, name, 3600)).expect("written");
    format!("--token-file {}", file.display().to_string().replace(' ', "~"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn suspensions_and_revocations_take_effect_and_are_listed() {
    let server = AuthServer::start().await;
    server.deal().await;
    let office = OfficeCli(server.address());
    let mut bob = server.client(&[Role::Player], "bob").await;
    let [operator, manager, player] =
        [Role::Operator, Role::TableManager, Role::Player].map(|role| token_option(&server, role));

    // Each of these commands is rejected. A case has the command, its token and a part of the error.
    for (line, who, words) in [
        ("suspend ann", &operator, "--reason"),
        ("suspend ann --reason=", &operator, "reason"),
        ("suspend Ann --reason typo", &operator, "Ann"),
        ("suspend ann --reason rude", &manager, "operator"),
        ("tokens revoke bob --reason=", &operator, "reason"),
        ("tokens restore bob", &manager, "operator"),
        (&format!("pause {TABLE} --reason dinner"), &manager, "cash table"),
        ("resume Nowhere", &manager, "no table is named"),
        ("staff-records", &player, "needs the role"),
    ] {
        assert_contains(&office.run(&format!("{line} {who}"), 2).err, &[words]);
    }

    // Each of these succeeds. A case has the command, part of its output, and the error of a withdrawal afterwards.
    let mut cashier = server.client(&[Role::Cashier], "cage").await;
    for (line, words, refusal) in [
        ("suspend ann --reason =1+1 --case-id 17", "record 1: ann is suspended, and can still withdraw", None),
        ("suspend ann --reason fraud --block-withdrawals --case-id 17", "cannot withdraw", Some("PLAYER_SUSPENDED")),
        ("reinstate ann --case-id 17", "ann may play", None),
        ("tokens revoke bob --reason lost~phone", "\"bob\" are revoked", None),
        ("tokens restore bob --reason found", "stay revoked", None),
    ] {
        assert_contains(&office.run(&format!("{line} {operator}"), 0).out, &[words]);
        let withdraw = pb::WithdrawRequest { player_id: "ann".to_owned(), ..requests::withdraw(1, 1) };
        assert_eq!(cashier.wallets.withdraw(withdraw).await.err().map(|status| reason(&status)).as_deref(), refusal);
    }
    let refusal = async || bob.server.get_server_info(pb::GetServerInfoRequest {}).await.err();
    assert_error(&eventually("a refusal", refusal).await, "Unauthenticated NOT_AUTHENTICATED cause=TOKEN_REVOKED");

    let list = |more: &str| format!("staff-records {manager}{more}");
    assert_eq!(office.column(&list(" --limit 3"), "kind"), ["tokens_restored", "tokens_revoked", "player_reinstated"]);
    assert_eq!(json!(office.column(&list(" --subject ann"), "withdrawals")), json!([null, "blocked", "allowed"]));
    assert_contains(&office.run(&list(""), 0).out, &["Europe/Berlin", "operator  lost phone"]);
    let header = "number,time,kind,subject,withdrawals,caller_name,reason,request_id\r\n";
    assert_contains(&office.run(&list(" --csv"), 0).out, &[header, "'=1+1"]);
    assert_contains(&office.run(&list(" --subject Ann"), 0).out, &["Nothing was found."]);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn watch_command_shows_when_a_tournament_is_paused() {
    let server = AuthServer::start().await;
    let tournament = pb::Tournament {
        start_time: Some(prost_types::Timestamp { seconds: now_micros() / 1_000_000 - 60, nanos: 0 }),
        levels: vec![pb::Level { stakes: STAKES, duration: ONE_HOUR }; 2],
        ..Default::default()
    };
    let settings = pb::TableSettings {
        display_name: "Final".to_owned(),
        rules: Some(requests::preset(pb::RulesPreset::FullTilt)),
        currency: "cup".to_owned(),
        time_to_act: ONE_HOUR,
        tournament: Some(tournament),
        ..Default::default()
    };
    let mut client = server.client(&[Role::TableManager], "eve").await;
    client.tables.create_table(requests::create(TABLE, settings)).await.expect("a table");

    let office = OfficeCli(server.address());
    let manager = token_option(&server, Role::TableManager);
    let mut watcher = office.command(&format!("watch {manager}")).stdout(Stdio::piped()).spawn().expect("it starts");
    let mut levels = lines_with_timeout(watcher.stdout.take().expect("a pipe")).filter(|line| line.contains("Level 1"));
    let mut seen = vec![levels.next()];

    for (line, words) in [("pause final --reason dinner", "is paused"), (&format!("resume {TABLE}"), "goes on")] {
        assert_contains(&office.run(&format!("{line} {manager}"), 0).out, &[words]);
        seen.push(levels.next());
    }
    watcher.kill().and_then(|()| watcher.wait()).expect("it ends");

    // The level of an hour began a minute ago, so its remaining minutes begin with a 5.
    for (line, words) in seen.into_iter().zip(["begins at", "Paused. Level 1 has 5", "begins at"]) {
        assert_contains(&line.expect("a level"), &[words]);
    }
    assert_eq!(office.column(&format!("staff-records --subject {TABLE} {manager}"), "reason"), ["", "dinner"]);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn watch_command_shows_when_play_is_stopped() {
    let server = AuthServer::start().await;
    server.deal().await;
    let office = OfficeCli(server.address());
    let operator = token_option(&server, Role::Operator);

    assert_eq!(office.run(&format!("stop-play --reason fire {operator}"), 0).out, "staff record 1: play is stopped\n");
    let mut watcher = office.command(&format!("watch {operator}")).stdout(Stdio::piped()).spawn().expect("it starts");
    let mut lines = lines_with_timeout(watcher.stdout.take().expect("a pipe")).filter(|line| line.starts_with("Play "));
    let stopped = lines.next();
    office.run(&format!("resume-play {operator}"), 0);
    let resumed = lines.next();
    watcher.kill().and_then(|()| watcher.wait()).expect("it ends");

    assert_eq!(stopped.as_deref(), Some("Play is stopped. No new hand is dealt."));
    assert_eq!(resumed.as_deref(), Some("Play has resumed."));
    assert_eq!(office.column(&format!("staff-records {operator}"), "kind"), ["play_resumed", "play_stopped"]);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reinstatement_ends_only_one_case() {
    let server = AuthServer::start().await;
    let office = OfficeCli(server.address());
    let operator = token_option(&server, Role::Operator);

    for (line, code, words) in [
        ("suspend zoe --reason stolen --case-id card --block-withdrawals --allow-no-wallet", 0, "cannot withdraw"),
        ("suspend zoe --reason asked", 0, ": asked\n  open case card, blocks"),
        ("reinstate zoe --case-id crad", 2, "a case in which this player was suspended"),
        ("reinstate zoe --case-id=", 2, "--case-id"),
        ("reinstate zoe --case-id card", 0, "still suspended, and can withdraw\n  open case unnamed-"),
        ("staff-records --csv --with-cases", 0, ",card,ended\r\n"),
        ("suspend zoe --reason old --case-id shared~case", 0, "open case \"shared case\": old"),
        ("reinstate zoe", 2, "several unnamed ones are open: \"shared case\", \"unnamed-"),
        ("reinstate zoe --case-id shared~case", 0, "still suspended"),
        ("reinstate zoe", 0, "zoe may play and withdraw"),
    ] {
        let ended = office.run(&format!("{line} {operator}"), code);
        assert_contains(if code == 0 { &ended.out } else { &ended.err }, &[words]);
    }

    assert_eq!(
        office.column(&format!("staff-records {operator}"), "case_status"),
        ["ended", "ended", "open", "ended", "open", "blocking"]
    );
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_who_is_also_a_cashier_seizes_chips_once() {
    let server = AuthServer::start().await;
    let deposit = pb::DepositRequest { currency: "eur".to_owned(), ..requests::deposit(1, 100) };
    server.client(&[Role::Cashier], "cage").await.wallets.deposit(deposit).await.expect("deposited");
    let office = OfficeCli(server.address());
    let operator = token_option(&server, Role::Operator);
    let platform = named_token_option(&server, &[Role::Platform, Role::Cashier], "lobby");
    let both = named_token_option(&server, &[Role::Operator, Role::Cashier], "olga");
    let seize = "seize player-1 30 --currency eur --case-id fraud --reason collusion --request-id once";
    let seized = "staff record 2: seized 30 eur from player-1, whose wallet now holds 70\n";

    for (line, who, code, words) in [
        ("suspend player-1 --case-id fraud --reason collusion --block-withdrawals", &operator, 0, "cannot withdraw"),
        (seize, &operator, 2, "needs the role cashier, together with the role operator"),
        (seize, &platform, 2, "needs the role operator, together with the role cashier"),
        (seize, &both, 0, seized),
        (seize, &both, 0, seized),
        (&seize.replace("collusion", "reworded"), &both, 2, "which was carried out"),
        (&seize.replace("30", "1,500"), &both, 2, "without separators, such as 1500"),
        ("staff-records --csv", &both, 0, "chips_seized,player-1,,olga,collusion,once"),
        ("transfers --player player-1 --currency eur", &both, 0, "seizure     -30"),
        ("transfers --player player-1 --currency eur --csv", &both, 0, ",seizure,-30,"),
        ("transfers --player player-1 --currency eur --json", &both, 0, "\"seized\":true"),
    ] {
        let ended = office.run(&format!("{line} {who}"), code);

        assert_contains(if code == 0 { &ended.out } else { &ended.err }, &[words]);
    }
    server.stop().await;
}
