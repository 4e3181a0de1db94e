//! Tables that no dealer has a timer for, because of a crash or a pause. Their hands are settled here. If they wait for
//! a player, or for the next deal, this dealer takes over their clock.

use std::collections::BTreeMap;

use super::cached_table::{CachedTable, HandAt};
use super::clock::{LATE, NOTHING_TO_DO};
use super::commit::Done;
use super::context::RequestContext;
use super::place::TablePlace;
use super::table_request::TableRequest;
use super::{Dealer, DealerError};
use crate::engine::Seat;
use crate::ledger::{HandId, Seq, TableId};
use crate::record::Micros;
use crate::store;

/// How many hands are read at once.
const PAGE: u32 = 100;

/// How long the dealer waits before it tries again to settle a hand: at first, and at most. The time doubles.
const PAUSE: [i64; 2] = [10_000_000, 3_600_000_000];

/// An open hand.
#[derive(Debug)]
pub struct OpenHand {
    /// Its table.
    pub table: TableId,
    /// Its id.
    pub id: HandId,
    /// Its number.
    pub hand: u64,
    /// What it waits for, or what is wrong with its records.
    pub waits: Result<Waits, DealerError>,
    /// The settlement should open the deck, and this dealer does not have its key.
    pub needs_key: bool,
}

/// What an open hand waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Waits {
    /// For a player's action.
    Player(Seat),
    /// For Settle, or until this time, when the dealer settles it.
    Settle(Micros),
}

/// The idle hands that a dealer has looked at, so that it does not load them again and again.
#[derive(Debug, Default)]
pub struct IdleHands(BTreeMap<TableId, Idle>);

#[derive(Clone, Copy, Debug)]
struct Idle {
    hand: HandId,
    seq: Seq,
    /// When to look again, and how long that is from now. `None` if the hand waits for a player without a clock.
    again: Option<(i64, i64)>,
    /// The round in which it was last seen.
    round: u64,
}

impl IdleHands {
    /// Whether there is nothing to do for this hand now.
    fn can_wait(&mut self, open: &store::OpenHand, now: i64, round: u64) -> bool {
        let same = |idle: &&mut Idle| idle.hand == open.hand && idle.seq == open.seq;
        let Some(idle) = self.0.get_mut(&open.table).filter(same) else { return false };
        idle.round = round;
        idle.again.is_none_or(|(again, _)| again > now)
    }

    fn can_wait_until(&mut self, open: &store::OpenHand, until: Option<Micros>, round: u64) {
        let again = until.map(|until| (until.0, PAUSE[0]));
        self.0.insert(open.table, Idle { hand: open.hand, seq: open.seq, again, round });
    }

    fn has_failed(&mut self, open: &store::OpenHand, now: i64, round: u64) {
        let before = self.0.get(&open.table).filter(|idle| idle.hand == open.hand).and_then(|idle| idle.again);
        let pause = before.map_or(PAUSE[0], |(_, pause)| (2 * pause).min(PAUSE[1]));
        let again = Some((now.saturating_add(pause), pause));
        self.0.insert(open.table, Idle { hand: open.hand, seq: open.seq, again, round });
    }
}

/// What was found of a hand that nobody has moved for a while.
enum Found {
    /// It is settled. Says whether this call did it.
    Settled(bool),
    /// Nothing is due yet. Says when to look again. `None`: not before it has moved.
    NotDue(Option<Micros>),
}

/// The result of one search for hands that must be settled.
#[derive(Debug, Default)]
pub struct Round {
    /// Hands that this dealer has settled.
    pub settled: u32,
    /// Hands whose tables were busy.
    pub busy: u32,
    /// Hands that it could not settle, and why.
    pub failed: Vec<(TableId, u64, DealerError)>,
}

impl Round {
    /// Notes why a hand was not settled. Says whether that is a fault of the hand.
    fn note(&mut self, table: TableId, hand: u64, why: DealerError) -> Result<bool, DealerError> {
        match why {
            DealerError::Store(error) if error.is_outage() => return Err(error.into()),
            // The next search finds the hand again.
            DealerError::Busy | DealerError::Crowded { .. } | DealerError::Store(store::StoreError::Busy) => {
                self.busy += 1;
                return Ok(false);
            }
            why => self.failed.push((table, hand, why)),
        }
        Ok(true)
    }
}

