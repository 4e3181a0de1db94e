//! Tests the output and the exit codes of the `rng-report` command.

use razz_dealer::internal::cli::exit_code;
use razz_dealer::internal::cli::rng_report::report_code;
use razz_dealer::internal::lab::shuffles::{NullDistribution, cards, numbered_seed, svg};
use razz_dealer::internal::world::World;

use super::{run_report, unshuffled};
use crate::run_cli;

const SHUFFLES: &str = "100000";

/// Whether two numbers are equal, except for the last digit, which parsing JSON can lose.
fn is_close(value: &serde_json::Value, number: f64) -> bool {
    value.as_f64().is_some_and(|value| (value - number).abs() <= 1e-14 * number.abs())
}

/// The command must produce the same report as this test, regardless of how the work is split across cores.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn seeded_rng_report_is_reproducible() {
    let folder = tempfile::tempdir().expect("a folder");
    let picture = folder.path().join("picture.svg").display().to_string();

    let ended = run_cli(&["rng-report", "--shuffles", SHUFFLES, "--seed", "7", "--json", "--picture", &picture]);

    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    let json: serde_json::Value = serde_json::from_str(&ended.out).expect("one object");
    let report = run_report(100_000, |hand| cards(&numbered_seed(7, hand)));

    let tests = json["tests"].as_array().expect("tests");
    assert_eq!(tests.len(), report.outcomes.len());
    for (test, outcome) in tests.iter().zip(&report.outcomes) {
        assert_eq!(test["name"], outcome.name);
        assert!(
            is_close(&test["p"], outcome.p) && is_close(&test["statistic"], outcome.statistic),
            "{test} {outcome:?}"
        );
        let degrees = if let NullDistribution::ChiSquare(degrees) = outcome.law { Some(degrees) } else { None };
        assert_eq!(test["degrees_of_freedom"], serde_json::json!(degrees));
    }

    assert!(is_close(&json["kolmogorov_smirnov"]["p"], report.kolmogorov_smirnov.p), "{json}");
    assert_eq!((&json["passed"], &json["shuffles"]), (&true.into(), &100_000.into()));
    assert_eq!(std::fs::read_to_string(&picture).expect("a picture"), svg(&report));
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn unseeded_rng_reports_differ() {
    let run_command = |args: &[&str]| run_cli(&[&["rng-report", "--shuffles", SHUFFLES], args].concat());
    let (first, second) = (run_command(&[]), run_command(&["--os"]));

    for ended in [&first, &second] {
        // One run in 10,000 fails by chance, so check only that the text and the exit code agree.
        let passed = ended.out.starts_with("PASSED: ");
        assert_eq!(ended.code, Some(u8::from(!passed).into()), "{}{}", ended.out, ended.err);
        for word in ["100000 shuffles, seeds from the operating system", "position by card", "A fair shuffle fails"] {
            assert!(ended.out.contains(word), "{word}: {}", ended.out);
        }
    }
    assert_ne!(first.out, second.out);
}

/// The first line is the verdict. With `--picture`, the output also explains how to read the picture.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn rng_report_begins_with_verdict() {
    let folder = tempfile::tempdir().expect("a folder");
    let picture = folder.path().join("picture.svg").display().to_string();

    let passed = run_cli(&["rng-report", "--shuffles", SHUFFLES, "--seed", "7", "--picture", &picture]).out;
    assert!(passed.starts_with("PASSED: ") && passed.contains(&format!("{picture}: a fair shuffle looks")), "{passed}");

    let failed = run_report(100_000, |_| unshuffled()).text("from nowhere");
    assert!(failed.starts_with("FAILED: ") && failed.lines().nth(1).is_some_and(|line| line.starts_with("FINDING: ")));
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn each_rng_report_outcome_has_its_own_exit_code() {
    let fair = run_report(100_000, |hand| cards(&numbered_seed(1, hand)));
    let biased = run_report(100_000, |_| unshuffled());
    let no_entropy = World::without_entropy().random::<1>().expect_err("it fails");

    assert_eq!(report_code(&fair), 0);
    assert_eq!(report_code(&biased), 1);
    assert_eq!(exit_code(&no_entropy.into()), 3);
}

#[test]
fn rng_report_rejects_invalid_arguments_before_shuffling() {
    let folder = tempfile::tempdir().expect("a folder");
    let nowhere = folder.path().join("no-such-folder").join("picture.svg").display().to_string();

    for (args, code) in [
        // The minimum is 100,000.
        (&["--shuffles", "99999"][..], 2),
        (&["--shuffles", "many"], 2),
        (&["--seed", "1", "--os"], 2),
        (&["--decks", "0"], 2),
        (&["--decks", "1", "--json"], 2),
        (&["--picture", "picture.png"], 2),
        (&["--picture", &nowhere], 2),
    ] {
        let ended = run_cli(&[&["rng-report"], args].concat());
        assert_eq!((ended.code, ended.out.as_str()), (Some(code), ""), "{args:?}: {}", ended.err);
    }
}
