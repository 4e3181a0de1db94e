//! Reads libpq's connection parameters from a single-server URL and from the environment.
//!
//! An error gives a parameter's name but never its value, because the value could be a misplaced password.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use percent_encoding::percent_decode_str;

use super::UrlParts;
use super::rules::Rule::{self, Ignored, NoEffect, Number, OneOf, Only, Text};
use super::rules::{self, PARAMETERS};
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
        let mut parsed = Parameters { warnings: rules::ignored_variable_warnings().collect(), ..Parameters::default() };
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
        let (name, value) = rules::canonicalize(&name, value);
        // Decode a plus sign in `options` as a space. libpq does not do this, but in that parameter a plus sign
        // cannot mean anything else.
        let value = if name == "options" { value.replace('+', " ") } else { value.to_owned() };
        values.insert(name.to_owned(), percent_decode_str(&value).collect::<Vec<u8>>());
    }
    Ok(values)
}
