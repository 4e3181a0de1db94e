//! Splits a hand into steps for the replayer. The state after each step is a `Hand` as the API would have returned it,
//! so the live table and the replayer share their rendering code. The steps are built only from the history that the
//! visitor received, so they cannot reveal anything more.

use prost_types::Timestamp;

use crate::engine::{Chips, PerSeat, Seat, pots};
use crate::pb::{self, ActionType, GameEventType as Type, HandPlayerStatus as Status};

/// One step of the replayer: a group of events that are shown together.
pub(super) struct Step<'a> {
    pub events: &'a [pb::GameEvent],
    /// The main event, which gives the step its label.
    pub event: &'a pb::GameEvent,
    /// The time that the player took to act, in milliseconds.
    pub thinking_ms: Option<i64>,
}

pub(super) fn split_into_steps(events: &[pb::GameEvent]) -> Vec<Step<'_>> {
    let is_clock = |event: &pb::GameEvent| matches!(event.r#type(), Type::TimeBankUsed | Type::ClockRestarted);
    let groups =
        events.chunk_by(|one, next| is_clock(one) || matches!(next.r#type(), Type::AntePaid | Type::CardsDealt));
    let millis =
        |time: Option<Timestamp>| time.map_or(0, |time| time.seconds * 1000 + i64::from(time.nanos / 1_000_000));
    let mut steps = Vec::new();
    let mut before = 0;
    for events in groups {
        let event = events.iter().find(|event| !is_clock(event)).unwrap_or(&events[0]);
        let is_decision = event.r#type() == Type::Acted && !event.away;
        steps.push(Step { events, event, thinking_ms: is_decision.then(|| (millis(event.time) - before).max(0)) });
        before = millis(event.time);
    }
    steps
}

/// Returns the state of the hand after the step at `index`. `last` is the state after the final step.
pub(super) fn hand_after_step(last: &pb::Hand, steps: &[Step<'_>], index: usize) -> pb::Hand {
    let Some(next_event) = steps.get(index + 1).map(|step| step.event) else { return last.clone() };

    // Reset the hand to its start, and replay the events up to this step.
    let players = last.players.iter().map(|player| pb::HandPlayer {
        seat: player.seat,
        player_id: player.player_id.clone(),
        display_name: player.display_name.clone(),
        stack: player.starting_stack,
        status: Status::In.into(),
        ..pb::HandPlayer::default()
    });
    let awaits_cuts = next_event.r#type() == Type::DeckCut || !last.has_cards();
    let mut hand = pb::Hand {
        hand_number: last.hand_number,
        stakes: last.stakes,
        status: pb::HandStatus::Playing.into(),
        players: players.collect(),
        turn: (next_event.r#type() == Type::Acted).then(|| pb::Turn { seat: next_event.seat, ..pb::Turn::default() }),
        cut: awaits_cuts.then(pb::HandCut::default),
        ..pb::Hand::default()
    };

    for event in steps[..=index].iter().flat_map(|step| step.events) {
        apply_event(&mut hand, event);
    }

    // Only the final state has the best hands. They apply once a player has shown and has all their cards.
    for (player, at_end) in hand.players.iter_mut().zip(&last.players) {
        if player.status() == Status::Shown && player.cards == at_end.cards && hand.common_card == last.common_card {
            player.best_hand.clone_from(&at_end.best_hand);
            player.low_cards.clone_from(&at_end.low_cards);
        }
    }

    hand.total_pot = hand.players.iter().map(|player| player.paid_in).sum();
    hand.pots = pot_contributions(&hand)
        .iter()
        .map(|parts| pb::Pot { amount: parts.iter().sum(), ..pb::Pot::default() })
        .collect();
    hand
}

fn apply_event(hand: &mut pb::Hand, event: &pb::GameEvent) {
    let kind = event.r#type();
    let ends_betting_round = matches!(kind, Type::StreetDealt | Type::HandShown | Type::PotWon);
    if ends_betting_round {
        hand.street = hand.street.max(event.street);
        for player in &mut hand.players {
            player.bet = 0;
        }
    }

    let Some(player) = hand.players.iter_mut().find(|player| player.seat == event.seat) else {
        // If an event that belongs to no player has a card, it is the common card.
        hand.common_card.push_str(&event.cards.concat());
        return;
    };
    let paid = match kind {
        Type::AntePaid | Type::Acted => event.chips,
        Type::BetReturned => -event.chips,
        _ => 0,
    };
    player.stack -= paid;
    player.paid_in += paid;

    match (kind, event.action()) {
        (Type::CardsDealt, _) => player.cards.extend_from_slice(&event.cards),
        (Type::Acted, ActionType::Fold) => player.set_status(Status::Folded),
        (Type::Acted, ActionType::Muck) => player.set_status(Status::Mucked),
        (Type::Acted | Type::BetReturned, _) => player.bet = (player.bet + paid).max(0),
        (Type::HandShown, _) => player.set_status(Status::Shown),
        (Type::PotWon, _) => player.won += event.chips,
        _ => {}
    }
}

/// Returns each player's contribution to each pot, indexed by pot and then by player (R34).
pub(super) fn pot_contributions(hand: &pb::Hand) -> Vec<Vec<i64>> {
    let seat = |player: &pb::HandPlayer| u8::try_from(player.seat).ok().and_then(Seat::new);
    let is_playing = hand.status() == pb::HandStatus::Playing;
    let put_in = PerSeat::from_fn(|at| {
        let player = hand.players.iter().find(|player| seat(player) == Some(at));
        player.and_then(|it| Chips::new(it.paid_in - if is_playing { it.bet } else { 0 })).unwrap_or(Chips::ZERO)
    });
    let live = hand.players.iter().filter(|player| player.status() != Status::Folded).filter_map(seat).collect();
    let row = |pot: PerSeat<Chips>| hand.players.iter().map(|it| seat(it).map_or(0, |at| pot[at].units())).collect();
    pots::parts(&put_in, live).into_iter().map(row).collect()
}
