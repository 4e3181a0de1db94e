//! Groups the options of each command under headings, and keeps `-h` short.

use clap::{Arg, Command};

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

pub(super) fn group_by_heading(mut command: Command) -> Command {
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
pub(in crate::cli) fn shorten_option_help(command: Command) -> Command {
    command.mut_subcommands(shorten_option_help).mut_args(|arg| {
        let help = arg.get_help().map_or_default(ToString::to_string);
        let first = help.split(". ").next().unwrap_or_default().to_owned();
        arg.help(first).long_help(help).hide_env(true)
    })
}
