//! Plants each kind of leak in the output of one run, and checks that the comparison finds it in the right place.

use std::fs::OpenOptions;
use std::io::Write;
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost::Message;
use razz_dealer::internal::engine::Deck;
use razz_dealer::pb;
use razz_dealer::pb::log_entry::Kind;
use serde_json::Value;
use support::secret_search::{hex, unhex};

use super::RunPair;
use super::body::Body;
use super::compare::OutputKind::{self, Bytes, LogLines, Responses, Rows};
use super::compare::{Run, find_leaks, find_leaks_in};
use super::play::has_open_deck;

/// A leak's name, the function that plants it in a run, the output to check, and part of the expected finding.
type PlantedLeak = (&'static str, fn(&mut Run, &Deck), OutputKind, &'static str);

const PLANTED_LEAKS: [PlantedLeak; 28] = [
    ("a hidden card in a public answer", card_in_response, Responses, "(public, hand): it differs"),
    ("a hidden card in the hand of a table", card_in_table, Responses, "(public, table): it differs"),
    ("a hidden card in the words of a history", card_in_history, Responses, "(public, history): it differs"),
    ("a hidden card in a table's stream", card_in_table_stream, Responses, "(public, table stream): it differs"),
    ("a hidden card in a hand's stream", card_in_hand_stream, Responses, "(public, hand stream): it differs"),
    ("a hidden card in a player's own low", card_in_own_low, Responses, "(player 1, hand): low_cards of seat 1"),
    ("a sealed card in its owner's low", card_in_sealed_low, Responses, "(player 5, hand): low_cards of seat 5"),
    ("a low that omits an up card, as if it were paired", shorter_low, Responses, "(public, hand stream): low_cards"),
    ("a hidden card in an exported low", card_in_exported_low, Responses, "(public, export): it differs"),
    ("a root that is longer", longer_root, Responses, "(public, hand): it differs"),
    (
        "an answer that says wrongly that it is confidential",
        false_confidential_flag,
        Responses,
        "(public, hand): confidential is true",
    ),
    ("a sealed text whose length depends on a card", longer_sealed_cards, Responses, "(player 5, hand): it differs"),
    ("a card in an error text", card_in_error, Responses, "(public, refusal): it differs"),
    ("a card among a stranger's proofs", card_in_proofs, Responses, "(stranger, proofs): it differs"),
    ("a folded card among another player's proofs", folded_card_in_proofs, Responses, "(player 1, proofs)"),
    ("a card in the result of a hand in the feed", card_in_feed, Responses, "(auditor, feed): it differs"),
    ("the deck in place of a hash in the feed", deck_in_leaf, Bytes, "(auditor, feed): the deck of hand 3"),
    (
        "a folded card in another player's evidence",
        folded_card_in_evidence,
        Responses,
        "(player 1, evidence): it differs",
    ),
    ("a card in a record of the evidence", card_in_evidence, Responses, "(public, evidence): it differs"),
    ("the deck in place of salts in the evidence", deck_in_evidence, Bytes, "(public, evidence): the deck of hand 3"),
    ("a card in the reason of an opening", card_in_openings, Responses, "(auditor, openings): it differs"),
    ("a record whose length depends on a card", longer_record, Rows, "database hand_records"),
    ("a record with the deck of a hand that keeps it secret", deck_in_record, Rows, "record: the deck of 2"),
    ("a sealed deck whose length depends on its cards", longer_sealed_deck, Rows, "database hands"),
    ("a column that depends on a card", card_in_column, Rows, "database hands"),
    ("a card in the checkpoint", card_in_checkpoint, Rows, "database tlog_head"),
    ("a row that exists in one world only", extra_row, Rows, "database wallet_records"),
    ("a table that exists in one world only", extra_table, Rows, "database: other tables"),
];

/// A leak's name, a function that returns the bytes to append to a file, and part of the expected finding.
type FileLeak = (&'static str, fn(&Deck, &Run) -> Vec<u8>, &'static str);

