//! Decides whether a dealer may serve a database. This module does no I/O.

use std::fmt;

use super::Witness;
use crate::record::Micros;
use crate::store::stamps::Stamps;

/// The number of characters of a stored cause that are shown. The database's owner can store any text.
const MAX_CAUSE_CHARS: usize = 200;

/// Why a dealer must not serve its database.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Hold {
    /// The database has gone back, or a restore has begun. The reason is stored in the database, and so holds
    /// all dealers.
    Lost(String),
    /// The database lacks what this dealer has seen. The dealer may have been given the wrong one, so this holds no
    /// other dealer.
    Behind,
    Copy,
    Elsewhere,
    /// A restore has ended since this dealer started, so its caches and its log keys are out of date.
    Released,
}

impl Hold {
    pub const fn label(&self) -> &'static str {
        match self {
            Hold::Lost(_) => "lost",
            Hold::Behind => "behind",
            Hold::Copy => "copy",
            Hold::Elsewhere => "elsewhere",
            Hold::Released => "released",
        }
    }
}

impl fmt::Display for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const RESTORE: &str = "list what was lost with `razz-dealer recover --old`, and repeat it with `razz-dealer \
                               recover --resume`: see docs/operate/restore.md";
        const MOVE: &str = "Only after a planned move that has lost nothing, run `razz-dealer recover --moved`";

        match self {
            Hold::Lost(cause) => {
                let cause: String = cause.chars().filter(|c| !c.is_control()).take(MAX_CAUSE_CHARS).collect();
                write!(f, "the room is held, because {cause}. To end the hold, {RESTORE}")
            }
            Hold::Behind => write!(
                f,
                "the room is held, because the database lacks what this dealer has seen. Check that --database names \
                 the right one. If it was restored, run `razz-dealer recover --hold`, {RESTORE}. For a new room, or \
                 after a rehearsal, stop the dealer and delete its witness file, which by default is beside its key \
                 and ends in .witness. A new room also needs a new log key"
            ),
            Hold::Copy => write!(
                f,
                "the room is held, because its database is a copy, which may be out of date. If it is a backup, \
                 {RESTORE}. {MOVE}"
            ),
            Hold::Elsewhere => write!(
                f,
                "the room is held, because no dealer has served its database at this address. If it is a backup, \
                 {RESTORE}. {MOVE}"
            ),
            Hold::Released => {
                f.write_str("the database was restored while this dealer was running, so it must restart")
            }
        }
    }
}

/// How the database compares with a dealer's witness.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Comparison {
    /// The database has all that the witness has seen, or was not compared.
    Extends,
    /// The witness is of another room, or from before the last restore.
    Unrelated,
    /// The database has lost something. `is_certain` if nothing suggests that the dealer has the wrong database.
    Lacks { is_certain: bool },
}

/// Whose room a database is, by the first leaves of its log and of the witness.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Room {
    Same,
    Other,
    /// One of the two logs has no first leaf.
    Unknown,
}

/// Who signs a database's log, by the name of its checkpoint without a restore's suffix.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum LogKey {
    Own,
    /// The log is unsigned, and the dealer has no log key.
    None,
    /// The log has another name than the dealer's key, or only one of the two has a name.
    Other,
}

/// What a primary has, as far as it matters for a witness.
#[derive(Clone, Copy, Debug)]
pub(super) struct Facts {
    pub room: Room,
    pub key: LogKey,
    pub has_no_leaves: bool,
    /// Whether it lacks the witness's head or staff record.
    pub has_lost: bool,
}

pub(super) fn compare(witness: &Witness, address: &str, stamps: &Stamps, facts: Facts) -> Comparison {
    let is_same_address = witness.address == address;
    // Two rooms can share a key, and with it the witness file.
    if !is_same_address && facts.room != Room::Same {
        return Comparison::Unrelated;
    }
    // A restore of an empty backup changes the room's ID, but not its key.
    let is_stranger = facts.room == Room::Other && facts.key == LogKey::Other;
    if stamps.last_release() > witness.release && !is_stranger {
        return Comparison::Unrelated;
    }
    if !facts.has_lost && stamps.last_release() == witness.release {
        return Comparison::Extends;
    }

    // A stored loss stops all dealers, so only one of the room's own may store it. Rooms behind a pooler share an
    // address, and a staging copy shares the room's ID, but neither has the log key.
    let is_new_room = stamps.is_empty && facts.has_no_leaves;
    let is_own_room = match (facts.room, facts.key) {
        (Room::Same, LogKey::Own | LogKey::None) => true,
        (Room::Unknown, LogKey::Own) => !is_new_room,
        _ => false,
    };
    Comparison::Lacks { is_certain: is_same_address && is_own_room }
}

/// What a running dealer has accepted so far.
#[derive(Clone, Copy, Debug)]
pub(super) struct Served {
    pub release: Option<Micros>,
    /// Whether it has accepted a primary. Its address is then the room's, even if it could not store its stamp.
    pub has_had_primary: bool,
}

