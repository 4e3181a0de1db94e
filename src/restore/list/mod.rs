//! Lists what a restore has lost, by comparing the old database with the restored one.

mod line;
mod requests;
mod tables;

use std::collections::BTreeSet;

use anyhow::{bail, ensure};
use line::{Call, Line};
use tables::LiveTable;

use super::frame::{END, FrameLine, Origin};
use super::{Outcome, Output};
use crate::evidence::TreeHash;
use crate::history::rfc3339;
use crate::record::Micros;
use crate::store::loss::{ReadError, RecordReader};
use crate::text::{escape_for_terminal, escape_json};
use crate::tlog::hold::Witness;
use crate::world::World;

pub(crate) const SAME_DATABASE: &str = "the old and the restored database are the same. Give --old the database that \
    the backup has replaced, and --database the one that you have loaded it into";

const LACKS_WITNESS: &str = "the old database also lacks entries that a dealer has seen. Check that --old names the \
    database that was in use last, and that an SQLite file has its -wal file";

/// The currencies that the operator has chosen.
pub(crate) struct Choices<'a> {
    /// The currencies whose stacks may be returned to their wallets.
    departures: BTreeSet<&'a str>,
    omitted_payments: BTreeSet<&'a str>,
}

impl<'a> Choices<'a> {
    pub fn new(departures: BTreeSet<&'a str>, omitted_payments: BTreeSet<&'a str>) -> anyhow::Result<Choices<'a>> {
        if let Some(currency) = departures.intersection(&omitted_payments).next() {
            bail!("the currency {} is in both --departures and --omit-payments: remove it from one", quote(currency));
        }
        Ok(Choices { departures, omitted_payments })
    }
}

/// What a restore has lost, and what the list's reviewer must know.
pub(crate) struct Losses {
    origin: Origin,
    lines: Vec<Line>,
    notes: Vec<String>,
    /// The reasons why lines may be missing.
    gaps: Vec<String>,
}

impl Losses {
    /// Compares the databases, and closes both. `is_held` is asked only afterwards, and only if the old database is
    /// from before the restored one's last restore.
    pub async fn read(
        mut old: RecordReader,
        mut restored: RecordReader,
        choices: &Choices<'_>,
        witness: Option<&Witness>,
        is_held: impl Future<Output = bool>,
    ) -> anyhow::Result<Losses> {
        let mut notes = Vec::new();
        check_distinct(&mut old, &mut restored, &mut notes).await?;
        let staff = old.lost_staff_records(&mut restored).await?;
        let room = check_same_room(&mut old, &mut restored, &mut notes).await?;
        let witness = witness.filter(|witness| witness.is_of(room));

        let old_release = old.last_release().await?;
        let later_release = restored.last_release().await?.filter(|time| Some(*time) > old_release);
        let witnessed_release = witness.filter(|_| later_release.is_none()).and_then(|witness| witness.release);
        let origin = Origin::new(room, old_release.max(witnessed_release), restored.reach(0).await?.leaves);
        let mut losses = Losses { origin, lines: Vec::new(), notes, gaps: Vec::new() };

        // These come first, because even an earlier withdrawal needs a departure's chips if it paid out lost winnings.
        let tables = tables::read_live_tables(&mut restored, &mut losses.notes).await?;
        Box::pin(losses.add_table_changes(&mut old, &mut restored, &tables, &choices.departures)).await?;

        let payments = old.compare_payments(&mut restored).await?;
        if let Some(witness) = witness
            && do_both_lack(witness, &mut old, &mut restored).await?
        {
            losses.gaps.push(LACKS_WITNESS.to_owned());
        }
        old.finish().await?;
        restored.finish().await?;

        losses.lines.extend(requests::build_lines(&staff, payments.lost, &mut losses.notes)?);
        losses.notes.extend(tables::describe_running_levels(&tables, Micros(World::system().now())));
        losses.omit_payments(&choices.omitted_payments);
        if let Some(time) = later_release {
            losses.notes.push(allow_only_as_check(time, is_held.await)?);
        } else if payments.added > 0 {
            losses.notes.push(format!(
                "payments that only the restored database has: {}. Unless they were booked after the restore or \
                 failover, the old database is incomplete",
                payments.added
            ));
        }
        Ok(losses)
    }

    /// Adds the lines for hands, seats, tables and the lease. If the old database cannot show them, the payments must
    /// still be listed.
    async fn add_table_changes(
        &mut self,
        old: &mut RecordReader,
        restored: &mut RecordReader,
        tables: &[LiveTable],
        currencies: &BTreeSet<&str>,
    ) -> anyhow::Result<()> {
        if !currencies.is_empty() {
            tables::check_currencies(old, currencies).await?;
        }

        let voids = tables::find_lost_voids(old, tables, &mut self.notes).await;
        let voids = self.take_or_note_gap(old.tolerate(voids).await?, "voided hands");
        let changed = tables::read_changed_tables(old, restored, tables, &mut self.notes).await;
        let changed = self.take_or_note_gap(old.tolerate(changed).await?, "changes to tables");
        let old_lease = old.has_lease().await;
        let old_lease = self.take_or_note_gap(old.tolerate(old_lease).await?, "lease");

        self.lines.extend(voids);
        self.lines.extend(changed.iter().flat_map(tables::find_lost_card_keys));
        self.lines.extend(changed.iter().filter_map(tables::find_lost_guest_list));
        if !currencies.is_empty() {
            self.lines.extend(tables::find_lost_departures(tables, &changed, currencies, &mut self.notes));
        }
        self.lines.extend(changed.iter().filter_map(|it| tables::find_lost_close(it, currencies, &mut self.notes)));
        // Nobody would renew the backup's lease, so no table would deal.
        if old_lease == Some(false) && restored.has_lease().await? == Some(true) {
            self.lines.push(Line::new(Call::EndLease, String::new(), String::new(), Micros::default()));
        }

        let others = self.lines.iter().filter(|line| line.call != Call::LeaveSeat).count();
        self.notes.push(format!("lost voids, card keys, guest lists, closes and ends of the lease: {others}"));
        Ok(())
    }

