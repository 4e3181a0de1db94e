//! `razz-dealer export`: writes the hands of a database to files that other programs read.

use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;

use crate::cli::args::access::AccessArgs;
use crate::cli::args::{database, parse_player, parse_table, sealing};
use crate::cli::exit::CLEAN;
use crate::client::Address;
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig};
use crate::dealer::{Dealer, Decks, HandHistory};
use crate::engine::{Micros, PlayerId, Viewer};
use crate::fairness::SealingKey;
use crate::grpc::{ended_hand, hands_in_format, head_of_format};
use crate::history::phh;
use crate::ledger::TableId;
use crate::pb::{self, ExportFormat};
use crate::store::{HandEnd, HandQuery, StoreError};
use crate::world::World;

/// Options of `export`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Formats:
  phh         Poker Hand History, which PokerKit, fpdb-3 and `razz-dealer replay` read.
  pokerstars  The text of PokerStars, which trackers read. The smallest chip is a cent.
  json        One JSON object per line for each hand, like the response of HistoryService/GetHandHistory.
  csv         A line for each player of each hand: what they paid in, won, and paid as rake.

Hands come in the order in which they ended. Those that are still played are left out. PHH and PokerStars text also
leave out voided hands. `replay` cannot play a showdown with hidden cards.

The files show what the viewer may see, and `??` for other cards. Only --as-player and tables with `open_decks` need
the keys of the database.

Exit codes: 0 everything is written, 2 wrong usage, a file that exists, or a hand that cannot be read, 3 the database is
unavailable.")]
pub struct ExportArgs {
    /// The service to ask.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:50051")]
    pub connect: Address,
    /// How to reach a service that uses TLS.
    #[command(flatten)]
    pub access: AccessArgs,
    /// Read this database instead, as for `serve`. If it is an SQLite file, no service may use it.
    #[arg(long, value_name = "URL", conflicts_with = "connect")]
    pub database: Option<String>,
    /// How to use a Postgres database.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The keys that encrypt the decks.
    #[command(flatten)]
    pub keys: KeysConfig,
    /// How to write the hands.
    #[arg(long)]
    pub format: Format,
    /// The file to write, or `-` for standard output. For PHH, this can be an existing folder: each hand then gets a
    /// `.phh` file. A file with several hands is named `.phhs`. Existing files are not overwritten.
    #[arg(long, value_name = "PATH")]
    pub out: PathBuf,
    /// Only hands that this player was dealt into.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    pub player: Option<PlayerId>,
    /// Only hands of this table.
    #[arg(long, value_name = "TABLE_ID", value_parser = parse_table)]
    pub table: Option<TableId>,
    /// Only hands that began at this time or later, such as `2026-12-17` or `2026-12-17T20:00:00Z`.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub from: Option<Micros>,
    /// Only hands that began before this time.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub until: Option<Micros>,
    /// The viewer. By default, the files show what everybody may see.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    pub as_player: Option<PlayerId>,
}

