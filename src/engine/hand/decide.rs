//! Turns a command into the events that it causes in a hand, up to the next decision that a player must make.

use std::sync::Arc;

use super::apply::{InvalidEvent, event_for_offer};
use super::betting::{Legal, Offer, RaiseRestriction, Round};
use super::event::{Action, Award, Command, Event, Street};
use super::player::{Player, ShowdownStatus};
use super::rejection::Rejection;
use super::{Due, Hand, Outcome, Stage};
use crate::engine::pots;
use crate::engine::pots::{Pot, Winner};
use crate::engine::rules::{FirstToShow, LosingHands};
use crate::engine::values::card::{Card, CardSet, Deck};
use crate::engine::values::chips::Chips;
use crate::engine::values::low::Low;
use crate::engine::values::seat::{Seat, SeatSet};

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

// Determines the next step of a hand. The order of antes, cards, betting, showdown and awards follows from the hand's
// state alone. Play and replay share this code, so replay rejects any sequence that could not have been played.

impl Hand {
    /// Moves the hand forward to the first stage that needs an event, and returns the step that is due there.
    pub(super) fn advance_to_due_step(&mut self) -> Due {
        loop {
            let due = match self.stage {
                Stage::Unopened => Some(Due::Opening),
                Stage::Cut => self.next_cut_step(),
                Stage::Antes => self.next_ante(),
                Stage::Returning => pots::unmatched(&self.wagers()).map(|(seat, excess)| Due::Return(seat, excess)),
                Stage::Cards => self.next_card(),
                // The next player to act is recomputed after every action. The first player was chosen when the round
                // began.
                Stage::Betting => self.next_bet(),
                Stage::Tabling => self.next_to_show().map(Due::Table),
                Stage::Showdown => self.next_reveal(),
                Stage::Awards => self.next_award(),
                Stage::Closed if self.outcome.is_some() => Some(Due::Nothing),
                Stage::Closed => Some(Due::Settlement),
            };
            match due {
                Some(due) => return due,
                None => self.enter_next_stage(),
            }
        }
    }

    fn enter_next_stage(&mut self) {
        self.stage = match self.stage {
            Stage::Unopened => Stage::Cut,
            Stage::Cut => Stage::Antes,
            Stage::Antes | Stage::Betting => Stage::Returning,
            Stage::Returning => self.stage_after_uncalled_chips(),
            Stage::Cards => {
                self.begin_round();
                Stage::Betting
            }
            Stage::Tabling => self.begin_next_street(),
            Stage::Showdown => Stage::Awards,
            Stage::Awards | Stage::Closed => Stage::Closed,
        };
    }

    /// Chooses the stage that follows the antes or a betting round, once uncalled chips have been returned.
    fn stage_after_uncalled_chips(&mut self) -> Stage {
        if self.cards_dealt == 0 {
            // R8: no cards have been dealt, so the returned chips were unmatched antes and third street comes next.
            return Stage::Cards;
        }
        if self.live().len() <= 1 {
            // R23: the last remaining player wins without further cards or a showdown.
            return Stage::Awards;
        }
        if self.street == Street::Seventh {
            return Stage::Showdown;
        }
        if self.able().len() <= 1 && self.must_show_all_hands() {
            // R41: turn the hands face up before dealing the remaining cards.
            return Stage::Tabling;
        }

        self.begin_next_street()
    }

    /// Whether all hands must be shown, because a live player is all-in and the house rules require it (R41).
    pub(super) fn must_show_all_hands(&self) -> bool {
        self.rules().open_all_in_hands && self.players().any(|(_, player)| player.is_all_in())
    }

    fn begin_next_street(&mut self) -> Stage {
        match self.street.next() {
            Some(street) => {
                self.street = street;
                Stage::Cards
            }
            None => Stage::Showdown,
        }
    }

    fn next_ante(&self) -> Option<Due> {
        if self.stakes().ante().is_zero() {
            return None;
        }
        self.players().find(|(_, player)| !player.anted).map(|(seat, _)| Due::Ante(seat))
    }

