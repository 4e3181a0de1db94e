//! Fuzz targets. Each takes any bytes, and fails if something breaks a promise. `tests/fuzz` runs them with inputs
//! that it makes up. Here they run with the stored ones.

mod commands;
mod histories;
mod records;
mod requests;

pub use commands::commands;
pub use histories::histories;
pub use records::records;
pub use requests::requests;

/// Runs a target with all its stored inputs.
#[cfg(test)]
fn run_stored(name: &str, target: impl Fn(&[u8])) {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fuzz/inputs").join(name);
    let files = std::fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<_> = files.map(|file| file.expect("a file").path()).collect();
    paths.sort();
    assert!(paths.len() >= 10, "{} has {} files", folder.display(), paths.len());
    for path in paths {
        // If the target fails, this is the last line of its output.
        println!("{}", path.display());
        target(&std::fs::read(&path).expect("it can be read"));
    }
}

/// The rules, pots and chips are those of a second implementation, whatever the players do.
#[test]
fn stored_commands() {
    run_stored("commands", commands);
}

/// Records that were changed are found. Reading them never fails in another way.
#[test]
fn stored_records() {
    run_stored("records", records);
}

/// A hand history can be played, or its first wrong line is named.
#[test]
fn stored_histories() {
    run_stored("histories", histories);
}

/// A request is answered, or refused with a reason. If it is refused, nothing has changed.
#[test]
fn stored_requests() {
    run_stored("requests", requests);
}
