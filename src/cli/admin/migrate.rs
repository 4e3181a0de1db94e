//! `razz-dealer migrate`: updates the schema of a Postgres database.

use anyhow::Context as _;

use crate::cli::args::database::upgrade;
use crate::cli::exit::CLEAN;
use crate::cli::output::with_warnings_printed;
use crate::config::DatabaseUrl;
use crate::store::postgres::{Migrated, PostgresSettings, UpgradeOutcome, wait_for_old_dealers};

/// Options of `migrate`.
#[derive(Clone, Debug, clap::Args)]
pub struct MigrateArgs {
    /// The Postgres URL, using the role that owns the schema: `postgres://OWNER@HOST/NAME?sslmode=verify-full`.
    #[arg(long, env = "RAZZ_OWNER_DATABASE", value_name = "URL", hide_env_values = true)]
    pub database: String,
    /// Also finish the upgrade: lock out all older dealers, and enable this version's rules and formats. Use this
    /// option once the last old dealer has stopped. You cannot roll back to the older version afterwards.
    #[arg(long)]
    pub finish: bool,
    /// Before finishing, wait until no old dealer has been connected for this many seconds. Give this command and the
    /// new dealers the same `PGAPPNAME`, such as `razz-dealer-v3`. A Postgres session with write access counts as an
    /// old dealer if its application name is the default, `razz-dealer`, or begins with `razz-dealer` but differs from
    /// this command's. The wait has no timeout.
    #[arg(long, env = "RAZZ_WAIT_FOR_OLD_DEALERS", value_name = "SECONDS", requires = "finish")]
    pub wait_for_old_dealers: Option<u32>,
}

pub(in crate::cli) async fn run(args: &MigrateArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let UpgradeOutcome { schema: Migrated { from, to }, is_finished, repaired } =
        with_warnings_printed(migrate(&url, args)).await?;

    if from == to {
        say!("{url}: the schema already has version {to}");
    } else {
        say!("{url}: the schema was updated from version {from} to {to}");
    }
    if repaired.rights {
        say!("The rights of the schema were not complete. They are restored.");
    }
    if repaired.sequences {
        say!("A sequence was behind its table, as after logical replication. It now continues after the last row.");
    }

    if !is_finished {
        say!("Old and new dealers can serve together. When the old ones are gone, run `razz-dealer migrate --finish`.");
    } else if args.finish {
        say!("The upgrade is finished. The rules of this version apply from the next hand on.");
    }
    Ok(CLEAN)
}

async fn migrate(url: &DatabaseUrl, args: &MigrateArgs) -> anyhow::Result<UpgradeOutcome> {
    let (Some(seconds), DatabaseUrl::Postgres(owner)) = (args.wait_for_old_dealers, url) else {
        return upgrade(url, args.finish).await;
    };
    let mut upgraded = upgrade(url, false).await?;
    if !upgraded.is_finished {
        let settings = PostgresSettings::of(&owner.servers, owner.needs_primary);
        wait_for_old_dealers(&settings, seconds).await.with_context(|| format!("database {url}"))?;
        upgraded.is_finished = upgrade(url, true).await?.is_finished;
    }
    Ok(upgraded)
}
