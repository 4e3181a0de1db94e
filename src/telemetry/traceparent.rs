//! Parses the caller's trace context from the W3C `traceparent` and `tracestate` headers.

use std::collections::HashMap;
use std::fmt;

use opentelemetry::Context;
use opentelemetry::propagation::TextMapPropagator;
use opentelemetry::trace::{SpanContext, TraceContextExt, TraceId};
use opentelemetry_sdk::propagation::TraceContextPropagator;

/// The longest `tracestate` that is kept, because every span of the call repeats it. The standard requires this much.
const MAX_STATE_BYTES: usize = 512;

/// The caller's span, which is the parent of the call's span.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caller(SpanContext);

impl Caller {
    /// Parses the headers `traceparent` and `tracestate`, or returns `None` if the first is invalid.
    pub fn read(parent: &str, state: &str) -> Option<Caller> {
        let state = if state.len() <= MAX_STATE_BYTES { state } else { "" };
        let headers = [("traceparent", parent), ("tracestate", state)];
        let headers = HashMap::from(headers.map(|(name, value)| (name.to_owned(), value.to_owned())));

        let context = TraceContextPropagator::new().extract_with_context(&Context::new(), &headers);
        let caller = Some(context.span().span_context().clone()).filter(SpanContext::is_valid).map(Caller)?;

        // The SDK also accepts short IDs and stray characters, but records must store only what the caller has sent.
        let has_valid_length = parent.len() == 55 || (!parent.starts_with("00") && parent.get(55..56) == Some("-"));
        (has_valid_length && parent.get(2..53) == caller.to_string().get(2..53)).then_some(caller)
    }

    pub(super) fn trace_id(&self) -> TraceId {
        self.0.trace_id()
    }

    pub(super) fn context(&self) -> SpanContext {
        self.0.clone()
    }
}

impl fmt::Display for Caller {
    /// Formats the span as a version 00 `traceparent`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "00-{}-{}-{:02x}", self.0.trace_id(), self.0.span_id(), self.0.trace_flags())
    }
}

#[cfg(test)]
mod tests {
    use super::Caller;

    const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";
    const SPAN: &str = "b7ad6b7169203331";

    #[test]
    fn tracestate_is_kept_or_discarded_as_a_whole() {
        let long = |bytes: usize| format!("a={0},b={0},c={1}", "x".repeat(200), "x".repeat(bytes - 408));
        // Each case has the header, and whether it is kept.
        for (state, is_kept) in [("a=1,b@c=2 3", true), (&long(512), true), (&long(513), false), ("a=1,B=2", false)] {
            let context = Caller::read(&format!("00-{TRACE}-{SPAN}-01"), state).expect("valid").context();
            assert_eq!(context.trace_state().header(), if is_kept { state } else { "" });
        }
    }

    #[test]
    fn traceparent_parsing_accepts_only_valid_headers() {
        // Each header is followed by the flags that are kept: only the bit for sampling.
        let good = [
            (format!("00-{TRACE}-{SPAN}-01"), "01"),
            (format!("00-{TRACE}-{SPAN}-00"), "00"),
            (format!("00-{TRACE}-{SPAN}-ff"), "01"),
            (format!("cc-{TRACE}-{SPAN}-01"), "01"),
            (format!("cc-{TRACE}-{SPAN}-01-more"), "01"),
        ];
        for (text, flags) in good {
            let formatted = Caller::read(&text, "").unwrap_or_else(|| panic!("{text} should be valid")).to_string();
            assert_eq!(formatted, format!("00-{TRACE}-{SPAN}-{flags}"));
        }

        let zeros = |digits: usize| "0".repeat(digits);
        let bad = [
            String::new(),
            "x".repeat(55),
            "é".repeat(28),
            format!("00-{TRACE}-{SPAN}-1"),
            format!("00-{TRACE}-{SPAN}-01 "),
            format!("00-{TRACE}-{SPAN}-01-more"),
            format!("cc-{TRACE}-{SPAN}-01.more"),
            format!("ff-{TRACE}-{SPAN}-01"),
            format!("0-{TRACE}-{SPAN}-010"),
            format!("00-{}-{SPAN}-01", TRACE.to_uppercase()),
            format!("00-{}-{SPAN}-01", zeros(32)),
            format!("00-{TRACE}-{}-01", zeros(16)),
            format!("00-{TRACE}-{SPAN}-0g"),
            format!("00-+{}-{SPAN}-01", &TRACE[1..]),
            format!("00_{TRACE}_{SPAN}_01"),
            format!("00-{SPAN}-{TRACE}-01"),
            format!("00-{}-{SPAN}--01", &TRACE[1..]),
        ];
        for text in bad {
            assert_eq!(Caller::read(&text, ""), None, "{text:?}");
        }
    }
}
