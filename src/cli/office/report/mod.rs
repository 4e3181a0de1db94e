//! `razz-dealer report`: one subcommand for each `ReportService` method.

mod books;
mod players;
mod rake;
mod scope;
mod suspicious;

use std::time::Duration;

use super::service::ServiceArgs;
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{format_error_chain, warn};
use crate::client::FailedCall;
use crate::pb;
use crate::pb::ErrorReason;

/// The subcommands of `report`.
#[derive(Clone, Debug, clap::Subcommand)]
#[command(after_help = "\
Each report covers one currency, except for `books` without a period. Hands are selected by their settlement time, and
voided hands are excluded.

The rest of this text also applies to lists such as `hands` and `transfers`.

A period includes --from and excludes --until. Without these options, it covers all time. A time can be:
* 2027-01-31, today or yesterday: the start of that day. --day selects a whole day, even one of 23 or 25 hours.
* '2027-01-31 18:00', with optional seconds: a local time. It is rejected if a clock change skips or repeats it.
* 2027-01-31T18:00:00+01:00: an exact time in RFC 3339.
* 7d or 2w: that many days or weeks ago, at the current time of day. The period then begins with a partial day.
* 12h, 30min or now: exactly that long ago.

The time zone comes from --time-zone, or else from TZ, /etc/localtime or /etc/timezone. If the machine's zone has no
IANA name, the command prints a warning and uses UTC. Text and JSON output state the time zone. For CSV without
--time-zone, the zone is printed to standard error if that is a terminal.

Totals cover the whole period even with --limit, and a note on standard error reports any omitted rows. Tables are shown
by name, followed by the ID if another table in the list has the same name. An unknown player gives an empty result and
a hint. A currency that the room has never used is refused, and so is a missing --currency if the room has several cash
currencies but not the default one. If the service is busy or the connection fails, a call is retried 3 times.

Exit codes:
* 0: the output is complete, even if it is empty, lists suspects, or was cut short by --limit or by `head`.
* 1: the books do not balance, or `rebuild` found a fork. Run `razz-dealer reconcile`.
* 2: wrong usage, the service rejected the call or is too old to support it, or a record cannot be read. In that last
  case everything else is printed, and standard error says what is missing.
* 3: the service is unavailable, the disk is full, or the report has not counted all records yet. Discard any output,
  and try again later.")]
pub(in crate::cli) enum Report {
    /// Show the rake by day, table or player.
    Rake(rake::RakeArgs),
    /// Show each player's buy-ins, cash-outs and result, for a period or a table.
    #[command(after_help = "\
A player's result is computed from their hands, net of rake. It differs from cash-outs minus buy-ins if the player was
seated at the start or the end of the period.")]
    Results(players::ResultsArgs),
    /// List a player's sessions, with their buy-in, result, hands and rake.
    #[command(after_help = "A session that overlaps the period is included in full. Its result is net of rake.")]
    Sessions(players::SessionsArgs),
    /// List the hands that two players shared, and the chips that moved between them.
    #[command(after_help = "\
Without --limit, text output lists the newest 50 hands, and CSV and JSON list all hands. The totals always cover the
whole period.")]
    Pair(players::PairArgs),
    /// List pairs of players who may be chip dumping or soft playing. A listing is a lead to investigate, not proof.
    #[command(after_help = "The service reads every hand in the period, which can be slow. --limit applies to pairs.")]
    Suspicious(scope::ScopeArgs),
    /// List players who lost their buy-ins quickly and steadily to at most three others. A listing is a lead to
    /// investigate, not proof.
    #[command(after_help = "\
A reported loss may have begun up to 24 hours before the period.
The report does not detect losses over 12 hands or fewer, or losses that look like normal play.")]
    QuickLosses(scope::ScopeArgs),
    /// Show the chips in wallets, at seats, in rake, with the house and in the prize pool, now or for a period.
    #[command(after_help = "\
Without a period or --by, this compares deposits minus withdrawals with the stored balances, and exits with 1 if they
differ. Without --currency, it checks every currency. Text lists the cash currencies, and any other that differs. CSV
and JSON have the figures of the same currency as other reports, or a row for each currency if those need --currency.

With a period or --by, it sums the transfers and hands of one currency, which always balance. The columns after Closing
are its parts.

Figures are provisional until 5 minutes after their period ends, while the report is incomplete, and while a standby
database is behind.")]
    Books(books::BooksArgs),
    /// Show a player's opening chips, payments, result and closing chips.
    Statement(books::StatementArgs),
    /// List every player's chips at a past time. With the prize pool, they are what the books owe the players.
    Balances(books::BalancesArgs),
    /// Discard the stored reports, so that the service rebuilds them from the signed log.
    #[command(after_help = "\
Requires the role operator. Records and balances are not changed, and play continues.

The service first verifies every leaf of the signed log, so --timeout defaults to one hour. If the log has forked, the
existing reports are kept and the exit code is 1.")]
    Rebuild(ServiceArgs),
}

/// Runs the selected report and returns the exit code.
pub(in crate::cli) async fn run(report: &Report) -> anyhow::Result<u8> {
    match report {
        Report::Rake(args) => rake::report_rake(args).await,
        Report::Results(args) => players::report_results(args).await,
        Report::Sessions(args) => players::report_sessions(args).await,
        Report::Pair(args) => players::report_pair(args).await,
        Report::Suspicious(args) => suspicious::print_pairs(args).await,
        Report::QuickLosses(args) => suspicious::print_quick_losses(args).await,
        Report::Books(args) => books::report_books(args).await,
        Report::Statement(args) => books::report_statement(args).await,
        Report::Balances(args) => books::report_balances(args).await,
        Report::Rebuild(service) => rebuild(service).await,
    }
}

async fn rebuild(service: &ServiceArgs) -> anyhow::Result<u8> {
    let service = service.connect_with_timeout(Duration::from_hours(1)).await?;
    match service.call(pb::RebuildReportsRequest {}).await {
        Ok(_) => {
            say!("The service now builds the reports again. Until it is done, they warn that they are incomplete.");
            Ok(CLEAN)
        }
        Err(error)
            if error.downcast_ref::<FailedCall>().is_some_and(|failed| failed.reason == ErrorReason::LogForked) =>
        {
            warn(&format!("the reports are kept, because they cannot be rebuilt: {}", format_error_chain(&error)));
            warn("run `razz-dealer reconcile`. Then restore the log, or start a new one with `razz-dealer tlog start`");
            Ok(FINDING)
        }
        Err(error) => Err(error),
    }
}
