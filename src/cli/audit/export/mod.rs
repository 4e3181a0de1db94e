//! `razz-dealer export`: writes the hands of a database to files that other programs read.

mod period;

use std::path::PathBuf;

use anyhow::Context;

pub(in crate::cli) use self::period::Options;
use self::period::parse_time;
use super::output::Output;
use super::source;
use crate::cli::args::access::AccessArgs;
use crate::cli::args::currencies::CurrenciesInUse;
use crate::cli::args::database::Mode;
use crate::cli::args::{parse_currency, parse_player, parse_table};
use crate::cli::exit::{CLEAN, UNUSABLE};
use crate::cli::files::PRIVATE_MODE;
use crate::cli::output::warn;
use crate::client::{self, Address};
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig};
use crate::dealer::Dealer;
use crate::engine::{Currencies, Currency, Micros, PlayerId, Viewer};
use crate::grpc::ended_hand;
use crate::history::phh;
use crate::ledger::TableId;
use crate::pb::{self, ExportFormat};
use crate::store::{HandEnd, HandQuery};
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

An export covers one currency: the one given with --currency, the currency of --table, or else the default currency.
With --all-currencies it covers all of them, and CSV gets a final `currency` column. The other formats state the
currency in each hand, unless it is the default.

Cards that the viewer may not see are written as `??`. The database's deck keys are needed only for --as-player and for
tables with `open_decks`.

The time options accept the same formats as those of `hands` (see `razz-dealer report --help`), but are in UTC unless
you add --time-zone. On a machine that is not on UTC, --day requires --time-zone.

The output can also be a pipe or a device. A file is written as .razz-dealer-*.part in the same folder, and renamed when
it is complete, so an interrupted export leaves no file. Only a crash or SIGKILL leaves a partial file, which you can
delete. A hand that is damaged, or whose deck key is missing, is reported on standard error and skipped.

Exit codes: 0 all hands were written, 2 wrong usage, the file already exists, or a hand cannot be read, 3 the service or
the database is unavailable, or the disk is full, 130 SIGINT, 143 SIGTERM.")]
pub struct ExportArgs {
    /// The address of the service.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:50051")]
    pub connect: Address,
    /// TLS and authentication options for the service.
    #[command(flatten)]
    pub access: AccessArgs,
    /// Read this database directly instead of a service. The URL has the same format as for `serve`.
    #[arg(long, value_name = "URL", conflicts_with = "connect")]
    pub database: Option<String>,
    /// Postgres connection options.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The keys that encrypt the decks.
    #[command(flatten)]
    pub keys: KeysConfig,
    /// The output format.
    #[arg(long)]
    pub format: Format,
    /// The file to write, or `-` for standard output. For PHH with --database, this can also be an existing folder,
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
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub from: Option<Micros>,
    /// Export only hands that began before this time.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub until: Option<Micros>,
    /// Export only hands in this currency. Defaults to the currency of --table, or else to the default currency.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency)]
    pub currency: Option<Currency>,
    /// Export hands in all currencies.
    #[arg(long, conflicts_with = "currency")]
    pub all_currencies: bool,
    /// Include the cards that this player may see. By default, the export shows only public cards.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    pub as_player: Option<PlayerId>,
}

impl ExportArgs {
    fn currencies(&self) -> Currencies {
        if self.all_currencies { Currencies::All } else { Currencies::One(self.currency.clone().unwrap_or_default()) }
    }

    /// Returns the name given with `--currency`, or an empty string if there is none.
    fn currency_name(&self) -> &str {
        self.currency.as_ref().map_or("", Currency::as_str)
    }

    /// Whether no option chooses a currency, so that the user may not know that the named ones are left out.
    fn may_omit_currencies(&self) -> bool {
        self.currency.is_none() && !self.all_currencies && self.table.is_none()
    }

    /// Whether each hand is written to a separate file in a folder.
    fn is_folder(&self) -> bool {
        self.format == Format::Phh && self.out.is_dir()
    }

