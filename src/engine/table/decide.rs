//! Turns table commands, such as taking a seat or changing the settings, into events.

use std::sync::Arc;

use super::Table;
use super::auto_commands::AutoCommand;
use super::event::{LeaveCause, TableCommand, TableEvent};
use super::occupant::Occupant;
use super::settings::TableSettings;
use crate::engine::hand::rejection::Rejection;
use crate::engine::values::chips::Chips;
use crate::engine::values::cut::Pledge;
use crate::engine::values::player::{PlayerId, PlayerName};
use crate::engine::values::seat::Seat;
use crate::engine::values::time::{Micros, Now};

/// The kind of caller that issued a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CallerKind {
    /// The player made the call directly, not through the platform.
    Player,
    /// The platform, whose requests the player cannot override.
    Platform,
    /// A program that uses the engine alone. It may do what the platform may, but a player can undo its request to
    /// leave.
    Unspecified,
}

/// What to do if a player is to leave the table while they are dealt into the open hand.
#[derive(Clone, Copy)]
enum IfDealtIn {
    Refuse,
    /// The dealer acts for the player until the hand ends (R38).
    Fold,
    PlayOn,
}

impl Table {
    /// Returns the event that a table command causes, or `None` if nothing changes. A request to sit out produces
    /// an event even if the player is already sitting out. The request is then stored, so a late retry cannot undo a
    /// later change.
    ///
    /// # Errors
    /// Returns a [`Rejection`] if the command conflicts with the seated players or an open hand.
    pub fn decide(&self, command: &TableCommand, now: Micros) -> Result<Option<TableEvent>, Rejection> {
        self.decide_for_caller(CallerKind::Unspecified, command, Now { at: now, set_at: now })
    }

    fn check_hand_has_ended(&self, hand: u64) -> Result<(), Rejection> {
        self.check_hand_exists(hand)?;
        if hand == self.hands && self.hand.is_open() { Err(Rejection::HandOpen { hand }) } else { Ok(()) }
    }

    /// Like [`Table::decide`], but applies the restrictions for the given kind of caller.
    pub(crate) fn decide_for_caller(
        &self,
        caller: CallerKind,
        command: &TableCommand,
        now: Now,
    ) -> Result<Option<TableEvent>, Rejection> {
        if caller == CallerKind::Player && command.buyer().is_some_and(|player| !self.state.can_buy_in(player)) {
            return Err(Rejection::NoSelfService);
        }
        if self.state.closed && command.needs_open_table() || self.state.closing && command.needs_next_hand() {
            return Err(Rejection::TableClosed);
        }

        let seat_of = |player: &PlayerId| self.seat_of(player).ok_or(Rejection::NotSeated);
        Ok(Some(match command {
            TableCommand::ChangeSettings(settings) => self.decide_settings_change(settings)?,
            TableCommand::TakeSeat { seat, player, chips } => {
                let sitting_out = false;
                self.decide_take_seat(*seat, player, *chips, None, sitting_out, now)?
            }
            TableCommand::TakeSeatAs { seat, player, chips, name } => {
                let sitting_out = false;
                self.decide_take_seat(*seat, player, *chips, Some(name), sitting_out, now)?
            }
            TableCommand::TakeSeatSittingOut { seat, player, chips, name } => {
                let sitting_out = true;
                self.decide_take_seat(*seat, player, *chips, name.as_ref(), sitting_out, now)?
            }
            TableCommand::AddChips { player, chips } => self.decide_add_chips(seat_of(player)?, player, *chips)?,
            TableCommand::LeaveSeat { player, after_hand } => {
                self.decide_leave(caller, player, if *after_hand { IfDealtIn::Fold } else { IfDealtIn::Refuse })?
            }
            TableCommand::LeaveAfterPlay { player } => self.decide_leave(caller, player, IfDealtIn::PlayOn)?,
            TableCommand::AskToLeaveAfterPlay { player } => self.decide_cancellable_leave(caller, player)?,
            TableCommand::Suspend { player } => return self.decide_suspension(player),
            TableCommand::FreeSeat { seat } => {
                let departure = self.state.seats[*seat].as_ref().zip(self.reason_to_free_seat(*seat, now.at));
                return Ok(departure.map(|(occupant, cause)| self.seat_left_event(*seat, &occupant.player, cause)));
            }
            TableCommand::NoteNoChips { seat } => {
                return Ok(self.is_newly_out_of_chips(*seat).then_some(TableEvent::RanOutOfChips { seat: *seat }));
            }
            TableCommand::SitOutAbsent { seat } => {
                return Ok(self
                    .must_sit_out(*seat)
                    .then_some(TableEvent::FoundAbsent { seat: *seat, hand: self.hands }));
            }
            TableCommand::SetConnected { player, connected } => {
                TableEvent::ConnectionChanged { seat: seat_of(player)?, connected: *connected }
            }
            TableCommand::SetSittingOut { player, sitting_out } => {
                self.decide_sit_out(caller, seat_of(player)?, *sitting_out)?
            }
            TableCommand::SetCardKey { player, card_key } => {
                TableEvent::CardKeySet { seat: seat_of(player)?, card_key: card_key.clone() }
            }
            TableCommand::PledgeCut { player, pledge } => self.decide_pledge(seat_of(player)?, pledge)?,
            // Produce an event even if there is no rake, so that a late retry cannot collect rake from later hands.
            TableCommand::CollectRake => TableEvent::RakeCollected { chips: self.chips.rake },
            TableCommand::OpenDeck { hand, auditor, reason, quiet } => {
                self.check_hand_has_ended(*hand)?;
                let (auditor, reason) = (Arc::clone(auditor), Arc::clone(reason));
                TableEvent::DeckOpened { hand: *hand, auditor, reason, quiet: *quiet }
            }
            TableCommand::Close => return self.decide_close(),
            TableCommand::CloseAfterHand => {
                let is_closed_and_empty =
                    self.state.closed && self.occupants().next().is_none() && self.chips.rake.is_zero();
                return Ok((!self.state.closing && !is_closed_and_empty).then_some(TableEvent::ClosesAfterHand));
            }
        }))
    }

