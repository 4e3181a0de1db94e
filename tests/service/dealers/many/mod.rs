//! Dealers that share a database behave like a single dealer, whichever of them receives a call for a table.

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