    /// Returns the next card that is due, or `None` once the street is fully dealt (R9, R24, R27).
    fn next_card(&self) -> Option<Due> {
        let short_of = |wanted: usize, held: fn(&Player) -> usize| {
            let mut live = self.players().filter(|(_, player)| !player.folded);
            live.find(|(_, player)| held(player) < wanted).map(|(seat, _)| Due::Card(seat))
        };
        let down = |player: &Player| player.down.len();
        let up = |player: &Player| player.up.len();
        match self.street {
            Street::Third => short_of(1, down).or_else(|| short_of(2, down)).or_else(|| short_of(1, up)),
            Street::Fourth => short_of(2, up),
            Street::Fifth => short_of(3, up),
            Street::Sixth => short_of(4, up),
            Street::Seventh if self.common.is_some() => None,
            Street::Seventh if self.needs_common_card() => Some(Due::CommonCard),
            Street::Seventh => short_of(3, down),
        }
    }

    /// Whether seventh street needs a common card, because there are fewer cards left than live players when the street
    /// begins (R27).
    fn needs_common_card(&self) -> bool {
        let begun = self.players().any(|(_, player)| player.down.len() == 3);
        !begun && Card::COUNT - usize::from(self.cards_dealt) < self.live().len() as usize
    }

    fn begin_round(&mut self) {
        for (_, player) in self.players.iter_mut() {
            if let Some(player) = player {
                player.wager = Chips::ZERO;
                player.acted = false;
                player.last_action = None;
                player.betting_closed = false;
            }
        }
        self.round = Round::for_current_street(self);
        self.first_to_bet = self.round_opener();
    }

    fn next_bet(&mut self) -> Option<Due> {
        if self.live().len() <= 1 {
            return None;
        }
        if let Some(first) = self.first_to_bet {
            // If the first player is all-in, the turn passes clockwise (R13, R26). If only one player has chips, that
            // player does not act, because there is no bet to call and nobody to bet against (R22).
            let able = self.able();
            return if able.len() > 1 { able.at_or_after(first).map(Due::Bet) } else { None };
        }
        self.next_to_bet(self.last_to_bet?).map(Due::Bet)
    }

    /// Returns the seat that starts the round, even if its player is all-in. On third street, this is the seat with the
    /// highest up card (R10, R11). On later streets, it is the seat with the lowest board (R25, R26).
    fn round_opener(&self) -> Option<Seat> {
        if self.street > Street::Third {
            return self.lowest_board();
        }
        let order = self.rules().suit_order;
        let live = self.players().filter(|(_, player)| !player.folded);
        let door = |player: &Player| player.up.iter().next().map(|card| (card.rank(), order.standing(card.suit())));
        live.max_by_key(|(_, player)| door(player)).map(|(seat, _)| seat)
    }

    /// Returns the live player with the lowest board, breaking ties by the lowest seat number (R25, R26). The common
    /// card is not part of any board (R27).
    fn lowest_board(&self) -> Option<Seat> {
        let live = self.players().filter(|(_, player)| !player.folded);
        live.min_by_key(|(_, player)| Low::of(player.up.iter().collect())).map(|(seat, _)| seat)
    }

    // The showdown (R29 to R32, R41) and the awards (R34 to R37).

    /// Returns the live players in the order in which they show: clockwise from the player chosen by R29.
    pub fn show_order(&self) -> impl Iterator<Item = Seat> {
        let live = self.live();
        self.first_to_show().into_iter().flat_map(move |first| live.clockwise_from(first))
    }

    fn first_to_show(&self) -> Option<Seat> {
        let live = self.live();
        match self.rules().first_to_show {
            FirstToShow::SeatOrder => live.first(),
            FirstToShow::LastAggressor => {
                self.last_aggressor(None).or(self.opener.filter(|&seat| live.contains(seat))).or(live.first())
            }
            FirstToShow::SeventhStreetThenSeat => self.last_aggressor(Some(Street::Seventh)).or(live.first()),
            FirstToShow::SeventhStreetThenBoard => self.last_aggressor(Some(Street::Seventh)).or(self.lowest_board()),
        }
    }

