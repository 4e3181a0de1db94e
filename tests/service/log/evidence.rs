//! Tests what the evidence file from `GetEvidence` contains for each viewer.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::client::{Client, reason};
use razz_dealer::dealer::{Dealer, Decks, HandAnswer, TableRequest};
use razz_dealer::engine::{Action, MuckedHands, Settings, TableCommand, Viewer};
use razz_dealer::evidence::{Inclusion, Leaf, Signer, Subject};
use razz_dealer::fairness::{CardProof, CardSecret, HandRef, Root, SealingKeys, take_over};
use razz_dealer::grpc::Incoming;
use razz_dealer::pb;
use razz_dealer::record::{Sealed, Stream, Tip};
use razz_dealer::world::World;
use serde_json::{Value, json};
use support::command::run;
use support::house::{Ground, House, TABLE, act, key, player, seat, settings, viewer, with_mucked};
use support::requests::fresh;
use support::scene::Scene;
use support::wait::eventually;
use tonic::Status;

support::on_both! {
    each_viewer_gets_exactly_their_hidden_cards,
    an_opened_deck_is_recorded_once,
}

pub fn signer() -> Signer {
    Signer::new("tests.example/log", &[7; 32]).expect("a key")
}

/// Creates a test dealer and starts its signed log. The log advances automatically only while the dealer is [`served`].
pub async fn signing(ground: &Ground, keys: impl Into<SealingKeys>) -> House {
    let mut house = House::over(ground, key(1)).await;
    let dealer = Dealer::new(Arc::clone(&house.store), World::system(), keys, Decks::OsEntropy);
    house.dealer = Arc::new(dealer.with_log_keys(vec![signer()]));
    house.dealer.log().start().await.expect("the log starts");
    house
}

pub async fn served(house: &House) -> Scene {
    Scene::serve(Arc::clone(&house.store), Arc::clone(&house.dealer), Incoming::from).await
}

/// Plays a hand in which nobody shows a card, because all players but one fold at their first opportunity.
pub async fn folded_hand(house: &House) -> HandAnswer {
    let mut hand = house.deal().await;
    let mut action = Action::BringIn;
    while let Some(seat) = hand.view.legal.seat {
        hand = house.play(act(&hand, seat, action)).await.expect("a legal action");
        action = Action::Fold;
    }
    house.play(TableRequest::Settle { hand: hand.view.number }).await.expect("settled")
}

pub fn request(hand: &HandAnswer, as_player: &str) -> pb::GetEvidenceRequest {
    pb::GetEvidenceRequest { hand_id: hand.id.to_string(), as_player: as_player.to_owned(), open_deck: None }
}

pub fn opening() -> pb::OpenDeckOptions {
    let (opened_by, reason) = ("board".to_owned(), "a complaint".to_owned());
    pb::OpenDeckOptions { opened_by, reason, request_id: fresh(), quiet: false }
}

/// Calls `GetEvidence` until the result is not `NOT_LOGGED_YET`, and returns that result.
pub async fn when_logged(client: &mut Client, ask: &pb::GetEvidenceRequest) -> Result<pb::GetEvidenceResponse, Status> {
    eventually("the hand to reach the signed log", async || match client.log.get_evidence(ask.clone()).await {
        Err(status) if reason(&status) == "NOT_LOGGED_YET" => None,
        answer => Some(answer.map(tonic::Response::into_inner)),
    })
    .await
}

/// Parses an evidence file, and asserts that it contains all records of the hand and that a signed checkpoint covers
/// them.
pub fn checked(text: &str, hand: &HandAnswer) -> Value {
    let file: Value = serde_json::from_str(text).expect("JSON");
    assert_eq!((&file["format"], &file["hand_id"]), (&json!("razz.evidence.v1"), &json!(hand.id.to_string())));
    let chain = |tip, record| Sealed::next(&Stream::Hand(hand.id), tip, base64(record)).tip();
    let tip = list(&file["records"]).iter().fold(Tip::default(), chain);
    assert_eq!(tip, hand.tip);
    let leaf =
        Leaf { subject: Subject::Hand { table: TABLE, number: hand.view.number, hand: hand.id }, hash: tip.hash };
    let ended: Inclusion = file["ended"].as_str().expect("a text").parse().expect("a proof");
    assert!(ended.proves(&leaf.encode()));
    ended.checkpoint().verify([signer().verifier()]).expect("signed");
    file
}

