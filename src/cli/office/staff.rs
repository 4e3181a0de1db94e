//! Commands that add a staff record: they seize chips, or begin or end a suspension, a pause, a stop or a revocation.

use clap::builder::NonEmptyStringValueParser;

use super::names::resolve_table_id;
use super::service::{Service, ServiceArgs};
use crate::cli::args::{new_request_id, parse_chips, parse_currency, parse_player};
use crate::cli::exit::{CLEAN, UNAVAILABLE, exit_code};
use crate::cli::output::warn;
use crate::engine::{Currency, PlayerId};
use crate::pb;
use crate::restore::stop::describe_stop;
use crate::store::staff::SHARED_CASE;
use crate::text::escape_for_terminal;

fn build_help(effect: &str, roles: &str) -> String {
    format!(
        "{effect}\n\nRequires the role {roles}. `razz-dealer staff-records` shows who made each change and why.\n\n\
         Exit codes: 0 success, 2 wrong usage or the service rejected the request, 3 the service is unavailable.\n\
         After exit code 3, the change may or may not have been made, and it is safe to retry."
    )
}

const SUSPEND_HELP: &str = "\
A suspension applies to all currencies. At a cash table, the player finishes the current hand and then leaves. In a
tournament, the player sits out and keeps paying antes.

Each suspension belongs to a case, and each run without --case-id opens a new one. The player is suspended while any of
their cases is open, and withdrawals are blocked while any case blocks them. A second suspension with the same --case-id
replaces the first.";
const REINSTATE_HELP: &str = "\
Ends one case, and lists any other open cases that keep the player suspended. The exit code is 0 even if some remain.
Seats are not changed, so a tournament player must sit in again.";
const SEIZE_HELP: &str = "\
The player must be suspended in the given case. The suspension and any block on withdrawals stay in force, and chips at
tables are not affected. The chips leave the room as a withdrawal that is marked as seized. Do not pay it out.

Requires both of the roles operator and cashier. `razz-dealer staff-records` shows who made each seizure and why.

Exit codes: 0 success, 2 wrong usage or the service rejected the request, 3 the service is unavailable.
After exit code 3, the chips may have been seized. If the error names a --request-id, retry only with that.";
const PAUSE_HELP: &str = "\
The pause applies to all tables with the same currency and start time as this table. Hands in progress continue.";
const RESUME_HELP: &str = "The current level or break continues with its remaining time.";
const STOP_PLAY_HELP: &str = "\
Within 3 seconds, no table deals a new hand, cash tables take no more chips, and all tournament clocks stop. Hands in
progress continue, and players can leave and withdraw. The stop lasts until `resume-play`, even if dealers restart.

If no dealer is running, use `razz-dealer recover --stop-play` instead.";
const RESUME_PLAY_HELP: &str = "\
Automatic deals continue, and so does each tournament's clock, unless that tournament is also paused.";
const END_LEASE_HELP: &str = "\
If the lease has lapsed, the clocks run again, and players who cannot reach the room are timed out. A gateway that still
renews the lease begins a new one within a second.

Requires the role operator or platform.

Exit codes: 0 success, 2 wrong usage or the service rejected the request, 3 the service is unavailable.";
const REVOKE_HELP: &str = "\
The caller's open calls and streams are ended. Tokens issued afterwards are accepted, so also disable the account at
your identity provider. Certificates, and tokens without an `iat` claim, are rejected until you run `tokens restore`.

