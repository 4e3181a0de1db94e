//! Spectators see a hand later than its players, if the table had a `spectator_delay` when the hand began.

use std::collections::BTreeMap;
use std::time::Duration;

use super::cached_table::{CachedTable, EarlierHand, HandAt};
use super::context::RequestContext;
use super::step::Step;
use super::{Dealer, DealerError, TableAnswer, TablePlace};
use crate::engine::{Chips, DealtIn, PerSeat, Viewer};
use crate::ledger::TableId;
use crate::record::Micros;

/// How far spectators of a hand are behind, in microseconds. Before the first hand, the settings of the table say it.
fn delay(table: &CachedTable, of: Option<HandAt<'_>>) -> i64 {
    let settings = of.map_or(table.table.settings(), |of| &of.hand.opening().settings);
    i64::from(settings.spectator_delay_ms) * 1000
}

/// What spectators know of a table while its latest hand is kept from them.
struct Late {
    /// What the players had in front before the first hand that is kept back.
    chips: PerSeat<Chips>,
    /// The hand before that. `None` if there is none, or if it is archived.
    last: Option<EarlierHand>,
    /// How many hands were dealt until then.
    hands: u64,
}

impl Late {
    /// Goes back to before a hand with these players. They may have changed seats since.
    fn go_back(&mut self, now: &CachedTable, dealt_in: &[DealtIn]) {
        for dealt in dealt_in {
            if let Some(seat) = now.table.seat_of(&dealt.player) {
                self.chips[seat] = dealt.stack;
            }
        }
        self.hands -= 1;
    }

    /// Adds the part of the next hand whose delay has passed.
    fn go_on(&mut self, now: &CachedTable, begun: EarlierHand) {
        let hand = begun.get().hand;
        for (seat, player) in hand.players() {
            if let Some(seat) = hand.player_id(seat).and_then(|id| now.table.seat_of(id)) {
                self.chips[seat] = player.stack;
            }
        }
        self.hands += 1;
        self.last = Some(begun);
    }
}

/// What lies between a spectator's stream and the present.
#[derive(Default)]
pub(super) struct Backlog {
    /// How far the stream has come. It never shows an older state.
    pub seen: TablePlace,
    /// The viewer has taken a seat since then, so the steps in between are not hidden any more.
    pub is_released: bool,
    /// A cache of the hands that are over but still hidden, by number. Without it, each update would read them all.
    hidden: BTreeMap<u64, HiddenHand>,
}

struct HiddenHand {
    ended_at: Micros,
    delay: i64,
    dealt_in: Vec<DealtIn>,
}

impl CachedTable {
    /// Whether this viewer neither sits here nor plays the latest hand.
    pub(super) fn is_spectator(&self, viewer: &Viewer) -> bool {
        match viewer {
            Viewer::Public => true,
            Viewer::Player(player) => {
                self.table.seat_of(player).is_none() && self.table.hand().seat_of(player).is_none()
            }
            Viewer::Auditor => false,
        }
    }

    /// Whether this player sees the latest hand later than others. The platform itself does not, because it runs the
    /// table.
    pub(super) fn is_behind(&self, viewer: &Viewer) -> bool {
        matches!(viewer, Viewer::Player(_)) && self.is_spectator(viewer) && delay(self, self.latest()) > 0
    }
}

impl Dealer {
    /// How long something that happened at this time must still be kept from spectators, in microseconds. If the clock
    /// was set back, nobody waits longer than the delay.
    fn time_left(&self, at: Micros, delay: i64) -> i64 {
        if delay == 0 { 0 } else { at.0.saturating_add(delay).saturating_sub(self.now().0).clamp(0, delay) }
    }

    /// How long a step must still be kept from this viewer. Who has a seat by now does not wait any more.
    pub(super) fn time_until_shown(&self, step: &Step, now: &CachedTable, viewer: &Viewer) -> Duration {
        if !now.is_spectator(viewer) {
            return Duration::ZERO;
        }
        let (told, hand) = (step.events().iter().map(|event| event.at).max(), step.hand());
        let left = |at| self.time_left(at, delay(&step.table, hand));
        let (told, shown) = (told.map_or(0, left), hand.map_or(0, |of| left(of.cached.log.at)));
        Duration::from_micros(told.max(shown).unsigned_abs())
    }

    /// Refuses a hand to a player who has to wait for it.
    pub(super) async fn check_delay(&self, of: HandAt<'_>, viewer: &Viewer) -> Result<(), DealerError> {
        let Viewer::Player(player) = viewer else { return Ok(()) };
        let delay = i64::from(of.hand.opening().settings.spectator_delay_ms) * 1000;
        if of.hand.seat_of(player).is_some() || self.time_left(of.cached.log.at, delay) == 0 {
            return Ok(());
        }
        let is_spectator = self.snapshot(of.table).await?.is_spectator(viewer);
        if is_spectator { Err(DealerError::HandUnknown(of.cached.log.id)) } else { Ok(()) }
    }

