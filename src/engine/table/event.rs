//! The commands that a table accepts ([`TableCommand`]) and the events that they cause ([`TableEvent`]). Hands have
//! their own commands and events.

use std::sync::Arc;

use super::occupant::Occupant;
use super::settings::TableSettings;
use crate::engine::hand::opening::CardKey;
use crate::engine::values::chips::Chips;
use crate::engine::values::cut::Pledge;
use crate::engine::values::player::{PlayerId, PlayerName};
use crate::engine::values::seat::Seat;
use crate::engine::values::time::Micros;

/// A request to change a table, as opposed to its current hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TableCommand {
    /// Replace the settings, with effect from the next hand.
    ChangeSettings(TableSettings),
    /// Sit down with chips from the player's wallet.
    TakeSeat {
        /// The seat to take, or `None` for the lowest free seat.
        seat: Option<Seat>,
        /// The ID of the player.
        player: PlayerId,
        /// The buy-in, at least 1 chip.
        chips: Chips,
    },
    /// Add chips from the player's wallet. They are in play from the next hand (R4).
    AddChips {
        /// The ID of the player.
        player: PlayerId,
        /// The number of chips to add, at least 1.
        chips: Chips,
    },
    /// Leave the table and return the player's stack to their wallet.
    LeaveSeat {
        /// The ID of the player.
        player: PlayerId,
        /// Whether to wait for the end of the hand if the player is dealt in, rather than reject the command. The
        /// dealer acts for the player in the meantime (R38).
        after_hand: bool,
    },
    /// Free a seat, because its player is leaving, was eliminated (R44) or has been idle for too long, or because the
    /// table is closing. The dealer issues this command automatically.
    FreeSeat {
        /// The seat to free.
        seat: Seat,
    },
    /// Sit out a player who has missed two turns in a row. The dealer issues this command automatically.
    SitOutAbsent {
        /// The seat of the absent player.
        seat: Seat,
    },
    /// Record that the player has disconnected or reconnected.
    SetConnected {
        /// The ID of the player.
        player: PlayerId,
        /// Whether the player is connected.
        connected: bool,
    },
    /// Sit out or sit in, with effect from the next hand. Sitting in also cancels a request to leave, unless the
    /// platform has requested that the player leave after playing the hand (R45).
    SetSittingOut {
        /// The ID of the player.
        player: PlayerId,
        /// Whether the player sits out.
        sitting_out: bool,
    },
    /// Set the key for which the player's cards are encrypted, with effect from the next hand.
    SetCardKey {
        /// The ID of the player.
        player: PlayerId,
        /// The new key, or `None` to stop encrypting the cards.
        card_key: Option<CardKey>,
    },
    /// Move the rake to the house's wallet.
    CollectRake,
    /// Reveal the whole deck of a finished hand.
    OpenDeck {
        /// The number of the hand.
        hand: u64,
        /// The name of the auditor who sees the deck, as given by the platform.
        auditor: Arc<str>,
        /// The reason for opening the deck.
        reason: Arc<str>,
        /// Whether the table's watchers are not notified.
        quiet: bool,
    },
    /// Close the table to new hands and players.
    Close,
    /// Like [`TableCommand::TakeSeat`], but with a display name.
    TakeSeatAs {
        /// The seat to take, or `None` for the lowest free seat.
        seat: Option<Seat>,
        /// The ID of the player.
        player: PlayerId,
        /// The buy-in, at least 1 chip.
        chips: Chips,
        /// The player's display name.
        name: PlayerName,
    },
    /// Leave the table with the whole stack. If the player is dealt in, they finish playing the hand first (R45).
    LeaveAfterPlay {
        /// The ID of the player.
        player: PlayerId,
    },
    /// Like [`TableCommand::LeaveAfterPlay`], but the platform relays the player's wish, so sitting in cancels it.
    #[doc(hidden)]
    AskToLeaveAfterPlay {
        /// The ID of the player.
        player: PlayerId,
    },
    /// Start the `sit_out_limit` timer for a player who has no chips. The dealer issues this command automatically.
    NoteNoChips {
        /// The player's seat.
        seat: Seat,
    },
    /// Stop accepting hands and players. Once the open hand has ended, move all chips to the wallets and close the
    /// table.
    CloseAfterHand,
    /// Pledge a cut for the next hand (R46).
    PledgeCut {
        /// The ID of the player.
        player: PlayerId,
        /// The hash of the cut.
        pledge: Pledge,
    },
    /// Remove a suspended player after they finish the hand. At a tournament table, sit them out instead (R42).
    Suspend {
        /// The ID of the suspended player.
        player: PlayerId,
    },
    /// Like [`TableCommand::TakeSeat`], but the player starts by sitting out.
    TakeSeatSittingOut {
        /// The seat to take, or `None` for the lowest free seat.
        seat: Option<Seat>,
        /// The ID of the player.
        player: PlayerId,
        /// The buy-in, at least 1 chip.
        chips: Chips,
        /// The player's display name, if any.
        name: Option<PlayerName>,
    },
}

