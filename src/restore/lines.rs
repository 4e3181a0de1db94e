//! Reads the operator's list. It refuses whatever could be booked differently from how it reads.

use std::io::{self, Read};
use std::path::Path;

use anyhow::{Context, ensure};
use serde_json::value::RawValue;

use super::calls::Call;
use super::frame::{END, FrameLine, Origin};
use super::level::SetLevel;
use crate::dealer::InvalidFields;
use crate::grpc::{JsonMembers, read_json_members};
use crate::os::input;
use crate::text::{describe_lookalike, encoding};

/// Enough for more than a million requests.
const MAX_KIB: usize = 256 * 1024;

/// Several times the longest request, which is a full guest list.
const MAX_LINE_KIB: usize = 64;

const SET_LEVEL: &str = "SetLevel";

/// The fields that only tell the reviewer about the original request.
const NOTES: [&str; 2] = ["by", "time"];

/// A list that is known not to be cut.
#[derive(Default)]
pub(crate) struct List {
    /// What its first line says. A list that was written by hand has none, and two joined lists have two.
    pub(super) origins: Vec<Origin>,
    pub(super) lines: Vec<Line>,
}

pub(super) struct Line {
    /// The line's number in the file, starting at 1.
    pub number: usize,
    pub action: Action,
}

#[derive(Debug, PartialEq)]
pub(super) enum Action {
    Call(Call),
    SetLevel(SetLevel),
}

impl Line {
    pub fn name(&self) -> &'static str {
        match &self.action {
            Action::Call(call) => call.name(),
            Action::SetLevel(_) => SET_LEVEL,
        }
    }

    pub const fn is_seizure(&self) -> bool {
        matches!(self.action, Action::Call(Call::SeizeChips(_)))
    }
}

#[derive(Debug, thiserror::Error)]
enum InvalidLine {
    #[error("it is not valid JSON at column {column}. {advice}")]
    Syntax { column: usize, advice: String },
    #[error("it is longer than {MAX_LINE_KIB} KiB, but each request needs a line of its own")]
    TooLong,
    #[error("it has \"list\", but is not the first or last line that `razz-dealer recover --old` has written")]
    Frame,
    #[error("it must be one JSON object")]
    NotAnObject,
    #[error("it needs one of these as its \"call\", once: {}, {SET_LEVEL}", Call::NAMES.join(", "))]
    Call,
    #[error("the amount {0} must be a whole number in digits only, such as 3000")]
    Amount(String),
    #[error("{0}")]
    Fields(InvalidFields),
    #[error("{SET_LEVEL} takes only \"currency\", \"level\" and \"minutesLeft\", each once, with numbers from 1")]
    Level,
}

/// Reads the whole list from a file, or for `-` from standard input.
pub(crate) fn read_list(path: &Path) -> anyhow::Result<List> {
    let is_stdin = path == Path::new("-");
    let source = if is_stdin { "standard input".to_owned() } else { path.display().to_string() };
    let bytes = if is_stdin { read_stdin() } else { input::read_file_with_limit(path, MAX_KIB) };
    let text = bytes
        .and_then(|bytes| Ok(input::remove_inner_marks(&encoding::decode(&bytes).strict()?)))
        .with_context(|| format!("cannot read the list from {source}"))?;
    // An empty list would end the hold although payments may be missing.
    ensure!(
        !text.is_empty(),
        "nothing was changed: {source} is empty, as after a failed `recover --old`, or in a container that gets no \
         input. If nothing was lost, the list must be one blank line"
    );

    parse_list(&text, &source).context("nothing was changed")
}

