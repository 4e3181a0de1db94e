//! Tests `razz-dealer show`, which prints a hand in human-readable form.

use razz_dealer::internal::engine::{Action, TableCommand, Viewer};
use razz_dealer::internal::fairness::Root;
use razz_dealer::internal::lab::players::deck;
use razz_dealer::internal::record::HandRecord;
use razz_dealer::pb;
use support::command::{Process, command, run};
use support::forger;
use support::requests::{self, TABLE, player};
use support::six_max::hand_id;
use support::test_dealer::{self, TestDb, TestDealer, settings};
use support::test_server::{TestServer, seat};
use support::wait::TIMEOUT;

/// The seed of the decks that a `TestServer` deals.
const DECK_SEED: u64 = 11;

#[tokio::test(flavor = "multi_thread")]
async fn show_prints_hand_by_street_with_result() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let hand = server.deal().await;
    let id = server.play_out(hand).await.hand_id;
    let address = server.address().to_string();

    let shown =
        tokio::task::spawn_blocking(move || run(&["show", &id, "--connect", &address, "--as-player", &player(1)]));
    let shown = shown.await.expect("it ends");

    assert_eq!((shown.err.as_str(), shown.code), ("", Some(0)));
    let lines: Vec<&str> = shown.out.lines().collect();

    assert_eq!(lines[0], format!("Hand 1 of table {TABLE}"));

    // Third street begins with the three antes in the pot, and with seat 1, which gets every third card.
    let card = |place: u8| deck(DECK_SEED, 1).card(place).expect("a card");
    let own_cards = format!("  player-1  {} {}  {}", card(0), card(3), card(6));
    let own_line = lines.iter().position(|line| line.starts_with(&own_cards)).expect("the first board");
    assert_eq!(lines[own_line - 1], "THIRD STREET (pot 3)");

    // The gains of the three players add up to zero. Each is the second number after "won".
    let result = lines.iter().position(|line| *line == "RESULT").expect("a result");
    let gains = lines[result + 1..].iter().take(3).map(|line| {
        let (_, gain) = line.split_once("won").expect("what they won");
        gain.split_whitespace().nth(1).and_then(|gain| gain.parse::<i64>().ok()).expect("a gain")
    });
    assert_eq!(gains.sum::<i64>(), 0, "{}", shown.out);

    server.stop().await;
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

    let unknown_id = "0198c0de-0000-7000-8000-0000000000bb";
    let refused = run(&["show", unknown_id, "--database", &url]);
    assert!(refused.err.contains(unknown_id) && refused.code == Some(2), "{}", refused.err);
}

#[tokio::test(flavor = "multi_thread")]
async fn show_command_can_open_the_deck() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let hand = server.deal().await;
    let address = server.address().to_string();
    let show = |more: &[&str]| {
        let mut show = command(&[&["show", &hand.hand_id, "--connect", &address, "--open"], more].concat());
        show.env("USER", "ida");
        tokio::task::block_in_place(|| Process::spawn(show).finish(TIMEOUT))
    };

    // The deck stays closed during the hand.
    let early = show(&["--reason", "too early"]);
    assert!(early.code == Some(2) && early.out.is_empty() && early.err.contains("hand 1"), "{}", early.err);

    server.play_out(hand.clone()).await;
    let before = server.table().await;
    let shown = show(&["--reason", "collusion", "--quiet"]);
    assert_eq!((shown.err.as_str(), shown.code), ("", Some(0)));
    assert_eq!(server.table().await, before, "the table does not show a quiet opening");

    // A public opening prints the same. The table's sequence number then counts both openings.
    assert_eq!(show(&["--reason", "complaint 17"]).out, shown.out);
    assert_eq!(server.table().await.seq, before.seq + 2);

    // The output lists each seat's cards as its player sees them, and then the whole deck.
    assert!(!shown.out.contains("??"), "{}", shown.out);
    let (_, all) = shown.out.split_once("\nALL CARDS\n").expect("a list of the cards");
    for (number, line) in (1..=3).zip(all.lines()) {
        let own = server.hand(&hand.hand_id, &player(number)).await;
        let words: Vec<&str> = line.split_whitespace().filter(|word| *word != "folded").collect();
        assert_eq!((words[2], &words[3..].join(" ")), (&player(number)[..], &seat(&own, number).cards.join(" ")));
    }

    let (_, rows) = all.split_once("FROM THE TOP\n").expect("the deck");
    assert!(rows.split_whitespace().eq(deck(DECK_SEED, 1).order().iter().map(ToString::to_string)), "{rows}");

    // Both openings are on record under the user's name, newest first.
    let listed = server.client.audits.list_deck_openings(pb::ListDeckOpeningsRequest::default()).await.expect("a list");
    let openings =
        listed.get_ref().openings.iter().map(|opening| (&opening.opened_by[..], &opening.reason[..], opening.quiet));
    assert_eq!(openings.collect::<Vec<_>>(), [("ida", "complaint 17", false), ("ida", "collusion", true)]);

    server.stop().await;
}