const FILE_LEAKS: [FileLeak; 8] = [
    (
        "a statement of the signed log with a card",
        |deck, _| log_line(" sqlx::query: SELECT leaf FROM tlog_leaves ", &deck.order()[49].to_string()),
        "log, ",
    ),
    (
        "a log line of the service with a card",
        |deck, _| log_line(" razz_dealer::internal::dealer: dealt ", &deck.order()[50].to_string()),
        "log, ",
    ),
    (
        "a log line of the database driver with a card",
        |deck, _| log_line(" sqlx::query: ", &deck.order()[51].to_string()),
        "log, ",
    ),
    (
        "a log line of another crate with the deck as text",
        |deck, _| log_line(" h2: ", &deck_text(deck)),
        "the deck of hand 3",
    ),
    ("the deck as hexadecimal digits", |deck, _| log_line(" tonic: ", &hex(&deck_bytes(deck))), "the deck of hand 3"),
    (
        "the deck as a list of numbers",
        |deck, _| log_line(" x: ", &format!("{:?}", deck_bytes(deck))),
        "the deck of hand 3",
    ),
    ("the deck as it is in memory", |deck, _| deck_bytes(deck), "the deck of hand 3"),
    ("the sealing key", |_, run| run.secrets[0].1.clone(), "the sealing key"),
];

fn log_line(from: &str, what: &str) -> Vec<u8> {
    format!("2026-01-01T00:00:00Z TRACE{from}{what}\n").into_bytes()
}

fn deck_bytes(deck: &Deck) -> Vec<u8> {
    deck.order().iter().map(|card| card.index()).collect()
}

fn deck_text(deck: &Deck) -> String {
    deck.order().iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

pub fn assert_all_detected(mut pair: RunPair) {
    let deck = pair.decks.per_hand().nth(2).expect("a hand").0[1].clone();

    for (name, plant, source, expected) in PLANTED_LEAKS {
        let original = pair.runs[1].clone();
        plant(&mut pair.runs[1], &deck);
        let found = find_leaks_in(&pair, source);
        assert!(found.iter().any(|leak| leak.contains(expected)), "{name} is not found: {found:?}");
        pair.runs[1] = original;
    }

    let log = pair.runs[1].log.clone();
    let files = pair.runs[1].files[0].clone();
    let logs = [log, pair.runs[1].telemetry.join("lines")];
    for (name, leak_bytes, expected) in FILE_LEAKS {
        let leaked = leak_bytes(&deck, &pair.runs[1]);
        let is_text = leaked.is_ascii() && leaked.ends_with(b"\n");
        let needs_log_comparison = expected == "log, ";
        for place in logs.iter().cloned().chain(["x.db-wal", "x.db"].map(|name| files.join(name))) {
            // Lines that only the comparison of logs can find are planted in the logs. Binary data is planted only in
            // the database files. Everything else is planted in all files.
            let is_planted_here =
                if logs.contains(&place) { needs_log_comparison || is_text } else { !needs_log_comparison };
            if !is_planted_here {
                continue;
            }

            let before = std::fs::metadata(&place).expect("it is there").len();
            append(&place, &leaked);
            let found = find_leaks_in(&pair, if needs_log_comparison { LogLines } else { Bytes });
            assert!(found.iter().any(|leak| leak.contains(expected)), "{name} in {}: {found:?}", place.display());
            OpenOptions::new().write(true).open(&place).expect("opens").set_len(before).expect("as it was");
        }
    }

    assert_eq!(find_leaks(&pair), Vec::<String>::new(), "all planted leaks are removed");
}

fn append(place: &Path, bytes: &[u8]) {
    OpenOptions::new().append(true).open(place).expect("opens").write_all(bytes).expect("written");
}

/// Returns the body of the latest response of this kind that `viewer` received.
fn latest_body<'a>(run: &'a mut Run, viewer: &str, kind: &str) -> &'a mut Body {
    let response = run.responses.iter_mut().rev().find(|response| response.viewer == viewer && response.kind == kind);
    &mut response.expect("such an answer").body
}

