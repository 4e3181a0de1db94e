//! Enforces callers' deadlines on the server. Clients enforce them too, but only the server's error includes a
//! machine-readable reason.

use std::time::Duration;

use tonic::codegen::http::HeaderMap;

/// The server ends a call up to this long before its deadline, so that the server's timer fires before the client's.
const MARGIN: Duration = Duration::from_millis(5);

/// Parses the caller's `grpc-timeout` header, which has up to eight digits and a unit.
pub(super) fn parse_timeout(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get("grpc-timeout")?.to_str().ok()?;
    let (number, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let number: u32 = number.parse().ok()?;
    Some(match unit {
        "H" => Duration::from_hours(1) * number,
        "M" => Duration::from_mins(1) * number,
        "S" => Duration::from_secs(1) * number,
        "m" => Duration::from_millis(1) * number,
        "u" => Duration::from_micros(1) * number,
        "n" => Duration::from_nanos(1) * number,
        _ => return None,
    })
}

/// Runs `call` with an optional timeout. Returns `None` if it times out.
pub(super) async fn with_timeout<T>(time: Option<Duration>, call: impl Future<Output = T>) -> Option<T> {
    match time {
        Some(time) => tokio::time::timeout(time.saturating_sub(MARGIN.min(time / 4)), call).await.ok(),
        None => Some(call.await),
    }
}
