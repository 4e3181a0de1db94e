//! Reads libpq's connection parameters from a single-server URL and from the environment.
//!
//! An error gives a parameter's name but never its value, because the value could be a misplaced password.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use Rule::{Ignored, NoEffect, Number, OneOf, Only, Text};
use percent_encoding::percent_decode_str;

use super::UrlParts;
use crate::os;

/// The validated values of the supported connection parameters.
#[derive(Default)]
pub(crate) struct Parameters {
    values: BTreeMap<&'static str, String>,
    /// The password, which need not be valid UTF-8.
    pub password: Option<Vec<u8>>,
    /// A warning for each ignored parameter.
    pub warnings: Vec<String>,
}

impl Parameters {
    /// Reads the parameters from `url`, falling back to environment variables for any that it omits.
    pub fn read(url: &str) -> Result<Parameters, String> {
        let mut from_url = decode_url_parameters(url)?;
        let mut parsed = Parameters { warnings: ignored_variable_warnings().collect(), ..Parameters::default() };
        for &(name, variable, rule) in PARAMETERS {
            let (source, bytes) = match from_url.remove(name) {
                Some(value) => (format!("the parameter {name}"), Some(value)),
                // This parameter has no environment variable.
                None if variable.is_empty() => continue,
                None => (format!("the variable {variable}"), parsed.read_variable(name, variable)),
            };
            if name == "password" {
                parsed.password = bytes.filter(|bytes| !bytes.is_empty());
            } else if let Some(bytes) = bytes {
                parsed.check_and_insert(name, &bytes, rule, &source)?;
            }
        }

        if !from_url.is_empty() {
            parsed.warnings.push("an unknown parameter is ignored".to_owned());
        }
        Ok(parsed)
    }

    /// Checks a value against its `rule`, and stores it. `source` names the value's origin in errors and warnings.
    fn check_and_insert(&mut self, name: &'static str, bytes: &[u8], rule: Rule, source: &str) -> Result<(), String> {
        let mut value = String::from_utf8_lossy(bytes).into_owned();
        // An empty value selects the default. `OneOf` parameters are the exception, because an empty `sslmode` must
        // not disable TLS checks.
        if value.is_empty() && !matches!(rule, OneOf(_)) {
            return Ok(());
        }

        match rule {
            Number if value.trim().parse::<i32>().is_err() => return Err(format!("{source} must be a number")),
            OneOf(values) => match values.iter().find(|canonical| canonical.eq_ignore_ascii_case(&value)) {
                Some(&canonical) => canonical.clone_into(&mut value),
                None => return Err(format!("{source} must be one of {}", values.join(", "))),
            },
            Only(values, advice) if !values.contains(&value.as_str()) => {
                return Err(format!("{source} cannot be honoured: {advice}"));
            }
            Ignored(why) => self.warnings.push(format!("{source} is ignored: {why}")),
            Text | Number | NoEffect | Only(..) => {}
        }
        self.values.insert(name, value);
        Ok(())
    }