/// Returns why a dealer must not serve. `served` is `None` until it has accepted the database once.
pub(super) fn judge(stamps: &Stamps, comparison: Comparison, served: Option<Served>) -> Option<Hold> {
    if let Some(cause) = &stamps.lost {
        return Some(Hold::Lost(cause.clone()));
    }
    // The restores of another room say nothing about this dealer's.
    let is_lacking = matches!(comparison, Comparison::Lacks { .. });
    if !is_lacking && served.is_some_and(|served| stamps.last_release() > served.release) {
        return Some(Hold::Released);
    }

    // A standby gets no stamps, so its address proves nothing.
    let checks_address = !stamps.instance.is_standby && !served.is_some_and(|served| served.has_had_primary);
    match comparison {
        Comparison::Lacks { is_certain: true } => {
            Some(Hold::Lost("its database has gone back, and lacks what a dealer has seen".to_owned()))
        }
        Comparison::Lacks { is_certain: false } => Some(Hold::Behind),
        _ if stamps.is_copy => Some(Hold::Copy),
        _ if stamps.is_elsewhere && checks_address => Some(Hold::Elsewhere),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::stamps::Instance;

    const INTACT: Facts = Facts { room: Room::Same, key: LogKey::Own, has_no_leaves: false, has_lost: false };
    const SHORTER: Facts = Facts { has_lost: true, ..INTACT };
    const OTHER_ID: Facts = Facts { room: Room::Other, ..SHORTER };
    const STRANGER: Facts = Facts { key: LogKey::Other, ..OTHER_ID };
    const EMPTY: Facts = Facts { room: Room::Unknown, has_no_leaves: true, ..SHORTER };

    fn released(times: &[i64]) -> Stamps {
        Stamps { releases: times.iter().copied().map(Micros).collect(), ..Stamps::default() }
    }

    #[test]
    fn only_a_witness_of_the_same_room_key_and_address_holds_other_dealers() {
        let witness = Witness { address: "here".to_owned(), release: Some(Micros(5)), ..Witness::default() };
        let no_stamps = Stamps { is_empty: true, ..Stamps::default() };
        let cases = [
            ("here", released(&[5]), INTACT, None),
            ("there", released(&[5]), INTACT, None),
            ("here", released(&[5]), SHORTER, Some("lost")),
            ("there", released(&[5]), SHORTER, Some("behind")),
            ("here", released(&[5]), Facts { key: LogKey::None, ..SHORTER }, Some("lost")),
            ("here", released(&[5]), Facts { key: LogKey::Other, ..SHORTER }, Some("behind")),
            ("here", released(&[5]), OTHER_ID, Some("behind")),
            ("here", released(&[5, 6]), OTHER_ID, None),
            ("here", released(&[5]), STRANGER, Some("behind")),
            ("here", released(&[5, 6]), STRANGER, Some("behind")),
            ("there", released(&[]), STRANGER, None),
            ("here", released(&[5]), EMPTY, Some("lost")),
            ("here", released(&[5]), Facts { key: LogKey::None, ..EMPTY }, Some("behind")),
            ("here", released(&[5]), Facts { key: LogKey::Other, ..EMPTY }, Some("behind")),
            ("here", no_stamps.clone(), EMPTY, Some("behind")),
            ("here", no_stamps, SHORTER, Some("lost")),
            ("here", released(&[5, 6]), SHORTER, None),
            ("here", released(&[4]), INTACT, Some("lost")),
            ("there", released(&[]), INTACT, Some("behind")),
        ];

        for (address, stamps, log, expected) in cases {
            let hold = judge(&stamps, compare(&witness, address, &stamps, log), None);

            assert_eq!(hold.as_ref().map(Hold::label), expected, "{address}, {stamps:?}, {log:?}");
        }
    }

    #[test]
    fn a_witness_never_clears_a_suspicion() {
        let copy = Stamps { is_copy: true, ..Stamps::default() };
        let elsewhere = Stamps { is_elsewhere: true, ..Stamps::default() };
        let standby = Stamps { instance: Instance { is_standby: true, ..Instance::default() }, ..elsewhere.clone() };
        let served = |has_had_primary| Some(Served { release: None, has_had_primary });
        let cases = [
            (copy.clone(), None, Some(Hold::Copy)),
            (copy, served(true), Some(Hold::Copy)),
            (elsewhere.clone(), None, Some(Hold::Elsewhere)),
            (elsewhere.clone(), served(false), Some(Hold::Elsewhere)),
            (elsewhere, served(true), None),
            (standby, None, None),
            (released(&[5]), None, None),
            (released(&[5]), served(true), Some(Hold::Released)),
        ];

        for (stamps, served, expected) in cases {
            assert_eq!(judge(&stamps, Comparison::Extends, served), expected, "{stamps:?}, {served:?}");
        }
    }
}