/// The reason why a player left a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LeaveCause {
    /// The player or the platform requested the departure.
    Asked,
    /// The player sat out or had no chips for too long.
    Idle,
    /// The table is closing.
    Closed,
    /// The player lost their last chip at a tournament table (R44).
    Eliminated {
        /// The number of the hand in which the player was eliminated.
        hand: u64,
        /// The player's stack at the start of that hand.
        stack: Chips,
    },
}

impl TableCommand {
    /// Whether the command leads to further play, such as taking a seat. A closed table rejects such commands, but
    /// still lets players leave and auditors open a deck.
    pub(super) const fn needs_open_table(&self) -> bool {
        self.needs_next_hand() || matches!(self, TableCommand::SetSittingOut { sitting_out: false, .. })
    }

    /// Whether the command is useful only if another hand will be dealt.
    pub(super) const fn needs_next_hand(&self) -> bool {
        self.buyer().is_some() || matches!(self, TableCommand::ChangeSettings(_) | TableCommand::PledgeCut { .. })
    }

    /// Returns the player who buys in or adds chips with this command, if any.
    pub(super) const fn buyer(&self) -> Option<&PlayerId> {
        match self {
            TableCommand::TakeSeat { player, .. }
            | TableCommand::TakeSeatAs { player, .. }
            | TableCommand::TakeSeatSittingOut { player, .. }
            | TableCommand::AddChips { player, .. } => Some(player),
            _ => None,
        }
    }
}

/// Something that happened at a table and is not part of a hand, such as a player sitting down.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TableEvent {
    /// The table was created.
    TableCreated,
    /// The settings were changed, with effect from the next hand.
    SettingsChanged(TableSettings),
    /// A player sat down.
    SeatTaken {
        /// The seat that was taken.
        seat: Seat,
        /// The ID of the player.
        player: PlayerId,
        /// The buy-in, taken from the player's wallet.
        chips: Chips,
        /// The player's display name, if any.
        name: Option<PlayerName>,
        /// Whether the player starts by sitting out.
        sitting_out: bool,
    },
    /// A player added chips to their stack.
    ChipsAdded {
        /// The player's seat.
        seat: Seat,
        /// The ID of the player.
        player: PlayerId,
        /// The number of chips taken from the player's wallet.
        chips: Chips,
    },
    /// A player left the table.
    SeatLeft {
        /// The seat that became free.
        seat: Seat,
        /// The ID of the player.
        player: PlayerId,
        /// The number of chips returned to the player's wallet, which may be zero.
        chips: Chips,
        /// The reason why the player left.
        cause: LeaveCause,
    },
    /// A player sat out, or sat back in.
    SatOut {
        /// The player's seat.
        seat: Seat,
        /// Whether the player is sitting out.
        sitting_out: bool,
    },
    /// A player was sat out for missing two turns in a row. The dealer acts for them for the rest of the hand (R38).
    FoundAbsent {
        /// The player's seat.
        seat: Seat,
        /// The number of the hand in which the player was sat out.
        hand: u64,
    },
    /// A player will leave when the hand ends. The dealer acts for them until then (R38).
    LeavesAfterHand {
        /// The player's seat.
        seat: Seat,
    },
    /// Like [`TableEvent::LeavesAfterHand`], but requested by the platform, so the player cannot cancel it.
    Removed {
        /// The player's seat.
        seat: Seat,
    },
    /// A player disconnected or reconnected.
    ConnectionChanged {
        /// The player's seat.
        seat: Seat,
        /// Whether the player is connected.
        connected: bool,
    },
    /// A player's card key was changed, with effect from the next hand.
    CardKeySet {
        /// The player's seat.
        seat: Seat,
        /// The new key, or `None` to stop encrypting the cards.
        card_key: Option<CardKey>,
    },
    /// The rake was moved to the house's wallet.
    RakeCollected {
        /// The number of chips collected.
        chips: Chips,
    },
    /// The whole deck of a hand was opened for an audit.
    DeckOpened {
        /// The number of the hand.
        hand: u64,
        /// The name of the auditor who saw the deck, as given by the platform.
        auditor: Arc<str>,
        /// The reason for opening the deck.
        reason: Arc<str>,
        /// Whether the event is hidden from the table's watchers.
        quiet: bool,
    },
    /// The table was closed to new hands and players.
    TableClosed,
    /// A player will play the hand to its end and then leave (R45).
    LeavesAfterPlay {
        /// The player's seat.
        seat: Seat,
        /// Whether the platform requested the departure, in which case the player cannot cancel it.
        removed: bool,
    },
    /// A player ran out of chips, which starts their `sit_out_limit` timer.
    RanOutOfChips {
        /// The player's seat.
        seat: Seat,
    },
    /// The table stopped accepting hands and players. [`TableEvent::TableClosed`] follows once all chips are back in
    /// the wallets.
    ClosesAfterHand,
    /// A player pledged a cut for the next hand (R46).
    CutPledged {
        /// The player's seat.
        seat: Seat,
        /// The hash of the cut.
        pledge: Pledge,
    },
}

