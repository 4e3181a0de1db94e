//! Internal payments, which move chips between two wallets. No chips enter or leave the room, so the books keep them
//! apart from deposits and withdrawals.

use crate::engine::PlayerId;

/// The player ID of the house, whose wallet receives the rake.
pub const HOUSE: &str = "house";

/// The player ID of the prize pool, whose wallet holds the entries of tournaments until they are paid out.
pub const PRIZE_POOL: &str = PlayerId::PRIZE_POOL;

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
