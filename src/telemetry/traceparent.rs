//! Parses the caller's trace context from the W3C `traceparent` and `tracestate` headers.

use std::fmt;

use opentelemetry::trace::{SpanContext, SpanId, TraceFlags, TraceId, TraceState};

/// The maximum number of members in `tracestate`.
const MAX_STATE_MEMBERS: usize = 32;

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

    /// Adds the vendors' data from the values of all `tracestate` headers. Invalid data is discarded as a whole.
    pub(crate) fn with_state<'a>(self, headers: impl Iterator<Item = &'a [u8]>) -> Caller {
        let Some(state) = parse_trace_state(headers) else { return self };
        Caller(SpanContext::new(self.0.trace_id(), self.0.span_id(), self.0.trace_flags(), true, state))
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

/// Parses the members of `tracestate`. The SDK checks the characters of each key, and this checks the rest.
fn parse_trace_state<'a>(headers: impl Iterator<Item = &'a [u8]>) -> Option<TraceState> {
    let mut members: Vec<(&str, &str)> = Vec::new();
    for member in headers.flat_map(|header| header.split(|byte| *byte == b',')) {
        let member = str::from_utf8(member).ok()?.trim_matches([' ', '\t']);
        if member.is_empty() {
            continue;
        }

        let (key, value) = member.split_once('=')?;
        let is_printable = value.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
        if key.is_empty() || value.is_empty() || !is_printable || members.len() == MAX_STATE_MEMBERS {
            return None;
        }

        // The leftmost member of a vendor is its newest.
        if members.iter().all(|(earlier, _)| *earlier != key) {
            members.push((key, value));
        }
    }
    TraceState::from_key_value(members).ok()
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
    fn tracestate_is_joined_or_discarded_as_a_whole() {
        let members = |count: usize| (0..count).map(|n| format!("k{n}=v")).collect::<Vec<_>>().join(",");
        // Each case has the headers and the resulting state, which may have at most 32 members.
        let cases: [(&[&str], &str); 10] = [
            (&[], ""),
            (&["a=1 ,\tb@c=2 3", "", ",d=4"], "a=1,b@c=2 3,d=4"),
            (&["a=new,a=old"], "a=new"),
            (&[&members(32), ",,"], &members(32)),
            (&[&members(33)], ""),
            (&["a=1", "B=2"], ""),
            (&["a=1,b"], ""),
            (&["a="], ""),
            (&["a==1"], ""),
            (&["a=é"], ""),
        ];

        for (headers, expected) in cases {
            let caller = Caller::read(&format!("00-{TRACE}-{SPAN}-01")).expect("valid");
            let context = caller.with_state(headers.iter().map(|header| header.as_bytes())).context();
            assert_eq!(
                (context.trace_state().header().as_str(), context.is_sampled()),
                (expected, true),
                "{headers:?}"
            );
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
