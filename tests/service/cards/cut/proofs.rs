//! Tests card proofs, sealed cards and opened decks for hands with a cut deck (promises 3 and 4).

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use razz_dealer::internal::engine::Card;
use razz_dealer::internal::fairness::CardSecret;
use razz_dealer::pb;
use support::requests::{TABLE, card_proofs, player, set_card_key, void};
use support::secret_search::{Secrets, hex};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{
    SEATS, assert_contains, assigned_cards, get_history, open_deck, play_one_action, play_to_end, play_whole_hand,
    run_expecting, send_cuts, settings, start_with_players,
};

const DOWN_CARDS: [usize; 3] = [0, 1, 6];

async fn get_proofs(server: &mut TestServer, hand_id: &str, as_player: &str) -> pb::GetCardProofsResponse {
    server.client.fairness.get_card_proofs(card_proofs(hand_id, as_player)).await.expect("proofs").into_inner()
}

#[tokio::test(flavor = "multi_thread")]
async fn proofs_verify_after_the_deck_is_cut() {
    let db = TestDb::sqlite();
    let mut server = start_with_players(db.store().await, pb::TableSettings { open_decks: true, ..settings() }).await;
    let hand = play_whole_hand(&mut server).await;

    let opened = open_deck(&mut server, &hand.hand_id).await;
    let response = get_proofs(&mut server, &hand.hand_id, "").await;

    assert_eq!(response.commitment, opened.commitment, "open_decks shows seed and positions to everybody");
    let mut expected = Vec::new();
    for (index, player) in hand.players.iter().enumerate() {
        for ((position, card), held) in assigned_cards(&opened, index).into_iter().zip(&player.cards) {
            assert_eq!(card, held.as_str());
            expected.push((position, player.seat, card));
        }
    }
    expected.sort_unstable();
    assert_eq!(
        response.cards.iter().map(|proof| (proof.position, proof.seat, proof.card.as_str())).collect::<Vec<_>>(),
        expected
    );

    let voided = server.deal().await;
    server.client.dealer.void_hand(void(&voided.hand_id, "a test")).await.expect("voided");
    let address = server.address().to_string();
    let url = db.url();
    let root = hex(&hand.deck_root);
    // Each case has the options of `proof`, the number of files for the settled hand, and the exit code for the voided
    // one.
    let sources: [(&[&str], usize, i32); 3] = [
        (&["--connect", &address], expected.len(), 1),
        (&["--database", &url], 2, 1),
        (&["--connect", &address, "--deck", "--auditor", "ida", "--reason", "a test"], 1, 0),
    ];
    for (source, count, code_without_cards) in sources {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |id: &str, code| {
            let out = folder.path().join(id).display().to_string();
            run_expecting(&[&["proof", "--hand", id, "--out", &out][..], source].concat(), code)
        };

        let written = write(&hand.hand_id, 0);
        let files: Vec<&str> = written.lines().skip(1).collect();
        assert_eq!(files.len(), count, "{written}");
        run_expecting(&[&["verify", "--root", &root][..], &files[..]].concat(), 0);

        let without = write(&voided.hand_id, code_without_cards);
        assert_contains(&without, if code_without_cards == 0 { "deck.json" } else { "the hand has no cards" });
    }
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sealed_cards_stay_in_deal_order_after_cut() {
    let db = TestDb::sqlite();
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = start_with_players(db.store().await, settings()).await;
    let key = folder.path().join("key").display().to_string();
    let public = CardSecret::new([9; 32]).card_key();
    fs::write(&key, hex(&[9; 32])).expect("written");
    for seat in SEATS {
        server.client.fairness.set_card_key(set_card_key(seat, public.bytes())).await.expect("a key");
    }

    let hand = server.deal().await;
    let id = hand.hand_id.clone();
    let early = get_proofs(&mut server, &id, &player(SEATS[0])).await;
    assert!(early.cards.is_empty() && early.sealed_cards.is_empty(), "{early:?}");

    let mut hand = send_cuts(&mut server, &hand, &SEATS).await;
    while hand.street() != pb::Street::Seventh {
        hand = play_one_action(&mut server, &hand).await;
    }
    let mut sealed = Vec::new();
    for (index, seat) in SEATS.into_iter().enumerate() {
        sealed.push((index, server.hand(&id, &player(seat)).await.players[index].sealed_cards.clone()));
        sealed.push((index, get_proofs(&mut server, &id, &player(seat)).await.sealed_cards));
    }

    let hand = play_to_end(&mut server, hand).await;
    let opened = open_deck(&mut server, &id).await;
    for (index, bytes) in sealed {
        let seat = SEATS[index].to_string();
        let cards = assigned_cards(&opened, index);
        let text = run_expecting(
            &["cards", "open", "--key", &key, "--hand", &id, "--seat", &seat, "--sealed", &hex(&bytes)],
            0,
        );
        let down = DOWN_CARDS.into_iter().filter(|&place| place < hand.players[index].cards.len());
        let expected: Vec<_> = down.map(|place| format!("position {}: {}", cards[place].0, cards[place].1)).collect();
        assert_eq!(text.lines().filter_map(|line| line.split(" salt").next()).collect::<Vec<_>>(), expected);
    }
    server.stop().await;
}

/// Returns the table, hand, history and card proofs that `viewer` receives, formatted as one string.
async fn responses_for(server: &mut TestServer, id: &str, viewer: &str) -> String {
    let request = pb::GetTableRequest { table_id: TABLE.into(), as_player: viewer.into() };
    let table = server.client.tables.get_table(request).await.expect("a table").into_inner();
    format!(
        "{:?}",
        (
            table,
            server.hand(id, viewer).await,
            get_history(server, id, viewer).await,
            get_proofs(server, id, viewer).await
        )
    )
}

/// The `leaks` tests cannot cover cuts. They compare runs with two different decks, and a different deck has a
/// different root, so the same cuts would give different positions.
#[tokio::test(flavor = "multi_thread")]
async fn viewers_see_only_their_permitted_cards_after_a_cut() {
    let db = TestDb::sqlite();
    let mut server = start_with_players(db.store().await, settings()).await;
    let mut hand = server.deal().await;

    // Collect the responses after every cut and action. Seat 0 stands for the public.
    let mut seen = Vec::new();
    loop {
        for (own, viewer) in [(0, String::new()), (SEATS[0], player(SEATS[0])), (SEATS[1], player(SEATS[1]))] {
            seen.push((own, hand.players.clone(), responses_for(&mut server, &hand.hand_id, &viewer).await));
        }
        hand = match &hand.cut {
            Some(wait) => send_cuts(&mut server, &hand, &[wait.awaited[0].seat]).await,
            None if hand.turn.is_some() => play_one_action(&mut server, &hand).await,
            None => break,
        };
    }

    let opened = open_deck(&mut server, &hand.hand_id).await;
    let commitment = opened.commitment.clone().expect("a commitment");
    for (own, players, text) in seen {
        let mut allowed = BTreeSet::new();
        for (index, player) in players.iter().enumerate() {
            // R32: under these rules, the players of a hand see mucked cards.
            let sees_mucked = own != 0 && player.status() == pb::HandPlayerStatus::Mucked;
            let sees_all = player.seat == own || player.status() == pb::HandPlayerStatus::Shown || sees_mucked;
            let places = (0..player.cards.len()).filter(|place| sees_all || !DOWN_CARDS.contains(place));
            allowed.extend(places.map(|place| assigned_cards(&opened, index)[place].1));
        }

        let words: BTreeSet<&str> =
            text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|item| item.len() == 2).collect();
        let found: BTreeSet<&str> =
            opened.deck.iter().map(String::as_str).filter(|card| words.contains(card)).collect();
        assert_eq!(found, allowed, "seat {own}: {text}");
        assert!(!text.contains(&format!("{:?}", commitment.seed)));
    }

    // The database must hold neither the seed nor eight cards in a row. Finding the root shows that the search works.
    let deck: Vec<Card> = opened.deck.iter().map(|card| card.parse().expect("a card")).collect();
    let card_at = |&position: &i32| deck[usize::try_from(position).expect("a position")];
    let dealt = commitment.positions.iter().map(card_at).collect::<Vec<_>>();
    let mut secrets = Secrets::default();
    for row in deck.windows(8).chain(dealt.windows(8)) {
        secrets.add_cards(row, 1);
    }
    secrets.add(commitment.seed, "the seed");
    secrets.add(commitment.deck_root, "the root");

    server.stop().await;
    let found = secrets.search(Path::new(&db.url()).parent().expect("a folder"));
    assert!(!found.is_empty() && found.iter().all(|item| item.ends_with("the root")), "{found:?}");
}
