//! Tests what the evidence file from `GetEvidence` contains for each viewer.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{Dealer, Decks, HandResponse, TableRequest};
use razz_dealer::internal::engine::{Action, MuckedHands, Settings, TableCommand, Viewer};
use razz_dealer::internal::evidence::{Inclusion, Leaf, Signer, Subject};
use razz_dealer::internal::fairness::{CardProof, CardSecret, HandRef, Root, SealingKeys, take_over};
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::record::{ChainedRecord, Stream, Tip};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::command::run;
use support::errors::reason;
use support::requests::fresh_id;
use support::test_dealer::{TABLE, TestDb, TestDealer, act, player, sealing_key, seat, settings, viewer, with_mucked};
use support::test_server::TestServer;
use support::wait::eventually;
use tonic::Status;

support::on_both_stores! {
    evidence_contains_exactly_the_viewers_hidden_cards,
    retried_deck_opening_is_recorded_once,
}

pub fn signer() -> Signer {
    Signer::new("tests.example/log", &[7; 32]).expect("a key")
}

/// Creates a test dealer and starts its signed log. The log advances automatically only while the dealer is
/// served by [`start_server`].
pub async fn signing_dealer(db: &TestDb, keys: impl Into<SealingKeys>) -> TestDealer {
    let mut test_dealer = TestDealer::open(db, sealing_key(1)).await;
    let dealer = Dealer::new(Arc::clone(&test_dealer.store), World::system(), keys, Decks::OsEntropy);
    test_dealer.dealer = Arc::new(dealer.with_log_keys(vec![signer()]));
    test_dealer.dealer.log().sign_first_checkpoint().await.expect("the log starts");
    test_dealer
}

pub async fn start_server(dealer: &TestDealer) -> TestServer {
    TestServer::serve(Arc::clone(&dealer.store), Arc::clone(&dealer.dealer), Incoming::from).await
}

/// Plays a hand in which nobody shows a card, because all players but one fold at their first opportunity.
pub async fn play_folded_hand(dealer: &TestDealer) -> HandResponse {
    let mut hand = dealer.deal().await;
    let mut action = Action::BringIn;
    while let Some(seat) = hand.view.legal.seat {
        hand = dealer.play(act(&hand, seat, action)).await.expect("a legal action");
        action = Action::Fold;
    }
    dealer.play(TableRequest::Settle { hand: hand.view.number }).await.expect("settled")
}

pub fn evidence_request(hand: &HandResponse, as_player: &str) -> pb::GetEvidenceRequest {
    pb::GetEvidenceRequest { hand_id: hand.id.to_string(), as_player: as_player.to_owned(), open_deck: None }
}

pub fn open_deck_options() -> pb::OpenDeckOptions {
    let opened_by = "board".to_owned();
    let reason = "a complaint".to_owned();
    pb::OpenDeckOptions { opened_by, reason, request_id: fresh_id(), quiet: false }
}

/// Calls `GetEvidence` until the result is not `NOT_LOGGED_YET`, and returns that result.
pub async fn get_evidence_when_logged(
    client: &mut Client,
    request: &pb::GetEvidenceRequest,
) -> Result<pb::GetEvidenceResponse, Status> {
    eventually("the hand to reach the signed log", async || match client.log.get_evidence(request.clone()).await {
        Err(status) if reason(&status) == "NOT_LOGGED_YET" => None,
        response => Some(response.map(tonic::Response::into_inner)),
    })
    .await
}

/// Parses an evidence file, and asserts that it contains all records of the hand and that a signed checkpoint covers
/// them.
pub fn parse_and_check_evidence(text: &str, hand: &HandResponse) -> Value {
    let file: Value = serde_json::from_str(text).expect("JSON");
    assert_eq!((&file["format"], &file["hand_id"]), (&json!("razz.evidence.v1"), &json!(hand.id.to_string())));

    let chain = |tip, record| ChainedRecord::next(&Stream::Hand(hand.id), tip, decode_base64(record)).tip();
    let tip = as_list(&file["records"]).iter().fold(Tip::default(), chain);
    assert_eq!(tip, hand.tip);

    let leaf =
        Leaf { subject: Subject::Hand { table: TABLE, number: hand.view.number, hand: hand.id }, hash: tip.hash };
    let ended: Inclusion = file["ended"].as_str().expect("a text").parse().expect("a proof");
    assert!(ended.proves(&leaf.encode()));
    ended.checkpoint().verify([signer().verifier()]).expect("signed");
    file
}