/// Plays a hand with a rake of 1 in 20. Seats 1 to 3 bet as much as they can of their 20, 40 and 60 chips, and seat 4
/// pays the ante and folds.
async fn play_hand_with_side_pot(server: &mut TestServer) -> pb::Hand {
    let rake = Some(pb::Rake { amount: 1, step: 20, ..Default::default() });
    server.create_table(pb::TableSettings { rake, ..requests::settings(pb::RulesPreset::Wsop) }).await;
    for (number, chips) in (1..).zip([20, 40, 60, 100]) {
        server.deposit(number, chips).await;
        server.client.tables.take_seat(requests::take_seat(number, chips)).await.expect("a seat");
    }

    let mut hand = server.deal().await;
    while let Some(turn) = &hand.turn {
        // The legal actions are ordered from folding to raising.
        let offer = if turn.seat == 4 { turn.legal_actions.first() } else { turn.legal_actions.last() };
        let action = offer.expect("an action").action;
        hand = server.act(pb::ActRequest { action, ..requests::act(&hand, turn.seat, Action::Fold) }).await;
    }
    hand
}

/// Writes signed evidence of a hand, whose deal is attributed to `caller`.
async fn write_evidence(server: &TestServer, hand: &pb::Hand, caller: &str) -> tempfile::NamedTempFile {
    let id = hand_id(&hand.hand_id);
    let mut records = server.store.hand(id).await.expect("the hand").records;
    let mut deal = HandRecord::decode(&records[0].bytes).expect("a record");
    caller.clone_into(&mut deal.origin.caller);
    records[0].bytes = deal.encode();

    let evidence = forger::signed_evidence(id, records.into_iter().map(|record| record.bytes).collect());
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, evidence.to_json(Root([0; 32]))).expect("written");
    file
}

#[tokio::test(flavor = "multi_thread")]
async fn show_and_verify_account_for_each_pot_and_verify_lists_the_signed_actions() {
    let mut server = TestServer::start().await;
    let hand = play_hand_with_side_pot(&mut server).await;
    let [main, side] = &hand.pots[..] else { panic!("{hand:?}") };
    let winners = |pot: &pb::Pot| format!("player-{} {}", pot.winners[0].seat, pot.winners[0].amount);
    // The 101 chips pay a rake of 5. The pots' shares round down to 3 and 1, and the main pot pays the rest (R37).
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

    let address = server.address().to_string();
    assert_lists_pots(&tokio::task::block_in_place(|| run(&["show", &hand.hand_id, "--connect", &address])).out);

    // `verify` names the callers only with `--actions`, and escapes their control characters.
    let file = write_evidence(&server, &hand, "lobby\x1b[2J").await;
    let path = file.path().to_str().expect("UTF-8");
    let key = forger::signer().verifier().to_string();
    let plain = run(&["verify", path, "--verifier-key", &key]).out;
    let with_actions = run(&["verify", path, "--verifier-key", &key, "--actions"]).out;

    assert!(!plain.contains("[by "));
    assert_lists_pots(&with_actions);
    let parts = ["Seat 4 (player-4) folds  [by an unnamed caller]\n", "[by caller \"lobby", "the callers sign nothing"];
    for part in parts {
        assert!(with_actions.contains(part) && !with_actions.contains('\x1b'), "{part}: {with_actions}");
    }

    server.stop().await;
}
