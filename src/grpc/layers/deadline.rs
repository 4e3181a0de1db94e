//! The deadlines of callers. The client has a timer too, but it gives no reason.

use std::time::Duration;

use tonic::codegen::http::HeaderMap;

/// How much earlier than its deadline a call ends, at most. The client's timer should not be first.
const MARGIN: Duration = Duration::from_millis(5);

/// The timeout that the caller has set: up to eight digits and a unit.
pub(super) fn time_of(headers: &HeaderMap) -> Option<Duration> {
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

/// Waits for a call that has this much time. `None` if the time is over.
pub(super) async fn within<T>(time: Option<Duration>, call: impl Future<Output = T>) -> Option<T> {
    match time {
        Some(time) => tokio::time::timeout(time.saturating_sub(MARGIN.min(time / 4)), call).await.ok(),
        None => Some(call.await),
    }
}
