//! Tests that an action continues its caller's trace, and that all telemetry is flushed before the process exits.

use opentelemetry_proto::tonic::trace::v1::Span;
use opentelemetry_proto::tonic::trace::v1::span::SpanKind;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::record::HandRecord;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use support::collector::{Collector, attribute_text, value_text};
use support::command::ServeProcess;
use support::six_max::{Request, SixMaxTable, decode_view};

use super::{play_out, seat_and_deal, serve_with_collector};

const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";
const SPAN: &str = "b7ad6b7169203331";

/// The documented metrics and their units.
const METRICS: [(&str, &str); 23] = [
    ("rpc.server.call.duration", "s"),
    ("razz.refusals", "{refusal}"),
    ("razz.commit.batch.size", "{command}"),
    ("razz.commit.duration", "s"),
    ("razz.commit.conflicts", "{conflict}"),
    ("razz.hands.finished", "{hand}"),
    ("razz.hands.open", "{hand}"),
    ("razz.clocks.expired", "{clock}"),
    ("razz.chips.in_play", "{chip}"),
    ("razz.cache.size", "By"),
    ("razz.cache.tables", "{table}"),
    ("razz.stderr.dropped_lines", "{line}"),
    ("razz.rake", "{chip}"),
    ("razz.cash.rake", "{chip}"),
    ("razz.cash.in_play", "{chip}"),
    ("razz.play.stopped", "{stop}"),
    ("razz.lease.lapsed", "{lapse}"),
    ("razz.players.seated", "{player}"),
    ("razz.streams.open", "{stream}"),
    ("razz.room.held", "{hold}"),
    ("razz.ready", "{dealer}"),
    ("razz.settlements.failed", "{settlement}"),
    ("razz.connections.closed", "{connection}"),
];

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

/// Sends the first legal action other than a fold, with the given `traceparent` header.
async fn act_with_trace(client: &mut Client, table: &mut SixMaxTable, traceparent: &str) {
    let hand = table.get_hand(client, "").await.expect("a hand");
    let offers = decode_view(&hand).legal;
    let action = offers.offers().map(|offer| offer.action).find(|one| *one != Action::Fold).expect("one");
    let Request::Act(act) = table.act(&hand, action, "") else { panic!("an act") };
    let mut request = tonic::Request::new(act);
    request.metadata_mut().insert("traceparent", traceparent.parse().expect("a value"));
    for state in ["ours=1", "theirs=2"] {
        request.metadata_mut().append("tracestate", state.parse().expect("a value"));
    }
    client.dealer.act(request).await.expect("acted");
}

fn single_span<'a>(spans: &'a [Span], name: &str) -> &'a Span {
    let mut found = spans.iter().filter(|span| span.name == name);
    let span = found.next().unwrap_or_else(|| panic!("no span {name} in {spans:#?}"));
    assert!(found.next().is_none(), "more than one span {name}: {spans:#?}");
    span
}

