//! Checks that oversized, deeply nested or endless input is rejected, and that a file of many hands is read as a
//! stream.

use std::io::Write;
use std::process::Stdio;

use support::command::{OutputWithTimeout, Process, command, lines_with_timeout};
use support::phh::ANTE_STEAL;
use support::wait::TIMEOUT;

use super::run::{Files, replay};

#[test]
fn oversized_hand_is_rejected_and_others_are_replayed() {
    let large = "too large; expected at most";
    let deep = "nested too deeply; expected at most 32 levels";
    // Each case has a text to append to a valid hand, and the limit that it exceeds.
    let cases = [
        (format!("_x = '{}'", "a".repeat(1_100_000)), format!("{large} 1 MiB")),
        (format!("_x = [{}]", "1,".repeat(110_000)), format!("{large} 150000 TOML tokens")),
        ("_x = 1\n".repeat(10_000), format!("{large} 10000 keys")),
        (format!("_x = {}", "[".repeat(100_000)), deep.to_owned()),
        (format!("_x = {}", "[\n".repeat(33)), deep.to_owned()),
        (format!("_x = {}1{}", "{a = ".repeat(33), "}".repeat(33)), deep.to_owned()),
        (format!("_x{} = 1", ".a".repeat(32)), deep.to_owned()),
        (format!("[2{}]", ".a".repeat(32)), deep.to_owned()),
    ];

    for (line, error) in cases {
        let mut files = Files::new();
        files.add("one", &format!("{ANTE_STEAL}{line}\n"));
        files.add("three", &format!("[1]\n{ANTE_STEAL}[2]\n{ANTE_STEAL}{line}\n[3]\n{ANTE_STEAL}"));

        let run = replay(&files, &[]);

        let expected = [
            &format!("one: line 1: the hand is {error}"),
            "three: hand 1: ok",
            &format!("three: hand 2: line 17: the hand is {error}"),
            "three: hand 3: ok",
            "4 hands: 2 ok, 2 unreadable",
        ];
        let agrees = run.lines.len() == expected.len()
            && run.lines.iter().zip(expected).all(|(line, expected)| line.starts_with(expected));
        assert!(agrees && run.code == 2, "expected {expected:#?}\nsaid {:#?}", run.lines);
    }
}

#[test]
fn hand_with_twenty_thousand_raises_is_accepted() {
    // After the completion to 10, the players take turns to raise by 10. The second folds after putting in 200,000 and
    // the ante, which leaves 799,999 of a million. The WSOP rules have no cap for two players.
    let raises = (2..20_002).map(|level| format!("  'p{} cbr {}',\n", 2 - level % 2, level * 10));
    let hand =
        ANTE_STEAL.replace("'p2 f'", &(raises.collect::<String>() + "'p2 f'")).replace("[100, 100]", "[inf, 1e6]");
    let mut files = Files::new();
    files.add("long", &(hand.replace("[103, 97]", "[inf, 799_999]") + "_rules = 'wsop'\n"));

    assert_eq!(replay(&files, &[]).lines[0], "long: hand 1: ok (unknown stacks were not compared)");
}

#[test]
fn replay_rejects_endless_input() {
    // Each case has the start of the input, the text that then repeats, and the error.
    let cases = [
        ("", "\0", "line 1: the file cannot be read: expected text in UTF-8"),
        ("", "a", "line 1: the hand is too large"),
        ("", "y\n", "line 1: the hand is too large"),
        ("[1]\n_x = '", "a", "(the rest of the file was not read)"),
    ];

    for (start, repeated, error) in cases {
        let mut child = command(&["replay", "/dev/stdin"]).stdin(Stdio::piped()).spawn().expect("it starts");
        let mut input = child.stdin.take().expect("a pipe");
        let chunk = repeated.repeat(64 * 1024);

        // The command must close its input long before 512 chunks, which are at least 32 MiB.
        input.write_all(start.as_bytes()).expect("written");
        let is_closed = (0..512).any(|_| input.write_all(chunk.as_bytes()).is_err());
        drop(input);
        let support::command::RunOutput { code, out, .. } = Process::from(child).finish(TIMEOUT);

        assert!(is_closed && out.contains(error) && code == Some(2), "{repeated:?}: {out}");
    }
}

#[test]
fn replay_prints_results_before_input_ends() {
    let mut child = command(&["replay", "/dev/stdin"]).stdin(Stdio::piped()).spawn().expect("it starts");
    let mut input = child.stdin.take().expect("a pipe");
    let mut output = lines_with_timeout(child.stdout.take().expect("a pipe"));

    // The second header ends the first hand.
    writeln!(input, "[1]\n{ANTE_STEAL}[2]").expect("written");
    assert_eq!(output.next().as_deref(), Some("/dev/stdin: hand 1: ok"));

    write!(input, "{ANTE_STEAL}").expect("written");
    drop(input);
    assert_eq!(output.collect::<Vec<_>>(), ["/dev/stdin: hand 2: ok", "2 hands: 2 ok"]);
    assert_eq!(Process::from(child).finish(TIMEOUT).code, Some(0));
}

/// Only `--service` needs a temporary file, for its database.
#[test]
fn replay_needs_temp_folder_only_with_service_flag() {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("hand.phh"), ANTE_STEAL).expect("written");
    let succeeds = |args: &[&str]| {
        let mut command = command(args);
        command.current_dir(folder.path()).env("TMPDIR", folder.path().join("missing"));
        command.output_with_timeout().expect("it runs").status.success()
    };

    assert!(succeeds(&["replay", "hand.phh"]));
    assert!(!succeeds(&["replay", "--service", "hand.phh"]));
}