    fn read_variable(&mut self, name: &str, variable: &str) -> Option<Vec<u8>> {
        let value = std::env::var_os(variable).filter(|value| !value.is_empty());
        if name != "password" && value.as_ref()?.to_str().is_none() {
            self.warnings.push(format!("the variable {variable} is ignored: it must be UTF-8"));
            return None;
        }
        value.map(OsString::into_encoded_bytes)
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    pub fn has_value(&self, name: &str, value: &str) -> bool {
        self.get(name) == Some(value)
    }

    pub fn get_integer(&self, name: &str) -> Option<i32> {
        self.get(name)?.trim().parse().ok()
    }

    /// Returns the parameter's value if it is a positive number. Any other value gives `None`, meaning the default.
    pub fn get_positive_integer(&self, name: &str) -> Option<u32> {
        self.get_integer(name).filter(|number| *number > 0).map(i32::unsigned_abs)
    }

    pub fn get_duration(&self, name: &str) -> Option<Duration> {
        self.get_positive_integer(name).map(|seconds| Duration::from_secs(seconds.into()))
    }

    /// Returns the path in the parameter `name`. If the parameter is unset, returns the file `default` in libpq's
    /// folder, provided that the file exists.
    pub fn path_or_default(&self, name: &str, default: &str) -> Option<PathBuf> {
        if let Some(path) = self.get(name) {
            return Some(PathBuf::from(path));
        }
        let path = os::libpq_folder()?.join(default);
        path.exists().then_some(path)
    }
}

/// Returns the percent-decoded values of the parameters in `url`, by canonical name.
fn decode_url_parameters(url: &str) -> Result<BTreeMap<String, Vec<u8>>, String> {
    let mut values = BTreeMap::new();
    for (name, value) in UrlParts::parse(url)?.as_parameters() {
        let (name, value) = canonicalize(&name, value);
        // Decode a plus sign in `options` as a space. libpq does not do this, but in that parameter a plus sign
        // cannot mean anything else.
        let value = if name == "options" { value.replace('+', " ") } else { value.to_owned() };
        values.insert(name.to_owned(), percent_decode_str(&value).collect::<Vec<u8>>());
    }
    Ok(values)
}

/// How a connection parameter is handled.
#[derive(Clone, Copy)]
pub(super) enum Rule {
    /// Supported, with any value.
    Text,
    /// Supported, with an integer value.
    Number,
    /// Supported, with one of the listed values.
    OneOf(&'static [&'static str]),
    /// Accepted without a warning, because it has no effect here.
    NoEffect,
    /// Ignored with a warning that gives this reason. Used only for parameters that do not affect security.
    Ignored(&'static str),
    /// Accepted only with one of the listed values, which have no effect. Any other value is rejected with this advice,
    /// because ignoring it would be unsafe.
    Only(&'static [&'static str], &'static str),
}

const SSL_MODES: &[&str] = &["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];
const NO_OAUTH: Rule = Ignored("OAuth authentication is not supported");

/// Each parameter of libpq 18, its environment variable, and its rule.
const PARAMETERS: &[(&str, &str, Rule)] = &[
    ("host", "PGHOST", Text),
    ("hostaddr", "PGHOSTADDR", Text),
    ("port", "PGPORT", Number),
    ("dbname", "PGDATABASE", Text),
    ("user", "PGUSER", Text),
    ("password", "PGPASSWORD", Text),
    ("passfile", "PGPASSFILE", Text),
    ("require_auth", "PGREQUIREAUTH", Text),
    ("channel_binding", "PGCHANNELBINDING", OneOf(&["disable", "prefer", "require"])),
    ("connect_timeout", "PGCONNECT_TIMEOUT", Number),
    ("options", "PGOPTIONS", Text),
    ("application_name", "PGAPPNAME", Text),
    ("fallback_application_name", "", Text),
    ("keepalives", "", Number),
    ("keepalives_idle", "", Number),
    ("keepalives_interval", "", Number),
    ("keepalives_count", "", Number),
    ("tcp_user_timeout", "", Number),
    ("sslmode", "PGSSLMODE", OneOf(SSL_MODES)),
    ("sslrootcert", "PGSSLROOTCERT", Text),
    ("sslcrl", "PGSSLCRL", Text),
    ("sslcert", "PGSSLCERT", Text),
    ("sslkey", "PGSSLKEY", Text),
    ("sslsni", "PGSSLSNI", OneOf(&["0", "1"])),
    ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", OneOf(&["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"])),
    ("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION", OneOf(&["TLSv1.2", "TLSv1.3"])),
    ("sslcertmode", "PGSSLCERTMODE", OneOf(&["disable", "allow"])),
    // This parameter comes from the driver, not from libpq.
    ("statement-cache-capacity", "", Number),
    // This parameter is handled by `UrlParts::requires_primary`.
    ("target_session_attrs", "PGTARGETSESSIONATTRS", NoEffect),
    ("load_balance_hosts", "", NoEffect),
    ("client_encoding", "", NoEffect),
    ("sslcompression", "", NoEffect),
    ("max_protocol_version", "", NoEffect),
    ("krbsrvname", "", NoEffect),
    ("gsslib", "", NoEffect),
    ("gssdelegation", "", NoEffect),
    ("sslnegotiation", "", Ignored(NEGOTIATION_REASON)),
    ("sslpassword", "", Ignored("the key in sslkey must not be encrypted")),
    ("sslkeylogfile", "", Ignored("TLS keys are never logged")),
    ("oauth_issuer", "", NO_OAUTH),
    ("oauth_client_id", "", NO_OAUTH),
    ("oauth_client_secret", "", NO_OAUTH),
    ("oauth_scope", "", NO_OAUTH),
    ("gssencmode", "PGGSSENCMODE", Only(&["disable", "prefer"], "use sslmode=verify-full instead")),
    ("sslcrldir", "PGSSLCRLDIR", Only(&[], "put the revocation lists into one file, and set sslcrl to it")),
    ("requirepeer", "PGREQUIREPEER", Only(&[], "use a socket in a folder that only the server can write to")),
    ("service", "", Only(&[], NO_SERVICE)),
    ("replication", "", Only(&["0", "false", "off", "no"], "leave it out")),
    ("min_protocol_version", "", Only(&["3.0"], PROTOCOL_REASON)),
    ("scram_client_key", "", Only(&[], "use a password")),
    ("scram_server_key", "", Only(&[], "use a password")),
];

const NO_SERVICE: &str = "write the parameters of the service into the URL";
const NO_GSSAPI: &str = "GSSAPI authentication is not supported";
const PROTOCOL_REASON: &str = "the driver uses protocol version 3.0";
const NEGOTIATION_REASON: &str = "TLS is negotiated in the way that every Postgres server accepts";

/// The values of `target_session_attrs` that allow a connection to a primary server.
pub(super) const PRIMARY_TARGETS: &[&str] = &["any", "prefer-standby", "read-write", "primary"];

/// The remaining environment variables of libpq 18. Each entry has the name, the values that match the dealer's
/// behaviour, and the explanation to give for any other value. Other values are ignored rather than rejected, because
/// they may be meant for other programs.
const IGNORED_VARIABLES: &[(&str, &[&str], &str)] = &[
    ("PGTARGETSESSIONATTRS", PRIMARY_TARGETS, "use any, read-write or primary"),
    ("PGLOADBALANCEHOSTS", &["disable"], "only the primary server is used"),
    ("PGSERVICE", &[], "write its parameters into the URL"),
    ("PGSERVICEFILE", &[], NO_SERVICE),
    ("PGSYSCONFDIR", &[], NO_SERVICE),
    ("PGREQUIRESSL", &["0"], "use PGSSLMODE=require"),
    ("PGSSLNEGOTIATION", &["postgres"], NEGOTIATION_REASON),
    ("PGSSLCOMPRESSION", &["0"], "TLS is never compressed"),
    ("PGMINPROTOCOLVERSION", &["3.0"], PROTOCOL_REASON),
    ("PGMAXPROTOCOLVERSION", &["3.0", "3.2", "latest"], PROTOCOL_REASON),
    ("PGKRBSRVNAME", &[], NO_GSSAPI),
    ("PGGSSLIB", &[], NO_GSSAPI),
    ("PGGSSDELEGATION", &["0"], NO_GSSAPI),
    ("PGOAUTHDEBUG", &[], "OAuth authentication is not supported"),
    ("PGCLIENTENCODING", &["UTF8", "utf8", "UTF-8", "utf-8", "auto"], "sessions use UTF8"),
    ("PGTZ", &["UTC"], "sessions use UTC"),
    ("PGDATESTYLE", &["ISO", "ISO, MDY"], "sessions use ISO"),
    ("PGGEQO", &[], "set geqo in PGOPTIONS"),
    ("PGLOCALEDIR", &[], "messages are not translated"),
];

/// Returns a warning for each environment variable whose value is ignored.
fn ignored_variable_warnings() -> impl Iterator<Item = String> {
    IGNORED_VARIABLES.iter().filter_map(|(name, accepted, why)| {
        let value = std::env::var_os(name).filter(|value| !value.is_empty())?;
        accepted.iter().all(|accepted| value != *accepted).then(|| format!("the variable {name} is ignored: {why}"))
    })
}

/// Returns the value of the environment variable that corresponds to `parameter`.
pub(super) fn env_value(parameter: &str) -> Option<String> {
    let (_, variable, _) = PARAMETERS.iter().find(|(name, ..)| *name == parameter)?;
    std::env::var(variable).ok()
}

pub(super) fn is_known(parameter: &str) -> bool {
    PARAMETERS.iter().any(|(name, ..)| *name == canonicalize(parameter, "").0)
}

pub(crate) fn is_secret(parameter: &str) -> bool {
    ["password", "sslpassword", "oauth_client_secret", "scram_client_key", "scram_server_key"].contains(&parameter)
}

/// Converts the alternative spellings that libpq and the driver accept to the canonical name and value.
pub(super) fn canonicalize<'a>(name: &'a str, value: &'a str) -> (&'a str, &'a str) {
    match (name, value) {
        ("ssl", "true") | ("requiressl", "1") => ("sslmode", "require"),
        ("requiressl", "0") => ("sslmode", "prefer"),
        ("ssl-mode" | "ssl" | "requiressl", value) => ("sslmode", value),
        ("ssl-root-cert" | "ssl-ca", value) => ("sslrootcert", value),
        ("ssl-cert", value) => ("sslcert", value),
        ("ssl-key", value) => ("sslkey", value),
        other => other,
    }
}