    fn take_or_note_gap<T: Default>(&mut self, read: Result<T, ReadError>, subject: &str) -> T {
        read.unwrap_or_else(|error| {
            self.gaps.push(format!("the {subject} cannot be read: {:#}", anyhow::Error::new(error)));
            T::default()
        })
    }

    fn omit_payments(&mut self, currencies: &BTreeSet<&str>) {
        for currency in currencies {
            // Only payments and seizures have an amount.
            let count = self.lines.extract_if(.., |line| line.amount > 0 && line.currency == *currency).count();
            self.notes.push(format!("lost payments in the currency {} that are left out: {count}", quote(currency)));
        }
    }

    /// Prints the list, and then the notes. Only a complete list gets its last line.
    pub fn print(&self, out: &dyn Output) -> serde_json::Result<()> {
        out.say(&serde_json::to_string(&FrameLine::Begin(self.origin.clone()))?);
        for line in &self.lines {
            out.say(&escape_json(&serde_json::to_string(line)?));
        }
        if self.gaps.is_empty() {
            out.say(END);
        }

        for note in &self.notes {
            out.warn(note);
        }
        Ok(())
    }

    /// Says why the list may be incomplete, and what to do about it.
    pub fn report_gaps(&self, out: &dyn Output) -> Outcome {
        if self.gaps.is_empty() {
            return Outcome::Done;
        }

        for gap in &self.gaps {
            out.warn(&format!("the list may be incomplete, because {gap}"));
        }
        out.warn(&format!(
            "without a better database, add the missing lines from your platform's records, and then the line {END}"
        ));
        Outcome::Unfinished
    }
}

/// Fails if two Postgres URLs lead to one database.
async fn check_distinct(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    notes: &mut Vec<String>,
) -> anyhow::Result<()> {
    let Some(identity) = old.postgres_identity().await? else { return Ok(()) };
    let other = restored.postgres_identity().await?;
    ensure!(other.is_none_or(|other| other.database != identity.database), SAME_DATABASE);

    if identity.is_standby {
        notes.push(
            "the old database is a standby, so it may lack the latest commits. If it follows the restored database, \
             as after Patroni has rewound it, it no longer has what was lost"
                .to_owned(),
        );
    }
    Ok(())
}

/// Returns the ID of the restored room, and fails if the old database has another. An empty room matches any.
async fn check_same_room(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    notes: &mut Vec<String>,
) -> anyhow::Result<Option<TreeHash>> {
    let room = restored.room().await?;
    let old_room = old.room().await;

    match old.tolerate(old_room).await? {
        Ok(old_room) => ensure!(
            room.zip(old_room).is_none_or(|(room, old_room)| room == old_room),
            "the old database belongs to another room, because its log begins with another entry. Give --old the \
             database that the backup has replaced"
        ),
        Err(_) => notes.push("the old database's log cannot be read, so check that it is this room's".to_owned()),
    }
    Ok(room)
}

/// An old database from before the last restore lacks all that happened since. So it serves only to check that
/// restore, and never for a new one. Returns the note for that check.
fn allow_only_as_check(last_release: Micros, is_held: bool) -> anyhow::Result<String> {
    let cause = format!("the old database is from before this room's last restore, at {}", rfc3339(last_release));
    ensure!(
        !is_held,
        "{cause}, so it lacks what has been lost now. Give --old the database that was in use last. To repeat a line \
         that was forgotten in that restore, copy it from that restore's list into a new file for --resume"
    );
    Ok(format!(
        "{cause}, so this list shows only what that restore has not repeated. To repeat such a line, copy it into a \
         new file for --resume"
    ))
}

/// Whether the witness has seen a log entry or a staff record that neither database has.
async fn do_both_lack(
    witness: &Witness,
    old: &mut RecordReader,
    restored: &mut RecordReader,
) -> Result<bool, ReadError> {
    let mut lacks_head = true;
    let mut lacks_staff_record = true;
    for database in [old, restored] {
        // The old log may be unreadable, and the list must still be printed.
        if lacks_head {
            let head = database.log_head(witness.head.size).await;
            lacks_head = database.tolerate(head).await?.ok() != Some(witness.head);
        }
        let reach = database.reach(witness.staff_number()).await;
        lacks_staff_record &= database.tolerate(reach).await?.ok().is_none_or(|it| witness.has_lost_staff_record(&it));
    }
    Ok(lacks_head || lacks_staff_record)
}

/// Returns the player and the currency. Unlike `PlayerId`, this accepts a damaged key, so that its line is listed.
fn split_wallet_key(key: &str) -> (&str, &str) {
    key.split_once(' ').unwrap_or((key, ""))
}

fn quote(text: &str) -> String {
    format!("'{}'", escape_for_terminal(text))
}
