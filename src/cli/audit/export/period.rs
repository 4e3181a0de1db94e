//! Resolves the time range of an export. Unlike the list commands, `export` defaults to UTC, because existing scripts
//! rely on that.

use anyhow::Context;
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, value_parser};
use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::ExportArgs;
use crate::cli::args::times::{Day, Period, Time, now_in};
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
        let is_relative = |time| matches!(time, Some(Time::StartOf(Day::Today | Day::Yesterday)));
        if zone.is_none() && (day.is_some() || is_relative(from) || is_relative(until)) {
            advise("times and days are in UTC: --time-zone selects another zone");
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