/// Asserts that `razz-dealer verify` accepts all of these evidence files.
fn verify(texts: &[String]) {
    let folder = tempfile::tempdir().expect("a folder");
    for (number, text) in texts.iter().enumerate() {
        std::fs::write(folder.path().join(format!("{number}.json")), text).expect("written");
    }
    let (folder, key) = (folder.path().display().to_string(), signer().verifier().to_string());
    let ended = run(&["verify", &folder, "--verifier-key", &key]);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
}

pub fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn base64(value: &Value) -> Vec<u8> {
    STANDARD.decode(value.as_str().expect("a text")).expect("base64")
}

/// Returns the position and value of each card that an evidence file proves.
fn cards(file: &Value) -> Vec<(u64, String)> {
    let card = |card: &Value| Some((card["position"].as_u64()?, card["card"].as_str()?.to_owned()));
    list(&file["cards"]).iter().map(|proof| card(proof).expect("a card")).collect()
}

/// Checks that the file proves the same cards as `GetCardProofs`, except those that the records already reveal (promise
/// 3).
async fn each_viewer_gets_exactly_their_hidden_cards(ground: &Ground) {
    let mut house = signing(ground, key(1)).await;
    let rules = with_mucked(settings().rules, MuckedHands::PlayersOfTheHand);
    house.sit(Settings { rules, ..settings() }, 4).await;
    let mut hands = vec![folded_hand(&house).await];
    for _ in 0..4 {
        hands.push(house.whole_hand().await);
    }
    let hand = house.deal().await.view.number;
    hands.push(house.play(TableRequest::Void { hand, reason: "misdeal".into() }).await.expect("voided"));
    let open = Settings { open_decks: true, ..settings() };
    house.change(TableCommand::ChangeSettings(open.into())).await.expect("changed");
    hands.push(folded_hand(&house).await);

    let mut scene = served(&house).await;
    let (mut counts, mut texts) = (Vec::new(), Vec::new());
    for hand in &hands {
        for (name, viewer) in [("", Viewer::Public), ("p1", viewer(1)), ("p3", viewer(3))] {
            let answer = when_logged(&mut scene.client, &request(hand, name)).await.expect("evidence");
            let file = checked(&answer.evidence, hand);
            let proofs = house.dealer.card_proofs(hand.id, &viewer).await.expect("proofs");
            let hidden = proofs.cards.iter().map(|it| it.revealed).filter(|it| !proofs.public.is_open(it.position));
            let expected: Vec<_> = hidden.map(|it| (u64::from(it.position), it.card.to_string())).collect();
            assert_eq!(cards(&file), expected, "hand {} for {name:?}", hand.view.number);
            assert_eq!(file["player_id"].as_str().unwrap_or_default(), name);
            assert_eq!((&file["deck"], &file["sealed_cards"]), (&Value::Null, &Value::Null));
            let seen = house.seen(hand.view.number, &viewer).await;
            assert_eq!(answer.confidential, seen.view.confidential, "hand {} for {name:?}", hand.view.number);
            counts.push(expected.len());
            texts.push(answer.evidence);
        }
    }
    verify(&texts);
    assert_eq!(counts[..3], [0, 2, 2], "folded cards stay hidden");
    assert_eq!(counts[15..], [0, 2, 2, 8, 8, 8], "a voided hand, and a deck that is open to all");
    scene.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_player_with_a_card_key_gets_sealed_cards_and_their_paths() {
    let ground = Ground::file();
    let (house, secret) = (signing(&ground, key(1)).await, CardSecret::new([9; 32]));
    house.sit(settings(), 2).await;
    house.change(TableCommand::SetCardKey { player: player(2), card_key: Some(secret.card_key()) }).await.expect("set");
    let hand = folded_hand(&house).await;
    let mut scene = served(&house).await;
    let answer = when_logged(&mut scene.client, &request(&hand, "p2")).await.expect("evidence");
    let file = checked(&answer.evidence, &hand);
    assert!(answer.confidential && cards(&file).is_empty());
    let own = take_over(&secret, HandRef(hand.id.0), seat(2), &base64(&file["sealed_cards"])).expect("her cards");
    assert_eq!((own.len(), list(&file["sealed_paths"]).len()), (2, 2));
    for (revealed, path) in own.into_iter().zip(list(&file["sealed_paths"])) {
        let node = |level: usize| {
            let digits = path[level].as_str().expect("a hash");
            std::array::from_fn(|byte| u8::from_str_radix(&digits[2 * byte..][..2], 16).expect("hexadecimal"))
        };
        let proof = CardProof { revealed, path: std::array::from_fn(node) };
        proof.verify(HandRef(hand.id.0), Root(hand.view.deck_root)).expect("the card of the deck");
    }
    verify(&[answer.evidence]);
    scene.stop().await;
}

async fn an_opened_deck_is_recorded_once(ground: &Ground) {
    let house = signing(ground, key(1)).await;
    house.sit(settings(), 3).await;
    let hand = folded_hand(&house).await;
    let mut scene = served(&house).await;
    let ask = pb::GetEvidenceRequest { open_deck: Some(opening()), ..request(&hand, "") };
    let mut decks = Vec::new();
    for _ in 0..2 {
        let answer = when_logged(&mut scene.client, &ask).await.expect("evidence");
        assert!(answer.confidential);
        decks.push(checked(&answer.evidence, &hand)["deck"].clone());
    }
    // Sending the same request to `OpenDeck` also counts as a retry.
    let pb::OpenDeckOptions { opened_by, reason, request_id, quiet } = ask.open_deck.expect("options");
    let again = pb::OpenDeckRequest { hand_id: ask.hand_id, opened_by, reason, request_id, quiet };
    let opened = scene.client.audits.open_deck(again).await.expect("a repeat").into_inner();
    assert!(decks[0] == decks[1] && decks[0]["order"] == json!(opened.deck) && decks[0]["seed"].is_string());
    let listed = scene.client.audits.list_deck_openings(pb::ListDeckOpeningsRequest::default()).await;
    assert_eq!(listed.expect("a list").into_inner().openings.len(), 1);
    scene.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_hidden_cards_need_the_key_of_the_deck() {
    let ground = Ground::file();
    let house = signing(&ground, key(1)).await;
    house.sit(settings(), 2).await;
    let closed = folded_hand(&house).await;
    let open = Settings { open_decks: true, ..settings() };
    house.change(TableCommand::ChangeSettings(open.into())).await.expect("changed");
    let open = folded_hand(&house).await;
    house.deal().await;
    house.close().await;

    let house = signing(&ground, key(2)).await;
    let voided = house.play(TableRequest::Void { hand: 3, reason: "the key is lost".into() }).await.expect("voided");
    let (mut scene, before) = (served(&house).await, house.table_records().await);
    let mut texts = Vec::new();
    for hand in [&closed, &open, &voided] {
        let answer = when_logged(&mut scene.client, &request(hand, "")).await.expect("evidence");
        checked(&answer.evidence, hand);
        texts.push(answer.evidence);
    }
    verify(&texts);
    for ask in [request(&closed, "p1"), pb::GetEvidenceRequest { open_deck: Some(opening()), ..request(&closed, "") }] {
        assert_eq!(reason(&when_logged(&mut scene.client, &ask).await.expect_err("no key")), "DECK_UNREADABLE");
    }
    assert_eq!(house.table_records().await, before);
    scene.stop().await;
}

/// Until the spectator delay has passed, the error must not reveal that the hand exists.
#[tokio::test(flavor = "multi_thread")]
async fn the_delay_hides_a_hand_from_spectators_but_not_from_its_players() {
    let ground = Ground::file();
    let house = signing(&ground, key(1)).await;
    house.sit(settings(), 2).await;
    let shown = folded_hand(&house).await;
    let delayed = Settings { spectator_delay_ms: 120_000, ..settings() };
    house.change(TableCommand::ChangeSettings(delayed.into())).await.expect("changed");
    let hidden = folded_hand(&house).await;
    let mut scene = served(&house).await;
    for (hand, name, expected) in
        [(&shown, "cat", "NOT_IN_HAND"), (&hidden, "cat", "HAND_NOT_FOUND"), (&hidden, "p1", "")]
    {
        let refused = when_logged(&mut scene.client, &request(hand, name)).await.err();
        assert_eq!(refused.map(|status| reason(&status)).unwrap_or_default(), expected, "{name}");
    }
    scene.stop().await;
}
