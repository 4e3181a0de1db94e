//! The transfers of chips into and out of wallets, and between two of them.

use std::fmt;
use std::sync::Arc;

use super::{HOUSE, PRIZE_POOL, Seq, TableId};
use crate::engine::{Chips, Currency, PlayerId, Seat, TableEvent};
use crate::ledger::WalletKey;

/// A movement of chips into or out of a wallet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transfer {
    /// The player whose wallet it is.
    pub player: PlayerId,
    /// The number of chips moved, at least 1.
    pub chips: Chips,
    /// The source or destination of the chips.
    pub kind: TransferKind,
    /// The currency of the wallet, and of the table if one is involved.
    pub currency: Currency,
    /// The caller's free-text reference for a transfer without a table.
    pub reference: Option<Arc<str>>,
    /// The player on the other side of an internal payment. Only a record of the house or of the pool has one.
    pub other_player: Option<PlayerId>,
}

/// The source or destination of a transfer's chips. `seq` identifies the table record that is committed together with
/// the transfer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TransferKind {
    /// Chips enter the wallet from outside the room.
    Deposit,
    /// Chips leave the wallet and the room.
    Withdrawal,
    /// Chips move from the wallet to a seat.
    BuyIn {
        /// The ID of the table.
        table: TableId,
        /// The sequence number of the matching table record.
        seq: Seq,
        /// The seat that receives the chips.
        seat: Seat,
    },
    /// Chips move from a seat to the wallet.
    CashOut {
        /// The ID of the table.
        table: TableId,
        /// The sequence number of the matching table record.
        seq: Seq,
        /// The seat that the chips come from.
        seat: Seat,
    },
    /// A table's rake moves to the house's wallet.
    Rake {
        /// The ID of the table.
        table: TableId,
        /// The sequence number of the matching table record.
        seq: Seq,
    },
    /// Chips enter the wallet from another one.
    Received(Purpose),
    /// Chips leave the wallet for another one.
    Paid(Purpose),
}

impl TransferKind {
    /// Returns the side of an internal payment that its request names: the player's, or for a guarantee the house's.
    pub const fn requested_side(purpose: Purpose) -> TransferKind {
        match purpose.parties() {
            (_, Party::Player) => TransferKind::Received(purpose),
            _ => TransferKind::Paid(purpose),
        }
    }

    /// Whether the wallet gains the chips.
    pub const fn is_gain(&self) -> bool {
        !matches!(self, TransferKind::Withdrawal | TransferKind::BuyIn { .. } | TransferKind::Paid(_))
    }

    /// Returns the kind of a transfer without a table, from the columns of its row. `None` if the purpose is unknown.
    pub(crate) fn from_payment_row(amount: i64, purpose: Option<i64>) -> Option<TransferKind> {
        let Some(code) = purpose else {
            return Some(if amount > 0 { TransferKind::Deposit } else { TransferKind::Withdrawal });
        };
        Purpose::from_code(code).map(if amount > 0 { TransferKind::Received } else { TransferKind::Paid })
    }

    /// Returns the purpose, if the transfer is a side of an internal payment.
    pub const fn purpose(&self) -> Option<Purpose> {
        match *self {
            TransferKind::Received(purpose) | TransferKind::Paid(purpose) => Some(purpose),
            _ => None,
        }
    }

    /// Returns the table involved in the transfer, if any, and the sequence number of its matching record.
    pub const fn table(&self) -> Option<(TableId, Seq)> {
        match *self {
            TransferKind::Deposit | TransferKind::Withdrawal | TransferKind::Received(_) | TransferKind::Paid(_) => {
                None
            }
            TransferKind::BuyIn { table, seq, .. }
            | TransferKind::CashOut { table, seq, .. }
            | TransferKind::Rake { table, seq } => Some((table, seq)),
        }
    }

    /// Returns the seat involved in a buy-in or cash-out.
    pub const fn seat(&self) -> Option<Seat> {
        match *self {
            TransferKind::BuyIn { seat, .. } | TransferKind::CashOut { seat, .. } => Some(seat),
            _ => None,
        }
    }
}

