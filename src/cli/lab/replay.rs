//! `razz-dealer replay`: plays recorded hands through the real service over a socket, and compares the results.

use std::fs;
use std::path::PathBuf;

use serde_json::json;

use crate::cli::exit::{CLEAN, FINDING, UNUSABLE};
use crate::engine::Preset;
use crate::history::phh::{self, PhhError, Problem, RecordedHand};
use crate::lab::playback::{Played, ReplayError, Service, play};

/// Options of `replay`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Reads PHH files (Poker Hand History, TOML, variant FR). A .phh file has one hand. A .phhs file has a table for each
hand. For each hand, the service seats the players, deals exactly the recorded cards, plays the recorded actions and
settles. The record of the hand says SCRIPTED. Then the stacks must be the finishing_stacks of the file.

Unknown cards (??) are allowed if they decide nothing. A hand that goes to showdown needs the cards of every player
who is still in, even if they are mucked (R30). A player who may muck and has no sm action in the file mucks.

User fields: _rules (a preset, used instead of --rules), _rake_amount, _rake_step, _rake_cap and _no_rake_on_third
set the rules of the table. _rake, _legal and _show_order (who showed or mucked) are compared if the file has them.

Exit codes: 0 every hand ends as recorded, 1 there is a difference, 2 a file or hand cannot be read or played (the
other hands are still played; this code is used even if there is a difference too), 3 the service cannot be started.")]
pub struct ReplayArgs {
    /// The files.
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// The house rules for hands that do not name any: `full_tilt`, `pokerstars`, `club`, `romanian` or `wsop`.
    #[arg(long, value_name = "PRESET", default_value = "pokerstars", value_parser = parse_preset)]
    pub rules: Preset,
    /// Print one JSON object per line for each hand: file, hand, ok, difference, error, seats.
    #[arg(long)]
    pub json: bool,
}

fn parse_preset(name: &str) -> Result<Preset, String> {
    let expected = || format!("expected one of {}", Preset::ALL.map(Preset::name).join(", "));
    Preset::named(name).ok_or_else(expected)
}

/// Plays every hand of the files, prints the results, and returns the exit code.
///
/// # Errors
/// If the service cannot be started or fails.
pub async fn run(args: ReplayArgs) -> anyhow::Result<u8> {
    let mut service = Service::start(args.rules).await?;
    let mut totals = Totals::default();
    for path in &args.files {
        let file = path.display().to_string();
        let mut report = |hand: Option<&str>, outcome: &Outcome| {
            totals.add(outcome);
            say!("{}", if args.json { outcome.json(&file, hand) } else { outcome.text(&file, hand) });
        };
        let text = match fs::read_to_string(path) {
            Ok(text) => text,
            Err(error) => {
                let problem = Problem::NotReadable(error.to_string());
                report(None, &Outcome::Error(PhhError { file: file.clone(), line: 1, problem }));
                continue;
            }
        };
        // Each hand is played and reported before the next one is read, so only one is in memory.
        for phh::Entry { name, hand } in phh::read(&file, &text) {
            let outcome = match hand {
                Ok(hand) => play_hand(&mut service, &file, &hand).await?,
                Err(error) => Outcome::Error(error),
            };
            report(name.as_deref(), &outcome);
        }
    }
    if !args.json {
        say!("{}", totals.text());
    }
    service.shut_down().await?;
    Ok(totals.exit_code())
}

/// The result of a hand, or of a file that cannot be read.
#[derive(Debug)]
enum Outcome {
    Played(Played),
    Error(PhhError),
}

async fn play_hand(service: &mut Service, file: &str, hand: &RecordedHand) -> anyhow::Result<Outcome> {
    match play(service, hand).await {
        Ok(played) => Ok(Outcome::Played(played)),
        Err(ReplayError::File(line, problem)) => Ok(Outcome::Error(PhhError { file: file.to_owned(), line, problem })),
        Err(ReplayError::Service(error)) => Err(error),
    }
}

impl Outcome {
    fn text(&self, file: &str, hand: Option<&str>) -> String {
        let place = hand.map_or_else(|| file.to_owned(), |hand| format!("{file}: hand {hand}"));
        match self {
            Outcome::Error(PhhError { line, problem, .. }) => format!("{place}: line {line}: {problem}"),
            Outcome::Played(Played { difference: Some(difference), .. }) => format!("{place}: {difference}"),
            Outcome::Played(Played { compared: true, .. }) => format!("{place}: ok"),
            Outcome::Played(_) => format!("{place}: ok (the stacks were not compared: there are no finishing_stacks)"),
        }
    }

    fn json(&self, file: &str, hand: Option<&str>) -> String {
        let (difference, error, stacks) = match self {
            Outcome::Error(error) => (None, Some(error.to_string()), &[][..]),
            Outcome::Played(played) => (played.difference.as_deref(), None, &played.stacks[..]),
        };
        let seat = |(seat, stack): &(u8, i64)| json!({ "seat": seat, "stack": stack });
        let seats: Vec<serde_json::Value> = stacks.iter().map(seat).collect();
        let ok = difference.is_none() && error.is_none();
        let hand = hand.map(|name| name.parse::<u64>().map_or_else(|_| json!(name), |number| json!(number)));
        json!({ "file": file, "hand": hand, "ok": ok, "difference": difference, "error": error, "seats": seats })
            .to_string()
    }
}

/// How many hands had each result.
#[derive(Default)]
struct Totals {
    ok: usize,
    different: usize,
    /// Errors in hands and files.
    unreadable: usize,
}

impl Totals {
    const fn add(&mut self, outcome: &Outcome) {
        match outcome {
            Outcome::Error(_) => self.unreadable += 1,
            Outcome::Played(Played { difference: Some(_), .. }) => self.different += 1,
            Outcome::Played(_) => self.ok += 1,
        }
    }

    fn text(&self) -> String {
        let all = self.ok + self.different + self.unreadable;
        let mut text = format!("{} {}: {} ok", all, if all == 1 { "hand" } else { "hands" }, self.ok);
        for (number, name) in [(self.different, "different"), (self.unreadable, "unreadable")] {
            if number > 0 {
                text += &[", ", &number.to_string(), " ", name].concat();
            }
        }
        text
    }

    const fn exit_code(&self) -> u8 {
        match (self.unreadable, self.different) {
            (0, 0) => CLEAN,
            (0, _) => FINDING,
            _ => UNUSABLE,
        }
    }
}
