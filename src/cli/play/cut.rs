//! `razz-dealer cut`: cuts the deck of each hand for one player, and saves the receipts.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use anyhow::{Context, ensure};

use crate::cli::args::access::AccessArgs;
use crate::cli::args::{parse_player, parse_table};
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::cli::signals::stop_signal;
use crate::client::{Address, Client};
use crate::cutter::{Cutter, Notice, run_cutter};
use crate::engine::PlayerId;
use crate::evidence::receipts::MAX_KIB;
use crate::ledger::TableId;
use crate::os::files::sync_parent_folder;
use crate::os::{input, shell_quote};
use crate::text::{encoding, escape_line};
use crate::{os, pb};

/// Options of `cut`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Start this command on one device before you sit down, and keep it running while you play. It waits until you have a seat
and the table has a cut_time. It never acts for you and never prints cards. It reconnects if the connection is lost.

Afterwards, `razz-dealer evidence --receipts` fetches your hands, and `razz-dealer verify --receipts` checks them. Only
that check shows whether your cuts were used.

Exit codes: 0 stopped by Ctrl-C or the table was closed, 2 wrong usage, an unusable file, or the house refused to show
the table or skipped more than 10,000 hands, 3 the service is unavailable at startup or the disk is full.")]
pub(in crate::cli) struct CutArgs {
    /// The ID of the table.
    #[arg(value_name = "TABLE_ID", value_parser = parse_table)]
    table: TableId,
    /// Append a receipt for each hand to this file. The file contains no secrets. Keep it, because your cuts prove
    /// nothing without it.
    #[arg(long, value_name = "FILE")]
    receipts: PathBuf,
    /// The ID of the player to cut for. Not needed if you use that player's token.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    player: Option<PlayerId>,
    /// The address of the service, such as `localhost:50051`.
    #[arg(long, default_value = "127.0.0.1:50051", value_name = "HOST:PORT")]
    connect: Address,
    #[command(flatten)]
    access: AccessArgs,
}

/// Cuts each deck until a signal stops the command or the table is closed.
pub(in crate::cli) async fn run(args: &CutArgs) -> anyhow::Result<u8> {
    anyhow::ensure!(args.receipts.as_os_str() != "-", "--receipts must be a file, because each line is synced to disk");

    let stop = stop_signal()?;
    let printer = Printer::start();
    let result = tokio::select! {
        result = Box::pin(cut_decks(args, &printer)) => result.map(|()| "The table is closed."),
        () = stop => Ok("Stopped."),
    };

    if let Ok(why) = &result {
        let file = shell_quote(&args.receipts);
        let options = args.access.format_connection_options(&args.connect);
        printer.print(format!("{why} Check your hands with the verifier key that the house has published:"));
        printer.print(format!("  razz-dealer evidence --receipts {file} --out hands {options}"));
        printer.print(format!("  razz-dealer verify hands --verifier-key KEY --receipts {file}"));
    }
    printer.finish();
    result.map(|_| CLEAN)
}

async fn cut_decks(args: &CutArgs, printer: &Printer) -> anyhow::Result<()> {
    let mut client = args.access.connect_and_check_options(&args.connect).await?;
    let player = match &args.player {
        Some(player) => player.clone(),
        None => fetch_caller_id(&mut client).await?,
    };
    let name = || format!("receipts {}", args.receipts.display());
    let mut cutter = Cutter::new(args.table, player.clone());
    load_or_create(&args.receipts, &mut cutter).with_context(name)?;
    printer.print(format!("Cutting for {player} at table {}. Press Ctrl-C to stop.", args.table));
    let save = |lines: &str| append(&args.receipts, lines).with_context(name);
    run_cutter(client, cutter, save, |notice| printer.print_notice(&notice)).await
}

/// Returns the ID of the player that the token or client certificate identifies.
async fn fetch_caller_id(client: &mut Client) -> anyhow::Result<PlayerId> {
    let info = client.server.get_server_info(pb::GetServerInfoRequest {}).await?.into_inner();
    PlayerId::new(&info.player_id).context("no player was specified: use --player, or a player's token in --token-file")
}

