//! Defines records and their hash chain. A record holds the effect of one command on one stream, which is a hand, a
//! table or a wallet. Its bytes never change, and it is chained to the previous record (promise 5 in
//! `docs/guarantees.md`).
//!
//! Only this module converts between events and stored bytes.

mod decode;
mod encode;
mod enums;
mod format;
mod request_hashes;

use std::fmt;

pub use decode::{InvalidRecordField, RecordError};
pub(crate) use format::Record;
pub(crate) use request_hashes::{SEIZURE_REFERENCE, payment_hash, request_hash, seizure_hash, seizure_staff_hash};

pub use crate::engine::Micros;
use crate::engine::{Card, Chips, Event, TableEvent, TableState};
pub use crate::ledger::Seq;
use crate::ledger::{HandId, TableId, Transfer, WalletKey};
use crate::sha256::sha256;

/// The newest record format that this version supports. Each record is written in the oldest format that can hold it.
pub const FORMAT: u32 = 7;

/// Identifies the chain of records that belongs to one hand, table or wallet.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Stream {
    /// A hand. Every action of the hand adds a record.
    Hand(HandId),
    /// A table. Changes to its seats or settings add records, but hands do not.
    Table(TableId),
    /// A wallet, identified by its key. In the default currency, the key is the player's ID. Each record is a transfer.
    Wallet(WalletKey),
}

impl std::fmt::Display for Stream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Stream::Hand(hand) => write!(f, "hand {hand}"),
            Stream::Table(table) => write!(f, "table {table}"),
            Stream::Wallet(key) if key.currency().is_default() => write!(f, "wallet of {}", key.owner()),
            Stream::Wallet(key) => write!(f, "wallet of {} in {}", key.owner(), key.currency()),
        }
    }
}

/// The hash of a record. An empty stream has a hash of all zeros.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Hash(pub [u8; 32]);

impl std::fmt::Display for Hash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// The SHA-256 hash of a request, which distinguishes a retry from a different request with the same ID.
pub type RequestHash = [u8; 32];

/// Describes the request that caused a record.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Origin {
    /// The record's timestamp.
    pub at: Micros,
    /// Who sent the request. The value is `platform`, or `player:` followed by the player's ID, or `dealer` for an
    /// automatic command. Each actor has its own namespace of request IDs.
    pub actor: String,
    /// The caller's name, if the actor is a platform and the dealer authenticates its callers.
    pub caller: String,
    /// The request ID that the caller chose.
    pub request_id: String,
    /// A hash of the request, which prevents its ID from being reused for a different request.
    pub request_hash: RequestHash,
    /// The W3C trace context of the request, or empty. It is `repeated` if a restore repeated the request.
    pub trace: String,
}

/// The effect of one command on a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HandRecord {
    /// The request that caused the record.
    pub origin: Origin,
    /// The links to the hand's table and to the previous hand. Set only in the first record.
    pub start: Option<HandStart>,
    /// The events, in the order in which they happened.
    pub events: Vec<Event>,
    /// The proof of the cards that the events reveal.
    pub proof: Proof,
}

/// The state of the table at the start of a hand. It links the hand's hash chain to the chains of its table and of the
/// previous hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HandStart {
    /// The ID of the table.
    pub table: TableId,
    /// The table's latest record when the hand was dealt.
    pub table_tip: Tip,
    /// The hash of the last record of the table's previous hand. All zeros for the first hand.
    pub previous_hand: Hash,
}

/// The effect of one command on a table. The record includes the table's whole state after the command, except for
/// chips and hands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableRecord {
    /// The request that caused the record.
    pub origin: Origin,
    /// The change to the table.
    pub event: TableEvent,
    /// The table's state after the event.
    pub state: TableState,
}

/// The record of one transfer into or out of a wallet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WalletRecord {
    /// The request that caused the record.
    pub origin: Origin,
    /// The transfer.
    pub transfer: Transfer,
    /// The wallet's balance after the transfer.
    pub balance: Chips,
}

impl WalletRecord {
    /// Whether this is a payment that a restore has repeated. A repeated departure also moves chips, but is no payment.
    pub(crate) fn is_repeated_payment(&self) -> bool {
        self.origin.trace == REPEATED && self.transfer.kind.table().is_none()
    }
}

/// The data needed to verify cards against their hand's deck commitment.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Proof {
    /// The salt of each card that the events reveal, in the order in which they are revealed.
    pub salts: Vec<[u8; 16]>,
    /// The Merkle nodes that connect the leaves of all revealed cards to the root, from left to right. Set only in the
    /// record with which play ends.
    pub nodes: Vec<[u8; 32]>,
    /// The secret from which the deck was computed. Set only in a settlement that opens the whole deck.
    pub deck: Option<OpenDeck>,
}

