//! Asks the engine which events a request causes at a table, without changing any state.

use std::sync::Arc;

use super::clock_copy::read_clock;
use super::context::RequestContext;
use super::request::{Effect, TableRequest};
use crate::dealer::error::{DealerError, InvalidFields};
use crate::dealer::state::{BorrowedHand, CachedTable, QueueWait, State, Task, TurnFairness};
use crate::dealer::view::show;
use crate::engine::{
    CallerKind, Command, Cut, Event, Interruptions, LeaveCause, Occupant, PlayStatus, PlayerId, Pledge, Rejection,
    Settings, TableCommand, TableEvent, TableState, decide,
};
use crate::fairness::{pledge_of, positions_of};
use crate::record::{DEALER, Micros, Seq};

pub(super) enum Decision {
    /// Commit this effect, in a record with this timestamp.
    Commit(Effect, Micros),
    /// The request changes nothing, or its timer is no longer due.
    NothingToDo,
}

/// Decides what a request does. `arrived` is the time at which an action reached the dealer, if known.
///
/// An audit checks a record against its timestamp, so all time-dependent decisions use this one reading of the clock.
pub(super) async fn decide_request(
    state: &State,
    cached: &CachedTable,
    context: &RequestContext,
    request: &TableRequest,
    arrived: Option<Micros>,
) -> Result<Decision, DealerError> {
    let is_from_dealer = context.actor == DEALER;
    let is_clock = matches!(
        request,
        TableRequest::TimeOut { .. } | TableRequest::RestartClock { .. } | TableRequest::EndCut { .. }
    );
    if is_clock && !is_from_dealer {
        return Err(DealerError::Invalid(InvalidFields::one(
            "actor",
            "the dealer, because only the dealer runs the clock",
        )));
    }

    let decision = decide_effect(state, cached, context, request, arrived).await?;
    match decision {
        Decision::Commit(_, at) if is_from_dealer => {
            let waits_for_platform = is_clock || request.is_deal();
            let lapse = if waits_for_platform { state.lapse_for_command(at).await? } else { PlayStatus::NeverStopped };
            Ok(if is_still_due(cached, request, at, lapse) { decision } else { Decision::NothingToDo })
        }
        _ => Ok(decision),
    }
}

/// Whether a request that the dealer itself issued is still due. While the request waited for the table's lock, a
/// player may have returned or disconnected, the settings may have changed, or the lease may have lapsed.
fn is_still_due(cached: &CachedTable, request: &TableRequest, now: Micros, lapse: PlayStatus) -> bool {
    let unbroken_since = lapse.running_since();
    if unbroken_since > now {
        return false;
    }

    let due = cached.scheduled_hand_task(lapse).filter(|scheduled| cached.pending_due_time(*scheduled, now).is_none());
    let has_lapsed_in_turn = cached.latest_hand().is_some_and(|hand| unbroken_since > hand.moved_at);
    match request {
        // Compare the times directly. Setting the system clock back makes all tasks due, but must not end a turn.
        TableRequest::TimeOut { .. } => {
            due.is_some_and(|scheduled| scheduled.at <= now && (scheduled.task != Task::TimeOut || !has_lapsed_in_turn))
        }
        TableRequest::RestartClock { .. } => due.is_some_and(|scheduled| scheduled.task == Task::TimeOut),
        TableRequest::Settle { .. } => due.is_some() || cached.table.hand().opening().settings.settle_after_ms == 0,
        TableRequest::Deal { .. } | TableRequest::DealInPause { .. } | TableRequest::EndCut { .. } => due.is_some(),
        // The engine checks automatic table commands itself, and the other requests have no timer.
        TableRequest::Table(_)
        | TableRequest::Update(_)
        | TableRequest::Act { .. }
        | TableRequest::Cut { .. }
        | TableRequest::Void { .. } => true,
    }
}