fn parse_list(text: &str, source: &str) -> anyhow::Result<List> {
    let mut list = List::default();
    let mut ends = 0;
    let mut lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()).peekable();

    while let Some((number, line)) = lines.next() {
        match parse_line(line) {
            Ok(ParsedLine::Frame(FrameLine::Begin(origin))) => list.origins.push(origin),
            Ok(ParsedLine::Frame(FrameLine::End)) => ends += 1,
            Ok(ParsedLine::Action(action)) => list.lines.push(Line { number, action }),
            // A list is usually cut inside a line, and correcting that line would not help.
            Err(InvalidLine::Syntax { .. }) if lines.peek().is_none() && ends < list.origins.len() => {}
            Err(invalid) => return Err(invalid).with_context(|| format!("line {number} of {source}")),
        }
    }

    ensure!(
        ends >= list.origins.len(),
        "{source} lacks the list's last line, so the list was cut, or `razz-dealer recover --old` could not complete \
         it. Copy or write it again. If you have completed it by hand, add the line {END}"
    );
    ensure!(
        ends == list.origins.len(),
        "{source} lacks the list's first line, so the list was cut. Copy it again, or write it again with \
         `razz-dealer recover --old`"
    );
    Ok(list)
}

fn read_stdin() -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut input = io::stdin().take(MAX_KIB as u64 * 1024);
    input.read_to_end(&mut bytes)?;
    if input.limit() == 0 {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, format!("expected less than {MAX_KIB} KiB")));
    }
    Ok(bytes)
}

#[derive(Debug, PartialEq)]
enum ParsedLine {
    Frame(FrameLine),
    Action(Action),
}

fn parse_line(line: &str) -> Result<ParsedLine, InvalidLine> {
    if line.len() > MAX_LINE_KIB * 1024 {
        return Err(InvalidLine::TooLong);
    }
    let object: &RawValue = serde_json::from_str(line).map_err(|error| explain_syntax(line, &error))?;
    let members = read_json_members(object).ok_or(InvalidLine::NotAnObject)?;

    let has = |wanted: &str| members.iter().any(|(name, _)| name == wanted);
    if has("list") && !has("call") {
        return serde_json::from_str(line).map(ParsedLine::Frame).map_err(|_| InvalidLine::Frame);
    }
    parse_action(members).map(ParsedLine::Action)
}

fn parse_action(mut members: JsonMembers<'_>) -> Result<Action, InvalidLine> {
    members.retain(|(name, _)| !NOTES.contains(&name.as_str()));

    let calls: JsonMembers = members.extract_if(.., |(name, _)| name == "call").collect();
    let [(_, call)] = &calls[..] else { return Err(InvalidLine::Call) };
    let call: String = serde_json::from_str(call.get()).map_err(|_| InvalidLine::Call)?;

    // JSON reads 3.000 as 3, but its author may mean 3000. The API also takes an amount as a string.
    let is_whole = |amount: &RawValue| amount.get().trim_matches('"').bytes().all(|digit| digit.is_ascii_digit());
    if let Some((_, amount)) = members.iter().find(|(name, value)| name == "amount" && !is_whole(value)) {
        return Err(InvalidLine::Amount(amount.get().to_owned()));
    }

    if call == SET_LEVEL {
        return SetLevel::from_json(members).map(Action::SetLevel).map_err(|_| InvalidLine::Level);
    }
    Call::from_json(&call, members).ok_or(InvalidLine::Call)?.map(Action::Call).map_err(InvalidLine::Fields)
}