    /// Returns the live player who bet or raised last. If `on` specifies a street, only that street counts. The search
    /// needs only each player's most recent bet or raise.
    fn last_aggressor(&self, on: Option<Street>) -> Option<Seat> {
        let live = self.players().filter(|(_, player)| !player.folded);
        let marks = live.filter_map(|(seat, player)| Some((player.aggression?, seat)));
        let on_street = marks.filter(|((street, _), _)| on.is_none_or(|wanted| *street == wanted));
        on_street.max_by_key(|((_, number), _)| *number).map(|(_, seat)| seat)
    }

    /// Returns the next live player who has neither shown nor mucked.
    fn next_to_show(&self) -> Option<Seat> {
        self.show_order().find(|&seat| {
            self.player(seat)
                .is_some_and(|player| matches!(player.showing, ShowdownStatus::Waiting | ShowdownStatus::Offered))
        })
    }

    fn next_reveal(&self) -> Option<Due> {
        let seat = self.next_to_show()?;
        let offered = self.player(seat).is_some_and(|player| player.showing == ShowdownStatus::Offered);
        Some(if offered {
            Due::Choice(seat)
        } else if self.rules().losing_hands == LosingHands::Shown || self.must_show_all_hands() {
            Due::Table(seat)
        } else {
            Due::Reveal(seat)
        })
    }

    /// Returns the value of the player's hand, or `None` if it has not been shown.
    pub fn shown_low(&self, seat: Seat) -> Option<Low> {
        let player = self.player(seat)?;
        (player.showing == ShowdownStatus::Shown).then(|| Low::of(self.open_cards(seat)))
    }

    /// Whether the player must show their hand (R30). Only the contested pots that they can win matter. They must show
    /// if, for any such pot, no hand has been shown yet or their hand beats or ties the best one shown.
    pub(super) fn must_show(&self, seat: Seat, low: Low) -> bool {
        self.pots().iter().filter(|pot| pot.seats.contains(seat) && pot.seats.len() > 1).any(|pot| {
            let others = pot.seats.iter().filter(|&other| other != seat);
            let best = others.filter_map(|other| self.shown_low(other)).min();
            best.is_none_or(|best| low <= best)
        })
    }

    /// Returns all of the player's cards, looking up the down cards in `deck`.
    fn all_cards(&self, seat: Seat, deck: &Deck) -> CardSet {
        let Some(player) = self.player(seat) else { return CardSet::EMPTY };
        let down = player.down.iter().filter_map(|position| deck.card(position));
        player.up.iter().chain(down).chain(self.common).collect()
    }

    /// Returns the player's down cards, each with its position in the deck.
    pub fn down_cards(&self, seat: Seat, deck: &Deck) -> Vec<(u8, Card)> {
        let Some(player) = self.player(seat) else { return Vec::new() };
        player.down.iter().filter_map(|position| Some((position, deck.card(position)?))).collect()
    }

    /// Returns the next pot to award, working from the last side pot to the main pot (R35).
    pub(super) fn next_award(&self) -> Option<Due> {
        let left = self.pots().len().checked_sub(self.awards.len() + 1)?;
        u8::try_from(left).ok().map(Due::Award)
    }

    /// Computes the award of a pot. The deck is not needed, because either all winners have shown their cards (R31) or
    /// only one player can win the pot.
    pub(in crate::engine) fn compute_award(&self, number: u8) -> Option<Award> {
        let pots = self.pots();
        let pot = pots.get(usize::from(number))?;
        let rake = *pots::share_rake(&pots, self.rake()).get(usize::from(number))?;
        let winners: Vec<Winner> =
            self.winners(pot).iter().map(|seat| Winner { seat, cards: self.open_cards(seat) }).collect();
        let rules = self.rules();
        let shares = pots::split(pot.amount - rake, &winners, rules.odd_chip, rules.suit_order);
        Some(Award { pot: number, amount: pot.amount, rake, shares })
    }

    fn winners(&self, pot: &Pot) -> SeatSet {
        if pot.seats.len() == 1 {
            return pot.seats;
        }
        pots::lowest(pot.seats.iter().filter_map(|seat| Some((seat, self.shown_low(seat)?))))
    }
}
