//! Reads the hands of a file in sequence. The file's content determines whether it holds one hand or several.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{DefaultHasher, Hasher};
use std::io::Read;
use std::path::Path;

use toml_edit::{Document, Item, Key, Table, TableLike, Value};

use super::error::LineIndex;
use super::fields::Fields;
use super::parts::{Part, Parts};
use super::{LineResult, ParsedHand, Problem, read_hand};
use crate::text::describe_lookalike;

/// The `variant` codes of the other games in the PHH specification. A code that is not listed here may be a misspelling
/// of `FR` (Razz).
const OTHER_GAMES: [&str; 10] = ["FT", "NT", "NS", "PO", "FO/8", "F7S", "F7S/8", "N2L1D", "F2L3D", "FB"];
/// Phrases that identify a hand history from a poker site.
const POKER_SITE_PHRASES: [&str; 7] = ["PokerStars", "Hand #", "Game #", "Hand History", "\nSeat ", "*** ", "<game"];
const EXPECTED_FORMAT: &str = "PHH (Poker Hand History): replay reads PHH only, as from `export --format phh`";

/// The result of parsing one entry of a file.
pub enum ParsedEntry {
    /// A hand of Razz.
    Razz(Box<ParsedHand>),
    /// A hand of another game, with the line number and value of its `variant` field.
    OtherGame(usize, &'static str),
    /// An error, with its line number.
    Error(usize, Problem),
}

impl ParsedEntry {
    fn from_table(lines: &LineIndex<'_>, table: &Table, line: usize) -> ParsedEntry {
        let fields = Fields::new(lines, table, line);
        if let Ok(Some(variant)) = fields.find_field("variant")
            && let Some(code) = OTHER_GAMES.into_iter().find(|code| variant.value.as_str() == Some(code))
        {
            return ParsedEntry::OtherGame(variant.line, code);
        }
        read_hand(&fields).map_or_else(ParsedEntry::from_error, |hand| ParsedEntry::Razz(Box::new(hand)))
    }

    fn from_error((line, problem): (usize, Problem)) -> ParsedEntry {
        ParsedEntry::Error(line, problem)
    }
}

fn not_razz_error(line: usize, code: &str) -> (usize, Problem) {
    (line, Problem::Variant(format!("\"{code}\"")))
}

/// An iterator over the hands of a file, each with the name of its TOML table, or `1` for a hand at the top level. An
/// error outside any hand has no name, and an error in one hand does not affect the others. Each hand is parsed when
/// the iterator reaches it, so the hands of a long file are never all in memory.
#[expect(clippy::struct_excessive_bools, reason = "the facts about the file are independent")]
pub struct HandReader<R> {
    parts: Parts<R>,
    /// Whether the file has the extension `.phhs`, which indicates several hands. This only affects how errors are
    /// handled.
    is_phhs: bool,
    /// Whether the file begins with the fields of a hand. If so, the TOML tables that follow may be user-defined fields
    /// of that hand.
    has_top_level_hand: bool,
    has_only_other_games: bool,
    /// Whether nothing but whitespace has been read.
    is_at_start: bool,
    names: RecentNames,
    ready: VecDeque<(Option<String>, ParsedEntry)>,
}

impl<R: Read> HandReader<R> {
    /// Creates a reader of `input`. `file` is its name.
    pub fn new(file: &str, input: R) -> HandReader<R> {
        HandReader {
            parts: Parts::new(input),
            is_phhs: Path::new(file).extension().is_some_and(|extension| extension.eq_ignore_ascii_case("phhs")),
            has_top_level_hand: false,
            has_only_other_games: true,
            is_at_start: true,
            names: RecentNames::default(),
            ready: VecDeque::new(),
        }
    }

    fn parse_and_queue_hands(&mut self, part: &Part) {
        let lines = LineIndex::new(&part.text, part.line);
        let document = part.problem.clone().map_or_else(|| parse_toml(&lines), |problem| Err((part.line, problem)));
        match document {
            Ok(document) if part.is_first => self.read_top_level_fields(&lines, document.as_table()),
            Ok(document) => self.read_tables(&lines, document.as_table()),
            // A JSON array is not in the first part, because its bracket looks like the start of a header.
            Err(_) if self.is_at_start && is_json(&part.text) => {
                self.parts.stop();
                self.ready.push_back((None, ParsedEntry::Error(1, other_format_error("JSON"))));
            }
            Err((line, problem)) if part.is_first => {
                let foreign = detect_other_format(&part.text);
                if foreign.is_some() || !self.is_phhs {
                    self.parts.stop();
                }
                let error = match foreign {
                    Some(foreign) => ParsedEntry::Error(1, foreign),
                    None => ParsedEntry::Error(line, name_expected_format(problem, &part.text)),
                };
                self.ready.push_back((None, error));
            }
            Err(error) => self.ready.push_back((parse_hand_name(&part.text), ParsedEntry::from_error(error))),
        }
        self.is_at_start = self.is_at_start && part.text.trim().is_empty();
    }

