//! Who owns which chips. Chips move between wallets, seats and the outside by a [`Transfer`], and between seats only
//! when a hand is settled (promise 2).

use std::fmt;
use std::sync::Arc;

use crate::engine::{Chips, Currency, Hand, Micros, Outcome, PlayerId, Seat, TableEvent};

/// The id of a table: a UUID, chosen by the caller.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableId(pub [u8; 16]);

/// The id of a hand: a UUID of version 7, made when the hand begins. So hands sort by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct HandId(pub [u8; 16]);

impl HandId {
    /// The lowest id of a hand that begins in this millisecond.
    pub fn first_at(at: Micros) -> HandId {
        let millis = u64::try_from(at.0 / 1000).unwrap_or(0).to_be_bytes();
        let mut id = [0; 16];
        id[..6].copy_from_slice(&millis[2..]);
        HandId(id)
    }

    /// Whether the hand began over a day ago. Its month may then be on a slow disk, or locked for maintenance.
    pub(crate) fn is_old(self, now: Micros) -> bool {
        now.0.saturating_sub(self.began_at().0) > 24 * 60 * 60 * 1_000_000
    }

    /// When the hand began, exact to the millisecond.
    pub fn began_at(self) -> Micros {
        let mut millis = [0; 8];
        millis[2..].copy_from_slice(&self.0[..6]);
        // 48 bits of milliseconds always fit.
        Micros(i64::from_be_bytes(millis) * 1000)
    }
}

/// Both ids are shown as UUIDs.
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

/// The number of a record in its stream: from 1, without gaps.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Seq(pub u64);

impl Seq {
    /// The next number.
    #[must_use]
    pub const fn next(self) -> Seq {
        Seq(self.0 + 1)
    }
}

/// The player id of the house. Its wallet takes the rake.
pub const HOUSE: &str = "house";

/// Chips that move into a wallet or out of it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transfer {
    /// Whose wallet.
    pub player: PlayerId,
    /// How many, at least 1.
    pub chips: Chips,
    /// Where they come from or go to.
    pub kind: TransferKind,
    /// The currency of the wallet, and of the table on the other side.
    pub currency: Currency,
    /// What a deposit or withdrawal is for, in the caller's words.
    pub reference: Option<Arc<str>>,
}

/// The other side of a transfer. `seq` is the record of the table that is made together with the transfer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TransferKind {
    /// From outside.
    Deposit,
    /// To the outside.
    Withdrawal,
    /// To a seat.
    BuyIn {
        /// The table.
        table: TableId,
        /// Its record.
        seq: Seq,
        /// The seat.
        seat: Seat,
    },
    /// From a seat.
    CashOut {
        /// The table.
        table: TableId,
        /// Its record.
        seq: Seq,
        /// The seat.
        seat: Seat,
    },
    /// From the rake of a table to the wallet of the house.
    Rake {
        /// The table.
        table: TableId,
        /// Its record.
        seq: Seq,
    },
}

impl TransferKind {
    /// Whether the wallet gains the chips.
    pub const fn is_gain(&self) -> bool {
        matches!(self, TransferKind::Deposit | TransferKind::CashOut { .. } | TransferKind::Rake { .. })
    }

    /// The table on the other side, and its record.
    pub const fn table(&self) -> Option<(TableId, Seq)> {
        match *self {
            TransferKind::Deposit | TransferKind::Withdrawal => None,
            TransferKind::BuyIn { table, seq, .. }
            | TransferKind::CashOut { table, seq, .. }
            | TransferKind::Rake { table, seq } => Some((table, seq)),
        }
    }

    /// The seat on the other side.
    pub const fn seat(&self) -> Option<Seat> {
        match *self {
            TransferKind::BuyIn { seat, .. } | TransferKind::CashOut { seat, .. } => Some(seat),
            TransferKind::Deposit | TransferKind::Withdrawal | TransferKind::Rake { .. } => None,
        }
    }
}

impl Transfer {
    /// A transfer of the wallet with this key, without a reference.
    #[doc(hidden)]
    pub fn of_wallet(key: &PlayerId, chips: Chips, kind: TransferKind) -> Transfer {
        Transfer { player: key.owner(), chips, kind, currency: key.currency(), reference: None }
    }

    /// The key of the wallet.
    #[doc(hidden)]
    pub fn wallet(&self) -> PlayerId {
        self.player.wallet_key(&self.currency)
    }

    /// What the wallet gains, in minor units. Below zero if it loses chips.
    pub const fn gain(&self) -> i64 {
        if self.kind.is_gain() { self.chips.units() } else { -self.chips.units() }
    }

    /// What the wallet holds after the transfer. `None` if it holds too little, or would hold more than [`Chips::MAX`].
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

/// What an event of a table in the default currency moves into a wallet or out of it. `seq` is the record of the event.
pub fn transfer_of(table: TableId, seq: Seq, event: &TableEvent) -> Option<Transfer> {
    transfer_in(&Currency::default(), table, seq, event)
}

/// As [`transfer_of`], at a table in this currency.
#[doc(hidden)]
pub fn transfer_in(currency: &Currency, table: TableId, seq: Seq, event: &TableEvent) -> Option<Transfer> {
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

/// What a hand meant for one player. Over all players of a hand, `won + rake - put_in` adds up to zero.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlayerResult {
    /// The player.
    pub player: PlayerId,
    /// The player's seat.
    pub seat: Seat,
    /// What the player put in. Chips that nobody called are not included.
    pub put_in: Chips,
    /// What the player got out of the pots.
    pub won: Chips,
    /// The player's part of the rake (R37).
    pub rake: Chips,
}

impl PlayerResult {
    /// How the stack of the player changed, in minor units.
    pub const fn gain(&self) -> i64 {
        self.won.units() - self.put_in.units()
    }
}

/// What a hand that is over meant for each of its players, in seat order. In a voided hand, nobody won or lost
/// anything.
pub fn results(hand: &Hand) -> Vec<PlayerResult> {
    let voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
    let rake = hand.rake_parts();
    let result = |seat: Seat, player: &PlayerId, put_in: Chips| {
        let shares = hand.awards().iter().flat_map(|award| &award.shares);
        let won = shares.filter(|share| share.0 == seat).map(|share| share.1).sum();
        PlayerResult { player: player.clone(), seat, put_in, won, rake: rake[seat] }
    };
    let dealt_in = hand.opening().dealt_in.iter();
    dealt_in
        .map(|dealt| {
            if voided {
                let (player, none) = (dealt.player.clone(), Chips::ZERO);
                return PlayerResult { player, seat: dealt.seat, put_in: none, won: none, rake: none };
            }
            let put_in = hand.player(dealt.seat).map_or(Chips::ZERO, |player| player.put_in);
            result(dealt.seat, &dealt.player, put_in)
        })
        .collect()
}