impl TableEvent {
    /// Whether the event must be hidden from players and spectators. Such an event never changes the table's state.
    pub(crate) const fn is_quiet_deck_opening(&self) -> bool {
        matches!(self, TableEvent::DeckOpened { quiet: true, .. })
    }

    /// Returns the event's name in the protobuf schema of records.
    pub const fn name(&self) -> &'static str {
        match self {
            TableEvent::TableCreated => "TableCreated",
            TableEvent::SettingsChanged(_) => "SettingsChanged",
            TableEvent::SeatTaken { .. } => "SeatTaken",
            TableEvent::ChipsAdded { .. } => "ChipsAdded",
            TableEvent::SeatLeft { .. } => "SeatLeft",
            TableEvent::SatOut { .. } => "SatOut",
            TableEvent::FoundAbsent { .. } => "FoundAbsent",
            TableEvent::LeavesAfterHand { .. } => "LeavesAfterHand",
            TableEvent::Removed { .. } => "Removed",
            TableEvent::ConnectionChanged { .. } => "ConnectionChanged",
            TableEvent::CardKeySet { .. } => "CardKeySet",
            TableEvent::RakeCollected { .. } => "RakeCollected",
            TableEvent::DeckOpened { .. } => "DeckOpened",
            TableEvent::TableClosed => "TableClosed",
            TableEvent::LeavesAfterPlay { .. } => "LeavesAfterPlay",
            TableEvent::RanOutOfChips { .. } => "RanOutOfChips",
            TableEvent::ClosesAfterHand => "ClosesAfterHand",
            TableEvent::CutPledged { .. } => "CutPledged",
        }
    }
}

impl Occupant {
    /// Applies an event that concerns this player. The `Table` handles any movement of chips.
    pub(in crate::engine) fn apply(&mut self, event: &TableEvent, at: Micros) {
        match event {
            TableEvent::SatOut { sitting_out, .. } => {
                self.sitting_out = *sitting_out;
                // Sitting in cancels a request to leave, unless the platform is moving the player to another table.
                if !sitting_out && !self.is_being_moved() {
                    (self.leaving, self.removed, self.plays_on) = (false, false, false);
                }
            }
            TableEvent::FoundAbsent { hand, .. } => {
                self.sitting_out = true;
                self.absent_in = *hand;
            }
            TableEvent::LeavesAfterHand { .. } => (self.leaving, self.plays_on) = (true, false),
            TableEvent::Removed { .. } => (self.leaving, self.removed, self.plays_on) = (true, true, false),
            TableEvent::LeavesAfterPlay { removed, .. } => {
                (self.leaving, self.plays_on) = (true, true);
                self.removed |= *removed;
            }
            TableEvent::RanOutOfChips { .. } => self.ran_out_at = Some(at),
            TableEvent::ChipsAdded { .. } => self.ran_out_at = None,
            TableEvent::ConnectionChanged { connected, .. } => {
                if self.disconnected && *connected {
                    self.reconnected_at = at;
                }
                self.disconnected = !connected;
            }
            TableEvent::CardKeySet { card_key, .. } => self.card_key.clone_from(card_key),
            _ => {}
        }
    }
}
