//! `razz-dealer export`: writes the hands of a database to files that other programs read.

use std::path::PathBuf;

use anyhow::{Context, ensure};
use jiff::tz::{Offset, TimeZone};

use super::output::{HandFolder, Output};
use super::source::{HandSource, SourceArgs};
use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::args::database::Mode;
use crate::cli::args::times::{Period, Time, now_in};
use crate::cli::args::{parse_currency, parse_player, parse_table, times};
use crate::cli::exit::{CLEAN, UNUSABLE};
use crate::cli::output::{format_error_chain, warn};
use crate::client::FailedCall;
use crate::engine::{Currency, Micros, PlayerId};
use crate::ledger::TableId;
use crate::os::files::PRIVATE_MODE;
use crate::pb;
use crate::pb::ExportFormat;
use crate::text::escape_for_terminal;

/// Options of `export`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Formats:
  phh         Poker Hand History, which PokerKit and `razz-dealer replay` read.
  pokerstars  PokerStars hand history text, which trackers such as fpdb-3 read. One chip is written as one cent.
  json        One JSON object per line for each hand, like the response of HistoryService/GetHandHistory.
  csv         A line for each player of each hand: what they paid in, won, and paid as rake.

fpdb-3 imports only the limits that it knows, with these small bets in chips: 2, 4, 5, 10, 20, 25, 50, 100, 200,
300, 400, 500, 800, 1000, 1500, 2000, 2500, 3000, 4000, 5000, 7500, 10000, 20000, 25000, 30000, 40000, 50000, 100000,
200000, 500000, 1000000 and 2000000.

Hands are exported in the order in which they ended. Open hands are left out. The phh and pokerstars formats also leave
out voided hands, whose number is reported on standard error.

An export covers one currency: the one given with --currency, the currency of --table, or else the same one as a report.
With --all-currencies it covers all of them, and CSV gets a final `currency` column. The other formats state the
currency in each hand, unless it is the default.

Cards that the viewer may not see are written as `??`. The database's deck keys are needed only for --as-player and for
tables with `open_decks`.

The time options accept the same formats as those of `hands` (see `razz-dealer report --help`). On a machine that is not
on UTC, --day and any date or time without an offset require --time-zone.

The output can also be a pipe or a device. A file is written as .razz-dealer-*.part in the same folder, and renamed when
it is complete, so an interrupted export leaves no file. Only a crash or SIGKILL leaves a partial file, which you can
delete. A hand that is damaged, or whose deck key is missing, is skipped. Standard error names up to 80 such hands,
and gives their number and the first cause.

Exit codes: 0 all hands were written, 2 wrong usage, no such table or currency, the file exists, or a hand cannot be
read, 3 the service or the database is unavailable, or the disk is full, 130 SIGINT, 143 SIGTERM.")]
pub struct ExportArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// The output format.
    #[arg(long)]
    pub format: Format,
    /// The file to write, or `-` for standard output. For PHH, this can also be an existing folder,
    /// which gets one `.phh` file for each hand. Use the extension `.phhs` for a PHH file with several hands. Existing
    /// files are not overwritten. Only their owner can read the new files.
    #[arg(long, value_name = "PATH")]
    pub out: PathBuf,
    /// Export only hands that this player was dealt into.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    pub player: Option<PlayerId>,
    /// Export only hands of this table.
    #[arg(long, value_name = "TABLE_ID", value_parser = parse_table)]
    pub table: Option<TableId>,
    /// Export only hands that began at or after this time: 2027-01-31, "2027-01-31 18:00", yesterday, 7d, or RFC 3339.
    #[arg(long, value_name = "TIME", value_parser = parse_bound)]
    from: Option<Bound>,
    /// Export only hands that began before this time.
    #[arg(long, value_name = "TIME", value_parser = parse_bound)]
    until: Option<Bound>,
    /// Export only hands in this currency. Defaults to the currency of --table, or else to the default one if the
    /// room uses that, or else to the room's only cash currency.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency)]
    pub currency: Option<Currency>,
    /// Export hands in all currencies.
    #[arg(long, conflicts_with = "currency")]
    pub all_currencies: bool,
    /// Include the cards that this player may see. By default, the export shows only public cards.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    pub as_player: Option<PlayerId>,
    /// Export only hands that began on this day, e.g. yesterday.
    #[arg(long, value_name = "DAY", conflicts_with_all = ["from", "until"])]
    day: Option<Time>,
    /// The time zone of --from, --until and --day. Exported times are unchanged.
    #[arg(long, value_name = "ZONE", value_parser = times::parse)]
    time_zone: Option<TimeZone>,
}

