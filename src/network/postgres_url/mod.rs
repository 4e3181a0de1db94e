//! Parses Postgres URLs in any form that libpq accepts. `config` splits a URL into one URL per server, and the store
//! reads the parameters of each.

mod parameters;

use std::net::Ipv6Addr;

pub(crate) use parameters::{Parameters, is_secret};
use percent_encoding::percent_decode_str;
use url::form_urlencoded;

/// Keywords that distinguish a connection string from a file path.
const CONNECTION_KEYWORDS: [&str; 7] = ["password=", "passwd=", "pwd=", "host=", "server=", "user=", "dbname="];

/// The parameters that select the server. They are resolved here instead of being copied to each server's URL.
const SERVER_PARAMETERS: [&str; 4] = ["host", "hostaddr", "port", "target_session_attrs"];

/// The parts of a URL, still percent-encoded.
pub(crate) struct UrlParts<'a> {
    scheme: &'a str,
    /// The Postgres role name, optionally followed by `:` and a password.
    login: String,
    hosts: &'a str,
    /// The database name, including the leading slash.
    path: &'a str,
    query: &'a str,
}

impl<'a> UrlParts<'a> {
    pub fn parse(text: &'a str) -> Result<UrlParts<'a>, &'static str> {
        let (scheme, rest) = text.split_once("://").ok_or("the text is not a valid URL")?;
        let (login, rest) = split_login(rest);
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (hosts, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        Ok(UrlParts { scheme, login: login.replace('?', "%3F").replace('#', "%23"), hosts, path, query })
    }

    /// Rejects a URL in which part of the password could be mistaken for another component, because a later error might
    /// then quote that part.
    pub fn reject_ambiguous_password(&self) -> Result<(), &'static str> {
        let UrlParts { hosts, path, query, .. } = *self;
        // If a password contains an unescaped `/`, `?` or `#`, the rest of the password and the `@` are parsed as
        // coming after the host.
        if [hosts, path].concat().contains(['#', '@']) || (path.is_empty() && query.contains('@')) {
            return Err("the URL contains a #, or an @ after the host");
        }
        let (role, _) = self.role_and_password();
        if role.to_lowercase().contains("%3a") {
            return Err("the role contains a :");
        }
        if [role, hosts, path].into_iter().any(has_connection_keywords) {
            return Err("the ? before the parameters is missing");
        }
        validate_query_string(query)
    }

    fn role_and_password(&self) -> (&str, &str) {
        self.login.split_once(':').unwrap_or((&self.login, ""))
    }

    /// Returns the decoded name and the still encoded value of each query parameter.
    fn parameters(&self) -> impl Iterator<Item = (String, &str)> {
        split_query(self.query).map(|(name, value)| (name, value.unwrap_or_default()))
    }

    /// Returns all parts of a single-server URL as parameters. Later entries override earlier ones.
    fn as_parameters(&self) -> impl Iterator<Item = (String, &str)> {
        let (host, port) = if self.hosts.contains(',') { (self.hosts, "") } else { split_host_port(self.hosts) };
        let (user, password) = self.role_and_password();
        let dbname = self.path.get(1..).unwrap_or_default();
        let parts = [("user", user), ("password", password), ("host", host), ("port", port), ("dbname", dbname)];
        let parts = parts.into_iter().filter(|(_, value)| !value.is_empty());
        parts.map(|(name, value)| (name.to_owned(), value)).chain(self.parameters())
    }

    pub fn has_secret(&self) -> bool {
        self.login.contains(':') || self.parameters().any(|(name, _)| is_secret(&name))
    }

    /// Returns the last value of the query parameter `name`, decoded.
    fn query_parameter(&self, name: &str) -> Option<String> {
        self.parameters().filter(|(other, _)| other == name).last().map(|(_, value)| percent_decode(value))
    }

    /// Returns the value of `name` for each server. The values come from the query, the URL's host list, or an
    /// environment variable. An environment variable is used here only if it holds a list, because [`Parameters`]
    /// handles single values.
    fn per_server_values(&self, name: &str, before_path: &[&str]) -> Vec<String> {
        let list_from_env =
            || parameters::env_value(name).filter(|list| list.contains(',') && before_path.concat().is_empty());
        match self.query_parameter(name).or_else(list_from_env) {
            Some(list) => list.split(',').map(str::to_owned).collect(),
            None => before_path.iter().copied().map(percent_decode).collect(),
        }
    }