async fn decide_effect(
    state: &State,
    cached: &CachedTable,
    context: &RequestContext,
    request: &TableRequest,
    arrived: Option<Micros>,
) -> Result<Decision, DealerError> {
    let table = &cached.table;
    let hand_effect = |events: Vec<Event>| {
        if events.is_empty() { Decision::NothingToDo } else { Decision::Commit(Effect::Hand(events), state.now()) }
    };
    let table_effect = |event: Option<TableEvent>, at| {
        event.map_or(Decision::NothingToDo, |event| Decision::Commit(Effect::Table(event), at))
    };

    Ok(match request {
        TableRequest::Deal { hand } | TableRequest::DealInPause { hand } => {
            let during_pause = matches!(request, TableRequest::DealInPause { .. });
            Box::pin(decide_deal(state, cached, context, *hand, during_pause)).await?
        }
        TableRequest::Act { hand, player, action, expected_seq } => {
            let latest = hand_awaiting_action(cached, *hand)?;
            if let Some(expected) = expected_seq {
                // Accept a caller who has missed only a restart of the turn clock, because that does not change the
                // play.
                check_seq_is_current(state, latest, Seq(*expected), latest.log.acted)?;
            }

            let seat = latest.seat_of(player).ok_or(DealerError::NotInHand)?;
            let command = Command::Act { seat, action: *action, to: None };
            let is_expired = false;
            decide_action_or_timeout(state, cached, latest, &command, arrived, is_expired).await?
        }
        TableRequest::TimeOut { hand, seq } => {
            let latest = hand_awaiting_action(cached, *hand)?;
            check_seq_is_current(state, latest, *seq, latest.log.tip.seq)?;
            // An absent player is timed out without waiting (R38). For anyone else, the turn's time has run out.
            let is_expired = !latest.waits_for().is_some_and(|seat| table.is_absent(seat));
            // The time-out may have been queued behind other commands. If the player acted in time meanwhile and that
            // action failed, they must get a chance to retry it.
            if is_expired && state.turn_fairness(cached, state.now(), QueueWait::default()) == TurnFairness::Interrupted
            {
                return Err(DealerError::Busy);
            }

            decide_action_or_timeout(state, cached, latest, &Command::TimeOut, None, is_expired).await?
        }
        TableRequest::RestartClock { hand, seq } => {
            let latest = hand_awaiting_action(cached, *hand)?;
            check_seq_is_current(state, latest, *seq, latest.log.tip.seq)?;
            hand_effect(table.end(*hand, &Command::RestartClock)?)
        }
        TableRequest::Cut { hand, player, cut, next_pledge } => hand_effect(
            Box::pin(decide_cut(state, latest_hand(cached, *hand)?, player, *cut, next_pledge.clone())).await?,
        ),
        TableRequest::EndCut { hand } => {
            hand_effect(Box::pin(decide_end_of_cutting(state, latest_hand(cached, *hand)?)).await?)
        }
        TableRequest::Settle { hand } => hand_effect(table.end(*hand, &Command::Settle)?),
        TableRequest::Void { hand, reason } => {
            hand_effect(table.end(*hand, &Command::Void { reason: Arc::clone(reason) })?)
        }
        TableRequest::Update(update) => {
            let settings = (update.apply)(&table.state().settings).map_err(DealerError::Invalid)?;
            let at = state.now();
            table_effect(table.decide(&TableCommand::ChangeSettings(settings), at)?, at)
        }
        TableRequest::Table(command) => {
            let caller = if context.player().is_some() { CallerKind::Player } else { CallerKind::Platform };
            let now = state.now_for_comparison();
            let event = table.decide_for_caller(caller, command, now)?;
            if let Some(TableEvent::DeckOpened { hand, .. }) = &event {
                // If the deck cannot be loaded, do not record that it was opened.
                Box::pin(show::load_hand_with_deck(state, cached, *hand)).await?;
            }
            table_effect(event, now.at)
        }
    })
}

async fn decide_deal(
    state: &State,
    cached: &CachedTable,
    context: &RequestContext,
    hand: u64,
    during_pause: bool,
) -> Result<Decision, DealerError> {
    // Check these first, so that a rejected command consumes no random numbers.
    let table = &cached.table;
    table.ready_to_deal(hand)?;
    if state.play.last_read().is_stopped() {
        check_play_not_stopped(state, cached, state.now()).await?;
    }
    if !during_pause
        && let Err(paused) = table.check_not_paused()
        && (context.actor == DEALER || is_paused_by_staff(state, cached).await?)
    {
        return Err(paused.into());
    }

    let next = state.next_deck(cached, hand)?;
    let at = next.at;
    check_play_not_stopped(state, cached, at).await?;

    let events = table.deal_despite_pause(at, hand, &next.deck.deck, next.bond)?;
    Ok(Decision::Commit(Effect::Deal(events, Box::new(next)), at))
}

