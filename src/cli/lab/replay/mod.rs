//! `razz-dealer replay`: plays recorded hands in the engine or through the real service, and compares the results.

mod report;

use std::fs::File;
use std::path::{Path, PathBuf};

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches};

use self::report::{HandOutcome, Report};
use crate::engine::Preset;
use crate::history::phh::play::FallbackRules;
use crate::history::phh::{HandReader, ParsedEntry, Problem};
use crate::lab::playback::{ReplayError, Service, replay_parsed_hand};

/// Options of `replay`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Reads PHH 0.0.3 (Poker Hand History, variant FR), but not the text formats of poker sites. Each hand is dealt and played
as recorded, and the outcome is compared with the file's finishing_stacks and winnings.

Prints one line for each hand, with any text from the file escaped:
* ok: the hand ends as recorded. Anything that could not be compared is noted in parentheses.
* unfinished: the actions end before the hand does. finishing_stacks are compared with the stacks at that point.
* skipped: the hand is from another game. A file without any Razz hand is an error.
* A difference in the stacks, the winnings, the rake or the showdown.
* An error with its line number, if the hand cannot be read or breaks the rules.
With --json, the fields unfinished, stacks_not_compared, rake and skipped appear where they apply. ok is null for a
skipped hand, and stack is null if it is unknown.

Input:
* A file can have any name, and is in UTF-8, or in UTF-16 with a byte order mark. It holds one hand, or a TOML
  table such as [1] for each hand. Nested and inline tables are ignored, but one that contains variant or actions is an
  error unless its name begins with an underscore.
* Amounts have up to 15 digits, including up to 9 decimal places. The smallest place that a hand uses counts as one
  chip. The rounding error of a binary float is removed, so 0.30000000000000004 is 0.3. A stack of inf covers every bet,
  and is not compared. winnings exclude the rake and uncalled bets.
* Seats are 1 to 8. Everybody has the same ante, and the big bet is twice the small bet. A short ante is always treated
  as with ante_trimming_status = true. A bet or raise has its full size, or is the most that an opponent can call.
* Up cards must be known. Hole cards can be ?? if the player folds, mucks or shows them later.
* `sm -` shows the cards that were dealt. A player without sm, or with ?? in it, mucks if the rules allow that. Unknown
  cards lose to any hand that is shown. Nobody may both show and muck, or muck the best hand of a contested pot.
* sm must follow all betting, and a muck the last card. An all-in hand may be shown before the last cards are dealt, and
  again after them. The winner may show after all others have folded.

Optional user fields:
* _rules selects a preset, and overrides --rules. Fields such as _max_raises override individual rules. If neither
  _rules nor --rules is given, players may show in any order, and the cap is the standard field
  max_completion_betting_or_raising_count. Its default, 5, is a bet and four raises. At most 20 raises are played in a
  round, unless the field is inf and the round begins heads-up.
* _rake_amount, _rake_step, _rake_cap and _no_rake_on_third set the rake. Without _rake_amount, any shortfall in
  winnings is reported as rake, provided that it is at most a quarter of the pots, the same players win, split pots stay
  even, and finishing_stacks agree.
* _rake is the expected rake. _legal lists the expected legal actions of each turn, as in
  `p1: fold, call 2, complete 10`. _show_order lists who shows or mucks, as in `p1 p3`.

Limits: a file or pipe may have any number of hands, which are read in constant memory. A hand is an error if it exceeds
1 MiB, 150,000 TOML tokens (about 45,000 actions), 10,000 keys, or 32 levels of brackets or dotted keys. If no other
hand begins within the next 16 MiB, the rest of the file is not read. A duplicate TOML table name is detected only
within the last 50,000 hands. If the duplicates are further apart, both hands are played.

