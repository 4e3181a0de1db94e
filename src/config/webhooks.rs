//! Options for the webhooks that receive the feed.

use std::fmt;
use std::path::{Path, PathBuf};

use url::{Host, Url};

use crate::os::PATH_LIST_SEPARATOR;

const DEFAULT_NAME: &str = "default";
const MAX_NAME_LEN: usize = 40;

/// Webhook options. Dealers that share a database must have the same webhooks.
#[derive(Clone, Debug, clap::Args)]
#[expect(clippy::struct_field_names, reason = "they are the names of the options")]
pub struct WebhooksConfig {
    /// Post finished hands, table changes and transfers to this URL, signed as Standard Webhooks. The database stores
    /// the webhook's position in the feed under NAME, so the URL can change. If NAME is omitted, it is `default`. For
    /// several webhooks, repeat the option or separate them with spaces.
    #[arg(long, env = "RAZZ_WEBHOOK_URL", value_name = "[NAME=]URL", value_delimiter = ' ', hide_env_values = true,
          value_parser = parse_named_url)]
    webhook_url: Vec<Option<WebhookValue<Url>>>,

    /// The file with the signing secrets of the webhook NAME, one per line. Each delivery is signed with all of them,
    /// and the file is reloaded before each delivery. For several webhooks, repeat the option or separate the values
    /// with colons (semicolons on Windows).
    #[arg(long, env = "RAZZ_WEBHOOK_SECRET_FILE", value_name = "[NAME=]FILE", value_delimiter = PATH_LIST_SEPARATOR,
          value_parser = parse_named_file)]
    webhook_secret_file: Vec<Option<WebhookValue<PathBuf>>>,

    /// Send a newly added webhook only future entries. By default, a webhook whose name is new receives the whole feed.
    #[arg(long, env = "RAZZ_WEBHOOK_FROM_NOW", value_parser = super::parse_switch)]
    pub(crate) webhook_from_now: bool,

    /// Allow plain HTTP webhooks to other machines. Anyone on the network can then read the deliveries.
    #[arg(long, env = "RAZZ_WEBHOOK_ALLOW_HTTP", value_parser = super::parse_switch)]
    webhook_allow_http: bool,

    /// The time limit for a webhook delivery, in milliseconds. If the delivering dealer is killed, another dealer takes
    /// over after twice this time.
    #[arg(long, env = "RAZZ_WEBHOOK_TIMEOUT_MS", default_value = "15000", value_name = "MS",
          value_parser = clap::value_parser!(u32).range(1_000..=120_000))]
    pub(crate) webhook_timeout_ms: u32,
}

/// The name, URL and secret file of one webhook.
type WebhookOptions<'a> = (&'a str, &'a Url, Option<&'a Path>);

/// An option value together with the name of the webhook that it applies to.
#[derive(Clone)]
struct WebhookValue<T> {
    name: String,
    value: T,
}

impl<T> fmt::Debug for WebhookValue<T> {
    /// Shows only the name, because any part of a URL can be a credential.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl WebhooksConfig {
    /// Validates the options, and returns each webhook's name, URL and secret file. Unless `needs_files` is set, a
    /// webhook may lack the file.
    pub(crate) fn webhooks(&self, needs_files: bool) -> Result<Vec<WebhookOptions<'_>>, String> {
        let mut webhooks = Vec::new();
        for WebhookValue { name, value: url } in self.webhook_url.iter().flatten() {
            if webhooks.iter().any(|(other, _, _)| *other == name.as_str()) {
                return Err(format!("two webhooks have the name {name}: name each one with --webhook-url NAME=URL"));
            }
            if url.scheme() == "http" && !is_local(url) && !self.webhook_allow_http {
                return Err(format!("webhook {name}: use https, or add --webhook-allow-http if you trust the network"));
            }

            let mut files = self.webhook_secret_file.iter().flatten().filter(|file| file.name == *name);
            let file = files.next().map(|file| file.value.as_path());
            if files.next().is_some() || (needs_files && file.is_none()) {
                return Err(format!(
                    "webhook {name} needs one file with its secrets: --webhook-secret-file {name}=FILE"
                ));
            }

            webhooks.push((name.as_str(), url, file));
        }

