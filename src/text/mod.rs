//! Escapes user-supplied text so that it cannot be interpreted as syntax, with one function for each output format.
//!
//! Ordinary text in any script is unchanged, and two different names never produce the same output.
//! `docs/api/histories.md` explains how to reverse the escaping.

pub(crate) mod encoding;

use std::borrow::Cow;
use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

/// Returns whether a character can end a line, control a terminal, or reverse the text that follows it.
///
/// Joiners and direction marks are considered safe, because Persian, Hebrew and emoji need them.
fn is_unsafe_to_print(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Escapes a name or other value for a terminal. Each unsafe character becomes an escape such as `\u{1b}`.
///
/// A backslash is escaped only before `u{`, so `CORP\ann` is unchanged. Apply this only once, because a second call
/// would escape the escapes.
pub(crate) fn escape_for_terminal(text: &str) -> Cow<'_, str> {
    escape_for_history(text, |_| false)
}

/// Escapes a whole line, which may contain already escaped values, for a terminal. Backslashes are left alone, so the
/// result cannot be unescaped.
pub(crate) fn escape_line(line: &str) -> Cow<'_, str> {
    escape_chars(line, |_, letter| is_unsafe_to_print(letter), push_braced_escape)
}

/// Returns the width of `text` in terminal columns after [`escape_for_terminal`] has escaped it.
pub(crate) fn display_width(text: &str) -> usize {
    escape_for_terminal(text).width()
}

/// Returns the longest prefix of `text` that is at most `width` wide according to `measure`.
pub(crate) fn truncate(text: &str, width: usize, measure: fn(&str) -> usize) -> &str {
    if measure(text) <= width {
        return text;
    }
    let starts = text.char_indices().map(|(end, _)| &text[..end]);
    // Drop a trailing zero-width joiner, which would attach to whatever is printed next.
    starts.take_while(|start| measure(start) <= width).last().unwrap_or_default().trim_end_matches('\u{200d}')
}

/// Truncates or pads a name to `width` columns and isolates right-to-left text. The result is not escaped.
pub(crate) fn fit_to_column(name: &str, width: usize) -> String {
    pad(&isolate_rtl(truncate(name, width, display_width)), width)
}

/// Pads `text` with spaces until its [`display_width`] is `width`.
pub(crate) fn pad(text: &str, width: usize) -> String {
    format!("{text}{}", " ".repeat(width.saturating_sub(display_width(text))))
}

/// Wraps a name that contains right-to-left letters in left-to-right marks. Otherwise a terminal would also reverse the
/// numbers and cards next to the name.
pub(crate) fn isolate_rtl(name: &str) -> Cow<'_, str> {
    let is_right_to_left = |letter: char| {
        matches!(
            u32::from(letter),
            0x590..=0x8ff | 0x200f | 0xfb1d..=0xfdff | 0xfe70..=0xfefe | 0x1_0800..=0x1_0fff | 0x1_e800..=0x1_efff
        )
    };
    if name.contains(is_right_to_left) { format!("\u{200e}{name}\u{200e}").into() } else { name.into() }
}

/// Escapes a name for a hand history. Works like [`escape_for_terminal`], but also escapes a character if `is_syntax`
/// returns true for the text that starts at that character.
pub(crate) fn escape_for_history(text: &str, is_syntax: impl Fn(&str) -> bool) -> Cow<'_, str> {
    let must_escape = |at: usize, letter| {
        let rest = &text[at..];
        is_unsafe_to_print(letter) || rest.starts_with("\\u{") || is_syntax(rest)
    };
    escape_chars(text, must_escape, push_braced_escape)
}

/// Escapes a CSV field, and quotes it if necessary.
///
/// A spreadsheet that splits at semicolons ignores the quotes, so any segment of the field could become a cell. Each
/// segment that looks like a formula is therefore prefixed with an apostrophe. Tabs and line breaks are escaped, so
/// they cannot split the field.
pub(crate) fn escape_csv(text: &str) -> String {
    let mut field = String::new();
    for piece in escape_for_terminal(text).split_inclusive([',', ';']) {
        // Skip leading apostrophes too. Otherwise `=x` and `'=x` would produce the same field.
        let start = piece.trim_start_matches(|letter: char| letter.is_whitespace() || matches!(letter, '"' | '\''));
        if start.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']) {
            field.push('\'');
        }
        field.push_str(piece);
    }
    if field.contains([',', ';', '"']) { format!("\"{}\"", field.replace('"', "\"\"")) } else { field }
}

/// Escapes unsafe characters inside the strings of a JSON document. The document still parses to the same value.
pub(crate) fn escape_json(json: &str) -> Cow<'_, str> {
    // Most JSON is plain ASCII, and this check is much faster than decoding each character.
    if json.is_ascii() && !json.contains('\u{7f}') {
        return Cow::Borrowed(json);
    }
    // Skip characters below U+0020: inside strings they are already escaped, and outside they are whitespace.
    escape_chars(json, |_, letter| letter > ' ' && is_unsafe_to_print(letter), push_json_escape)
}