Exit codes: 0 every hand ends as recorded, 1 there is a difference, 2 a file or hand cannot be read or played (the
other hands are still played; this code is used even if there is a difference too), 3 the service cannot be started.")]
pub struct ReplayArgs {
    // This field must come first, because parsing `rules` removes its value from `ArgMatches`.
    #[command(flatten)]
    rules_source: RulesSource,
    /// The PHH files to replay.
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// The house rules for hands that do not specify any: `full_tilt`, `pokerstars`, `club`, `romanian` or `wsop`. Only
    /// if you give this option are its cap and its order of showing enforced.
    #[arg(long, value_name = "PRESET", default_value = "pokerstars", value_parser = parse_preset)]
    pub rules: Preset,
    /// Print one line of JSON for each hand, with the fields file, hand, ok, difference, error and seats.
    #[arg(long)]
    pub json: bool,
    /// Also play each hand through the real service, with a socket and a temporary database. This is much slower.
    #[arg(long)]
    service: bool,
}

/// Records whether `--rules` has its default value. It defines no options itself.
#[derive(Clone, Copy, Debug)]
struct RulesSource {
    is_default: bool,
}

impl FromArgMatches for RulesSource {
    fn from_arg_matches(matches: &ArgMatches) -> Result<RulesSource, clap::Error> {
        Ok(RulesSource { is_default: matches.value_source("rules") == Some(ValueSource::DefaultValue) })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        RulesSource::from_arg_matches(matches).map(|source| *self = source)
    }
}

impl Args for RulesSource {
    fn augment_args(command: clap::Command) -> clap::Command {
        command
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        command
    }
}

fn parse_preset(name: &str) -> Result<Preset, String> {
    Preset::named(name).ok_or_else(|| format!("expected one of {}", Preset::ALL.map(Preset::name).join(", ")))
}

/// Plays every hand of the files, and prints the results. An unreadable file is reported like an invalid hand, so only
/// the service can cause an error.
pub(in crate::cli) async fn run(args: ReplayArgs) -> anyhow::Result<u8> {
    let ReplayArgs { files, rules, json, rules_source, service } = args;
    let fallback = if rules_source.is_default { FallbackRules::Guessed(rules) } else { FallbackRules::Chosen(rules) };
    let mut service = if service { Some(Service::start().await?) } else { None };
    let mut report = Report::new(json);
    for path in &files {
        replay_file(path, service.as_mut(), fallback, &mut report).await?;
    }
    let code = report.finish();
    if let Some(service) = service {
        service.shut_down().await?;
    }
    Ok(code)
}

/// Plays and reports the hands of a file one at a time, so that only one hand is in memory.
async fn replay_file(
    path: &Path,
    mut service: Option<&mut Service>,
    fallback: FallbackRules,
    report: &mut Report,
) -> anyhow::Result<()> {
    let file = path.display().to_string();
    let input = match File::open(path) {
        Ok(input) => input,
        Err(error) => {
            report.add(&file, None, &HandOutcome::Error(1, Problem::NotReadable(error.to_string())));
            return Ok(());
        }
    };

    // Flush after each hand if the service is used or the input is a pipe, because the next hand may take a while.
    let is_slow = service.is_some() || !input.metadata().is_ok_and(|metadata| metadata.is_file());
    for (name, found) in HandReader::new(&file, input) {
        let outcome = match found {
            ParsedEntry::Razz(parsed) => match replay_parsed_hand(service.as_deref_mut(), &parsed, fallback).await {
                Ok(replayed) => HandOutcome::Played(parsed, Box::new(replayed)),
                Err(ReplayError::File(line, problem)) => HandOutcome::Error(line, problem),
                Err(ReplayError::Service(error)) => return Err(error),
            },
            ParsedEntry::OtherGame(_, variant) => HandOutcome::Skipped(variant),
            ParsedEntry::Error(line, problem) => HandOutcome::Error(line, problem),
        };

        report.add(&file, name.as_deref(), &outcome);
        if is_slow {
            report.flush();
        }
        // Yield to the runtime so that signals are handled. Without the service, nothing else in this loop yields.
        tokio::task::consume_budget().await;
    }
    Ok(())
}
