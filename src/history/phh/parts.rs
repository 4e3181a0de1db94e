//! Splits a file at the headers of its hands while reading it. Only one hand at a time is in memory, and an error in
//! one hand does not affect the others.

use std::io::{self, ErrorKind, Read};

use toml_parser::Source;
use toml_parser::lexer::Lexer;
use toml_parser::lexer::TokenKind::{
    self, Atom, BasicString, Comma, Comment, Dot, Eof, Equals, LeftCurlyBracket, LeftSquareBracket, LiteralString,
    Newline, RightCurlyBracket, RightSquareBracket, Whitespace,
};

use super::Problem;
use crate::text::encoding::reject_zero_bytes;

/// How many bytes are searched for the next header after a hand that exceeds a limit. The search is bounded because the
/// input may be endless.
const MAX_SKIPPED_BYTES: usize = 16 * MAX_BYTES;
/// The number of bytes retained from a part that exceeds a limit.
const EXCERPT_BYTES: usize = 4096;

/// The text from one header to the next, or the text before the first header.
pub struct Part {
    pub text: String,
    /// The line of the file on which the part begins.
    pub line: usize,
    /// Whether this part is the text before the first header.
    pub is_first: bool,
    /// The reason why the part must not be parsed. If set, `text` holds only the beginning of the part.
    pub problem: Option<Problem>,
}

/// The parts of a file in order. Each header such as `[1]` begins a new part. The first part is the text before the
/// first header, and may be empty.
pub struct Parts<R> {
    decoder: Decoder<R>,
    /// The buffered text. The next part begins at offset `start`, on line `line` of the file.
    window: String,
    start: usize,
    line: usize,
    has_more_input: bool,
    is_first: bool,
    is_done: bool,
}

impl<R: Read> Parts<R> {
    pub fn new(input: R) -> Parts<R> {
        let decoder = Decoder::new(input);
        let window = String::new();
        Parts { decoder, window, start: 0, line: 1, has_more_input: true, is_first: true, is_done: false }
    }

    /// Whether all parts have been returned.
    pub const fn is_done(&self) -> bool {
        self.is_done
    }

    /// Ends the iteration early.
    pub const fn stop(&mut self) {
        self.is_done = true;
    }

    fn remaining_text(&self) -> &str {
        &self.window[self.start..]
    }

    /// Returns the rest of the window, excluding a last line that may be incomplete.
    fn complete_lines(&self) -> &str {
        let rest = self.remaining_text();
        if self.has_more_input { &rest[..rest.rfind('\n').map_or(0, |end| end + 1)] } else { rest }
    }

    fn fill_buffer(&mut self) -> io::Result<()> {
        self.window.drain(..std::mem::take(&mut self.start));
        self.has_more_input = self.decoder.read_into(&mut self.window)?;
        Ok(())
    }

    fn consume_bytes(&mut self, bytes: usize) {
        self.line += self.remaining_text()[..bytes].matches('\n').count();
        self.start += bytes;
    }

    /// Reads until the next part is in the window, and returns its length.
    fn buffer_until_next_header(&mut self) -> io::Result<Result<usize, ExceededLimit>> {
        loop {
            // Every part except the first begins with its own header, which the search must skip.
            let length = match find_next_header(self.complete_lines(), usize::from(!self.is_first)) {
                Err(limit) => return Ok(Err(limit)),
                Ok(Some(length)) => length,
                Ok(None) if self.has_more_input && self.remaining_text().len() <= MAX_BYTES => {
                    self.fill_buffer()?;
                    continue;
                }
                Ok(None) => self.remaining_text().len(),
            };
            return Ok(if length > MAX_BYTES { Err(ExceededLimit::Bytes) } else { Ok(length) });
        }
    }

    /// Skips to the next line that looks like a header, or to the end of the file. Returns false if it reaches
    /// `MAX_SKIPPED_BYTES` first.
    fn skip_to_next_header(&mut self) -> io::Result<bool> {
        let mut skipped = 0;
        while skipped <= MAX_SKIPPED_BYTES {
            let lines = self.complete_lines();
            if let Some((end, _)) = lines.match_indices('\n').find(|(end, _)| begins_with_header(&lines[end + 1..])) {
                self.consume_bytes(end + 1);
                return Ok(true);
            }
            if !self.has_more_input {
                self.is_done = true;
                return Ok(true);
            }

            // Keep the incomplete last line, because it may turn out to be a header. A long line is dropped anyway.
            let rest = self.remaining_text();
            let dropped = rest.rfind('\n').filter(|end| rest.len() - end <= EXCERPT_BYTES).unwrap_or(rest.len());
            skipped += dropped;
            self.consume_bytes(dropped);
            self.fill_buffer()?;
        }
        Ok(false)
    }