impl ExportArgs {
    /// Whether each hand is written to a separate file in a folder.
    fn is_folder(&self) -> bool {
        self.format == Format::Phh && self.out.is_dir()
    }

    fn open_output(&self) -> anyhow::Result<Output> {
        // Every export is personal data, and a player's token adds her hidden cards even without `--as-player`.
        if self.is_folder() {
            return Ok(Output::Folder(HandFolder::new(&self.out)));
        }
        let is_single = self.out.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("phh"));
        let is_stream = self.out.metadata().is_ok_and(|found| !found.is_file());
        anyhow::ensure!(
            !is_single || is_stream,
            "{}: a .phh file holds only one hand; export to a .phhs file or an existing folder instead",
            self.out.display()
        );
        Output::open(&self.out, PRIVATE_MODE)
    }
}

/// The formats of `--format`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
#[expect(missing_docs, reason = "the help text of the command explains them")]
pub enum Format {
    Phh,
    Pokerstars,
    Json,
    Csv,
}

impl From<Format> for ExportFormat {
    fn from(format: Format) -> ExportFormat {
        match format {
            Format::Phh => ExportFormat::Phh,
            Format::Pokerstars => ExportFormat::Pokerstars,
            Format::Json => ExportFormat::JsonLines,
            Format::Csv => ExportFormat::Csv,
        }
    }
}

/// Exports the hands, and returns the exit code.
///
/// # Errors
/// Fails if the database cannot be opened or read, or if a file cannot be written.
pub async fn run(args: ExportArgs) -> anyhow::Result<u8> {
    let request = build_request(&args)?;
    let source = args.source.open(Mode::Read).await?;
    let outcome = Box::pin(export(&args, &source, request)).await;
    source.close().await;
    outcome
}

async fn export(args: &ExportArgs, source: &HandSource, mut request: pb::ExportHandsRequest) -> anyhow::Result<u8> {
    let currency = if args.all_currencies || args.table.is_some() && args.currency.is_none() {
        SelectedCurrency::unchecked(String::new())
    } else {
        source.select_currency(args.currency.as_ref()).await?
    };
    currency.name.clone_into(&mut request.filter.get_or_insert_default().currency);

    let mut output = args.open_output()?;
    let mut counts = Counts::default();
    let mut histories = source.client.histories.clone();
    let mut parts = histories.export_hands(request).await.map_err(|status| source.explain(status))?.into_inner();

    let failure = loop {
        let part = match parts.message().await {
            Ok(Some(part)) => part,
            Ok(None) => break None,
            Err(status) => break Some(status),
        };
        let is_pipe_open = output.append(&part.text)?;
        if !is_pipe_open {
            return Ok(CLEAN);
        }
        counts.written += usize::try_from(part.hand_count).unwrap_or_default();
        counts.voided += usize::try_from(part.omitted_voided_count).unwrap_or_default();
    };

    if let Some(status) = failure {
        // If the error lists the IDs of damaged hands, the service has sent all other hands. Any other error fails the
        // export.
        let facts = FailedCall::from(status.clone()).facts;
        let Some(ids) = facts.get("hand_ids") else { return Err(source.explain(status)) };
        for id in ids.split(',') {
            warn(&format!("hand {id} is left out"));
        }
        // The error lists only the first IDs.
        counts.damaged = facts.get("count").and_then(|count| count.parse().ok()).unwrap_or(1);
        if counts.damaged > ids.split(',').count() {
            warn(&format!("{} hands in all are left out", counts.damaged));
        }
        warn(&format_error_chain(&source.explain(status)));
    }

    if counts == Counts::default() {
        source.refuse_unknown_table(args.table).await?;
    }
    source.warn_of_unknown_players([args.player.as_ref(), args.as_player.as_ref()]).await;
    currency.warn_of_others(counts == Counts::default());
    finish_export(output, counts, args, &currency.name)
}

fn build_request(args: &ExportArgs) -> anyhow::Result<pb::ExportHandsRequest> {
    let text = |id: Option<&dyn ToString>| id.map_or_default(ToString::to_string);
    let [start_time, end_time] = args.period()?.map(|time| time.map(pb::timestamp));

    let filter = pb::HandFilter {
        player_id: text(args.player.as_ref().map(|id| id as &dyn ToString)),
        table_id: text(args.table.as_ref().map(|id| id as &dyn ToString)),
        start_time,
        end_time,
        currency: String::new(),
        all_currencies: args.all_currencies,
    };
    Ok(pb::ExportHandsRequest {
        format: ExportFormat::from(args.format).into(),
        filter: Some(filter),
        as_player: text(args.as_player.as_ref().map(|id| id as &dyn ToString)),
        resume_token: String::new(),
    })
}