fn explain_syntax(line: &str, error: &serde_json::Error) -> InvalidLine {
    let value = line.split_once("\"amount\":").map_or("", |(_, value)| value);
    let number = value.split(|letter: char| !letter.is_ascii_digit() && !", ".contains(letter)).next();
    let number = number.unwrap_or_default().trim_matches([',', ' ']);
    if number.contains([',', ' ']) {
        return InvalidLine::Amount(number.to_owned());
    }

    let usual = "Each request needs a line of its own, with double quotes, and without comments or trailing commas";
    InvalidLine::Syntax { column: error.column(), advice: describe_lookalike(line).unwrap_or_else(|| usual.to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pb;

    const BEGIN: &str = r#"{"list":"begin","room":null,"lastRestore":null,"logSize":0}"#;

    fn withdrawal(fields: &str) -> String {
        format!(r#"{{"call": "Withdraw", "playerId": "zoe", "requestId": "out", {fields}}}"#)
    }

    #[test]
    fn line_becomes_the_request_without_its_notes() {
        let request = pb::WithdrawRequest {
            player_id: "zoe".to_owned(),
            amount: 3000,
            request_id: "out".to_owned(),
            ..Default::default()
        };

        for fields in [r#""amount": 3000, "by": "bank", "time": "yesterday""#, r#""amount": "3000""#] {
            let action = parse_line(&withdrawal(fields)).expect("a valid line");

            assert_eq!(action, ParsedLine::Action(Action::Call(Call::Withdraw(request.clone().into()))));
        }
    }

    #[test]
    fn ambiguous_or_invalid_line_is_refused_with_its_cause() {
        let level = |fields: &str| format!(r#"{{"call": "SetLevel", "currency": "cup", {fields}}}"#);
        let cases = [
            (withdrawal(r#""amount": 3.000"#), "3.000 must be a whole number"),
            (withdrawal(r#""amount": "3.000""#), "\"3.000\" must be a whole number"),
            (withdrawal(r#""amount": 1,500, "currency": """#), "1,500 must be a whole number"),
            (withdrawal(r#""amount": 1 500"#), "1 500 must be a whole number"),
            (withdrawal(r#""amount": 3e3"#), "3e3 must be a whole number"),
            (withdrawal(r#""amount": 3000, "amount": 3"#), "amount: expected only one value"),
            (withdrawal(r#""amount": 3, "player_id": "max""#), "player_id: expected only one value"),
            (withdrawal(r#""amount": 3, "curency": "play""#), "curency: expected a known field"),
            (withdrawal(r#""amount": 3, "call": "Deposit""#), "as its \"call\", once"),
            (withdrawal(r#""amount": 3,"#), "trailing commas"),
            (withdrawal("“amount”: 3"), "a typographic quote"),
            (r#"{"call": "ResumePlay", "requestId": "early"}"#.to_owned(), "one of these as its \"call\""),
            (format!("[{}]", withdrawal(r#""amount": 3"#)), "one JSON object"),
            (level(r#""level": 1, "minutesLeft": 0"#), "numbers from 1"),
            (level(r#""level": 1, "minutesLeft": 1, "level": 2"#), "each once"),
            (level(r#""level": 1, "minutes": 10"#), "takes only"),
            (r#"{"list": "ending"}"#.to_owned(), "not the first or last line"),
            (withdrawal(&format!(r#""amount": {}"#, "1".repeat(MAX_LINE_KIB * 1024))), "longer than 64 KiB"),
        ];

        for (line, cause) in cases {
            let error = parse_line(&line).expect_err("an invalid line").to_string();

            assert!(error.contains(cause), "{line}: {error}");
        }
    }

    #[test]
    fn list_that_is_cut_at_any_byte_is_refused() {
        let request = withdrawal(r#""amount": 3"#);
        let whole = format!("{BEGIN}\n{request}\n{request}\n{END}");

        for length in 1..whole.len() {
            assert!(parse_list(&whole[..length], "a file").is_err(), "{length}");
            assert!(parse_list(&whole[length..], "a file").is_err(), "{length}");
        }
    }

    #[test]
    fn first_and_last_line_may_be_anywhere_or_both_absent() {
        let request = withdrawal(r#""amount": 3"#);
        let lists: [&[&str]; 4] =
            [&[&request], &[&request, BEGIN, END], &[BEGIN, END, &request], &[BEGIN, END, BEGIN, &request, END]];

        for lines in lists {
            assert_eq!(parse_list(&lines.join("\n"), "a file").expect("a whole list").lines.len(), 1, "{lines:?}");
        }
    }
}
