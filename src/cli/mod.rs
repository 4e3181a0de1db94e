//! The command-line interface. Each folder holds one group of commands, and `args` holds their shared options. The
//! command folders do not depend on each other.

/// Prints a line to standard output.
macro_rules! say {
    ($($arg:tt)*) => {
        $crate::cli::output::print(format_args!($($arg)*))
    };
}

mod admin;
mod args;
mod audit;
mod bytes;
mod console_server;
mod exit;
mod help;
mod lab;
mod named;
mod office;
mod output;
mod parse;
mod play;
mod progress;
mod serve;
mod shell;
mod signals;

use std::path::PathBuf;
use std::pin::Pin;
use std::sync::atomic::Ordering;

pub use admin::{config, health, keys, recover, tokens, void};
use anyhow::Context;
pub use audit::{cards, export, proof, reconcile, show, verify};
use clap::{Parser, Subcommand};
pub use exit::{CLEAN, FINDING, UNAVAILABLE, UNUSABLE, exit_code};
pub use lab::{load, replay, rng_report};
pub use output::{format_error_chain, print_final_error};
pub use parse::parse;
pub use play::{bots, demo, watch};

use crate::{os, telemetry};

/// The command line of `razz-dealer`.
#[derive(Debug, Parser)]
#[command(
    name = "razz-dealer",
    version,
    about = "Deals, referees and settles fixed-limit Razz for poker platforms over gRPC. Every deal can be proved.",
    after_help = "`razz-dealer COMMAND --help` explains a command.\n\n\
                  Exit codes: 0 success, 1 a problem was found, 2 invalid usage or unreadable input,\n\
                  3 something is unavailable.\n\n\
                  Start with `razz-dealer demo --web`. It starts a room with bots that you can open in your browser.\n\
                  Then run `razz-dealer serve` and call razz.dealer.v1 from any gRPC client. It supports reflection."
)]
pub struct Cli {
    /// Read options from this TOML file. `razz-dealer config print` writes one.
    #[arg(long, env = "RAZZ_CONFIG", value_name = "FILE", global = true, display_order = 900)]
    config: Option<PathBuf>,

    #[command(subcommand)]
    command: Command,

    #[arg(skip)]
    inputs: args::file_kinds::InputFiles,
}

