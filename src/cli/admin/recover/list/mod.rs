//! `razz-dealer recover --old`: lists the departures, staff records and payments that a restore has lost.

mod audit;
mod departures;
mod levels;
mod line;
mod order;
mod requests;
mod tables;

use std::collections::BTreeSet;

use anyhow::{Context, bail, ensure};
use line::Line;

use crate::cli::args::database::{check_readable, postgres_settings, warn_about_url};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::warn;
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::engine::Currency;
use crate::os;
use crate::record::Micros;
use crate::store::loss::{ReadError, RecordReader};
use crate::text::{escape_for_terminal, escape_json};
use crate::tlog::hold::Witness;
use crate::world::World;

const SAME_DATABASE: &str = "the old and the restored database are the same. Give --old the database that the backup \
    has replaced, and --database the one that you have loaded it into";

const INCOMPLETE: &str = "the list may be incomplete, because the old database also lacks entries that a dealer has \
    seen. Check that --old names the database that was in use last, and that an SQLite file has its -wal file. If \
    there is no better one, add the missing lines from your platform's records";

#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct ListArgs {
    /// Print a JSON request for each staff record and payment that this database has, but the restored one lacks. Then
    /// audit the restored one. Neither is changed. The format and the password's sources are those of --database.
    #[arg(long, value_name = "URL", requires = "departure_choice")]
    pub old: Option<String>,
    /// With --old, also list the players who left a cash table in these currencies, where '' is the default one. Never
    /// name the currency of a seamless wallet, which would pay the stacks twice.
    #[arg(long, value_name = "CURRENCY", num_args = 1.., group = "departure_choice", requires = "old")]
    departures: Vec<String>,
    /// With --old, list no departures, so that every player keeps the seat of the backup.
    #[arg(long, group = "departure_choice", requires = "old")]
    no_departures: bool,
    /// With --old, leave out the payments and seizures in these currencies, such as that of a seamless wallet or a
    /// mixed game.
    #[arg(long, value_name = "CURRENCY", num_args = 1.., requires = "old")]
    omit_payments: Vec<String>,
}

/// Prints the list on standard output, and what its reviewer must know on standard error. No line is printed until both
/// databases have been read.
pub(super) async fn run(
    args: &ListArgs,
    restored: &DatabaseUrl,
    postgres: &PostgresConfig,
    witness: Option<&Witness>,
) -> anyhow::Result<u8> {
    let old = DatabaseUrl::parse(args.old.as_deref().unwrap_or_default()).context("--old")?;
    let currencies = parse_currencies("--departures", &args.departures)?;
    let omitted = parse_currencies("--omit-payments", &args.omit_payments)?;
    if let Some(currency) = currencies.intersection(&omitted).next() {
        bail!("the currency {} is in both --departures and --omit-payments: remove it from one", quote(currency));
    }

    let mut notes = Vec::new();
    let read = Box::pin(read_list(&old, restored, postgres, &currencies, witness, &mut notes)).await;
    let List { mut lines, is_incomplete } = read.context("nothing was listed")?;
    for currency in omitted {
        // Only payments and seizures have an amount.
        let count = lines.extract_if(.., |line| line.amount > 0 && line.currency == currency).count();
        notes.push(format!("lost payments in the currency {} that are left out: {count}", quote(currency)));
    }

    for line in &lines {
        say!("{}", escape_json(&serde_json::to_string(line)?));
    }
    if lines.is_empty() {
        // `--resume` refuses an empty file, which is what a failure leaves.
        say!("");
    }
    for note in &notes {
        warn(note);
    }

    audit::audit_and_summarise(restored, postgres).await;
    if is_incomplete {
        warn(INCOMPLETE);
        return Ok(FINDING);
    }
    Ok(CLEAN)
}

/// The error does not quote the value, which may be a misplaced URL with a password.
fn parse_currencies<'a>(option: &str, names: &'a [String]) -> anyhow::Result<BTreeSet<&'a str>> {
    let are_valid = names.iter().all(|name| Currency::new(name).is_some());
    ensure!(are_valid, "{option}: expected currencies separated by spaces, each of {}", Currency::EXPECTED);
    Ok(names.iter().map(String::as_str).collect())
}

struct List {
    lines: Vec<Line>,
    is_incomplete: bool,
}

