//! Read queries, and the decoding of their rows.

pub(super) mod audit;
pub(super) mod hand_lists;
pub(super) mod lists;
pub(super) mod scope;
pub(super) mod state;

/// Declares a struct whose `FromRow` implementation reads each field from the column of the same name.
macro_rules! row {
    ($(#[$doc:meta])* $vis:vis struct $name:ident { $($field:ident: $type:ty,)* }) => {
        $(#[$doc])*
        $vis struct $name { $($field: $type,)* }

        impl sqlx::FromRow<'_, sqlx::postgres::PgRow> for $name {
            fn from_row(row: &sqlx::postgres::PgRow) -> sqlx::Result<$name> {
                Ok($name { $($field: sqlx::Row::try_get(row, stringify!($field))?,)* })
            }
        }
    };
}
use row;