    /// Refuses a command to a hand if its answer is for a player who has to wait for this hand.
    pub(super) async fn check_answer(
        &self,
        table: TableId,
        context: &RequestContext,
        viewer: &Viewer,
    ) -> Result<(), DealerError> {
        // Players who act see their own hand, so this usually reads nothing.
        let known = self.cache.slot(table).latest();
        if *viewer == Viewer::Public || known.is_some_and(|known| !known.is_behind(viewer)) {
            return Ok(());
        }
        let is_behind = self.snapshot(table).await?.is_behind(viewer);
        if is_behind { Err(DealerError::HandUnknown(context.hand.unwrap_or_default())) } else { Ok(()) }
    }

    /// The table as a spectator may see it. It shows the last hand that is not kept back any more.
    pub(super) async fn show_late(
        &self,
        cached: &CachedTable,
        viewer: &Viewer,
        backlog: &mut Backlog,
    ) -> Result<TableAnswer, DealerError> {
        let Some(late) = self.late(cached, backlog).await? else {
            return self.show_with(cached, cached.latest(), viewer).await;
        };
        let answer = self.show_with(cached, late.last.as_ref().map(EarlierHand::get), viewer).await?;
        Ok(TableAnswer { chips: late.chips, next_hand: late.hands + 1, ..answer })
    }

    /// Where the first hand begins that is kept from this viewer. `None` if there is none.
    pub(super) async fn late_place(
        &self,
        cached: &CachedTable,
        viewer: &Viewer,
        backlog: &mut Backlog,
    ) -> Result<Option<TablePlace>, DealerError> {
        if !cached.is_spectator(viewer) || !self.hides_latest(cached) {
            return Ok(None);
        }
        let _place = self.begin_read().await?;
        let Some(Late { last, hands, .. }) = self.late(cached, backlog).await? else { return Ok(None) };
        let (hand, tip) = last.map(|last| (last.get().cached.log.id, last.get().cached.log.tip)).unzip();
        let now = TablePlace::of(cached);
        let place = TablePlace { hands, hand, hand_tip: tip.unwrap_or_default(), ..now };
        let next = self.hand_after(cached, &place, &now).await?;
        Ok(next.map(|(_, start)| TablePlace { table: start.table_tip, ..place }))
    }

    /// Whether something of a hand is still kept from spectators.
    fn is_hidden(&self, table: &CachedTable, of: HandAt<'_>) -> bool {
        self.time_left(of.cached.log.at, delay(table, Some(of))) > 0
    }

    /// Whether something of the latest hand is still kept from spectators.
    pub(super) fn hides_latest(&self, table: &CachedTable) -> bool {
        table.latest().is_some_and(|latest| self.is_hidden(table, latest))
    }

    /// What spectators know of a table. `None` if nothing is kept from them.
    async fn late(&self, cached: &CachedTable, backlog: &mut Backlog) -> Result<Option<Late>, DealerError> {
        let Some(latest) = cached.latest().filter(|latest| self.is_hidden(cached, *latest)) else {
            backlog.hidden.clear();
            return Ok(None);
        };
        let mut late = Late { chips: cached.table.chips().seats, last: None, hands: latest.hand.number() };
        late.go_back(cached, &latest.hand.opening().dealt_in);
        while late.hands > 0 {
            if let Some(hand) = backlog.hidden.get(&late.hands)
                && self.time_left(hand.ended_at, hand.delay) > 0
            {
                late.go_back(cached, &hand.dealt_in);
                continue;
            }
            let earlier = match self.earlier_hand(cached.id, late.hands).await {
                Err(DealerError::HandArchived { .. }) => break,
                earlier => earlier?,
            };
            let of = earlier.get();
            if !self.is_hidden(cached, of) {
                late.last = Some(earlier);
                break;
            }
            let (ended_at, dealt_in) = (of.cached.log.at, of.hand.opening().dealt_in.clone());
            backlog.hidden.insert(late.hands, HiddenHand { ended_at, delay: delay(cached, Some(of)), dealt_in });
        }
        backlog.hidden.retain(|&number, _| number > late.hands);
        if backlog.seen.hands == late.hands + 1 {
            // The stream has shown the beginning of this hand. But a resume token can come from anybody.
            let begun = self.hand_at(cached.id, &backlog.seen).await?;
            if !self.is_hidden(cached, begun.get()) {
                late.go_on(cached, begun);
            }
        }
        Ok(Some(late))
    }
}
