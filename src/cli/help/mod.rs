//! The parts of the help that `clap` cannot derive: headings for commands and options, examples, and a short `-h`.

mod options;

use clap::builder::StyledStr;

pub(super) use options::shorten_option_help;

/// The headings of the command list, each paired with the first command under it.
const HEADINGS: [(&str, &str); 7] = [
    ("demo", "Getting started"),
    ("console", "Back office"),
    ("watch", "Try a live table"),
    ("cut", "Prove a hand"),
    ("export", "Administration"),
    ("replay", "Test and measure"),
    ("completions", "Shell integration"),
];

/// Example command lines, one per line, without the program name.
const EXAMPLES: &str = include_str!("examples.txt");

/// Adds option headings and examples to each subcommand, and moves its detailed text from `-h` to `--help`.
pub(super) fn organize_help(root: clap::Command) -> clap::Command {
    root.mut_subcommands(|command| organize_subcommand("", command))
}

fn organize_subcommand(parents: &str, command: clap::Command) -> clap::Command {
    let path = format!("{parents}{} ", command.get_name());
    let command = options::group_by_heading(command).mut_subcommands(|command| organize_subcommand(&path, command));
    let examples: Vec<&str> = EXAMPLES.lines().filter(|line| line.starts_with(&path)).collect();
    if examples.is_empty() {
        return command;
    }
    let style = command.get_styles().get_header().to_owned();
    let examples = format!("{style}Examples:{style:#}\n  razz-dealer {}", examples.join("\n  razz-dealer "));
    let details = command.get_after_long_help().or(command.get_after_help());
    let details = details.map_or_default(|text| format!("\n\n{text}"));
    command
        .after_help(format!("{examples}\n\n`razz-dealer {path}--help` explains all options in full."))
        .after_long_help(examples + &details)
}

/// Builds the top-level help template, which lists the subcommands under their headings.
pub(super) fn build_help_template(commands: &clap::Command) -> StyledStr {
    let style = commands.get_styles().get_header().to_owned();
    let literal = commands.get_styles().get_literal().to_owned();
    let width = commands.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or_default();

    let entries = commands.get_subcommands().map(|command| {
        let name = command.get_name();
        let heading = HEADINGS.iter().find(|(first, _)| *first == name);
        let heading = heading.map_or_default(|(_, heading)| format!("\n{style}{heading}:{style:#}\n"));
        let about = command.get_about().map_or_default(ToString::to_string);
        format!("{heading}  {literal}{name:width$}{literal:#}  {about}\n")
    });

    let list = entries.collect::<Vec<_>>().concat();
    format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{list}\n\
         {style}Options:{style:#}\n{{options}}{{after-help}}"
    )
    .into()
}
