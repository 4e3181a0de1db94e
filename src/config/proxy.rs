//! Proxy options for outgoing HTTPS requests.

use std::fmt;

/// The proxy for webhooks and for the keys of an identity provider.
#[derive(Clone, clap::Args)]
#[doc(hidden)]
pub struct ProxyConfig {
    /// Reach the https URLs of --webhook-url and --token-keys through this proxy, with CONNECT:
    /// `http://USER:PASSWORD@HOST:PORT`, or the same with https. User and password are optional. The variable
    /// `HTTPS_PROXY` is not used.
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

    /// Reach these hosts without --https-proxy: a domain with its subdomains, an IP address, or a network such as
    /// 10.0.0.0/8. For several, repeat the option or put commas between them.
    #[arg(long, env = "RAZZ_NO_PROXY", value_name = "HOST", value_delimiter = ',')]
    pub(crate) no_proxy: Vec<String>,
}

impl fmt::Debug for ProxyConfig {
    /// Omits the proxy URL, because it may contain a password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProxyConfig").field("no_proxy", &self.no_proxy).finish_non_exhaustive()
    }
}
