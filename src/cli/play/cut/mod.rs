//! `razz-dealer cut`: cuts the deck of each hand for one player, and saves the receipts.

mod printer;
mod receipts_file;

use std::path::PathBuf;

use anyhow::Context;

use crate::cli::args::access::AccessArgs;
use crate::cli::args::{parse_player, parse_table};
use crate::cli::exit::CLEAN;
use crate::cli::signals::stop_signal;
use crate::client::{Address, Client};
use crate::cutter::{Cutter, run_cutter};
use crate::engine::PlayerId;
use crate::ledger::TableId;
use crate::os::shell_quote;
use crate::pb;
use printer::Printer;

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
    receipts_file::load_or_create(&args.receipts, &mut cutter).with_context(name)?;
    printer.print(format!("Cutting for {player} at table {}. Press Ctrl-C to stop.", args.table));
    let save = |lines: &str| receipts_file::append(&args.receipts, lines).with_context(name);
    run_cutter(client, cutter, save, |notice| printer.print_notice(&notice)).await
}

/// Returns the ID of the player that the token or client certificate identifies.
async fn fetch_caller_id(client: &mut Client) -> anyhow::Result<PlayerId> {
    let info = client.server.get_server_info(pb::GetServerInfoRequest {}).await?.into_inner();
    PlayerId::new(&info.player_id).context("no player was specified: use --player, or a player's token in --token-file")
}
