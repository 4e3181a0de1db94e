//! A socket wrapper that throttles reads, and closes the connection if the client stalls.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind, IoSlice};
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Interval, MissedTickBehavior, Sleep, interval, sleep};
use tokio_rustls::server::TlsStream;

use super::memory::Budget;
use super::readers::{MinimumRate, Readers};
use super::resets::ResetCounter;
use crate::os;
use crate::world::Stopwatch;

/// The bytes that an HTTP/2 client sends first.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// How long the client may take to send the preface, in seconds.
const PREFACE_TIMEOUT: u32 = 10;
/// How long an HTTP/1.1 client may leave data unacknowledged. HTTP/1.1 has no pings, but streams send something every
/// 15 seconds, so a reader that has vanished is detected within 40 seconds.
const ACK_TIMEOUT: Duration = Duration::from_secs(20);
/// How long to wait for the client to close its side of the connection after we close ours, in seconds.
const CLOSE_TIMEOUT: u32 = 2;

/// How many bytes a client may send per second. Ten thousand actions per second need less than half of this rate.
/// Without the limit, a client could keep the CPUs busy with useless data.
const READ_RATE: u64 = 8 * 1024 * 1024;
/// The burst allowance. An idle client may send at once as much data as `READ_RATE` allows in this period.
const READ_BURST: Duration = Duration::from_millis(50);

/// Limits how fast a client can send.
struct ReadThrottle {
    clock: Stopwatch,
    /// When the bytes received so far would have arrived if the client had sent them at `READ_RATE`, as a time on
    /// `clock`.
    until: Duration,
    /// If set, reading is paused until this timer fires.
    pause: Option<Pin<Box<Sleep>>>,
}

impl ReadThrottle {
    fn new() -> ReadThrottle {
        ReadThrottle { clock: Stopwatch::start(), until: Duration::ZERO, pause: None }
    }

    fn poll_pause(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(cx));
            self.pause = None;
        }
        Poll::Ready(())
    }

    fn record_bytes_read(&mut self, bytes: usize) {
        let now = self.clock.elapsed();
        self.until = self.until.max(now) + Duration::from_micros(bytes as u64 * 1_000_000 / READ_RATE);
        let ahead = self.until.saturating_sub(now);
        if ahead > 2 * READ_BURST {
            self.pause = Some(Box::pin(sleep(ahead.saturating_sub(READ_BURST))));
        }
    }
}

/// The number of connections closed for each reason since the counts were last logged.
#[derive(Default)]
pub(in crate::grpc) struct CloseCounts {
    /// The TLS handshake failed.
    pub no_tls: FailureCounter,
    /// The client did not send the HTTP/2 preface in time.
    pub no_preface: AtomicU64,
    /// The client did not read its responses.
    pub not_reading: AtomicU64,
    /// The calls that were cancelled for that reason, while their connections stayed open.
    pub reset_calls: AtomicU64,
}

/// The most causes that are counted separately. A client can choose some of an error's text.
const MAX_CAUSES: usize = 20;

/// The failures since they were last logged, by the text of their error.
#[derive(Default)]
pub(super) struct FailureCounter(Mutex<BTreeMap<String, Failures>>);

pub(super) struct Failures {
    pub count: u64,
    /// The address of the first client.
    pub peer: Option<IpAddr>,
}

impl FailureCounter {
    pub fn record_failure(&self, error: &io::Error, peer: Option<IpAddr>) {
        let mut failures = self.0.lock();
        let mut cause = error.to_string();
        if failures.len() >= MAX_CAUSES && !failures.contains_key(&cause) {
            "other errors".clone_into(&mut cause);
        }
        failures.entry(cause).or_insert(Failures { count: 0, peer }).count += 1;
    }

    pub fn take_failures(&self) -> BTreeMap<String, Failures> {
        std::mem::take(&mut self.0.lock())
    }
}

/// A byte stream to and from a client, with or without TLS.
pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {
    /// Makes the operating system close the connection if the client stops acknowledging data. Only Linux can do this.
    fn set_ack_timeout(&self);
}

impl Stream for TcpStream {
    fn set_ack_timeout(&self) {
        // On Linux, an error means that the connection is lost, so the next read fails.
        let _ = os::set_ack_timeout(self, ACK_TIMEOUT);
    }
}

impl Stream for TlsStream<TcpStream> {
    fn set_ack_timeout(&self) {
        self.get_ref().0.set_ack_timeout();
    }
}

pub(super) type Socket = Box<dyn Stream>;

/// A client's connection.
pub(super) struct Connection {
    stream: Socket,
    budget: Arc<Budget>,
    closed: Arc<CloseCounts>,
    /// The number of preface bytes that have not arrived yet.
    missing_preface: usize,
    every_second: Interval,
    /// The seconds spent waiting for the preface, or for the end of the shutdown.
    seconds: u32,
    /// The number of seconds for which writes to the client have been blocked, or 0 if the last write succeeded.
    blocked: u32,
    /// Whether the write side has been shut down.
    is_shut_down: bool,
    limit: ReadThrottle,
    pub readers: Arc<Readers>,
    pub resets: ResetCounter,
    /// Set by the transport when the connection begins to close, and cleared when anything arrives from the client.
    pub is_silent: Arc<AtomicBool>,
    /// Set once the client has sent something other than the HTTP/2 preface.
    pub is_http1: Arc<AtomicBool>,
}

