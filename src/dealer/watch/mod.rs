//! Live updates. `hub` broadcasts each change of a table to its followers. This dealer's commits publish their changes
//! directly, and `catch_up` reads other dealers' changes from the store. `follower` puts the changes in order for one
//! watcher, and `streams` turns them into updates.

mod catch_up;
mod change;
mod follower;
mod hub;
mod streams;

pub(super) use change::Change;
pub use change::TableUpdate;
pub(super) use hub::Hub;
pub use streams::{HandUpdate, HandWatch, TableWatch};