    fn open_output(&self) -> anyhow::Result<Output> {
        // Every export is personal data, and a player's token adds her hidden cards even without `--as-player`.
        if self.is_folder() {
            return Ok(Output::Folder { path: self.out.clone(), mode: PRIVATE_MODE, drafts: Vec::new() });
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
    let Some(url) = &args.database else { return export_from_service(&args).await };
    let url = DatabaseUrl::parse(url)?;
    let dealer = source::open_dealer(&url, &args.postgres, &args.keys, Mode::Read).await?;
    let outcome = export_from_database(&dealer, &url, &args).await;
    dealer.store().close().await;
    outcome
}

async fn export_from_database(dealer: &Dealer, url: &DatabaseUrl, args: &ExportArgs) -> anyhow::Result<u8> {
    let format = ExportFormat::from(args.format);
    let viewer = args.as_player.clone().map_or(Viewer::Public, Viewer::Player);
    let query = HandQuery {
        player: args.player.clone(),
        table: args.table,
        from: args.from,
        until: args.until,
        currencies: args.currencies(),
    };
    let mut export = dealer
        .begin_export(query, viewer.clone(), HandEnd::default())
        .with_table_lookup(format.needs_table_details())
        .with_actors(format.has_actors());

    let mut output = args.open_output()?;
    let mut counts = Counts::default();
    output.append(&format.file_header(export.currencies()))?;

    while let Some(hands) = dealer.export_batch(&mut export).await.with_context(|| format!("database {url}"))? {
        for (end, hand) in hands {
            let text = match hand {
                Ok(hand) if matches!(output, Output::Folder { .. }) => {
                    ended_hand(hand.history, &viewer).and_then(|ended| phh::write(&ended, hand.level))
                }
                Ok(hand) => format.format_hand(&viewer, export.currencies(), hand),
                Err(error) => {
                    warn(&format!("hand {} is left out: {error}", end.hand));
                    counts.damaged += 1;
                    continue;
                }
            };

            let Some(text) = text else {
                counts.voided += 1;
                continue;
            };
            let is_pipe_open = output.add_hand(end.hand, &text)?;
            if !is_pipe_open {
                return Ok(counts.exit_code());
            }
            counts.written += 1;
        }
    }

    if args.may_omit_currencies() {
        CurrenciesInUse::read_from_database(dealer).await.warn_if_omitted();
    }
    finish_export(output, counts, args)
}

/// Streams an export from the service to the output.
async fn export_from_service(args: &ExportArgs) -> anyhow::Result<u8> {
    anyhow::ensure!(
        !args.is_folder(),
        "{}: exporting to a folder requires --database; with --connect, export to a .phhs file",
        args.out.display()
    );

    let mut output = args.open_output()?;
    let mut counts = Counts::default();

    let explain = |status| client::explain_connection_loss(status, &args.connect);
    let mut client = args.access.connect(&args.connect).await?;
    let mut parts = client.histories.export_hands(build_request(args)).await.map_err(explain)?.into_inner();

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
        let Some(ids) = client::error_info_value(&status, "hand_ids") else { return Err(explain(status).into()) };
        for id in ids.split(',') {
            warn(&format!("hand {id} is left out"));
            counts.damaged += 1;
        }
        warn(status.message());
    }

    if args.may_omit_currencies()
        && let Ok(response) = client.wallets.list_wallets(CurrenciesInUse::request()).await
    {
        CurrenciesInUse::from_response(response.into_inner()).warn_if_omitted();
    }
    finish_export(output, counts, args)
}

fn build_request(args: &ExportArgs) -> pb::ExportHandsRequest {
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
        currency: args.currency_name().to_owned(),
        all_currencies: args.all_currencies,
    };
    pb::ExportHandsRequest {
        format: ExportFormat::from(args.format).into(),
        filter: Some(filter),
        as_player: text(args.as_player.as_ref().map(|id| id as &dyn ToString)),
        resume_token: String::new(),
    }
}

/// How many hands were exported, and how many were left out because they were voided or could not be read.
#[derive(Clone, Copy, Default)]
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

fn finish_export(output: Output, counts: Counts, args: &ExportArgs) -> anyhow::Result<u8> {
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
        let currency = match args.currency_name() {
            "" => String::new(),
            name => format!(" of the currency {name}"),
        };
        say!("{written} {}{currency} in {}", if written == 1 { "hand" } else { "hands" }, escape_for_terminal(&path));
    }
    Ok(counts.exit_code())
}
