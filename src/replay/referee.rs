//! Checks that a hand's records are exactly those that the engine would have written.
//!
//! A replay alone cannot catch a cheating dealer. A replay does not know the hidden cards, so it accepts a muck of the
//! best hand. It also accepts any legal action after a time-out. This module therefore runs each command through the
//! engine again.

use std::borrow::Cow;
use std::sync::Arc;

use super::cards::KnownDeck;
use crate::engine::{
    Action, Card, Chips, Command, Cut, DecideError, Deck, Due, Event, Hand, Opening, Pledge, Positions, Seat, decide,
};
use crate::fairness::{pledge_of, positions_of};
use crate::ledger::Seq;
use crate::record::{HandRecord, Hash};

const NO_COMMAND: &str = "it is not the effect of a command";

/// An error for a record that the engine would not have written.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("record {}: {what}", .seq.0)]
pub(crate) struct RuleViolation {
    pub(crate) seq: Seq,
    pub(crate) kind: ViolationKind,
    /// A description of the violation. It never contains hidden cards or user input.
    pub(crate) what: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ViolationKind {
    /// A card was dealt to the wrong seat, came from the wrong position, or was wrongly face up or face down.
    Deal,
    /// An award or the settlement is wrong.
    Payment,
    /// Any other rule is broken.
    Rules,
}

/// Checks all records of a hand against the engine, and returns the hand. `known` must contain every card that the
/// records reveal. If it also contains hidden cards, more of the mucked hands can be checked.
pub(crate) fn check_hand_follows_rules(records: &[HandRecord], known: &KnownDeck) -> Result<Hand, RuleViolation> {
    let mut hand = Hand::default();
    let deck = known.arbitrary_deck();
    for (seq, record) in (1..).zip(records) {
        hand = check_record_follows_rules(hand, &record.events, known, &deck)
            .map_err(|(kind, what)| RuleViolation { seq: Seq(seq), kind, what })?;
    }
    Ok(hand)
}

/// Whether the engine gives a record's events when it has the hand's real deck. If that holds for all records of a hand
/// that can be replayed, [`check_hand_follows_rules`] passes. This is faster, but does not say what is wrong.
pub(crate) fn is_decided_by_engine(before: &Hand, record_events: &[Event], deck: &Deck) -> bool {
    let Some(command) = infer_command(record_events) else { return false };
    let (time_bank_event, events) = split_off_time_bank_event(record_events);

    let mut before = Cow::Borrowed(before);
    if time_bank_event.is_some_and(|event| before.to_mut().apply(event).is_err()) {
        return false;
    }
    decide(&before, deck, &command).is_ok_and(|mut expected| {
        allow_valid_differences(&mut expected, events);
        expected == events
    })
}

/// Checks that one record's events are those that the engine produces, and returns the hand after them.
fn check_record_follows_rules(
    mut before: Hand,
    record_events: &[Event],
    known: &KnownDeck,
    deck: &Deck,
) -> Result<Hand, (ViolationKind, String)> {
    let command = infer_command(record_events).ok_or_else(|| (ViolationKind::Rules, NO_COMMAND.to_owned()))?;

    let (time_bank_event, events) = split_off_time_bank_event(record_events);
    if let Some(time_bank_event) = time_bank_event {
        before.apply(time_bank_event).map_err(|why| rules_violation(time_bank_event, &why))?;
    }

    // A replay error is reported last, and only if the events do not differ from the engine's.
    let mut after = before.clone();
    let replay_result = apply_events(&mut after, events);

    // If a player is offered a muck, assume that their unknown cards are the worst possible, which gives the dealer the
    // benefit of the doubt. Play pauses at such an offer, so a record has at most one offer.
    let worst_deck = if let Due::Choice(seat) = after.due() { Some(known.worst_deck_for(&after, seat)) } else { None };
    let mut expected = decide(&before, worst_deck.as_ref().unwrap_or(deck), &command).map_err(|why| match why {
        DecideError::Rejected(why) => rules_violation(&events[0], &why),
        // `Broken` normally means a bug in the engine, but here it means that the record is invalid.
        DecideError::Broken(why) => rules_violation(&events[0], &why),
    })?;
    allow_valid_differences(&mut expected, events);

    let first_difference = (0..expected.len().max(events.len())).find(|&at| expected.get(at) != events.get(at));
    match first_difference {
        Some(at) => {
            let mut at_difference = before;
            apply_events(&mut at_difference, &events[..at])?;
            Err(describe_difference(&at_difference, expected.get(at), events.get(at)))
        }
        None => replay_result.map(|()| after),
    }
}

fn apply_events(hand: &mut Hand, events: &[Event]) -> Result<(), (ViolationKind, String)> {
    events.iter().try_for_each(|event| hand.apply(event).map_err(|why| rules_violation(event, &why)))
}

/// Adjusts the engine's events where a record's `events` may differ from them.
fn allow_valid_differences(expected: &mut Vec<Event>, events: &[Event]) {
    // Accept the record's `away` flag, because only the table's records show who is away.
    if let (Some(Event::TimedOut { away, .. }), Event::TimedOut { away: claimed, .. }) =
        (expected.first_mut(), &events[0])
    {
        *away = *claimed;
    }
    // If the settlement is due at once, the engine settles the hand in the same step. The settlement may still be
    // stored in a separate record, so allow that.
    if expected.len() == events.len() + 1 && matches!(expected.last(), Some(Event::HandSettled { .. })) {
        expected.pop();
    }
}

fn rules_violation(event: &Event, why: &dyn std::fmt::Display) -> (ViolationKind, String) {
    (ViolationKind::Rules, format!("{}: {why}", describe_event(event)))
}

/// Checks that a hand's next record is the effect of exactly one command, so that one actor's action cannot be hidden
/// in another actor's record. This is the part of [`check_hand_follows_rules`] that needs no cards. It assumes that a
/// replay accepts the events.
pub(crate) fn check_is_single_command(hand: &Hand, events: &[Event]) -> Result<(), String> {
    let awaits_command =
        matches!(hand.due(), Due::Opening | Due::Cuts | Due::Bet(_) | Due::Choice(_) | Due::Settlement);
    let command = infer_command(events).filter(|_| awaits_command).ok_or(NO_COMMAND)?;

    // `command_events` starts at the command's own event. Each later event must follow from it automatically.
    let (_leading_time_bank, mut command_events) = split_off_time_bank_event(events);
    let mut settings = &hand.opening().settings;
    match &command {
        // The hand has not opened yet, so its settings are in the command.
        Command::Deal(opening) => settings = &opening.settings,
        // A time-out and the action that it forces are one command, so skip the `TimedOut` event.
        Command::TimeOut => {
            command_events = &command_events[1..];
            check_action_after_time_out(hand, command_events)?;
        }
        _ => {}
    }

    let is_last_cut = |event: &Event| matches!(event, Event::CutMade { .. }) && hand.missing_cuts().len() == 1;
    // Whether the event `pair[1]` needs its own command, instead of following automatically from `pair[0]`.
    let starts_new_command = |pair: &&[Event]| match &pair[1] {
        Event::HandShown { .. } => matches!(pair[0], Event::ShowOffered { .. }),
        Event::HandSettled { .. } => settings.settle_after_ms > 0,
        // This command's own use of the time bank was split off, so this one belongs to another command.
        Event::TimeBankUsed { .. } => true,
        Event::DeckCut { .. } => !is_last_cut(&pair[0]),
        _ => infer_first_command(&pair[1..]).is_some(),
    };
    let extra_command = command_events.windows(2).find(starts_new_command);
    extra_command
        .map_or(Ok(()), |pair| Err(format!("{}, but that needs a record of its own", describe_event(&pair[1]))))
}

/// Checks that `events` begin with the action that a time-out forces.
fn check_action_after_time_out(hand: &Hand, events: &[Event]) -> Result<(), String> {
    let forced = hand.action_on_time_out().map(|offer| offer.action);
    if !matches!(infer_first_command(events), Some(Command::Act { action, .. }) if Some(action) == forced) {
        return Err(format!("after this time-out, the action must be {} (R38)", forced.map_or("none", Action::word)));
    }
    Ok(())
}

/// Infers the command that produced a record from the record's events.
pub(super) fn infer_command(events: &[Event]) -> Option<Command> {
    let (bank, events) = split_off_time_bank_event(events);
    infer_first_command(events)
        .filter(|command| bank.is_none() || matches!(command, Command::Act { .. } | Command::TimeOut))
}

const fn split_off_time_bank_event(events: &[Event]) -> (Option<&Event>, &[Event]) {
    match events {
        [bank @ Event::TimeBankUsed { .. }, rest @ ..] => (Some(bank), rest),
        all => (None, all),
    }
}

/// Returns the command whose effect begins with `events`, if any.
fn infer_first_command(events: &[Event]) -> Option<Command> {
    let (seat, action) = match events.first()? {
        Event::CutMade { seat, cut, next_pledge } => {
            // `CutCheck` verifies the dealing positions. If the record has no positions, use arbitrary ones, which are
            // enough to find out whether the deck should have been cut.
            let positions = match events.get(1) {
                Some(Event::DeckCut { positions }) => positions.clone(),
                _ => Positions::new(KnownDeck::UNKNOWN.arbitrary_deck().order().map(Card::index)),
            };
            return Some(Command::Cut { seat: *seat, cut: *cut, next_pledge: next_pledge.clone(), positions });
        }
        Event::DeckCut { positions } => return Some(Command::EndCut { positions: positions.clone() }),
        Event::HandOpened(opening) => return Some(Command::Deal(Arc::clone(opening))),
        Event::TimedOut { .. } => return Some(Command::TimeOut),
        Event::ClockRestarted { .. } => return Some(Command::RestartClock),
        Event::HandSettled { .. } => return Some(Command::Settle),
        Event::HandVoided { reason } => return Some(Command::Void { reason: Arc::clone(reason) }),
        Event::Folded { seat } => (seat, Action::Fold),
        Event::Checked { seat } => (seat, Action::Check),
        Event::Called { seat, .. } => (seat, Action::Call),
        Event::BroughtIn { seat, .. } => (seat, Action::BringIn),
        Event::Completed { seat, .. } => (seat, Action::Complete),
        Event::BetMade { seat, .. } => (seat, Action::Bet),
        Event::Raised { seat, .. } => (seat, Action::Raise),
        Event::HandShown { seat, .. } => (seat, Action::Show),
        Event::HandMucked { seat } => (seat, Action::Muck),
        Event::AntePosted { .. }
        | Event::CardDealt { .. }
        | Event::CommonCardDealt { .. }
        | Event::TimeBankUsed { .. }
        | Event::ExcessReturned { .. }
        | Event::ShowOffered { .. }
        | Event::PotAwarded(_) => return None,
    };

    Some(Command::Act { seat: *seat, action, to: None })
}

/// Describes the first event that differs from the expected one. `hand` is the state just before that event.
fn describe_difference(hand: &Hand, due: Option<&Event>, found: Option<&Event>) -> (ViolationKind, String) {
    let is_deal =
        |event: Option<&Event>| matches!(event, Some(Event::CardDealt { .. } | Event::CommonCardDealt { .. }));
    let is_payment = |event: Option<&Event>| matches!(event, Some(Event::PotAwarded(_) | Event::HandSettled { .. }));

    let kind = match (due, found) {
        (Some(Event::HandShown { seat, .. }), Some(Event::ShowOffered { seat: asked })) if seat == asked => {
            return (
                ViolationKind::Rules,
                format!("seat {seat} may muck, but its hand can win and must be shown (R30)"),
            );
        }
        (_, Some(event @ Event::HandShown { seat, cards })) if !are_down_cards(hand, *seat, cards) => {
            return (ViolationKind::Deal, format!("{}, but these are not its down cards", describe_event(event)));
        }
        _ if is_deal(due) && is_deal(found) => ViolationKind::Deal,
        _ if is_payment(due) && due.map(Event::name) == found.map(Event::name) => ViolationKind::Payment,
        _ => ViolationKind::Rules,
    };

    let [found, due] = [found, due].map(|event| event.map_or_else(|| "nothing follows".to_owned(), describe_event));
    (kind, format!("{found}, but by the rules {due}"))
}

fn are_down_cards(hand: &Hand, seat: Seat, cards: &[(u8, Card)]) -> bool {
    hand.player(seat).is_some_and(|player| player.down().eq(cards.iter().map(|&(position, _)| position)))
}

/// Describes an event as a clause for an error message. Never mentions a specific card, because the engine's events may
/// contain guessed cards.
fn describe_event(event: &Event) -> String {
    let wager = |seat: &Seat, verb: &str, to: &Chips, all_in: &bool| {
        format!("seat {seat} {verb} {to}{}", if *all_in { " all-in" } else { "" })
    };
    let amounts = |amounts: &[(Seat, Chips)]| {
        let each = amounts.iter().take(Seat::COUNT + 1).map(|(seat, chips)| format!("{chips} for seat {seat}"));
        each.collect::<Vec<_>>().join(", ")
    };

    match event {
        Event::HandOpened(_) => "the hand opens".to_owned(),
        Event::CutMade { seat, .. } => format!("seat {seat} cuts"),
        Event::DeckCut { .. } => "the deck is cut".to_owned(),
        Event::AntePosted { seat, amount } => format!("seat {seat} antes {amount}"),
        Event::CardDealt { seat, position, card } => {
            format!("seat {seat} gets position {position} face {}", if card.is_some() { "up" } else { "down" })
        }
        Event::CommonCardDealt { position, .. } => format!("position {position} is the common card"),
        Event::TimedOut { seat, .. } => format!("seat {seat} is timed out"),
        Event::TimeBankUsed { seat, millis } => format!("seat {seat} uses {millis} ms of the time bank"),
        Event::ClockRestarted { seat } => format!("the clock of seat {seat} starts again"),
        Event::Folded { seat } => format!("seat {seat} folds"),
        Event::Checked { seat } => format!("seat {seat} checks"),
        Event::Called { seat, to, all_in } => wager(seat, "calls", to, all_in),
        Event::BroughtIn { seat, to, all_in } => wager(seat, "brings in", to, all_in),
        Event::Completed { seat, to, all_in } => wager(seat, "completes to", to, all_in),
        Event::BetMade { seat, to, all_in } => wager(seat, "bets", to, all_in),
        Event::Raised { seat, to, all_in } => wager(seat, "raises to", to, all_in),
        Event::ExcessReturned { seat, amount } => format!("seat {seat} gets {amount} back"),
        Event::ShowOffered { seat } => format!("seat {seat} may show or muck"),
        Event::HandShown { seat, cards } => {
            let positions: Vec<String> = cards.iter().take(4).map(|(position, _)| position.to_string()).collect();
            format!("seat {seat} shows positions {}", positions.join(" "))
        }
        Event::HandMucked { seat } => format!("seat {seat} mucks"),
        Event::PotAwarded(award) => {
            format!(
                "pot {} of {} pays {} with a rake of {}",
                award.pot,
                award.amount,
                amounts(&award.shares),
                award.rake
            )
        }
        Event::HandSettled { stacks, rake } => format!("the stacks are {} with a rake of {rake}", amounts(stacks)),
        Event::HandVoided { .. } => "the hand is voided".to_owned(),
    }
}

// Checks that a hand's cuts match their pledges, and that its dealing order follows from the cuts. The engine cannot
// check this, because it does no hashing.

/// Checks the cuts of one hand, record by record.
pub(crate) struct CutCheck {
    /// The hash of the hand's first record.
    opening: Hash,
    pledges: Vec<(Seat, Pledge)>,
    players: usize,
    cuts: Vec<(Seat, Cut)>,
    is_cut: bool,
}

impl CutCheck {
    pub(crate) fn new(hash: Hash, opening: &Opening) -> CutCheck {
        let pledges =
            opening.dealt_in.iter().filter_map(|dealt| Some((dealt.seat, dealt.cut_pledge.clone()?))).collect();
        CutCheck { opening: hash, pledges, players: opening.dealt_in.len(), cuts: Vec::new(), is_cut: false }
    }

