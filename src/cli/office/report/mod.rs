//! `razz-dealer report`: one subcommand for each `ReportService` method.

mod house;
mod players;
mod quick_losses;
mod results;
mod scope;
mod suspicious;

use std::time::Duration;

use super::service::ServiceArgs;
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{in_words, warn};
use crate::client::Failed;
use crate::pb;

/// The commands of `report`.
#[derive(Clone, Debug, clap::Subcommand)]
#[command(after_help = "\
A report has one currency. A hand counts at the time when it was settled, and voided hands do not count.

The rest of this text also applies to lists such as `hands` and `transfers`.

A period includes --from and excludes --until. Without them, it covers all time. A time can be:
* 2027-01-31, today or yesterday: the start of that day. --day selects a whole day, even one of 23 or 25 hours.
* '2027-01-31 18:00', with optional seconds: a local time. It is refused if a clock change skips or repeats it.
* 2027-01-31T18:00:00+01:00: an exact time in RFC 3339.
* 7d or 2w: that many days or weeks ago, at the current time of day. The period then begins with a partial day.
* 12h, 30min or now: exactly that long ago.

The time zone comes from --time-zone, or else from TZ, /etc/localtime or /etc/timezone. If the machine's zone has no
IANA name, the command warns and uses UTC. Text and JSON name the zone. For CSV, standard error names the machine's.

Totals cover the whole period even with --limit, and standard error says if rows are left out. The 5,000 newest tables
are shown by name, followed by the id if the name is ambiguous. Older tables are shown by id. An unknown player or
currency gives an empty result and a hint. If the service is busy or the connection fails, a call is retried 3 times.

Exit codes:
* 0: the output is printed, even if it is empty, lists suspects, or is cut short by a reader such as `head`. This
  includes a report that warns on standard error and has `(incomplete)` in its title.
* 1: the books differ, `rebuild` finds a fork, or a list omits an unreadable row, which standard error names. Run
  `razz-dealer reconcile`.
* 2: wrong usage, or the service refuses the call or is too old for it.
* 3: the service is unavailable, or the disk is full. CSV and JSON are written page by page, so discard the output.")]
pub(in crate::cli) enum Report {
    /// The rake by day, table or player.
    Rake(house::RakeArgs),
    /// Each player's buy-ins, cash-outs and result, in a period or at a table.
    #[command(after_help = "\
A result comes from the hands, and is after the rake. It differs from cash-outs less buy-ins if the player had a seat
at the start or the end of the period.")]
    Results(results::ResultsArgs),
    /// A player's sessions, with buy-in, result, hands and rake.
    #[command(after_help = "A session that overlaps the period counts as a whole. Its result is after the rake.")]
    Sessions(players::SessionsArgs),
    /// The hands that two players shared, and the chips that went between them.
    #[command(
        after_help = "Without --limit, the text lists the newest 50 hands, and CSV and JSON list all. The totals \
                            count the whole period."
    )]
    Pair(players::PairArgs),
    /// Pairs who may be dumping chips or playing softly. A reason to look, never a proof.
    #[command(after_help = "The service reads every hand of the period, which can take a while. --limit counts pairs.")]
    Suspicious(scope::ScopeArgs),
    /// Players who lost their buy-ins quickly and steadily, to at most three others. A reason to look, never a proof.
    #[command(after_help = "\
A loss may begin up to 24 hours before the period.
Losses in 12 hands or fewer, and those that look like normal play, are missed.")]
    QuickLosses(scope::ScopeArgs),
    /// Deposits less withdrawals, against wallets, seats and rake. If they differ, the exit code is 1.
    Books(house::BooksArgs),
    /// Discard the stored reports, so that the service builds them again from the signed log.
    #[command(after_help = "\
This needs the role operator. No record and no chip changes, and play goes on.

The service first checks all leaves of the log, so the default of --timeout is an hour. If the log has forked, the
reports are kept, and the exit code is 1.")]
    Rebuild(ServiceArgs),
}

/// Runs the selected report and returns the exit code.
pub(in crate::cli) async fn run(report: &Report) -> anyhow::Result<u8> {
    match report {
        Report::Rake(args) => house::rake(args).await,
        Report::Results(args) => results::run(args).await,
        Report::Sessions(args) => players::sessions(args).await,
        Report::Pair(args) => players::pair(args).await,
        Report::Suspicious(args) => suspicious::run(args).await,
        Report::QuickLosses(args) => quick_losses::run(args).await,
        Report::Books(args) => house::books(args).await,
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
        Err(error) if error.downcast_ref::<Failed>().is_some_and(|failed| failed.reason == "LOG_FORKED") => {
            warn(&format!("the reports are kept, because they cannot be built again: {}", in_words(&error)));
            warn("run `razz-dealer reconcile`. Then restore the log, or start a new one with `razz-dealer tlog start`");
            Ok(FINDING)
        }
        Err(error) => Err(error),
    }
}
