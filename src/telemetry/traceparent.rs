//! Parses the caller's trace context from the W3C `traceparent` header.

use std::fmt;

use opentelemetry::trace::{SpanContext, SpanId, TraceFlags, TraceId, TraceState};

/// The caller's span, which is the parent of the call's span.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caller(SpanContext);

impl Caller {
    /// Parses a `traceparent` header, or returns `None` if it is invalid. The format is `00-TRACE-SPAN-FLAGS` in lower
    /// case, and neither ID may be zero. Later versions may append more fields.
    pub fn read(text: &str) -> Option<Caller> {
        let (head, rest) = text.split_at_checked(55)?;
        let mut parts = head.split('-');
        let version = parse_hex(parts.next()?, 2)?;
        let trace = parse_hex(parts.next()?, 32)?;
        let span = parse_hex(parts.next()?, 16)?;
        let flags = parse_hex(parts.next()?, 2)?;
        let allows_suffix = version > 0 && rest.starts_with('-');
        if version == 0xff || parts.next().is_some() || !(rest.is_empty() || allows_suffix) {
            return None;
        }
        let trace = TraceId::from(trace);
        let span = SpanId::from(u64::try_from(span).ok()?);
        // Keep only `SAMPLED`, the one flag that all versions define.
        let flags = TraceFlags::new(u8::try_from(flags).ok()?) & TraceFlags::SAMPLED;
        let context = SpanContext::new(trace, span, flags, true, TraceState::NONE);
        context.is_valid().then_some(Caller(context))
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

/// Parses `text` as exactly `digits` lower-case hexadecimal digits.
fn parse_hex(text: &str, digits: usize) -> Option<u128> {
    let fits = text.len() == digits && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    if fits { u128::from_str_radix(text, 16).ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::Caller;

    const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";
    const SPAN: &str = "b7ad6b7169203331";

    #[test]
    fn traceparent_parsing_accepts_only_valid_headers() {
        let good = [
            (format!("00-{TRACE}-{SPAN}-01"), "01"),
            (format!("00-{TRACE}-{SPAN}-00"), "00"),
            (format!("00-{TRACE}-{SPAN}-ff"), "01"),
            (format!("cc-{TRACE}-{SPAN}-01"), "01"),
            (format!("cc-{TRACE}-{SPAN}-01-more"), "01"),
        ];
        for (text, flags) in good {
            let formatted = Caller::read(&text).unwrap_or_else(|| panic!("{text} should be valid")).to_string();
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
            assert_eq!(Caller::read(&text), None, "{text:?}");
        }
    }
}
