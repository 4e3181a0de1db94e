//! Plants a leak of each kind in the results of one run. The comparison must find each leak in the right place.

use std::fs::OpenOptions;
use std::io::Write;
use std::path::Path;

use prost::Message;
use razz_dealer::engine::Deck;
use razz_dealer::pb;
use support::search::{bytes, hex};

use super::Twins;
use super::answers::hand;
use super::compare::{Run, leaks};
use super::play::opens;

/// The name of a leak, the function that plants it in a run, and a part of the expected finding.
type Plant = (&'static str, fn(&mut Run, &Deck), &'static str);

const PLANTS: [Plant; 17] = [
    ("a hidden card in a public answer", card_in_answer, "(public, hand): it differs"),
    ("a hidden card in the hand of a table", card_in_table, "(public, table): it differs"),
    ("a hidden card in the words of a history", card_in_history, "(public, history): it differs"),
    ("a hidden card in an event of a table's stream", card_in_table_stream, "(public, table stream): it differs"),
    ("a hidden card in an event of a hand's stream", card_in_hand_stream, "(public, hand stream): it differs"),
    ("a root that is longer", longer_root, "(public, hand): it differs"),
    ("an answer that says wrongly that it is confidential", marked, "(public, hand): confidential is true"),
    ("a sealed text whose length depends on a card", longer_text, "(player 5, hand): it differs"),
    ("a card in an error text", card_in_error, "(public, refusal): it differs"),
    ("a card among a stranger's proofs", card_in_proofs, "(stranger, proofs): it differs"),
    ("a folded card among another player's proofs", folded_for_player, "(player 1, proofs)"),
    ("a record whose length depends on a card", longer_record, "database hand_records"),
    ("a record with the deck of a hand that keeps it secret", deck_in_record, "record: the deck of 2"),
    ("a sealed deck whose length depends on its cards", longer_sealed, "database hands"),
    ("a column that depends on a card", other_column, "database hands"),
    ("a row that exists in one world only", another_row, "database wallet_records"),
    ("a table that exists in one world only", another_table, "database: other tables"),
];

/// The name of a leak, the bytes that are appended to a file, and a part of the expected finding.
type Spill = (&'static str, fn(&Deck, &Run) -> Vec<u8>, &'static str);

const SPILLS: [Spill; 7] = [
    (
        "a log line of the service with a card",
        |deck, _| line(" razz_dealer::dealer: dealt ", &deck.order()[50].to_string()),
        "log, ",
    ),
    (
        "a log line of the database driver with a card",
        |deck, _| line(" sqlx::query: ", &deck.order()[51].to_string()),
        "log, ",
    ),
    ("a log line of another crate with the deck as text", |deck, _| line(" h2: ", &words(deck)), "the deck of hand 3"),
    ("the deck as hexadecimal digits", |deck, _| line(" tonic: ", &hex(&raw(deck))), "the deck of hand 3"),
    ("the deck as a list of numbers", |deck, _| line(" x: ", &format!("{:?}", raw(deck))), "the deck of hand 3"),
    ("the deck as it is in memory", |deck, _| raw(deck), "the deck of hand 3"),
    ("the sealing key", |_, run| run.secrets[0].1.clone(), "the sealing key"),
];

fn line(from: &str, what: &str) -> Vec<u8> {
    format!("2026-01-01T00:00:00Z TRACE{from}{what}\n").into_bytes()
}

fn raw(deck: &Deck) -> Vec<u8> {
    deck.order().iter().map(|card| card.index()).collect()
}

