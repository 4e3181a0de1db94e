//! A reference implementation of the rules, which predicts the next step of a hand from the events so far. It uses
//! plain lists and knows the whole deck. It is slow, and calls none of the engine's rule code.

use std::collections::VecDeque;

use razz_dealer::internal::engine::{
    Action, Award, Card, Chips, Deck, Event, HouseRules, Offer, Opening, Seat, Stakes,
};

use super::super::low::{OracleValue, best_value, oracle_value};
use super::super::pots;

/// The next step that the reference expects in a hand.
#[derive(PartialEq, Debug)]
pub enum NextStep {
    /// The dealer must produce exactly this event.
    Dealer(Event),
    /// The player in this seat must choose one of these offers.
    Player(Seat, Vec<Offer>),
    /// One of these seats must cut, or the dealing order must be fixed.
    Cuts(Vec<Seat>),
    /// The hand is played out and waits for a request to settle it.
    PlayedOut,
    /// The hand has been settled or voided.
    Over,
}

/// A player's state in the reference implementation.
#[expect(clippy::struct_excessive_bools, reason = "the rules name each of these facts separately")]
pub struct PlayerState {
    pub seat: Seat,
    pub brought: i64,
    pub stack: i64,
    pub put_in: i64,
    pub wager: i64,
    pub folded: bool,
    pub down: Vec<u8>,
    pub up: Vec<Card>,
    /// The deck positions reserved for this player after a cut (R47).
    reserved_positions: Vec<u8>,
    pub offered: bool,
    pub shown: bool,
    pub mucked: bool,
}

impl PlayerState {
    pub const fn can_act(&self) -> bool {
        !self.folded && self.stack > 0
    }

    pub const fn is_all_in(&self) -> bool {
        !self.folded && self.stack == 0
    }

    fn wager_to(&mut self, to: i64) {
        self.stack -= to - self.wager;
        self.put_in += to - self.wager;
        self.wager = to;
    }
}

/// A player's action in the current round. `to` is the player's total in the round, or 0 if no chips moved.
#[derive(Clone, Copy)]
pub struct RoundAction {
    pub seat: Seat,
    pub action: Action,
    pub to: i64,
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Phase {
    Cut,
    Antes,
    Refund,
    Deal,
    Bet,
    Tabling,
    Show,
    Award,
    PlayedOut,
    Over,
}

/// The state of a hand in the reference implementation.
pub struct Reference {
    pub stakes: Stakes,
    pub rules: HouseRules,
    settles_at_once: bool,
    pub players: Vec<PlayerState>,
    phase: Phase,
    /// The current street: 0 during the antes, then 3 to 7.
    pub street: u8,
    /// The seats still to be dealt a card on this street. `None` means the common card.
    pending_cards: VecDeque<Option<Seat>>,
    /// The actions of this round, in order.
    pub acts: Vec<RoundAction>,
    /// The number of players who could act when the round began.
    pub active_at_start: usize,
    position: u8,
    /// The seats that have pledged but not yet cut.
    pub awaited: Vec<Seat>,
    pub common: Option<Card>,
    /// The street and the seat of every completion, bet and raise, in order.
    pub aggressions: Vec<(u8, Seat)>,
    pub opener: Option<Seat>,
    pub awards: Vec<Award>,
    /// The value of each player's complete hand, computed on first use.
    values: Vec<OracleValue>,
}

/// Converts chips to a plain number.
pub const fn units(chips: Chips) -> i64 {
    chips.units()
}

fn chips(units: i64) -> Chips {
    Chips::new(units).expect("an amount")
}

impl Reference {
    pub fn new(opening: &Opening) -> Reference {
        let player = |(seat, brought): (Seat, i64)| PlayerState {
            seat,
            brought,
            stack: brought,
            put_in: 0,
            wager: 0,
            folded: false,
            down: Vec::new(),
            up: Vec::new(),
            reserved_positions: Vec::new(),
            offered: false,
            shown: false,
            mucked: false,
        };
        let awaited: Vec<Seat> =
            opening.dealt_in.iter().filter(|it| it.cut_pledge.is_some()).map(|it| it.seat).collect();

        Reference {
            stakes: opening.settings.stakes,
            rules: opening.settings.rules,
            settles_at_once: opening.settings.settle_after_ms == 0,
            players: opening.dealt_in.iter().map(|dealt| player((dealt.seat, units(dealt.stack)))).collect(),
            phase: if awaited.is_empty() { Phase::Antes } else { Phase::Cut },
            awaited,
            street: 0,
            pending_cards: VecDeque::new(),
            acts: Vec::new(),
            active_at_start: 0,
            position: 0,
            common: None,
            aggressions: Vec::new(),
            opener: None,
            awards: Vec::new(),
            values: Vec::new(),
        }
    }

    pub fn player(&self, seat: Seat) -> &PlayerState {
        self.players.iter().find(|player| player.seat == seat).expect("dealt in")
    }

