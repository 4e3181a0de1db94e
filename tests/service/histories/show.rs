//! Tests `razz-dealer show`, which prints a hand in human-readable form.

use razz_dealer::engine::{Action, TableCommand, Viewer};
use razz_dealer::fairness::Root;
use razz_dealer::lab::players::deck;
use razz_dealer::pb;
use razz_dealer::record::HandRecord;
use support::command::{Process, command, run};
use support::forger;
use support::requests::{self, TABLE, player};
use support::six_max::hand_id;
use support::test_dealer::{self, TestDb, TestDealer, settings};
use support::test_server::{TestServer, seat};
use support::wait::TIMEOUT;

#[tokio::test(flavor = "multi_thread")]
async fn show_prints_hand_by_street_with_result() {
    let mut s = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let hand = s.deal().await;
    let id = s.play_out(hand).await.hand_id;
    let address = s.address().to_string();

    let shown =
        tokio::task::spawn_blocking(move || run(&["show", &id, "--connect", &address, "--as-player", &player(1)]));
    let shown = shown.await.expect("it ends");

    assert_eq!((shown.err.as_str(), shown.code), ("", Some(0)));
    let lines: Vec<&str> = shown.out.lines().collect();

    // Seat 1 gets the first card of each round, and seat 2 the second one.
    let card = |place: u8| deck(11, 1).card(place).expect("a card");
    let own = format!("  player-1  {} {}  {}", card(0), card(3), card(6));
    let head = format!("Hand 1 of table {TABLE}");
    let begins = lines.iter().position(|line| line.starts_with(&own));
    assert_eq!((lines[0], lines[begins.expect("the first board") - 1]), (head.as_str(), "THIRD STREET (pot 3)"));

    let result = lines.iter().position(|line| *line == "RESULT").expect("a result");
    let gains = lines[result + 1..].iter().take(3).map(|line| {
        let (_, gain) = line.split_once("won").expect("what they won");
        gain.split_whitespace().nth(1).and_then(|gain| gain.parse::<i64>().ok()).expect("a gain")
    });
    assert_eq!(gains.sum::<i64>(), 0, "{}", shown.out);

    s.stop().await;
}

/// R38: the dealer acts for a player who leaves, so the history shows them as away and not as timed out.
#[tokio::test(flavor = "multi_thread")]
async fn r38_history_shows_a_leaving_player_as_away() {
    let dealer = TestDealer::with_table(&TestDb::sqlite(), settings(), 3).await;
    let hand = dealer.deal().await;
    let seat = hand.view.legal.seat.expect("a turn");
    let player = test_dealer::player(seat.number());

    dealer.change(TableCommand::LeaveSeat { player, after_hand: true }).await.expect("it leaves after the hand");
    while dealer.dealer.do_due().await > 0 {}

    let history = dealer.dealer.hand_history(hand.id, &Viewer::Public).await.expect("a history");
    let last = history.events.last().expect("an event").text(&history.known);
    assert!(last.starts_with(&format!("Seat {seat} is away and ")), "{last}");
    dealer.close().await;
}

