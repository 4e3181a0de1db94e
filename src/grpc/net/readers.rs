//! Finds the calls whose clients have stopped reading, and cancels only those. Behind a proxy, the other calls on the
//! same connection belong to other people.
//!
//! hyper does not poll a response that HTTP/2's flow control has blocked, so the response cannot end itself. But each
//! call is a task, and if that task is dropped, `h2` resets the stream and frees what it has queued.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker, ready};

use futures_util::future::AbortHandle;
use http_body::{Body as HttpBody, Frame, SizeHint};
use hyper::HeaderMap;
use hyper::body::{Buf, Bytes};
use parking_lot::Mutex;
use tonic::Status;
use tonic::body::Body;

use super::tasks;

/// A response above this size can exceed its flow-control window, which is rarely under 64 KiB.
const SHORT_RESPONSE_BYTES: usize = 16 * 1024;
/// How long the transport may take to free a cancelled response, in seconds.
const FREE_TIMEOUT: u32 = 5;

/// How much of a waiting response a client must read in how much time.
#[derive(Clone, Copy)]
pub(super) struct MinimumRate {
    bytes: usize,
    pub seconds: u32,
}

impl MinimumRate {
    pub const USUAL: MinimumRate = MinimumRate { bytes: 16 * 1024, seconds: 30 };
    /// Applies while the unread responses of all connections use too much memory.
    pub const STRICT: MinimumRate = MinimumRate { bytes: 1024 * 1024, seconds: 2 };
}

/// The progress of the client in one response.
#[derive(Default)]
struct Reader {
    /// `None` for HTTP/1.1, which cannot end a response without closing its connection.
    task: Option<AbortHandle>,
    unread_bytes: usize,
    /// The bytes that were read, and the seconds that have passed, since the client last kept the minimum rate.
    read_bytes: usize,
    seconds: u32,
    /// Woken when nothing is unread.
    waker: Option<Waker>,
}

/// The connection must close, because cancelling a call is not enough.
pub(super) struct MustClose;

impl Reader {
    fn release(&mut self, bytes: usize) {
        self.unread_bytes -= bytes;
        if self.unread_bytes == 0
            && let Some(waker) = self.waker.take()
        {
            waker.wake();
        }
    }

    /// Counts one more second, and returns whether the call was cancelled.
    fn tick(&mut self, rate: MinimumRate) -> Result<bool, MustClose> {
        if self.unread_bytes == 0 || self.read_bytes >= rate.bytes {
            (self.read_bytes, self.seconds) = (0, 0);
            return Ok(false);
        }

        self.seconds += 1;
        match &self.task {
            Some(task) if task.is_aborted() && self.seconds > FREE_TIMEOUT => Err(MustClose),
            Some(task) if !task.is_aborted() && self.seconds > rate.seconds => {
                task.abort();
                self.seconds = 0;
                Ok(true)
            }
            None if self.seconds > rate.seconds => Err(MustClose),
            _ => Ok(false),
        }
    }
}

/// The responses of one connection.
#[derive(Default)]
pub(super) struct Readers {
    all: Mutex<Vec<Weak<Mutex<Reader>>>>,
    /// Whether the client has ever read any of them. If not, the connection serves nobody.
    has_read: AtomicBool,
}

impl Readers {
    /// Tracks how a response is read. Call this in the task of the call.
    pub fn track(self: Arc<Self>, body: Body) -> TrackedBody {
        let task = tasks::current_abort_handle();
        let reader = Arc::new(Mutex::new(Reader { task, ..Reader::default() }));

        let mut all = self.all.lock();
        if all.len() == all.capacity() {
            all.retain(|reader| reader.strong_count() > 0);
            let live = all.len();
            all.reserve(live);
        }
        all.push(Arc::downgrade(&reader));
        drop(all);

        TrackedBody { body, readers: self, reader, has_ended: false, trailers: None, bytes: 0, is_long: false }
    }

    /// Cancels the calls whose clients read too slowly, and returns their number. Call this every second.
    pub fn cancel_stalled_calls(&self, rate: MinimumRate) -> Result<u64, MustClose> {
        let mut cancelled = 0;
        for reader in self.all.lock().iter().filter_map(Weak::upgrade) {
            cancelled += u64::from(reader.lock().tick(rate)?);
        }
        if cancelled > 0 && !self.has_read.load(Ordering::Relaxed) { Err(MustClose) } else { Ok(cancelled) }
    }
}

