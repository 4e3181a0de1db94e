//! Per-caller rate and concurrency limits, so that one caller cannot use up the whole service.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::grpc::methods::Kind;
use crate::grpc::net::admission::QuotaOwner;
use crate::identity::Caller;
use crate::telemetry::Wait;
use crate::world::Stopwatch;

/// The burst allowance. An idle caller may make at once as many calls as its rate allows in this period.
const BURST: Duration = Duration::from_secs(2);
/// The suggested retry delay for a call that was rejected because too many others were in progress.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// The rate and concurrency limits for one caller.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Allowance {
    /// The maximum number of calls per second. 0 means no limit.
    pub rate: u32,
    /// The maximum number of calls in progress.
    pub calls: u32,
    /// The maximum number of open endless streams, such as `WatchTable`. A finite stream, such as an export, counts as
    /// a call.
    pub streams: u32,
}

/// The limits for each kind of caller.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Allowances {
    /// The limits for each player.
    pub player: Allowance,
    /// The limits for each caller that is not a player, such as a platform. Anonymous callers are distinguished by
    /// address.
    pub platform: Allowance,
    /// The maximum number of concurrent list calls per caller, so that one caller cannot use all of the dealer's
    /// capacity for reads. Lobby calls, reports and other list calls are counted separately. For a player, the limit is
    /// always one.
    pub lists: u32,
}

/// One caller's current usage.
struct Usage {
    calls: AtomicU32,
    streams: AtomicU32,
    /// One semaphore each for books, lobby calls, reports and other list calls, so that no kind waits for another.
    lists: [Arc<Semaphore>; 4],
    /// When the calls so far would have been made if the caller had made them at its maximum rate, in microseconds on
    /// `CallerLimits::clock`.
    spent_until: AtomicU64,
}

impl Usage {
    fn new(lists: u32) -> Usage {
        Usage {
            calls: AtomicU32::new(0),
            streams: AtomicU32::new(0),
            lists: [1, lists, lists, lists].map(|most| Arc::new(Semaphore::new(most as usize))),
            spent_until: AtomicU64::new(0),
        }
    }
}

/// Tracks each caller's usage and enforces the limits.
pub(in crate::grpc) struct CallerLimits {
    allowances: Allowances,
    clock: Stopwatch,
    usages: Mutex<UsageMap>,
}

#[derive(Default)]
struct UsageMap {
    by_caller: HashMap<QuotaOwner, Arc<Usage>>,
    /// The number of tracked callers at which the idle ones are next removed.
    next_sweep: usize,
}

/// A guard that counts a call as in progress until it is dropped.
pub(super) struct CallGuard {
    usage: Arc<Usage>,
    is_stream: bool,
}

/// A permit that is held while a list call is in progress.
pub(super) struct ListPermit {
    _permit: Option<OwnedSemaphorePermit>,
    /// Keeps the caller's entry in `CallerLimits` from being removed, even after the call is cancelled.
    _usage: Arc<Usage>,
}

impl CallGuard {
    /// Waits until the caller may start another list call of this kind.
    pub async fn acquire_list_permit(&self, kind: Kind) -> ListPermit {
        let [books, lobby, reports, others] = &self.usage.lists;
        let limit = match kind {
            Kind::Books => books,
            Kind::Lobby => lobby,
            Kind::SlowReport => reports,
            _ => others,
        };
        let _wait = Wait::Queue.begin();
        // The semaphore is never closed.
        let permit = Arc::clone(limit).acquire_owned().await.ok();
        ListPermit { _permit: permit, _usage: Arc::clone(&self.usage) }
    }
}

impl Drop for CallGuard {
    fn drop(&mut self) {
        self.usage.in_progress_counter(self.is_stream).fetch_sub(1, Ordering::Relaxed);
    }
}

/// A limit that a caller has reached, and when to retry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct LimitExceeded {
    /// The name of the limited quantity, such as "open streams".
    pub what: &'static str,
    pub limit: u32,
    pub retry_after: Duration,
}

impl Usage {
    const fn in_progress_counter(&self, is_stream: bool) -> &AtomicU32 {
        if is_stream { &self.streams } else { &self.calls }
    }

    /// Counts a call if `allowance` permits it. This runs with the map of callers locked, so no other call can begin
    /// concurrently, although one can end.
    fn try_begin_call(
        self: &Arc<Usage>,
        allowance: &Allowance,
        now: u64,
        is_stream: bool,
    ) -> Result<CallGuard, LimitExceeded> {
        let (what, limit) =
            if is_stream { ("open streams", allowance.streams) } else { ("concurrent calls", allowance.calls) };
        let in_progress = self.in_progress_counter(is_stream);
        if in_progress.load(Ordering::Relaxed) >= limit {
            return Err(LimitExceeded { what, limit, retry_after: RETRY_AFTER });
        }

        if allowance.rate > 0 {
            let spent_until = self.spent_until.load(Ordering::Relaxed).max(now) + 1_000_000 / u64::from(allowance.rate);
            let too_early = (spent_until - now).saturating_sub(to_micros(BURST));
            if too_early > 0 {
                let retry_after = Duration::from_micros(too_early);
                return Err(LimitExceeded { what: "calls per second", limit: allowance.rate, retry_after });
            }
            self.spent_until.store(spent_until, Ordering::Relaxed);
        }

        in_progress.fetch_add(1, Ordering::Relaxed);
        Ok(CallGuard { usage: Arc::clone(self), is_stream })
    }

