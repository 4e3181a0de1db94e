//! Many dealers over one database. Any dealer may get any call for any table, and together they behave like one dealer.

mod absent;
mod behind;
mod catch_up;
mod clock;
mod copies;
mod gone;
mod in_time;
mod locked_rows;
mod locks;
mod spray;