    /// Checks the events of the next record. Call this for every record, starting with the first.
    pub(crate) fn check_events(&mut self, events: &[Event]) -> Result<(), String> {
        let has_pledge = !self.pledges.is_empty();
        events.iter().try_for_each(|event| match event {
            Event::HandOpened(_) if has_pledge && self.players > Cut::MAX_SEATS.into() => {
                Err(format!("{} seats are dealt in, but at most {} can cut", self.players, Cut::MAX_SEATS))
            }
            Event::CardDealt { .. } | Event::CommonCardDealt { .. } if has_pledge && !self.is_cut => {
                Err("a card is dealt before the deck is cut".to_owned())
            }
            Event::CutMade { seat, cut, .. } => self.add_cut(*seat, *cut).map_err(|what| format!("seat {seat} {what}")),
            Event::DeckCut { .. } if !has_pledge => Err("the deck is cut, but no seat has a pledge".to_owned()),
            Event::DeckCut { .. } if self.is_cut => Err("the deck is cut twice".to_owned()),
            Event::DeckCut { positions } => {
                self.is_cut = true;
                let follows = *positions == positions_of(&self.opening.0, self.cuts.iter().copied());
                if follows { Ok(()) } else { Err("the positions do not follow from the cuts".to_owned()) }
            }
            _ => Ok(()),
        })
    }

    fn add_cut(&mut self, seat: Seat, cut: Cut) -> Result<(), &'static str> {
        let is_duplicate = self.cuts.iter().any(|(other, _)| *other == seat);
        self.cuts.push((seat, cut));
        match self.pledges.iter().find(|(other, _)| *other == seat) {
            None => Err("cuts without a pledge"),
            Some(_) if is_duplicate => Err("cuts twice"),
            Some(_) if self.is_cut => Err("cuts after the deck was cut"),
            Some((_, pledge)) if *pledge != pledge_of(&cut) => Err("has another cut than it pledged"),
            Some(_) => Ok(()),
        }
    }
}