fn words(deck: &Deck) -> String {
    deck.order().iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

pub fn each_is_found(mut twins: Twins) {
    let deck = twins.worlds.each().nth(2).expect("a hand").0[1].clone();
    for (name, plant, expected) in PLANTS {
        let sound = twins.runs[1].clone();
        plant(&mut twins.runs[1], &deck);
        let found = leaks(&twins);
        assert!(found.iter().any(|leak| leak.contains(expected)), "{name} is not found: {found:?}");
        twins.runs[1] = sound;
    }
    let (log, files) = (twins.runs[1].log.clone(), twins.runs[1].files[0].clone());
    let logs = [log, twins.runs[1].told.join("lines")];
    for (name, spill, expected) in SPILLS {
        let spilt = spill(&deck, &twins.runs[1]);
        let text = spilt.is_ascii() && spilt.ends_with(b"\n");
        for place in logs.iter().cloned().chain(["x.db-wal", "x.db"].map(|name| files.join(name))) {
            // Lines that only the comparison of logs can find are planted in the logs. Binary data is planted only in
            // the database files. Everything else is planted in all files.
            if (expected == "log, ") != logs.contains(&place) && (expected == "log, " || !text) {
                continue;
            }
            let before = std::fs::metadata(&place).expect("it is there").len();
            append(&place, &spilt);
            let found = leaks(&twins);
            assert!(found.iter().any(|leak| leak.contains(expected)), "{name} in {}: {found:?}", place.display());
            OpenOptions::new().write(true).open(&place).expect("opens").set_len(before).expect("as it was");
        }
    }
    assert_eq!(leaks(&twins), Vec::<String>::new(), "all planted leaks are removed");
}

fn append(place: &Path, bytes: &[u8]) {
    OpenOptions::new().append(true).open(place).expect("opens").write_all(bytes).expect("written");
}

fn change_answer(run: &mut Run, viewer: &str, what: &str, change: impl Fn(&[u8]) -> Vec<u8>) {
    let answer = run.answers.iter_mut().rev().find(|answer| answer.viewer == viewer && answer.what == what);
    let answer = answer.expect("such an answer");
    answer.bytes = change(&answer.bytes);
}

fn change_hand(run: &mut Run, viewer: &str, change: impl Fn(&mut pb::Hand)) {
    change_answer(run, viewer, "hand", |bytes| {
        let mut hand = pb::GetHandResponse::decode(bytes).expect("an answer");
        change(hand.hand.as_mut().expect("a hand"));
        hand.encode_to_vec()
    });
}

fn card_in_answer(run: &mut Run, deck: &Deck) {
    let card = deck.order()[0].to_string();
    change_hand(run, "public", |hand| hand.players[0].best_hand.clone_from(&card));
}

fn card_in_table(run: &mut Run, deck: &Deck) {
    let card = deck.order()[0].to_string();
    change_answer(run, "public", "table", |bytes| {
        let mut answer = pb::GetTableResponse::decode(bytes).expect("an answer");
        let hand = answer.table.as_mut().and_then(|table| table.hand.as_mut()).expect("a hand");
        hand.players[0].cards[0].clone_from(&card);
        answer.encode_to_vec()
    });
}

fn card_in_history(run: &mut Run, deck: &Deck) {
    let card = deck.order()[0].to_string();
    change_answer(run, "public", "history", |bytes| {
        let mut answer = pb::GetHandHistoryResponse::decode(bytes).expect("an answer");
        answer.events[0].text.push_str(&card);
        answer.encode_to_vec()
    });
}

fn card_in_table_stream(run: &mut Run, deck: &Deck) {
    let card = deck.order()[0].to_string();
    change_answer(run, "public", "table stream", |bytes| {
        let mut heard = pb::WatchTableResponse::decode(bytes).expect("an answer");
        heard.events[0].cards.push(card.clone());
        heard.encode_to_vec()
    });
}

fn card_in_hand_stream(run: &mut Run, deck: &Deck) {
    let card = deck.order()[0].to_string();
    change_answer(run, "public", "hand stream", |bytes| {
        let mut heard = pb::WatchHandResponse::decode(bytes).expect("an answer");
        heard.events[0].cards.push(card.clone());
        heard.encode_to_vec()
    });
}

fn longer_root(run: &mut Run, _: &Deck) {
    change_hand(run, "public", |hand| hand.deck_root.push(0));
}

fn marked(run: &mut Run, _: &Deck) {
    change_hand(run, "public", |hand| hand.confidential = true);
}

fn longer_text(run: &mut Run, _: &Deck) {
    change_hand(run, "player 5", |hand| hand.players[4].sealed_cards.push(0));
}

fn deck_in_record(run: &mut Run, _: &Deck) {
    run.opened.push(2);
}

fn card_in_error(run: &mut Run, deck: &Deck) {
    let card = deck.order()[0].to_string();
    change_answer(run, "public", "refusal", |bytes| [bytes, card.as_bytes()].concat());
}

fn card_in_proofs(run: &mut Run, deck: &Deck) {
    let card = deck.order()[0].to_string();
    change_answer(run, "stranger", "proofs", |bytes| {
        let mut proofs = pb::GetCardProofsResponse::decode(bytes).expect("an answer");
        proofs.cards[0].card.clone_from(&card);
        proofs.encode_to_vec()
    });
}

/// Replaces a card in the proofs for player 1 with a down card of seat 2, which folded.
fn folded_for_player(run: &mut Run, deck: &Deck) {
    let viewer = "player 1";
    let place = run.answers.iter().position(|answer| {
        let folded = |hand: pb::Hand| hand.players[1].status() == pb::HandPlayerStatus::Folded;
        let fits = |hand: pb::Hand| !opens(hand.hand_number) && folded(hand);
        (answer.viewer.as_str(), answer.what.as_str()) == (viewer, "hand") && hand(answer).is_some_and(fits)
    });
    let place = place.expect("seat 2 folds in some hand");
    let mut after = run.answers[place..].iter_mut();
    let answer = after.find(|answer| answer.viewer == viewer && answer.what == "proofs").expect("its proofs");
    let mut proofs = pb::GetCardProofsResponse::decode(&answer.bytes[..]).expect("an answer");
    let (position, seat, card) = (1, 2, deck.order()[1].to_string());
    let last = proofs.cards.last_mut().expect("a card");
    *last = pb::CardProof { position, seat, card, ..last.clone() };
    answer.bytes = proofs.encode_to_vec();
}

/// Replaces this text in the first row of the table that contains it.
fn change_row(run: &mut Run, table: &str, from: &str, to: &str) {
    let rows = run.dump.get_mut(table).expect("the table");
    let row = rows.iter_mut().find(|row| row.contains(from)).expect("such a row");
    *row = row.replacen(from, to, 1);
}

fn longer_record(run: &mut Run, _: &Deck) {
    // Adds one byte to the salts, so that the record gets longer.
    let rows = run.dump.get_mut("hand_records").expect("records");
    let row = rows.iter_mut().find(|row| row.contains("bytes=X'")).expect("a record");
    let start = row.find("bytes=X'").expect("it was found") + "bytes=X'".len();
    let stop = start + row[start..].find('\'').expect("it ends");
    let mut record = pb::record::HandRecord::decode(&bytes(&row[start..stop])[..]).expect("a record");
    record.salts.push(1);
    row.replace_range(start..stop, &hex(&record.encode_to_vec()));
}

fn longer_sealed(run: &mut Run, _: &Deck) {
    change_row(run, "hands", "sealed=X'", "sealed=X'00");
}

fn other_column(run: &mut Run, deck: &Deck) {
    change_row(run, "hands", "number=", &format!("number={}", deck.order()[0].index()));
}

fn another_row(run: &mut Run, _: &Deck) {
    run.dump.get_mut("wallet_records").expect("transfers").push("seq=1".to_owned());
}

fn another_table(run: &mut Run, _: &Deck) {
    run.dump.insert("cards".to_owned(), Vec::new());
}
