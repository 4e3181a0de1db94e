//! The state of a table across hands: its players, their chips, the stakes and the rules (R1, R2, R4).

pub(super) mod auto_commands;
pub(super) mod clock;
mod deal;
pub(super) mod decide;
pub(super) mod event;
pub(super) mod lease;
pub(super) mod occupant;
pub(super) mod settings;
pub(super) mod stops;
pub(super) mod tournament;

use event::TableEvent;
use occupant::Occupant;
use settings::{TableSettings, TableState};

use super::hand::apply::InvalidEvent;
use super::hand::decide::{DecideError, decide, decide_without_deck};
use super::hand::event::{Command, Event};
use super::hand::opening::Settings;
use super::hand::rejection::Rejection;
use super::hand::{Hand, Outcome};
use super::values::card::Deck;
use super::values::chips::Chips;
use super::values::player::PlayerId;
use super::values::seat::{PerSeat, Seat};
use super::values::time::Micros;

/// The chips at a table. A hand changes these amounts only when it is settled.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TableChips {
    /// The chips at each seat. During a hand, this is the player's starting stack plus any chips added since (R4).
    pub seats: PerSeat<Chips>,
    /// The rake that the house has not collected yet.
    pub rake: Chips,
}

impl TableChips {
    /// Returns the total of all stacks and the uncollected rake.
    pub fn total(&self) -> Chips {
        self.seats.iter().map(|(_, chips)| *chips).sum::<Chips>() + self.rake
    }
}

/// A table with its chips and its latest hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Table {
    state: TableState,
    chips: TableChips,
    /// The number of hands dealt so far.
    hands: u64,
    pub(super) hand: Hand,
}

impl Table {
    /// Creates an empty table.
    pub fn new(settings: impl Into<TableSettings>, created_at: Micros) -> Table {
        let state = TableState::new(settings.into(), created_at);
        Table { state, chips: TableChips::default(), hands: 0, hand: Hand::default() }
    }

    /// Restores a stored table that has dealt `hands` hands. Pass the latest hand as `hand`, or [`Hand::default`] if no
    /// hand has been dealt or the latest one is missing.
    pub const fn restore(state: TableState, chips: TableChips, hands: u64, hand: Hand) -> Table {
        Table { state, chips, hands, hand }
    }

    /// The settings and the players.
    pub const fn state(&self) -> &TableState {
        &self.state
    }

    /// The settings for the next hand.
    pub const fn settings(&self) -> &Settings {
        &self.state.settings.hand
    }

    /// The stacks and the uncollected rake.
    pub const fn chips(&self) -> &TableChips {
        &self.chips
    }

    /// Returns the latest hand, or an unopened hand if none has been dealt.
    pub const fn hand(&self) -> &Hand {
        &self.hand
    }

    /// The number of the next hand.
    pub const fn next_number(&self) -> u64 {
        self.hands + 1
    }

    /// Whether the table is closed to new hands and players.
    pub const fn is_closed(&self) -> bool {
        self.state.closed
    }

    /// Whether this is a tournament table, to which R42 to R45 apply.
    const fn is_tournament(&self) -> bool {
        self.state.settings.tournament.is_some()
    }

    /// Returns the occupied seats and their players, in seat order.
    pub fn occupants(&self) -> impl Iterator<Item = (Seat, &Occupant)> {
        self.state.seats.iter().filter_map(|(seat, occupant)| Some((seat, occupant.as_ref()?)))
    }

    /// Returns the seat of `player`, if they are at the table.
    pub fn seat_of(&self, player: &PlayerId) -> Option<Seat> {
        self.occupants().find(|(_, occupant)| occupant.player == *player).map(|(seat, _)| seat)
    }

    /// Whether the seat is dealt into the open hand, in which case its player cannot leave.
    pub fn is_dealt_in(&self, seat: Seat) -> bool {
        self.hand.is_open() && self.hand.player(seat).is_some()
    }

