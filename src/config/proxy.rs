//! Proxy options for outgoing HTTPS requests.

use std::fmt;

/// The proxy through which the dealer delivers webhooks and fetches an identity provider's keys.
#[derive(Clone, clap::Args)]
pub struct ProxyConfig {
    /// Connect to the https URLs of --webhook-url and --token-keys through this proxy, using CONNECT. The format is
    /// `http://USER:PASSWORD@HOST:PORT`, or the same with https. The user and password are optional. The variable
    /// `HTTPS_PROXY` is ignored.
    // The URL is validated later, because a clap error would quote it, including any password.
    #[arg(
        long,
        env = "RAZZ_HTTPS_PROXY",
        value_name = "URL",
        default_value = "",
        hide_default_value = true,
        hide_env_values = true
    )]
    pub(crate) https_proxy: String,

    /// Bypass --https-proxy for these hosts: a domain and its subdomains, an IP address, or a network such as
    /// 10.0.0.0/8. For several hosts, repeat the option or separate them with commas.
    #[arg(long, env = "RAZZ_NO_PROXY", value_name = "HOST", value_delimiter = ',')]
    pub(crate) no_proxy: Vec<String>,
}

impl fmt::Debug for ProxyConfig {
    /// Omits the proxy URL, because it may contain a password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProxyConfig").field("no_proxy", &self.no_proxy).finish_non_exhaustive()
    }
}