impl ExportArgs {
    /// Whether each hand gets a file of its own.
    fn is_folder(&self) -> bool {
        self.format == Format::Phh && self.out.is_dir()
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

fn parse_time(text: &str) -> Result<Micros, String> {
    let expected = "expected a time such as 2026-12-17 or 2026-12-17T20:00:00Z";
    let time: prost_types::Timestamp = text.parse().map_err(|_| expected.to_owned())?;
    let micros = time.seconds.checked_mul(1_000_000).and_then(|micros| micros.checked_add((time.nanos / 1000).into()));
    micros.map(Micros).ok_or_else(|| expected.to_owned())
}

/// Writes the hands.
///
/// # Errors
/// If the database cannot be opened or read, or a file cannot be written.
pub async fn run(args: ExportArgs) -> anyhow::Result<u8> {
    let Some(url) = &args.database else { return ask(args).await };
    let (url, world) = (DatabaseUrl::parse(url)?, World::system());
    let keys = match sealing::available_keys(&url, &args.keys)? {
        Some(keys) => keys,
        // Nothing is encrypted here, and what everybody may see can mostly be read without a key.
        None => SealingKey::new(world.random()?).into(),
    };
    let store = match database::open(&url, &args.postgres, false).await {
        Err(error) if matches!(error.downcast_ref(), Some(StoreError::Held)) => {
            return Err(error.context("if a service is running, name it with --connect instead"));
        }
        opened => opened?,
    };
    let dealer = Dealer::new(Arc::clone(&store), world, keys, Decks::OsEntropy);
    let outcome = match Output::create(&args) {
        Ok(output) => export(&dealer, args, output).await.with_context(|| format!("database {url}")),
        Err(error) => Err(error),
    };
    store.close().await;
    outcome
}

async fn export(dealer: &Dealer, args: ExportArgs, mut output: Output) -> anyhow::Result<u8> {
    let viewer = args.as_player.map_or(Viewer::Public, Viewer::Player);
    let query = HandQuery { player: args.player, table: args.table, from: args.from, until: args.until };
    let mut export = dealer.begin_export(query, viewer.clone(), HandEnd::default());
    let mut count = 0;
    while let Some(hands) = dealer.export_page(&mut export).await? {
        let Some(written) = output.write(args.format.into(), &viewer, hands)? else {
            // Nobody reads the output any more, as with `| head`.
            return Ok(CLEAN);
        };
        count += written;
    }
    Ok(finished(&output, count, &args.out))
}

/// Writes what a service exports.
async fn ask(args: ExportArgs) -> anyhow::Result<u8> {
    anyhow::ensure!(
        !args.is_folder(),
        "{}: a service exports all hands as one text; expected a .phhs file",
        args.out.display()
    );
    let text = |id: Option<&dyn ToString>| id.map(ToString::to_string).unwrap_or_default();
    let time = |at: Option<Micros>| {
        at.map(|Micros(at)| prost_types::Timestamp {
            seconds: at.div_euclid(1_000_000),
            nanos: i32::try_from(at.rem_euclid(1_000_000) * 1000).unwrap_or_default(),
        })
    };
    let filter = pb::HandFilter {
        player_id: text(args.player.as_ref().map(|id| id as &dyn ToString)),
        table_id: text(args.table.as_ref().map(|id| id as &dyn ToString)),
        start_time: time(args.from),
        end_time: time(args.until),
    };
    let request = pb::ExportHandsRequest {
        format: ExportFormat::from(args.format).into(),
        filter: Some(filter),
        as_player: text(args.as_player.as_ref().map(|id| id as &dyn ToString)),
        resume_token: String::new(),
    };
    let mut client = args.access.connect(&args.connect).await?;
    let (mut parts, mut count) = (client.histories.export_hands(request).await?.into_inner(), 0);
    // If the service cannot be reached, there is no empty file. It would be in the way of the next attempt.
    let mut output = Output::create(&args)?;
    while let Some(part) = parts.message().await? {
        count += usize::try_from(part.hand_count).unwrap_or_default();
        if !output.append(&part.text)? {
            return Ok(CLEAN);
        }
    }
    Ok(finished(&output, count, &args.out))
}

fn finished(output: &Output, count: usize, out: &Path) -> u8 {
    if !matches!(output, Output::Standard) {
        say!("{count} {} in {}", if count == 1 { "hand" } else { "hands" }, out.display());
    }
    CLEAN
}

/// Where the hands go.
enum Output {
    Standard,
    File(PathBuf, File),
    /// A `.phh` file for each hand.
    Folder(PathBuf),
}

impl Output {
    fn create(args: &ExportArgs) -> anyhow::Result<Output> {
        let path = &args.out;
        let mut output = match path.to_str() {
            Some("-") => Output::Standard,
            _ if args.is_folder() => return Ok(Output::Folder(path.clone())),
            _ => {
                let is_single = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("phh"));
                anyhow::ensure!(
                    !is_single,
                    "{}: a .phh file has one hand; expected a .phhs file or an existing folder",
                    path.display()
                );
                Output::File(path.clone(), new_file(path, args.as_player.is_some())?)
            }
        };
        // A service sends it itself.
        if args.database.is_some() {
            output.append(head_of_format(args.format.into()))?;
        }
        Ok(output)
    }

    /// Returns how many hands were written. `None` if nobody reads the output any more.
    fn write(
        &mut self,
        format: ExportFormat,
        viewer: &Viewer,
        hands: Vec<HandHistory>,
    ) -> anyhow::Result<Option<usize>> {
        let Output::Folder(folder) = self else {
            let texts = hands_in_format(format, viewer, hands);
            return Ok(self.append(&texts.concat())?.then_some(texts.len()));
        };
        let mut written = 0;
        for hand in hands.into_iter().filter_map(|hand| ended_hand(hand, viewer)) {
            if let Some(text) = phh::write(&hand) {
                let path = folder.join(format!("{}.phh", hand.id));
                let mut file = new_file(&path, *viewer != Viewer::Public)?;
                file.write_all(text.as_bytes()).with_context(|| path.display().to_string())?;
                written += 1;
            }
        }
        Ok(Some(written))
    }

    /// Returns false if nobody reads the output any more.
    fn append(&mut self, text: &str) -> anyhow::Result<bool> {
        match self {
            Output::Standard => match std::io::stdout().write_all(text.as_bytes()) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(false),
                written => written.context("the output cannot be written")?,
            },
            Output::File(path, file) => {
                file.write_all(text.as_bytes()).with_context(|| path.display().to_string())?;
            }
            Output::Folder(_) => {}
        }
        Ok(true)
    }
}

/// Only the owner can read a file that shows what one player may see.
fn new_file(path: &Path, is_private: bool) -> anyhow::Result<File> {
    let mode = if is_private { 0o600 } else { 0o666 };
    let created = OpenOptions::new().write(true).create_new(true).mode(mode).open(path);
    created.with_context(|| path.display().to_string())
}