    /// Returns the chips in front of a player, excluding what they have put into the open hand.
    pub fn chips_in_front(&self, seat: Seat) -> Chips {
        let held = self.chips.seats[seat];
        match self.hand.player(seat) {
            Some(player) if self.hand.is_open() => held - player.brought + player.stack,
            _ => held,
        }
    }

    /// Returns the stack that counts towards the buy-in limit during a hand. This is the larger of two amounts: the
    /// player's chips if all their wagers are returned, and their current chips plus any unpaid awards.
    fn max_stack_after_hand(&self, seat: Seat) -> Chips {
        let won = self.hand.awards().iter().flat_map(|award| &award.shares).filter(|share| share.0 == seat);
        let won = if self.hand.is_open() { won.map(|share| share.1).sum() } else { Chips::ZERO };
        self.chips.seats[seat].max(self.chips_in_front(seat) + won)
    }

    /// Returns the events that `command` causes in hand `number`, which must be the latest hand.
    ///
    /// # Errors
    /// Returns a [`Rejection`] if the rules do not allow the command, or if `number` is not the latest hand.
    pub fn play(&self, deck: &Deck, number: u64, command: &Command) -> Result<Vec<Event>, DecideError> {
        self.check_number(number)?;
        let mut events = decide(&self.hand, deck, command)?;
        // The hand does not know whether a player is away, so the table sets `away` here.
        if let Some(Event::TimedOut { seat, away }) = events.first_mut() {
            *away = self.is_absent(*seat);
        }
        Ok(events)
    }

    /// Returns the events that settle or void hand `number`. This reads no cards, so it works without the deck's key.
    ///
    /// # Errors
    /// Fails like [`Table::play`].
    pub fn end(&self, number: u64, command: &Command) -> Result<Vec<Event>, DecideError> {
        self.check_number(number)?;
        decide_without_deck(&self.hand, command)
    }

    /// Checks that `number` is the number of the latest hand.
    ///
    /// # Errors
    /// Returns [`Rejection::HandUnknown`] if the hand was never dealt, or [`Rejection::HandOver`] if it is an earlier
    /// hand.
    pub fn check_number(&self, number: u64) -> Result<(), Rejection> {
        self.check_hand_exists(number)?;
        if number < self.hands { Err(Rejection::HandOver { hand: number }) } else { Ok(()) }
    }