    /// Reads the fields before the first table header.
    fn read_top_level_fields(&mut self, lines: &LineIndex<'_>, root: &Table) {
        let has_tables = root.iter().any(|(_, item)| item.is_table() || item.is_array_of_tables());
        let is_whole_file = self.parts.is_done();
        let nested_hand_error = find_hand_in_table(lines, &[], root);
        if is_hand(root) || (is_whole_file && !self.is_phhs && !has_tables && nested_hand_error.is_none()) {
            self.has_top_level_hand = true;
            self.ready.push_back((Some("1".to_owned()), ParsedEntry::from_table(lines, root, 1)));
            self.queue_error_if_any(nested_hand_error);
        } else if is_whole_file && root.is_empty() {
            self.ready.push_back((None, ParsedEntry::Error(1, Problem::NoHands)));
        } else {
            self.read_tables(lines, root);
        }
    }

    /// Reads the TOML tables in one part of the file. A part usually holds one hand, but can also contain fields
    /// outside any hand, or sub-tables of other hands.
    fn read_tables(&mut self, lines: &LineIndex<'_>, root: &Table) {
        for (name, item) in root {
            // After a top-level hand, an item that is not a hand is one of its fields, and must not contain a hand.
            if self.has_top_level_hand && !item.as_table().is_some_and(is_hand) {
                let nested_hand_error = find_hand_in_field(lines, &[], root, name);
                self.queue_error_if_any(nested_hand_error);
                continue;
            }

            let line = lines.line_at_offset(root.key(name).and_then(Key::span).map_or(0, |span| span.start));
            let Some(table) = item.as_table() else {
                // This field is outside any hand. If it contains an inline hand, prefer that more specific error.
                let inline_hand_error = if item.is_value() { find_hand_in_field(lines, &[], root, name) } else { None };
                let error = inline_hand_error.unwrap_or_else(|| (line, Problem::NotAHand(name.to_owned())));
                self.queue_error_if_any(Some(error));
                // Report only the first stray field, because further ones usually have the same cause.
                break;
            };

            self.read_hand_table(lines, name, table, line);
        }
    }

    /// Queues the hand in the table `name`, which begins on `line`, and an error if another hand is nested in it.
    fn read_hand_table(&mut self, lines: &LineIndex<'_>, name: &str, table: &Table, line: usize) {
        let nested_hand_error = find_hand_in_table(lines, &[name], table);
        if nested_hand_error.is_some() && !is_hand(table) {
            // The table only wraps a nested hand, so do not also report its own missing fields.
            self.queue_error_if_any(nested_hand_error);
            return;
        }

        let earlier_line_with_name = self.names.insert(name, line);
        let entry = match earlier_line_with_name {
            Some(first) => ParsedEntry::Error(line, Problem::DuplicateHand { first }),
            None => ParsedEntry::from_table(lines, table, line),
        };
        self.ready.push_back((Some(name.to_owned()), entry));
        self.queue_error_if_any(nested_hand_error);
    }

    /// Queues an error that belongs to no hand.
    fn queue_error_if_any(&mut self, error: Option<(usize, Problem)>) {
        self.ready.extend(error.map(|error| (None, ParsedEntry::from_error(error))));
    }

    /// Reads parts of the file until an entry is queued. Returns false at the end of the file.
    fn fill_queue(&mut self) -> bool {
        while self.ready.is_empty() {
            let Some(part) = self.parts.next() else { return false };
            self.parse_and_queue_hands(&part);
        }
        true
    }
}

impl<R: Read> Iterator for HandReader<R> {
    type Item = (Option<String>, ParsedEntry);

    fn next(&mut self) -> Option<Self::Item> {
        self.fill_queue();
        let (name, found) = self.ready.pop_front()?;
        let ParsedEntry::OtherGame(line, code) = found else {
            self.has_only_other_games = false;
            return Some((name, found));
        };
        // If the file has no Razz hand at all, report its last hand as an error.
        let is_error = self.has_only_other_games && !self.fill_queue();
        Some((name, if is_error { ParsedEntry::from_error(not_razz_error(line, code)) } else { found }))
    }
}

fn is_hand(table: &Table) -> bool {
    ["variant", "actions", "starting_stacks"].iter().any(|field| table.contains_key(field))
}

fn parse_toml<'a>(lines: &LineIndex<'a>) -> LineResult<Document<&'a str>> {
    Document::parse(lines.text).map_err(|error| {
        // Attribute an error at the end of the text to the last non-empty line.
        let position = error.span().map_or(0, |span| span.start).min(lines.text.trim_end().len());
        let line = lines.line_at_offset(position);

        let mut why = error.message().trim().replace('\n', ", ");
        if let Some(advice) = describe_lookalike(lines.text_of_line(line)) {
            why = format!("{why}. {advice}");
        }
        (line, Problem::NotToml(why))
    })
}

