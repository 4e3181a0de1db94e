//! The hold, which keeps dealers from serving a database that has gone back.
//!
//! Such a database would deal known cards again, pay chips twice and get a second history signed. A false hold stops an
//! honest room, so a dealer holds on proof at any time, but on suspicion only after a person has copied the database or
//! changed its address. The proof is a [`Witness`], and the suspicion comes from the store's stamps.
//!
//! `verdict` decides, without any I/O. [`Guard`] reads what it needs, and makes commits and responses wait for it.
//! `crate::restore` saves the witness, and ends a hold.

mod guard;
mod verdict;
mod witness;

pub(crate) use guard::Guard;
pub(crate) use verdict::Hold;
pub(crate) use witness::{Witness, read_first_leaf};