/// How many hands were exported, and how many were left out because they were voided or could not be read.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Counts {
    written: usize,
    voided: usize,
    damaged: usize,
}

impl Counts {
    const fn exit_code(self) -> u8 {
        if self.damaged == 0 { CLEAN } else { UNUSABLE }
    }
}

fn finish_export(output: Output, counts: Counts, args: &ExportArgs, currency: &str) -> anyhow::Result<u8> {
    let Counts { written, voided, damaged } = counts;
    if voided > 0 {
        let hands = if voided == 1 { "hand is" } else { "hands are" };
        warn(&format!("{voided} voided {hands} left out: only the formats json and csv include voided hands"));
    }

    // Fail if every hand was unreadable, perhaps for lack of a key. Writing an empty file would block the next attempt,
    // because existing files are never overwritten.
    anyhow::ensure!(written > 0 || damaged == 0, "no hand was exported");
    if !matches!(output, Output::Stream(_)) {
        output.publish()?;
        let path = args.out.to_string_lossy();
        let currency = match currency {
            "" => String::new(),
            name => format!(" of the currency {name}"),
        };
        say!("{written} {}{currency} in {}", if written == 1 { "hand" } else { "hands" }, escape_for_terminal(&path));
    }
    Ok(counts.exit_code())
}

// Resolves the time range of an export. Its times are in UTC, while the list commands use the machine's zone. So
// where the two differ, the user must name the zone.

/// The value of `--from` or `--until`.
#[derive(Clone, Copy, Debug)]
enum Bound {
    Typed(Time),
    /// A time that only protobuf's parser accepts, such as the end of the year 9999.
    Distant(Micros),
}

impl ExportArgs {
    /// Returns the start and the end of the period, with `--day` and `--time-zone` applied.
    fn period(&self) -> anyhow::Result<[Option<Micros>; 2]> {
        if self.time_zone.is_none() {
            check_default_zone(self.day, [self.from, self.until])?;
        }

        let now = now_in(self.time_zone.clone().unwrap_or(TimeZone::UTC))?;
        if let Some(day) = self.day {
            let Period { from, until, .. } = Period::day_containing(day, &now)?;
            return Ok([from, until].map(|time| time.map(|time| Micros(time.as_microsecond()))));
        }
        let resolve = |bound| match bound {
            Bound::Typed(time) => time.resolve(&now).map(|time| Micros(time.as_microsecond())),
            Bound::Distant(time) => Ok(time),
        };
        let from = self.from.map(resolve).transpose().context("--from")?;
        let until = self.until.map(resolve).transpose().context("--until")?;
        ensure!(
            from.zip(until).is_none_or(|(from, until)| from < until),
            "the period is empty: --from must be before --until. For one whole day, use --day"
        );
        Ok([from, until])
    }
}

/// Rejects a day or a time that the list commands would read as another period.
fn check_default_zone(day: Option<Time>, [from, until]: [Option<Bound>; 2]) -> anyhow::Result<()> {
    let lacks_zone = |time| matches!(time, Some(Bound::Typed(Time::StartOf(_) | Time::Local(_))));
    let options = [("--day", day.is_some()), ("--from", lacks_zone(from)), ("--until", lacks_zone(until))];
    let Some((option, _)) = options.into_iter().find(|(_, needs_zone)| *needs_zone) else { return Ok(()) };

    let now = now_in(times::system_zone())?;
    let (local, at) = (now.time_zone(), now.timestamp());
    // A zone such as London's does not count as UTC in winter either, or a nightly job would first fail in spring.
    let is_utc = local.to_offset(at) == Offset::UTC && local.following(at).next().is_none();
    let name = times::name(local);
    ensure!(
        is_utc,
        "{option} is ambiguous, because this machine is not on UTC: add --time-zone {name} for the period that `hands` \
         and `report` use, or --time-zone UTC"
    );
    Ok(())
}

fn parse_bound(text: &str) -> Result<Bound, String> {
    let typed = text.parse().and_then(|time: Time| {
        now_in(TimeZone::UTC).and_then(|now| time.resolve(&now)).map_err(|error| error.to_string())?;
        Ok(Bound::Typed(time))
    });
    typed.or_else(|why| text.parse().ok().and_then(pb::read_timestamp).map(Bound::Distant).ok_or(why))
}
