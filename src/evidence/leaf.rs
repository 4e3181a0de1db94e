//! The leaves of the signed log and their encoding. The database triggers in `migrations/` use the same encoding.

use std::fmt;

use crate::ledger::{HandId, Seq, TableId, WalletKey};
use crate::record::{Hash, Stream};

/// The hand or record that a leaf represents.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Subject {
    /// A hand that was settled or voided.
    Hand {
        /// The ID of the hand's table.
        table: TableId,
        /// The hand's number at that table.
        number: u64,
        /// The ID of the hand.
        hand: HandId,
    },
    /// A record of a table.
    Table {
        /// The ID of the table.
        table: TableId,
        /// The sequence number of the record.
        seq: Seq,
    },
    /// A record of a wallet.
    Wallet {
        /// The key of the wallet. In the default currency, this is the player's ID.
        key: WalletKey,
        /// The sequence number of the record.
        seq: Seq,
    },
}

impl Subject {
    /// Returns the bytes that identify the subject and begin its encoded leaf: a type letter, an ID, and a hand number
    /// or sequence number. In an honest log, no two leaves have the same key.
    pub fn key(&self) -> Vec<u8> {
        let (letter, id, number) = match self {
            Subject::Hand { table, number, .. } => (b'E', &table.0[..], *number),
            Subject::Table { table, seq } => (b'T', &table.0[..], seq.0),
            Subject::Wallet { key, seq } => (b'W', key.as_str().as_bytes(), seq.0),
        };
        // IDs are at most 127 bytes long, so the length fits in one byte.
        let length = u8::try_from(id.len()).unwrap_or(u8::MAX);
        [&[letter, length], id, &number.to_be_bytes()].concat()
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subject::Hand { table, number, hand } => write!(f, "table {table} hand {number} ({hand})"),
            Subject::Table { table, seq } => write!(f, "table {table}, record {}", seq.0),
            Subject::Wallet { key, seq } => write!(f, "{}, record {}", Stream::Wallet(key.clone()), seq.0),
        }
    }
}

/// One entry of the signed log: a hand or record, and its hash.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Leaf {
    /// The hand or record that the leaf represents.
    pub subject: Subject,
    /// The hash of the record, or of the last record if the subject is a hand. Records are chained, so the hash also
    /// covers all earlier records of the stream.
    pub hash: Hash,
}

/// The reason why a leaf cannot be decoded: it is either malformed or of an unknown kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum LeafError {
    /// The first byte is not a known leaf type. A newer version may have written the leaf.
    #[error("the leaf is of an unknown kind")]
    UnknownKind,
    /// The bytes are not a valid leaf in any version.
    #[error("the leaf is malformed")]
    Malformed,
}

impl Leaf {
    /// Encodes the leaf as the bytes that are hashed into the Merkle tree.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = self.subject.key();
        bytes.extend(self.hash.0);
        if let Subject::Hand { hand, .. } = &self.subject {
            bytes.extend(hand.0);
        }
        bytes
    }

    /// Decodes the output of [`Leaf::encode`].
    ///
    /// # Errors
    /// If the bytes are malformed, or the leaf is of an unknown kind.
    pub fn decode(bytes: &[u8]) -> Result<Leaf, LeafError> {
        let malformed = LeafError::Malformed;
        let (&[letter, length], rest) = bytes.split_first_chunk().ok_or(malformed)?;
        let (id, rest) = rest.split_at_checked(length.into()).ok_or(malformed)?;
        let (&number, rest) = rest.split_first_chunk().ok_or(malformed)?;
        let (&hash, rest) = rest.split_first_chunk().ok_or(malformed)?;

        let number = u64::from_be_bytes(number);
        let uuid = |bytes: &[u8]| <[u8; 16]>::try_from(bytes).map_err(|_| malformed);
        let subject = match (letter, rest) {
            (b'E', hand) => Subject::Hand { table: TableId(uuid(id)?), number, hand: HandId(uuid(hand)?) },
            (b'T', []) => Subject::Table { table: TableId(uuid(id)?), seq: Seq(number) },
            (b'W', []) => {
                let key = str::from_utf8(id).ok().and_then(WalletKey::parse).ok_or(malformed)?;
                Subject::Wallet { key, seq: Seq(number) }
            }
            (b'T' | b'W', _) => return Err(malformed),
            _ => return Err(LeafError::UnknownKind),
        };
        Ok(Leaf { subject, hash: Hash(hash) })
    }
}
