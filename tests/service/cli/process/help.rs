//! Tests of the help text, the shell completions and the manual pages.

use std::process::Command;

use clap::{CommandFactory, Parser};
use razz_dealer::internal::cli::Cli;
use support::command::OutputWithTimeout;

use super::{assert_contains, run_expecting};

#[test]
fn help_lists_every_command_under_a_heading() {
    let help = run_expecting(&["--help"], 0).out;

    let mut names = Vec::new();
    let mut headings = Vec::new();
    let mut heading = "";
    for line in help.lines().take_while(|line| *line != "Options:") {
        if let Some(name) = line.strip_suffix(':') {
            heading = name;
            headings.push(name);
        } else if let Some(entry) = line.strip_prefix("  ") {
            let (name, about) = entry.split_once(' ').expect("a name and what it is for");
            assert!(!heading.is_empty() && !about.trim().is_empty(), "{line}");
            names.push(name);
        }
    }

    let command = Cli::command();
    assert_eq!(names, command.get_subcommands().map(clap::Command::get_name).collect::<Vec<_>>());
    assert_eq!(names[..3], ["demo", "serve", "health"], "what everybody needs comes first");
    assert_eq!((headings[0], headings.len()), ("Getting started", 7));
    assert!(help.lines().all(|line| line.chars().count() <= 120), "{help}");
    assert_contains(&help, &["completions", "man", "--version", "Usage: razz-dealer [OPTIONS] <COMMAND>"]);
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn tuning_options_appear_only_in_long_help() {
    let help = |line: String| run_expecting(&line.split(' ').collect::<Vec<_>>(), 0).out;
    for name in ["show", "evidence", "openings", "proof", "export", "reconcile", "keys list", "serve", "keys rewrap"] {
        let short = help(format!("{name} -h"));
        assert!(short.contains("--database <") && !short.contains("--database-"), "{short}");
        assert_contains(&help(format!("{name} --help")), &["--database-writers", "--database-pooler"]);
    }
}

#[test]
fn serve_help_is_grouped_and_concise() {
    let [short, long] = ["-h", "--help"].map(|flag| run_expecting(&["serve", flag], 0).out);
    assert!(short.lines().count() <= 35 && short.lines().all(|line| line.len() <= 120), "{short}");
    for help in [short, long] {
        let before_headings = help.lines().take_while(|line| *line != "Keys:");
        let ungrouped: Vec<_> =
            before_headings.filter_map(|it| it.strip_prefix("      --")?.split(' ').next()).collect();
        assert_eq!(ungrouped, ["database", "listen", "config"], "add new options to src/cli/help/mod.rs");
        assert_contains(&help, &["\nTLS:", "\nAuthentication:", "\nExamples:"]);
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn each_command_has_an_example_that_parses() {
    fn check_examples(command: &clap::Command, parents: &[&str]) {
        let path = [parents, &[command.get_name()]].concat();
        let help = run_expecting(&[&path[..], &["-h"]].concat(), 0).out;
        let examples: Vec<_> = help.lines().filter(|line| line.starts_with("  razz-dealer ")).collect();
        assert!(!examples.is_empty() || help.contains("For example:"), "{help}");

        for example in examples {
            let line = example.replace("KEY_ID", &"0".repeat(32));
            let id = "0198c0de-0000-7000-8000-000000000001";
            let words = line.split_whitespace().map(|word| if word.ends_with("_ID") { id } else { word });
            // A configuration file can supply required options. `tests/system/help-examples` runs those examples.
            let is_from_config = |error: &clap::Error| {
                error.kind() == clap::error::ErrorKind::MissingRequiredArgument && example.contains(" --config ")
            };
            if let Some(error) = Cli::try_parse_from(words).err().filter(|error| !is_from_config(error)) {
                panic!("{example}: {error}");
            }
        }

        command.get_subcommands().for_each(|subcommand| check_examples(subcommand, &path));
    }

    Cli::command().get_subcommands().for_each(|command| check_examples(command, &[]));
}

#[test]
#[ignore = "needs bash: tests/run"]
fn shell_completions_include_commands_and_options() {
    let script = run_expecting(&["completions", "bash"], 0).out;
    assert_contains(&script, &["rng-report", "--listen", "--key-file"]);

    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("razz-dealer");
    std::fs::write(&path, script).expect("written");
    // Call the completion function as bash does when a user types these words and presses Tab.
    let tab = r#"source "$0"; COMP_WORDS=(razz-dealer "$@"); COMP_CWORD=$#;
        _razz__dealer razz-dealer "${COMP_WORDS[$#]}" "${COMP_WORDS[$# - 1]}"; echo "${COMPREPLY[*]}""#;
    for (typed, offered) in [("rec", "reconcile recover"), ("tokens iss", "issue"), ("tokens issue --ro", "--role")] {
        let mut bash = Command::new("bash");
        let ended = bash.args(["-c", tab]).arg(&path).args(typed.split(' ')).output_with_timeout().expect("bash");

        assert_eq!(String::from_utf8_lossy(&ended.stdout).trim_end(), offered, "{ended:?}");
    }

    for shell in ["zsh", "fish", "elvish", "powershell"] {
        assert_contains(&run_expecting(&["completions", shell], 0).out, &["rng-report"]);
    }
    assert_contains(&run_expecting(&["completions", "dos"], 2).err, &["dos", "bash"]);
}

#[test]
fn man_writes_pages_for_commands_and_subcommands() {
    let folder = tempfile::tempdir().expect("a folder");
    let man_dir = folder.path().join("man1");

    run_expecting(&["man", &man_dir.display().to_string()], 0);

    let page = |name: &str| std::fs::read_to_string(man_dir.join(name)).expect("a page");
    assert_contains(&page("razz-dealer.1"), &[".TH razz", "serve", "Exit codes"]);
    assert_contains(
        &page("razz-dealer-serve.1"),
        &["RAZZ_LISTEN", "max\\-connections", "AUTHENTICATION", "pgbouncer", "Examples"],
    );
    assert_contains(&page("razz-dealer-keys-rewrap.1"), &["key\\-file"]);

    // Generating the pages a second time must succeed, as it would be done after an upgrade.
    run_expecting(&["man", &man_dir.display().to_string()], 0);

    let file = man_dir.join("razz-dealer.1").display().to_string();
    assert_contains(&run_expecting(&["man", &file], 2).err, &[&file]);
}