fn latest_hand<'a>(run: &'a mut Run, viewer: &str) -> &'a mut pb::Hand {
    let Body::Hand(hand) = latest_body(run, viewer, "hand") else { panic!("no hand") };
    hand
}

fn first_card(deck: &Deck) -> String {
    deck.order()[0].to_string()
}

fn card_in_response(run: &mut Run, deck: &Deck) {
    latest_hand(run, "public").players[0].best_hand = first_card(deck);
}

fn card_in_table(run: &mut Run, deck: &Deck) {
    let Body::Table(table) = latest_body(run, "public", "table") else { panic!("no table") };
    table.hand.as_mut().expect("a hand").players[0].cards[0] = first_card(deck);
}

fn card_in_history(run: &mut Run, deck: &Deck) {
    let Body::History(history) = latest_body(run, "public", "history") else { panic!("no history") };
    history.events[0].text.push_str(&first_card(deck));
}

fn card_in_table_stream(run: &mut Run, deck: &Deck) {
    let Body::TableStream(update) = latest_body(run, "public", "table stream") else { panic!("no update") };
    update.events[0].cards.push(first_card(deck));
}

fn card_in_hand_stream(run: &mut Run, deck: &Deck) {
    let Body::HandStream(update) = latest_body(run, "public", "hand stream") else { panic!("no update") };
    update.events[0].cards.push(first_card(deck));
}

fn card_in_own_low(run: &mut Run, deck: &Deck) {
    latest_hand(run, "player 1").players[0].low_cards.push(first_card(deck));
}

fn card_in_sealed_low(run: &mut Run, deck: &Deck) {
    latest_hand(run, "player 5").players[4].low_cards.push(first_card(deck));
}

fn shorter_low(run: &mut Run, _: &Deck) {
    let Body::HandStream(update) = latest_body(run, "public", "hand stream") else { panic!("no update") };
    update.hand.as_mut().expect("a hand").players[0].low_cards.pop();
}

fn card_in_exported_low(run: &mut Run, deck: &Deck) {
    let field = r#""lowCards":["#;
    let text = run.responses.iter_mut().find_map(|response| match &mut response.body {
        Body::Export(text) if response.viewer == "public" && text.contains(field) => Some(text),
        _ => None,
    });
    let text = text.expect("a JSON export");
    *text = text.replacen(field, &format!("{field}{:?},", first_card(deck)), 1);
}

fn longer_root(run: &mut Run, _: &Deck) {
    latest_hand(run, "public").deck_root.push(0);
}

fn false_confidential_flag(run: &mut Run, _: &Deck) {
    latest_hand(run, "public").confidential = true;
}

fn longer_sealed_cards(run: &mut Run, _: &Deck) {
    latest_hand(run, "player 5").players[4].sealed_cards.push(0);
}

fn deck_in_record(run: &mut Run, _: &Deck) {
    run.opened.push(2);
}

fn card_in_error(run: &mut Run, deck: &Deck) {
    let Body::Error(text) = latest_body(run, "public", "refusal") else { panic!("no error") };
    text.push_str(&first_card(deck));
}

fn card_in_proofs(run: &mut Run, deck: &Deck) {
    let Body::Proofs(proofs) = latest_body(run, "stranger", "proofs") else { panic!("no proofs") };
    proofs.cards[0].card = first_card(deck);
}

/// Returns the first response of this kind that player 1 received after seat 2 folded.
fn body_after_fold<'a>(run: &'a mut Run, kind: &str) -> &'a mut Body {
    let folded =
        |hand: &pb::Hand| !has_open_deck(hand.hand_number) && hand.players[1].status() == pb::HandPlayerStatus::Folded;
    let own = run.responses.iter_mut().filter(|response| response.viewer == "player 1");
    let mut after = own.skip_while(|response| !response.body.hand().is_some_and(folded));
    &mut after.find(|response| response.kind == kind).expect("seat 2 folds in some hand").body
}

