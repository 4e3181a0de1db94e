//! Parses options from the command line, the environment and the `--config` file.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, CommandFactory, FromArgMatches};
use tracing::Level;

use super::args::file_kinds::InputFiles;
use super::exit::UNUSABLE;
use super::{Cli, help};
use crate::config::{FileOption, ServeConfig, has_secret_key, load_file, read_file};
use crate::os;
use crate::telemetry::write_to_stderr;

/// Parses the command line, and exits the process with code 2 on a usage error. The error message quotes the invalid
/// value, unless it may contain a password.
pub fn parse() -> Cli {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    let command = command_with_help(&arguments);

    // Parse once while ignoring errors, to find the configuration file that supplies the defaults.
    let preview = Cli::command().ignore_errors(true).try_get_matches_from(&arguments).ok();
    let inputs = preview.as_ref().map_or_default(InputFiles::from_matches);
    let (command, mut errors) = apply_config_file_if_used(command, preview.as_ref())
        .unwrap_or_else(|error| exit_with_errors(vec![error], &inputs));
    errors.extend(preview.iter().flat_map(|preview| find_empty_overrides(&command, preview)));

    let parsed = command
        .try_get_matches_from(&arguments)
        .and_then(|matches| Ok(Cli { inputs: InputFiles::from_matches(&matches), ..Cli::from_arg_matches(&matches)? }));
    match parsed {
        Ok(cli) if errors.is_empty() => cli,
        parsed => exit_with_errors(errors.into_iter().chain(parsed.err()).collect(), &inputs),
    }
}

fn command_with_help(arguments: &[OsString]) -> clap::Command {
    let is_given = |word: &str| arguments.iter().any(|argument| argument == word);
    let command = help::organize_help(Cli::command(), is_given);
    if is_given("-h") { help::shorten_option_help(command) } else { command }
}

