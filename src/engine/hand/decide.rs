//! Turns a command into the events that it causes in a hand, up to the next decision that a player must make.

use std::sync::Arc;

use super::apply::{InvalidEvent, event_for_offer};
use super::betting::{Legal, Offer, RaiseRestriction};
use super::event::{Action, Command, Event};
use super::rejection::Rejection;
use super::{Due, Hand, Outcome};
use crate::engine::values::card::Deck;
use crate::engine::values::chips::Chips;
use crate::engine::values::low::Low;
use crate::engine::values::seat::Seat;

/// The reason why [`decide`] failed: either a rule violation or a bug in the engine.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DecideError {
    /// The rules do not allow the command.
    #[error(transparent)]
    Rejected(#[from] Rejection),
    /// A bug: the engine produced an event that it cannot apply. The hand is unchanged.
    #[error("internal error in the engine: {0}")]
    Broken(#[from] InvalidEvent),
}

/// Returns the events that `command` causes, or none if it has already taken effect.
///
/// The deck is read only for information that the events reveal anyway: up cards, shown hands, and whether a hand may
/// be mucked.
///
/// # Errors
/// Returns a [`Rejection`] if the rules do not allow the command.
pub fn decide(hand: &Hand, deck: &Deck, command: &Command) -> Result<Vec<Event>, DecideError> {
    run_command(hand, Some(deck), command)
}

/// Like [`decide`], but only for the commands that settle or void a hand. They need no cards, so a hand can be ended
/// even if its deck is lost.
///
/// # Errors
/// Fails like [`decide`], and with [`InvalidEvent`] if the command needs a card.
pub fn decide_without_deck(hand: &Hand, command: &Command) -> Result<Vec<Event>, DecideError> {
    run_command(hand, None, command)
}

fn run_command(hand: &Hand, deck: Option<&Deck>, command: &Command) -> Result<Vec<Event>, DecideError> {
    let mut play = HandDraft { hand: hand.clone(), deck, events: Vec::new() };
    match command {
        Command::Deal(opening) => play.emit(Event::HandOpened(Arc::clone(opening)))?,
        Command::Act { seat, action, to } => play.act(*seat, *action, *to)?,
        Command::TimeOut => play.time_out()?,
        Command::RestartClock => {
            let seat = play.hand.to_act()?;
            play.emit(Event::ClockRestarted { seat })?;
        }
        Command::Cut { seat, cut, next_pledge, positions } => {
            hand.awaited_pledge(*seat)?;
            play.emit(Event::CutMade { seat: *seat, cut: *cut, next_pledge: next_pledge.clone() })?;
            if play.hand.due() == Due::DeckCut {
                play.emit(Event::DeckCut { positions: positions.clone() })?;
            }
        }
        Command::EndCut { positions } if hand.due() == Due::Cuts => {
            play.emit(Event::DeckCut { positions: positions.clone() })?;
        }
        Command::EndCut { .. } => return Err(Rejection::CutTooLate { hand: hand.number() }.into()),
        Command::Settle => play.settle()?,
        Command::Void { reason } => play.void(reason)?,
    }

    play.run_dealer_steps()?;
    Ok(play.events)
}

impl Hand {
    /// Returns the seat whose turn it is.
    ///
    /// # Errors
    /// Returns a [`Rejection`] if play has ended or the hand is still waiting for cuts.
    pub fn to_act(&self) -> Result<Seat, Rejection> {
        let hand = self.number();
        match self.outcome() {
            Some(Outcome::Settled) => Err(Rejection::HandSettled { hand }),
            Some(Outcome::Voided(_)) => Err(Rejection::HandVoided { hand }),
            None if self.due() == Due::Cuts => Err(Rejection::NoTurnYet { hand }),
            None => self.waits_for().ok_or(Rejection::HandOver { hand }),
        }
    }
}

/// A working copy of a hand, and the events applied to it. Like a replayed hand, the copy changes only through
/// [`Hand::apply`], so live play and replay cannot diverge.
struct HandDraft<'a> {
    hand: Hand,
    deck: Option<&'a Deck>,
    events: Vec<Event>,
}

