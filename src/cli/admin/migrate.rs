//! `razz-dealer migrate`: updates the schema of a Postgres database.

use crate::cli::args::database::bring_up_to_date;
use crate::cli::exit::CLEAN;
use crate::config::DatabaseUrl;
use crate::store::postgres::Migrated;

/// Options of `migrate`.
#[derive(Clone, Debug, clap::Args)]
pub struct MigrateArgs {
    /// The Postgres database, with the role that owns its schema: `postgres://OWNER@HOST:PORT/NAME`.
    #[arg(long, env = "RAZZ_OWNER_DATABASE", value_name = "URL", hide_env_values = true)]
    pub database: String,
}

pub(in crate::cli) async fn run(args: &MigrateArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let Migrated { from, to } = bring_up_to_date(&url).await?;
    if from == to {
        say!("{url}: the schema already has version {to}");
    } else {
        say!("{url}: the schema was updated from version {from} to {to}");
    }
    Ok(CLEAN)
}
