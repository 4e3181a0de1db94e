//! The commands that add a staff record.

use uuid::Uuid;

use super::names::TableNames;
use super::service::{Service, ServiceArgs};
use crate::cli::args::parse_player;
use crate::cli::exit::CLEAN;
use crate::engine::PlayerId;
use crate::pb;
use crate::text::for_terminal;
use crate::world::World;

fn help(effect: &str, roles: &str) -> String {
    format!(
        "{effect}\n\nThis needs the role {roles}. `razz-dealer staff-records` lists who did it, and why.\n\n\
         Exit codes: 0 it is done, 2 wrong usage or the service refuses it, 3 the service is unavailable. After 3 it\n\
         may have been done. To run it again does no harm."
    )
}

const SUSPEND: &str = "\
It covers all currencies. At a cash table, the player finishes the hand and leaves. In a tournament they sit out, and
pay the antes. A second suspension replaces the first.";
const REINSTATE: &str = "No seat changes. In a tournament, the player must sit in again.";
const PAUSE: &str = "It covers all tables with the currency and the start time of this one. Open hands play on.";
const RESUME: &str = "The level or break goes on with the time that it had left.";
const REVOKE: &str = "\
Their open calls and streams end. Tokens that are issued afterwards work, so disable the account at your identity
provider too. Certificates, and tokens without `iat`, are refused until `tokens restore`.

The service has no list of names, so it accepts a misspelt one.";
const RESTORE: &str = "Revoked tokens with `iat`, such as those of `tokens issue`, stay revoked. Issue a new one.";

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct StopArgs {
    /// Why, in up to 200 characters. Only staff can read it.
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    service: ServiceArgs,
}

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct UndoArgs {
    /// Why, in up to 200 characters. Only staff can read it.
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    reason: String,
    #[command(flatten)]
    service: ServiceArgs,
}

#[derive(Clone, Debug, clap::Subcommand)]
pub(in crate::cli) enum Change {
    /// Stop a player from playing.
    #[command(after_help = help(SUSPEND, "operator or platform"))]
    Suspend {
        /// The player.
        #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
        player: PlayerId,
        /// Refuse their withdrawals too.
        #[arg(long)]
        block_withdrawals: bool,
        #[command(flatten)]
        args: StopArgs,
    },
    /// End the suspension of a player.
    #[command(after_help = help(REINSTATE, "operator or platform"))]
    Reinstate {
        /// The player.
        #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
        player: PlayerId,
        #[command(flatten)]
        args: UndoArgs,
    },
    /// Stop the clock and the deals of a tournament.
    #[command(after_help = help(PAUSE, "table-manager or platform"))]
    Pause {
        /// The id or name of any of its tables.
        table: String,
        #[command(flatten)]
        args: StopArgs,
    },
    /// End the pause of a tournament.
    #[command(after_help = help(RESUME, "table-manager or platform"))]
    Resume {
        /// The id or name of any of its tables.
        table: String,
        #[command(flatten)]
        args: UndoArgs,
    },
}

#[derive(Clone, Debug, clap::Subcommand)]
pub(in crate::cli) enum TokenChange {
    /// Make a running service refuse all present tokens and certificates of a name.
    #[command(after_help = help(REVOKE, "operator"))]
    Revoke {
        /// The name of the caller. For a player, it is their id.
        name: String,
        #[command(flatten)]
        args: StopArgs,
    },
    /// Make it accept the certificates of a name again, and its tokens without `iat`.
    #[command(after_help = help(RESTORE, "operator"))]
    Restore {
        /// The name of the caller. For a player, it is their id.
        name: String,
        #[command(flatten)]
        args: UndoArgs,
    },
}

pub(in crate::cli) async fn change(change: Change) -> anyhow::Result<u8> {
    let request_id = request_id()?;
    Ok(match change {
        Change::Suspend { player, block_withdrawals, args: StopArgs { reason, service } } => {
            let request =
                pb::SuspendPlayerRequest { player_id: player.to_string(), reason, block_withdrawals, request_id };
            let record = service.connect().await?.call(request).await?.record;
            let can =
                if block_withdrawals { "cannot withdraw" } else { "can still withdraw; this lifts any earlier block" };
            done(record, &format!("{player} is suspended, and {can}"))
        }
        Change::Reinstate { player, args: UndoArgs { reason, service } } => {
            let request = pb::ReinstatePlayerRequest { player_id: player.to_string(), reason, request_id };
            done(service.connect().await?.call(request).await?.record, &format!("{player} may play and withdraw"))
        }
        Change::Pause { table, args: StopArgs { reason, service } } => {
            let service = service.connect().await?;
            let table_id = table_id(&service, &table).await?;
            let answer = service.call(pb::PauseTournamentRequest { table_id, reason, request_id }).await?;
            done(answer.record, &format!("the tournament of table {table} is paused"))
        }
        Change::Resume { table, args: UndoArgs { reason, service } } => {
            let service = service.connect().await?;
            let table_id = table_id(&service, &table).await?;
            let answer = service.call(pb::ResumeTournamentRequest { table_id, reason, request_id }).await?;
            done(answer.record, &format!("the tournament of table {table} goes on"))
        }
    })
}

pub(in crate::cli) async fn change_tokens(change: TokenChange) -> anyhow::Result<u8> {
    let request_id = request_id()?;
    Ok(match change {
        TokenChange::Revoke { name, args: StopArgs { reason, service } } => {
            let outcome =
                format!("any tokens and certificates of exactly the name \"{name}\" are revoked; new tokens work");
            let request = pb::RevokeTokensRequest { name, reason, request_id };
            done(service.connect().await?.call(request).await?.record, &outcome)
        }
        TokenChange::Restore { name, args: UndoArgs { reason, service } } => {
            let outcome =
                format!("\"{name}\" may use certificates and tokens without `iat`; other revoked tokens stay revoked");
            let request = pb::RestoreTokensRequest { name, reason, request_id };
            done(service.connect().await?.call(request).await?.record, &outcome)
        }
    })
}

fn request_id() -> anyhow::Result<String> {
    let random: [u8; 32] = World::system().random()?;
    Ok(hex::encode(random))
}

async fn table_id(service: &Service, id_or_name: &str) -> anyhow::Result<String> {
    match Uuid::try_parse(id_or_name) {
        Ok(id) => Ok(id.to_string()),
        Err(_) => TableNames::all(service, None).await?.find(id_or_name),
    }
}

fn done(record: Option<pb::StaffRecord>, outcome: &str) -> u8 {
    say!("staff record {}: {}", record.unwrap_or_default().number, for_terminal(outcome));
    CLEAN
}