    /// Applies a table event that happened at time `at`.
    ///
    /// # Errors
    /// Fails if the event could not have happened. The table may then be partly updated and must be discarded.
    pub fn apply(&mut self, event: &TableEvent, at: Micros) -> Result<(), InvalidEvent> {
        let invalid = |event| InvalidEvent::Table { event };

        match event {
            // `Table::new` handles creation, so this event is never valid for an existing table.
            TableEvent::TableCreated => return Err(invalid("TableCreated")),
            TableEvent::SettingsChanged(settings) => {
                if self.state.settings.changed_immutable_setting(settings).is_some() {
                    return Err(invalid("SettingsChanged"));
                }
                self.state.settings = settings.clone();
            }
            TableEvent::SeatTaken { seat, player, chips, name, sitting_out } => {
                if self.state.seats[*seat].is_some() || self.seat_of(player).is_some() {
                    return Err(invalid("SeatTaken"));
                }

                let new = Occupant::new(player.clone(), self.next_number());
                self.state.seats[*seat] = Some(Occupant { name: name.clone(), sitting_out: *sitting_out, ..new });
                self.state.prune_departures(player, at);
                self.chips.seats[*seat] = *chips;
            }
            TableEvent::ChipsAdded { seat, player, chips } => {
                let occupant = self.state.seats[*seat].as_mut().filter(|occupant| occupant.player == *player);
                occupant.ok_or(invalid("ChipsAdded"))?.apply(event, at);
                self.chips.seats[*seat] += *chips;
            }
            TableEvent::SeatLeft { seat, player, chips, cause } => {
                let can_leave = self.seat_of(player) == Some(*seat) && !self.is_dealt_in(*seat);
                if !can_leave || self.chips.seats[*seat] != *chips || !self.is_valid_leave_cause(*seat, *cause) {
                    return Err(invalid("SeatLeft"));
                }

                self.state.seats[*seat] = None;
                self.state.record_departure(player, *chips, at);
                self.chips.seats[*seat] = Chips::ZERO;
            }
            TableEvent::RanOutOfChips { seat } if !self.is_newly_out_of_chips(*seat) => {
                return Err(invalid("RanOutOfChips"));
            }
            TableEvent::SatOut { seat, .. }
            | TableEvent::LeavesAfterPlay { seat, .. }
            | TableEvent::RanOutOfChips { seat }
            | TableEvent::FoundAbsent { seat, .. }
            | TableEvent::LeavesAfterHand { seat }
            | TableEvent::Removed { seat }
            | TableEvent::ConnectionChanged { seat, .. }
            | TableEvent::CardKeySet { seat, .. } => {
                self.state.seats[*seat].as_mut().ok_or(invalid(event.name()))?.apply(event, at);
            }
            TableEvent::CutPledged { seat, pledge } => {
                let occupant = self.state.seats[*seat].as_mut().filter(|_| self.state.settings.cut_time_ms > 0);
                occupant.ok_or(invalid("CutPledged"))?.cut_pledge = Some((pledge.clone(), self.hands + 1));
            }
            TableEvent::RakeCollected { chips } => {
                if *chips > self.chips.rake {
                    return Err(invalid("RakeCollected"));
                }
                self.chips.rake -= *chips;
            }
            TableEvent::DeckOpened { hand, .. } => {
                let has_ended = *hand < self.hands || !self.hand.is_open();
                if !has_ended || self.check_hand_exists(*hand).is_err() {
                    return Err(invalid("DeckOpened"));
                }
            }
            TableEvent::ClosesAfterHand => self.state.closing = true,
            TableEvent::TableClosed => (self.state.closed, self.state.closing) = (true, false),
        }

        // Any event may have changed a player or the settings. Update the sit-out timers, and drop all pledges if the
        // table has no cut.
        let TableState { settings, seats, .. } = &mut self.state;
        for occupant in seats.iter_mut().filter_map(|(_, occupant)| occupant.as_mut()) {
            occupant.track_idleness(settings.sit_out_limit_ms > 0, at);
            occupant.cut_pledge.take_if(|_| settings.cut_time_ms == 0);
        }
        Ok(())
    }

    /// Applies an event to the table's current hand, and pays the players if the event settles it.
    ///
    /// # Errors
    /// Fails like [`Table::apply`].
    pub fn apply_to_hand(&mut self, event: &Event) -> Result<(), InvalidEvent> {
        if let Event::HandOpened(opening) = event {
            self.begin_hand(opening)?;
            self.hand = Hand::default();
        }
        self.hand.apply(event)?;
        if let Event::HandSettled { .. } = event {
            self.apply_settlement();
        }
        Ok(())
    }

    /// Makes `hand` the table's latest hand. All of its events must already have been applied to it.
    ///
    /// # Errors
    /// Fails if this table could not have opened the hand.
    pub fn take_hand(&mut self, hand: Hand) -> Result<(), InvalidEvent> {
        self.begin_hand(hand.opening())?;
        self.hand = hand;
        if self.hand.outcome() == Some(&Outcome::Settled) {
            self.apply_settlement();
        }
        Ok(())
    }

    /// Updates each seat's chips with the result of the settled hand, and adds the hand's rake to the uncollected rake.
    fn apply_settlement(&mut self) {
        for (seat, stack) in self.hand.stacks() {
            let brought = self.hand.player(seat).map_or(Chips::ZERO, |player| player.brought);
            self.chips.seats[seat] = self.chips.seats[seat] - brought + stack;
        }
        self.chips.rake += self.hand.rake_taken();
    }
}
