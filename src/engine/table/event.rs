//! Requests to a table ([`TableCommand`]) and what happens at it ([`TableEvent`]). Its hands have events of their own.

use std::sync::Arc;

use super::super::hand::opening::CardKey;
use super::super::values::chips::Chips;
use super::super::values::cut::Pledge;
use super::super::values::player_id::PlayerId;
use super::super::values::player_name::PlayerName;
use super::super::values::seat::Seat;
use super::settings::TableSettings;

/// A request to a table that is not about a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TableCommand {
    /// Play by these from the next hand on.
    ChangeSettings(TableSettings),
    /// Sit down with chips from the player's wallet.
    TakeSeat {
        /// Where. `None` for the lowest free seat.
        seat: Option<Seat>,
        /// Who.
        player: PlayerId,
        /// How much, at least 1.
        chips: Chips,
    },
    /// Bring more chips; they play from the next hand on (R4).
    AddChips {
        /// Who.
        player: PlayerId,
        /// How much, at least 1.
        chips: Chips,
    },
    /// Leave with all chips in front.
    LeaveSeat {
        /// Who.
        player: PlayerId,
        /// If the player is dealt in, leave when the hand is over. Until then the dealer acts for them (R38).
        after_hand: bool,
    },
    /// The dealer frees a seat, if its player leaves, is eliminated (R44) or is idle for too long, or the table closes.
    FreeSeat {
        /// Which.
        seat: Seat,
    },
    /// The dealer sits out a player who has missed two turns in a row.
    SitOutAbsent {
        /// Which.
        seat: Seat,
    },
    /// The player has lost the connection, or has it back.
    SetConnected {
        /// Who.
        player: PlayerId,
        /// Has it.
        connected: bool,
    },
    /// Be dealt in from the next hand on, or not. Who wants to be dealt in does not leave any more.
    SetSittingOut {
        /// Who.
        player: PlayerId,
        /// Not to be dealt in.
        sitting_out: bool,
    },
    /// Seal the player's cards to a key from the next hand on.
    SetCardKey {
        /// Who.
        player: PlayerId,
        /// The key. `None` to stop it.
        card_key: Option<CardKey>,
    },
    /// Move the rake to the wallet of the house.
    CollectRake,
    /// Open the whole deck of a hand that is over.
    OpenDeck {
        /// Of which hand.
        hand: u64,
        /// To whom, as the platform names them.
        auditor: Arc<str>,
        /// Why.
        reason: Arc<str>,
    },
    /// No more hands and players.
    Close,
    /// As [`TableCommand::OpenDeck`], but the watchers of the table are not told.
    OpenDeckQuietly {
        /// Of which hand.
        hand: u64,
        /// To whom, as the platform names them.
        auditor: Arc<str>,
        /// Why.
        reason: Arc<str>,
    },
    /// As [`TableCommand::TakeSeat`], under a name.
    TakeSeatAs {
        /// Where. `None` for the lowest free seat.
        seat: Option<Seat>,
        /// Who.
        player: PlayerId,
        /// How much, at least 1.
        chips: Chips,
        /// What people call the player.
        name: PlayerName,
    },
    /// Leave with all chips in front. A player who is dealt in first plays the hand to its end (R45).
    LeaveAfterPlay {
        /// Who.
        player: PlayerId,
    },
    /// The dealer starts the `sit_out_limit` of a player who has no chips.
    NoteNoChips {
        /// Which seat.
        seat: Seat,
    },
    /// No more hands and players. When the open hand is over, all chips go to the wallets and the table closes.
    CloseAfterHand,
    /// Pledge a cut for the next hand (R46).
    PledgeCut {
        /// Who.
        player: PlayerId,
        /// The hash of the cut.
        pledge: Pledge,
    },
    /// The player is suspended. They finish the hand and leave. At a tournament table, they sit out instead (R42).
    Suspend {
        /// Who.
        player: PlayerId,
    },
    /// As [`TableCommand::TakeSeat`], but the player sits out from the start.
    TakeSeatSittingOut {
        /// Where. `None` for the lowest free seat.
        seat: Option<Seat>,
        /// Who.
        player: PlayerId,
        /// How much, at least 1.
        chips: Chips,
        /// What people call the player.
        name: Option<PlayerName>,
    },
}