/// The commands, in the order in which `--help` lists them. `help::HEADINGS` divides them into groups.
#[derive(Debug, Subcommand)]
enum Command {
    /// Play one hand through the real service and print it, or start a room in the browser with --web.
    #[command(after_help = "The database is temporary. The same --seed always produces the same cards and \
                            actions. The deck is then recorded as scripted. With --web, --seed determines only the \
                            bots' actions.")]
    Demo(demo::DemoArgs),
    /// Run the service until it receives SIGINT or SIGTERM.
    #[command(after_help = "Only one service at a time can use an SQLite file. A second one exits with code 3. \
                            Any number of services can share a Postgres database. Every option can also be set as an \
                            environment variable, or in the --config file.")]
    Serve(crate::config::ServeConfig),
    /// Check whether a service is ready. Exits with 0 if it is ready within 2 seconds, and with 3 otherwise.
    Health(health::HealthArgs),
    /// Set up a new dealer: its keys, schema, signed log, first token and configuration file.
    #[command(after_help = serve::init::HELP)]
    Init(Box<serve::init::InitArgs>),
    /// Run a temporary service for your platform's tests, in which you can choose the cards.
    #[command(after_help = "This is the real service with JSON calls enabled, plus SandboxService/ScriptHand. It \
                            ignores RAZZ_* and OTEL_* variables and configuration files, so it cannot touch real \
                            data.\n\n\
                            When it is ready, it prints one line of JSON with \"address\" and \"verifier_key\". \
                            SIGINT, SIGTERM or SIGHUP stops it at once, with exit code 0. It leaves no files behind.")]
    Sandbox(Box<serve::sandbox::SandboxArgs>),
    /// Show a hand street by street: cards, bets, and who won what.
    Show(Box<show::ShowArgs>),

    /// Serve the web console for a running service, to browse its tables, hands and players.
    #[command(after_help = "The console has no rights of its own. If the service requires tokens, visitors sign in \
                            with a token. `serve --console ADDR` runs both in one process.")]
    Console(Box<serve::console::ConsoleArgs>),
    /// List the tables of a running service, newest first.
    Tables(Box<office::lists::TablesArgs>),
    /// List the hands of a player, a table or a period, newest first.
    Hands(Box<office::lists::HandsArgs>),
    /// List the wallets and their balances.
    Wallets(Box<office::lists::WalletsArgs>),
    /// List the deposits, withdrawals, buy-ins and cash-outs of a player or a table, and who made them.
    Transfers(Box<office::lists::TransfersArgs>),
    /// List the deposits and withdrawals of all players, newest first.
    Payments(Box<office::lists::PaymentsArgs>),
    /// List who changed the seats and settings of a table, newest first.
    TableHistory(Box<office::lists::TableHistoryArgs>),
    /// Report the rake, sessions, pairs of players, suspicious pairs, the books, or a statement.
    #[command(subcommand)]
    Report(Box<office::report::Report>),
    #[command(flatten)]
    Staff(Box<office::staff::StaffCommand>),
    /// List suspensions, revocations, pauses and stops, newest first, with who requested each, when and why.
    StaffRecords(Box<office::lists::StaffRecordsArgs>),

    /// Show a table of a running service, live.
    #[command(after_help = "Press Ctrl-C to stop. If the output is not a terminal, each event is printed as a line. \
                            Set NO_COLOR=1 to turn colours off.")]
    Watch(watch::WatchArgs),
    /// Fill a table of a running service with simple players.
    #[command(
        after_help = "The bots share the table with real players. They deal the next hand, unless the table does \
                            so automatically.\n\nThe bots, their chips and their table cannot be deleted, so the \
                            command refuses a service that has access control and other wallets."
    )]
    Bots(bots::BotsArgs),

    /// Cut each deck that you are dealt from with a client seed, to check that the deal was not rigged.
    Cut(Box<play::cut::CutArgs>),
    /// Write an evidence file with which anyone can verify a whole hand offline.
    Evidence(Box<audit::evidence::EvidenceArgs>),
    /// Verify evidence files and card proofs offline.
    Verify(verify::VerifyArgs),
    /// Create the key of the signed log, start the log, and print or watch its checkpoints.
    #[command(subcommand)]
    Tlog(audit::tlog::Tlog),
    /// List who opened which deck, when and why.
    Openings(Box<audit::openings::OpeningsArgs>),
    /// Write proofs of a hand's cards to files, from a service or from a database.
    Proof(Box<proof::ProofArgs>),
    /// Create a player's card key, and decrypt the cards that were encrypted for it.
    #[command(subcommand)]
    Cards(cards::Cards),

    /// Export hands to files, in formats that other programs can read.
    Export(Box<export::ExportArgs>),
    /// Check that the records, balances and signed log of a database agree, and list each difference.
    Reconcile(Box<reconcile::ReconcileArgs>),
    /// Copy an SQLite database while it is in use, and check the copy.
    Backup(admin::backup::BackupArgs),
    /// Take the steps of a restore, or list the open hands and settle those that are due.
    Recover(recover::RecoverArgs),
    /// Cancel a hand on a running service, and refund every player's chips.
    Void(void::VoidArgs),
    /// Manage the keys that encrypt decks.
    #[command(subcommand)]
    Keys(keys::Keys),
    /// Show the options of `serve`.
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Issue tokens for callers if you have no identity provider, or revoke tokens from any issuer.
    #[command(subcommand)]
    Tokens(TokenCommand),
    /// Update the schema of a Postgres database, using the role that owns it.
    Migrate(admin::migrate::MigrateArgs),

    /// Replay recorded hands (PHH files, variant FR), and compare the results.
    Replay(replay::ReplayArgs),
    /// Shuffle many times as the service does, and test the results statistically.
    #[command(after_help = "If the shuffle fails a test, the exit code is 1. A fair shuffle fails in about one of \
                            10,000 runs.")]
    RngReport(rng_report::RngReportArgs),
    /// Play many tables concurrently through the real service, and measure its performance.
    #[command(
        after_help = "Never use this command on a real room. It creates tables, players and chips, and they cannot \
                      be deleted. It refuses a database with wallets that it did not create, unless you add \
                      --allow-live-room.\n\n\
                      A request that gets no response is retried with the same request_id, at another address if \
                      there are several. Exit codes: 1 if the service rejects a request, 3 if it does not respond \
                      for a minute."
    )]
    Load(load::LoadArgs),

    /// Print a shell completion script.
    Completions(shell::CompletionsArgs),
    /// Write the manual pages of all commands to a folder.
    Man(shell::ManArgs),
}

#[derive(Debug, Subcommand)]
enum TokenCommand {
    #[command(flatten)]
    Offline(tokens::Tokens),
    /// Write a private HTML file with a console sign-in link and QR code for each person.
    Invite(Box<admin::invite::InviteArgs>),
    #[command(flatten)]
    AtService(Box<office::staff::RevocationCommand>),
}

