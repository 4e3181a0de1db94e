//! Reads libpq's password file. Each line is `host:port:database:user:find_password`, and `*` matches anything.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use crate::input;

/// Returns the password from the first matching line. An error is a warning that says why the file is ignored.
pub(super) fn find_password(path: &Path, wanted: [&[&str]; 4]) -> Result<Option<Vec<u8>>, String> {
    let Ok(metadata) = path.metadata() else { return Ok(None) };
    let ignored = |why: &str| format!("the password file {} is ignored: {why}", path.display());
    if !metadata.is_file() {
        return Err(ignored("it must be a plain file"));
    }
    if metadata.permissions().mode() & 0o077 != 0 {
        return Err(ignored("only its owner may have access"));
    }
    let text = input::read(path).map_err(|error| ignored(&error.to_string()))?;
    let lines = text.split(|byte| *byte == b'\n').map(|line| line.strip_suffix(b"\r").unwrap_or(line));
    let matches =
        |(field, values): (&Vec<u8>, &[&str])| field == b"*" || values.iter().any(|value| value.as_bytes() == field);
    let mut entries = lines.filter(|line| !line.starts_with(b"#")).map(split_fields);
    Ok(entries.find_map(|fields| fields.iter().zip(wanted).all(matches).then(|| fields.get(4).cloned())?))
}

/// Splits a line at its colons. A backslash escapes the next byte.
fn split_fields(line: &[u8]) -> Vec<Vec<u8>> {
    let (mut fields, mut field, mut bytes) = (Vec::new(), Vec::new(), line.iter().copied());
    while let Some(next) = bytes.next() {
        match next {
            b':' => fields.push(std::mem::take(&mut field)),
            b'\\' => field.push(bytes.next().unwrap_or(b'\\')),
            _ => field.push(next),
        }
    }
    fields.push(field);
    fields
}
