//! Decompresses gzip with limits on both the output and the work.
//!
//! A limit on the output is not enough. An empty deflate block takes ten bits and produces nothing, but the decoder
//! builds new Huffman tables for it. `flate2` does not report blocks, so it parses only the headers here.

use flate2::Crc;
use flate2::bufread::GzDecoder;
use miniz_oxide::inflate::TINFLStatus;
use miniz_oxide::inflate::core::inflate_flags::{
    TINFL_FLAG_STOP_ON_BLOCK_BOUNDARY, TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF,
};
use miniz_oxide::inflate::core::{DecompressorOxide, decompress};

use crate::grpc::net::memory::MAX_REQUEST_BYTES;

/// The maximum number of deflate blocks in all messages of a request. A typical message has one to three. Every gzip
/// member has a block, so this limits the members too.
const MAX_BLOCKS: usize = 512;
/// A block counts as this many bytes against the client's sending rate.
const BLOCK_COST_BYTES: usize = 256;
const FIRST_BUFFER_BYTES: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(super) enum GzipError {
    #[error("it has more than {MAX_REQUEST_BYTES} bytes")]
    TooLong,
    #[error(
        "it has more than {MAX_BLOCKS} deflate blocks or gzip members. Compress each message in one piece, without \
         flushing, or send it uncompressed"
    )]
    TooManyBlocks,
    #[error("{0}")]
    Damaged(&'static str),
}

const TRUNCATED: GzipError = GzipError::Damaged("unexpected end of file");

/// Decompresses the messages of one request. They share the limits.
#[derive(Default)]
pub(super) struct Inflater {
    blocks: usize,
    bytes: usize,
}

impl Inflater {
    /// Returns the work done so far, as the number of plain bytes that would cost about as much.
    pub const fn cost(&self) -> usize {
        self.bytes + self.blocks * BLOCK_COST_BYTES
    }

    /// Decompresses a message, which is a sequence of gzip members.
    pub fn inflate(&mut self, mut input: &[u8]) -> Result<Vec<u8>, GzipError> {
        let mut message = Vec::new();
        while !input.is_empty() {
            // Creating the decoder consumes exactly the header.
            if GzDecoder::new(&mut input).header().is_none() {
                return Err(GzipError::Damaged("invalid gzip header"));
            }

            let member = self.inflate_blocks(&mut input)?;
            check_trailer(input.split_off(..8).ok_or(TRUNCATED)?, &member)?;
            message.extend(member);
        }
        Ok(message)
    }

    /// Decompresses one deflate stream, and advances `input` past it.
    fn inflate_blocks(&mut self, input: &mut &[u8]) -> Result<Vec<u8>, GzipError> {
        let flags = TINFL_FLAG_STOP_ON_BLOCK_BOUNDARY | TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF;
        let mut decoder = DecompressorOxide::new();
        let mut output = vec![0; FIRST_BUFFER_BYTES];
        let mut length = 0;

        self.count_block()?;
        loop {
            let (status, read, written) = decompress(&mut decoder, input, &mut output, length, flags);
            *input = &input[read..];
            length += written;
            self.bytes += written;
            if self.bytes > MAX_REQUEST_BYTES {
                return Err(GzipError::TooLong);
            }

            match status {
                TINFLStatus::Done => break,
                TINFLStatus::BlockBoundary => self.count_block()?,
                TINFLStatus::HasMoreOutput => output.resize((2 * output.len()).min(MAX_REQUEST_BYTES + 1), 0),
                TINFLStatus::FailedCannotMakeProgress => return Err(TRUNCATED),
                _ => return Err(GzipError::Damaged("corrupt deflate stream")),
            }
        }

        output.truncate(length);
        Ok(output)
    }

    fn count_block(&mut self) -> Result<(), GzipError> {
        self.blocks += 1;
        if self.blocks > MAX_BLOCKS { Err(GzipError::TooManyBlocks) } else { Ok(()) }
    }
}

/// Checks the CRC-32 and the length that follow a member.
fn check_trailer(trailer: &[u8], member: &[u8]) -> Result<(), GzipError> {
    let mut crc = Crc::new();
    crc.update(member);
    if trailer != [crc.sum(), crc.amount()].map(u32::to_le_bytes).as_flattened() {
        return Err(GzipError::Damaged("corrupt gzip stream does not have a matching checksum"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};

    use flate2::bufread::MultiGzDecoder;
    use flate2::{Compression, GzBuilder};

    use super::*;

    /// Compresses `plain` with all optional header fields, and flushes after every `piece` bytes.
    fn gzip(plain: &[u8], level: u32, piece: usize) -> Vec<u8> {
        let header = GzBuilder::new().filename("name").comment("comment").extra([1, 2]);
        let mut encoder = header.write(Vec::new(), Compression::new(level));
        for piece in plain.chunks(piece) {
            encoder.write_all(piece).and_then(|()| encoder.flush()).expect("written");
        }
        encoder.finish().expect("finished")
    }

    fn text(length: usize) -> Vec<u8> {
        (0_u64..).flat_map(|number| (number * number).to_string().into_bytes()).take(length).collect()
    }

    #[test]
    fn any_length_up_to_the_limit_is_restored() {
        for length in [0, 1, 511, 512, 513, 1024, 40_000, MAX_REQUEST_BYTES, MAX_REQUEST_BYTES + 1] {
            for (level, piece) in [(0, usize::MAX), (1, 512), (6, usize::MAX)] {
                let plain = text(length);
                let inflated = Inflater::default().inflate(&gzip(&plain, level, piece));

                let expected = if length > MAX_REQUEST_BYTES { Err(GzipError::TooLong) } else { Ok(plain) };
                assert!(inflated == expected, "{length} bytes at level {level}");
            }
        }
    }

    #[test]
    fn damaged_input_is_judged_as_flate2_judges_it() {
        let intact = [gzip(&text(600), 6, 400), gzip(b"second member", 0, 99)].concat();
        for at in 0..intact.len() {
            let mut flipped = intact.clone();
            flipped[at] ^= 1 << (at % 8);

            for input in [&flipped[..], &intact[..=at]] {
                let mut plain = Vec::new();
                let expected = MultiGzDecoder::new(input).read_to_end(&mut plain).map(|_| plain);
                assert_eq!(Inflater::default().inflate(input).ok(), expected.ok(), "at byte {at}");
            }
        }
    }

    #[test]
    fn messages_of_a_request_share_the_limit_on_blocks() {
        let mut inflater = Inflater::default();
        let empty = gzip(b"", 6, 1);
        for _ in 0..MAX_BLOCKS {
            assert_eq!(inflater.inflate(&empty), Ok(Vec::new()));
        }

        assert!(inflater.cost() >= MAX_REQUEST_BYTES);
        assert_eq!(inflater.inflate(&empty), Err(GzipError::TooManyBlocks));
    }
}