    fn player_mut(&mut self, seat: Seat) -> &mut PlayerState {
        self.players.iter_mut().find(|player| player.seat == seat).expect("dealt in")
    }

    pub fn live_players(&self) -> impl Iterator<Item = &PlayerState> {
        self.players.iter().filter(|player| !player.folded)
    }

    pub fn active_count(&self) -> usize {
        self.players.iter().filter(|player| player.can_act()).count()
    }

    /// Updates the state with an event.
    pub fn apply(&mut self, event: &Event) {
        match event {
            Event::CutMade { seat, .. } => self.awaited.retain(|other| other != seat),
            Event::DeckCut { positions } => {
                for (player, &position) in (0..self.players.len()).cycle().zip(positions.order()) {
                    self.players[player].reserved_positions.insert(0, position);
                }
                self.phase = Phase::Antes;
            }
            Event::AntePosted { seat, amount } => self.player_mut(*seat).wager_to(units(*amount)),
            Event::ExcessReturned { seat, amount } => {
                let player = self.player_mut(*seat);
                let kept = player.wager - units(*amount);
                player.wager_to(kept);
            }
            Event::CardDealt { seat, position, card } => {
                self.pending_cards.pop_front();
                self.position += 1;
                self.player_mut(*seat).reserved_positions.pop();
                let up = (self.street, self.player(*seat).down.len()) == (3, 2) || (4..=6).contains(&self.street);
                match card {
                    Some(card) if up => self.player_mut(*seat).up.push(*card),
                    _ => self.player_mut(*seat).down.push(*position),
                }
            }
            Event::CommonCardDealt { card, .. } => {
                self.pending_cards.pop_front();
                self.position += 1;
                self.common = Some(*card);
            }
            Event::Folded { seat } => self.record_action(*seat, Action::Fold, 0),
            Event::Checked { seat } => self.record_action(*seat, Action::Check, 0),
            Event::Called { seat, to, .. } => self.record_action(*seat, Action::Call, units(*to)),
            Event::BroughtIn { seat, to, .. } => self.record_action(*seat, Action::BringIn, units(*to)),
            Event::Completed { seat, to, .. } => self.record_action(*seat, Action::Complete, units(*to)),
            Event::BetMade { seat, to, .. } => self.record_action(*seat, Action::Bet, units(*to)),
            Event::Raised { seat, to, .. } => self.record_action(*seat, Action::Raise, units(*to)),
            Event::ShowOffered { seat } => self.player_mut(*seat).offered = true,
            Event::HandShown { seat, .. } => self.player_mut(*seat).shown = true,
            Event::HandMucked { seat } => self.player_mut(*seat).mucked = true,
            Event::PotAwarded(award) => self.awards.push(award.clone()),
            Event::HandSettled { .. } | Event::HandVoided { .. } => self.phase = Phase::Over,
            Event::HandOpened(_)
            | Event::TimedOut { .. }
            | Event::TimeBankUsed { .. }
            | Event::ClockRestarted { .. } => {}
        }
    }

    fn record_action(&mut self, seat: Seat, action: Action, to: i64) {
        self.acts.push(RoundAction { seat, action, to });
        match action {
            Action::Fold => self.player_mut(seat).folded = true,
            Action::Check => {}
            _ => self.player_mut(seat).wager_to(to),
        }

        match action {
            Action::BringIn => self.opener = Some(seat),
            Action::Complete | Action::Bet | Action::Raise => self.aggressions.push((self.street, seat)),
            _ => {}
        }
    }

    /// Returns the next expected step, given `deck`, and advances past any completed phases.
    pub fn next(&mut self, deck: &Deck) -> NextStep {
        loop {
            let next = match self.phase {
                Phase::Cut => Some(NextStep::Cuts(self.awaited.clone())),
                Phase::Antes => self.next_ante(),
                Phase::Refund => self.next_refund(),
                Phase::Deal => self.next_card(deck),
                Phase::Bet => self.seat_to_act().map(|seat| NextStep::Player(seat, self.offers(seat))),
                Phase::Tabling | Phase::Show => self.next_show(deck),
                Phase::Award => self.next_award(deck),
                Phase::PlayedOut if self.settles_at_once => Some(NextStep::Dealer(self.settlement())),
                Phase::PlayedOut => Some(NextStep::PlayedOut),
                Phase::Over => Some(NextStep::Over),
            };
            if let Some(next) = next {
                return next;
            }

            self.phase = self.next_phase();
            match self.phase {
                Phase::Deal => self.begin_street(),
                Phase::Bet => self.begin_round(),
                _ => {}
            }
        }
    }

    fn next_phase(&self) -> Phase {
        match self.phase {
            Phase::Cut => Phase::Antes,
            Phase::Antes | Phase::Bet => Phase::Refund,
            Phase::Refund => self.phase_after_betting(),
            Phase::Deal => Phase::Bet,
            Phase::Tabling => Phase::Deal,
            Phase::Show => Phase::Award,
            Phase::Award | Phase::PlayedOut => Phase::PlayedOut,
            Phase::Over => Phase::Over,
        }
    }

