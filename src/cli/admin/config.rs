//! `razz-dealer config`: the options of `serve`, with their present values.

use std::ffi::OsStr;
use std::fmt::Write;

use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use toml_edit::Value;

use crate::cli::exit::CLEAN;
use crate::config::{ServeConfig, without_password};

/// The length of a line of comments.
const LINE: usize = 100;

/// Show the options of `serve`.
#[derive(Debug, clap::Subcommand)]
pub enum ConfigCommand {
    /// Print all options of `serve` with their present values and where these come from. The output is a file for
    /// `--config`. It never contains a password.
    Print(Options),
}

/// The options of `serve` in TOML.
#[derive(Clone, Debug)]
pub struct Options(String);

pub(in crate::cli) fn run(command: &ConfigCommand) -> u8 {
    let ConfigCommand::Print(Options(text)) = command;
    say!("{}", text.trim_end());
    CLEAN
}

impl Args for Options {
    fn augment_args(command: Command) -> Command {
        ServeConfig::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        ServeConfig::augment_args_for_update(command)
    }
}

impl FromArgMatches for Options {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Options, clap::Error> {
        // This also reports what is missing.
        ServeConfig::from_arg_matches(matches)?;
        let command = ServeConfig::augment_args(Command::new(""));
        Ok(Options(command.get_arguments().map(|arg| in_toml(arg, matches)).collect::<Vec<_>>().join("\n")))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Options::from_arg_matches(matches)?;
        Ok(())
    }
}

/// The help text of the option, and a line with its value.
fn in_toml(arg: &Arg, matches: &ArgMatches) -> String {
    let help = arg.get_long_help().or_else(|| arg.get_help()).map(ToString::to_string).unwrap_or_default();
    // `clap` leaves out the last full stop.
    let mut text = comment(&format!("{help}."));
    let (name, id) = (arg.get_long().unwrap_or_default(), arg.get_id().as_str());
    let owned = |value: &OsStr| value.to_string_lossy().into_owned();
    let (values, defaults): (Vec<String>, Vec<String>) = match arg.get_action() {
        ArgAction::SetTrue => (vec![matches.get_flag(id).to_string()], vec![false.to_string()]),
        _ => (
            matches.get_raw(id).into_iter().flatten().map(owned).collect(),
            arg.get_default_values().iter().map(|value| owned(value)).collect(),
        ),
    };
    let source = match matches.value_source(id) {
        Some(ValueSource::CommandLine) => format!("from --{name}"),
        Some(ValueSource::EnvVariable) => {
            format!("from {}", arg.get_env().map(|name| name.to_string_lossy()).unwrap_or_default())
        }
        Some(ValueSource::DefaultValue) if values != defaults => "from the file".to_owned(),
        _ => "default".to_owned(),
    };
    if let Some(secret) = values.iter().find(|value| arg.is_hide_env_values_set() && without_password(value) != **value)
    {
        // Without its password, the URL could mean another database.
        let _ = writeln!(text, "# {name} = {} # {source}, without its password", typed(&without_password(secret)));
        return text;
    }
    let values: Vec<Value> = values.iter().filter(|value| !value.is_empty()).map(|value| typed(value)).collect();
    let _ = match (arg.get_action(), &values[..]) {
        (_, []) => writeln!(text, "# {name} ="),
        (ArgAction::Append, values) => {
            writeln!(text, "{name} = {} # {source}", values.iter().collect::<toml_edit::Array>())
        }
        (_, [value, ..]) => writeln!(text, "{name} = {value} # {source}"),
    };
    text
}

/// A number or a switch without quotes, and anything else as a text.
fn typed(value: &str) -> Value {
    match (value.parse::<i64>(), value.parse::<bool>()) {
        (Ok(number), _) => number.into(),
        (_, Ok(switch)) => switch.into(),
        _ => value.into(),
    }
}

/// The text as comments, in lines of a fixed length.
fn comment(text: &str) -> String {
    let mut lines = String::new();
    let mut length = usize::MAX;
    for word in text.split_whitespace() {
        length = length.saturating_add(1 + word.chars().count());
        if length > LINE {
            length = 1 + word.chars().count();
            lines.push_str(if lines.is_empty() { "#" } else { "\n#" });
        }
        lines.extend([" ", word]);
    }
    lines + "\n"
}
