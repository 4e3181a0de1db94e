//! What is fixed for a hand when it opens: who plays, at what and by which rules, and what binds the deck.

use std::sync::Arc;

use super::super::rules::HouseRules;
use super::super::rules::stakes::Stakes;
use super::super::values::chips::Chips;
use super::super::values::currency::Currency;
use super::super::values::cut::Pledge;
use super::super::values::player_id::PlayerId;
use super::super::values::player_name::PlayerName;
use super::super::values::seat::Seat;
use super::super::values::time::{Clock, TimeUsed};

/// Where a hand's deck came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DeckOrigin {
    /// The operating system's randomness. Under `serve` there is no other.
    OsEntropy,
    /// Chosen in-process by `replay`, `demo --seed` or a test.
    Scripted,
}

/// Where a hand's deck came from, and what binds it before its first card. Bytes here: what they mean is no rule of the
/// game.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DeckBond {
    /// Where it came from.
    pub origin: DeckOrigin,
    /// The root of the commitment.
    pub root: [u8; 32],
}

/// The public X25519 key that a seat's cards are sealed to. Bytes here, as everything that is no rule of the game;
/// shared, as few players have one and every seat has room for one.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct CardKey(Arc<[u8; 32]>);

impl CardKey {
    /// The key of these bytes.
    pub fn new(bytes: [u8; 32]) -> CardKey {
        CardKey(Arc::new(bytes))
    }

    /// Its bytes.
    pub fn bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl std::fmt::Debug for CardKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&hex::encode(self.bytes()))
    }
}

/// A seat that is dealt into a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DealtIn {
    /// Where.
    pub seat: Seat,
    /// Who: decides later who may see this seat's cards.
    pub player: PlayerId,
    /// The stack that it brings, at least 1.
    pub stack: Chips,
    /// The key that its player wants cards sealed to.
    pub card_key: Option<CardKey>,
    /// The name that its player sat down with.
    pub name: Option<PlayerName>,
    /// The pledge of its player's cut (R46).
    pub cut_pledge: Option<Pledge>,
}

/// What a hand is played by.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Settings {
    /// The bets.
    pub stakes: Stakes,
    /// The house rules.
    pub rules: HouseRules,
    /// How long a hand that is played out waits to be settled, in milliseconds. 0: its last action also settles it.
    pub settle_after_ms: u32,
    /// The settlement of a hand opens its whole deck to everybody.
    pub open_decks: bool,
    /// How long players may think.
    pub clock: Clock,
    /// How much later than the players everybody else sees the hand, in milliseconds.
    pub spectator_delay_ms: u32,
}

impl Settings {
    /// Without a clock, open decks and a delay. A hand is settled with its last action.
    pub const fn new(stakes: Stakes, rules: HouseRules) -> Settings {
        let clock = Clock { time_to_act_ms: 0, time_bank_ms: 0, reconnect_ms: 0 };
        Settings { stakes, rules, settle_after_ms: 0, open_decks: false, clock, spectator_delay_ms: 0 }
    }
}

/// Everything that is fixed for a hand when it opens.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Opening {
    /// Counts the table's hands from 1.
    pub number: u64,
    /// [`super::super::rules::RULES_REVISION`] of the engine that opened it.
    pub rules_revision: u32,
    /// In full, so that the record needs no preset to be read.
    pub settings: Settings,
    /// In seat order, 2 to 8 of them (R1).
    pub dealt_in: Vec<DealtIn>,
    /// What the players have used of the clock in earlier hands, in seat order. Who has used nothing is left out.
    pub time_used: Vec<(Seat, TimeUsed)>,
    /// Where the deck came from, and what binds it.
    pub bond: DeckBond,
    /// The currency of the chips.
    pub currency: Currency,
    /// The level of the tournament, from 1 (R43). `None` at a cash table.
    pub level: Option<u32>,
    /// How long the hand waits for cuts, in milliseconds. 0 if no seat has a pledge.
    pub cut_time_ms: u32,
}