    fn phase_after_betting(&self) -> Phase {
        if self.live_players().count() == 1 {
            // R23: the last live player wins without a showdown.
            Phase::Award
        } else if self.street == 7 {
            Phase::Show
        } else if self.street > 0 && self.active_count() < 2 && self.must_show_all_hands() {
            // R41: the live hands are shown before the remaining cards are dealt.
            Phase::Tabling
        } else {
            Phase::Deal
        }
    }

    /// Whether all live hands must be shown because a live player is all-in (R41).
    pub fn must_show_all_hands(&self) -> bool {
        self.rules.open_all_in_hands && self.live_players().any(PlayerState::is_all_in)
    }

    /// Returns the next ante to be posted, in seat order (R6, R8).
    fn next_ante(&self) -> Option<NextStep> {
        let ante = units(self.stakes.ante());
        let player = self.players.iter().find(|player| player.put_in == 0).filter(|_| ante > 0)?;
        Some(NextStep::Dealer(Event::AntePosted { seat: player.seat, amount: chips(ante.min(player.stack)) }))
    }

    /// Returns the refund of an unmatched ante or wager, if one is due (R8, R21).
    fn next_refund(&self) -> Option<NextStep> {
        let wagers: Vec<(Seat, i64)> = self.players.iter().map(|player| (player.seat, player.wager)).collect();
        let (seat, amount) = pots::unmatched_wager(&wagers)?;
        Some(NextStep::Dealer(Event::ExcessReturned { seat, amount: chips(amount) }))
    }

    /// Advances to the next street and queues its cards (R9, R24, R27).
    fn begin_street(&mut self) {
        self.street = if self.street == 0 { 3 } else { self.street + 1 };
        let live: Vec<Option<Seat>> = self.live_players().map(|player| Some(player.seat)).collect();
        let undealt = Card::COUNT - usize::from(self.position);
        self.pending_cards = match self.street {
            3 => live.repeat(3).into(),
            7 if undealt < live.len() => VecDeque::from([None]),
            _ => live.into(),
        };
    }

    fn next_card(&self, deck: &Deck) -> Option<NextStep> {
        let to = *self.pending_cards.front()?;
        let position =
            to.and_then(|seat| self.player(seat).reserved_positions.last().copied()).unwrap_or(self.position);
        let card = deck.card(position)?;

        Some(NextStep::Dealer(match to {
            None => Event::CommonCardDealt { position, card },
            Some(seat) => {
                let player = self.player(seat);
                let open = match self.street {
                    3 => player.down.len() == 2,
                    7 => player.shown,
                    _ => true,
                };
                Event::CardDealt { seat, position, card: open.then_some(card) }
            }
        }))
    }

    fn begin_round(&mut self) {
        self.acts.clear();
        self.players.iter_mut().for_each(|player| player.wager = 0);
        self.active_at_start = self.active_count();
    }

    /// Iterates clockwise over all players, starting after `from` and ending with it.
    pub fn clockwise(&self, from: Seat) -> impl Iterator<Item = &PlayerState> {
        let after = self.players.iter().filter(move |player| player.seat > from);
        after.chain(self.players.iter().filter(move |player| player.seat <= from))
    }

    /// Returns the live seat with the lowest board. Ties go to the lowest seat (R25, R26).
    pub fn lowest_board_seat(&self) -> Seat {
        self.live_players().min_by_key(|player| oracle_value(&player.up)).expect("somebody is in").seat
    }

    /// Returns all cards of a seat, including the common card. Down cards are looked up in `deck`.
    pub fn cards(&self, seat: Seat, deck: &Deck) -> Vec<Card> {
        let player = self.player(seat);
        let down = player.down.iter().map(|&position| deck.card(position).expect("dealt"));
        player.up.iter().copied().chain(down).chain(self.common).collect()
    }

    /// Returns the value of a seat's complete hand. The first call caches the values of all seats, so it must come
    /// after the last card is dealt.
    pub fn hand_value(&mut self, seat: Seat, deck: &Deck) -> OracleValue {
        if self.values.is_empty() {
            self.values = self.players.iter().map(|player| best_value(&self.cards(player.seat, deck))).collect();
        }
        let place = self.players.iter().position(|player| player.seat == seat).expect("dealt in");
        self.values[place].clone()
    }

    /// Returns the settlement event that results from the awards so far.
    pub fn settlement(&self) -> Event {
        let won = |seat: Seat| self.awards.iter().flat_map(|award| &award.shares).filter(move |share| share.0 == seat);
        let end = |player: &PlayerState| {
            (player.seat, chips(player.stack + won(player.seat).map(|share| units(share.1)).sum::<i64>()))
        };
        let rake = self.awards.iter().map(|award| units(award.rake)).sum();
        Event::HandSettled { stacks: self.players.iter().map(end).collect(), rake: chips(rake) }
    }
}
