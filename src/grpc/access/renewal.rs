//! Tracks the long-lived tokens and client certificates that are in use, so that an operator can renew them in time.
//!
//! A dealer knows only the credentials that it sees in calls. Times are in seconds since 1970.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI64, Ordering};

use crate::engine::Micros;
use crate::identity::Caller;
use crate::telemetry::RoleCredentials;

const MINUTE: i64 = 60;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;

/// A credential with a shorter lifetime is not tracked, because its holder must already renew it automatically.
const MIN_LIFETIME: i64 = DAY;
/// A credential expires soon during the last quarter of its lifetime, but for no longer than this.
const MAX_NOTICE: i64 = 7 * DAY;
/// How long a credential counts as in use after its last call. This covers a job that runs once a day.
const IN_USE: i64 = 25 * HOUR;
/// Replaces `IN_USE` if the same caller also uses a credential that expires later, as in a rolling restart.
const IN_USE_BESIDE_NEWER: i64 = 10 * MINUTE;
/// The interval between warnings about one credential.
const WARNING_INTERVAL: i64 = HOUR;
/// The maximum number of tracked credentials. Beyond it, the one that expires last is dropped.
const MAX_TRACKED: usize = 1_000;

const fn to_seconds(Micros(time): Micros) -> i64 {
    time / 1_000_000
}

/// The lifetime of a credential that is tracked.
pub(super) struct Lifetime {
    expires_soon: i64,
    expires: i64,
    /// The last second in which the credential was used.
    last_use: AtomicI64,
}

impl Lifetime {
    /// Returns `None` for a player, and for a credential that is short-lived or never expires.
    pub fn new(caller: &Caller, start: Micros) -> Option<Lifetime> {
        if caller.player.is_some() {
            return None;
        }

        let expires = to_seconds(caller.expires?);
        let length = expires - to_seconds(start);
        let expires_soon = expires - MAX_NOTICE.min(length / 4);
        (length >= MIN_LIFETIME).then(|| Lifetime { expires_soon, expires, last_use: AtomicI64::new(0) })
    }

    /// Returns `true` at most once per second, so that most calls need not lock the [`CredentialsInUse`].
    pub fn is_first_use_in_second(&self, now: Micros) -> bool {
        let now = to_seconds(now);
        self.last_use.load(Ordering::Relaxed) != now && self.last_use.swap(now, Ordering::Relaxed) != now
    }
}

struct Usage {
    expires_soon: i64,
    last_use: i64,
    next_warning: i64,
}

