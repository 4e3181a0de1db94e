//! Live updates. The `hub` broadcasts each `change` of a table to its followers. This dealer's commits publish their
//! changes, and `catch_up` reads those of other dealers. A `follower` puts them in order, and `streams` shows them.

mod catch_up;
mod change;
mod departure;
mod follower;
mod hub;
mod missed;
mod streams;

pub(super) use change::Change;
pub use change::TableUpdate;
pub(super) use hub::Hub;
pub use streams::{HandUpdate, HandWatch, TableWatch};
