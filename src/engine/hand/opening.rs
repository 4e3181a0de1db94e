//! The data that is fixed when a hand opens: its players, stakes, house rules and deck commitment.

use std::sync::Arc;

use crate::engine::rules::HouseRules;
use crate::engine::rules::stakes::Stakes;
use crate::engine::values::chips::Chips;
use crate::engine::values::currency::Currency;
use crate::engine::values::cut::Pledge;
use crate::engine::values::player::{PlayerId, PlayerName};
use crate::engine::values::seat::Seat;
use crate::engine::values::time::{Clock, TimeUsed};

/// The source of a hand's deck.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DeckOrigin {
    /// The deck was shuffled with the operating system's randomness. `serve` uses no other source.
    OsEntropy,
    /// The deck was chosen in-process, for example by `replay`, `demo --seed` or a test.
    Scripted,
}

/// The source of a hand's deck, and the commitment that fixes the deck before the first card is dealt. The engine
/// treats the commitment as opaque bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RecordedDeck {
    /// The source of the deck.
    pub origin: DeckOrigin,
    /// The deck root: the hash that commits to the whole deck.
    pub root: [u8; 32],
}

/// The X25519 public key with which a seat's cards are encrypted. The engine treats the key as opaque bytes. An `Arc`
/// keeps the type small, because every seat has a field for a key but few players use one.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct CardKey(Arc<[u8; 32]>);

impl CardKey {
    /// Creates a key from its raw bytes.
    pub fn new(bytes: [u8; 32]) -> CardKey {
        CardKey(Arc::new(bytes))
    }

    /// The raw bytes of the key.
    pub fn bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl std::fmt::Debug for CardKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&hex::encode(self.bytes()))
    }
}

/// A player who is dealt into a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DealtIn {
    /// The player's seat.
    pub seat: Seat,
    /// The ID of the player. It determines who may see this seat's cards, even after the player has left.
    pub player: PlayerId,
    /// The player's starting stack, at least 1.
    pub stack: Chips,
    /// The key for which the player's cards are encrypted, if any.
    pub card_key: Option<CardKey>,
    /// The display name that the player gave when sitting down.
    pub name: Option<PlayerName>,
    /// The player's pledge for this hand's cut (R46).
    pub cut_pledge: Option<Pledge>,
}

/// The settings that apply to a hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Settings {
    /// The ante, bring-in and bet sizes.
    pub stakes: Stakes,
    /// The house rules.
    pub rules: HouseRules,
    /// The delay between the end of play and settlement, in milliseconds. If 0, the last action also settles the hand.
    pub settle_after_ms: u32,
    /// Whether the whole deck is published when the hand is settled.
    pub open_decks: bool,
    /// The players' time limits.
    pub clock: Clock,
    /// How long the hand's events are withheld from spectators, in milliseconds.
    pub spectator_delay_ms: u32,
}

impl Settings {
    /// Creates settings with no clock, no published decks and no spectator delay. Each hand is settled by its last
    /// action.
    pub const fn new(stakes: Stakes, rules: HouseRules) -> Settings {
        let clock = Clock { time_to_act_ms: 0, time_bank_ms: 0, reconnect_ms: 0 };
        Settings { stakes, rules, settle_after_ms: 0, open_decks: false, clock, spectator_delay_ms: 0 }
    }
}

/// Everything that is fixed for a hand when it opens.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Opening {
    /// The hand's number at its table, starting at 1.
    pub number: u64,
    /// The [`crate::engine::rules::RULES_REVISION`] of the engine that opened the hand.
    pub rules_revision: u32,
    /// The complete settings, so that the record can be read without looking up a preset.
    pub settings: Settings,
    /// The 2 to 8 players of the hand, in seat order (R1).
    pub dealt_in: Vec<DealtIn>,
    /// The time bank used and the turns missed by each player in earlier hands, in seat order. Players for whom both
    /// are zero are omitted.
    pub time_used: Vec<(Seat, TimeUsed)>,
    /// The source of the deck and the commitment to it.
    pub bond: RecordedDeck,
    /// The currency of the chips.
    pub currency: Currency,
    /// The tournament level, starting at 1 (R43), or `None` at a cash table.
    pub level: Option<u32>,
    /// How long the hand waits for cuts, in milliseconds, or 0 if no seat has a pledge.
    pub cut_time_ms: u32,
}
