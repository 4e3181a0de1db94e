//! `razz-dealer recover --old`: prints what a restore has lost, and audits the restored database.

use std::collections::BTreeSet;

use anyhow::{Context, ensure};

use super::Terminal;
use crate::audit::{self, Progress, Report, Scope};
use crate::cli::args::database::{self, Mode, check_readable, postgres_settings, warn_about_url};
use crate::cli::output::{format_error_chain, warn};
use crate::cli::progress::ProgressMeter;
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::engine::Currency;
use crate::grpc::audit_findings;
use crate::os;
use crate::restore::Outcome;
use crate::restore::list::{Choices, Losses, SAME_DATABASE};
use crate::store::loss::RecordReader;
use crate::text::escape_for_terminal;
use crate::tlog::hold::{Guard, Witness};
use crate::world::World;

const MAX_PRINTED_FINDINGS: usize = 5;

#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct ListArgs {
    /// Print a JSON request for each payment, staff record, void, card key and removal of a guest that this database
    /// has, but the restored one lacks. Then audit the restored one. Neither is changed. The format and the password's
    /// sources are those of --database.
    #[arg(long, value_name = "URL", requires = "departure_choice")]
    pub old: Option<String>,
    /// With --old, also list the departures from cash tables in these currencies, and their closes. '' is the default
    /// currency. Never name the currency of a seamless wallet, which would pay the stacks twice.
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
) -> anyhow::Result<Outcome> {
    let old = DatabaseUrl::parse(args.old.as_deref().unwrap_or_default()).context("--old")?;
    let departures = parse_currencies("--departures", &args.departures)?;
    let choices = Choices::new(departures, parse_currencies("--omit-payments", &args.omit_payments)?)?;

    let read = async {
        let readers = open_both(&old, restored, postgres).await?;
        Losses::read(readers.0, readers.1, &choices, witness, Box::pin(is_held(restored, postgres, witness))).await
    };
    let losses = Box::pin(read).await.context("nothing was listed")?;

    losses.print(&Terminal)?;
    audit_and_summarise(restored, postgres).await;
    Ok(losses.report_gaps(&Terminal))
}

/// The error does not quote the value, which may be a misplaced URL with a password.
fn parse_currencies<'a>(option: &str, names: &'a [String]) -> anyhow::Result<BTreeSet<&'a str>> {
    let are_valid = names.iter().all(|name| Currency::new(name).is_some());
    ensure!(are_valid, "{option}: expected currencies separated by spaces, each of {}", Currency::EXPECTED);
    Ok(names.iter().map(String::as_str).collect())
}

/// Opens the old and the restored database, and fails if they are one file under any two names.
async fn open_both(
    old: &DatabaseUrl,
    restored: &DatabaseUrl,
    postgres: &PostgresConfig,
) -> anyhow::Result<(RecordReader, RecordReader)> {
    if let (DatabaseUrl::Sqlite(old), DatabaseUrl::Sqlite(restored)) = (old, restored) {
        ensure!(os::path_id(old).is_none_or(|id| Some(id) != os::path_id(restored)), SAME_DATABASE);
    }

    warn_about_url(old);
    Ok((open("old", old, postgres).await?, open("restored", restored, postgres).await?))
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

/// Whether no dealer could serve the database now.
async fn is_held(url: &DatabaseUrl, postgres: &PostgresConfig, witness: Option<&Witness>) -> bool {
    let Ok(store) = database::open(url, postgres, Mode::Read).await else { return true };
    let hold = Guard::new(store.clone(), witness.cloned(), None).inspect().await;
    store.close().await;
    hold != Ok(None)
}

/// Neither a finding nor a failed audit is an error, because honest rooms have old findings, and the list is printed.
async fn audit_and_summarise(url: &DatabaseUrl, postgres: &PostgresConfig) {
    let mut report = Report::default();
    let result = Box::pin(run_audit(url, postgres, &mut report)).await;

    let findings = audit_findings(&report);
    for finding in findings.iter().take(MAX_PRINTED_FINDINGS) {
        warn(&format!("finding: {}", escape_for_terminal(&finding.text)));
    }
    if !findings.is_empty() {
        warn(&format!(
            "findings in the restored database: {}. `razz-dealer reconcile` lists all of them. If they are new, try an \
             older backup",
            findings.len()
        ));
    }

    match result {
        Ok(()) if findings.is_empty() => warn("the audit of the restored database has no findings. It opened no decks"),
        Ok(()) => {}
        Err(error) => warn(&format!(
            "the list is printed, but the audit of the restored database is not complete: {}. Run `razz-dealer \
             reconcile` before you continue",
            format_error_chain(&error)
        )),
    }
}

/// Stores the findings in `report`, even if the audit fails partway.
async fn run_audit(url: &DatabaseUrl, postgres: &PostgresConfig, report: &mut Report) -> anyhow::Result<()> {
    let scope = Scope { salt: World::system().random()?, ..Scope::default() };
    let store = database::open(url, postgres, Mode::Read).await?;

    let meter = ProgressMeter::new();
    let mut on_progress = |progress: Progress| meter.set_progress(progress.records, progress.records_total());
    let result;
    (*report, result) = meter.show_during(audit::check(&*store, &scope, &mut on_progress)).await;

    store.close().await;
    Ok(result.map(drop)?)
}
