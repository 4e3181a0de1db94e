//! The first and the last line of a list, which show that it is whole and belongs to this restore.
//!
//! A list that was written by hand has neither. Reviewers add and delete lines, so both may be anywhere in the file,
//! and the lines between them are not counted.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::evidence::TreeHash;
use crate::history::rfc3339;
use crate::record::Micros;

/// The last line as it is printed.
pub(super) const END: &str = r#"{"list":"end"}"#;

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(tag = "list", rename_all = "camelCase")]
pub(super) enum FrameLine {
    Begin(Origin),
    End,
}

/// The state of a room for which a list was written.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Origin {
    /// The ID of the room, unless its log is empty.
    room: Option<String>,
    /// When the room's last restore ended, before the loss.
    last_restore: Option<String>,
    /// The number of leaves in the backup's log.
    log_size: u64,
}

/// Why a list must not be repeated in a database.
#[derive(PartialEq, Eq, Debug, thiserror::Error)]
pub(super) enum WrongList {
    #[error(
        "the list was written for another room. Check that --database names the restored database, and write the list \
         again with `razz-dealer recover --old`"
    )]
    OtherRoom,
    #[error(
        "the list was written for an earlier restore: this room was last restored at {}. Write a new list with \
         `razz-dealer recover --old`. To repeat a line that was forgotten in that restore, copy only that line into a \
         new file",
        rfc3339(*.0)
    )]
    EarlierRestore(Micros),
    #[error(
        "the list was written for a newer backup, so it lacks some of what this one has lost. Write it again with \
         `razz-dealer recover --old`"
    )]
    NewerBackup,
}

impl Origin {
    pub fn new(room: Option<TreeHash>, last_restore: Option<Micros>, log_size: u64) -> Origin {
        Origin { room: room.map(|hash| hash.to_string()), last_restore: last_restore.map(rfc3339), log_size }
    }

    /// Checks that a list of this origin has all that a database in the state `now` has lost.
    pub fn check_fits(&self, now: &Origin) -> Result<(), WrongList> {
        if self.room.as_ref().zip(now.room.as_ref()).is_some_and(|(listed, found)| listed != found) {
            return Err(WrongList::OtherRoom);
        }
        if let Some(time) = now.restore_time().filter(|time| Some(*time) > self.restore_time()) {
            return Err(WrongList::EarlierRestore(time));
        }
        if self.log_size > now.log_size { Err(WrongList::NewerBackup) } else { Ok(()) }
    }

    fn restore_time(&self) -> Option<Micros> {
        Some(Micros(self.last_restore.as_ref()?.parse::<Timestamp>().ok()?.as_microsecond()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_fits_only_its_own_room_restore_and_backup() {
        let origin = |room: Option<&[u8]>, restore: Option<i64>, size| {
            Origin::new(room.map(TreeHash::of_leaf), restore.map(Micros), size)
        };
        let listed = origin(Some(b"ours"), Some(5), 10);
        let cases = [
            (origin(Some(b"ours"), Some(5), 10), Ok(())),
            // An earlier run has repeated some lines.
            (origin(Some(b"ours"), Some(5), 12), Ok(())),
            // The backup is older than the room's last restore.
            (origin(Some(b"ours"), None, 10), Ok(())),
            (origin(Some(b"theirs"), Some(5), 10), Err(WrongList::OtherRoom)),
            (origin(Some(b"ours"), Some(6), 10), Err(WrongList::EarlierRestore(Micros(6)))),
            (origin(Some(b"ours"), Some(5), 9), Err(WrongList::NewerBackup)),
            (origin(None, None, 0), Err(WrongList::NewerBackup)),
        ];

        for (now, expected) in cases {
            assert_eq!(listed.check_fits(&now), expected, "{now:?}");
        }
        assert_eq!(serde_json::to_string(&FrameLine::End).expect("JSON"), END);
    }
}
