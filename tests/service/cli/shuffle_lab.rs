//! Tests what a lab needs in order to test the shuffle: decks, and the version that a house runs.

use std::collections::BTreeSet;

use razz_dealer::internal::fairness::{Seed, order};
use support::command::{Process, ServeProcess, command, run};
use support::wait::TIMEOUT;

#[test]
fn each_printed_deck_follows_from_a_new_seed() {
    // These decks fill more than one chunk of output.
    let count = 400;

    let ended = run(&["rng-report", "--decks", &count.to_string()]);

    let lines: Vec<_> = ended.out.lines().collect();
    assert_eq!((ended.code, lines.len(), lines.iter().collect::<BTreeSet<_>>().len()), (Some(0), count, count));
    for line in lines {
        let (seed, cards) = line.split_once(' ').expect("a seed and cards");
        let seed = Seed::new(std::array::from_fn(|at| u8::from_str_radix(&seed[2 * at..][..2], 16).expect("hex")));
        assert_eq!(cards, order(&seed).order().map(|card| card.to_string()).join(" "));
    }
}

#[test]
fn printed_decks_repeat_only_with_a_chosen_seed() {
    for (options, do_repeat) in [(&[][..], false), (&["--seed", "7"], true)] {
        let print = || {
            let ended = run(&[&["rng-report", "--decks", "2"], options].concat());
            assert_eq!((ended.code, ended.out.lines().count()), (Some(0), 2), "{}", ended.err);
            ended.out
        };

        assert_eq!(print() == print(), do_repeat, "{options:?}");
    }
}

#[test]
fn printing_decks_ends_when_the_reader_leaves() {
    let (reader, writer) = std::io::pipe().expect("a pipe");
    let mut endless = command(&["rng-report", "--decks", "1000000000000"]);
    endless.stdout(writer);
    drop(reader);

    let ended = Process::spawn(endless).finish(TIMEOUT);

    assert_eq!((ended.code, ended.err.as_str()), (Some(0), ""));
}

#[test]
fn serve_logs_its_version() {
    let folder = tempfile::tempdir().expect("a folder");
    let printed = run(&["--version"]).out;
    let version = printed.split_whitespace().nth(1).expect("the name and then the version");

    let log = ServeProcess::start(&folder.path().join("razz.db")).log();

    assert!(log.contains(&format!(r#""version":"{version}""#)), "{log}");
}
