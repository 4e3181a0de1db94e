//! The stored inputs of the fuzz targets.

/// Runs a target with all its stored inputs.
pub fn run_stored(name: &str, target: impl Fn(&[u8])) {
    let folder = crate::root().join("tests/fuzz/inputs").join(name);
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
