//! `razz-dealer replay`: plays recorded hands in the engine or through the real service, and compares the results.

use std::borrow::Cow;
use std::fs::File;
use std::path::{Path, PathBuf};

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches};
use serde_json::{Number, Value, json};

use crate::cli::exit::{CLEAN, FINDING, UNUSABLE};
use crate::engine::Preset;
use crate::history::phh::play::{ComparedStacks, FallbackRules, Replayed};
use crate::history::phh::{HandReader, ParsedEntry, ParsedHand, Problem, Unit};
use crate::lab::playback::{ReplayError, Service, replay_parsed_hand};
use crate::text;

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

/// The buffer size at which the buffered lines are printed.
const BUFFER_BYTES: usize = 16 * 1024;
/// The maximum number of bytes to print from a hand's name or from a message. Both can contain arbitrarily long text
/// from a file.
const MAX_QUOTE_BYTES: usize = 600;

/// The result of replaying one hand, or the error for a file that cannot be read.
enum HandOutcome {
    Played(Box<ParsedHand>, Box<Replayed>),
    /// The hand is not Razz. Contains the name of its variant.
    Skipped(&'static str),
    /// A line number, and the error on that line.
    Error(usize, Problem),
}

impl HandOutcome {
    fn text(&self) -> String {
        match self {
            HandOutcome::Error(line, problem) => format!("line {line}: {problem}"),
            HandOutcome::Skipped(variant) => format!("skipped (the variant {variant} is not Razz)"),
            HandOutcome::Played(parsed, replayed) => {
                replayed.difference.clone().unwrap_or_else(|| describe_matching_replay(parsed.unit, replayed))
            }
        }
    }

    fn json(&self, file: &str, hand: Option<&str>) -> Value {
        let hand = hand.map(|name| name.parse::<u64>().map_or_else(|_| json!(name), |number| json!(number)));
        let mut object =
            json!({ "file": file, "hand": hand, "ok": false, "difference": null, "error": null, "seats": [] });

        match self {
            HandOutcome::Error(..) => object["error"] = json!(format!("{file}: {}", elide_middle(&self.text()))),
            HandOutcome::Skipped(variant) => (object["ok"], object["skipped"]) = (Value::Null, json!(variant)),
            HandOutcome::Played(parsed, replayed) => {
                // An amount has at most 15 digits, so converting it to a JSON number loses no precision.
                let amount = |chips| parsed.unit.format(chips).parse::<Number>().ok();
                let mut stacks = replayed.stacks.clone();
                stacks.sort_by_key(|&(seat, _)| parsed.seat_in_file(seat));
                let seats = stacks.into_iter().map(|(seat, stack)| {
                    let stack = if parsed.unknown_stacks.contains(seat) { None } else { amount(stack) };
                    json!({ "seat": parsed.seat_in_file(seat).number(), "stack": stack })
                });

                object["seats"] = seats.collect();
                object["ok"] = json!(replayed.difference.is_none());
                object["difference"] = json!(replayed.difference.as_deref().map(elide_middle));
                if replayed.unfinished.is_some() {
                    object["unfinished"] = json!(true);
                }
                if replayed.compared == ComparedStacks::Nothing {
                    object["stacks_not_compared"] = json!(true);
                }
                if let Some(rake) = replayed.implied_rake {
                    object["rake"] = json!(amount(rake));
                }
            }
        }
        object
    }
}

/// Describes a hand whose replay agrees with the file.
fn describe_matching_replay(unit: Unit, replayed: &Replayed) -> String {
    let end = replayed.unfinished.map(|street| format!("the actions end on {}", street.words()));
    let rake = replayed.implied_rake.map(|rake| format!("the results show a rake of {}", unit.format(rake)));
    let stacks = match replayed.compared {
        ComparedStacks::All => None,
        ComparedStacks::Known => Some("unknown stacks were not compared"),
        ComparedStacks::Nothing => Some("the stacks were not compared: there are no finishing_stacks"),
    };
    let word = if end.is_some() { "unfinished" } else { "ok" };
    let remarks: Vec<&str> = [end.as_deref(), rake.as_deref(), stacks].into_iter().flatten().collect();
    if remarks.is_empty() { word.to_owned() } else { format!("{word} ({})", remarks.join("; ")) }
}

/// Shortens a long text by removing its middle, because the end of a message says what was expected.
fn elide_middle(text: &str) -> Cow<'_, str> {
    if text.len() <= MAX_QUOTE_BYTES {
        return Cow::Borrowed(text);
    }
    let (end, start) = (MAX_QUOTE_BYTES / 2, text.len() - MAX_QUOTE_BYTES / 2);
    Cow::Owned(format!("{}...{}", &text[..text.floor_char_boundary(end)], &text[text.ceil_char_boundary(start)..]))
}

/// Prints the results, and counts them.
#[derive(Default)]
struct Report {
    is_json: bool,
    /// The lines that have not been printed yet.
    buffer: String,
    ok: usize,
    unfinished: usize,
    skipped: usize,
    different: usize,
    /// The number of hands and files with an error.
    unreadable: usize,
}

impl Report {
    pub fn new(is_json: bool) -> Report {
        let mut report = Report::default();
        report.is_json = is_json;
        report
    }

    pub fn add(&mut self, file: &str, hand: Option<&str>, outcome: &HandOutcome) {
        *match outcome {
            HandOutcome::Error(..) => &mut self.unreadable,
            HandOutcome::Skipped(_) => &mut self.skipped,
            HandOutcome::Played(_, replayed) if replayed.difference.is_some() => &mut self.different,
            HandOutcome::Played(_, replayed) if replayed.unfinished.is_some() => &mut self.unfinished,
            HandOutcome::Played(..) => &mut self.ok,
        } += 1;

        let hand = hand.map(elide_middle);
        if self.is_json {
            self.buffer += &text::escape_json(&outcome.json(file, hand.as_deref()).to_string());
        } else {
            let hand = hand.map_or_default(|hand| format!("hand {hand}: "));
            self.buffer += &text::escape_for_terminal(&format!("{file}: {hand}{}", elide_middle(&outcome.text())));
        }
        self.buffer.push('\n');

        if self.buffer.len() >= BUFFER_BYTES {
            self.flush();
        }
    }

    pub fn flush(&mut self) {
        if let Some(lines) = self.buffer.strip_suffix('\n') {
            say!("{lines}");
        }
        self.buffer.clear();
    }

    /// Prints the totals, and returns the exit code.
    pub fn finish(mut self) -> u8 {
        self.flush();

        let others = [
            (self.unfinished, "unfinished"),
            (self.skipped, "skipped"),
            (self.different, "different"),
            (self.unreadable, "unreadable"),
        ];
        if !self.is_json {
            let all = self.ok + others.iter().map(|(count, _)| count).sum::<usize>();
            let others = others.iter().filter(|(count, _)| *count > 0).map(|(count, name)| format!(", {count} {name}"));
            let others = others.collect::<Vec<_>>().concat();
            say!("{all} {}: {} ok{others}", if all == 1 { "hand" } else { "hands" }, self.ok);
        }

        match (self.unreadable, self.different) {
            (0, 0) => CLEAN,
            (0, _) => FINDING,
            _ => UNUSABLE,
        }
    }
}

/// Flushes the buffer, so that no result is lost after a signal or a failure of the service.
impl Drop for Report {
    fn drop(&mut self) {
        self.flush();
    }
}
