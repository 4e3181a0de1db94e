//! Counts the stream resets that an HTTP/2 connection sends, so that it can be retired before `h2` closes it.
//!
//! `h2` ends a connection and all its calls after too many resets for errors, or after it has ignored about 2,000 small
//! frames of reset streams. It reports neither count, and it resets some streams that the service never sees, such as
//! those with oversized headers. So the resets are counted in the bytes that it writes.

use tokio::sync::watch;

use super::forwarded::ForwardedCalls;
use crate::telemetry::{PeerAddress, log_refused_request};

/// After this many resets, the client is told to reconnect in the next pause between its calls.
const RETIRE_AT: usize = 200;
/// After this many resets, it is told at once.
const RETIRE_NOW_AT: usize = 2 * RETIRE_AT;
/// The limit at which `h2` closes the connection. It leaves room for the calls in progress, on which each late frame
/// can cause another reset.
pub(super) const MAX_ERROR_RESETS: usize = 2_048;

const FRAME_HEADER_BYTES: usize = 9;
/// A reset's payload is its error code, of four bytes.
const RESET_BYTES: usize = FRAME_HEADER_BYTES + 4;
const RST_STREAM: u8 = 3;
const PROTOCOL_ERROR: u8 = 1;

/// Finds the resets among the frames that are written to one connection.
#[derive(Default)]
pub(super) struct ResetCounter {
    pub peer: Option<PeerAddress>,
    count: watch::Sender<usize>,
    /// The start of the current frame, of which `filled` bytes have been written.
    prefix: [u8; RESET_BYTES],
    filled: usize,
    /// The number of bytes until the next frame begins.
    to_skip: usize,
}

impl ResetCounter {
    pub fn record_written(&mut self, mut bytes: &[u8]) {
        while let Some([byte, rest @ ..]) = bytes.get(self.to_skip..) {
            self.prefix[self.filled] = *byte;
            self.filled += 1;
            self.to_skip = 0;
            bytes = rest;

            // A frame begins with three bytes for the length of its payload, and one for its type.
            match self.prefix[..self.filled] {
                [a, b, c, frame_type] if frame_type != RST_STREAM => {
                    self.to_skip = FRAME_HEADER_BYTES - self.filled + u32::from_be_bytes([0, a, b, c]) as usize;
                    self.filled = 0;
                }
                [.., code] if self.filled == RESET_BYTES => {
                    self.record_reset(code);
                    self.filled = 0;
                }
                _ => {}
            }
        }
        self.to_skip -= bytes.len();
    }

    fn record_reset(&self, code: u8) {
        self.count.send_modify(|count| *count += 1);
        if code == PROTOCOL_ERROR {
            log_refused_request(
                self.peer,
                "its headers are too long, as with a large token, or it is not valid HTTP/2",
            );
        }
    }

    /// Waits until the client must open another connection for new calls, or this counter is dropped.
    pub fn wait_for_too_many<'a>(&self, forwarded: &'a ForwardedCalls) -> impl Future<Output = ()> + use<'a> {
        let mut count = self.count.subscribe();
        async move {
            _ = count.wait_for(|&count| count >= RETIRE_AT).await;
            tokio::select! {
                () = forwarded.wait_for_pause() => {}
                _ = count.wait_for(|&count| count >= RETIRE_NOW_AT) => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resets_are_counted_wherever_a_write_ends() {
        // A frame has three bytes of length, a type, flags, four bytes of stream ID, and then its payload.
        let reset = [0, 0, 4, RST_STREAM, 0, 0, 0, 0, 1, 0, 0, 0, 8];
        let empty_settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        let data_of_256_bytes = [&[0, 1, 0, 0, 0, 0, 0, 0, 1][..], &[RST_STREAM; 256]].concat();
        let frames = [&empty_settings[..], &reset, &data_of_256_bytes, &reset].concat();

        for write_size in 1..=frames.len() {
            let mut counter = ResetCounter::default();
            frames.chunks(write_size).for_each(|bytes| counter.record_written(bytes));

            assert_eq!(*counter.count.borrow(), 2, "writes of {write_size} bytes");
        }
    }
}