/// Bytes of a response, which report how far the transport has sent them.
pub(super) struct TrackedBytes {
    bytes: Bytes,
    readers: Arc<Readers>,
    reader: Arc<Mutex<Reader>>,
}

impl Buf for TrackedBytes {
    fn remaining(&self) -> usize {
        self.bytes.len()
    }

    fn chunk(&self) -> &[u8] {
        &self.bytes
    }

    fn advance(&mut self, count: usize) {
        self.bytes.advance(count);
        self.readers.has_read.store(true, Ordering::Relaxed);

        let mut reader = self.reader.lock();
        reader.read_bytes += count;
        reader.release(count);
    }
}

impl Drop for TrackedBytes {
    fn drop(&mut self) {
        self.reader.lock().release(self.bytes.len());
    }
}

/// A response whose unread bytes are tracked.
pub(super) struct TrackedBody {
    body: Body,
    readers: Arc<Readers>,
    reader: Arc<Mutex<Reader>>,
    has_ended: bool,
    trailers: Option<HeaderMap>,
    bytes: usize,
    /// Whether the response is large or a stream. Its end then waits until all its data has been sent, because `h2`
    /// cannot reset a stream whose end is queued. Other responses end at once, which saves a write to the socket.
    is_long: bool,
}

impl TrackedBody {
    fn track_data(&mut self, bytes: Bytes) -> TrackedBytes {
        self.bytes = self.bytes.saturating_add(bytes.len());
        self.is_long |= self.bytes > SHORT_RESPONSE_BYTES;
        self.reader.lock().unread_bytes += bytes.len();
        TrackedBytes { bytes, readers: Arc::clone(&self.readers), reader: Arc::clone(&self.reader) }
    }

    fn poll_data_sent(&self, cx: &Context<'_>) -> Poll<()> {
        let mut reader = self.reader.lock();
        if reader.unread_bytes == 0 || reader.task.is_none() {
            return Poll::Ready(());
        }
        reader.waker = Some(cx.waker().clone());
        Poll::Pending
    }
}

impl HttpBody for TrackedBody {
    type Data = TrackedBytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<TrackedBytes>, Status>>> {
        if !self.has_ended {
            let polled = Pin::new(&mut self.body).poll_frame(cx)?;
            self.is_long |= polled.is_pending();
            match ready!(polled).map(Frame::into_data) {
                Some(Ok(bytes)) => return Poll::Ready(Some(Ok(Frame::data(self.track_data(bytes))))),
                Some(Err(frame)) => self.trailers = frame.into_trailers().ok(),
                None => {}
            }
            self.has_ended = true;
        }

        if self.is_long {
            ready!(self.poll_data_sent(cx));
        }
        Poll::Ready(self.trailers.take().map(|trailers| Ok(Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        !self.is_long && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn call_is_cancelled_below_the_minimum_rate() {
        // Each row has the bytes that are read each second, and the seconds at which the call and the connection end.
        // A slow call ends one second after the rate's period of 30 or 2 seconds. Its response is never freed here, so
        // the connection follows one second after `FREE_TIMEOUT`. HTTP/1.1 can only close the connection.
        for (rate, is_http2, speed, expected) in [
            (MinimumRate::USUAL, true, 1_000, (None, None)),
            (MinimumRate::USUAL, true, 100, (Some(31), Some(37))),
            (MinimumRate::USUAL, false, 1_000, (None, None)),
            (MinimumRate::USUAL, false, 0, (None, Some(31))),
            (MinimumRate::STRICT, true, 1_000_000, (None, None)),
            (MinimumRate::STRICT, true, 50_000, (Some(3), Some(9))),
        ] {
            let task = is_http2.then(|| AbortHandle::new_pair().0);
            let mut reader = Reader { task, unread_bytes: 1, ..Reader::default() };

            let mut cancelled_at = None;
            let closed_at = (1..100).find(|&second| {
                reader.read_bytes += speed;
                let outcome = reader.tick(rate);
                if matches!(outcome, Ok(true)) {
                    cancelled_at = Some(second);
                }
                outcome.is_err()
            });

            assert_eq!((cancelled_at, closed_at), expected, "{speed} bytes a second");
        }
    }
}