/// A caller's name, and the names of their roles.
type Holder = (String, Vec<&'static str>);

/// The tracked credentials, by holder and expiry time.
#[derive(Default)]
pub(super) struct CredentialsInUse(BTreeMap<(Holder, i64), Usage>);

impl CredentialsInUse {
    /// Records a call. If a warning is due, returns the number of whole hours until the credential expires, which is
    /// negative afterwards.
    pub fn record_use(&mut self, caller: &Caller, lifetime: &Lifetime, now: Micros) -> Option<i64> {
        let now = to_seconds(now);
        let mut roles: Vec<_> = caller.roles.iter().map(|role| role.name()).collect();
        roles.sort_unstable();
        let key = ((caller.name.clone(), roles), lifetime.expires);

        if !self.0.contains_key(&key) {
            // Assume that this credential replaces the holder's earlier ones. Any that is used again is tracked again.
            self.0.retain(|(holder, expires), usage| {
                now - usage.last_use <= IN_USE && (*holder != key.0 || *expires > lifetime.expires)
            });
            if self.0.len() >= MAX_TRACKED {
                let latest = self.0.keys().max_by_key(|(_, expires)| *expires).cloned();
                self.0.retain(|key, _| Some(key) != latest.as_ref());
            }
        }

        let expires_soon = lifetime.expires_soon;
        let usage = self.0.entry(key).or_insert(Usage { expires_soon, last_use: now, next_warning: expires_soon });
        usage.last_use = now;
        if now < usage.next_warning {
            return None;
        }

        usage.next_warning = now + WARNING_INTERVAL;
        Some((lifetime.expires - now).div_euclid(HOUR))
    }

    /// Summarises the credentials that are still in use, for each role that has any.
    pub fn summarise(&self, now: Micros) -> Vec<RoleCredentials> {
        let now = to_seconds(now);
        let mut by_role = BTreeMap::new();
        let mut entries = self.0.iter().peekable();

        while let Some(((holder, expires), usage)) = entries.next() {
            let has_newer = entries.peek().is_some_and(|((next, _), _)| next == holder);
            if now - usage.last_use > if has_newer { IN_USE_BESIDE_NEWER } else { IN_USE } {
                continue;
            }

            for &role in &holder.1 {
                let summary =
                    by_role.entry(role).or_insert(RoleCredentials { role, first_expiry: u64::MAX, expiring: 0 });
                summary.first_expiry = summary.first_expiry.min(expires.unsigned_abs());
                summary.expiring += u64::from(now >= usage.expires_soon);
            }
        }
        by_role.into_values().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::Role;

    const fn at(seconds: i64) -> Micros {
        Micros(seconds * 1_000_000)
    }

    fn issue(name: &str, role: Role, start: i64, end: i64) -> (Caller, Option<Lifetime>) {
        let caller = Caller::new(name, vec![role], Some(at(end))).expect("a caller");
        let lifetime = Lifetime::new(&caller, at(start));
        (caller, lifetime)
    }

    #[test]
    fn notice_depends_on_role_and_lifetime() {
        // A token of a day or more gets notice for a quarter of its life, and at most a week. Players get none.
        for (role, length, notice) in [
            (Role::Player, 30 * DAY, None),
            (Role::Platform, DAY - 1, None),
            (Role::Platform, DAY, Some(6 * HOUR)),
            (Role::Auditor, 30 * DAY, Some(7 * DAY)),
        ] {
            let (_, lifetime) = issue("x", role, DAY, DAY + length);
            assert_eq!(lifetime.map(|it| it.expires - it.expires_soon), notice, "{role:?} for {length} s");
        }
    }

    #[test]
    fn token_is_reported_until_its_replacement_has_taken_over() {
        let old = issue("lobby", Role::Platform, 0, 30 * DAY);
        let new = issue("lobby", Role::Platform, 25 * DAY, 55 * DAY);
        let mut in_use = CredentialsInUse::default();

        // Each row has a time, the token of a call at that time, and the hours left according to its warning. The
        // metrics are the day of the first expiry, and the number of tokens that expire soon.
        for (now, token, warning, metrics) in [
            (DAY, Some(&old), None, Some((30, 0))),
            (3 * DAY, None, None, None),
            (23 * DAY, Some(&old), Some(168), Some((30, 1))),
            (23 * DAY + MINUTE, Some(&old), None, Some((30, 1))),
            (25 * DAY, Some(&old), Some(120), Some((30, 1))),
            (25 * DAY + 1, Some(&new), None, Some((55, 0))),
            // One server still has the old token.
            (25 * DAY + 2, Some(&old), Some(119), Some((30, 1))),
            (25 * DAY + 3, Some(&new), None, Some((30, 1))),
            (25 * DAY + 11 * MINUTE, None, None, Some((55, 0))),
            (55 * DAY - 1, Some(&new), Some(0), Some((55, 1))),
            (56 * DAY, None, None, Some((55, 1))),
        ] {
            let warned = token.and_then(|(caller, lifetime)| in_use.record_use(caller, lifetime.as_ref()?, at(now)));
            let summary = in_use.summarise(at(now)).pop().map(|it| (it.first_expiry / DAY.unsigned_abs(), it.expiring));
            assert_eq!((warned, summary), (warning, metrics), "at {now}");
        }
    }

    #[test]
    fn many_callers_share_one_series_and_keep_the_first_expiry() {
        let mut in_use = CredentialsInUse::default();

        // There are more callers than `MAX_TRACKED`, and each token expires a second after the previous one.
        for number in 0..1_100 {
            let (caller, lifetime) = issue(&format!("job-{number}"), Role::Cashier, 0, 2 * DAY + number);
            in_use.record_use(&caller, &lifetime.expect("long-lived"), at(1));
        }

        assert_eq!(in_use.0.len(), MAX_TRACKED);
        let first_expiry = 2 * DAY.unsigned_abs();
        assert_eq!(in_use.summarise(at(1)), [RoleCredentials { role: "cashier", first_expiry, expiring: 0 }]);
    }
}
