//! Tests promise 3 end to end: if a player has a card key, their down cards leave the dealer only sealed to that key. A
//! Python program that shares no code with this crate can open the same ciphertexts.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::internal::engine::{Card, CardKey, Seat};
use razz_dealer::internal::fairness::{
    CardProof, CardSecret, HandRef, HandoverError, Revealed, Root, check_card_key, hand_over, take_over,
};
use razz_dealer::internal::lab::players::deck;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::command::{OutputWithTimeout, run};
use support::errors::assert_error;
use support::requests::{UNKNOWN_ID, card_proofs, player, set_card_key};
use support::test_server::{TestServer, down_cards, seat};
use uuid::Uuid;
use zeroize::Zeroizing;

const HAND: HandRef = HandRef([7; 16]);

fn clients_dir() -> PathBuf {
    support::root().join("tests/clients")
}

fn run_python_opener(args: &[&str]) -> (Option<i32>, String) {
    let mut command = Command::new("python3");
    command.arg("-BS").arg(support::root().join("docs/examples/open_cards.py")).args(args);
    let ended = command.output_with_timeout().expect("python3 is needed for this test");
    (ended.status.code(), String::from_utf8(ended.stdout).expect("UTF-8"))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

fn from_hex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).expect("digits")).collect()
}

fn third_seat() -> Seat {
    Seat::new(3).expect("a seat")
}

fn sample_cards() -> Vec<Revealed> {
    [(4, "Td"), (10, "Ac"), (38, "7h")]
        .map(|(position, card)| Revealed { position, card: card.parse().expect("a card"), salt: [position; 16] })
        .to_vec()
}

/// The test vectors were sealed by a Python program that shares no code with this crate.
#[test]
#[ignore = "needs Python: tests/run"]
fn sealed_card_vectors_pass_in_rust_and_python() {
    let path = clients_dir().join("sealed-cards.json");
    let vectors: Value = serde_json::from_str(&fs::read_to_string(&path).expect("the vectors")).expect("JSON");
    let vectors = vectors["vectors"].as_array().expect("a list");

    for vector in vectors {
        let text = |name: &str| vector[name].as_str().expect("a text");
        let secret = CardSecret::new(from_hex(text("secret_key")).try_into().expect("32 bytes"));
        assert_eq!(format!("{:?}", secret.card_key()), text("card_key"));
        let of = HandRef(Uuid::parse_str(text("hand_id")).expect("an id").into_bytes());
        let seat = u8::try_from(vector["seat"].as_u64().expect("a seat")).ok().and_then(Seat::new).expect("a seat");
        let parts = vector["sealed"].as_array().expect("a list").iter();
        let sealed = from_hex(&parts.map(|part| part.as_str().expect("a text")).collect::<String>());

        let found = match take_over(&secret, of, seat, &sealed) {
            Ok(cards) => {
                json!(
                    cards
                        .iter()
                        .map(|shown| json!([shown.position, shown.card.to_string(), hex(&shown.salt)]))
                        .collect::<Vec<_>>()
                )
            }
            Err(why) => json!(why.name()),
        };

        assert_eq!(found, vector["expect"], "{}", text("name"));
    }

    let (code, printed) = run_python_opener(&["--vectors", &path.display().to_string()]);
    assert_eq!((code, printed), (Some(0), format!("{} sealed texts tried, 0 wrong\n", vectors.len())));
}

#[test]
fn sealed_cards_with_any_flipped_bit_fail_to_open() {
    let secret = CardSecret::new([9; 32]);
    let sealed =
        hand_over(&secret.card_key(), &Zeroizing::new([1; 32]), HAND, third_seat(), &sample_cards()).expect("sealed");
    assert_eq!(take_over(&secret, HAND, third_seat(), &sealed).as_deref(), Ok(&sample_cards()[..]));

    for at in 0..8 * sealed.len() {
        let mut changed = sealed.clone();
        changed[at / 8] ^= 1 << (at % 8);
        // X25519 ignores the highest bit of a point (RFC 7748), but the key schedule includes that bit, so flipping it
        // is detected too.
        assert_eq!(take_over(&secret, HAND, third_seat(), &changed), Err(HandoverError::NotOpened), "bit {at}");
    }
}

