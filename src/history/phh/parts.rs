//! Splits a file at the headers of its hands while reading it. Only one hand at a time is in memory, and an error in
//! one hand does not affect the others.

use std::io::{self, Read};

use super::Problem;
use super::decode::Decoder;
use super::headers::{self, ExceededLimit, MAX_BYTES};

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
            let length = match headers::find_next_header(self.complete_lines(), usize::from(!self.is_first)) {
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
