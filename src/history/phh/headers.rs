//! Finds the header of the next hand using only the lexer, and enforces the limits that bound the parser's memory use.

use toml_parser::Source;
use toml_parser::lexer::Lexer;
use toml_parser::lexer::TokenKind::{
    self, Atom, BasicString, Comma, Comment, Dot, Eof, Equals, LeftCurlyBracket, LeftSquareBracket, LiteralString,
    Newline, RightCurlyBracket, RightSquareBracket, Whitespace,
};

/// The maximum size of one hand in UTF-8. A hand with 20,000 raises is half this size.
pub const MAX_BYTES: usize = 1024 * 1024;
/// The maximum number of tokens (words, strings, punctuation marks and line ends) in one hand. An action takes three.
const MAX_TOKENS: usize = 150_000;
/// The maximum number of keys in one hand. Each dot outside strings and comments also counts, because a dot in a key
/// creates a TOML table, for which the parser needs a kilobyte.
const MAX_KEYS: usize = 10_000;
/// The maximum nesting depth of brackets, and the maximum number of parts in a dotted key.
const MAX_DEPTH: usize = 32;

/// A limit that a hand exceeds.
#[derive(Clone, Copy, Debug)]
pub enum ExceededLimit {
    Bytes,
    Tokens,
    Keys,
    Depth,
}

impl ExceededLimit {
    /// Returns the `found` and `expected` texts of the error for this limit.
    pub fn describe(self) -> (&'static str, String) {
        match self {
            ExceededLimit::Bytes => ("too large", format!("at most {} MiB for one hand", MAX_BYTES >> 20)),
            ExceededLimit::Tokens => ("too large", format!("at most {MAX_TOKENS} TOML tokens for one hand")),
            ExceededLimit::Keys => ("too large", format!("at most {MAX_KEYS} keys for one hand")),
            ExceededLimit::Depth => {
                ("nested too deeply", format!("at most {MAX_DEPTH} levels of brackets or dotted keys"))
            }
        }
    }
}

/// Returns the byte offset of the first header, such as `[1]`, at or after `from`.
pub fn find_next_header(text: &str, from: usize) -> Result<Option<usize>, ExceededLimit> {
    let tokens = Source::new(text).lex();
    let mut headers =
        HeaderScanner { tokens, count: 0, keys: 0, line: Vec::new(), arrays: 0, tables: 0, possible_header: None };
    while let Some(start) = headers.read_line()? {
        if let Some(header) = headers.detect_header(start)?.filter(|&header| header >= from) {
            return Ok(Some(header));
        }
    }
    Ok(None)
}

struct HeaderScanner<'a> {
    tokens: Lexer<'a>,
    /// The number of tokens read so far, excluding whitespace.
    count: usize,
    keys: usize,
    /// The token kinds of the current line, excluding whitespace and comments.
    line: Vec<TokenKind>,
    /// The nesting depth of open arrays.
    arrays: usize,
    /// The nesting depth of open inline tables.
    tables: usize,
    /// The offset of the most recent line that looks like a header but is inside an open array. If the array is never
    /// closed, that line is a real header.
    possible_header: Option<usize>,
}

impl HeaderScanner<'_> {
    /// Reads the next line, and returns the offset of its first token, or `None` if no line is left.
    fn read_line(&mut self) -> Result<Option<usize>, ExceededLimit> {
        self.line.clear();
        let mut start = 0;
        let mut key_parts = 1;
        let mut bracket_depth = 0_usize;

        for token in self.tokens.by_ref().filter(|token| token.kind() != Whitespace) {
            self.count += 1;
            self.keys += usize::from(matches!(token.kind(), Equals | Dot));
            match token.kind() {
                _ if self.count > MAX_TOKENS => return Err(ExceededLimit::Tokens),
                _ if self.keys > MAX_KEYS => return Err(ExceededLimit::Keys),
                _ if key_parts > MAX_DEPTH || bracket_depth > MAX_DEPTH => return Err(ExceededLimit::Depth),
                Newline | Eof => return Ok(Some(start)),
                Comment => continue,
                Dot => key_parts += 1,
                Equals | Comma => key_parts = 1,
                LeftSquareBracket | LeftCurlyBracket => bracket_depth += 1,
                RightSquareBracket | RightCurlyBracket => bracket_depth = bracket_depth.saturating_sub(1),
                _ => {}
            }

            if self.line.is_empty() {
                start = token.span().start();
            }
            self.line.push(token.kind());
        }
        Ok(None)
    }

    /// Returns the offset of the next hand's header, if the current line reveals it. The header is either the current
    /// line, which begins at `start`, or an earlier line that turns out to be a header.
    fn detect_header(&mut self, start: usize) -> Result<Option<usize>, ExceededLimit> {
        match self.line[..] {
            [LeftSquareBracket, Atom | LiteralString | BasicString, RightSquareBracket] if self.arrays > 0 => {
                self.possible_header = Some(start);
                Ok(None)
            }
            // A header begins a hand even if it lacks its closing bracket or follows an unclosed inline table. A dotted
            // header such as `[1.notes]` belongs to the previous hand.
            [LeftSquareBracket, Atom | LiteralString | BasicString, ref rest @ ..]
                if self.arrays == 0 && rest.first() != Some(&Dot) =>
            {
                Ok(Some(start))
            }
            _ => self.count_brackets(),
        }
    }

    /// Updates the nesting depths with the brackets of the current line. If the line shows that an array was never
    /// closed, an earlier line in that array that looked like a header really was one. Returns its offset in that case.
    fn count_brackets(&mut self) -> Result<Option<usize>, ExceededLimit> {
        for kind in &self.line {
            match kind {
                LeftSquareBracket => self.arrays += 1,
                RightSquareBracket => self.arrays = self.arrays.saturating_sub(1),
                LeftCurlyBracket => self.tables += 1,
                RightCurlyBracket => self.tables = self.tables.saturating_sub(1),
                // `name = value` is not allowed in an array, so the array was not closed.
                Equals if self.arrays > 0 && self.tables == 0 => {
                    self.arrays = 0;
                    if self.possible_header.is_some() {
                        return Ok(self.possible_header.take());
                    }
                }
                _ => {}
            }
            if self.arrays + self.tables > MAX_DEPTH {
                return Err(ExceededLimit::Depth);
            }
        }

        if self.arrays == 0 {
            self.possible_header = None;
        }
        Ok(None)
    }
}