/// Runs the command and returns its exit code.
///
/// # Errors
/// Any error that stops the command. [`exit_code`] maps it to an exit code.
pub async fn run(cli: Cli) -> anyhow::Result<u8> {
    run_boxed(cli).await
}

/// Boxes the command's future so that it is compiled only here. Without `dyn`, an async body is compiled again in each
/// crate that polls it.
fn run_boxed(cli: Cli) -> Pin<Box<dyn Future<Output = anyhow::Result<u8>>>> {
    let Cli { command, inputs, .. } = cli;
    Box::pin(async move {
        let result = inputs.add_hints(args::error_hints::with_error_hints(Box::pin(dispatch(command))).await);
        telemetry::flush_stderr();
        result
    })
}

async fn dispatch(command: Command) -> anyhow::Result<u8> {
    os::disable_core_dumps().context("cannot disable core dumps, which would contain keys")?;

    let code = match command {
        Command::Serve(config) => serve::run(&config).await?,
        Command::Init(args) => Box::pin(serve::init::run(&args)).await?,
        Command::Sandbox(args) => Box::pin(serve::sandbox::run(&args)).await?,
        Command::Console(args) => Box::pin(serve::console::run(*args)).await?,
        Command::Health(args) => health::run(&args).await,
        Command::Demo(args) => signals::run_until_signal(Box::pin(demo::run(args))).await?,
        Command::Watch(args) => signals::run_until_signal(Box::pin(watch::run(args))).await?,
        Command::Bots(args) => Box::pin(bots::run(args)).await?,
        Command::Cut(args) => Box::pin(play::cut::run(&args)).await?,
        Command::Replay(args) => signals::run_until_signal(Box::pin(replay::run(args))).await?,
        Command::Migrate(args) => admin::migrate::run(&args).await?,
        Command::Backup(args) => signals::run_until_signal(Box::pin(admin::backup::run(&args))).await?,
        Command::Recover(args) => recover::run(&args).await?,
        Command::Void(args) => void::run(&args).await?,
        Command::Keys(keys) => keys::run(&keys).await?,
        Command::Config(config::ConfigCommand::Print(options)) => {
            serve::checks::validate_for_config_print(&options.config, options.is_strict)?;
            config::print(&options)
        }
        Command::Cards(cards) => cards::run(&cards)?,
        Command::Tokens(TokenCommand::Offline(tokens)) => tokens::run(&tokens)?,
        Command::Tokens(TokenCommand::Invite(args)) => admin::invite::run(&args)?,
        Command::Tokens(TokenCommand::AtService(change)) => Box::pin(office::staff::run_revocation(*change)).await?,
        Command::Staff(change) => Box::pin(office::staff::run(*change)).await?,
        Command::StaffRecords(args) => Box::pin(office::lists::list_staff_records(&args)).await?,
        Command::Load(args) => signals::run_until_signal(Box::pin(load::run(args))).await?,
        Command::Export(args) => signals::run_until_signal(Box::pin(export::run(*args))).await?,
        Command::Reconcile(args) => reconcile::run(*args).await?,
        Command::Show(args) => show::run(&args).await?,
        Command::Tables(args) => Box::pin(office::lists::list_tables(&args)).await?,
        Command::Hands(args) => Box::pin(office::lists::list_hands(&args)).await?,
        Command::Wallets(args) => Box::pin(office::lists::list_wallets(&args)).await?,
        Command::Transfers(args) => Box::pin(office::lists::list_transfers(&args)).await?,
        Command::Payments(args) => Box::pin(office::lists::list_payments(&args)).await?,
        Command::TableHistory(args) => Box::pin(office::lists::list_table_history(&args)).await?,
        Command::Report(report) => Box::pin(office::report::run(&report)).await?,
        Command::Evidence(args) => signals::run_until_signal(Box::pin(audit::evidence::run(&args))).await?,
        Command::Openings(args) => Box::pin(audit::openings::run(&args)).await?,
        Command::Tlog(command) => audit::tlog::run(&command).await?,
        Command::Proof(args) => proof::run(&args).await?,
        Command::Verify(args) => verify::run(args)?,
        Command::RngReport(args) => rng_report::run(&args)?,
        Command::Completions(args) => shell::print_completions(args),
        Command::Man(args) => shell::write_man_pages(&args)?,
    };

    Ok(if output::OUTPUT_FAILED.load(Ordering::Relaxed) { UNAVAILABLE } else { code })
}
