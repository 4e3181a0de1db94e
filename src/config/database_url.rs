//! Parses database URLs. Error messages never show any part of a password.

use std::path::{Path, PathBuf};

use url::Url;

use crate::network::postgres_url::{UrlParts, has_connection_keywords, is_secret};
use crate::os;

/// A parsed database URL.
#[derive(Clone, PartialEq, Eq)]
pub enum DatabaseUrl {
    /// An SQLite file.
    Sqlite(PathBuf),
    /// A Postgres database.
    Postgres(PostgresUrl),
}

/// The location of a Postgres database. The URLs may contain a password.
#[derive(Clone, PartialEq, Eq)]
pub struct PostgresUrl {
    /// One URL per server, in the order given. For example, `postgres://dealer@db1,db2/razz` yields two.
    pub servers: Vec<String>,
    /// Whether the server must be a primary. True with several servers, or if `target_session_attrs` is `read-write` or
    /// `primary`.
    pub needs_primary: bool,
}

/// The error for an unusable database URL.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DatabaseUrlError {
    /// The URL specifies no database, or an unsupported kind of database.
    #[error(
        "unsupported database URL{0}: use sqlite:PATH, such as sqlite:razz-dealer.db, or postgres://ROLE@HOST:PORT/NAME"
    )]
    Kind(String),
    /// The Postgres URL is malformed. The message does not quote it, because any part may belong to a password.
    #[error(
        "invalid Postgres URL: {0}. Use the form \
         postgres://ROLE:PASSWORD@HOST:PORT/NAME. In a role or password, write %3A for :, %2F for /, %3F for ?, \
         %23 for #, %40 for @ and %25 for %"
    )]
    Postgres(&'static str),
}

impl DatabaseUrl {
    /// Parses `sqlite:PATH`, `sqlite://PATH`, a bare path, or `postgres://...`. The query of an SQLite URL is not part
    /// of the path, unless a file exists whose name includes the query.
    ///
    /// # Errors
    /// If the URL has no path, is malformed, or specifies an unsupported kind of database.
    pub fn parse(text: &str) -> Result<DatabaseUrl, DatabaseUrlError> {
        if text.starts_with("postgres://") || text.starts_with("postgresql://") {
            return parse_postgres_url(text).map(DatabaseUrl::Postgres).map_err(DatabaseUrlError::Postgres);
        }
        let in_url =
            text.strip_prefix("sqlite://").or_else(|| text.strip_prefix("sqlite:")).map(strip_slash_before_drive);
        let path = in_url.unwrap_or(text);
        if path.is_empty() || looks_like_server_address(os::without_drive(path)) {
            return Err(DatabaseUrlError::Kind(redacted_url(text).map_or_default(|url| format!(" {url:?}"))));
        }
        Ok(DatabaseUrl::Sqlite(PathBuf::from(in_url.map_or(Ok(path), parse_sqlite_path)?)))
    }

    /// Returns a warning if this is an existing SQLite file whose name includes a URL query.
    pub(crate) fn file_name_warning(&self) -> Option<String> {
        let DatabaseUrl::Sqlite(path) = self else { return None };
        let name = path.to_str()?;
        if !path.exists() {
            return None;
        }
        let (plain, _) = split_query(name)?;
        Some(format!(
            "the database file is literally named {name:?}. While no dealer is running, rename it to {plain:?}, and \
             rename its .key and -wal files to match"
        ))
    }

    /// Returns the default path of the deck key file, next to the SQLite file, or `None` for Postgres.
    pub fn key_path(&self) -> Option<PathBuf> {
        let DatabaseUrl::Sqlite(path) = self else { return None };
        let mut path = path.clone().into_os_string();
        path.push(".key");
        Some(PathBuf::from(path))
    }
}

impl std::fmt::Display for DatabaseUrl {
    /// Writes the URL without its password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            DatabaseUrl::Sqlite(path) => path.display().fmt(f),
            DatabaseUrl::Postgres(url) => {
                let shown =
                    url.servers.iter().map(|url| redacted_url(url).unwrap_or_else(|| "postgres://...".to_owned()));
                f.write_str(&shown.collect::<Vec<_>>().join(" or "))
            }
        }
    }
}

impl std::fmt::Debug for DatabaseUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(self, f)
    }
}

fn parse_postgres_url(text: &str) -> Result<PostgresUrl, &'static str> {
    let parts = UrlParts::parse(text)?;
    parts.reject_ambiguous_password()?;
    let asks_for_primary = parts.requires_primary()?;
    let servers = parts.server_urls()?;
    Ok(PostgresUrl { needs_primary: asks_for_primary || servers.len() > 1, servers })
}

