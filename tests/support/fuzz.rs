//! Runs the fuzz targets on their stored inputs.

/// Runs `target` on each file in `tests/fuzz/inputs/NAME`.
pub fn run_stored_inputs(name: &str, target: impl Fn(&[u8])) {
    let folder = crate::root().join("tests/fuzz/inputs").join(name);
    let files = std::fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<_> = files.map(|file| file.expect("a file").path()).collect();
    paths.sort();
    assert!(paths.len() >= 10, "{} has {} files", folder.display(), paths.len());
    for path in paths {
        // Print the path first, so that the output identifies the input if the target panics.
        println!("{}", path.display());
        target(&std::fs::read(&path).expect("it can be read"));
    }
}

/// Splits a fuzz input into records, each of which is prefixed with a two-byte length.
pub fn split_records(mut data: &[u8]) -> Vec<&[u8]> {
    let mut records = Vec::new();
    while let Some((length, rest)) = data.split_first_chunk() {
        let (record, after) = rest.split_at(rest.len().min(u16::from_be_bytes(*length).into()));
        records.push(record);
        data = after;
    }
    records
}