/// Different entropy produces a different ciphertext of the same length, in which bytes match only by chance.
#[test]
fn sealing_with_other_entropy_gives_an_unrelated_ciphertext() {
    let key = CardSecret::new([9; 32]).card_key();
    let seal_with = |byte: u8| hand_over(&key, &Zeroizing::new([byte; 32]), HAND, third_seat(), &sample_cards());

    let sealed = seal_with(1).expect("sealed");
    let other = seal_with(2).expect("sealed");

    assert_eq!(other.len(), sealed.len());
    let same = sealed.iter().zip(&other).filter(|(one, other)| one == other).count();
    assert!(same < 8, "{same} bytes of {} are the same", sealed.len());
}

#[test]
fn debug_output_hides_the_card_secret() {
    let secret = CardSecret::new([9; 32]);

    assert_eq!(format!("{secret:?}"), "CardSecret(hidden)");
}

/// A low-order point has only a few multiples, so anyone could open cards that are sealed to it (RFC 7748, section
/// 6.1).
#[test]
fn low_order_and_non_canonical_card_keys_are_rejected() {
    let low = [
        "0000000000000000000000000000000000000000000000000000000000000000",
        "0100000000000000000000000000000000000000000000000000000000000000",
        "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
        "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    ];

    for key in low {
        let key = CardKey::new(from_hex(key).try_into().expect("32 bytes"));
        assert_eq!(check_card_key(&key), Err(HandoverError::LowOrderKey), "{key:?}");
    }

    let valid = CardSecret::new([1; 32]).card_key();
    assert_eq!(check_card_key(&valid), Ok(()));

    // A non-canonical encoding of a valid key is rejected too, because its owner could never open cards sealed to it.
    let mut high = *valid.bytes();
    high[31] |= 0x80;
    // The field's prime, 2^255 - 19, has the lowest byte 0xed. Numbers from there on are not canonical.
    let near_prime = |low: u8| {
        let mut bytes = [0xff; 32];
        (bytes[0], bytes[31]) = (low, 0x7f);
        CardKey::new(bytes)
    };
    for key in [CardKey::new(high), near_prime(0xed), near_prime(0xee), near_prime(0xff)] {
        assert_eq!(check_card_key(&key), Err(HandoverError::KeyNotCanonical), "{key:?}");
    }
    assert_ne!(check_card_key(&near_prime(0xeb)), Err(HandoverError::KeyNotCanonical));
}

/// Starts a test server with a table at which the player in seat 1 has a card key.
async fn start_with_card_key(secret: &CardSecret) -> TestServer {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    server.client.fairness.set_card_key(set_card_key(1, secret.card_key().bytes())).await.expect("a key");
    server
}

fn is_hidden(player: &pb::HandPlayer) -> bool {
    down_cards(player).iter().all(|card| card == "??")
}

/// Checks that `cards open` and the Python program exit with the same expected code for variations of the arguments and
/// the key file.
fn assert_same_exit_codes(args: &[&str; 8]) {
    // These are the indexes of the options' values in `args`.
    const KEY_ARG: usize = 1;
    const HAND_ARG: usize = 3;
    const SEAT_ARG: usize = 5;
    const SEALED_ARG: usize = 7;

    let check_both = |args: &[&str; 8], code: i32| {
        let ours = run(&[&["cards", "open"], &args[..]].concat());
        assert_eq!(
            (ours.code, run_python_opener(args).0),
            (Some(code), Some(code)),
            "{args:?}: {}{}",
            ours.out,
            ours.err
        );
    };

    let hand = args[HAND_ARG];
    let sealed = args[SEALED_ARG];
    let braced = format!("{{{hand}}}");
    let plain = hand.replace('-', "");
    let base64 = STANDARD.encode(from_hex(sealed));
    let capitals = sealed.to_uppercase();
    let odd = format!("{sealed}0");
    let blank = format!("{sealed} ");

    // Each case has the argument to replace, its replacements, and the exit code.
    let rows: [(usize, &[&str], i32); 7] = [
        (HAND_ARG, &[&hand.to_uppercase(), &braced, &plain, ""], 2),
        (HAND_ARG, &[UNKNOWN_ID], 1),
        (SEAT_ARG, &["0", "9", "+1", "01", " 1", "1_0", "1.0", "١", "256", "257", ""], 2),
        (SEAT_ARG, &["2", "8"], 1),
        (SEALED_ARG, &[&odd, &blank, "0x001"], 2),
        (SEALED_ARG, &["", "00", "0x00"], 1),
        (SEALED_ARG, &[&capitals, &base64], 0),
    ];

    for (place, spellings, code) in rows {
        for spelling in spellings {
            let mut changed = *args;
            changed[place] = spelling;
            check_both(&changed, code);
        }
    }

    let key = fs::read_to_string(args[KEY_ARG]).expect("the key");
    for (text, code) in [
        (format!("{key}\n"), 0),
        (format!("{key}\n\n"), 0),
        (format!("{key}\r\n"), 0),
        (format!(" {key}"), 0),
        (format!("\u{feff}{key}"), 0),
        (key.chars().flat_map(|digit| [digit, '\0']).collect(), 2),
        (format!("{key}00"), 2),
        (hex(&[0xab; 32]).to_uppercase(), 2),
        (hex(&[0xab; 32]), 1),
        (String::new(), 2),
    ] {
        fs::write(args[KEY_ARG], text).expect("written");
        check_both(args, code);
    }
}

/// Returns the two down cards that the scripted deck deals to seat `number` on third street of a three-player hand.
fn first_down_cards(number: usize) -> Vec<(u8, Card)> {
    let dealt = [number - 1, number + 2].map(|position| u8::try_from(position).expect("small"));
    dealt.map(|position| (position, deck(11, 1).card(position).expect("a card"))).to_vec()
}

fn hand_ref(id: &str) -> HandRef {
    HandRef(Uuid::parse_str(id).expect("an id").into_bytes())
}

#[tokio::test]
#[ignore = "needs Python: tests/run"]
async fn player_with_card_key_receives_only_sealed_cards() {
    let secret = CardSecret::new([0x42; 32]);
    let mut server = start_with_card_key(&secret).await;
    let id = server.deal().await.hand_id;

    let dealt = server.hand(&id, &player(1)).await;
    let own = seat(&dealt, 1);
    assert!(is_hidden(own) && dealt.confidential);
    let opened = take_over(&secret, hand_ref(&id), Seat::new(1).expect("a seat"), &own.sealed_cards).expect("opened");
    assert_eq!(opened.iter().map(|shown| (shown.position, shown.card)).collect::<Vec<_>>(), first_down_cards(1));

    // Both `cards open` and the Python program can open the sealed cards.
    let folder = tempfile::tempdir().expect("a folder");
    let key = folder.path().join("key").display().to_string();
    fs::write(&key, hex(&[0x42; 32])).expect("written");
    let sealed = hex(&own.sealed_cards);
    let args = ["--key", &key, "--hand", &id, "--seat", "1", "--sealed", &sealed];
    let ours = run(&[&["cards", "open"], &args[..]].concat());
    let lines =
        opened.iter().map(|shown| format!("position {}: {} salt {}\n", shown.position, shown.card, hex(&shown.salt)));
    assert_eq!((ours.code, &ours.out), (Some(0), &lines.collect::<String>()));
    assert_eq!(run_python_opener(&args), (Some(0), ours.out));
    assert_same_exit_codes(&args);

    // The cards are sealed again for each response, and no other field contains them.
    let again = server.hand(&id, &player(1)).await;
    assert_ne!(seat(&again, 1).sealed_cards, own.sealed_cards);
    let text = format!("{again:?}");
    assert!(first_down_cards(1).iter().all(|(_, card)| !text.contains(&format!("\"{card}\""))), "{text}");

    // No other viewer gets the cards, sealed or unsealed.
    for other in [&player(2), &player(3), "stranger", ""] {
        let seen = server.hand(&id, other).await;
        assert!(is_hidden(seat(&seen, 1)) && seat(&seen, 1).sealed_cards.is_empty(), "{other:?}: {seen:?}");
    }

    // Players without a key still get their cards unsealed.
    let other = server.hand(&id, &player(2)).await;
    assert!(!is_hidden(seat(&other, 2)));
    assert!(other.players.iter().all(|player| player.sealed_cards.is_empty()));
    server.stop().await;
}

#[tokio::test]
async fn proofs_verify_sealed_cards_without_revealing_them() {
    let secret = CardSecret::new([0x43; 32]);
    let mut server = start_with_card_key(&secret).await;
    let id = server.deal().await.hand_id;

    let proofs =
        server.client.fairness.get_card_proofs(card_proofs(&id, &player(1))).await.expect("proofs").into_inner();
    let root = Root(proofs.commitment.expect("a commitment").deck_root.as_slice().try_into().expect("a root"));
    let opened =
        take_over(&secret, hand_ref(&id), Seat::new(1).expect("a seat"), &proofs.sealed_cards).expect("opened");

    // With three players, seat 1 gets its down cards from positions 0 and 3.
    let hidden = proofs.cards.iter().filter(|card| card.card.is_empty());
    let hidden: Vec<&pb::CardProof> = hidden.collect();
    assert_eq!(hidden.iter().map(|card| card.position).collect::<Vec<_>>(), [0, 3]);
    for (path, shown) in hidden.iter().zip(opened) {
        assert!(path.salt.is_empty() && path.seat == 1);
        let nodes: Vec<[u8; 32]> = path.path.iter().map(|node| node[..].try_into().expect("a node")).collect();
        let proof = CardProof { revealed: shown, path: nodes.try_into().expect("six") };
        assert_eq!(proof.verify(hand_ref(&id), root), Ok(()));
    }
    server.stop().await;
}

/// R32: a player with a card key neither reveals their own mucked hands nor sees those of other players.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r32_card_key_opts_a_player_out_of_sharing_mucked_hands() {
    let secret = CardSecret::new([0x44; 32]);
    let mut server = start_with_card_key(&secret).await;

    let mut own_mucks = 0;
    let mut other_mucks = 0;
    for _ in 0..40 {
        let dealt = server.deal().await;
        let hand = server.play_out(dealt).await;
        let keyed = server.hand(&hand.hand_id, &player(1)).await;
        let plain = server.hand(&hand.hand_id, &player(2)).await;

        // The proofs include the player's own sealed cards, and no other player's.
        let proofs =
            server.client.fairness.get_card_proofs(card_proofs(&hand.hand_id, &player(1))).await.expect("proofs");
        let own = &proofs.get_ref().sealed_cards;
        let first = Seat::new(1).expect("a seat");
        if seat(&hand, 1).status() == pb::HandPlayerStatus::Shown {
            assert!(own.is_empty(), "everybody sees them");
        } else {
            take_over(&secret, hand_ref(&hand.hand_id), first, own).expect("opened");
        }

        for mucked in hand.players.iter().filter(|player| player.status() == pb::HandPlayerStatus::Mucked) {
            let keyed = seat(&keyed, mucked.seat);
            let plain = seat(&plain, mucked.seat);
            let is_own = mucked.seat == 1;
            assert!(is_hidden(keyed) && keyed.sealed_cards.is_empty() != is_own);
            assert_eq!((is_hidden(plain), plain.sealed_cards.len()), (is_own, 0));
            if is_own {
                own_mucks += 1;
            } else {
                other_mucks += 1;
            }
        }

        server.top_up().await;
    }

    assert!(own_mucks > 0 && other_mucks > 0, "{own_mucks} and {other_mucks}");
    server.stop().await;
}

#[tokio::test]
async fn card_key_change_takes_effect_from_next_hand() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let secret = CardSecret::new([0x45; 32]);
    let mut is_sealed = false;
    for key in [secret.card_key().bytes().to_vec(), Vec::new(), Vec::new()] {
        let hand = server.deal().await;
        server.client.fairness.set_card_key(set_card_key(1, &key)).await.expect("a key");

        let seen = server.hand(&hand.hand_id, &player(1)).await;
        assert_eq!((is_hidden(seat(&seen, 1)), !seat(&seen, 1).sealed_cards.is_empty()), (is_sealed, is_sealed));

        is_sealed = !key.is_empty();
        server.play_out(hand).await;
    }
    server.stop().await;
}

#[tokio::test]
async fn invalid_card_key_is_rejected_with_field_name() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    for (key, expected) in [(vec![1; 31], "32 bytes"), (vec![1; 33], "32 bytes"), (vec![0; 32], "low order")] {
        let refused = server.client.fairness.set_card_key(set_card_key(1, &key)).await.expect_err("no key");
        assert_error(&refused, "InvalidArgument FIELD_INVALID");
        assert!(refused.message().contains("card_key") && refused.message().contains(expected), "{refused}");
    }
    server.stop().await;
}