/// Whether `PauseTournament` has halted the table's clock. A lapse halts it too, but must reject no call.
async fn is_paused_by_staff(state: &State, cached: &CachedTable) -> Result<bool, DealerError> {
    let Some(key) = cached.table.state().clock_key() else { return Ok(true) };
    Ok(read_clock(state, &key).await?.0.is_paused())
}

async fn check_play_not_stopped(state: &State, cached: &CachedTable, at: Micros) -> Result<(), DealerError> {
    if state.play_status_for_command(at).await?.is_stopped() {
        return Err(DealerError::PlayStopped { is_tournament: cached.table.state().settings.tournament.is_some() });
    }
    Ok(())
}

/// Rejects a table event that a stop of play or a lapse forbids at the time `at`. A tournament's moves and rebuys are
/// allowed, because its director could otherwise be left with a player between two tables.
pub(super) async fn check_event_against_stop(
    state: &State,
    cached: &CachedTable,
    event: &TableEvent,
    at: Micros,
) -> Result<(), DealerError> {
    let settings = &cached.table.state().settings;
    match event {
        TableEvent::SeatTaken { .. } | TableEvent::ChipsAdded { .. } if settings.tournament.is_none() => {
            check_play_not_stopped(state, cached, at).await
        }
        TableEvent::SeatLeft { cause: LeaveCause::Idle, .. } => {
            let (stop, lapse) = (state.play_status_for_command(at).await?, state.lapse_for_command(at).await?);
            let earliest = Interruptions { stop, lapse }.combined().earliest_deadline(settings.sit_out_limit_ms);
            if earliest.is_none_or(|earliest| at < earliest) {
                return Err(DealerError::PlayStopped { is_tournament: false });
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Returns the hand with this number, or an error if it is not the table's latest hand.
fn latest_hand(cached: &CachedTable, hand: u64) -> Result<BorrowedHand<'_>, DealerError> {
    cached.table.check_number(hand)?;
    cached.latest_hand().ok_or(DealerError::HandArchived { table: cached.id, hand })
}

/// Returns the hand with this number, or an error if it is not waiting for a player to act.
fn hand_awaiting_action(cached: &CachedTable, hand: u64) -> Result<BorrowedHand<'_>, DealerError> {
    let latest = latest_hand(cached, hand)?;
    latest.to_act()?;
    Ok(latest)
}

/// Checks that the hand has not changed since the caller saw record `expected`. Any record from `oldest` onwards counts
/// as up to date.
fn check_seq_is_current(state: &State, hand: BorrowedHand<'_>, expected: Seq, oldest: Seq) -> Result<(), DealerError> {
    if (oldest..=hand.log.tip.seq).contains(&expected) {
        return Ok(());
    }
    let turn = hand.turn(hand.latest_of.and_then(|table| state.shown_turn_clock(table))).map(Box::new);
    Err(DealerError::HandChanged { expected: expected.0, latest: hand.log.tip.seq.0, turn })
}

/// Returns the effect of an action or a time-out, including any charge to the player's time bank.
async fn decide_action_or_timeout(
    state: &State,
    cached: &CachedTable,
    hand: BorrowedHand<'_>,
    command: &Command,
    arrived: Option<Micros>,
    is_expired: bool,
) -> Result<Decision, DealerError> {
    let deck = state.deck_of(hand).await?;
    let mut events = cached.table.play(&deck.deck, hand.number(), command)?;

    let at = state.now();
    if cached.has_clock() {
        // Do not charge the player for the time that the action spent waiting for other commands.
        let acted_at = arrived.map_or(at, |arrived| arrived.max(hand.moved_at).min(at));
        if let Some(charge) = cached.time_bank_charge(acted_at) {
            // This also updates the cached lease, which decides whether the turn was fair.
            let is_lease_known = state.lapse_for_command(acted_at).await.is_ok();
            let is_charged = match state.turn_fairness(cached, acted_at, state.timers.queue_wait(cached.id)) {
                TurnFairness::Fair => true,
                // If the turn has expired, the timer job has already found the time-out fair, so charge the time bank
                // despite the later stall.
                TurnFairness::Stalled => is_expired,
                TurnFairness::Interrupted => false,
            };
            if is_charged && is_lease_known {
                events.insert(0, charge);
            }
        }
    }
    Ok(Decision::Commit(Effect::Hand(events), at))
}

// Decides the events for a cut, and for the end of the wait for cuts (R46). The hashes are computed here, outside the
// engine.

/// Returns the events for a player's cut. A late cut is still accepted until the cards are dealt, because leaving a cut
/// out would let the house choose between two deals.
async fn decide_cut(
    state: &State,
    hand: BorrowedHand<'_>,
    player: &PlayerId,
    cut: Cut,
    next_pledge: Option<Pledge>,
) -> Result<Vec<Event>, DealerError> {
    let seat = hand.seat_of(player).ok_or(DealerError::NotInHand)?;
    if *hand.awaited_pledge(seat)? != pledge_of(&cut) {
        return Err(Rejection::CutMismatch { seat }.into());
    }
    let positions = positions_of(&hand.log.opening.0, hand.cuts().chain([(seat, cut)]));
    Ok(decide(&hand, &state.deck_of(hand).await?.deck, &Command::Cut { seat, cut, next_pledge, positions })?)
}

/// Returns the events that deal the hand from the cuts received so far. The hand is never restarted, because that would
/// give the house a second chance at a deal that it prefers.
async fn decide_end_of_cutting(state: &State, hand: BorrowedHand<'_>) -> Result<Vec<Event>, DealerError> {
    let positions = positions_of(&hand.log.opening.0, hand.cuts());
    Ok(decide(&hand, &state.deck_of(hand).await?.deck, &Command::EndCut { positions })?)
}

// Limits the changes that a table manager may make. A table manager must not expose cards, or influence how a player's
// hand is played.

/// The changes that a caller may make to a table. The rights are not stored in records.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Rights {
    /// Any change that the rules allow.
    Full,
    /// The restricted rights of a table manager without the `platform` role.
    TableManager,
}

impl Rights {
    /// Checks that these rights allow `event`. `before` is the table state from which the event was decided. If that
    /// state is stale, the commit will fail.
    pub(super) fn check_event_allowed(self, before: &TableState, event: &TableEvent) -> Result<(), DealerError> {
        let refused = match event {
            _ if self == Rights::Full => None,
            TableEvent::SettingsChanged(new) => {
                let is_anybody_seated = before.seats.iter().any(|(_, occupant)| occupant.is_some());
                forbidden_change(&before.settings.hand, &new.hand, is_anybody_seated)
            }
            TableEvent::LeavesAfterPlay { seat, .. }
                if before.seats[*seat].as_ref().is_some_and(is_leaving_without_playing) =>
            {
                let what = "keep this player in play: they are already leaving after the hand";
                Some(DealerError::PlatformOnly { cause: "ALREADY_LEAVING", what })
            }
            _ => None,
        };
        refused.map_or(Ok(()), Err)
    }
}

const fn is_leaving_without_playing(occupant: &Occupant) -> bool {
    occupant.leaving && !occupant.plays_on
}

fn forbidden_change(old: &Settings, new: &Settings, is_anybody_seated: bool) -> Option<DealerError> {
    if new.open_decks && !old.open_decks {
        Some(DealerError::platform_only("turn on open_decks, which shows folded cards"))
    } else if is_anybody_seated && new.clock.is_stricter_than(&old.clock) {
        let what = "add a clock, or shorten time_to_act, time_bank or reconnect_time, while any player is seated";
        Some(DealerError::PlatformOnly { cause: "SHORTER_CLOCK", what })
    } else if is_anybody_seated && new.rules.shows_more_than(&old.rules) {
        let what = "change to rules that show losing or mucked hands to more people, while any player is seated";
        Some(DealerError::PlatformOnly { cause: "MORE_CARDS_SHOWN", what })
    } else {
        None
    }
}