impl Dealer {
    /// Settles all hands that are played out and have waited too long. If several dealers do this at once, each hand is
    /// still settled once. A hand that cannot be settled is tried again after a pause, which grows to an hour.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn settle_overdue(&self, idle: &mut IdleHands) -> Result<Round, DealerError> {
        let (now, mut after, mut done) = (self.now().0, None, Round::default());
        let round = idle.0.values().map(|idle| idle.round).max().unwrap_or(0) + 1;
        loop {
            let page = self.noted(self.store.overdue_hands(after, PAGE).await)?;
            let Some(last) = page.last() else { break };
            after = Some(last.table);
            for open in &page {
                if idle.can_wait(open, now, round) || self.is_timing(open) {
                    continue;
                }
                match self.settle_for_nobody(open.table, open.number).await {
                    Ok(Found::Settled(is_new)) => done.settled += u32::from(is_new),
                    Ok(Found::NotDue(until)) => idle.can_wait_until(open, until, round),
                    Err(error) => {
                        if done.note(open.table, open.number, error)? {
                            idle.has_failed(open, now, round);
                        }
                    }
                }
            }
        }
        idle.0.retain(|_, idle| idle.round == round);
        Ok(done)
    }

    /// Whether this dealer has the timer for the player to act. Then a long turn costs no read.
    fn is_timing(&self, open: &store::OpenHand) -> bool {
        self.cache.peek(open.table).is_some_and(|cached| {
            let place = TablePlace::of(&cached);
            let is_current = place.hand == Some(open.hand) && place.hand_tip.seq == open.seq;
            is_current && cached.turn_began().is_some() && self.timers.covers(open.table, &place)
        })
    }

    /// Settles these hands, if they are due.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn settle_due(&self, hands: &[(TableId, u64)]) -> Result<Round, DealerError> {
        let mut done = Round::default();
        for &(table, hand) in hands {
            match self.settle_for_nobody(table, hand).await {
                Ok(found) => done.settled += u32::from(matches!(found, Found::Settled(true))),
                Err(error) => _ = done.note(table, hand, error)?,
            }
        }
        Ok(done)
    }

    /// Takes over the clock of tables where a dealer must deal the next hand or let a player go, and none does it.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn take_over_tables(&self) -> Result<(), DealerError> {
        let mut after = None;
        let soon = Micros(self.now().0.saturating_add(NOTHING_TO_DO));
        loop {
            let page = self.noted(self.store.idle_tables(after, PAGE).await)?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(*last);
            for table in page {
                if !self.timers.looks_at(table, soon) {
                    self.timers.set(table, self.now(), None);
                }
            }
        }
    }

    /// Takes over the clock of a hand that waits for a player, if no dealer acts for them in time. Says when to look
    /// again.
    fn take_over(&self, cached: &CachedTable) -> Option<Micros> {
        let due = cached.duty()?.at.max(cached.latest.as_ref()?.moved_at);
        // Until then, the dealer that has the timer may still be there.
        let lost = Micros(due.0.saturating_add(LATE));
        let now = self.now();
        if lost > now && !cached.is_from_the_future(now) {
            return Some(lost);
        }
        if !self.timers.covers(cached.id, &TablePlace::of(cached)) {
            self.timers.set(cached.id, now, None);
        }
        Some(now)
    }

    /// Settles a hand that nobody settled.
    async fn settle_for_nobody(&self, table: TableId, hand: u64) -> Result<Found, DealerError> {
        let cached = self.snapshot(table).await?;
        if cached.latest().is_some_and(|latest| latest.hand.waits_for().is_some()) {
            return Ok(Found::NotDue(self.take_over(&cached)));
        }
        let settles_at = cached.latest().and_then(|latest| latest.settles_at());
        let now = self.now();
        if let Some(due) = settles_at.filter(|due| *due > now && !cached.is_from_the_future(now)) {
            return Ok(Found::NotDue(Some(due)));
        }
        match self.carry_out(table, &RequestContext::of_settlement(), &TableRequest::Settle { hand }).await {
            Ok(Done { is_new: true, .. }) => {
                tracing::info!(%table, hand, "settled by the dealer, because nobody called Settle in time");
                Ok(Found::Settled(true))
            }
            // Somebody else was faster.
            Ok(_) | Err(DealerError::Rejected { .. }) => Ok(Found::Settled(false)),
            Err(error) => Err(error),
        }
    }

    /// A page of open hands, in the order of their tables, and the table after which the next page begins.
    ///
    /// # Errors
    /// If the store fails. Damaged records of one table are reported in its [`OpenHand`].
    pub async fn open_hands(&self, after: Option<TableId>) -> Result<(Vec<OpenHand>, Option<TableId>), DealerError> {
        let page = self.store.open_hands(after, PAGE).await?;
        let next = page.last().map(|open| open.table);
        let mut hands = Vec::with_capacity(page.len());
        for open in page {
            let (table, id, hand) = (open.table, open.hand, open.number);
            match self.earlier_hand(table, hand).await {
                Ok(loaded) => {
                    let of = loaded.get();
                    let needs_key = of.hand.opening().settings.open_decks
                        && self.store.deck(id).await?.is_some_and(|deck| !self.has_key(&deck.key_id));
                    hands.extend(waits(of).map(|waits| OpenHand { table, id, hand, waits: Ok(waits), needs_key }));
                }
                Err(DealerError::Store(error)) if error.is_outage() => return Err(error.into()),
                Err(error) => hands.push(OpenHand { table, id, hand, waits: Err(error), needs_key: false }),
            }
        }
        Ok((hands, next))
    }
}

/// `None` if the hand has ended since.
fn waits(of: HandAt<'_>) -> Option<Waits> {
    of.hand.waits_for().map(Waits::Player).or_else(|| of.settles_at().map(Waits::Settle))
}