impl HandDraft<'_> {
    fn emit(&mut self, event: Event) -> Result<(), InvalidEvent> {
        self.hand.apply(&event)?;
        self.events.push(event);
        Ok(())
    }

    fn act(&mut self, seat: Seat, action: Action, to: Option<Chips>) -> Result<(), DecideError> {
        let expected = self.hand.to_act()?;
        if self.hand.player(seat).is_none() {
            return Err(Rejection::NotDealtIn { seat }.into());
        }
        if seat != expected {
            return Err(Rejection::OutOfTurn { expected }.into());
        }
        let legal = self.hand.legal();
        let offer = legal.offer(action).ok_or_else(|| self.illegal_action_rejection(seat, action, legal))?;
        if let Some(given) = to.filter(|&given| given != offer.to) {
            return Err(Rejection::WrongAmount { action, given, right: offer.to, legal }.into());
        }
        self.play_offered_action(seat, offer)
    }

    fn illegal_action_rejection(&self, seat: Seat, action: Action, legal: Legal) -> Rejection {
        let increase = matches!(action, Action::Complete | Action::Bet | Action::Raise);
        let bets = matches!(self.hand.due(), Due::Bet(_)) && self.hand.round.opened;
        match self.hand.raise_restriction(seat).filter(|_| increase && bets) {
            Some(RaiseRestriction::OpponentsAllIn) => Rejection::OpponentsAllIn { legal },
            Some(RaiseRestriction::Cap) => Rejection::CapReached { max_raises: self.hand.rules().max_raises, legal },
            Some(RaiseRestriction::NotReopened) => Rejection::NotReopened { legal },
            Some(RaiseRestriction::ShortStack) | None => Rejection::ActionNotLegal { action, legal },
        }
    }

    fn play_offered_action(&mut self, seat: Seat, offer: Offer) -> Result<(), DecideError> {
        let event = match offer.action {
            Action::Show => self.hand_shown_event(seat)?,
            Action::Muck => Event::HandMucked { seat },
            _ => match event_for_offer(seat, offer) {
                Some(event) => event,
                None => return Ok(()),
            },
        };
        Ok(self.emit(event)?)
    }

    fn time_out(&mut self) -> Result<(), DecideError> {
        let seat = self.hand.to_act()?;
        self.emit(Event::TimedOut { seat, away: false })?;
        self.hand.action_on_time_out().map_or(Ok(()), |offer| self.play_offered_action(seat, offer))
    }

    fn settle(&mut self) -> Result<(), DecideError> {
        let hand = self.hand.number();
        match (self.hand.outcome(), self.hand.waits_for()) {
            (Some(Outcome::Settled), _) => Ok(()),
            (Some(Outcome::Voided(_)), _) => Err(Rejection::HandVoided { hand }.into()),
            (None, Some(waits_for)) => Err(Rejection::StillPlaying { waits_for }.into()),
            (None, None) if self.hand.due() == Due::Cuts => Err(Rejection::StillCutting { hand }.into()),
            (None, None) => self.emit_settlement(),
        }
    }

    fn emit_settlement(&mut self) -> Result<(), DecideError> {
        let stacks = self.hand.stacks();
        let rake = self.hand.rake_taken();
        Ok(self.emit(Event::HandSettled { stacks, rake })?)
    }

    fn void(&mut self, reason: &Arc<str>) -> Result<(), DecideError> {
        let hand = self.hand.number();
        match self.hand.outcome() {
            Some(Outcome::Settled) => Err(Rejection::HandSettled { hand }.into()),
            Some(Outcome::Voided(_)) => Ok(()),
            None => Ok(self.emit(Event::HandVoided { reason: Arc::clone(reason) })?),
        }
    }

    /// Takes the dealer's steps, such as dealing cards and awarding pots, until the hand needs another command.
    fn run_dealer_steps(&mut self) -> Result<(), DecideError> {
        while let Some(event) = self.next_dealer_event()? {
            self.emit(event)?;
        }
        Ok(())
    }

    fn hand_shown_event(&self, seat: Seat) -> Result<Event, InvalidEvent> {
        let deck = self.deck.ok_or(InvalidEvent::Wrong { event: "HandShown", due: self.hand.due() })?;
        Ok(Event::HandShown { seat, cards: self.hand.down_cards(seat, deck) })
    }

    fn next_dealer_event(&self) -> Result<Option<Event>, InvalidEvent> {
        let hand = &self.hand;
        let invalid = |event| InvalidEvent::Wrong { event, due: hand.due() };
        let next_position = || hand.next_card_position().ok_or(invalid("CardDealt"));
        let next_card = || self.deck.and_then(|deck| deck.card(hand.next_card_position()?)).ok_or(invalid("CardDealt"));

        Ok(Some(match hand.due() {
            Due::Ante(seat) => Event::AntePosted { seat, amount: hand.ante_of(seat).ok_or(invalid("AntePosted"))? },
            Due::Return(seat, amount) => Event::ExcessReturned { seat, amount },
            Due::Card(seat) => {
                let card = if hand.is_next_card_face_up(seat) { Some(next_card()?) } else { None };
                Event::CardDealt { seat, position: next_position()?, card }
            }
            Due::CommonCard => Event::CommonCardDealt { position: next_position()?, card: next_card()? },
            Due::Table(seat) => self.hand_shown_event(seat)?,
            Due::Reveal(seat) => {
                let cards = hand.all_cards(seat, self.deck.ok_or(invalid("HandShown"))?);
                if hand.must_show(seat, Low::of(cards)) {
                    self.hand_shown_event(seat)?
                } else {
                    Event::ShowOffered { seat }
                }
            }
            Due::Award(pot) => Event::PotAwarded(hand.compute_award(pot).ok_or(invalid("PotAwarded"))?),
            Due::Settlement if hand.opening().settings.settle_after_ms == 0 => {
                Event::HandSettled { stacks: hand.stacks(), rake: hand.rake_taken() }
            }
            Due::Opening | Due::Cuts | Due::DeckCut | Due::Bet(_) | Due::Choice(_) | Due::Settlement | Due::Nothing => {
                return Ok(None);
            }
        }))
    }
}