impl Connection {
    /// Wraps a socket. Must be called within a Tokio runtime.
    pub fn new(stream: Socket, budget: Arc<Budget>, closed: Arc<CloseCounts>) -> Connection {
        let mut every_second = interval(Duration::from_secs(1));
        every_second.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Connection {
            stream,
            budget,
            closed,
            missing_preface: PREFACE.len(),
            every_second,
            seconds: 0,
            blocked: 0,
            is_shut_down: false,
            limit: ReadThrottle::new(),
            readers: Arc::default(),
            resets: ResetCounter::default(),
            is_silent: Arc::default(),
            is_http1: Arc::default(),
        }
    }

    /// Returns an error if the client has stalled. Every read and write calls this, and `every_second` wakes the
    /// transport so that the check also runs on an idle connection.
    fn check_client_not_stalled(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        while self.every_second.poll_tick(cx).is_ready() {
            if self.missing_preface > 0 {
                self.seconds += 1;
                if self.seconds > PREFACE_TIMEOUT {
                    self.closed.no_preface.fetch_add(1, Ordering::Relaxed);
                    return Err(io::Error::new(ErrorKind::TimedOut, "the client does not speak HTTP/2"));
                }
                continue;
            }

            let rate = if self.budget.is_total_unread_high() { MinimumRate::STRICT } else { MinimumRate::USUAL };
            self.blocked += u32::from(self.blocked > 0);
            match self.readers.cancel_stalled_calls(rate) {
                Ok(calls) if self.blocked <= rate.seconds => {
                    _ = self.closed.reset_calls.fetch_add(calls, Ordering::Relaxed);
                }
                _ => {
                    self.closed.not_reading.fetch_add(1, Ordering::Relaxed);
                    return Err(io::Error::new(ErrorKind::TimedOut, "the client is not reading its responses"));
                }
            }
        }
        Ok(())
    }

    fn write_with_stall_check(
        &mut self,
        cx: &mut Context<'_>,
        write: impl FnOnce(Pin<&mut Socket>, &mut Context<'_>) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        self.check_client_not_stalled(cx)?;
        let written = write(Pin::new(&mut self.stream), cx);
        self.blocked = if written.is_pending() { self.blocked.max(1) } else { 0 };
        self.count_timeout(written)
    }

    /// Counts the HTTP/2 resets in the first `written` bytes of `slices`.
    fn count_resets(&mut self, slices: &[IoSlice<'_>], mut written: usize) {
        if self.is_http1.load(Ordering::Relaxed) {
            return;
        }

        for slice in slices {
            let length = slice.len().min(written);
            self.resets.record_written(&slice[..length]);
            written -= length;
        }
    }

    /// Counts the connection as not reading if the operating system has closed it because of `ACK_TIMEOUT`.
    fn count_timeout<T>(&self, outcome: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        if matches!(&outcome, Poll::Ready(Err(error)) if error.kind() == ErrorKind::TimedOut) {
            self.closed.not_reading.fetch_add(1, Ordering::Relaxed);
        }
        outcome
    }

    /// Compares the next bytes from the client with the rest of the HTTP/2 preface.
    fn match_preface(&mut self, received: &[u8]) {
        let expected = &PREFACE[PREFACE.len() - self.missing_preface..];
        self.missing_preface = self.missing_preface.saturating_sub(received.len());
        if received.iter().zip(expected).any(|(received, expected)| received != expected) {
            self.is_http1.store(true, Ordering::Relaxed);
            self.stream.set_ack_timeout();
        }
    }
}

impl AsyncRead for Connection {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.check_client_not_stalled(cx)?;
        ready!(self.limit.poll_pause(cx));

        let before = buffer.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(cx, buffer);
        if read.is_ready() {
            self.is_silent.store(false, Ordering::Relaxed);
        }

        let bytes = buffer.filled().len() - before;
        if self.missing_preface > 0 {
            self.match_preface(&buffer.filled()[before..]);
        }
        if bytes > 0 {
            let wasted = self.budget.take_wasted_bytes();
            self.limit.record_bytes_read(bytes + wasted);
        }
        self.count_timeout(read)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let written = ready!(self.write_with_stall_check(cx, |stream, cx| stream.poll_write(cx, bytes)))?;
        self.count_resets(&[IoSlice::new(bytes)], written);
        Poll::Ready(Ok(written))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(self.write_with_stall_check(cx, |stream, cx| stream.poll_write_vectored(cx, slices)))?;
        self.count_resets(slices, written);
        Poll::Ready(Ok(written))
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    /// Shuts down the write side, then waits for the client to close the connection. Data arriving after a full close
    /// would make the OS reset the connection, and the client could lose its last responses.
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.is_shut_down {
            ready!(Pin::new(&mut self.stream).poll_shutdown(cx))?;
            (self.is_shut_down, self.seconds) = (true, 0);
        }

        // Poll the timer before reading. A client that keeps sending would exhaust Tokio's cooperative task budget, and
        // the timer would then never fire.
        while self.every_second.poll_tick(cx).is_ready() {
            self.seconds += 1;
            if self.seconds > CLOSE_TIMEOUT {
                return Poll::Ready(Ok(()));
            }
        }

        let mut ignored = [0; 16 * 1024];
        loop {
            let mut buffer = ReadBuf::new(&mut ignored);
            if ready!(Pin::new(&mut self.stream).poll_read(cx, &mut buffer)).is_err() || buffer.filled().is_empty() {
                return Poll::Ready(Ok(()));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn reads_pause_when_client_exceeds_rate() {
        let mut limit = ReadThrottle::new();
        limit.record_bytes_read(64 * 1024);
        assert!(limit.pause.is_none(), "a long request is normal");

        // Twenty more are far above the burst allowance of about 400 KiB.
        (0..20).for_each(|_| limit.record_bytes_read(64 * 1024));
        assert!(limit.pause.is_some());
    }
}