        for WebhookValue { name, .. } in self.webhook_secret_file.iter().flatten() {
            let has_url = webhooks.iter().any(|(other, _, _)| *other == name.as_str());
            if !has_url {
                return Err(format!("webhook {name} has secrets, but no --webhook-url {name}=URL"));
            }
        }
        Ok(webhooks)
    }

    /// Reduces a `--webhook-url` value to the webhook's name and the URL's origin, because the path often contains a
    /// token.
    pub(crate) fn without_credentials(text: &str) -> Option<String> {
        let WebhookValue { name, value } = parse_named_url(text).ok()??;
        Some(format!("{name}={}/...", value.origin().ascii_serialization()))
    }
}

fn is_local(url: &Url) -> bool {
    url.host().is_some_and(|host| match host {
        Host::Domain(name) => name == "localhost",
        Host::Ipv4(address) => address.is_loopback(),
        Host::Ipv6(address) => address.is_loopback(),
    })
}

/// Parses `[NAME=]VALUE`. An empty string gives `None`, because scripts often pass on unset variables.
fn parse_named_value<T>(
    text: &str,
    read: impl Fn(&str) -> Result<T, &'static str>,
) -> Result<Option<WebhookValue<T>>, String> {
    if text.is_empty() {
        return Ok(None);
    }
    let (name, value) = text
        .split_once('=')
        .filter(|(name, _)| !name.contains(std::path::is_separator))
        .unwrap_or((DEFAULT_NAME, text));
    let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'));
    if !is_plain || !(1..=MAX_NAME_LEN).contains(&name.len()) {
        return Err(format!("expected a name of 1 to {MAX_NAME_LEN} characters from a-z, 0-9, - and _ before the ="));
    }
    Ok(Some(WebhookValue { name: name.to_owned(), value: read(value)? }))
}

fn parse_named_url(text: &str) -> Result<Option<WebhookValue<Url>>, String> {
    parse_named_value(text.trim(), |text| {
        // Reject whitespace, because the URL parser would drop a line break and so join two URLs.
        if text.contains(char::is_whitespace) {
            return Err("expected spaces between the URLs, not line breaks or tabs");
        }
        let url = Url::parse(text).ok().filter(|url| ["https", "http"].contains(&url.scheme()));
        url.ok_or("expected a URL such as https://poker.example/razz")
    })
}

fn parse_named_file(text: &str) -> Result<Option<WebhookValue<PathBuf>>, String> {
    if super::has_secret_key(text) {
        return Err("expected the path of a file, not the secret".to_owned());
    }
    parse_named_value(text, |path| Ok(path.into()))
}

/// Returns whether `text` contains a webhook secret. A file name such as `whsec_books.txt` does not count.
pub(super) fn has_secret(text: &str) -> bool {
    let is_base64 = |byte: &u8| byte.is_ascii_alphanumeric() || b"+/".contains(byte);
    text.split("whsec_").skip(1).any(|rest| rest.bytes().take_while(is_base64).count() >= 32)
}

#[cfg(test)]
mod tests {
    use super::{WebhooksConfig, parse_named_file, parse_named_url};

    #[test]
    fn remote_http_webhook_requires_allow_http() {
        for (url, webhook_allow_http, is_accepted) in [
            ("http://localhost/", false, true),
            ("http://[::1]/", false, true),
            ("https://poker.example/", false, true),
            ("http://poker.example/", false, false),
            ("http://poker.example/", true, true),
        ] {
            let config = WebhooksConfig {
                webhook_url: vec![parse_named_url(url).expect("a URL")],
                webhook_secret_file: vec![parse_named_file("secrets").expect("a path")],
                webhook_from_now: false,
                webhook_allow_http,
                webhook_timeout_ms: 1_000,
            };

            assert_eq!(config.webhooks(true).is_ok(), is_accepted, "{url}");
        }
    }
}
