//! Applies events to a hand. An event that is invalid in the current state is rejected, which indicates a corrupt
//! record rather than a player's mistake.

use std::sync::Arc;

use super::betting::Offer;
use super::event::{Action, Event, Street};
use super::opening::Opening;
use super::player::{Player, ShowdownStatus};
use super::{Due, Hand, Outcome, Stage};
use crate::engine::values::card::Card;
use crate::engine::values::chips::Chips;
use crate::engine::values::cut::Cut;
use crate::engine::values::seat::Seat;

/// The error for an event that cannot have happened in the current state, which means that the record is invalid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum InvalidEvent {
    /// The hand is waiting for a different step.
    #[error("{event} cannot happen now: the hand waits for {due:?}")]
    NotDue {
        /// The name of the recorded event.
        event: &'static str,
        /// The step that the hand was waiting for.
        due: Due,
    },
    /// The hand was waiting for this kind of event, but the amounts or cards are wrong.
    #[error("{event} has wrong amounts or cards; the hand waits for {due:?}")]
    Wrong {
        /// The name of the recorded event.
        event: &'static str,
        /// The step that the hand was waiting for.
        due: Due,
    },
    /// The same card was dealt twice (R3).
    #[error("a card is dealt twice")]
    CardTwice,
    /// The event is inconsistent with the state of the table.
    #[error("{event} does not fit the seats of the table")]
    Table {
        /// The name of the recorded event.
        event: &'static str,
    },
    /// The hand does not start with 2 to 8 different players who each have a seat and chips (R1). Holds the number of
    /// players.
    #[error("a hand needs 2 to 8 different players, each with a seat and chips, but these {0} are not")]
    Opening(usize),
}

impl Hand {
    /// Applies an event to the hand.
    ///
    /// # Errors
    /// Fails if the event could not have happened. The hand may then be partly updated and must be discarded.
    pub fn apply(&mut self, event: &Event) -> Result<(), InvalidEvent> {
        if let Some(applied) = self.apply_clock_event(event) {
            return applied;
        }
        let acting = self.waits_for();
        self.apply_play_event(event)?;
        for (position, _) in event.iter_revealed() {
            self.revealed |= 1 << position;
        }
        if let Some(seat) = acting.filter(|_| self.outcome.is_none()) {
            self.end_turn(seat);
        }
        self.due = self.advance_to_due_step();
        Ok(())
    }

    fn apply_play_event(&mut self, event: &Event) -> Result<(), InvalidEvent> {
        let not_due = InvalidEvent::NotDue { event: event.name(), due: self.due };
        let wrong_content = InvalidEvent::Wrong { event: event.name(), due: self.due };

        match event {
            Event::HandOpened(opening) if self.due == Due::Opening => self.apply_opening(opening)?,
            Event::CutMade { seat, cut, next_pledge } if self.awaited_pledge(*seat).is_ok() => {
                self.add_cut(*seat, *cut, next_pledge.as_ref());
            }
            Event::DeckCut { positions } if matches!(self.due, Due::Cuts | Due::DeckCut) => {
                self.cut_deck(positions).ok_or(wrong_content)?;
            }
            Event::AntePosted { seat, amount } if self.due == Due::Ante(*seat) => {
                self.post_ante(*seat, *amount).ok_or(wrong_content)?;
            }
            Event::ExcessReturned { seat, amount } => {
                let is_due = self.due == Due::Return(*seat, *amount);
                self.player_mut(*seat).filter(|_| is_due).ok_or(not_due)?.return_uncalled(*amount);
            }
            Event::CardDealt { seat, position, card } if self.due == Due::Card(*seat) => {
                self.apply_dealt_card(*seat, *position, *card, wrong_content)?;
            }
            Event::CommonCardDealt { position, card } if self.due == Due::CommonCard => {
                self.consume_deck_position(*position, wrong_content)?;
                self.mark_card_seen(*card)?;
                self.common = Some(*card);
            }
            Event::Folded { seat }
            | Event::Checked { seat }
            | Event::Called { seat, .. }
            | Event::BroughtIn { seat, .. }
            | Event::Completed { seat, .. }
            | Event::BetMade { seat, .. }
            | Event::Raised { seat, .. }
                if self.due == Due::Bet(*seat) =>
            {
                self.apply_betting_action(*seat, event).ok_or(wrong_content)?;
            }
            Event::ShowOffered { seat } if self.due == Due::Reveal(*seat) => {
                self.player_mut(*seat).ok_or(not_due)?.showing = ShowdownStatus::Offered;
            }
            Event::HandShown { seat, cards } if self.due.seat_due_to_show() == Some(*seat) => {
                self.apply_shown_cards(*seat, cards, wrong_content)?;
            }
            Event::HandMucked { seat } if self.due == Due::Choice(*seat) => {
                self.player_mut(*seat).ok_or(not_due)?.showing = ShowdownStatus::Mucked;
            }
            Event::PotAwarded(award) if self.due == Due::Award(award.pot) => {
                if self.compute_award(award.pot).as_ref() != Some(award) {
                    return Err(wrong_content);
                }
                self.awards.push(award.clone());
            }
            Event::HandSettled { stacks, rake } if self.due == Due::Settlement => {
                if *stacks != self.stacks() || *rake != self.rake_taken() {
                    return Err(wrong_content);
                }
                self.outcome = Some(Outcome::Settled);
            }
            Event::HandVoided { reason } if self.is_open() => {
                self.stage = Stage::Closed;
                self.outcome = Some(Outcome::Voided(Arc::clone(reason)));
            }
            _ => return Err(not_due),
        }
        Ok(())
    }