impl Transfer {
    /// Creates a transfer, without a reference, for the wallet identified by `key`.
    pub fn for_wallet(key: &WalletKey, chips: Chips, kind: TransferKind) -> Transfer {
        Transfer { player: key.owner(), chips, kind, currency: key.currency(), reference: None, other_player: None }
    }

    /// Returns the transfer in the other wallet, if this is a side of an internal payment.
    pub fn other_side(&self) -> Option<Transfer> {
        let (other, kind) = match self.kind {
            TransferKind::Received(why) => (why.parties().0, TransferKind::Paid(why)),
            TransferKind::Paid(why) => (why.parties().1, TransferKind::Received(why)),
            _ => return None,
        };
        let player = other.id().or_else(|| self.other_player.clone())?;
        let other_player = (Party::of(self.player.as_str()) == Party::Player).then(|| self.player.clone());
        Some(Transfer { player, kind, other_player, ..self.clone() })
    }

    /// Returns the key of the wallet that the transfer changes.
    pub fn wallet(&self) -> WalletKey {
        WalletKey::new(&self.player, &self.currency)
    }

    /// Returns the change in the wallet's balance, which is negative if chips leave the wallet.
    pub const fn gain(&self) -> i64 {
        if self.kind.is_gain() { self.chips.units() } else { -self.chips.units() }
    }

    /// Returns the wallet's balance after the transfer, or `None` if it would be negative or exceed [`Chips::MAX`].
    pub const fn balance_after(&self, before: Chips) -> Option<Chips> {
        Chips::new(before.units() + self.gain())
    }
}

impl fmt::Display for Transfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Transfer { player, chips, kind, currency, .. } = self;
        let chips = if currency.is_default() { chips.to_string() } else { format!("{chips} {currency}") };
        match kind {
            TransferKind::Deposit => write!(f, "{chips} from outside to {player}"),
            TransferKind::Withdrawal => write!(f, "{chips} from {player} to the outside"),
            TransferKind::BuyIn { seat, .. } => write!(f, "{chips} from {player} to seat {seat}"),
            TransferKind::CashOut { seat, .. } => write!(f, "{chips} from seat {seat} to {player}"),
            TransferKind::Rake { .. } => write!(f, "{chips} of rake to {player}"),
            TransferKind::Received(why) => {
                write!(f, "{chips} as {} from {} to {player}", why.describe(), why.parties().0.describe())
            }
            TransferKind::Paid(why) => {
                write!(f, "{chips} as {} from {player} to {}", why.describe(), why.parties().1.describe())
            }
        }?;
        kind.table().map_or(Ok(()), |(table, seq)| write!(f, " (table {table}, record {})", seq.0))
    }
}

/// Returns the transfer, if any, that `event` causes at a table in `currency`. `seq` is the sequence number of the
/// event's record.
pub fn transfer_of(currency: &Currency, table: TableId, seq: Seq, event: &TableEvent) -> Option<Transfer> {
    let (player, chips, kind) = match event {
        TableEvent::SeatTaken { seat, player, chips, .. } | TableEvent::ChipsAdded { seat, player, chips } => {
            (player.clone(), *chips, TransferKind::BuyIn { table, seq, seat: *seat })
        }
        TableEvent::SeatLeft { seat, player, chips, .. } => {
            (player.clone(), *chips, TransferKind::CashOut { table, seq, seat: *seat })
        }
        TableEvent::RakeCollected { chips } => (PlayerId::new(HOUSE)?, *chips, TransferKind::Rake { table, seq }),
        TableEvent::TableCreated
        | TableEvent::SettingsChanged(_)
        | TableEvent::SatOut { .. }
        | TableEvent::FoundAbsent { .. }
        | TableEvent::LeavesAfterHand { .. }
        | TableEvent::Removed { .. }
        | TableEvent::ConnectionChanged { .. }
        | TableEvent::CardKeySet { .. }
        | TableEvent::CutPledged { .. }
        | TableEvent::DeckOpened { .. }
        | TableEvent::LeavesAfterPlay { .. }
        | TableEvent::RanOutOfChips { .. }
        | TableEvent::ClosesAfterHand
        | TableEvent::TableClosed => return None,
    };

    (!chips.is_zero()).then(|| Transfer {
        player,
        chips,
        kind,
        currency: currency.clone(),
        reference: None,
        other_player: None,
    })
}