async fn read_list(
    old: &DatabaseUrl,
    restored: &DatabaseUrl,
    postgres: &PostgresConfig,
    currencies: &BTreeSet<&str>,
    witness: Option<&Witness>,
    notes: &mut Vec<String>,
) -> anyhow::Result<List> {
    let (mut old, mut restored) = open_both(old, restored, postgres, notes).await?;
    let staff = old.lost_staff_records(&mut restored).await?;
    let tables = tables::read_occupied_tables(&mut restored, notes).await?;

    // Departures come first, because even an earlier withdrawal needs their chips if it paid out lost winnings.
    let mut lines = Vec::new();
    if !currencies.is_empty() {
        departures::check_currencies(&mut old, currencies).await?;
        lines = departures::find_lost_departures(&mut old, &mut restored, &tables, currencies, notes).await?;
    }

    let payments = old.compare_payments(&mut restored).await?;
    let is_incomplete = match witness {
        Some(witness) => do_both_lack(witness, &mut old, &mut restored).await?,
        None => false,
    };
    old.finish().await?;
    restored.finish().await?;

    lines.extend(requests::build_lines(&staff, payments.lost, notes)?);
    notes.extend(levels::describe_running_levels(&tables, Micros(World::system().now())));
    if payments.added > 0 {
        notes.push(format!(
            "payments that only the restored database has: {}. Unless they were booked after the restore or failover, \
             the old database is incomplete or belongs to another room",
            payments.added
        ));
    }
    Ok(List { lines, is_incomplete })
}

/// Whether the witness is of this room, and has seen entries that neither database has. Call this last, because a
/// failed read ends a transaction.
async fn do_both_lack(
    witness: &Witness,
    old: &mut RecordReader,
    restored: &mut RecordReader,
) -> Result<bool, ReadError> {
    // The root of a tree with one leaf is that leaf's hash.
    if Some(restored.log_head(1).await?.root) != witness.first_leaf {
        return Ok(false);
    }

    // The old log may be unreadable, and the list must still be printed.
    let Witness { head, .. } = *witness;
    let old_has_head = old.log_head(head.size).await.is_ok_and(|found| found == head);
    Ok(!old_has_head && restored.log_head(head.size).await? != head)
}

/// Opens the old and the restored database, and fails if they are one database under any two names.
async fn open_both(
    old: &DatabaseUrl,
    restored: &DatabaseUrl,
    postgres: &PostgresConfig,
    notes: &mut Vec<String>,
) -> anyhow::Result<(RecordReader, RecordReader)> {
    if let (DatabaseUrl::Sqlite(old), DatabaseUrl::Sqlite(restored)) = (old, restored) {
        ensure!(os::path_id(old).is_none_or(|id| Some(id) != os::path_id(restored)), SAME_DATABASE);
    }

    warn_about_url(old);
    let mut old = open("old", old, postgres).await?;
    let mut restored = open("restored", restored, postgres).await?;

    if let Some(identity) = old.postgres_identity().await? {
        let other = restored.postgres_identity().await?;
        ensure!(other.is_none_or(|other| other.database != identity.database), SAME_DATABASE);
        if identity.is_standby {
            notes.push(
                "the old database is a standby, so it may lack the latest commits. If it follows the restored \
                 database, as after Patroni has rewound it, it no longer has what was lost"
                    .to_owned(),
            );
        }
    }
    Ok((old, restored))
}

async fn open(role: &str, url: &DatabaseUrl, postgres: &PostgresConfig) -> anyhow::Result<RecordReader> {
    let name = format!("the {role} database {url}");
    Ok(match url {
        DatabaseUrl::Postgres(url) => RecordReader::open_postgres(name, &postgres_settings(url, postgres)).await?,
        DatabaseUrl::Sqlite(path) => {
            check_readable(path).context(name.clone())?;
            RecordReader::open_sqlite(name, path).await?
        }
    })
}

/// Returns the player and the currency. Unlike `PlayerId`, this accepts a damaged key, so that its line is listed.
fn split_wallet_key(key: &str) -> (&str, &str) {
    key.split_once(' ').unwrap_or((key, ""))
}

fn quote(text: &str) -> String {
    format!("'{}'", escape_for_terminal(text))
}