/// Returns an error if the file is in some other format, as opposed to being invalid PHH. `text` is the start of the
/// file, which failed to parse.
fn detect_other_format(text: &str) -> Option<Problem> {
    if text.lines().any(|line| line.trim_start().starts_with("variant")) {
        return None;
    }
    POKER_SITE_PHRASES.iter().any(|word| text.contains(word)).then(|| other_format_error("the text of a poker site"))
}

/// Whether `text` begins like a JSON object, or an array of objects.
fn is_json(text: &str) -> bool {
    let start: String = text.chars().filter(|letter| !letter.is_whitespace()).take(3).collect();
    start.starts_with("{\"") || start == "[{\""
}

fn other_format_error(found: &str) -> Problem {
    Problem::Field { field: "this", found: found.to_owned(), expected: EXPECTED_FORMAT.to_owned() }
}

/// Adds the name of the format to a syntax error, unless `text` has a `variant` field and so is meant to be PHH.
fn name_expected_format(problem: Problem, text: &str) -> Problem {
    let has_variant = text.lines().filter_map(|line| line.split_once('=')).any(|(key, _)| key.trim() == "variant");
    match problem {
        Problem::NotToml(why) if !has_variant => Problem::NotToml(format!("{why}. The file must be {EXPECTED_FORMAT}")),
        problem => problem,
    }
}

/// Extracts the hand's name from the table header of text that is not valid TOML.
fn parse_hand_name(text: &str) -> Option<String> {
    let header = Document::parse(text.lines().next()?).ok()?;
    let (name, item) = header.as_table().iter().next()?;
    item.is_table().then(|| name.to_owned())
}

/// At least this many recent hand names are remembered. A duplicate of an older name may go undetected, and that hand
/// is then played normally.
const MIN_REMEMBERED_NAMES: usize = 50_000;

/// Detects duplicate hand names, using constant memory. It stores the hash and the line number of each recent name.
#[derive(Default)]
pub struct RecentNames {
    newer: BTreeMap<u64, usize>,
    older: BTreeMap<u64, usize>,
}

impl RecentNames {
    /// Remembers a name. If the name is a duplicate, returns the line of its previous occurrence.
    pub fn insert(&mut self, name: &str, line: usize) -> Option<usize> {
        if self.newer.len() == MIN_REMEMBERED_NAMES {
            self.older = std::mem::take(&mut self.newer);
        }
        let mut hasher = DefaultHasher::new();
        hasher.write(name.as_bytes());
        let hash = hasher.finish();
        self.newer.insert(hash, line).or_else(|| self.older.get(&hash).copied())
    }
}

// Finds hands that are nested in TOML sub-tables or inline tables. The reader does not support such hands, so it
// reports them instead of silently skipping them.

/// Returns the error for the first hand nested in `table`, at any depth. `path` holds the keys that lead to `table`.
fn find_hand_in_table(lines: &LineIndex<'_>, path: &[&str], table: &dyn TableLike) -> Option<(usize, Problem)> {
    table.iter().find_map(|(name, _)| find_hand_in_field(lines, path, table, name))
}

/// Returns the error for the first hand nested in the field `name`. User-defined fields, whose names begin with `_`,
/// may contain anything.
fn find_hand_in_field(
    lines: &LineIndex<'_>,
    path: &[&str],
    table: &dyn TableLike,
    name: &str,
) -> Option<(usize, Problem)> {
    if name.starts_with('_') {
        return None;
    }

    let (key, item) = table.get_key_value(name)?;
    let path = [path, &[name]].concat();
    let (kind, tables): (_, Vec<&dyn TableLike>) = match item {
        Item::Table(table) => ("sub-table", vec![table]),
        Item::ArrayOfTables(tables) => ("array of tables", tables.iter().map(|table| table as _).collect()),
        Item::Value(value) => ("inline table", inline_tables(value)),
        Item::None => return None,
    };

    tables.into_iter().find_map(|table| {
        let is_hand = table.contains_key("variant") || table.contains_key("actions");
        if !is_hand {
            return find_hand_in_table(lines, &path, table);
        }

        let found = format!("in the {kind} {}", path.join("."));
        let expected = "a separate header for each hand, such as [1]".to_owned();
        let line = lines.line_at_offset(key.span().map_or(0, |span| span.start));
        Some((line, Problem::Field { field: "a hand", found, expected }))
    })
}

fn inline_tables(value: &Value) -> Vec<&dyn TableLike> {
    match value {
        Value::InlineTable(table) => vec![table],
        Value::Array(values) => values.iter().flat_map(inline_tables).collect(),
        _ => Vec::new(),
    }
}