/// Prints the errors, and exits the process.
fn exit_with_errors(mut errors: Vec<clap::Error>, inputs: &InputFiles) -> ! {
    errors.iter_mut().for_each(hide_password);
    errors.iter_mut().for_each(suggest_remedy);
    inputs.print_hints();
    if let [error] = &errors[..] {
        if !error.use_stderr() || !os::is_journal(&std::io::stderr()) {
            error.exit();
        }
        write_to_stderr(Level::ERROR, &error.to_string());
        std::process::exit(UNUSABLE.into());
    }

    let print = |line: &str| write_to_stderr(Level::ERROR, &format!("{line}\n"));
    print(&format!("error: at least {} options are invalid:", errors.len()));
    for text in errors.iter().map(ToString::to_string) {
        // Keep only the first paragraph. The rest is the usage text or a pointer to `--help`.
        print(&format!("- {}", text.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ")));
    }
    std::process::exit(UNUSABLE.into());
}

/// Adds a tip if the error is about an option or a command that does not exist, but that users are likely to try.
fn suggest_remedy(error: &mut clap::Error) {
    let unknown = match error.kind() {
        ErrorKind::UnknownArgument => error.get(ContextKind::InvalidArg),
        ErrorKind::InvalidSubcommand => error.get(ContextKind::InvalidSubcommand),
        _ => None,
    };
    let Some(ContextValue::String(unknown)) = unknown else { return };

    let tip = match unknown.as_str() {
        "--tls" | "--ca" => {
            "to connect with TLS, `health` takes --tls; other commands take --ca FILE or --connect https://..."
        }
        "--port" | "-p" | "--host" | "--bind" | "--address" => {
            "a server takes --listen IP:PORT, as in --listen 127.0.0.1:50051; its clients take --connect HOST:PORT"
        }
        "deposit" | "withdraw" => {
            "to deposit or withdraw chips, use the console (`serve --console ADDR`), or call WalletService/Deposit or \
             WalletService/Withdraw with a client library, or with curl (`serve --http-json`)"
        }
        _ => return,
    };

    // A name that is merely spelt alike would mislead, such as `demo` for `deposit`.
    error.remove(ContextKind::SuggestedArg);
    error.remove(ContextKind::SuggestedSubcommand);
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
}

fn hide_password(error: &mut clap::Error) {
    for kind in [ContextKind::InvalidArg, ContextKind::InvalidValue, ContextKind::InvalidSubcommand] {
        let Some(ContextValue::String(given)) = error.get(kind) else { continue };
        if has_secret_key(given) {
            error.insert(kind, ContextValue::String("(a secret key)".to_owned()));
        } else if may_contain_password(given) {
            error.insert(kind, ContextValue::String("(a URL or a password)".to_owned()));
        }
    }
}

fn may_contain_password(given: &str) -> bool {
    let given = given.to_lowercase();
    ["@", "://", "password", "passwd", "pwd"].iter().any(|sign| given.contains(sign))
}

/// Applies `change` to every option of the command and its subcommands.
fn map_options(command: clap::Command, change: &dyn Fn(Arg) -> Arg) -> clap::Command {
    command.mut_args(change).mut_subcommands(|subcommand| map_options(subcommand, change))
}

/// Returns the path of the configuration file, which must be read before the other options are parsed.
fn config_file_path(matches: &ArgMatches) -> Option<PathBuf> {
    matches.get_one::<PathBuf>("config").filter(|path| !path.is_empty()).cloned()
}

/// Calls [`apply_config_file`] if `preview` names a configuration file, and its subcommand uses one.
fn apply_config_file_if_used(
    command: clap::Command,
    preview: Option<&ArgMatches>,
) -> Result<(clap::Command, Vec<clap::Error>), clap::Error> {
    // `sandbox` and `init` ignore the configuration file. In a start script, `RAZZ_CONFIG` may point to a file that
    // `init` has yet to write.
    if matches!(preview.and_then(ArgMatches::subcommand_name), Some("sandbox" | "init")) {
        return Ok((command.mut_arg("config", |arg| arg.env(None)), Vec::new()));
    }

    match preview.and_then(config_file_path) {
        Some(path) => apply_config_file(command, &path),
        None => Ok((command, Vec::new())),
    }
}

/// Uses the values in the configuration file as defaults, and returns an error for each unknown or invalid entry. The
/// defaults also apply to other commands that share an option with `serve`.
fn apply_config_file(
    mut command: clap::Command,
    path: &Path,
) -> Result<(clap::Command, Vec<clap::Error>), clap::Error> {
    let file_error = |command: &mut clap::Command, message: String| {
        command.error(ErrorKind::ValueValidation, format!("{}: {message}", path.display()))
    };
    let text = load_file(path).map_err(|error| file_error(&mut command, error.to_string()))?;
    let (options, mistakes) = read_file(&text).map_err(|problem| file_error(&mut command, problem.to_string()))?;

    let serve = command.find_subcommand("serve").into_iter().flat_map(clap::Command::get_arguments);
    let serve_args: Vec<Arg> = serve.cloned().collect();
    let mut file_defaults: Vec<(&Arg, FileOption)> = Vec::new();
    let mut errors: Vec<_> = mistakes.iter().map(|problem| file_error(&mut command, problem.to_string())).collect();
    for option in options {
        let Some(arg) = serve_args.iter().find(|arg| arg.get_long() == Some(&option.name)) else {
            let message = format!("line {}: `serve` has no option {:?}", option.line, option.name);
            errors.push(file_error(&mut command, message));
            continue;
        };
        if option.values.len() == 1 || matches!(arg.get_action(), ArgAction::Append) {
            file_defaults.push((arg, option));
        } else {
            errors.push(file_error(&mut command, format!("line {}: {} takes one value", option.line, option.name)));
        }
    }

    Ok((set_defaults(command, &file_defaults), errors))
}

/// Returns an error for each empty value of `serve` that would override a real one. Scripts often pass on unset
/// variables, and this would turn off the check of the issuer, the log key or a webhook. Ignoring the empty value is
/// no safer, because it may be meant to turn a webhook off.
fn find_empty_overrides(command: &clap::Command, preview: &ArgMatches) -> Vec<clap::Error> {
    let matches = preview.subcommand_matches("serve");
    let matches = matches.or_else(|| preview.subcommand_matches("config")?.subcommand_matches("print"));
    let Some((matches, serve)) = matches.zip(command.find_subcommand("serve")) else { return Vec::new() };
    let built_in = ServeConfig::augment_args(clap::Command::new("serve"));
    let is_empty = |value: &OsStr| value.to_string_lossy().trim().is_empty();

    let errors = built_in.get_arguments().filter_map(|arg| {
        let id = arg.get_id().as_str();
        let mut given = matches.get_raw(id)?.peekable();
        if given.peek().is_none() || !given.all(is_empty) {
            return None;
        }

        // The configuration file's values have replaced the built-in defaults.
        let saved = serve.get_arguments().find(|other| other.get_id() == id)?.get_default_values();
        let is_off = |value: &OsStr| is_empty(value) || (!arg.get_action().takes_values() && value == "false");
        let is_in_file = saved != arg.get_default_values() && !saved.iter().all(|value| is_off(value));
        let (name, variable) = (arg.get_long()?, arg.get_env()?.to_str()?);
        let is_in_variable = std::env::var_os(variable).is_some_and(|value| !is_empty(&value));

        let (empty, other) = match matches.value_source(id)? {
            ValueSource::CommandLine if is_in_variable => (format!("--{name}"), variable.to_owned()),
            ValueSource::CommandLine if is_in_file => (format!("--{name}"), format!("{name} in the --config file")),
            ValueSource::EnvVariable if is_in_file => (variable.to_owned(), format!("{name} in the --config file")),
            _ => return None,
        };
        let message = format!("{empty} is empty, but would override {other}: remove one of them\n");
        Some(clap::Error::raw(ErrorKind::ValueValidation, message))
    });
    errors.collect()
}

/// Sets the default of each given option of `serve`, in every command that has the option.
fn set_defaults(command: clap::Command, file_defaults: &[(&Arg, FileOption)]) -> clap::Command {
    map_options(command, &|arg| {
        // Compare the environment variable as well as the name, because `load` has an unrelated `--database` option
        // that reads no variable.
        let is_same = |known: &Arg| known.get_long() == arg.get_long() && known.get_env() == arg.get_env();
        match file_defaults.iter().find(|(known, _)| is_same(known)) {
            Some((_, option)) => arg.required(false).default_values(option.values.clone()),
            None => arg,
        }
    })
}
