//! Tests very long hands. Heads-up raises can be uncapped, so a hand can exceed the 4 MiB that clients accept in one
//! message.

use razz_dealer::internal::dealer::TableRequest;
use razz_dealer::internal::engine::{Action, Event, HeadsUpCap, PlayerId, TableCommand, Viewer};
use razz_dealer::internal::record::{ChainedRecord, Stream};
use razz_dealer::pb::history_service_client::HistoryServiceClient;
use razz_dealer::pb::{self, ExportFormat};
use support::command::run;
use support::database::tamper;
use support::errors::assert_error;
use support::test_dealer::{TestDb, act, chips, context, settings};
use support::wait::WithTimeout;
use support::wallet_of;

use super::dealer_with_key_file;

/// Enough raises for the hand to exceed 4 MiB, even in protobuf.
const RAISES: i64 = 36_000;

/// Plays a hand with this many raises. For speed, the raises that follow the completion are inserted directly into the
/// database.
pub async fn play_long_hand(db: &TestDb, raises: i64) -> String {
    let dealer = dealer_with_key_file(db).await;
    let mut settings = settings();
    settings.rules.heads_up_cap = HeadsUpCap::NotHeadsUp;
    dealer.set_up_table(settings, 0).await;
    for name in ["a", "b"] {
        let player = PlayerId::new(&name.repeat(64)).expect("an id");
        let chips = chips(1_000_000);
        dealer.dealer.deposit(wallet_of(&player), chips, &context()).await.expect("a deposit");
        dealer.change(TableCommand::TakeSeat { seat: None, player, chips }).await.expect("a seat");
    }

    let mut hand = dealer.deal().await;
    let mut seats = Vec::new();
    for action in [Action::BringIn, Action::Complete] {
        let seat = hand.view.legal.seat.expect("a turn");
        hand = dealer.play(act(&hand, seat, action)).await.expect("a legal action");
        seats.push(seat);
    }
    let mut record = dealer.hand_records(1).await.pop().expect("a record");
    dealer.close().await;

    let mut tip = hand.tip;
    let mut rows = Vec::new();
    for (raise, &seat) in (1..=raises).zip(seats.iter().cycle()) {
        record.origin.request_id = format!("raise-{raise}");
        record.events = vec![Event::Raised { seat, to: chips(10 + 10 * raise), all_in: false }];
        let sealed = ChainedRecord::next(&Stream::Hand(hand.id), tip, record.encode());
        tip = sealed.tip();
        rows.push(format!(
            "({}, {}, {}, {})",
            blob_literal(&hand.id.0),
            tip.seq.0,
            blob_literal(&tip.hash.0),
            blob_literal(&sealed.bytes)
        ));
    }
    let sql = format!("INSERT INTO hand_records (hand, seq, hash, bytes) VALUES {}", rows.join(","));
    tamper(db.url().as_ref(), &sql).await;

    let dealer = dealer_with_key_file(db).await;
    let hand = dealer.dealer.hand(hand.id, &Viewer::Public).await.expect("the hand");
    dealer.play(act(&hand, hand.view.legal.seat.expect("a turn"), Action::Fold)).await.expect("a fold");
    dealer.play(TableRequest::Settle { hand: 1 }).await.expect("a settlement");
    dealer.close().await;
    hand.id.to_string()
}

/// Formats `bytes` as an SQLite blob literal.
fn blob_literal(bytes: &[u8]) -> String {
    let digits =
        bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]).filter_map(|digit| char::from_digit(digit.into(), 16));
    format!("x'{}'", digits.collect::<String>())
}

/// Returns the resume token that release 0.2.0 sent with the first part of `line`, and the rest of that release's text.
fn legacy_token_and_rest(first: &pb::ExportHandsResponse, line: &str) -> (String, String) {
    let mut old = line.to_owned();
    for (start, end) in [(r#","lowCards":["#, ']'), (r#","actor":{"#, '}')] {
        let mut chunks = old.split(start);
        let head = chunks.next().into_iter();
        old = head.chain(chunks.map(|chunk| chunk.split_once(end).expect("the end of the field").1)).collect();
    }
    assert!(old.len() < line.len());
    // The token contains the length of the whole line.
    let token = first.resume_token.replace(&format!("{:016x}", line.len()), &format!("{:016x}", old.len()));
    (token, old.split_off(first.text.len()))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn very_long_hand_can_be_exported_shown_and_proved() {
    let db = TestDb::sqlite();
    let id = play_long_hand(&db, RAISES).await;
    let serve = db.serve();

    // This client has the default limit on message size.
    let channel = tonic::transport::Endpoint::new(format!("http://{}", serve.addr())).expect("an address");
    let mut client = HistoryServiceClient::new(channel.connect_lazy());
    let mut export = async |resume_token: &str| {
        let format = ExportFormat::JsonLines.into();
        let resume_token = resume_token.to_owned();
        let request = pb::ExportHandsRequest { format, resume_token, ..pb::ExportHandsRequest::default() };
        let mut stream = client.export_hands(request).await.expect("an export").into_inner();
        let mut parts = Vec::new();
        while let Some(part) = stream.message().with_timeout("a message").await.expect("a part") {
            parts.push(part);
        }
        parts
    };

    // The export sends the hand's single line in several parts.
    let parts = export("").await;
    let text: String = parts.iter().map(|part| part.text.as_str()).collect();
    assert_eq!((text.lines().count(), parts.iter().map(|part| part.hand_count).sum()), (1, 1));
    assert_eq!(i64::try_from(text.matches("ACTION_TYPE_RAISE").count()), Ok(RAISES));

    assert!(export(&parts[1].resume_token).await == parts[2..], "a token continues inside the hand");
    let (token, rest) = legacy_token_and_rest(&parts[0], &text);
    let resumed: String = export(&token).await.into_iter().map(|part| part.text).collect();
    assert!(resumed == rest, "a token of release 0.2.0 continues the text of that release");

    // The same hand does not fit into one response for this client.
    let too_long = client.get_hand_history(pb::GetHandHistoryRequest { hand_id: id.clone(), as_player: String::new() });
    let status = too_long.await.map(drop).expect_err("the client rejects the response");
    assert_error(&status, "OutOfRange");
    assert!(status.message().contains("decoded message length too large"), "{status}");

    // The commands accept the whole hand.
    let shown = run(&["show", &id, "--connect", &serve.addr().to_string()]);
    assert_eq!(i64::try_from(shown.out.matches("raises to").count()), Ok(RAISES), "{}", shown.err);

    let file = format!("{}.json", db.url());
    let key = format!("{}.tlog-key.pub", db.url());
    let written = run(&["evidence", &id, "--connect", &serve.addr().to_string(), "--out", &file]);
    let verified = run(&["verify", &file, "--verifier-key", &key]);
    assert_eq!(verified.code, Some(0), "{}{}{}", written.err, verified.out, verified.err);
}
