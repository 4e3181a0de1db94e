//! Reads the TOML configuration file. Its keys are option names, as in `listen = "127.0.0.1:50051"`.

use std::io;
use std::ops::Range;
use std::path::Path;

use toml_edit::{Document, Item, Value};

use crate::os::input;
use crate::text::{describe_lookalike, encoding};

/// The maximum file size, in KiB. A file with all options and their comments is about 8 KiB.
const MAX_KIB: usize = 256;

/// Reads a configuration file as text.
pub(crate) fn load_file(path: &Path) -> io::Result<String> {
    let bytes = input::read_file_with_limit(path, MAX_KIB)?;
    let text = encoding::decode(&bytes).strict();
    let text = text.map_err(|why| io::Error::other(format!("specify a TOML file with options; {why}")))?;
    Ok(input::remove_inner_marks(&text))
}

/// An option set in the configuration file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileOption {
    /// The option's name, without the leading `--`.
    pub name: String,
    /// The values, as they would appear on the command line. Only a TOML array gives more than one.
    pub values: Vec<String>,
    /// The line number in the file.
    pub line: usize,
}

/// An error in the configuration file. The message never quotes a value, which may be a password.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct ConfigFileError {
    /// The line number in the file.
    pub line: usize,
    /// A description of the error.
    pub message: String,
}

/// Parses the text of a configuration file. Returns the options, together with an error for each value that has an
/// unsupported type.
///
/// # Errors
/// If the text is not valid TOML.
pub fn read_file(text: &str) -> Result<(Vec<FileOption>, Vec<ConfigFileError>), ConfigFileError> {
    let line_of = |span: Option<Range<usize>>| {
        let before = text.get(..span.map_or(0, |span| span.start)).unwrap_or(text);
        before.matches('\n').count() + 1
    };
    let document = Document::parse(text).map_err(|error| {
        let line = line_of(error.span());
        let advice = text.lines().nth(line - 1).map_or_default(advise_on_syntax);
        ConfigFileError { line, message: [error.message(), &advice].concat() }
    })?;

    let mut options = Vec::new();
    let mut mistakes = Vec::new();
    for (name, item) in document.iter() {
        let line = line_of(document.as_table().key(name).and_then(toml_edit::Key::span));
        match toml_item_to_strings(item) {
            Some(values) => options.push(FileOption { name: name.to_owned(), values, line }),
            None => mistakes.push(ConfigFileError {
                line,
                message: format!("{name} must be a string, an integer, true, false, or a list of strings"),
            }),
        }
    }
    Ok((options, mistakes))
}

/// Names the likely cause of a syntax error in `line`, if it is hard to see.
fn advise_on_syntax(line: &str) -> String {
    match describe_lookalike(line) {
        Some(advice) => format!(". {advice}"),
        None if line.contains('\\') => ". Write a path with backslashes in single quotes".to_owned(),
        None => String::new(),
    }
}

fn toml_item_to_strings(item: &Item) -> Option<Vec<String>> {
    match item.as_value()? {
        Value::Array(list) => list.iter().map(scalar_to_string).collect(),
        single => scalar_to_string(single).map(|value| vec![value]),
    }
}

fn scalar_to_string(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.value().clone()),
        Value::Integer(number) => Some(number.value().to_string()),
        Value::Boolean(switch) => Some(switch.value().to_string()),
        _ => None,
    }
}