/// Returns a sentence about the first character of `line` that only looks like ASCII, for a syntax error. Text that
/// was copied from a web page or a word processor often has such characters.
pub(crate) fn describe_lookalike(line: &str) -> Option<String> {
    line.chars().find_map(|letter| {
        let (name, remedy) = match letter {
            '\u{a0}' | '\u{202f}' => ("a no-break space", "replace it with an ordinary space"),
            _ if letter.is_whitespace() && !letter.is_ascii() => ("a special space", "replace it with an ordinary one"),
            '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => ("an invisible character", "delete it"),
            '\u{2010}'..='\u{2015}' | '\u{2212}' => ("a typographic dash", "replace it with -"),
            '\u{2018}'..='\u{201f}' => ("a typographic quote", "replace it with a straight one"),
            _ => return None,
        };
        Some(format!("The line has {name} (U+{:04X}): {remedy}", u32::from(letter)))
    })
}

fn push_braced_escape(text: &mut String, letter: char) {
    text.extend(letter.escape_unicode());
}

/// Appends a JSON `\uXXXX` escape. Four digits are enough for every unsafe character.
fn push_json_escape(text: &mut String, letter: char) {
    // Writing to a string cannot fail.
    let _ = write!(text, "\\u{:04x}", u32::from(letter));
}

fn escape_chars(text: &str, must_escape: impl Fn(usize, char) -> bool, escape: fn(&mut String, char)) -> Cow<'_, str> {
    if !text.char_indices().any(|(at, letter)| must_escape(at, letter)) {
        return Cow::Borrowed(text);
    }
    let mut escaped = String::new();
    for (at, letter) in text.char_indices() {
        if must_escape(at, letter) {
            escape(&mut escaped, letter);
        } else {
            escaped.push(letter);
        }
    }
    Cow::Owned(escaped)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn ordinary_text_is_not_escaped() {
        for text in ["ann", "O'Neil", "'t Hart", "CORP\\user", "a-b=c@d", "李雷", "می\u{200c}رود", "דן\u{200f}"]
        {
            assert_eq!(
                [&*escape_for_terminal(text), &escape_line(text), &escape_csv(text), &escape_json(text)],
                [text; 4]
            );
        }
    }

    #[test]
    fn unsafe_text_is_escaped_for_each_output_format() {
        let cases = [
            (
                escape_for_terminal("a\n\u{1b}\u{7f}\u{85}\u{2029}\u{202e}").into(),
                r"a\u{a}\u{1b}\u{7f}\u{85}\u{2029}\u{202e}",
            ),
            (escape_for_terminal(r"\u{a}").into(), r"\u{5c}u{a}"),
            (escape_line("\\u{a}\r").into(), r"\u{a}\u{d}"),
            (escape_csv("a;=1+1;b"), "\"a;'=1+1;b\""),
            (escape_csv("a, \"@b"), "\"a,' \"\"@b\""),
            (escape_csv("'=x"), "''=x"),
            (escape_csv("a\t=1"), r"a\u{9}=1"),
            (escape_json("{\n\"a\u{85}\": 1}").into(), "{\n\"a\\u0085\": 1}"),
        ];

        for (written, expected) in cases {
            assert_eq!(written, expected);
        }
    }

    #[test]
    fn names_fit_column_width_in_any_script() {
        let cases = [
            ("ann", "ann  "),
            ("Ju\u{308}rgen", "Ju\u{308}rge"),
            ("李雷李", "李雷 "),
            ("👩\u{200d}🚀a", "👩\u{200d}🚀a  "),
            ("abcd👩\u{200d}🚀", "abcd "),
            ("דן", "\u{200e}דן\u{200e}   "),
            ("a\u{202e}b", "a    "),
        ];

        for (name, expected) in cases {
            assert_eq!((fit_to_column(name, 5).as_str(), display_width(expected)), (expected, 5));
        }
    }

    #[test]
    fn distinct_texts_stay_distinct_after_escaping() {
        let pieces = ["", "\n", "\\", "u{a}", "u{5c}", "'", "\"", "=", ";", " "];
        // Build every text of up to four pieces.
        let mut texts = BTreeSet::from([String::new()]);
        for _ in 0..4 {
            texts = texts.iter().flat_map(|text| pieces.map(|piece| format!("{text}{piece}"))).collect();
        }

        for write in [|text: &str| escape_for_terminal(text).into_owned(), escape_csv] {
            assert_eq!(texts.iter().map(|text| write(text)).collect::<BTreeSet<_>>().len(), texts.len());
        }
    }
}
