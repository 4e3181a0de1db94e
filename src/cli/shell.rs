//! Generates shell completions and manual pages.

use std::path::PathBuf;

use anyhow::Context;
use clap::CommandFactory;
use clap_complete::Shell;

use super::exit::CLEAN;
use super::{Cli, help};

/// Options of `completions`.
#[derive(Clone, Copy, Debug, clap::Args)]
#[command(after_help = "\
For example:
  bash  razz-dealer completions bash >~/.local/share/bash-completion/completions/razz-dealer
  fish  razz-dealer completions fish >~/.config/fish/completions/razz-dealer.fish
  zsh   razz-dealer completions zsh >_razz-dealer    (in a folder of $fpath)
Create the folder first if it does not exist. Then start a new shell.")]
pub struct CompletionsArgs {
    /// The shell to generate the script for.
    #[arg(value_name = "SHELL")]
    shell: Shell,
}

/// Options of `man`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
For example: `razz-dealer man ~/.local/share/man/man1`, and then `man razz-dealer` or `man razz-dealer-serve`.")]
pub struct ManArgs {
    /// The output folder. It is created if it does not exist, and existing pages are replaced.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

/// Prints the completion script for a shell.
pub(super) fn print_completions(args: CompletionsArgs) -> u8 {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "razz-dealer", &mut script);
    // For bash, clap_complete 4.6 spells the hyphen in our name in two ways, so no subcommand's case would match.
    let script = String::from_utf8_lossy(&script).replace("razz__subcmd__dealer", "razz__dealer");
    say!("{}", script.trim_end());
    CLEAN
}

/// Writes a manual page for each command.
///
/// # Errors
/// If a file cannot be written.
pub(super) fn write_man_pages(args: &ManArgs) -> anyhow::Result<u8> {
    let place = || format!("folder {}", args.folder.display());
    std::fs::create_dir_all(&args.folder).with_context(place)?;
    clap_mangen::generate_to(help::organize_help(Cli::command(), |_| true), &args.folder).with_context(place)?;
    say!("{}", args.folder.join("razz-dealer.1").display());
    Ok(CLEAN)
}
