//! What the command tells about itself: the help text, completions for shells, and manual pages.

use std::process::Command;

use clap::CommandFactory;
use razz_dealer::cli::Cli;
use support::command::OutputInTime;

use super::{ends_with, says};

#[test]
fn the_help_lists_every_command_under_a_heading() {
    let help = ends_with(&["--help"], 0).out;
    let (mut names, mut headings, mut heading) = (Vec::new(), Vec::new(), "");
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
    assert_eq!((headings[0], headings.len()), ("Every day", 7));
    assert!(help.lines().all(|line| line.chars().count() <= 120), "{help}");
    says(&help, &["completions", "man", "--version", "Usage: razz-dealer [OPTIONS] <COMMAND>"]);
}

#[test]
fn only_the_long_help_of_a_reader_has_the_tuning_options() {
    let help = |line: String| ends_with(&line.split(' ').collect::<Vec<_>>(), 0).out;
    for reader in ["show", "evidence", "openings", "proof", "export", "reconcile", "keys list"] {
        let short = help(format!("{reader} -h"));
        assert!(short.contains("--database <") && !short.contains("--database-"), "{short}");
        says(&help(format!("{reader} --help")), &["--database-writers", "--database-pooler"]);
    }
    for writer in ["serve", "keys rewrap"] {
        says(&help(format!("{writer} -h")), &["--database-writers"]);
    }
}

#[test]
#[ignore = "needs bash: tests/run"]
fn shells_complete_commands_and_options() {
    let script = ends_with(&["completions", "bash"], 0).out;
    says(&script, &["rng-report", "--listen", "--key-file"]);
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("razz-dealer");
    std::fs::write(&path, script).expect("written");
    // As bash does it when somebody types `razz-dealer rec` and presses the tab key.
    let typed = "source \"$1\"; COMP_WORDS=(razz-dealer rec); COMP_CWORD=1; \
                 _razz__dealer razz-dealer rec razz-dealer; echo \"${COMPREPLY[*]}\"";
    let ended = Command::new("bash").args(["-c", typed, "bash"]).arg(&path).output_in_time().expect("bash");
    assert_eq!(String::from_utf8_lossy(&ended.stdout), "reconcile recover\n", "{ended:?}");
    for shell in ["zsh", "fish", "elvish", "powershell"] {
        says(&ends_with(&["completions", shell], 0).out, &["rng-report"]);
    }
    says(&ends_with(&["completions", "dos"], 2).err, &["dos", "bash"]);
}

#[test]
fn each_command_has_a_manual_page() {
    let folder = tempfile::tempdir().expect("a folder");
    let place = folder.path().join("man1");
    ends_with(&["man", &place.display().to_string()], 0);
    let page = |name: &str| std::fs::read_to_string(place.join(name)).expect("a page");
    says(&page("razz-dealer.1"), &[".TH razz", "serve", "Exit codes"]);
    says(&page("razz-dealer-serve.1"), &["RAZZ_LISTEN", "max\\-connections"]);
    says(&page("razz-dealer-keys-rewrap.1"), &["key\\-file"]);
    // A second time, as after an update.
    ends_with(&["man", &place.display().to_string()], 0);
    let file = place.join("razz-dealer.1").display().to_string();
    says(&ends_with(&["man", &file], 2).err, &[&file]);
}
