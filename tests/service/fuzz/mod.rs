//! Fuzz targets for the running service. Each takes any bytes, and fails if something breaks a promise.
//! `tests/fuzz` runs them with inputs that it makes up. Here they run with the stored ones.

mod histories;
mod requests;

pub use histories::histories;
pub use requests::requests;

/// A hand history can be played, or its first wrong line is named.
#[test]
fn stored_histories() {
    support::fuzz::run_stored("histories", histories);
}

/// A request is answered, or refused with a reason. If it is refused, nothing has changed.
#[test]
fn stored_requests() {
    support::fuzz::run_stored("requests", requests);
}