/// Asserts that `razz-dealer verify` accepts all of these evidence files.
fn assert_verify_accepts(texts: &[String]) {
    let folder = tempfile::tempdir().expect("a folder");
    for (number, text) in texts.iter().enumerate() {
        std::fs::write(folder.path().join(format!("{number}.json")), text).expect("written");
    }
    let folder = folder.path().display().to_string();
    let key = signer().verifier().to_string();
    let ended = run(&["verify", &folder, "--verifier-key", &key]);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
}

pub fn as_list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn decode_base64(value: &Value) -> Vec<u8> {
    STANDARD.decode(value.as_str().expect("a text")).expect("base64")
}

/// Returns the position and value of each card that an evidence file proves.
fn proved_cards(file: &Value) -> Vec<(u64, String)> {
    let card = |card: &Value| Some((card["position"].as_u64()?, card["card"].as_str()?.to_owned()));
    as_list(&file["cards"]).iter().map(|proof| card(proof).expect("a card")).collect()
}

/// Checks that the file proves the same cards as `GetCardProofs`, except those that the records already reveal (promise
/// 3).
async fn evidence_contains_exactly_the_viewers_hidden_cards(db: &TestDb) {
    let mut dealer = signing_dealer(db, sealing_key(1)).await;
    let rules = with_mucked(settings().rules, MuckedHands::PlayersOfTheHand);
    dealer.set_up_table(Settings { rules, ..settings() }, 4).await;

    let mut hands = vec![play_folded_hand(&dealer).await];
    for _ in 0..4 {
        hands.push(dealer.play_hand().await);
    }
    let hand = dealer.deal().await.view.number;
    hands.push(dealer.play(TableRequest::Void { hand, reason: "misdeal".into() }).await.expect("voided"));
    let open = Settings { open_decks: true, ..settings() };
    dealer.change(TableCommand::ChangeSettings(open.into())).await.expect("changed");
    hands.push(play_folded_hand(&dealer).await);

    let mut server = start_server(&dealer).await;
    let mut counts = Vec::new();
    let mut texts = Vec::new();
    for hand in &hands {
        for (name, viewer) in [("", Viewer::Public), ("p1", viewer(1)), ("p3", viewer(3))] {
            let response =
                get_evidence_when_logged(&mut server.client, &evidence_request(hand, name)).await.expect("evidence");
            let file = parse_and_check_evidence(&response.evidence, hand);

            let proofs = dealer.dealer.card_proofs(hand.id, &viewer).await.expect("proofs");
            let hidden = proofs.cards.iter().map(|it| it.revealed).filter(|it| !proofs.public.is_open(it.position));
            let expected: Vec<_> = hidden.map(|it| (u64::from(it.position), it.card.to_string())).collect();
            assert_eq!(proved_cards(&file), expected, "hand {} for {name:?}", hand.view.number);
            assert_eq!(file["player_id"].as_str().unwrap_or_default(), name);
            assert_eq!((&file["deck"], &file["sealed_cards"]), (&Value::Null, &Value::Null));
            let seen = dealer.hand_as(hand.view.number, &viewer).await;
            assert_eq!(response.confidential, seen.view.confidential, "hand {} for {name:?}", hand.view.number);
            counts.push(expected.len());
            texts.push(response.evidence);
        }
    }

    assert_verify_accepts(&texts);
    // Each hand has three counts: the public's, p1's and p3's. Each of the four players has two down cards.
    assert_eq!(counts[..3], [0, 2, 2], "folded cards stay hidden");
    let last_two_hands = &counts[counts.len() - 2 * 3..];
    assert_eq!(last_two_hands[..3], [0, 2, 2], "a voided hand");
    assert_eq!(last_two_hands[3..], [4 * 2; 3], "a deck that is open to all");
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn evidence_is_sealed_if_the_player_has_a_card_key() {
    let db = TestDb::sqlite();
    let dealer = signing_dealer(&db, sealing_key(1)).await;
    let secret = CardSecret::new([9; 32]);
    dealer.set_up_table(settings(), 2).await;
    dealer
        .change(TableCommand::SetCardKey { player: player(2), card_key: Some(secret.card_key()) })
        .await
        .expect("set");
    let hand = play_folded_hand(&dealer).await;
    let mut server = start_server(&dealer).await;

    let response =
        get_evidence_when_logged(&mut server.client, &evidence_request(&hand, "p2")).await.expect("evidence");
    let file = parse_and_check_evidence(&response.evidence, &hand);

    assert!(response.confidential && proved_cards(&file).is_empty());
    let own_cards =
        take_over(&secret, HandRef(hand.id.0), seat(2), &decode_base64(&file["sealed_cards"])).expect("her cards");
    assert_eq!((own_cards.len(), as_list(&file["sealed_paths"]).len()), (2, 2), "her two down cards");

    for (revealed, path) in own_cards.into_iter().zip(as_list(&file["sealed_paths"])) {
        let node = |level: usize| {
            let digits = path[level].as_str().expect("a hash");
            std::array::from_fn(|byte| u8::from_str_radix(&digits[2 * byte..][..2], 16).expect("hexadecimal"))
        };
        let proof = CardProof { revealed, path: std::array::from_fn(node) };
        proof.verify(HandRef(hand.id.0), Root(hand.view.deck_root)).expect("the card of the deck");
    }

    assert_verify_accepts(&[response.evidence]);
    server.stop().await;
}

async fn retried_deck_opening_is_recorded_once(db: &TestDb) {
    let dealer = signing_dealer(db, sealing_key(1)).await;
    dealer.set_up_table(settings(), 3).await;
    let hand = play_folded_hand(&dealer).await;
    let mut server = start_server(&dealer).await;
    let request = pb::GetEvidenceRequest { open_deck: Some(open_deck_options()), ..evidence_request(&hand, "") };

    let mut decks = Vec::new();
    for _ in 0..2 {
        let response = get_evidence_when_logged(&mut server.client, &request).await.expect("evidence");
        assert!(response.confidential);
        decks.push(parse_and_check_evidence(&response.evidence, &hand)["deck"].clone());
    }

    // Sending the same request to `OpenDeck` also counts as a retry.
    let pb::OpenDeckOptions { opened_by, reason, request_id, quiet } = request.open_deck.expect("options");
    let again = pb::OpenDeckRequest { hand_id: request.hand_id, opened_by, reason, request_id, quiet };
    let opened = server.client.audits.open_deck(again).await.expect("a repeat").into_inner();

    assert!(decks[0] == decks[1] && decks[0]["order"] == json!(opened.deck) && decks[0]["seed"].is_string());
    let listed = server.client.audits.list_deck_openings(pb::ListDeckOpeningsRequest::default()).await;
    assert_eq!(listed.expect("a list").into_inner().openings.len(), 1);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn evidence_needs_deck_key_only_for_hidden_cards() {
    let db = TestDb::sqlite();
    let dealer = signing_dealer(&db, sealing_key(1)).await;
    dealer.set_up_table(settings(), 2).await;
    let closed = play_folded_hand(&dealer).await;
    let open = Settings { open_decks: true, ..settings() };
    dealer.change(TableCommand::ChangeSettings(open.into())).await.expect("changed");
    let open = play_folded_hand(&dealer).await;
    dealer.deal().await;
    dealer.close().await;

    // This dealer has another deck key, so it cannot read any of the three decks.
    let dealer = signing_dealer(&db, sealing_key(2)).await;
    let voided = dealer.play(TableRequest::Void { hand: 3, reason: "the key is lost".into() }).await.expect("voided");
    let mut server = start_server(&dealer).await;
    let before = dealer.table_records().await;

    let mut texts = Vec::new();
    for hand in [&closed, &open, &voided] {
        let response =
            get_evidence_when_logged(&mut server.client, &evidence_request(hand, "")).await.expect("evidence");
        parse_and_check_evidence(&response.evidence, hand);
        texts.push(response.evidence);
    }
    assert_verify_accepts(&texts);

    for request in [
        evidence_request(&closed, "p1"),
        pb::GetEvidenceRequest { open_deck: Some(open_deck_options()), ..evidence_request(&closed, "") },
    ] {
        assert_eq!(
            reason(&get_evidence_when_logged(&mut server.client, &request).await.expect_err("no key")),
            "DECK_UNREADABLE"
        );
    }
    assert_eq!(dealer.table_records().await, before);
    server.stop().await;
}

/// Until the spectator delay has passed, the error must not reveal that the hand exists.
#[tokio::test(flavor = "multi_thread")]
async fn spectator_delay_hides_evidence_only_from_non_participants() {
    let db = TestDb::sqlite();
    let dealer = signing_dealer(&db, sealing_key(1)).await;
    dealer.set_up_table(settings(), 2).await;
    let shown = play_folded_hand(&dealer).await;
    let delayed = Settings { spectator_delay_ms: 120_000, ..settings() };
    dealer.change(TableCommand::ChangeSettings(delayed.into())).await.expect("changed");
    let hidden = play_folded_hand(&dealer).await;
    let mut server = start_server(&dealer).await;

    for (hand, name, expected) in
        [(&shown, "cat", "NOT_IN_HAND"), (&hidden, "cat", "HAND_NOT_FOUND"), (&hidden, "p1", "")]
    {
        let refused = get_evidence_when_logged(&mut server.client, &evidence_request(hand, name)).await.err();
        assert_eq!(refused.map_or_default(|status| reason(&status)), expected, "{name}");
    }
    server.stop().await;
}