    fn decide_sit_out(&self, caller: CallerKind, seat: Seat, sitting_out: bool) -> Result<TableEvent, Rejection> {
        let is_removed = self.state.seats[seat].as_ref().is_some_and(Occupant::is_barred);
        if is_removed && !sitting_out && caller == CallerKind::Player {
            return Err(Rejection::Removed);
        }
        Ok(TableEvent::SatOut { seat, sitting_out })
    }

    fn decide_pledge(&self, seat: Seat, pledge: &Pledge) -> Result<TableEvent, Rejection> {
        let event = TableEvent::CutPledged { seat, pledge: pledge.clone() };
        if self.state.settings.cut_time_ms > 0 { Ok(event) } else { Err(Rejection::NoCutTime) }
    }

    fn decide_close(&self) -> Result<Option<TableEvent>, Rejection> {
        if self.hand.is_open() {
            return Err(Rejection::HandOpen { hand: self.hands });
        }
        let closes =
            if self.state.closing { self.next_closing_step() == Some(AutoCommand::Close) } else { !self.state.closed };
        Ok(closes.then_some(TableEvent::TableClosed))
    }

    fn decide_settings_change(&self, settings: &TableSettings) -> Result<TableEvent, Rejection> {
        if let Some(setting) = self.state.settings.changed_immutable_setting(settings) {
            return Err(Rejection::SettingFixed { setting });
        }
        let last = self.occupants().map(|(seat, _)| seat).last();
        if let Some(seat) = last.filter(|seat| seat.number() > settings.seat_count) {
            return Err(Rejection::SeatInUse { seat });
        }
        Ok(TableEvent::SettingsChanged(settings.with_clock_stops(self.state.settings.stops())))
    }

    fn decide_add_chips(&self, seat: Seat, player: &PlayerId, chips: Chips) -> Result<TableEvent, Rejection> {
        // An eliminated player loses their seat as soon as the hand is paid (R44), even before the dealer frees it.
        if self.elimination_cause(seat).is_some() {
            return Err(Rejection::NotSeated);
        }
        check_buy_in(self.max_stack_after_hand(seat) + chips, Chips::ZERO, self.state.settings.max_buy_in)?;
        Ok(TableEvent::ChipsAdded { seat, player: player.clone(), chips })
    }