/// Turns the path of a Windows URL such as `sqlite:///C:/razz.db` into a file path.
fn strip_slash_before_drive(path: &str) -> &str {
    path.strip_prefix('/').filter(|rest| os::without_drive(rest) != *rest).unwrap_or(path)
}

/// Returns whether `path` looks like a server address rather than a file: a connection string, a URL with another
/// scheme, or a mistyped URL.
fn looks_like_server_address(path: &str) -> bool {
    let scheme_or_password = |(before, after): (&str, &str)| !before.contains('/') || after.contains('@');
    path.split_once(':').is_some_and(scheme_or_password) || has_connection_keywords(path)
}

/// Returns whether the URL's host is unambiguous. It is ambiguous if a password contains `/`, `?` or `#`, because the
/// parser then takes the text before that character for the host and port.
fn has_unambiguous_host(url: &Url) -> bool {
    url.fragment().is_none() && ![url.path(), url.query().unwrap_or_default()].iter().any(|part| part.contains('@'))
}

/// Returns an option's value in a form that is safe to print. A value that might contain a password is reduced to the
/// safe parts of its URL, and any other value is unchanged.
pub fn without_password(text: &str) -> String {
    if let (Ok(url @ DatabaseUrl::Postgres(_)), Ok(parts)) = (DatabaseUrl::parse(text), UrlParts::parse(text)) {
        return if parts.has_secret() { url.to_string() } else { text.to_owned() };
    }

    let is_safe = match Url::parse(text) {
        Ok(url) => {
            // Treat any HTTP query as secret, because a collector's URL can carry an API key there.
            let is_web = url.scheme().starts_with("http");
            let is_secret = |name: &str| is_web || is_secret(name);
            has_unambiguous_host(&url)
                && url.password().is_none()
                && !url.query_pairs().any(|(name, _)| is_secret(&name))
        }
        Err(_) => !text.contains('@'),
    };

    if is_safe && !has_connection_keywords(text) {
        return text.to_owned();
    }
    redacted_url(text).unwrap_or_else(|| "***".to_owned())
}

/// Returns only the URL's scheme, role, host, port and database name, or `None` if any of them might hide a secret.
fn redacted_url(text: &str) -> Option<String> {
    let url = Url::parse(text).ok().filter(|url| url.has_authority() && has_unambiguous_host(url))?;
    let host = url.host_str().unwrap_or_default();
    let role = url.username();
    let path = url.path();
    let port = url.port().map_or_default(|port| format!(":{port}"));
    let at = if role.is_empty() { "" } else { "@" };
    // Allow the colons of an IPv6 address and the `%2F` of a socket path.
    let parts = [role, path, &host.replace("%2F", "/").replace(['[', ']', ':'], "")];
    let is_plain = |text: &&str| text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c));
    parts.iter().all(is_plain).then(|| format!("{}://{role}{at}{host}{port}{path}", url.scheme()))
}

/// SQLite URL parameters that are accepted, because they do not change the dealer's behaviour.
const NO_OP_PARAMETERS: [&str; 5] = ["mode=rwc", "cache=private", "cache=shared", "immutable=false", "immutable=0"];

/// Returns the file path from the text after `sqlite:`, and rejects unsupported query parameters.
fn parse_sqlite_path(text: &str) -> Result<&str, DatabaseUrlError> {
    let Some((path, query)) = split_query(text) else { return Ok(text) };
    // The first release treated the query as part of the file name. If such a file exists, use it: it holds real chips.
    if Path::new(text).exists() {
        return Ok(text);
    }

    for parameter in query.split('&').filter(|parameter| !parameter.is_empty() && !NO_OP_PARAMETERS.contains(parameter))
    {
        let why = match parameter.split_once('=').unwrap_or((parameter, "")) {
            ("mode", "rw") if Path::new(path).exists() => continue,
            ("mode", "rw") => "mode=rw needs a file that exists".to_owned(),
            ("mode", _) => "the parameter mode must be rwc or rw".to_owned(),
            (name, _) => format!("the parameter {} cannot be honoured", name.escape_debug()),
        };
        return Err(DatabaseUrlError::Kind(format!(" ({why})")));
    }
    if path.is_empty() { Err(DatabaseUrlError::Kind(String::new())) } else { Ok(path) }
}

/// Splits `text` into its path and query. Returns `None` if there is no `?`, or if the text after it is not a query.
fn split_query(text: &str) -> Option<(&str, &str)> {
    let (path, query) = text.split_once('?')?;
    let has_parameter = query.split_once('=').is_some_and(|(name, _)| !name.contains('/'));
    (query.is_empty() || has_parameter).then_some((path, query))
}
