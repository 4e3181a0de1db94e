//! What `clap` cannot derive for the help: headings for commands, and options that only some commands hide.

use clap::Args;
use clap::builder::StyledStr;

use crate::config::PostgresConfig;

/// The headings, each with the first command below it.
const HEADINGS: [(&str, &str); 7] = [
    ("demo", "Every day"),
    ("console", "The back office"),
    ("watch", "Try a live table"),
    ("cut", "Prove a hand"),
    ("export", "Look after a database"),
    ("replay", "Test and measure"),
    ("completions", "Your shell"),
];

/// The commands that people run to read a database. `list` is that of `keys`.
const READERS: [&str; 7] = ["show", "evidence", "openings", "proof", "export", "reconcile", "list"];

/// Leaves the tuning options of the database out of `-h` for the [`READERS`]. `--help` still has them.
pub(super) fn hide_tuning(command: clap::Command) -> clap::Command {
    if !READERS.contains(&command.get_name()) {
        return command.mut_subcommands(hide_tuning);
    }
    let tuning = PostgresConfig::augment_args(clap::Command::new(""));
    command.mut_args(|arg| {
        let is_tuning = tuning.get_arguments().any(|option| option.get_id() == arg.get_id());
        if is_tuning { arg.hide_short_help(true) } else { arg }
    })
}

/// The template of the help text, with the subcommands of this command.
pub(super) fn template(commands: &clap::Command) -> StyledStr {
    let style = commands.get_styles().get_header().to_owned();
    let literal = commands.get_styles().get_literal().to_owned();
    let width = commands.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or_default();
    let entry = |command: &clap::Command| {
        let name = command.get_name();
        let heading = HEADINGS.iter().find(|(first, _)| *first == name);
        let heading = heading.map(|(_, heading)| format!("\n{style}{heading}:{style:#}\n")).unwrap_or_default();
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        format!("{heading}  {literal}{name:width$}{literal:#}  {about}\n")
    };
    let list = commands.get_subcommands().map(entry).collect::<Vec<_>>().concat();
    format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{list}\n\
         {style}Options:{style:#}\n{{options}}{{after-help}}"
    )
    .into()
}
