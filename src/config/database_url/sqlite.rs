//! Handles the query of an SQLite URL, as in `sqlite://razz.db?mode=rwc`.

use std::path::Path;

use super::NoDatabase;

/// Parameters that are accepted because they do not change the dealer's behaviour.
const NO_OP_PARAMETERS: [&str; 5] = ["mode=rwc", "cache=private", "cache=shared", "immutable=false", "immutable=0"];

/// Returns the file path from the text after `sqlite:`, and rejects unsupported query parameters.
pub(super) fn parse_sqlite_path(text: &str) -> Result<&str, NoDatabase> {
    // The first release treated the query as part of the file name. If such a file exists, use it: it holds real chips.
    let Some((path, query)) = split_query(text).filter(|_| !Path::new(text).exists()) else { return Ok(text) };
    for parameter in query.split('&').filter(|parameter| !parameter.is_empty() && !NO_OP_PARAMETERS.contains(parameter))
    {
        let why = match parameter.split_once('=').unwrap_or((parameter, "")) {
            ("mode", "rw") if Path::new(path).exists() => continue,
            ("mode", "rw") => "mode=rw needs a file that exists".to_owned(),
            ("mode", _) => "the parameter mode must be rwc or rw".to_owned(),
            (name, _) => format!("the parameter {} cannot be honoured", name.escape_debug()),
        };
        return Err(NoDatabase::Kind(format!(" ({why})")));
    }
    if path.is_empty() { Err(NoDatabase::Kind(String::new())) } else { Ok(path) }
}

/// Splits `text` into its path and query. Returns `None` if there is no `?`, or if the text after it is not a query.
pub(super) fn split_query(text: &str) -> Option<(&str, &str)> {
    let is_parameter = |query: &str| query.split_once('=').is_some_and(|(name, _)| !name.contains('/'));
    text.split_once('?').filter(|(_, query)| query.is_empty() || is_parameter(query))
}
