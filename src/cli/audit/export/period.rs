//! Resolves the time range of an export. Unlike the list commands, `export` defaults to UTC, because existing scripts
//! rely on that.

use anyhow::{Context, ensure};
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, value_parser};
use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};

use super::ExportArgs;
use crate::cli::args::times::{Period, Time, now_in};
use crate::cli::args::zone;
use crate::cli::output::advise;
use crate::engine::Micros;

/// All options of `export`, with times as the user typed them. The public [`ExportArgs`] holds the resolved times.
#[derive(Debug)]
pub(in crate::cli) struct Options {
    args: ExportArgs,
    from: Option<Time>,
    until: Option<Time>,
    day: Option<Time>,
    zone: Option<TimeZone>,
}

impl Options {
    /// Applies `--day` and `--time-zone`.
    pub fn resolve(self) -> anyhow::Result<ExportArgs> {
        let Options { args, from, until, day, zone } = self;
        if zone.is_none() {
            check_default_zone(day, [from, until])?;
        }

        let now = now_in(zone.unwrap_or(TimeZone::UTC))?;
        let resolve = |time: Option<Time>| time.map(|time| time.resolve(&now)).transpose();
        let (from, until) = match day {
            Some(day) => Period::day_containing(day, &now).map(|period| (period.from, period.until))?,
            None => (resolve(from).context("--from")?, resolve(until).context("--until")?),
        };
        Ok(ExportArgs { from: from.map(to_micros).or(args.from), until: until.map(to_micros).or(args.until), ..args })
    }
}

/// Rejects a `--day` that the list commands would read as another period. `--from` and `--until` only get advice,
/// because the manual's monthly export relies on their dates being in UTC on any machine.
fn check_default_zone(day: Option<Time>, bounds: [Option<Time>; 2]) -> anyhow::Result<()> {
    if day.is_some() {
        let now = now_in(zone::system_zone())?;
        let (local, at) = (now.time_zone(), now.timestamp());
        // A zone such as London's does not count as UTC in winter either, or a nightly job would first fail in spring.
        let is_utc = local.to_offset(at) == Offset::UTC && local.following(at).next().is_none();
        let name = zone::name(local);
        ensure!(
            is_utc,
            "--day is ambiguous, because this machine is not on UTC: add --time-zone {name} for the day that `hands` \
             and `report` use, or --time-zone UTC"
        );
    }

    if bounds.iter().any(|time| matches!(time, Some(Time::StartOf(_) | Time::Local(_)))) {
        advise("times and days are in UTC: --time-zone selects another zone");
    }
    Ok(())
}

fn to_micros(time: Timestamp) -> Micros {
    Micros(time.as_microsecond())
}

/// Parses a time, in UTC by default. Falls back to protobuf's parser, which accepts more values, such as the year 9999.
pub(super) fn parse_time(text: &str) -> Result<Micros, String> {
    parse_in_utc(text).map(|(_, time)| time).or_else(|why| {
        let time = text.parse::<prost_types::Timestamp>().ok();
        let time = time.and_then(|time| time.seconds.checked_mul(1_000_000)?.checked_add((time.nanos / 1000).into()));
        time.map(Micros).ok_or(why)
    })
}

fn parse_in_utc(text: &str) -> Result<(Time, Micros), String> {
    let time: Time = text.parse()?;
    let resolved = now_in(TimeZone::UTC).and_then(|now| time.resolve(&now)).map_err(|error| error.to_string())?;
    Ok((time, to_micros(resolved)))
}

impl Args for Options {
    fn augment_args(command: Command) -> Command {
        let day = Arg::new("day").long("day").value_name("DAY").value_parser(value_parser!(Time));
        let zone = Arg::new("time_zone").long("time-zone").value_name("ZONE").value_parser(zone::parse);
        ExportArgs::augment_args(command)
            .arg(
                day.conflicts_with_all(["from", "until"])
                    .help("Export only hands that began on this day, e.g. yesterday"),
            )
            .arg(zone.help("The time zone of --from, --until and --day. Defaults to UTC. Exported times are unchanged"))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Options::augment_args(command)
    }
}

impl FromArgMatches for Options {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Options, clap::Error> {
        let given_time = |id| Some(parse_in_utc(matches.get_raw(id)?.next()?.to_str()?).ok()?.0);
        Ok(Options {
            args: ExportArgs::from_arg_matches(matches)?,
            from: given_time("from"),
            until: given_time("until"),
            day: matches.get_one("day").copied(),
            zone: matches.get_one("time_zone").cloned(),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Options::from_arg_matches(matches).map(|options| *self = options)
    }
}