// Prints on a dedicated thread, so that a paused terminal or a full pipe never delays a cut.

/// How long to wait for blocked output before the command exits.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

enum Line {
    Plain(String),
    Warning(String),
}

struct Printer {
    lines: mpsc::Sender<Line>,
    printed: mpsc::Receiver<()>,
}

impl Printer {
    pub fn start() -> Printer {
        let (lines, queue) = mpsc::channel();
        let (done, printed) = mpsc::channel();
        thread::spawn(move || {
            for line in queue {
                match line {
                    Line::Plain(text) => say!("{}", escape_line(&text)),
                    Line::Warning(text) => warn(&format!("warning: {text}")),
                }
            }
            done.send(())
        });
        Printer { lines, printed }
    }

    pub fn print(&self, text: String) {
        // Sending cannot fail, because the thread runs until the sender is dropped.
        let _ = self.lines.send(Line::Plain(text));
    }

    fn print_notice(&self, notice: &Notice) {
        let line = if notice.is_warning() { Line::Warning } else { Line::Plain };
        let _ = self.lines.send(line(notice.describe()));
    }

    pub fn finish(self) {
        drop(self.lines);
        // Output that is still blocked after the timeout can be dropped, because everything important is in the
        // receipts.
        let _ = self.printed.recv_timeout(FLUSH_TIMEOUT);
    }
}

// Reads and writes the receipts file. It is append-only, so cutting programs for several tables can share it.

/// Loads the file's receipts into `cutter`, creating the file if it is missing. Adds a newline if the last line is
/// incomplete. An unreadable file is left unchanged.
fn load_or_create(path: &Path, cutter: &mut Cutter) -> anyhow::Result<()> {
    ensure!(path.metadata().ok().is_none_or(|found| found.is_file()), "the path is not a regular file");
    OpenOptions::new().append(true).create(true).open(path)?;
    let text = encoding::decode(&input::read_file_with_limit(path, MAX_KIB)?).strict_with_zeros()?;
    cutter.load_receipts(&text).map_err(anyhow::Error::msg)?;
    if text.is_empty() {
        sync_parent_folder(&path.canonicalize()?)?;
    }
    Ok(append(path, "")?)
}

/// Appends `lines` and syncs them to disk. The file is reopened on every call, so that no line is written to a deleted
/// file.
fn append(path: &Path, lines: &str) -> io::Result<()> {
    let mut file = OpenOptions::new().read(true).append(true).open(path)?;
    let size = file.metadata()?.len();
    let mut bom = [0; 2];
    if size >= 2 {
        file.rewind()?;
        file.read_exact(&mut bom)?;
    }

    let mut bytes = bytes_to_finish_last_line(&mut file, size, bom)?;
    bytes.extend(encode_to_match_bom(bom, lines));
    file.write_all(&bytes)?;
    os::sync_file(&file)
}

/// Returns the bytes that end the file's last line, if it is incomplete. Another program that shares the file may have
/// crashed in the middle of a line, or even of a UTF-16 code unit.
fn bytes_to_finish_last_line(file: &mut File, size: u64, bom: [u8; 2]) -> io::Result<Vec<u8>> {
    let newline = encode_to_match_bom(bom, "\n");
    let unit_size = newline.len() as u64;
    let Some(last_unit_offset) = size.checked_sub(unit_size) else { return Ok(Vec::new()) };

    let mut last_unit = vec![0; newline.len()];
    file.seek(SeekFrom::Start(last_unit_offset))?;
    file.read_exact(&mut last_unit)?;

    let has_half_code_unit = !size.is_multiple_of(unit_size);
    let mut bytes = if has_half_code_unit { vec![0] } else { Vec::new() };
    if last_unit != newline || has_half_code_unit {
        bytes.extend(newline);
    }
    Ok(bytes)
}

/// Encodes `text` in the encoding indicated by `start`, the first two bytes of the file.
fn encode_to_match_bom(start: [u8; 2], text: &str) -> Vec<u8> {
    match start {
        [0xff, 0xfe] => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        [0xfe, 0xff] => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        _ => text.into(),
    }
}
