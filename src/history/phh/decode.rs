//! Decodes a file one chunk at a time, from UTF-8 or from UTF-16 in either byte order.
//!
//! Invalid bytes become U+FFFD. That is harmless in a name or a comment, and causes an error in any field that is used.

use std::io::{self, ErrorKind, Read};

const CHUNK_BYTES: usize = 64 * 1024;
const BYTE_ORDER_MARK: char = '\u{feff}';

#[derive(Clone, Copy)]
enum Encoding {
    Utf8,
    /// UTF-16, with the function that combines two bytes into a code unit.
    Utf16(fn([u8; 2]) -> u16),
}

impl Encoding {
    /// Detects the encoding from the first two bytes. A TOML file begins with an ASCII character, so a zero byte
    /// indicates UTF-16 even without a byte order mark.
    fn detect(start: &[u8]) -> Encoding {
        match start {
            [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => Encoding::Utf16(u16::from_le_bytes),
            [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => Encoding::Utf16(u16::from_be_bytes),
            _ => Encoding::Utf8,
        }
    }

    /// Returns the number of bytes that can be decoded without waiting for more input.
    fn decodable_len(self, bytes: &[u8]) -> usize {
        match self {
            Encoding::Utf8 => {
                let last_lead = bytes.iter().rev().take(3).position(|&byte| byte >= 0xc0);
                bytes.len() - last_lead.map_or(0, |after| after + 1)
            }
            Encoding::Utf16(unit) => {
                let pairs = bytes.as_chunks().0;
                let ends_in_half = pairs.last().is_some_and(|&pair| (0xd800..0xdc00).contains(&unit(pair)));
                (pairs.len() - usize::from(ends_in_half)) * 2
            }
        }
    }
}

pub struct Decoder<R> {
    input: R,
    /// Bytes that have been read but not yet decoded.
    bytes: Vec<u8>,
    encoding: Option<Encoding>,
}

impl<R: Read> Decoder<R> {
    pub const fn new(input: R) -> Decoder<R> {
        Decoder { input, bytes: Vec::new(), encoding: None }
    }

    /// Appends the next chunk to `text`. Returns false at the end of the input.
    pub fn read_into(&mut self, text: &mut String) -> io::Result<bool> {
        let has_more = self.read_chunk()?;
        if has_more && self.bytes.len() < 2 {
            return Ok(true);
        }

        let encoding = *self.encoding.get_or_insert_with(|| Encoding::detect(&self.bytes));
        let end = if has_more { encoding.decodable_len(&self.bytes) } else { self.bytes.len() };
        // Remove byte order marks everywhere, because concatenated files have them in the middle too.
        match encoding {
            Encoding::Utf8 => text.extend(String::from_utf8_lossy(&self.bytes[..end]).split(BYTE_ORDER_MARK)),
            Encoding::Utf16(unit) => {
                let units = self.bytes[..end].as_chunks().0.iter().map(|&pair| unit(pair));
                let letters = char::decode_utf16(units).map(|letter| letter.unwrap_or(char::REPLACEMENT_CHARACTER));
                text.extend(letters.filter(|&letter| letter != BYTE_ORDER_MARK));
            }
        }

        self.bytes.drain(..end);
        Ok(has_more)
    }

    /// Reads the available input, without waiting for a pipe to fill a whole chunk. Returns false at the end of the
    /// input.
    fn read_chunk(&mut self) -> io::Result<bool> {
        let mut chunk = vec![0; CHUNK_BYTES];
        loop {
            match self.input.read(&mut chunk) {
                Ok(count) => {
                    self.bytes.extend_from_slice(&chunk[..count]);
                    return Ok(count > 0);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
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
        for text in [plain.to_owned(), format!("{BYTE_ORDER_MARK}{plain}")] {
            let utf16 = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
            for bytes in [text.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
                let mut decoder = Decoder::new(OneByteReader(&bytes));
                let mut read = String::new();
                while decoder.read_into(&mut read).expect("bytes in memory") {}

                assert_eq!(read, plain);
            }
        }
    }
}
