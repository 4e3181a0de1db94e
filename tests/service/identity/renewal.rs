//! Tests the metrics and the warning about service tokens that expire soon.

use serde_json::json;
use support::command::free_address;

use super::auth_server::{now_micros, signing_key};
use super::tokens::token_with_claims;
use crate::json::{HttpClient, JSON, start_server};
use crate::telemetry::prometheus::{http_request, metric_value};

const HOUR: i64 = 3600;
const DAY: i64 = 24 * HOUR;
const INFO: &str = "ServerService/GetServerInfo";

#[tokio::test]
async fn only_long_lived_service_tokens_raise_the_metrics_and_the_warning() {
    let keys = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&keys, json!({ "keys": [signing_key(1).public()] }).to_string()).expect("written");
    let metrics = free_address();
    let keys = keys.path().to_str().expect("a path");
    let (_folder, serve) =
        start_server(&["--http-json", "--token-keys", keys, "--metrics-listen", &metrics.to_string()]);
    let http = HttpClient::new(serve.addr(), false);
    let now = now_micros() / 1_000_000;

    // Each row has a token's name, role, age and time left, and then the expected metrics for that role.
    for (name, role, age, left, expected) in [
        ("ann", "player", 29 * DAY, HOUR, None),
        ("job", "cashier", 22 * HOUR, HOUR, None),
        ("lobby", "platform", 28 * DAY, 2 * DAY, Some((now + 2 * DAY, 1))),
        ("board", "auditor", 31 * DAY, -DAY, Some((now - DAY, 1))),
        ("lobby", "platform", 0, 30 * DAY, Some((now + 30 * DAY, 0))),
    ] {
        let token = token_with_claims(&json!({ "sub": name, "roles": [role], "iat": now - age, "exp": now + left }));
        let response = http.post(INFO, &[JSON, ("authorization", &format!("Bearer {token}"))], "{}").await;
        assert_eq!(response.status, if left > 0 { 200 } else { 401 });

        let (_, text) = http_request(metrics, "GET /metrics").await;
        let read = |metric| metric_value(&text, metric, &[("role", role)]);
        assert_eq!(read("razz_credential_expiry_seconds").zip(read("razz_credentials_expiring")), expected, "{text}");
    }

    serve.wait_for_log("token has expired");
    let log = serve.log();
    let warnings: Vec<_> = log.lines().filter(|line| line.contains("issue a new one")).collect();
    let [soon, expired] = warnings[..] else { panic!("{warnings:?}") };
    assert!(soon.contains("token expires soon") && soon.contains(r#""caller":"lobby""#), "{soon}");
    assert!(expired.contains(r#""caller":"board""#), "{expired}");
}