The service has no list of callers, so it cannot detect a misspelt name.";
const RESTORE_HELP: &str = "\
Revoked tokens with an `iat` claim, such as those from `tokens issue`, stay revoked. Issue a new token instead.";

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct RequiredReasonArgs {
    /// The reason, up to 200 characters. Only staff can read it.
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    service: ServiceArgs,
}

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct OptionalReasonArgs {
    /// The reason, up to 200 characters. Only staff can read it.
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    reason: String,
    #[command(flatten)]
    service: ServiceArgs,
}

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct SeizeArgs {
    /// The ID of the player who owns the wallet.
    #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
    player: PlayerId,
    /// The number of chips to take.
    #[arg(value_parser = parse_chips, allow_negative_numbers = true)]
    amount: i64,
    /// The currency of the wallet. If omitted, the default currency is used.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency)]
    currency: Option<Currency>,
    /// The ID of an open case of the player. If omitted, the player must have exactly one open case that was opened
    /// without an ID.
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    case_id: Option<String>,
    /// The idempotency key, which the player can read. Runs with the same key take the chips only once. If omitted,
    /// each run is a new seizure.
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    request_id: Option<String>,
    #[command(flatten)]
    common: RequiredReasonArgs,
}

#[derive(Clone, Debug, clap::Subcommand)]
pub(in crate::cli) enum StaffCommand {
    /// Suspend a player from play.
    #[command(after_help = build_help(SUSPEND_HELP, "operator or platform"))]
    Suspend {
        /// The ID of the player to suspend.
        #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
        player: PlayerId,
        /// Also block the player's withdrawals.
        #[arg(long)]
        block_withdrawals: bool,
        /// Your ID for this case, up to 64 ASCII characters without spaces. If omitted, a new case is opened, and its
        /// ID is printed.
        #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
        case_id: Option<String>,
        /// Allow suspending a player who has no wallet yet. With this option, a misspelt player ID is not detected.
        #[arg(long)]
        allow_no_wallet: bool,
        #[command(flatten)]
        args: RequiredReasonArgs,
    },
    /// End a player's suspension.
    #[command(after_help = build_help(REINSTATE_HELP, "operator or platform"))]
    Reinstate {
        /// The ID of the player to reinstate.
        #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
        player: PlayerId,
        /// The ID of the case to end. If omitted, the case that was opened without an ID ends. The command fails if
        /// several such cases are open.
        #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
        case_id: Option<String>,
        #[command(flatten)]
        args: OptionalReasonArgs,
    },
    /// Take chips from a suspended player's wallet, even if withdrawals are blocked.
    #[command(after_help = SEIZE_HELP)]
    Seize(SeizeArgs),
    /// Pause a tournament: stop its clock and deal no new hands.
    #[command(after_help = build_help(PAUSE_HELP, "table-manager or platform"))]
    Pause {
        /// The ID or name of any table in the tournament.
        table: String,
        #[command(flatten)]
        args: RequiredReasonArgs,
    },
    /// Resume a paused tournament.
    #[command(after_help = build_help(RESUME_HELP, "table-manager or platform"))]
    Resume {
        /// The ID or name of any table in the tournament.
        table: String,
        #[command(flatten)]
        args: OptionalReasonArgs,
    },
    /// Stop play at all tables: deal no new hands, and accept no buy-ins at cash tables.
    #[command(after_help = build_help(STOP_PLAY_HELP, "operator or platform"))]
    StopPlay(RequiredReasonArgs),
    /// Resume play after a stop.
    #[command(after_help = build_help(RESUME_PLAY_HELP, "operator or platform"))]
    ResumePlay(OptionalReasonArgs),
    /// End the platform's lease, so that clocks no longer wait while the platform is down.
    #[command(after_help = END_LEASE_HELP)]
    EndLease(ServiceArgs),
}

#[derive(Clone, Debug, clap::Subcommand)]
pub(in crate::cli) enum RevocationCommand {
    /// Make a running service reject a caller's existing tokens and certificates.
    #[command(after_help = build_help(REVOKE_HELP, "operator"))]
    Revoke {
        /// The caller's name. For a player, use the player ID.
        name: String,
        #[command(flatten)]
        args: RequiredReasonArgs,
    },
    /// Make a running service accept a revoked caller's certificates again, as well as their tokens without `iat`.
    #[command(after_help = build_help(RESTORE_HELP, "operator"))]
    Restore {
        /// The caller's name. For a player, use the player ID.
        name: String,
        #[command(flatten)]
        args: OptionalReasonArgs,
    },
}

