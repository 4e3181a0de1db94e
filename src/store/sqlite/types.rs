//! SQLite encodings for IDs, numbers and amounts, so that queries can bind and return the domain types directly.

use sqlx::encode::IsNull;
use sqlx::error::BoxDynError;
use sqlx::sqlite::{SqliteArgumentsBuffer, SqliteTypeInfo, SqliteValueRef};
use sqlx::{Decode, Encode, Sqlite, Type};

use crate::engine::{Chips, PlayerId};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::{Hash, Micros, Seq};

/// Implements the sqlx traits that store `$type` as `$stored`.
macro_rules! stored {
    ($($type:ident as $stored:ty: $write:expr, $read:expr;)+) => {$(
        impl Type<Sqlite> for $type {
            fn type_info() -> SqliteTypeInfo {
                <$stored as Type<Sqlite>>::type_info()
            }

            fn compatible(found: &SqliteTypeInfo) -> bool {
                <$stored as Type<Sqlite>>::compatible(found)
            }
        }

        impl Encode<'_, Sqlite> for $type {
            fn encode_by_ref(&self, arguments: &mut SqliteArgumentsBuffer) -> Result<IsNull, BoxDynError> {
                let write: fn(&$type) -> $stored = $write;
                Encode::<Sqlite>::encode(write(self), arguments)
            }
        }

        impl Decode<'_, Sqlite> for $type {
            fn decode(value: SqliteValueRef<'_>) -> Result<$type, BoxDynError> {
                let read: fn($stored) -> Option<$type> = $read;
                let stored = <$stored as Decode<Sqlite>>::decode(value)?;
                read(stored).ok_or_else(|| concat!("not a valid ", stringify!($type)).into())
            }
        }
    )+};
}

stored! {
    HandId as Vec<u8>: |id| id.0.to_vec(), |id| id.try_into().ok().map(HandId);
    TableId as Vec<u8>: |id| id.0.to_vec(), |id| id.try_into().ok().map(TableId);
    Hash as Vec<u8>: |hash| hash.0.to_vec(), |hash| hash.try_into().ok().map(Hash);
    PlayerId as String: |player| player.as_str().to_owned(), |player| PlayerId::new(&player);
    WalletKey as String: |key| key.as_str().to_owned(), |key| WalletKey::parse(&key);
    Chips as i64: |chips| chips.units(), Chips::new;
    Micros as i64: |micros| micros.0, |micros| Some(Micros(micros));
    Seq as i64: |seq| to_integer(seq.0), |seq| u64::try_from(seq).ok().map(Seq);
}

/// Converts a number to an SQLite integer, saturating at `i64::MAX`. Saturating is safe in a search, because no stored
/// number is larger.
pub(super) fn to_integer(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// Encodes table IDs as a JSON array of hexadecimal strings, because SQLite has no parameters for lists.
pub(super) fn to_json_list(tables: &[TableId]) -> String {
    tables.iter().map(|table| hex::encode(table.0)).collect::<serde_json::Value>().to_string()
}
