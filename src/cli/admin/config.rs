//! `razz-dealer config`: prints the options of `serve` with their current values.

use std::any::TypeId;
use std::ffi::OsStr;
use std::fmt::Write;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use toml_edit::Value;

use crate::cli::exit::CLEAN;
use crate::config::{ServeConfig, WebhooksConfig, without_password};

/// The maximum width of a comment line in the output.
const COMMENT_WIDTH: usize = 100;
const STRICT_FLAG: &str = "strict";

/// Show the options of `serve`.
#[derive(Debug, clap::Subcommand)]
pub enum ConfigCommand {
    /// Print every option of `serve` with its current value and where that value comes from. The output can be used as
    /// a `--config` file, and never contains a password.
    ///
    /// The options are validated as `serve` would validate them, and an invalid value is an error. A missing key file
    /// or option only causes a warning, because it may be present on the machine where the dealer runs.
    Print(Options),
}

/// The options of `serve`, parsed and rendered as TOML.
#[derive(Clone, Debug)]
pub struct Options {
    text: String,
    pub(in crate::cli) config: Box<ServeConfig>,
    /// Whether warnings are treated as errors.
    pub(in crate::cli) is_strict: bool,
}

pub(in crate::cli) fn print(options: &Options) -> u8 {
    say!("{}", options.text.trim_end());
    CLEAN
}

fn strict_arg() -> Arg {
    let help = "Fail on anything that `serve` would reject on this machine, such as a missing key file";
    Arg::new(STRICT_FLAG).long(STRICT_FLAG).action(ArgAction::SetTrue).help(help)
}

impl Args for Options {
    fn augment_args(command: Command) -> Command {
        ServeConfig::augment_args(command).arg(strict_arg())
    }

    fn augment_args_for_update(command: Command) -> Command {
        ServeConfig::augment_args_for_update(command).arg(strict_arg())
    }
}

impl FromArgMatches for Options {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Options, clap::Error> {
        // Parsing the configuration also reports missing options.
        let config = Box::new(ServeConfig::from_arg_matches(matches)?);
        let command = ServeConfig::augment_args(Command::new(""));
        let options: Result<Vec<_>, _> = command.get_arguments().map(|arg| render_option(arg, matches)).collect();
        Ok(Options { text: options?.join("\n"), config, is_strict: matches.get_flag(STRICT_FLAG) })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Options::from_arg_matches(matches)?;
        Ok(())
    }
}

/// Renders one option as TOML: its help text as a comment, followed by its value.
fn render_option(arg: &Arg, matches: &ArgMatches) -> Result<String, clap::Error> {
    let help = arg.get_long_help().or_else(|| arg.get_help()).map_or_default(ToString::to_string);
    // `clap` strips the final full stop, so add it back.
    let mut text = wrap_as_comment(&format!("{help}."));

    let name = arg.get_long().unwrap_or_default();
    let id = arg.get_id().as_str();
    if matches.get_raw(id).into_iter().flatten().any(|value| value.to_str().is_none()) {
        let message = format!("--{name} is not UTF-8, so a TOML file cannot hold it\n");
        return Err(clap::Error::raw(ErrorKind::InvalidUtf8, message));
    }

    let to_string = |value: &OsStr| value.to_string_lossy().into_owned();
    let (values, defaults): (Vec<String>, Vec<String>) = match arg.get_action() {
        ArgAction::SetTrue => (vec![matches.get_flag(id).to_string()], vec![false.to_string()]),
        _ => (
            matches.get_raw(id).into_iter().flatten().map(to_string).collect(),
            arg.get_default_values().iter().map(|value| to_string(value)).collect(),
        ),
    };

    let source = describe_source(arg, matches.value_source(id), values != defaults);
    if let Some((value, caveat)) = redact_secrets(arg, &values) {
        // Comment out the line, because without its secrets a URL could refer to something else.
        let _ = writeln!(text, "# {name} = {value} # {source}, {caveat}");
        if id == "database" {
            text.push_str("database = \"\" # fill this in: without the line, the dealer would start on SQLite\n");
        }
        return Ok(text);
    }

    // Omit an empty value only if the default is also empty.
    let has_default = defaults.iter().any(|default| !default.is_empty());
    let shown = values.iter().filter(|value| has_default || !value.is_empty());
    let toml_values: Vec<Value> = shown.map(|value| to_toml_value(arg, value)).collect();
    let _ = match (arg.get_action(), &toml_values[..]) {
        (_, []) => writeln!(text, "# {name} ="),
        (ArgAction::Append, values) => {
            writeln!(text, "{name} = {} # {source}", values.iter().collect::<toml_edit::Array>())
        }
        (_, [value, ..]) => writeln!(text, "{name} = {value} # {source}"),
    };
    Ok(text)
}

fn describe_source(arg: &Arg, source: Option<ValueSource>, differs_from_default: bool) -> String {
    match source {
        Some(ValueSource::CommandLine) => format!("from --{}", arg.get_long().unwrap_or_default()),
        Some(ValueSource::EnvVariable) => {
            format!("from {}", arg.get_env().map_or_default(|name| name.to_string_lossy()))
        }
        // The configuration file's values reach `clap` as defaults, which replace the built-in ones.
        Some(ValueSource::DefaultValue) if differs_from_default => "from the file".to_owned(),
        _ => "default".to_owned(),
    }
}

/// If the option may contain a secret, returns its value without the secret, and a note on what was left out.
fn redact_secrets(arg: &Arg, values: &[String]) -> Option<(Value, &'static str)> {
    let id = arg.get_id().as_str();
    if id == "webhook_url" && values.iter().any(|value| !value.is_empty()) {
        let urls: toml_edit::Array = values.iter().filter_map(|url| WebhooksConfig::without_credentials(url)).collect();
        return Some((Value::Array(urls), "without credentials and path"));
    }

    // Hide the proxy's user name as well as its password, because the name alone can be a token.
    if id == "https_proxy"
        && let Some(url) = values.first()
        && let Some((_, server)) = url.rsplit_once('@')
    {
        return Some((to_toml_value(arg, server), "only its host and port"));
    }

    let may_hold_password = arg.is_hide_env_values_set();
    if may_hold_password && let Some(secret) = values.iter().find(|value| without_password(value) != **value) {
        return Some((to_toml_value(arg, &without_password(secret)), "without its password"));
    }
    None
}

/// Converts `value` to the TOML type of the option. For example, `007` stays a string unless the option is numeric.
fn to_toml_value(arg: &Arg, value: &str) -> Value {
    let kind = arg.get_value_parser().type_id();
    let is_number = [TypeId::of::<u32>(), TypeId::of::<u64>()].iter().any(|number| kind == *number);
    match (value.parse::<i64>(), value.parse::<bool>()) {
        (Ok(number), _) if is_number => number.into(),
        (_, Ok(switch)) if kind == TypeId::of::<bool>() => switch.into(),
        _ => value.into(),
    }
}

/// Formats `text` as TOML comment lines, wrapped at `COMMENT_WIDTH` characters.
fn wrap_as_comment(text: &str) -> String {
    let mut lines = String::new();
    let mut length = usize::MAX;
    for word in text.split_whitespace() {
        length = length.saturating_add(1 + word.chars().count());
        if length > COMMENT_WIDTH {
            length = 1 + word.chars().count();
            lines.push_str(if lines.is_empty() { "#" } else { "\n#" });
        }
        lines.extend([" ", word]);
    }
    lines + "\n"
}