    fn decide_take_seat(
        &self,
        seat: Option<Seat>,
        player: &PlayerId,
        chips: Chips,
        name: Option<&PlayerName>,
        sitting_out: bool,
        now: Now,
    ) -> Result<TableEvent, Rejection> {
        let seat_count = self.state.settings.seat_count;
        let is_free = |seat: &Seat| self.state.seats[*seat].is_none();
        match seat {
            Some(seat) if seat.number() > seat_count => return Err(Rejection::NoSuchSeat { seat, seat_count }),
            Some(seat) if !is_free(&seat) => return Err(Rejection::SeatTaken { seat }),
            _ => {}
        }
        if let Some(seat) = self.seat_of(player) {
            return Err(Rejection::AlreadySeated { seat });
        }

        let seat = seat.or_else(|| Seat::all().take(seat_count.into()).find(is_free));
        let seat = seat.ok_or(Rejection::TableFull { seat_count })?;

        let (min, max) = self.state.buy_in_range(player, now);
        check_buy_in(chips, min, max)?;
        Ok(TableEvent::SeatTaken { seat, player: player.clone(), chips, name: name.cloned(), sitting_out })
    }

    /// Checks that the table has dealt a hand with this number.
    pub(super) fn check_hand_exists(&self, hand: u64) -> Result<(), Rejection> {
        let latest = self.hands;
        if (1..=latest).contains(&hand) { Ok(()) } else { Err(Rejection::HandUnknown { hand, latest }) }
    }

    fn decide_leave(
        &self,
        caller: CallerKind,
        player: &PlayerId,
        if_dealt_in: IfDealtIn,
    ) -> Result<TableEvent, Rejection> {
        let seat = self.seat_of(player).ok_or(Rejection::NotSeated)?;
        if self.is_tournament() && caller == CallerKind::Player {
            return Err(Rejection::StaysInTournament);
        }
        if !self.is_dealt_in(seat) {
            return Ok(self.seat_left_event(seat, player, self.elimination_cause(seat).unwrap_or(LeaveCause::Asked)));
        }

        // A player whom the platform has removed cannot choose to finish the hand.
        let is_removed =
            caller == CallerKind::Player && self.state.seats[seat].as_ref().is_some_and(Occupant::is_barred);
        match (if_dealt_in, caller) {
            (IfDealtIn::Refuse, _) => Err(Rejection::StillDealtIn { seat, hand: self.hands }),
            (IfDealtIn::Fold, CallerKind::Platform) => Ok(TableEvent::Removed { seat }),
            (IfDealtIn::Fold, CallerKind::Player | CallerKind::Unspecified) => Ok(TableEvent::LeavesAfterHand { seat }),
            (IfDealtIn::PlayOn, _) if is_removed => Err(Rejection::Removed),
            (IfDealtIn::PlayOn, _) => Ok(TableEvent::LeavesAfterPlay { seat, removed: caller == CallerKind::Platform }),
        }
    }

    /// Treats the platform's request as the player's own, except in a tournament, whose director relies on each move.
    fn decide_cancellable_leave(&self, caller: CallerKind, player: &PlayerId) -> Result<TableEvent, Rejection> {
        let is_relayed = caller == CallerKind::Platform && !self.is_tournament();
        self.decide_leave(if is_relayed { CallerKind::Unspecified } else { caller }, player, IfDealtIn::PlayOn)
    }

    fn decide_suspension(&self, player: &PlayerId) -> Result<Option<TableEvent>, Rejection> {
        match self.occupants().find(|(_, occupant)| occupant.player == *player) {
            Some((seat, occupant)) if self.is_tournament() => {
                Ok((!occupant.sitting_out).then_some(TableEvent::SatOut { seat, sitting_out: true }))
            }
            // The player is already leaving, so keep that request. If it set `after_hand`, the dealer is already acting
            // for the player (R38).
            Some((seat, occupant)) if occupant.leaving && self.is_dealt_in(seat) => Ok(None),
            Some(_) => self.decide_leave(CallerKind::Platform, player, IfDealtIn::PlayOn).map(Some),
            None => Ok(None),
        }
    }

    fn seat_left_event(&self, seat: Seat, player: &PlayerId, cause: LeaveCause) -> TableEvent {
        TableEvent::SeatLeft { seat, player: player.clone(), chips: self.chips.seats[seat], cause }
    }
}

fn check_buy_in(chips: Chips, min: Chips, max: Option<Chips>) -> Result<(), Rejection> {
    let fits = chips >= min && max.is_none_or(|max| chips <= max);
    if fits { Ok(()) } else { Err(Rejection::BuyInOutOfRange { chips, min, max }) }
}