pub(in crate::cli) async fn run(change: StaffCommand) -> anyhow::Result<u8> {
    let request_id = new_request_id()?;
    Ok(match change {
        StaffCommand::Suspend {
            player,
            block_withdrawals,
            case_id,
            allow_no_wallet,
            args: RequiredReasonArgs { reason, service },
        } => {
            let player_id = player.to_string();
            let case_id = case_id.unwrap_or_default();
            let request =
                pb::SuspendPlayerRequest { player_id, reason, block_withdrawals, request_id, case_id, allow_no_wallet };
            suspend(&service.connect().await?, request).await?
        }
        StaffCommand::Reinstate { player, case_id, args: OptionalReasonArgs { reason, service } } => {
            let player_id = player.to_string();
            let case_id = case_id.unwrap_or_default();
            let request = pb::ReinstatePlayerRequest { player_id, reason, request_id, case_id };
            reinstate(&service.connect().await?, request).await?
        }
        StaffCommand::Seize(args) => seize(args, request_id).await?,
        StaffCommand::Pause { table, args: RequiredReasonArgs { reason, service } } => {
            let service = service.connect().await?;
            let table_id = resolve_table_id(&service, &table, None).await?;
            let response = service.call(pb::PauseTournamentRequest { table_id, reason, request_id }).await?;
            print_outcome(response.record, &format!("the tournament of table {table} is paused"))
        }
        StaffCommand::Resume { table, args: OptionalReasonArgs { reason, service } } => {
            let service = service.connect().await?;
            let table_id = resolve_table_id(&service, &table, None).await?;
            let response = service.call(pb::ResumeTournamentRequest { table_id, reason, request_id }).await?;
            let is_stopped = response.table.is_some_and(|table| table.play_stopped);
            let when = if is_stopped { " after `razz-dealer resume-play`, because play is stopped" } else { "" };
            print_outcome(response.record, &format!("the tournament of table {table} goes on{when}"))
        }
        StaffCommand::StopPlay(RequiredReasonArgs { reason, service }) => {
            let response = service.connect().await?.call(pb::StopPlayRequest { reason, request_id }).await?;
            print_outcome(response.record, describe_stop(response.play_stopped))
        }
        StaffCommand::ResumePlay(OptionalReasonArgs { reason, service }) => {
            let response = service.connect().await?.call(pb::ResumePlayRequest { reason, request_id }).await?;
            let outcome = if response.play_stopped { "play was resumed, but is stopped again" } else { "play goes on" };
            print_outcome(response.record, outcome)
        }
        StaffCommand::EndLease(service) => {
            service.connect().await?.call(pb::EndLeaseRequest {}).await?;
            say!("there is no lease now, so clocks run whether or not the platform is up");
            CLEAN
        }
    })
}

pub(in crate::cli) async fn run_revocation(change: RevocationCommand) -> anyhow::Result<u8> {
    let request_id = new_request_id()?;
    Ok(match change {
        RevocationCommand::Revoke { name, args: RequiredReasonArgs { reason, service } } => {
            let outcome =
                format!("any tokens and certificates of exactly the name \"{name}\" are revoked; new tokens work");
            let request = pb::RevokeTokensRequest { name, reason, request_id };
            print_outcome(service.connect().await?.call(request).await?.record, &outcome)
        }
        RevocationCommand::Restore { name, args: OptionalReasonArgs { reason, service } } => {
            let outcome =
                format!("\"{name}\" may use certificates and tokens without `iat`; other revoked tokens stay revoked");
            let request = pb::RestoreTokensRequest { name, reason, request_id };
            print_outcome(service.connect().await?.call(request).await?.record, &outcome)
        }
    })
}

