//! Checks that each record's actor was allowed to request its command. This matters because the record is evidence that
//! the actor is responsible for the command.

use super::referee::infer_command;
use crate::engine::{Command, Hand, LeaveCause, Occupant, PlayerId, Seat, TableEvent, TableState};
use crate::record::{Actor, HandRecord, Origin, TableRecord};

/// The set of actors who may issue a command.
#[derive(Clone, Copy)]
struct AllowedActors<'a> {
    platform: bool,
    dealer: bool,
    player: Option<&'a PlayerId>,
}

const PLATFORM: AllowedActors = AllowedActors { platform: true, dealer: false, player: None };
const DEALER: AllowedActors = AllowedActors { platform: false, dealer: true, player: None };
const HOUSE: AllowedActors = AllowedActors { platform: true, dealer: true, player: None };

impl AllowedActors<'_> {
    fn check_actor_is_allowed(self, origin: &Origin, what: &str) -> Result<(), String> {
        let actor = Actor::parse(&origin.actor);
        let is_allowed = match actor {
            Actor::Platform => self.platform,
            Actor::Dealer => self.dealer,
            Actor::Player(id) => self.player.is_some_and(|player| player.as_str() == id),
        };

        if !is_allowed {
            let player = self.player.map(|player| Actor::Player(player.as_str()));
            let all = [player, self.platform.then_some(Actor::Platform), self.dealer.then_some(Actor::Dealer)];
            let all: Vec<String> = all.iter().flatten().map(ToString::to_string).collect();
            return Err(format!("it says that {actor} asked for {what}, but only {} can", all.join(" or ")));
        }

        if actor != Actor::Platform && !origin.caller.is_empty() {
            return Err(format!("it says that {actor} asked for {what}, but it names a platform's caller"));
        }
        Ok(())
    }
}

/// Checks that the actor in a hand's next record was allowed to request the record's command.
pub(crate) fn check_hand_actor(hand: &Hand, record: &HandRecord) -> Result<(), String> {
    let (allowed, what) = match infer_command(&record.events) {
        Some(Command::Act { seat, .. }) => (AllowedActors { player: hand.player_id(seat), ..PLATFORM }, "this action"),
        Some(Command::Cut { seat, .. }) => (AllowedActors { player: hand.player_id(seat), ..PLATFORM }, "this cut"),
        Some(Command::EndCut { .. }) => (DEALER, "the end of the wait for cuts"),
        Some(Command::TimeOut) => (DEALER, "a time-out"),
        Some(Command::RestartClock) => (DEALER, "a restart of the clock"),
        Some(Command::Deal(_)) => (HOUSE, "the deal"),
        Some(Command::Settle) => (HOUSE, "the settlement"),
        Some(Command::Void { .. }) => (PLATFORM, "a void"),
        // Skip a record that matches no command, because `check_command` and `check_hand_follows_rules` reject such a
        // record.
        None => return Ok(()),
    };
    allowed.check_actor_is_allowed(&record.origin, what)
}

/// Checks that the actor in a table's next record was allowed to request the record's command.
pub(crate) fn check_table_actor(table: &TableState, record: &TableRecord) -> Result<(), String> {
    let occupant = |seat: &Seat| table.seats[*seat].as_ref();
    let platform_and_player_if = |seat: &Seat, is_player_allowed: bool| AllowedActors {
        player: occupant(seat).filter(|_| is_player_allowed).map(|occupant| &occupant.player),
        ..PLATFORM
    };
    // A player cannot leave a tournament (R45), or undo their own removal (R38).
    let is_cash = table.settings.tournament.is_none();
    let is_barred = |seat: &Seat| occupant(seat).is_some_and(Occupant::is_barred);

    let allowed = match &record.event {
        // Only the dealer copies the stops of a tournament's clock into a table's settings (R43).
        TableEvent::SettingsChanged(new) if new.stops() != table.settings.stops() => DEALER,
        TableEvent::TableCreated
        | TableEvent::SettingsChanged(_)
        | TableEvent::Removed { .. }
        | TableEvent::DeckOpened { .. }
        | TableEvent::ClosesAfterHand => PLATFORM,
        TableEvent::SeatTaken { player, .. } | TableEvent::ChipsAdded { player, .. } => {
            AllowedActors { player: table.can_buy_in(player).then_some(player), ..PLATFORM }
        }
        TableEvent::FoundAbsent { .. }
        | TableEvent::RanOutOfChips { .. }
        | TableEvent::SeatLeft { cause: LeaveCause::Idle | LeaveCause::Closed, .. } => DEALER,
        TableEvent::ConnectionChanged { .. } | TableEvent::SeatLeft { cause: LeaveCause::Eliminated { .. }, .. } => {
            HOUSE
        }
        TableEvent::RakeCollected { .. } | TableEvent::TableClosed => {
            AllowedActors { dealer: table.closing || table.closed, ..PLATFORM }
        }
        TableEvent::SeatLeft { seat, cause: LeaveCause::Asked, .. } => AllowedActors {
            dealer: occupant(seat).is_some_and(|seated| seated.leaving),
            ..platform_and_player_if(seat, is_cash)
        },
        TableEvent::LeavesAfterHand { seat } => platform_and_player_if(seat, is_cash),
        TableEvent::LeavesAfterPlay { seat, removed } => {
            platform_and_player_if(seat, is_cash && !removed && !is_barred(seat))
        }
        TableEvent::SatOut { seat, sitting_out } => platform_and_player_if(seat, *sitting_out || !is_barred(seat)),
        TableEvent::CardKeySet { seat, .. } | TableEvent::CutPledged { seat, .. } => platform_and_player_if(seat, true),
    };

    allowed.check_actor_is_allowed(&record.origin, record.event.name())
}

/// Checks that a transfer without a table was requested by a platform.
pub(crate) fn check_payment_actor(origin: &Origin) -> Result<(), String> {
    PLATFORM.check_actor_is_allowed(origin, "this transfer")
}
