//! `razz-dealer rng-report`: shuffles millions of times as the service does, and tests the results statistically.
//! It can also print the decks, for a lab's own tests.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use anyhow::Context;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output;
use crate::dealer::Decks;
use crate::fairness::{DeckSecret, Seed};
use crate::lab::shuffles::{HOW_TO_READ, Report, cards, examine, numbered_seed, svg};
use crate::os::files;
use crate::world::{NoEntropy, World};

/// Options of `rng-report`.
#[derive(Clone, Debug, clap::Args)]
pub struct RngReportArgs {
    /// The number of shuffles. The tests need at least 100,000.
    #[arg(long, value_name = "N", default_value_t = 10_000_000, value_parser = at_least(MIN_SHUFFLES))]
    shuffles: u64,

    /// Print this many decks instead of a report. Each line has the seed in hex and then the 52 cards from the top of
    /// the deck, separated by spaces.
    #[arg(long, value_name = "N", value_parser = at_least(1), conflicts_with_all = ["shuffles", "picture", "json"])]
    decks: Option<u64>,

    /// Derive the seeds from this number, so that the output is reproducible.
    #[arg(long, value_name = "N", conflicts_with = "os")]
    seed: Option<u64>,

    /// Use random seeds from the operating system, like the service. This is the default.
    #[arg(long)]
    os: bool,

    /// Write a chart of how often each card appeared at each position to this SVG file.
    #[arg(long, value_name = "FILE.svg", value_parser = parse_svg_path)]
    picture: Option<PathBuf>,

    /// Print the report as a JSON object.
    #[arg(long)]
    json: bool,
}

impl RngReportArgs {
    fn draw_seed(&self, world: &World, hand: u64) -> Result<Seed, NoEntropy> {
        self.seed.map_or_else(|| Decks::draw_seed(world), |run| Ok(numbered_seed(run, hand)))
    }
}

const MIN_SHUFFLES: u64 = 100_000;

/// The number of bytes of decks that are collected before they are written.
const OUTPUT_CHUNK: usize = 64 * 1024;

fn at_least(minimum: u64) -> clap::builder::RangedU64ValueParser {
    clap::value_parser!(u64).range(minimum..)
}

fn parse_svg_path(path: &str) -> Result<PathBuf, String> {
    let path = PathBuf::from(path);
    let is_svg = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("svg"));
    if is_svg { Ok(path) } else { Err("the picture is an SVG file, so its name must end in .svg".to_owned()) }
}

/// Runs the shuffles, prints the report or the decks, and returns the exit code.
///
/// # Errors
/// If there is no randomness, or the picture cannot be written.
pub fn run(args: &RngReportArgs) -> anyhow::Result<u8> {
    let world = World::system();
    if let Some(count) = args.decks {
        print_decks(args, &world, count)?;
        return Ok(CLEAN);
    }

    // Check the output file first, because the shuffles take a while.
    if let Some(path) = &args.picture {
        files::check_writable(path).with_context(|| describe_picture(path))?;
    }

    let bar = progress_bar(args.shuffles);
    let deal = |hand| args.draw_seed(&world, hand).map(|seed| cards(&seed));
    let report: Result<Report, NoEntropy> = examine(args.shuffles, deal, |hands| bar.inc(hands));
    bar.finish_and_clear();
    let report = report?;

    if let Some(path) = &args.picture {
        files::replace(path, svg(&report).as_bytes()).with_context(|| describe_picture(path))?;
    }

    let seeds = args.seed.map_or("from the operating system".to_owned(), |seed| format!("from the number {seed}"));
    if args.json {
        say!("{}", report.json(&seeds));
    } else {
        say!("{}", report.text(&seeds));
        if let Some(path) = &args.picture {
            say!("\n{}: {HOW_TO_READ}", describe_picture(path));
        }
    }
    Ok(report_code(&report))
}

/// Prints decks in the order in which they are shuffled. Stops early if the output is closed or fails.
fn print_decks(args: &RngReportArgs, world: &World, count: u64) -> anyhow::Result<()> {
    let mut lines = String::new();
    for hand in 0..count {
        let seed = args.draw_seed(world, hand)?;
        lines.push_str(&hex::encode(seed.bytes()));
        for card in DeckSecret::Seed(seed).dealt().deck.order() {
            write!(lines, " {card}")?;
        }
        lines.push('\n');

        if lines.len() >= OUTPUT_CHUNK || hand + 1 == count {
            if !output::write(format_args!("{lines}")) {
                break;
            }
            lines.clear();
        }
    }
    Ok(())
}

/// Returns the exit code for a report: 0 if the shuffle passes all tests, and 1 otherwise.
pub fn report_code(report: &Report) -> u8 {
    if report.passes() { CLEAN } else { FINDING }
}

fn describe_picture(path: &Path) -> String {
    format!("picture {}", path.display())
}

/// Creates a progress bar. It is only shown on a terminal.
fn progress_bar(shuffles: u64) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(shuffles), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{bar:40} {pos}/{len} shuffles, {elapsed}");
    bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
}