async fn suspend(service: &Service, request: pb::SuspendPlayerRequest) -> anyhow::Result<u8> {
    let response = service.call(request.clone()).await?;
    let player = request.player_id;
    let record = response.record.unwrap_or_default();

    let withdrawals = if record.block_withdrawals {
        "cannot withdraw"
    } else {
        match was_blocked_before(service, &player, record.number).await {
            Ok(true) => "can withdraw again: this lifts the earlier block. To keep it, repeat with --block-withdrawals",
            Ok(false) => "can still withdraw",
            // The suspension is recorded, so the command has succeeded.
            Err(_) => "can withdraw",
        }
    };
    let code = print_outcome(Some(record), &format!("{player} is suspended, and {withdrawals}"));
    if response.open_cases.iter().any(|case| !case.case_id.is_empty()) {
        print_cases(&response.open_cases);
    }
    Ok(code)
}

/// Whether the player's withdrawals were blocked just before the staff record with this number.
async fn was_blocked_before(service: &Service, player: &str, number: i64) -> anyhow::Result<bool> {
    use pb::StaffRecordKind::{PlayerReinstated, PlayerSuspended};
    let is_earlier_change = |record: &pb::StaffRecord| {
        record.number < number && matches!(record.kind(), PlayerSuspended | PlayerReinstated)
    };

    // Records are listed newest first, and each has the combined effect of all cases.
    let request = pb::ListStaffRecordsRequest { subject: player.to_owned(), ..Default::default() };
    let (_, mut pages) = service.list(request, usize::MAX).await?;
    while let Some(records) = pages.next().await? {
        if let Some(previous) = records.into_iter().find(is_earlier_change) {
            return Ok(previous.block_withdrawals);
        }
    }
    Ok(false)
}

async fn reinstate(service: &Service, request: pb::ReinstatePlayerRequest) -> anyhow::Result<u8> {
    let player = request.player_id.clone();
    let has_no_id = request.case_id.is_empty();
    let pb::ReinstatePlayerResponse { record, open_cases } = service.call(request).await?;

    let state = match open_cases.iter().map(|case| case.block_withdrawals).max() {
        None => "may play and withdraw",
        Some(false) => "is still suspended, and can withdraw",
        Some(true) => "is still suspended, and cannot withdraw",
    };
    let code = print_outcome(record, &format!("{player} {state}"));
    print_cases(&open_cases);
    if has_no_id && !open_cases.is_empty() {
        warn("to end one of these cases, add its --case-id");
    }
    Ok(code)
}

async fn seize(args: SeizeArgs, default_request_id: String) -> anyhow::Result<u8> {
    let SeizeArgs { player, amount, currency, case_id, request_id, common } = args;
    let currency = currency.unwrap_or_default();
    let request_id = request_id.unwrap_or(default_request_id);
    let retry_advice = format!("the chips may have been seized, so retry only with --request-id {request_id:?}");
    let request = pb::SeizeChipsRequest {
        player_id: player.to_string(),
        amount,
        currency: currency.to_string(),
        case_id: case_id.unwrap_or_default(),
        reason: common.reason,
        request_id,
    };

    let response = match common.service.connect().await?.call(request).await {
        Err(error) if exit_code(&error) == UNAVAILABLE => return Err(error.context(retry_advice)),
        response => response?,
    };

    let chips = if currency.is_default() { amount.to_string() } else { format!("{amount} {currency}") };
    let balance = response.wallet.unwrap_or_default().balance;
    Ok(print_outcome(response.record, &format!("seized {chips} from {player}, whose wallet now holds {balance}")))
}

fn print_cases(open: &[pb::OpenCase]) {
    for case in open {
        let id = if case.case_id.is_empty() { format!("{SHARED_CASE:?}") } else { case.case_id.clone() };
        let block = if case.block_withdrawals { ", blocks withdrawals" } else { "" };
        say!("  open case {}{block}: {}", escape_for_terminal(&id), escape_for_terminal(&case.reason));
    }
}

fn print_outcome(record: Option<pb::StaffRecord>, outcome: &str) -> u8 {
    say!("staff record {}: {}", record.unwrap_or_default().number, escape_for_terminal(outcome));
    CLEAN
}