    fn read_until_next_header(&mut self) -> io::Result<Part> {
        let line = self.line;
        let is_first = self.is_first;
        let limit = match self.buffer_until_next_header()? {
            Ok(length) => {
                let text = self.remaining_text()[..length].to_owned();
                self.consume_bytes(length);
                self.is_done = self.remaining_text().is_empty();
                return Ok(Part { text, line, is_first, problem: None });
            }
            Err(limit) => limit,
        };

        let text = self.remaining_text()[..self.remaining_text().floor_char_boundary(EXCERPT_BYTES)].to_owned();
        let (found, mut expected) = limit.describe();
        if is_first {
            self.stop();
        } else if !self.skip_to_next_header()? {
            self.stop();
            expected += " (the rest of the file was not read)";
        }

        let problem = Problem::Field { field: "the hand", found: found.to_owned(), expected };
        Ok(Part { text, line, is_first, problem: Some(problem) })
    }
}

fn begins_with_header(text: &str) -> bool {
    let name = text.strip_prefix('[').and_then(|rest| rest.lines().next()?.trim_end().strip_suffix(']'));
    name.is_some_and(|name| !name.is_empty() && !name.contains(['[', ']', ',', '.']))
}

impl<R: Read> Iterator for Parts<R> {
    type Item = Part;

    fn next(&mut self) -> Option<Part> {
        if self.is_done {
            return None;
        }
        let part = self.read_until_next_header().unwrap_or_else(|error| {
            self.stop();
            let problem = Some(Problem::NotReadable(error.to_string()));
            Part { text: String::new(), line: self.line, is_first: self.is_first, problem }
        });
        self.is_first = false;
        Some(part)
    }
}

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
fn find_next_header(text: &str, from: usize) -> Result<Option<usize>, ExceededLimit> {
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

// Decodes a file one chunk at a time, by the rules of [`crate::text::encoding`].
//
// Invalid bytes become U+FFFD. That is harmless in a name or a comment, and causes an error in any field that is used.

const CHUNK_BYTES: usize = 64 * 1024;
const BYTE_ORDER_MARK: char = '\u{feff}';

pub struct Decoder<R> {
    input: R,
    decoder: encoding_rs::Decoder,
}

impl<R: Read> Decoder<R> {
    pub fn new(input: R) -> Decoder<R> {
        Decoder { input, decoder: encoding_rs::UTF_8.new_decoder() }
    }

    /// Appends the available input to `text`, without waiting for a pipe to fill a whole chunk. Returns false at the
    /// end of the input, and must not be called again then.
    fn read_into(&mut self, text: &mut String) -> io::Result<bool> {
        let mut bytes = vec![0; CHUNK_BYTES];
        let count = match self.input.read(&mut bytes) {
            Err(error) if error.kind() == ErrorKind::Interrupted => return Ok(true),
            read => read?,
        };

        let mut chunk = String::with_capacity(self.decoder.max_utf8_buffer_length(count).unwrap_or_default());
        _ = self.decoder.decode_to_string(&bytes[..count], &mut chunk, count == 0);
        reject_zero_bytes(&chunk)?;
        // Remove byte order marks everywhere, because concatenated files have them in the middle too.
        text.extend(chunk.split(BYTE_ORDER_MARK));
        Ok(count > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A reader that returns one byte at a time.
    struct OneByteReader<'a>(&'a [u8]);

    impl Read for OneByteReader<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            self.0.read(&mut buffer[..1])
        }
    }

    #[test]
    fn characters_split_across_chunks_are_decoded() {
        let plain = "a = 'é李🂡'\n";
        let marked = format!("{BYTE_ORDER_MARK}{plain}");
        let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        for bytes in [plain.into(), marked.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            let mut decoder = Decoder::new(OneByteReader(&bytes));
            let mut read = String::new();
            while decoder.read_into(&mut read).expect("bytes in memory") {}

            assert_eq!(read, plain);
        }
    }
}
