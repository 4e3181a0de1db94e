//! Parses options from the command line, the environment and the `--config` file, and reports all errors at once. For
//! `serve`, the report includes the results of its start-up checks, such as a missing certificate.

use std::convert::Infallible;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use clap::builder::ValueParser;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, CommandFactory, FromArgMatches};
use tracing::Level;

use super::args::file_kinds::InputFiles;
use super::exit::UNUSABLE;
use super::output::format_error_chain;
use super::serve::checks;
use super::{Cli, Command, help};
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
    let inputs = preview.as_ref().map(InputFiles::from_matches).unwrap_or_default();
    let (command, mut config_errors) = apply_config_file_if_used(command, preview.as_ref())
        .unwrap_or_else(|error| exit_with_errors(vec![error], &[], &inputs));
    config_errors.extend(preview.iter().flat_map(|preview| find_empty_overrides(&command, preview)));

    let parsed = command.clone().try_get_matches_from(&arguments);
    if config_errors.is_empty()
        && let Ok(matches) = &parsed
    {
        let cli = Cli::from_arg_matches(matches).unwrap_or_else(|error| exit_with_errors(vec![error], &[], &inputs));
        return Cli { inputs: InputFiles::from_matches(matches), ..cli };
    }

    let mut errors = config_errors;
    let invalid_options = collect_argument_errors(command.clone(), &arguments, parsed, &mut errors);
    let startup_errors = check_remaining_options(command, &arguments, &invalid_options);
    exit_with_errors(errors, &startup_errors, &inputs)
}

fn command_with_help(arguments: &[OsString]) -> clap::Command {
    let command = help::organize_help(Cli::command());
    if arguments.iter().any(|argument| argument == "-h") { help::shorten_option_help(command) } else { command }
}

/// Adds the error in `parsed` and all further ones to `errors`, and returns the names of the invalid options. `clap`
/// stops at the first error, so this lets the offending option accept any value, and parses again.
fn collect_argument_errors(
    mut command: clap::Command,
    arguments: &[OsString],
    mut parsed: Result<ArgMatches, clap::Error>,
    errors: &mut Vec<clap::Error>,
) -> Vec<String> {
    let mut invalid_options = Vec::new();
    while let Err(error) = parsed {
        let has_bad_value = matches!(error.kind(), ErrorKind::InvalidValue | ErrorKind::ValueValidation);
        let option = invalid_option_name(&error);
        let is_already_reported = has_bad_value && option.as_ref().is_some_and(|name| invalid_options.contains(name));
        if is_already_reported {
            break;
        }
        errors.push(error);
        invalid_options.extend(option.clone());

        // Parsing can only get past a bad value of a known option.
        if !has_bad_value {
            break;
        }
        let Some(name) = option else { break };
        command = map_options(command, &|arg| if arg.get_long() == Some(&name) { accept_any_value(arg) } else { arg });
        parsed = command.clone().try_get_matches_from(arguments);
    }
    invalid_options
}

/// Prints the errors from `clap` and from the start-up checks of `serve`, and exits the process.
fn exit_with_errors(mut errors: Vec<clap::Error>, others: &[String], inputs: &InputFiles) -> ! {
    errors.iter_mut().for_each(hide_password);
    errors.iter_mut().for_each(suggest_remedy);
    inputs.print_hints();
    if let ([error], []) = (&errors[..], others) {
        if !error.use_stderr() || !os::is_journal(&std::io::stderr()) {
            error.exit();
        }
        write_to_stderr(Level::ERROR, &error.to_string());
        std::process::exit(UNUSABLE.into());
    }

    let print = |line: &str| write_to_stderr(Level::ERROR, &format!("{line}\n"));
    print(&format!("error: {} options are invalid:", errors.len() + others.len()));
    for text in errors.iter().map(ToString::to_string) {
        // Keep only the first paragraph. The rest is the usage text or a pointer to `--help`.
        print(&format!("- {}", text.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ")));
    }
    for other in others {
        print(&format!("- {other}"));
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

/// Returns the long name of the option that `error` is about.
fn invalid_option_name(error: &clap::Error) -> Option<String> {
    // The text has the form `--cache-mib <MIB>`.
    let Some(ContextValue::String(text)) = error.get(ContextKind::InvalidArg) else { return None };
    text.split(' ').next()?.strip_prefix("--").map(str::to_owned)
}

/// Parses the arguments again without `invalid_options`, and returns the errors from the start-up checks of `serve`.
fn check_remaining_options(command: clap::Command, arguments: &[OsString], invalid_options: &[String]) -> Vec<String> {
    let mut command = reset_to_built_in_defaults(command, invalid_options);
    let kept_arguments = remove_options(arguments, invalid_options);

    let parsed = command.try_get_matches_from_mut(kept_arguments).and_then(|matches| Cli::from_arg_matches(&matches));
    let Ok(Cli { command: Command::Serve(config), .. }) = parsed else { return Vec::new() };
    let Err(problems) = checks::run_config_checks(&config) else { return Vec::new() };

    // Drop errors that mention an option removed above, because the checks would wrongly report that option as missing.
    let messages = problems.into_iter().map(|problem| format_error_chain(&problem.error));
    messages.filter(|text| !invalid_options.iter().any(|name| mentions_option(text, name))).collect()
}

/// Makes `invalid_options` ignore the environment and the configuration file.
fn reset_to_built_in_defaults(command: clap::Command, invalid_options: &[String]) -> clap::Command {
    let built_in_command = Cli::command();
    let built_in_options: Vec<&Arg> =
        built_in_command.find_subcommand("serve").into_iter().flat_map(clap::Command::get_arguments).collect();
    map_options(command, &|arg| {
        let is_invalid = invalid_options.iter().any(|name| arg.get_long() == Some(name));
        if !is_invalid {
            return arg;
        }
        match built_in_options.iter().find(|built_in| built_in.get_id() == arg.get_id()) {
            Some(built_in) => arg.env("").default_values(built_in.get_default_values().to_vec()),
            None => arg,
        }
    })
}

/// Returns the arguments without `invalid_options` and their values.
fn remove_options<'a>(arguments: &'a [OsString], invalid_options: &[String]) -> Vec<&'a OsString> {
    let mut kept_arguments = Vec::new();
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        let text = argument.to_string_lossy();
        let (name, has_value) = match text.split_once('=') {
            Some((name, _)) => (name, true),
            None => (&*text, false),
        };
        if !invalid_options.iter().any(|invalid| name.strip_prefix("--") == Some(invalid)) {
            kept_arguments.push(argument);
        } else if !has_value {
            // Also skip the option's value, which is the next argument.
            rest.next();
        }
    }
    kept_arguments
}

fn mentions_option(text: &str, name: &str) -> bool {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '-')
        .any(|word| word.strip_prefix("--") == Some(name))
}

fn accept_any_value(arg: Arg) -> Arg {
    match arg.get_action() {
        ArgAction::SetTrue => arg.value_parser(|_: &str| Ok::<_, Infallible>(true)),
        _ => arg.value_parser(ValueParser::os_string()),
    }
}

/// Applies `change` to every option of the command and its subcommands.
fn map_options(command: clap::Command, change: &dyn Fn(Arg) -> Arg) -> clap::Command {
    command.mut_args(change).mut_subcommands(|subcommand| map_options(subcommand, change))
}

/// Returns the path of the configuration file, which must be read before the other options are parsed.
fn config_file_path(matches: &ArgMatches) -> Option<PathBuf> {
    matches.get_one::<PathBuf>("config").filter(|path| !path.as_os_str().is_empty()).cloned()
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
