//! Tests that invalid JSON calls get a clear error, never HTTP status 200, and move no chips.

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use http_body_util::StreamBody;
use hyper::Request;
use hyper::body::{Bytes, Frame};
use prost::Message;
use razz_dealer::pb;
use support::command::free_address;
use support::http2::grpc_frame;
use support::requests::{TABLE, create, fresh_id, settings};
use support::wait::WithTimeout;
use tonic::Status;
use tonic::body::Body;

use super::{DEPOSIT, HttpClient, JSON, assert_no_wallets, deposit_request, start_server};
use crate::telemetry::prometheus::{http_request, metric_value};

const VALID_BODY: &str = r#"{"playerId": "ann", "amount": 5, "requestId": "a"}"#;
const PAGE_ORIGIN: &str = "https://poker.example";

/// Returns a body without a declared length that sends `chunk` the given number of times and then stalls.
fn stalled_body(chunk: &'static [u8], times: usize) -> Body {
    let frames = stream::repeat_with(move || Ok::<_, Status>(Frame::data(Bytes::from_static(chunk))));
    Body::new(StreamBody::new(frames.take(times).chain(stream::pending())))
}

#[tokio::test]
async fn error_for_invalid_json_includes_field_and_expected_value() {
    let (_folder, serve) = start_server(&["--http-json"]);
    let http = HttpClient::new(serve.addr(), false);

    // The body is not one JSON object.
    let nested = "[".repeat(10_000) + &"]".repeat(10_000);
    for body in ["", "{", "null", "[]", "\"x\"", "a=1", &nested, &nested[..10_000], &VALID_BODY.repeat(2)] {
        http.post(DEPOSIT, &[JSON], body.to_owned()).await.assert_error(400, "expected a JSON object");
    }
    http.post(DEPOSIT, &[JSON], &b"{\"playerId\": \"\xe9\"}"[..]).await.assert_error(400, "UTF-8");

    // The amount is not a whole number of 64 bits.
    let amounts = r#"1.5 "1.5" 15e-1 1e-400 1.00000000000000000001 9007199254740993.0 1e19 1e999 "" true {} [5]"#;
    for amount in amounts.split(' ').chain([r#""1,500""#, "9223372036854775808", &nested]) {
        http.post(DEPOSIT, &[JSON], VALID_BODY.replace('5', amount))
            .await
            .assert_error(400, "amount: expected a whole number below 2^63, without separators");
    }

    let update = "TableService/UpdateTable";
    let hex_cut = format!(r#""cut": "{}""#, "0f".repeat(32));
    let long_name = format!("\"{}\": 1", "x".repeat(60_000));
    // Each case has a method, the fields of its request, and a part of the error.
    for (method, fields, message) in [
        (DEPOSIT, r#""amount": 1, "amount": 2"#, "amount: expected only one value"),
        (DEPOSIT, r#""amount": null, "\u0061mount": 2"#, "duplicate"),
        (DEPOSIT, r#""playerId": "ann", "player_id": "bob""#, "duplicate"),
        (DEPOSIT, r#""playerId": 7"#, "player_id: expected a string"),
        (DEPOSIT, r#""\u001b[2J": null"#, r"\u{1b}[2J: expected a known field, but this is an unknown field"),
        (DEPOSIT, &long_name, "unknown field"),
        ("DealerService/GetHand", r#""asplayer": "ann""#, "asPlayer"),
        ("DealerService/Act", r#""action": "fold""#, "one of ACTION_TYPE_FOLD"),
        (update, r#""settings": {"guest": ["ann"]}"#, "settings.guest: expected a known field"),
        (update, r#""settings": {"guests": {"playerIds": "ann"}}"#, "player_ids: expected an array"),
        (update, r#""settings": {"guests": {"playerIds": [null]}}"#, "player_ids: expected an array"),
        (update, r#""settings": {"stakes": {"ante": 1, "ante": 2}}"#, "settings.stakes.ante: expected only one"),
        (update, r#""settings": {"stakes": 5}"#, "settings.stakes: expected an object"),
        (update, r#""settings": {"dealAfter": "3é"}"#, "\"30s\""),
        (update, r#""settings": {"tournament": {"startTime": "2026-01-0é"}}"#, "RFC 3339"),
        (update, r#""settings": {"tournament": {"levels": [{}, {"x": 1}]}}"#, "levels[1].x: "),
        (update, r#""updateMask": ["rake"]"#, "one string with commas"),
        (update, r#""settings": {"rules": []}"#, "settings.rules: expected an object; an empty object is {}"),
        (update, "'tableId': 'x'", "double quotes"),
        (update, r#""settings": {"guests": ["ann"]}"#, "Its fields are: playerIds"),
        ("FairnessService/Cut", &hex_cut, "cut: expected a string in base64, not in hex"),
        ("TableService/CreateTable", r#""settings": {"rules": {}}"#, "knows: RULES_PRESET_FULL_TILT, "),
    ] {
        http.post(method, &[JSON], format!("{{{fields}}}")).await.assert_error(400, message);
    }

    assert_no_wallets(&serve).await;
}

#[tokio::test]
async fn advice_in_an_error_works_as_json() {
    let (_folder, serve) = start_server(&["--http-json"]);
    serve.client().await.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    let http = HttpClient::new(serve.addr(), false);
    let update = async |mask: &str, settings: &str| {
        let fields = format!(r#""tableId": "{TABLE}", "requestId": "{}", "updateMask": {mask}"#, fresh_id());
        http.post("TableService/UpdateTable", &[JSON], format!(r#"{{{fields}, "settings": {settings}}}"#)).await
    };

    let rules = r#"{"rules": {"maxRaises": 5}}"#;
    update(r#""settings.rules.maxRaises""#, rules).await.assert_error(400, r#"expected "rules.max_raises"; "#);
    for mask in [r#""rules.max_raises""#, r#""rules.maxRaises""#, r#""displayName, rules.max_raises""#] {
        let response = update(mask, rules).await;
        assert_eq!(response.json()["table"]["settings"]["rules"]["maxRaises"], 5, "{response:?}");
    }

    update(r#""rake""#, "{}").await.assert_error(400, r#"{"none": true}"#);
    assert_eq!(update(r#""rake""#, r#"{"rake": {"none": true}}"#).await.status, 200);
}

#[tokio::test]
async fn request_rejected_for_its_headers_is_counted() {
    let metrics = free_address();
    let (_folder, serve) = start_server(&["--http-json", "--metrics-listen", &metrics.to_string()]);
    let http = HttpClient::new(serve.addr(), false);

    // Each case has the headers, the status under which the request is counted, and that status's count so far.
    for (headers, status, count) in [
        (&[("content-type", "text/plain")][..], "UNIMPLEMENTED", 1),
        (&[("content-type", "application/grpc")], "UNIMPLEMENTED", 2),
        (&[JSON, ("content-encoding", "br")], "UNIMPLEMENTED", 3),
        (&[JSON, ("connect-timeout-ms", "5s")], "INVALID_ARGUMENT", 1),
        (&[JSON, ("origin", PAGE_ORIGIN)], "PERMISSION_DENIED", 1),
    ] {
        http.post(DEPOSIT, headers, VALID_BODY).await;

        let (_, text) = http_request(metrics, "GET /metrics").await;
        let labels = [("rpc_method", "razz.dealer.v1.WalletService/Deposit"), ("rpc_response_status_code", status)];
        assert_eq!(metric_value(&text, "rpc_server_call_duration_seconds_count", &labels), Some(count), "{headers:?}");
    }

    let (_, text) = http_request(metrics, "GET /metrics").await;
    assert_eq!(metric_value(&text, "razz_refusals_total", &[("reason", "NOT_ALLOWED")]), Some(1), "{text}");
}

#[tokio::test]
async fn invalid_http_headers_and_paths_are_rejected() {
    let (_folder, serve) = start_server(&["--http-json"]);

    for http in HttpClient::both_versions(serve.addr()) {
        for (method, headers, status, message) in [
            (DEPOSIT, &[("content-type", "application/x-www-form-urlencoded")][..], 415, "curl --json"),
            (DEPOSIT, &[("content-type", "application/proto")], 400, "decode"),
            (DEPOSIT, &[JSON, ("content-encoding", "br")], 501, "expected gzip"),
            (DEPOSIT, &[JSON, ("connect-timeout-ms", "5s")], 400, "milliseconds"),
            (DEPOSIT, &[JSON, ("connect-protocol-version", "2")], 400, "expected 1"),
            ("WalletService/Deposit?currency=play", &[JSON], 400, "not in the URL"),
            ("WalletService/deposit", &[JSON], 501, "no such method"),
            ("grpc.health.v1.Health/Other", &[JSON], 501, "no such method"),
            ("WatchService/WatchTable", &[("content-type", "application/proto")], 415, "server-sent events"),
            (DEPOSIT, &[("content-type", "application/connect+json")], 415, "not a stream"),
        ] {
            http.post(method, headers, VALID_BODY).await.assert_error(status, message);
        }

        for verb in ["GET", "PUT", "OPTIONS"] {
            http.send(verb, DEPOSIT, &[JSON], Body::empty()).await.assert_error(405, "POST");
        }
    }

    assert_no_wallets(&serve).await;
}

#[tokio::test]
async fn oversized_or_stalled_body_is_rejected() {
    let (_folder, serve) = start_server(&["--http-json"]);
    let cases = [false, true]
        .into_iter()
        .flat_map(|is_http2| [DEPOSIT, "TableService/ListTables"].map(|path| (is_http2, path)));

    join_all(cases.map(async |(is_http2, method)| {
        let http = HttpClient::new(serve.addr(), is_http2);
        for (headers, body, status, message) in [
            (&[JSON, ("content-length", "100000000")][..], stalled_body(b"{", 1), 400, "longer than 65536 bytes"),
            (&[JSON], stalled_body(&[b' '; 1000], 66), 400, "longer than 65536 bytes"),
            (&[JSON, ("connect-timeout-ms", "50")], stalled_body(VALID_BODY.as_bytes(), 1), 504, "deadline"),
            (&[JSON], stalled_body(VALID_BODY.as_bytes(), 1), 504, "did not arrive within 10 seconds"),
        ] {
            http.send("POST", method, headers, body).await.assert_error(status, message);
        }
    }))
    .await;

    assert_no_wallets(&serve).await;
}

/// A truncated deposit may still be a valid message, but the missing bytes could have specified its currency.
#[tokio::test]
async fn partial_body_of_cancelled_deposit_is_not_booked() {
    let (_folder, serve) = start_server(&["--http-json"]);
    let socket = tokio::net::TcpStream::connect(serve.addr()).await.expect("connected");
    let (calls, connection) = h2::client::handshake(socket).await.expect("HTTP/2");
    tokio::spawn(connection);
    let begin = async |is_complete| {
        let request = Request::post(format!("http://localhost/razz.dealer.v1.{DEPOSIT}"));
        let request = request.header("content-type", "application/proto").body(()).expect("a request");
        calls.clone().ready().await.expect("ready").send_request(request, is_complete).expect("sent")
    };
    // The response to an empty deposit shows that the server has read everything that was sent before it.
    let round_trip = async || {
        let (response, _body) = begin(true).await;
        assert_eq!(response.with_timeout("a response").await.expect("a response").status(), 400);
    };

    for reason in [h2::Reason::NO_ERROR, h2::Reason::CANCEL] {
        let (_response, mut body) = begin(false).await;
        body.send_data(deposit_request().encode_to_vec().into(), false).expect("sent");
        round_trip().await;
        body.send_reset(reason);
        round_trip().await;
    }

    assert_no_wallets(&serve).await;
}

#[tokio::test]
async fn cross_origin_deposit_is_rejected_in_every_mode() {
    for options in [
        &[][..],
        &["--http-json"],
        &["--grpc-web-origin", PAGE_ORIGIN],
        &["--http-json", "--grpc-web-origin", PAGE_ORIGIN],
    ] {
        let (_folder, serve) = start_server(options);
        let status = if options.is_empty() { 415 } else { 403 };
        let advice = "--grpc-web-origin";

        for http in HttpClient::both_versions(serve.addr()) {
            // A browser sends these content types without a preflight request.
            for kind in ["", "text/plain", "multipart/form-data", "application/grpc;, text/plain"] {
                let headers = [("origin", "https://thief.example"), ("content-type", kind)];
                let headers = if kind.is_empty() { &headers[..1] } else { &headers[..] };
                for body in [grpc_frame(&deposit_request()), VALID_BODY.into()] {
                    http.post(DEPOSIT, headers, body.clone()).await.assert_error(status, advice);
                    // The request must also fail without its `Origin` header, which a proxy may drop.
                    http.post(DEPOSIT, &headers[1..], body).await.assert_error(415, "json");
                }
            }

            // After DNS rebinding, the origin is the dealer's own host.
            for origin in ["null", &format!("http://{}", serve.addr())] {
                http.post(DEPOSIT, &[JSON, ("origin", origin)], VALID_BODY).await.assert_error(status, advice);
                http.send("OPTIONS", DEPOSIT, &[("origin", origin)], Body::empty()).await.assert_error(status, advice);
            }

            // As a control, the allowed origin gets as far as the validation of its request, if JSON is enabled.
            if !options.contains(&"--http-json") {
                http.post(DEPOSIT, &[JSON], VALID_BODY).await.assert_error(415, "--http-json");
            } else if options.contains(&PAGE_ORIGIN) {
                let reply = http.post(DEPOSIT, &[JSON, ("origin", PAGE_ORIGIN)], "{}").await;
                reply.assert_error(400, "player_id");
                assert_eq!(reply.headers["access-control-allow-origin"], PAGE_ORIGIN);
                assert!(reply.headers["access-control-expose-headers"].as_bytes().ends_with(b"razz-reason"));
            }
        }

        let headers = [("origin", "null"), ("content-type", "application/grpc")];
        HttpClient::new(serve.addr(), false)
            .post(DEPOSIT, &headers, grpc_frame(&deposit_request()))
            .await
            .assert_error(status, advice);
        assert_no_wallets(&serve).await;
    }
}