    pub fn requires_primary(&self) -> Result<bool, &'static str> {
        let given = self.query_parameter("target_session_attrs");
        if given.as_deref().is_some_and(|given| !parameters::PRIMARY_TARGETS.contains(&given)) {
            return Err("target_session_attrs is not read-write, but the dealer needs a primary");
        }
        let target = given.or_else(|| parameters::env_value("target_session_attrs"));
        Ok(matches!(target.as_deref(), Some("read-write" | "primary")))
    }

    /// Returns one URL for each server.
    pub fn server_urls(&self) -> Result<Vec<String>, &'static str> {
        let (hosts, ports): (Vec<_>, Vec<_>) = self.hosts.split(',').map(split_host_port).unzip();
        let hosts = self.per_server_values("host", &hosts);
        let ports = self.per_server_values("port", &ports);
        let addresses = self.per_server_values("hostaddr", &[]);

        let count = if hosts == [""] { addresses.len().max(1) } else { hosts.len() };
        let has_ports = ports.iter().any(|port| !port.is_empty());
        if (has_ports && ![1, count].contains(&ports.len())) || ![0, count].contains(&addresses.len()) {
            return Err("the lists in host, hostaddr and port differ in length");
        }

        let urls = (0..count).map(|index| {
            let port = ports.get(index).or(ports.first());
            let [host, port, address] =
                [hosts.get(index), port, addresses.get(index)].map(|value| value.map_or("", |value| value));
            self.server_url(host, port, address)
        });
        urls.collect()
    }

    /// Builds the URL of one server.
    fn server_url(&self, host: &str, port: &str, address: &str) -> Result<String, &'static str> {
        if !port.is_empty() && port.parse::<u16>().is_err() {
            return Err("a port is not a number up to 65535");
        }

        let (role, password) = self.role_and_password();
        let address = percent_encode(address);
        let mut query = vec![("hostaddr", address.as_str())];
        let authority = if host.is_empty() {
            // A URL without a host has no authority, so pass the role, password and port in the query.
            query.extend([("user", role), ("password", password), ("port", port)]);
            String::new()
        } else {
            let at = if self.login.is_empty() { "" } else { "@" };
            let colon = if port.is_empty() { "" } else { ":" };
            format!("{}{at}{}{colon}{port}", self.login, encode_host(host)?)
        };
        query.retain(|(_, value)| !value.is_empty());

        let others: Vec<_> =
            self.parameters().filter(|(name, _)| !SERVER_PARAMETERS.contains(&name.as_str())).collect();
        query.extend(others.iter().map(|(name, value)| (name.as_str(), *value)));

        let separator = if query.is_empty() { "" } else { "?" };
        Ok(format!("{}://{authority}{}{separator}{}", self.scheme, self.path, format_query(&query)))
    }
}

/// Splits `text` into the login and everything after its `@`.
fn split_login(text: &str) -> (&str, &str) {
    let authority = &text[..text.find(['/', '?', '#']).unwrap_or(text.len())];
    if let Some(at) = authority.rfind('@') {
        return (&text[..at], &text[at + 1..]);
    }
    // libpq accepts `?` and `#` in a password. Accept them too, unless the text between the `:` and that character is
    // all digits, and so could be a port.
    if let Some((login, rest)) = text.split_once('@')
        && !login.contains('/')
        && !has_connection_keywords(login)
        && let Some((_, after_colon)) = authority.split_once(':')
        && !after_colon.bytes().all(|byte| byte.is_ascii_digit())
    {
        return (login, rest);
    }
    ("", text)
}

pub(crate) fn has_connection_keywords(text: &str) -> bool {
    let text: String = text.to_lowercase().replace("%3d", "=").split_whitespace().collect();
    CONNECTION_KEYWORDS.iter().any(|word| text.contains(word))
}

fn split_query(query: &str) -> impl Iterator<Item = (String, Option<&str>)> {
    query.split('&').filter(|pair| !pair.is_empty()).map(|pair| match pair.split_once('=') {
        Some((name, value)) => (percent_decode(name), Some(value)),
        None => (percent_decode(pair), None),
    })
}

fn validate_query_string(query: &str) -> Result<(), &'static str> {
    // Tracks whether the next parameter could be the rest of a password. If so, errors must not quote its name.
    let mut is_suspect = query.contains('@');
    for (name, value) in split_query(query) {
        let value = value.ok_or("a parameter has no =")?;
        if !parameters::is_known(&name) {
            let is_word =
                name.len() <= 40 && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
            if is_suspect || !is_word {
                return Err("the URL has an unknown parameter");
            }
            // The public error type needs a static string. Leaking is harmless, because the command then exits.
            return Err(format!("the URL has an unknown parameter, {name}").leak());
        }

        let is_secret = is_secret(&name);
        if !is_secret && has_connection_keywords(&percent_decode(value)) {
            return Err("the & between parameters is missing");
        }
        is_suspect |= is_secret;
    }
    Ok(())
}

/// Splits `host:port` or `[address]:port`.
fn split_host_port(text: &str) -> (&str, &str) {
    let bracketed =
        text.strip_prefix('[').and_then(|rest| rest.split_once("]:").or(rest.strip_suffix(']').zip(Some(""))));
    bracketed.or_else(|| text.split_once(':')).unwrap_or((text, ""))
}

/// Encodes a host name, an IP address or a socket folder as the host part of a URL.
fn encode_host(host: &str) -> Result<String, &'static str> {
    if host.split('%').next().is_some_and(|address| address.parse::<Ipv6Addr>().is_ok()) {
        return Ok(format!("[{}]", host.replace('%', "%25")));
    }
    if host.starts_with(['/', '@']) || host.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c)) {
        return Ok(percent_encode(host));
    }
    Err("a host is not a valid name, IP address or socket folder")
}

/// Joins parameters into the query of a URL, escaping `@`, `#` and `&` in their values.
fn format_query(parameters: &[(&str, &str)]) -> String {
    let pairs = parameters.iter().map(|(name, value)| {
        let escaped = value.replace('@', "%40").replace('#', "%23").replace('&', "%26");
        format!("{name}={escaped}")
    });
    pairs.collect::<Vec<_>>().join("&")
}

fn percent_encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>().replace('+', "%20")
}

/// Percent-decodes `text`. As in libpq, a plus sign is not decoded as a space.
fn percent_decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