    /// Whether the caller has no calls in progress and its full burst allowance, so that its entry can be removed.
    fn is_idle(self: &Arc<Usage>, now: u64) -> bool {
        // Each call in progress holds a reference.
        Arc::strong_count(self) == 1 && self.spent_until.load(Ordering::Relaxed) <= now
    }
}

impl CallerLimits {
    pub fn new(allowances: Allowances) -> CallerLimits {
        CallerLimits { allowances, clock: Stopwatch::start(), usages: Mutex::default() }
    }

    /// Counts a call, or returns an error if its caller has reached a limit.
    pub(super) fn try_begin_call(
        &self,
        caller: Option<&Caller>,
        address: Option<IpAddr>,
        is_stream: bool,
    ) -> Result<CallGuard, LimitExceeded> {
        let owner = QuotaOwner::for_caller(caller, address);
        let Allowances { player, platform, lists } = &self.allowances;
        // A player never needs more than one list call at a time.
        let (allowance, lists) = if owner.is_player() { (player, 1) } else { (platform, *lists) };

        let now = to_micros(self.clock.elapsed());
        let mut usages = self.usages.lock();
        if usages.by_caller.len() >= usages.next_sweep {
            usages.by_caller.retain(|_, usage| !usage.is_idle(now));
            usages.next_sweep = 2 * usages.by_caller.len() + 1_000;
        }

        let usage = usages.by_caller.entry(owner).or_insert_with(|| Arc::new(Usage::new(lists)));
        usage.try_begin_call(allowance, now, is_stream)
    }
}

fn to_micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use futures_util::FutureExt;

    use super::*;
    use crate::engine::PlayerId;
    use crate::identity::Role;

    fn caller_limits(player: Allowance, platform: Allowance) -> CallerLimits {
        CallerLimits::new(Allowances { player, platform, lists: 3 })
    }

    fn new_caller(name: &str, player: bool) -> Caller {
        let player = if player { PlayerId::new(name) } else { None };
        let role = if player.is_some() { Role::Player } else { Role::Platform };
        Caller { name: name.to_owned(), roles: vec![role], player, expires: None }
    }

    #[test]
    fn call_and_stream_limits_apply_per_caller() {
        let low = Allowance { rate: 0, calls: 2, streams: 1 };
        let callers = caller_limits(low, Allowance { calls: 3, ..low });
        let ann = new_caller("ann", true);
        let bob = new_caller("bob", true);
        let platform = new_caller("ann", false);
        let home = |last: u16| Some(IpAddr::from([0x2001, 0xdb8, 0, 7, 0, 0, 0, last]));
        let other = Some(IpAddr::from(Ipv4Addr::LOCALHOST));
        // Each row has a caller, an address and the limit on calls. An anonymous caller has a platform's allowance.
        let rows = [(Some(&ann), None, 2), (Some(&bob), None, 2), (Some(&platform), None, 3), (None, other, 3)];

        for (caller, address, most) in rows {
            let mut open: Vec<_> = (0..most).map(|_| callers.try_begin_call(caller, address, false).ok()).collect();
            assert!(open.iter().all(Option::is_some), "{caller:?}");
            let exceeded = callers.try_begin_call(caller, address, false).err().expect("one too many");
            assert_eq!((exceeded.what, exceeded.limit), ("concurrent calls", most));

            let stream = callers.try_begin_call(caller, address, true);
            assert!(stream.is_ok(), "streams are counted separately");
            assert!(callers.try_begin_call(caller, address, true).is_err());

            drop((open.pop(), stream));
            assert!(callers.try_begin_call(caller, address, false).is_ok(), "a call that has ended makes room");
            assert!(callers.try_begin_call(caller, address, true).is_ok());
        }

        // IPv6 addresses in the same /64 count as one caller, because one household has many of them.
        let all: Vec<_> = (0..4).map(|last| callers.try_begin_call(None, home(last), false).ok()).collect();
        assert_eq!(all.iter().flatten().count(), 3);
    }

    /// A caller who floods the service with list calls delays only their own lists.
    #[test]
    fn list_calls_queue_separately_for_each_caller() {
        let many = Allowance { rate: 0, calls: 1_000, streams: 0 };
        let callers = caller_limits(many, many);

        let mut held = Vec::new();
        // A platform may run three lists at once, and a player one. All earlier callers keep their permits.
        for (name, is_player, most) in [("lobby", false, 3), ("ann", true, 1), ("bob", true, 1)] {
            let call = |_| callers.try_begin_call(Some(&new_caller(name, is_player)), None, false).expect("a call");
            let calls: Vec<_> = (0..100).map(call).collect();
            let lists: Vec<_> =
                calls.iter().map_while(|call| call.acquire_list_permit(Kind::List).now_or_never()).collect();

            assert_eq!(lists.len(), most, "{name}");
            held.push(lists);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn rate_limit_allows_a_burst_after_idling() {
        let slow = Allowance { rate: 1, calls: 100, streams: 100 };
        let callers = caller_limits(slow, Allowance { rate: 0, ..slow });
        let ann = new_caller("ann", true);
        let platform = new_caller("platform", false);

        // The rate is one call a second.
        assert!((0..BURST.as_secs()).all(|_| callers.try_begin_call(Some(&ann), None, false).is_ok()));
        let exceeded = callers.try_begin_call(Some(&ann), None, false).err().expect("too fast");
        assert!(
            exceeded.retry_after > Duration::ZERO && exceeded.retry_after <= Duration::from_secs(1),
            "{exceeded:?}"
        );

        assert!((0..10_000).all(|_| callers.try_begin_call(Some(&platform), None, false).is_ok()), "0 is no limit");
    }
}
