//! Chooses the sizes of random samples. `cargo test` uses small samples, and `tests/run` sets `RAZZ_FULL_SAMPLES` to
//! get full ones.

use std::env;
use std::fmt::Display;
use std::io::Write;
use std::str::FromStr;

/// Returns the sample size in the environment variable `variable`. If that is unset, returns `full` when
/// `RAZZ_FULL_SAMPLES` is set, and `small` otherwise.
pub fn size<N: Copy + Display + FromStr + PartialOrd>(variable: &str, small: N, full: N) -> N {
    let size = match env::var(variable) {
        Ok(text) => text.parse().unwrap_or_else(|_| panic!("{variable} is {text:?}, but must be a whole number")),
        Err(_) if env::var_os("RAZZ_FULL_SAMPLES").is_some() => full,
        Err(_) => small,
    };
    if size < full {
        // A small sample can miss rare cases, so `tests/run` looks for this line, and CI fails if it appears. Write to
        // stderr directly, because the test harness would capture `eprintln!`.
        let line = format!("small sample: {variable}={size}, where tests/run uses {full}\n");
        std::io::stderr().write_all(line.as_bytes()).expect("written");
    }
    size
}
