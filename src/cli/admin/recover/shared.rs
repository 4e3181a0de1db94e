//! What the command that writes the list of lost requests and the one that repeats it must agree on.

/// The start of the request ID of each listed departure.
pub(super) const DEPARTURE_PREFIX: &str = "lost-departure-";

/// The reference of every payment of `docs/examples/seamless.py`.
pub(super) const SEAMLESS_REFERENCE: &str = "seamless";

/// No record links a seizure to its hands or refunds, so only the operator can tell whether they are still due.
pub(super) const LOST_HANDS_WARNING: &str = "the list has a seizure. If the fraud's hands were lost too, the victims \
    already have those chips back: reduce or delete the seizure and their refunds";
