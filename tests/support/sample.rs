//! Chooses the sizes of random samples. `cargo test` uses small samples, and `tests/run` sets `RAZZ_FULL_SAMPLES` to
//! get full ones.

use std::env;
use std::fmt::Display;
use std::io::Write;
use std::str::FromStr;

/// Returns the sample size in the environment variable `variable`. If that is unset, returns `full` when
/// `RAZZ_FULL_SAMPLES` is set, and `small` otherwise. Call this on the test's own thread, which has the test's name.
pub fn size<N: Copy + Display + FromStr + PartialOrd>(variable: &str, small: N, full: N) -> N {
    let size = match env::var(variable) {
        Ok(text) => text.parse().unwrap_or_else(|_| panic!("{variable} is {text:?}, but must be a whole number")),
        Err(_) if env::var_os("RAZZ_FULL_SAMPLES").is_some() => full,
        Err(_) => small,
    };
    if size < full {
        // A small sample can miss rare cases, so `tests/run` repeats each test that such a line names. Write to stderr
        // directly, because the test harness would capture `eprintln!`.
        let thread = std::thread::current();
        let test = thread.name().unwrap_or("unknown");
        let line = format!("small sample: {variable}={size}, where tests/run uses {full}, in {test}\n");
        std::io::stderr().write_all(line.as_bytes()).expect("written");
    }
    size
}
