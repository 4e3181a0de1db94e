//! Promise 5: the record is whole. Any damage to a database is found and named, and hides no other damage. What only
//! moves is not taken for damage.

mod asked;
mod damage;
mod forged;
mod moving;
mod played;
mod postgres;
