//! Recognises the connections of reverse proxies, on which a GOAWAY can lose calls.
//!
//! Caddy and Traefik use Go's HTTP/2 client. If a GOAWAY arrives after it has chosen a connection for a call, but
//! before it has sent the call, it can answer 502. In a burst, many calls are at that point.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hyper::HeaderMap;
use hyper::header::{FORWARDED, HeaderName, VIA};
use tokio::time::sleep;

/// Anybody can send these headers, so they must never raise a limit on memory or calls.
static PROXY_HEADERS: [HeaderName; 3] = [HeaderName::from_static("x-forwarded-for"), FORWARDED, VIA];
/// A burst is over if no call arrives for this long.
const PAUSE: Duration = Duration::from_millis(50);
/// How many times `PAUSE` a GOAWAY may wait for the end of a burst.
const MAX_WAITS: u32 = 20;

/// Counts the calls that a proxy has forwarded on one connection.
#[derive(Debug, Default)]
pub(super) struct ForwardedCalls(AtomicU64);

impl ForwardedCalls {
    pub fn record_call(&self, headers: &HeaderMap) {
        if PROXY_HEADERS.iter().any(|name| headers.contains_key(name)) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    pub fn is_proxy(&self) -> bool {
        self.0.load(Ordering::Relaxed) > 0
    }

    /// Waits for a good moment to send a GOAWAY. Returns at once if the client is not a proxy.
    pub async fn wait_for_pause(&self) {
        let mut seen = 0;
        for _ in 0..MAX_WAITS {
            let count = self.0.load(Ordering::Relaxed);
            if count == seen {
                return;
            }
            seen = count;
            sleep(PAUSE).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;
    use crate::world::Stopwatch;

    #[tokio::test(start_paused = true)]
    async fn goaway_waits_up_to_a_second_for_the_burst_of_a_proxy() {
        // Calls arrive every 9 ms. The wait ends after the first period of 50 ms without a call, which for ten calls
        // is the third. A client without a proxy's header is not waited for.
        for (header, calls, expected_ms) in [("user-agent", 10, 0), ("x-forwarded-for", 10, 150), ("via", 500, 1_000)] {
            let headers = HeaderMap::from_iter([(HeaderName::from_static(header), HeaderValue::from_static("a"))]);
            let forwarded = ForwardedCalls::default();
            let burst = async {
                for _ in 0..calls {
                    forwarded.record_call(&headers);
                    sleep(Duration::from_millis(9)).await;
                }
            };
            let wait = async {
                let waited = Stopwatch::start();
                forwarded.wait_for_pause().await;
                waited.elapsed().as_millis()
            };

            assert_eq!(tokio::join!(burst, wait).1, expected_ms, "{header}");
        }
    }
}