/// With `--database`, the command needs the keys only to show a player's cards.
#[tokio::test(flavor = "multi_thread")]
async fn show_reads_hand_from_database_without_keys() {
    let db = TestDb::sqlite();
    let mut dealer = TestDealer::with_table(&db, settings(), 3).await;
    let id = dealer.play_hand().await.id.to_string();
    dealer.close().await;
    let url = db.url();

    let shown = run(&["show", &id, "--database", &url]);
    assert_eq!((shown.err.as_str(), shown.code), ("", Some(0)));
    assert!(shown.out.starts_with("Hand 1 of table ") && shown.out.contains("\nRESULT\n"), "{}", shown.out);

    let unknown_hand = run(&["show", "0198c0de-0000-7000-8000-0000000000bb", "--database", &url]);
    assert!(
        unknown_hand.err.contains("0198c0de-0000-7000-8000-0000000000bb") && unknown_hand.code == Some(2),
        "{}",
        unknown_hand.err
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn show_command_can_open_the_deck() {
    let mut s = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let hand = s.deal().await;
    let address = s.address().to_string();
    let show = |more: &[&str]| {
        let mut show = command(&[&["show", &hand.hand_id, "--connect", &address, "--open"], more].concat());
        show.env("USER", "ida");
        tokio::task::block_in_place(|| Process::spawn(show).finish(TIMEOUT))
    };

    let early = show(&["--reason", "too early"]);
    assert!(early.code == Some(2) && early.out.is_empty() && early.err.contains("hand 1"), "{}", early.err);

    s.play_out(hand.clone()).await;
    let before = s.table().await;
    let shown = show(&["--reason", "collusion", "--quiet"]);
    assert_eq!((shown.err.as_str(), shown.code), ("", Some(0)));
    assert_eq!(s.table().await, before, "the table does not show a quiet opening");

    assert_eq!(show(&["--reason", "complaint 17"]).out, shown.out);
    assert_eq!(s.table().await.seq, before.seq + 2);

    assert!(!shown.out.contains("??"), "{}", shown.out);
    let (_, all) = shown.out.split_once("\nALL CARDS\n").expect("a list of the cards");
    for (number, line) in (1..=3).zip(all.lines()) {
        let own = s.hand(&hand.hand_id, &player(number)).await;
        let words: Vec<&str> = line.split_whitespace().filter(|word| *word != "folded").collect();
        assert_eq!((words[2], &words[3..].join(" ")), (&player(number)[..], &seat(&own, number).cards.join(" ")));
    }

    let (_, rows) = all.split_once("FROM THE TOP\n").expect("the deck");
    assert!(rows.split_whitespace().eq(deck(11, 1).order().iter().map(ToString::to_string)), "{rows}");

    let listed = s.client.audits.list_deck_openings(pb::ListDeckOpeningsRequest::default()).await.expect("a list");
    let openings =
        listed.get_ref().openings.iter().map(|opening| (&opening.opened_by[..], &opening.reason[..], opening.quiet));
    assert_eq!(openings.collect::<Vec<_>>(), [("ida", "complaint 17", false), ("ida", "collusion", true)]);

    s.stop().await;
}

/// Three players are all-in for different amounts, after a fourth has paid the ante and folded.
#[tokio::test(flavor = "multi_thread")]
async fn show_and_verify_account_for_each_pot_and_verify_lists_the_signed_actions() {
    let mut s = TestServer::start().await;
    let rake = Some(pb::Rake { amount: 1, step: 20, ..Default::default() });
    s.create_table(pb::TableSettings { rake, ..requests::settings(pb::RulesPreset::Wsop) }).await;
    for (number, chips) in (1..).zip([20, 40, 60, 100]) {
        s.deposit(number, chips).await;
        s.client.tables.take_seat(requests::take_seat(number, chips)).await.expect("a seat");
    }

    let mut hand = s.deal().await;
    while let Some(turn) = &hand.turn {
        let offer = if turn.seat == 4 { turn.legal_actions.first() } else { turn.legal_actions.last() };
        let action = offer.expect("an action").action;
        hand = s.act(pb::ActRequest { action, ..requests::act(&hand, turn.seat, Action::Fold) }).await;
    }

    let [main, side] = &hand.pots[..] else { panic!("{hand:?}") };
    let winners = |pot: &pb::Pot| format!("player-{} {}", pot.winners[0].seat, pot.winners[0].amount);
    let expected = [
        "Main pot: 61",
        "paid in:    player-1 20, player-2 20, player-3 20, player-4 1",
        "could win:  player-1, player-2, player-3",
        "rake:       4",
        &format!("won:        {}", winners(main)),
        "Side pot 1: 40",
        "paid in:    player-2 20, player-3 20",
        "could win:  player-2, player-3",
        "rake:       1",
        &format!("won:        {}", winners(side)),
    ];
    let assert_lists_pots = |output: &str| {
        let lines: Vec<&str> = output.lines().map(str::trim).collect();
        assert!(lines.windows(expected.len()).any(|window| window == expected), "{output}");
    };

    let address = s.address().to_string();
    assert_lists_pots(&tokio::task::block_in_place(|| run(&["show", &hand.hand_id, "--connect", &address])).out);

    let id = hand_id(&hand.hand_id);
    let mut records = s.store.hand(id).await.expect("the hand").records;
    let mut deal = HandRecord::decode(&records[0].bytes).expect("a record");
    deal.origin.caller = "lobby\x1b[2J".to_owned();
    records[0].bytes = deal.encode();
    let evidence = forger::signed_evidence(id, records.into_iter().map(|record| record.bytes).collect());
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, evidence.to_json(Root([0; 32]))).expect("written");

    let key = forger::signer().verifier().to_string();
    let verify = ["verify", file.path().to_str().expect("UTF-8"), "--verifier-key", &key, "--actions"];
    assert!(!run(&verify[..4]).out.contains("[by "));

    let output = run(&verify).out;
    assert_lists_pots(&output);
    for part in ["Seat 4 (player-4) folds  [by an unnamed caller]\n", "[by caller \"lobby", "the callers sign nothing"]
    {
        assert!(output.contains(part) && !output.contains('\x1b'), "{part}: {output}");
    }

    s.stop().await;
}