#[tokio::test(flavor = "multi_thread")]
async fn traces_metrics_and_logs_of_an_action_are_flushed_on_shutdown() {
    let (received, collector) = Collector::start().await;
    let folder = tempfile::tempdir().expect("a folder");
    let mut command = serve_with_collector(&folder.path().join("x.db"), collector);
    // Use long export delays, so that nothing is sent until the process shuts down.
    command.env("OTEL_BSP_SCHEDULE_DELAY", "600000").env("OTEL_BLRP_SCHEDULE_DELAY", "600000");
    command.env("OTEL_TRACES_SAMPLER", "parentbased_always_off");
    let serve = ServeProcess::spawn(command);
    let mut client = serve.client().await;
    let mut table = seat_and_deal(&mut client, 500).await;

    // The last field of `traceparent` says that only the first action is sampled.
    act_with_trace(&mut client, &mut table, &format!("00-{TRACE}-{SPAN}-01")).await;
    act_with_trace(&mut client, &mut table, &format!("00-{}-{SPAN}-00", "1".repeat(32))).await;
    play_out(&mut client, &mut table).await;
    assert!(received.spans().is_empty() && received.log_records().is_empty(), "the test would prove nothing");
    assert_eq!(serve.terminate(), Some(0));

    let spans = received.spans();
    assert!(spans.iter().all(|span| hex(&span.trace_id) == TRACE), "nobody else wanted a trace: {spans:#?}");
    let call = single_span(&spans, "razz.dealer.v1.DealerService/Act");
    assert_eq!((hex(&call.parent_span_id).as_str(), call.kind()), (SPAN, SpanKind::Server));
    let named = |name| attribute_text(&call.attributes, name);
    assert_eq!((named("razz.table"), named("razz.hand")), (table.id.clone(), "1".to_owned()));
    assert_eq!((named("razz.action"), named("razz.outcome")), ("bring_in".to_owned(), "OK".to_owned()));
    assert_eq!(named("razz.expected_seq"), "1");
    assert!(["razz.hand_id", "razz.player", "razz.request_id"].iter().all(|name| !named(name).is_empty()), "{call:#?}");
    assert_eq!((named("rpc.system.name"), named("rpc.response.status_code")), ("grpc".to_owned(), "OK".to_owned()));
    assert_eq!((named("rpc.status_code"), named("server.address")), ("OK".to_owned(), "127.0.0.1".to_owned()));
    assert!(spans.iter().all(|span| span.trace_state == "ours=1,theirs=2"), "{spans:#?}");

    let decide = single_span(&spans, "decide");
    let commit = single_span(&spans, "commit");
    let batch = single_span(&spans, "commit batch");
    assert_eq!((&decide.parent_span_id, &commit.parent_span_id), (&call.span_id, &call.span_id));
    assert!(commit.links.iter().any(|link| link.span_id == batch.span_id), "{commit:#?}");
    assert_eq!(attribute_text(&batch.attributes, "razz.commit.batch.size"), "1");
    assert!(decide.end_time_unix_nano <= commit.start_time_unix_nano, "one after the other");
    assert!(commit.end_time_unix_nano <= call.end_time_unix_nano, "{commit:#?} {call:#?}");
    assert_eq!(spans.len(), 4);

    let metrics = received.last_metrics();
    let mut found: Vec<(&str, &str)> = metrics.iter().map(|one| (one.name.as_str(), one.unit.as_str())).collect();
    let mut expected = METRICS.to_vec();
    found.sort_unstable();
    expected.sort_unstable();
    assert_eq!(found, expected);

    let lines = received.log_records();
    let ended = lines.iter().find(|line| value_text(line.body.as_ref()) == "hand settled").expect("a hand has ended");
    let named = |name| attribute_text(&ended.attributes, name);
    assert_eq!((named("table"), named("hand"), named("players")), (table.id.clone(), "1".into(), "6".into()));
    assert!(ended.trace_id.len() == 16, "a line belongs to its call, recorded or not: {ended:#?}");
    assert!(
        lines.iter().any(|line| value_text(line.body.as_ref()) == "stopped"),
        "the last line comes too: {lines:#?}"
    );
}

/// An invalid trace context does not make a call fail, and is not recorded.
#[tokio::test(flavor = "multi_thread")]
async fn only_valid_trace_context_is_recorded() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("x.db");
    let serve = ServeProcess::start(&path);
    let mut client = serve.client().await;
    let mut table = seat_and_deal(&mut client, 500).await;
    let good = format!("00-{TRACE}-{SPAN}-01");
    // These are malformed, have a trace ID of zeros, are in upper case, and are too long.
    let bad = ["x".repeat(55), format!("00-{}-{SPAN}-01", "0".repeat(32)), good.to_uppercase(), format!("{good}-")];

    for given in bad.iter().chain([&good]) {
        act_with_trace(&mut client, &mut table, given).await;
    }
    assert_eq!(serve.terminate(), Some(0));

    let store = SqliteStore::open(&path).await.expect("a store");
    let hand = store.hand_id(table.table_id(), 1).await.expect("an answer").expect("the hand");
    let records = store.hand(hand).await.expect("the hand").records;
    let traces = records.iter().map(|sealed| HandRecord::decode(&sealed.bytes).expect("a record").origin.trace);
    assert_eq!(traces.filter(|trace| !trace.is_empty()).collect::<Vec<_>>(), [good]);
    store.close().await;
}