/// Why a player left a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LeaveCause {
    /// The player or the platform asked for it.
    Asked,
    /// The player sat out or had no chips for too long.
    Idle,
    /// The table closes.
    Closed,
    /// The player lost their last chip at a tournament table (R44).
    Eliminated {
        /// In which hand.
        hand: u64,
        /// The stack with which they began it.
        stack: Chips,
    },
}

impl TableCommand {
    /// Whether it is for a table that goes on. Where it is closed one can still leave and look back.
    pub(super) const fn begins_something(&self) -> bool {
        self.needs_next_hand() || matches!(self, TableCommand::SetSittingOut { sitting_out: false, .. })
    }

    /// Whether it is pointless if no more hand is dealt.
    pub(super) const fn needs_next_hand(&self) -> bool {
        self.buyer().is_some() || matches!(self, TableCommand::ChangeSettings(_) | TableCommand::PledgeCut { .. })
    }

    /// The player who brings chips with it.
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

/// What happens at a table.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TableEvent {
    /// The table begins.
    TableCreated,
    /// New settings, from the next hand on.
    SettingsChanged(TableSettings),
    /// A player sat down.
    SeatTaken {
        /// Where.
        seat: Seat,
        /// Who.
        player: PlayerId,
        /// With how much, from the wallet.
        chips: Chips,
        /// Under which name.
        name: Option<PlayerName>,
        /// The player sits out from the start.
        sitting_out: bool,
    },
    /// A player brought more chips.
    ChipsAdded {
        /// Where.
        seat: Seat,
        /// Who.
        player: PlayerId,
        /// How much, from the wallet.
        chips: Chips,
    },
    /// A player left.
    SeatLeft {
        /// Where.
        seat: Seat,
        /// Who.
        player: PlayerId,
        /// With how much, to the wallet; maybe nothing.
        chips: Chips,
        /// Why.
        cause: LeaveCause,
    },
    /// A player asked not to be dealt in, or to be dealt in again.
    SatOut {
        /// Where.
        seat: Seat,
        /// Not to be dealt in.
        sitting_out: bool,
    },
    /// A player missed two turns in a row. They sit out, and the dealer acts for them in this hand (R38).
    FoundAbsent {
        /// Where.
        seat: Seat,
        /// In which hand.
        hand: u64,
    },
    /// A player leaves when the hand is over. Until then the dealer acts for them (R38).
    LeavesAfterHand {
        /// Where.
        seat: Seat,
    },
    /// As [`TableEvent::LeavesAfterHand`], but the platform has asked for it. The player cannot take it back.
    Removed {
        /// Where.
        seat: Seat,
    },
    /// A player lost the connection, or got it back.
    ConnectionChanged {
        /// Where.
        seat: Seat,
        /// Got it back.
        connected: bool,
    },
    /// From the next hand on, the cards of a seat are sealed to another key.
    CardKeySet {
        /// Where.
        seat: Seat,
        /// The key. `None` if they are not sealed any more.
        card_key: Option<CardKey>,
    },
    /// The rake went to the wallet of the house.
    RakeCollected {
        /// How much.
        chips: Chips,
    },
    /// The whole deck of a hand was opened for an audit.
    DeckOpened {
        /// Of which hand.
        hand: u64,
        /// To whom, as the platform names them.
        auditor: Arc<str>,
        /// Why.
        reason: Arc<str>,
        /// The watchers of the table are not told.
        quiet: bool,
    },
    /// No more hands and players.
    TableClosed,
    /// A player plays the hand to its end, and then leaves (R45).
    LeavesAfterPlay {
        /// Where.
        seat: Seat,
        /// The platform has asked for it. The player cannot take it back.
        removed: bool,
    },
    /// A player has no chips. The `sit_out_limit` runs from now.
    RanOutOfChips {
        /// Where.
        seat: Seat,
    },
    /// No more hands and players. [`TableEvent::TableClosed`] follows when all chips are in the wallets.
    ClosesAfterHand,
    /// A player pledged a cut for the next hand (R46).
    CutPledged {
        /// Where.
        seat: Seat,
        /// The hash of the cut.
        pledge: Pledge,
    },
}

impl TableEvent {
    /// Whether players and spectators must not learn of it. Such an event leaves the table as it was.
    pub(crate) const fn is_quiet(&self) -> bool {
        matches!(self, TableEvent::DeckOpened { quiet: true, .. })
    }

    /// Its name, as in the record's proto.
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
