//! Tracks who owns which chips. Chips move into and out of a wallet only in a [`Transfer`], and between seats only when
//! a hand is settled (promise 2 in `docs/guarantees.md`).

use std::fmt;
use std::sync::Arc;

use crate::engine::{Chips, Currency, Hand, Micros, Outcome, PlayerId, Seat, TableEvent};

/// The ID of a table: a UUID chosen by the caller.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableId(pub [u8; 16]);

/// The ID of a hand: a version 7 UUID generated when the hand begins, so that hands sort by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct HandId(pub [u8; 16]);

impl HandId {
    /// Returns the lowest possible ID of a hand that begins in the same millisecond as `at`.
    pub fn first_at(at: Micros) -> HandId {
        let millis = u64::try_from(at.0 / 1000).unwrap_or(0).to_be_bytes();
        let mut id = [0; 16];
        id[..6].copy_from_slice(&millis[2..]);
        HandId(id)
    }

    /// Whether the hand began more than a day ago. If so, the monthly database partition that holds it may be on a slow
    /// disk, or locked for maintenance.
    pub(crate) fn is_over_a_day_old(self, now: Micros) -> bool {
        now.0.saturating_sub(self.began_at().0) > 24 * 60 * 60 * 1_000_000
    }

    /// Returns the time at which the hand began, with millisecond precision.
    pub fn began_at(self) -> Micros {
        let mut millis = [0; 8];
        millis[2..].copy_from_slice(&self.0[..6]);
        // A 48-bit count of milliseconds cannot overflow when converted to microseconds.
        Micros(i64::from_be_bytes(millis) * 1000)
    }
}

/// Implements `Display` and `Debug` for ID types, formatting them as UUIDs.
macro_rules! shown_as_uuid {
    ($($id:ident)+) => {$(
        impl fmt::Display for $id {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&uuid::Uuid::from_bytes(self.0), f)
            }
        }

        impl fmt::Debug for $id {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }
    )+};
}

shown_as_uuid! { TableId HandId }

/// The sequence number of a record in its stream. Numbers start at 1 and have no gaps.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Seq(pub u64);

impl Seq {
    /// Returns the next sequence number.
    #[must_use]
    pub const fn next(self) -> Seq {
        Seq(self.0 + 1)
    }
}

/// The player ID of the house, whose wallet receives the rake.
pub const HOUSE: &str = "house";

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
    /// The caller's free-text reference for a deposit or withdrawal.
    pub reference: Option<Arc<str>>,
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
}

impl TransferKind {
    /// Whether the wallet gains the chips.
    pub const fn is_gain(&self) -> bool {
        matches!(self, TransferKind::Deposit | TransferKind::CashOut { .. } | TransferKind::Rake { .. })
    }

    /// Returns the table involved in the transfer, if any, and the sequence number of its matching record.
    pub const fn table(&self) -> Option<(TableId, Seq)> {
        match *self {
            TransferKind::Deposit | TransferKind::Withdrawal => None,
            TransferKind::BuyIn { table, seq, .. }
            | TransferKind::CashOut { table, seq, .. }
            | TransferKind::Rake { table, seq } => Some((table, seq)),
        }
    }

    /// Returns the seat involved in a buy-in or cash-out.
    pub const fn seat(&self) -> Option<Seat> {
        match *self {
            TransferKind::BuyIn { seat, .. } | TransferKind::CashOut { seat, .. } => Some(seat),
            TransferKind::Deposit | TransferKind::Withdrawal | TransferKind::Rake { .. } => None,
        }
    }
}

impl Transfer {
    /// Creates a transfer, without a reference, for the wallet identified by `key`.
    #[doc(hidden)]
    pub fn for_wallet(key: &PlayerId, chips: Chips, kind: TransferKind) -> Transfer {
        Transfer { player: key.owner(), chips, kind, currency: key.currency(), reference: None }
    }

    /// Returns the key of the wallet that the transfer changes.
    #[doc(hidden)]
    pub fn wallet(&self) -> PlayerId {
        self.player.wallet_key(&self.currency)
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

    (!chips.is_zero()).then(|| Transfer { player, chips, kind, currency: currency.clone(), reference: None })
}

/// One player's result in a hand. Summed over all players of the hand, `won + rake - put_in` is zero.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlayerResult {
    /// The ID of the player.
    pub player: PlayerId,
    /// The player's seat.
    pub seat: Seat,
    /// The chips that the player put into the pots, excluding uncalled chips.
    pub put_in: Chips,
    /// The chips that the player won from the pots.
    pub won: Chips,
    /// The player's share of the rake (R37).
    pub rake: Chips,
}

impl PlayerResult {
    /// Returns the net change in the player's stack.
    pub const fn gain(&self) -> i64 {
        self.won.units() - self.put_in.units()
    }
}

/// Returns each player's result in a finished hand, in seat order. All amounts are zero if the hand was voided.
pub fn results(hand: &Hand) -> Vec<PlayerResult> {
    let voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
    let rake = hand.rake_parts();

    let results = hand.opening().dealt_in.iter().map(|dealt| {
        let player = dealt.player.clone();
        let seat = dealt.seat;
        if voided {
            return PlayerResult { player, seat, put_in: Chips::ZERO, won: Chips::ZERO, rake: Chips::ZERO };
        }

        let put_in = hand.player(seat).map_or(Chips::ZERO, |player| player.put_in);
        let shares = hand.awards().iter().flat_map(|award| &award.shares);
        let won = shares.filter(|share| share.0 == seat).map(|share| share.1).sum();
        PlayerResult { player, seat, put_in, won, rake: rake[seat] }
    });
    results.collect()
}
