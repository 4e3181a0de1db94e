//! The rules of a restore: what a dealer remembers of its database, what a backup has lost, and how that is repeated.
//!
//! | step | module |
//! | --- | --- |
//! | hold the room, or confirm a planned move | `hold` |
//! | list what the backup lacks | `list`, and `frame` for the list's first and last line |
//! | read the reviewed list | `lines` |
//! | stop play, void the open hands, repeat the list, and end the hold | `resume` |
//!
//! The check that every dealer runs is `crate::tlog::hold`, which is a layer below the dealer. All SQL is in
//! `crate::store`, and the command line only parses the options and prints.

/// Passes a formatted line to an [`Output`].
macro_rules! say {
    ($out:expr, $($arg:tt)*) => {
        $out.say(&format!($($arg)*))
    };
}

mod calls;
mod frame;
pub(crate) mod hands;
pub(crate) mod hold;
mod level;
pub(crate) mod lines;
pub(crate) mod list;
mod repeat;
pub(crate) mod resume;
pub(crate) mod stop;
mod witness_file;

pub(crate) use witness_file::WitnessFile;

use crate::world::{NoEntropy, World};

/// The caller in the records that a restore writes.
const CALLER: &str = crate::record::RECOVER;

/// The start of the request ID of each listed change to a table or a hand. The original ID cannot be used, because it
/// is unique only for its actor.
const LISTED_PREFIX: &str = "lost-";

/// The reference of every payment of `docs/examples/seamless.py`.
const SEAMLESS_REFERENCE: &str = "seamless";

/// No record links a seizure to its hands or refunds, so only the operator can tell whether they are still due.
const LOST_HANDS_WARNING: &str = "the list has a seizure. If the fraud's hands were lost too, the victims already have \
    those chips back: reduce or delete the seizure and their refunds";

/// Receives what a step tells the operator while it runs.
pub(crate) trait Output: Sync {
    /// Takes a line of the result. Untrusted text in it has been escaped.
    fn say(&self, line: &str);

    /// Takes a warning, which may have untrusted text.
    fn warn(&self, line: &str);
}

/// How a step has ended. Of two outcomes, the greater one is reported.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Outcome {
    Done,
    /// The operator must correct something, as the output says.
    Unfinished,
    /// The same step may succeed later.
    Busy,
}

fn new_request_id() -> Result<String, NoEntropy> {
    Ok(hex::encode(World::system().random::<32>()?))
}
