//! The parts of the help that `clap` cannot derive: headings for commands and options, examples, and a short `-h`.

use clap::builder::StyledStr;
use clap::{Arg, Command};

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

/// Lists the subcommands under their headings. Adds option headings and examples to those that `is_wanted` names, and
/// moves their detailed text from `-h` to `--help`. For all of them, that takes longer than most commands do.
pub(super) fn organize_help(root: clap::Command, is_wanted: impl Fn(&str) -> bool) -> clap::Command {
    let template = build_help_template(&root);
    let organize =
        |command: Command| if is_wanted(command.get_name()) { organize_subcommand("", command) } else { command };
    root.help_template(template).mut_subcommands(organize)
}

fn organize_subcommand(parents: &str, command: clap::Command) -> clap::Command {
    let path = format!("{parents}{} ", command.get_name());
    let command = group_by_heading(command).mut_subcommands(|command| organize_subcommand(&path, command));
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
fn build_help_template(commands: &clap::Command) -> StyledStr {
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

/// The option groups: a heading, the options that `-h` shows, and the options that only `--help` shows. Ungrouped
/// options are listed first.
const GROUPS: [(&str, &str, &str); 11] = [
    ("Connection", "connect ca token-file", "certificate certificate-key timeout"),
    ("Keys", "key-file tlog-key-file", "old-verifier-key witness-file"),
    ("TLS", "tls-certificate tls-key", "client-ca plain-http"),
    ("Authentication", "token-keys", "token-audience token-issuer token-roles-claim token-client-id trust-callers"),
    ("Browsers and JSON", "console http-json", "grpc-web-origin"),
    ("Monitoring", "metrics-listen", "otlp-endpoint log log-json"),
    (
        "Postgres",
        "",
        "migrate owner-database database-pooler database-connections database-writers database-timeout-ms \
         database-wait-ms database-outage-seconds",
    ),
    ("Currencies", "", "cash-currency"),
    ("Webhooks", "", "webhook-url webhook-secret-file webhook-from-now webhook-allow-http webhook-timeout-ms"),
    ("Outgoing proxy", "", "https-proxy no-proxy"),
    (
        "Limits",
        "",
        "max-connections max-connections-per-address max-connection-age max-commands cache-mib player-rate \
         player-calls player-streams platform-rate platform-calls platform-streams",
    ),
];

/// The minimum number of options for which a command's help has headings.
const MIN_OPTIONS: usize = 6;

fn group_by_heading(mut command: Command) -> Command {
    if command.get_arguments().count() < MIN_OPTIONS {
        return command;
    }

    let is_init = command.get_name() == "init";
    command = command.mut_args(|arg| {
        let order = if arg.get_long() == Some("database") { 0 } else { arg.get_display_order() + 1 };
        arg.display_order(order)
    });

    for (heading, common, rare) in GROUPS {
        for (order, name) in common.split_whitespace().chain(rare.split_whitespace()).enumerate() {
            let found = command.get_arguments().find(|arg| arg.get_long() == Some(name));
            let Some(id) = found.map(Arg::get_id).cloned() else { continue };
            let is_common = order < common.split_whitespace().count()
                || (is_init && matches!(name, "owner-database" | "cash-currency"));
            // `mut_arg` also moves the option to the end, which puts the headings in order.
            command = command.mut_arg(id, |arg| {
                // Set the long help text, because manual pages need it to describe an option that is hidden from `-h`.
                let help = arg.get_long_help().or(arg.get_help()).cloned().unwrap_or_default();
                arg.help_heading(heading).display_order(order).hide_short_help(!is_common).long_help(help)
            });
        }
    }
    command
}

/// Shortens each option's help to its first sentence and hides its environment variable. Use this only for `-h`: `clap`
/// cannot hide variables in `-h` without also hiding them in `--help`.
pub(super) fn shorten_option_help(command: Command) -> Command {
    command.mut_subcommands(shorten_option_help).mut_args(|arg| {
        let help = arg.get_help().map_or_default(ToString::to_string);
        let first = help.split(". ").next().unwrap_or_default().to_owned();
        arg.help(first).long_help(help).hide_env(true)
    })
}
