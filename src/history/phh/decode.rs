//! Decodes a file one chunk at a time, by the rules of [`crate::text::encoding`].
//!
//! Invalid bytes become U+FFFD. That is harmless in a name or a comment, and causes an error in any field that is used.

use std::io::{self, ErrorKind, Read};

use crate::text::encoding::reject_zero_bytes;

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
    pub fn read_into(&mut self, text: &mut String) -> io::Result<bool> {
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
