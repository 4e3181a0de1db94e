//! Spectators see a hand later than its players, if the table had a `spectator_delay` when the hand began. Hands and
//! chips are delayed. The list of players is not.

use std::collections::BTreeMap;

use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, HandAt, LoadedHand, State, TablePlace};
use crate::engine::{Chips, DealtIn, PerSeat, Viewer};
use crate::ledger::{HandId, TableId};
use crate::record::Micros;

/// What spectators know of a table while its latest hand is hidden from them.
pub(super) struct VisiblePast {
    /// What the players had in front before the first hidden hand.
    pub chips: PerSeat<Chips>,
    /// The hand before that. `None` if there is none, or if it is archived.
    pub last: Option<LoadedHand>,
    /// How many hands were dealt until then.
    pub hands: u64,
}

impl VisiblePast {
    /// Goes back to before a hand with these players. They may have changed seats since.
    fn rewind(&mut self, now: &CachedTable, dealt_in: &[DealtIn]) {
        for dealt in dealt_in {
            if let Some(seat) = now.table.seat_of(&dealt.player) {
                self.chips[seat] = dealt.stack;
            }
        }
        self.hands -= 1;
    }

    /// Adds the part of the next hand whose delay has passed.
    fn advance(&mut self, now: &CachedTable, begun: LoadedHand) {
        let hand = begun.get();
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
pub(crate) struct Backlog {
    /// How far the stream has come. It never shows an older state.
    pub seen: TablePlace,
    /// The viewer has taken a seat since then, so the changes in between are not hidden any more.
    pub is_released: bool,
    /// A cache of the hands that are over but still hidden, by number. Without it, each update would read them all.
    hidden: BTreeMap<u64, HiddenHand>,
}

struct HiddenHand {
    ended_at: Micros,
    delay_ms: u32,
    dealt_in: Vec<DealtIn>,
}

/// Whether this viewer neither sits here nor plays the latest hand.
pub(crate) fn is_spectator(cached: &CachedTable, viewer: &Viewer) -> bool {
    let table = &cached.table;
    match viewer {
        Viewer::Public => true,
        Viewer::Player(player) => table.seat_of(player).is_none() && table.hand().seat_of(player).is_none(),
        Viewer::Auditor => false,
    }
}

/// Whether this player sees the latest hand later than others. The platform itself does not, because it runs the table.
pub(crate) fn is_delayed(table: &CachedTable, viewer: &Viewer) -> bool {
    matches!(viewer, Viewer::Player(_)) && is_spectator(table, viewer) && delay_ms(table, table.latest().as_ref()) > 0
}

/// The delay of a hand. Before the first hand, the settings of the table say it.
pub(crate) fn delay_ms(table: &CachedTable, hand: Option<&HandAt<'_>>) -> u32 {
    hand.map_or(table.table.settings(), |hand| &hand.opening().settings).spectator_delay_ms
}

/// How long something that happened at this time is still hidden, in microseconds. If the clock was set back, nobody
/// waits longer than the delay.
pub(crate) fn time_left(state: &State, at: Micros, delay_ms: u32) -> i64 {
    let delay = i64::from(delay_ms) * 1000;
    if delay == 0 { 0 } else { at.0.saturating_add(delay).saturating_sub(state.now().0).clamp(0, delay) }
}

/// Whether something of a hand is still hidden from spectators.
fn is_hidden(state: &State, hand: HandAt<'_>) -> bool {
    time_left(state, hand.log.at, hand.opening().settings.spectator_delay_ms) > 0
}

/// Whether something of the latest hand is still hidden from spectators.
pub(crate) fn hides_latest(state: &State, table: &CachedTable) -> bool {
    table.latest().is_some_and(|latest| is_hidden(state, latest))
}

/// Refuses a hand to a player who has to wait for it.
pub(crate) async fn check_hand(state: &State, hand: HandAt<'_>, viewer: &Viewer) -> Result<(), DealerError> {
    let Viewer::Player(player) = viewer else { return Ok(()) };
    if hand.seat_of(player).is_some() || !is_hidden(state, hand) {
        return Ok(());
    }
    let table = state.snapshot(hand.table).await?;
    if is_spectator(&table, viewer) { Err(DealerError::HandUnknown(hand.log.id)) } else { Ok(()) }
}

/// Refuses a command to a hand if its answer is for a player who has to wait for this hand.
pub(crate) async fn check_command(
    state: &State,
    table: TableId,
    hand: Option<HandId>,
    viewer: &Viewer,
) -> Result<(), DealerError> {
    // Players who act see their own hand, so this usually reads nothing.
    if *viewer == Viewer::Public || state.cache.slot(table).latest().is_some_and(|known| !is_delayed(&known, viewer)) {
        return Ok(());
    }
    let table = state.snapshot(table).await?;
    if is_delayed(&table, viewer) { Err(DealerError::HandUnknown(hand.unwrap_or_default())) } else { Ok(()) }
}

/// The cursor before the first hand that is hidden from this viewer. `None` if there is none.
pub(crate) async fn first_hidden(
    state: &State,
    table: &CachedTable,
    viewer: &Viewer,
    backlog: &mut Backlog,
) -> Result<Option<TablePlace>, DealerError> {
    if !is_spectator(table, viewer) || !hides_latest(state, table) {
        return Ok(None);
    }
    let _permit = state.permits.read().await?;
    let Some(VisiblePast { last, hands, .. }) = visible_past(state, table, backlog).await? else { return Ok(None) };
    let (hand, tip) = last.map(|last| (last.get().log.id, last.get().log.tip)).unzip();
    let end = TablePlace::of(table);
    let cursor = TablePlace { hands, hand, hand_tip: tip.unwrap_or_default(), ..end };
    let next = state.hand_after(table.id, &cursor, &end).await?;
    Ok(next.map(|(_, start)| TablePlace { table: start.table_tip, ..cursor }))
}

/// What spectators know of a table. `None` if nothing is hidden from them.
pub(super) async fn visible_past(
    state: &State,
    table: &CachedTable,
    backlog: &mut Backlog,
) -> Result<Option<VisiblePast>, DealerError> {
    let Some(latest) = table.latest().filter(|latest| is_hidden(state, *latest)) else {
        backlog.hidden.clear();
        return Ok(None);
    };
    let mut past = VisiblePast { chips: table.table.chips().seats, last: None, hands: latest.number() };
    past.rewind(table, &latest.opening().dealt_in);
    while past.hands > 0 {
        if let Some(hand) = backlog.hidden.get(&past.hands)
            && time_left(state, hand.ended_at, hand.delay_ms) > 0
        {
            past.rewind(table, &hand.dealt_in);
            continue;
        }
        let earlier = match state.load_hand_number(table.id, past.hands).await {
            Err(DealerError::HandArchived { .. }) => break,
            earlier => earlier?,
        };
        let hand = earlier.get();
        if !is_hidden(state, hand) {
            past.last = Some(earlier);
            break;
        }
        let (delay_ms, dealt_in) = (delay_ms(table, Some(&hand)), hand.opening().dealt_in.clone());
        backlog.hidden.insert(past.hands, HiddenHand { ended_at: hand.log.at, delay_ms, dealt_in });
    }
    backlog.hidden.retain(|&number, _| number > past.hands);
    if backlog.seen.hands == past.hands + 1 {
        // The stream has shown the beginning of this hand. But a resume token can come from anybody.
        let begun = state.hand_from(table.id, &backlog.seen, &backlog.seen).await?.hand;
        if !is_hidden(state, begun.get()) {
            past.advance(table, begun);
        }
    }
    Ok(Some(past))
}