/// Replaces a card in the proofs for player 1 with a down card of seat 2, which folded.
fn folded_card_in_proofs(run: &mut Run, deck: &Deck) {
    let Body::Proofs(proofs) = body_after_fold(run, "proofs") else { panic!("no proofs") };
    let last = proofs.cards.last_mut().expect("a card");
    (last.position, last.seat, last.card) = (1, 2, deck.order()[1].to_string());
}

fn folded_card_in_evidence(run: &mut Run, deck: &Deck) {
    let Body::Evidence(file, _) = body_after_fold(run, "evidence") else { panic!("no evidence") };
    let mut proof = file["cards"][0].clone();
    (proof["position"], proof["card"]) = (1.into(), deck.order()[1].to_string().into());
    file["cards"].as_array_mut().expect("cards").push(proof);
}

/// Changes the first record in the latest public evidence.
fn change_evidence(run: &mut Run, change: impl Fn(&mut pb::record::HandRecord)) {
    let Body::Evidence(file, _) = latest_body(run, "public", "evidence") else { panic!("no evidence") };
    let stored = STANDARD.decode(file["records"][0].as_str().expect("a text")).expect("base64");
    let mut record = pb::record::HandRecord::decode(&stored[..]).expect("a record");
    change(&mut record);
    file["records"][0] = Value::from(STANDARD.encode(record.encode_to_vec()));
}

fn card_in_evidence(run: &mut Run, deck: &Deck) {
    // Overwrite two bytes, so that the record's length does not change.
    change_evidence(run, |record| {
        record.origin.as_mut().expect("an origin").actor.replace_range(..2, &first_card(deck));
    });
}

fn deck_in_evidence(run: &mut Run, deck: &Deck) {
    change_evidence(run, |record| record.salts[..52].copy_from_slice(&deck_bytes(deck)));
}

fn hand_in_feed(run: &mut Run) -> &mut pb::LogEntry {
    let mut entries = run.responses.iter_mut().filter_map(|response| match &mut response.body {
        Body::Entry(entry) => Some(entry),
        _ => None,
    });
    entries.find(|entry| matches!(entry.kind, Some(Kind::Hand(_)))).expect("a hand in the feed")
}

fn card_in_feed(run: &mut Run, deck: &Deck) {
    let Some(Kind::Hand(hand)) = &mut hand_in_feed(run).kind else { panic!("no hand") };
    hand.result.push_str(&first_card(deck));
}

fn deck_in_leaf(run: &mut Run, deck: &Deck) {
    // The hash follows the leaf's key of 26 bytes, and has room for 32 of the 52 cards.
    hand_in_feed(run).leaf[26..58].copy_from_slice(&deck_bytes(deck)[20..]);
}

fn card_in_openings(run: &mut Run, deck: &Deck) {
    let Body::Openings(list) = latest_body(run, "auditor", "openings") else { panic!("no list") };
    list.openings[0].reason.push_str(&first_card(deck));
}

fn card_in_checkpoint(run: &mut Run, deck: &Deck) {
    change_row(run, "tlog_head", "\n\n", &format!("\n{}\n\n", first_card(deck)));
}

/// Replaces `from` with `to` in the first matching row of `table`.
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
    let mut record = pb::record::HandRecord::decode(&unhex(&row[start..stop])[..]).expect("a record");
    record.salts.push(1);
    row.replace_range(start..stop, &hex(&record.encode_to_vec()));
}

fn longer_sealed_deck(run: &mut Run, _: &Deck) {
    change_row(run, "hands", "sealed=X'", "sealed=X'00");
}

fn card_in_column(run: &mut Run, deck: &Deck) {
    change_row(run, "hands", "number=", &format!("number={}", deck.order()[0].index()));
}

fn extra_row(run: &mut Run, _: &Deck) {
    run.dump.get_mut("wallet_records").expect("transfers").push("seq=1".to_owned());
}

fn extra_table(run: &mut Run, _: &Deck) {
    run.dump.insert("cards".to_owned(), Vec::new());
}