    fn apply_opening(&mut self, opening: &Arc<Opening>) -> Result<(), InvalidEvent> {
        let count = opening.dealt_in.len();
        for dealt in &opening.dealt_in {
            let is_duplicate = opening.dealt_in.iter().filter(|other| other.player == dealt.player).count() > 1;
            if is_duplicate || dealt.stack.is_zero() || self.players[dealt.seat].is_some() {
                return Err(InvalidEvent::Opening(count));
            }
            self.players[dealt.seat] = Some(Player::from_dealt_in(dealt));
        }

        for (seat, used) in &opening.time_used {
            if let Some(player) = self.player_mut(*seat) {
                player.time_used = *used;
            }
        }

        if !(2..=Seat::COUNT).contains(&count) {
            return Err(InvalidEvent::Opening(count));
        }
        self.opening = Some(Arc::clone(opening));
        if self.pledges().next().is_some() && count > Cut::MAX_SEATS.into() {
            return Err(InvalidEvent::Table { event: "a cut with eight players" });
        }

        self.stage = Stage::Cut;
        Ok(())
    }

    /// Posts the ante, or the player's whole stack if that is smaller (R6, R8). Returns `None` if `amount` is wrong.
    fn post_ante(&mut self, seat: Seat, amount: Chips) -> Option<()> {
        let due = self.ante_of(seat)?;
        let player = self.player_mut(seat).filter(|_| amount == due)?;
        player.anted = true;
        player.increase_wager_to(amount);
        Some(())
    }

    pub(super) fn ante_of(&self, seat: Seat) -> Option<Chips> {
        Some(self.stakes().ante().min(self.player(seat)?.stack))
    }

    /// Checks that `position` is the deck position of the next card (R3, R47), and counts the card as dealt.
    fn consume_deck_position(&mut self, position: u8, wrong: InvalidEvent) -> Result<(), InvalidEvent> {
        if Some(position) != self.next_card_position() || usize::from(position) >= Card::COUNT {
            return Err(wrong);
        }
        self.cards_dealt += 1;
        Ok(())
    }

    fn mark_card_seen(&mut self, card: Card) -> Result<(), InvalidEvent> {
        if self.seen.insert(card) { Ok(()) } else { Err(InvalidEvent::CardTwice) }
    }

    /// Whether the seat's next card is dealt face up. That applies to up cards, and to the last card of a hand that has
    /// already been turned over (R9, R24, R41).
    pub(super) fn is_next_card_face_up(&self, seat: Seat) -> bool {
        let Some(player) = self.player(seat) else { return false };
        match self.street {
            Street::Third => player.down.len() == 2,
            Street::Seventh => player.showing == ShowdownStatus::Shown,
            _ => true,
        }
    }