// Internal payments, which move chips between two wallets. No chips enter or leave the room, so the books keep them
// apart from deposits and withdrawals.

/// The kind of owner that a wallet has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Party {
    /// Any player.
    Player,
    /// The house.
    House,
    /// The prize pool.
    Pool,
}

impl Party {
    /// Returns the kind of the owner with this ID.
    pub fn of(owner: &str) -> Party {
        match owner {
            HOUSE => Party::House,
            PRIZE_POOL => Party::Pool,
            _ => Party::Player,
        }
    }

    /// Returns the ID of the house or of the pool.
    pub(super) fn id(self) -> Option<PlayerId> {
        match self {
            Party::Player => None,
            Party::House => PlayerId::new(HOUSE),
            Party::Pool => PlayerId::new_owner(PRIZE_POOL),
        }
    }

    pub(crate) const fn describe(self) -> &'static str {
        match self {
            Party::Player => "a player",
            Party::House => "the house",
            Party::Pool => "the prize pool",
        }
    }
}

/// The reason for an internal payment. The values are stored, and SQL relies on their order: a player receives the
/// first four.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    /// A bonus, such as rakeback.
    Bonus = 1,
    /// A refund of chips that the player has lost.
    Refund = 2,
    /// A tournament's prize.
    Prize = 3,
    /// An entry that the player gets back.
    ReturnedEntry = 4,
    /// The part of a tournament's price that funds the prizes.
    Entry = 5,
    /// The house's charge, such as its part of a tournament's price.
    Fee = 6,
    /// Chips that the house takes back, such as a mistaken bonus.
    Correction = 7,
    /// What the house adds to the prizes.
    Guarantee = 8,
}

impl Purpose {
    /// All purposes, in the order of their values.
    pub const ALL: [Purpose; 8] = [
        Purpose::Bonus,
        Purpose::Refund,
        Purpose::Prize,
        Purpose::ReturnedEntry,
        Purpose::Entry,
        Purpose::Fee,
        Purpose::Correction,
        Purpose::Guarantee,
    ];

    pub(crate) fn from_code(code: i64) -> Option<Purpose> {
        Purpose::ALL.into_iter().find(|purpose| *purpose as i64 == code)
    }

    /// Returns who pays, and who is paid. The pool pays only players, because its chips are owed to them.
    pub const fn parties(self) -> (Party, Party) {
        match self {
            Purpose::Bonus | Purpose::Refund => (Party::House, Party::Player),
            Purpose::Prize | Purpose::ReturnedEntry => (Party::Pool, Party::Player),
            Purpose::Entry => (Party::Player, Party::Pool),
            Purpose::Fee | Purpose::Correction => (Party::Player, Party::House),
            Purpose::Guarantee => (Party::House, Party::Pool),
        }
    }

    /// Whether the house pays a player. These payments have their own encoding, from record format 6.
    pub(crate) const fn is_from_house_to_player(self) -> bool {
        matches!(self, Purpose::Bonus | Purpose::Refund)
    }

    pub(crate) const fn describe(self) -> &'static str {
        match self {
            Purpose::Bonus => "a bonus",
            Purpose::Refund => "a refund",
            Purpose::Prize => "a prize",
            Purpose::ReturnedEntry => "a returned entry",
            Purpose::Entry => "an entry",
            Purpose::Fee => "a fee",
            Purpose::Correction => "a correction",
            Purpose::Guarantee => "a guarantee",
        }
    }
}