/// The secret from which an opened deck was computed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum OpenDeck {
    /// The house's seed.
    Seed([u8; 32]),
    /// A scripted deck, which has no seed.
    Script {
        /// The order of the cards.
        order: Vec<Card>,
        /// The key that the salts were computed from.
        salts_key: [u8; 32],
    },
}

impl HandRecord {
    /// Returns the cards that the events reveal, each with its position in the deck. The proof has one salt per card,
    /// in the same order.
    pub fn revealed(&self) -> Vec<(u8, Card)> {
        self.events.iter().flat_map(Event::iter_revealed).collect()
    }
}

/// The end of a stream, to which the next record is chained. All zeros for an empty stream.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tip {
    /// The sequence number of the last record.
    pub seq: Seq,
    /// The hash of the last record.
    pub hash: Hash,
}

/// A record in its stored form: encoded, numbered and hashed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChainedRecord {
    /// The record's sequence number in its stream.
    pub seq: Seq,
    /// A hash that covers the record's stream, sequence number and bytes, and all earlier records.
    pub hash: Hash,
    /// The record, encoded as a protobuf message from `razz.record.v1`.
    pub bytes: Vec<u8>,
}

impl ChainedRecord {
    /// Creates the record that follows `tip` in `stream`, and computes its hash.
    pub fn next(stream: &Stream, tip: Tip, bytes: Vec<u8>) -> ChainedRecord {
        let seq = tip.seq.next();
        ChainedRecord { seq, hash: chain(tip.hash, stream, seq, &bytes), bytes }
    }

    /// Returns the tip of a stream that ends with this record.
    pub const fn tip(&self) -> Tip {
        Tip { seq: self.seq, hash: self.hash }
    }

    /// Whether this record has the right number and hash to follow `tip`.
    pub fn follows(&self, stream: &Stream, tip: Tip) -> bool {
        self.seq == tip.seq.next() && self.hash == chain(tip.hash, stream, self.seq, &self.bytes)
    }
}

/// Computes a record's hash, as defined in `record.proto`. `bytes` must be exactly the stored bytes.
pub fn chain(previous: Hash, stream: &Stream, seq: Seq, bytes: &[u8]) -> Hash {
    let (letter, id) = match stream {
        Stream::Hand(hand) => (b'H', &hand.0[..]),
        Stream::Table(table) => (b'T', &table.0[..]),
        Stream::Wallet(player) => (b'W', player.as_str().as_bytes()),
    };
    // The length fits in a `u8`, because no ID is longer than 105 bytes.
    let length = u8::try_from(id.len()).unwrap_or(u8::MAX);
    Hash(sha256(&[b"razz.record.v1", &previous.0, &[letter, length], id, &seq.0.to_be_bytes(), bytes]))
}

/// The actor name for commands that the dealer issues automatically.
pub(crate) const DEALER: &str = "dealer";

/// The actor name that all callers other than players share. They therefore also share one namespace of request IDs, so
/// a platform can retry a request under a different caller name.
pub(crate) const PLATFORM: &str = "platform";

/// The prefix of the actor name for a player's own requests. The player's ID follows it.
pub(crate) const PLAYER: &str = "player:";

/// The caller in the records that `razz-dealer recover` writes. A token or a certificate can have this name too.
pub(crate) const RECOVER: &str = "recover";

/// The [`Origin::trace`] of a request that a restore has repeated. No caller can forge it, because every release stores
/// only a valid trace context. Verifiers accept any text in that field, so it needs no new record format.
pub(crate) const REPEATED: &str = "repeated";

/// How the [`Origin::request_id`] begins when `sit_players_out` has sat a player out.
pub(crate) const NEW_TERMS: &str = "new terms ";

/// The parsed form of [`Origin::actor`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Actor<'a> {
    Dealer,
    /// A player, with the unvalidated ID from the record.
    Player(&'a str),
    /// A platform. Every other actor name counts as a platform, because a program that embeds the dealer can choose its
    /// own name.
    Platform,
}

impl Actor<'_> {
    pub(crate) fn parse(actor: &str) -> Actor<'_> {
        if actor == DEALER { Actor::Dealer } else { actor.strip_prefix(PLAYER).map_or(Actor::Platform, Actor::Player) }
    }
}

impl fmt::Display for Actor<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Actor::Dealer => f.write_str("the dealer"),
            Actor::Player(id) => write!(f, "the player {id:.64}"),
            Actor::Platform => f.write_str("a platform"),
        }
    }
}