    fn apply_dealt_card(
        &mut self,
        seat: Seat,
        position: u8,
        card: Option<Card>,
        wrong: InvalidEvent,
    ) -> Result<(), InvalidEvent> {
        if self.is_next_card_face_up(seat) != card.is_some() {
            return Err(wrong);
        }

        self.consume_deck_position(position, wrong)?;
        if let Some(card) = card {
            self.mark_card_seen(card)?;
        }

        let street = self.street;
        let player = self.player_mut(seat).ok_or(wrong)?;
        let fits = match card {
            Some(card) if street < Street::Seventh => player.up.push(card),
            Some(card) => player.down.push(position) && player.shown.push(card),
            None => player.down.push(position),
        };
        if fits { Ok(()) } else { Err(wrong) }
    }

    /// Applies a betting action. Returns `None` unless the event exactly matches one of the legal offers.
    fn apply_betting_action(&mut self, seat: Seat, event: &Event) -> Option<()> {
        let (action, to, all_in) = action_from_event(event)?;
        self.legal().offer(action).filter(|offer| offer.to == to && offer.all_in == all_in)?;
        self.first_to_bet = None;
        self.last_to_bet = Some(seat);
        self.player_mut(seat)?.last_action = Some(action);
        match action {
            Action::Fold => self.player_mut(seat)?.folded = true,
            Action::Check => self.mark_acted(seat),
            _ => self.record_wager(seat, action, to),
        }
        Some(())
    }

    fn apply_shown_cards(&mut self, seat: Seat, cards: &[(u8, Card)], wrong: InvalidEvent) -> Result<(), InvalidEvent> {
        let due = self.due;
        let player = self.player(seat).ok_or(wrong)?;
        if !player.down.iter().eq(cards.iter().map(|&(position, _)| position)) {
            return Err(wrong);
        }

        for &(_, card) in cards {
            self.mark_card_seen(card)?;
        }
        let player = self.player_mut(seat).ok_or(wrong)?;
        player.showing = ShowdownStatus::Shown;
        if !cards.iter().all(|&(_, card)| player.shown.push(card)) {
            return Err(wrong);
        }
        self.shown.push(seat);

        // The cards are known at this point, so check that the player had the option to muck if and only if R30 allows
        // it.
        let forced = self.shown_low(seat).is_some_and(|low| self.must_show(seat, low));
        match due {
            Due::Reveal(_) if !forced => Err(wrong),
            Due::Choice(_) if forced => Err(wrong),
            _ => Ok(()),
        }
    }
}

/// Extracts the action, the round total and the all-in flag from a betting event.
fn action_from_event(event: &Event) -> Option<(Action, Chips, bool)> {
    match *event {
        Event::Folded { .. } => Some((Action::Fold, Chips::ZERO, false)),
        Event::Checked { .. } => Some((Action::Check, Chips::ZERO, false)),
        Event::Called { to, all_in, .. } => Some((Action::Call, to, all_in)),
        Event::BroughtIn { to, all_in, .. } => Some((Action::BringIn, to, all_in)),
        Event::Completed { to, all_in, .. } => Some((Action::Complete, to, all_in)),
        Event::BetMade { to, all_in, .. } => Some((Action::Bet, to, all_in)),
        Event::Raised { to, all_in, .. } => Some((Action::Raise, to, all_in)),
        _ => None,
    }
}

/// Returns the event for an accepted offer, or `None` for a showdown choice, because showing needs the deck.
pub(super) fn event_for_offer(seat: Seat, offer: Offer) -> Option<Event> {
    let Offer { action, to, all_in } = offer;
    match action {
        Action::Fold => Some(Event::Folded { seat }),
        Action::Check => Some(Event::Checked { seat }),
        Action::Call => Some(Event::Called { seat, to, all_in }),
        Action::BringIn => Some(Event::BroughtIn { seat, to, all_in }),
        Action::Complete => Some(Event::Completed { seat, to, all_in }),
        Action::Bet => Some(Event::BetMade { seat, to, all_in }),
        Action::Raise => Some(Event::Raised { seat, to, all_in }),
        Action::Show | Action::Muck => None,
    }
}
