//! Records. Each holds what one command did to one stream, as bytes that never change, and is chained to the record
//! before it (promise 5). A stream is a hand, a table or a wallet.
//!
//! Only this module turns events into stored bytes and back.

mod actor;
mod decode;
mod encode;
mod enums;
mod format;

use crate::engine::{Card, Chips, Event, PlayerId, TableEvent, TableState};
use crate::ledger::{HandId, TableId, Transfer};
use crate::sha256::sha256;

pub use crate::engine::Micros;
pub use crate::ledger::Seq;

pub(crate) use actor::{Actor, DEALER, PLAYER};
pub use decode::{Fault, RecordError};
pub(crate) use format::Record;

/// The newest record format. Each record has the oldest format that can hold it.
pub const FORMAT: u32 = 5;

/// A stream. Each has one chain of records.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Stream {
    /// A hand. Every action of the hand adds a record.
    Hand(HandId),
    /// A table. Players who sit down or leave and new settings add records, but hands do not.
    Table(TableId),
    /// A wallet, by its key: in the default currency, that is the id of its player. Each record is a transfer.
    Wallet(PlayerId),
}

impl std::fmt::Display for Stream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Stream::Hand(hand) => write!(f, "hand {hand}"),
            Stream::Table(table) => write!(f, "table {table}"),
            Stream::Wallet(key) if key.currency().is_default() => write!(f, "wallet of {key}"),
            Stream::Wallet(key) => write!(f, "wallet of {} in {}", key.owner(), key.currency()),
        }
    }
}

/// The hash of a record. Zeros before the first record.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Hash(pub [u8; 32]);

impl std::fmt::Display for Hash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// The SHA-256 hash of a request. It tells a repeat from another request with the same id.
pub type RequestHash = [u8; 32];

/// The request that led to a record.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Origin {
    /// When.
    pub at: Micros,
    /// Whose request it was: `platform`, `player:` with the player's id, or `dealer` if nobody made it. Each actor has
    /// their own request ids.
    pub actor: String,
    /// The name of the caller, if it is a platform and the dealer checks who calls.
    pub caller: String,
    /// The caller's id of the request.
    pub request_id: String,
    /// A hash of the request, so that its id cannot be used for another one.
    pub request_hash: RequestHash,
    /// The W3C trace context of the request, or empty.
    pub trace: String,
}

/// What a command did to a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HandRecord {
    /// The request.
    pub origin: Origin,
    /// What the hand continues. Only in the first record.
    pub start: Option<HandStart>,
    /// In order.
    pub events: Vec<Event>,
    /// The proof of the cards that the events reveal.
    pub proof: Proof,
}

/// The state of the table that a hand begins with. It links the chain of the hand to those of its table and of the hand
/// before.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HandStart {
    /// The table.
    pub table: TableId,
    /// The latest record of the table.
    pub table_tip: Tip,
    /// The hash of the last record of the table's previous hand. Zeros in the first hand.
    pub previous_hand: Hash,
}

/// What a command did to a table, and the whole table after it, without chips and hands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableRecord {
    /// The request.
    pub origin: Origin,
    /// What happened.
    pub event: TableEvent,
    /// The table after it.
    pub state: TableState,
}

/// A transfer of a wallet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WalletRecord {
    /// The request.
    pub origin: Origin,
    /// What moved.
    pub transfer: Transfer,
    /// What the wallet holds after it.
    pub balance: Chips,
}

/// What is needed to check cards against the commitment of their hand.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Proof {
    /// The salt of each card that the events reveal, in their order.
    pub salts: Vec<[u8; 16]>,
    /// In the record that ends the play: the hashes that lead from the leaves of all revealed cards to the root, from
    /// left to right.
    pub nodes: Vec<[u8; 32]>,
    /// In a settlement that opens the whole deck: what the deck was computed from.
    pub deck: Option<OpenDeck>,
}

/// What an open deck was computed from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum OpenDeck {
    /// The house's seed.
    Seed([u8; 32]),
    /// Nothing. The deck was scripted.
    Script {
        /// The order.
        order: Vec<Card>,
        /// The key that the salts were computed from.
        salts_key: [u8; 32],
    },
}

impl HandRecord {
    /// The cards that the events reveal, each with its position in the deck. The proof has one salt for each, in the
    /// same order.
    pub fn revealed(&self) -> Vec<(u8, Card)> {
        self.events.iter().flat_map(Event::revealed).collect()
    }
}

/// The end of a stream, to which the next record is chained. Zeros before the first record.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tip {
    /// The number of the last record.
    pub seq: Seq,
    /// Its hash.
    pub hash: Hash,
}

/// A record as it is stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sealed {
    /// Its number in the stream.
    pub seq: Seq,
    /// The hash of its stream, number and bytes, and of all records before it.
    pub hash: Hash,
    /// The protobuf of a record in `razz.record.v1`.
    pub bytes: Vec<u8>,
}

impl Sealed {
    /// Chains the next record to a stream.
    pub fn next(stream: &Stream, tip: Tip, bytes: Vec<u8>) -> Sealed {
        let seq = tip.seq.next();
        Sealed { seq, hash: chain(tip.hash, stream, seq, &bytes), bytes }
    }

    /// The stream ends with this record.
    pub const fn tip(&self) -> Tip {
        Tip { seq: self.seq, hash: self.hash }
    }

    /// Whether this is the next record after `tip`.
    pub fn follows(&self, stream: &Stream, tip: Tip) -> bool {
        self.seq == tip.seq.next() && self.hash == chain(tip.hash, stream, self.seq, &self.bytes)
    }
}

/// The hash of a record. See `record.proto` for its definition. The bytes are exactly those that are stored.
pub fn chain(previous: Hash, stream: &Stream, seq: Seq, bytes: &[u8]) -> Hash {
    let (letter, id) = match stream {
        Stream::Hand(hand) => (b'H', &hand.0[..]),
        Stream::Table(table) => (b'T', &table.0[..]),
        Stream::Wallet(player) => (b'W', player.as_str().as_bytes()),
    };
    // No id has more than 105 bytes.
    let length = u8::try_from(id.len()).unwrap_or(u8::MAX);
    Hash(sha256(&[b"razz.record.v1", &previous.0, &[letter, length], id, &seq.0.to_be_bytes(), bytes]))
}
