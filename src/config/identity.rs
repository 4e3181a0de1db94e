//! Authentication options for the service and its clients.

use std::path::PathBuf;

/// Who may call. Without `--token-keys`, the service does not check it.
#[derive(Clone, Debug, clap::Args)]
pub struct IdentityConfig {
    /// Require tokens that are signed with these keys. Each call then needs a token (JWT) that is signed with a key of
    /// this JSON Web Key Set: a file, or the https URL of your OIDC identity provider. `razz-dealer tokens new-key`
    /// creates a file. A file is read again when it changes. A URL is read every minute, and when a token names an
    /// unknown key.
    // An empty value is an error. If it meant "no keys", an unset variable in a script would disable authentication.
    #[arg(long, env = "RAZZ_TOKEN_KEYS", value_name = "FILE|URL")]
    pub token_keys: Option<PathBuf>,

    /// The audience that tokens must have in their `aud` claim.
    #[arg(long, env = "RAZZ_TOKEN_AUDIENCE", default_value = "razz-dealer", value_name = "AUDIENCE")]
    pub token_audience: String,

    /// The issuer that tokens must have in their `iss` claim. By default, it is not checked.
    #[arg(long, env = "RAZZ_TOKEN_ISSUER", default_value = "", hide_default_value = true, value_name = "ISSUER")]
    pub token_issuer: String,

    /// The claim with the caller's roles: a name such as `cognito:groups`, a URL as a name, or a path such as
    /// `realm_access.roles`. Its value is a list, or a string with spaces between the roles. For several claims, repeat
    /// the option or put commas between them.
    #[arg(long, env = "RAZZ_TOKEN_ROLES_CLAIM", default_value = "roles", value_name = "CLAIM", value_delimiter = ',')]
    pub token_roles_claim: Vec<String>,

    /// Accept a token without `aud` if its claim `client_id` is this one. Access tokens of Amazon Cognito need it. For
    /// several clients, repeat the option or put commas between them.
    #[arg(long, env = "RAZZ_TOKEN_CLIENT_ID", value_name = "ID", value_delimiter = ',')]
    pub token_client_id: Vec<String>,
}

/// Who calls a service.
#[derive(Clone, Debug, clap::Args)]
pub struct TokenConfig {
    /// The file with your token, if the service requires one. It is read again when it changes.
    #[arg(long, env = "RAZZ_TOKEN_FILE", value_name = "PATH", default_value = "", hide_default_value = true,
          value_parser = file)]
    pub token_file: std::option::Option<PathBuf>,
}

/// Parses a token file path. An empty value gives `None`, because scripts often pass on unset variables.
fn file(text: &str) -> Result<Option<PathBuf>, String> {
    if super::has_secret_key(text) {
        return Err("expected the path of a file with the token, not the token itself".to_owned());
    }
    Ok(Some(text).filter(|text| !text.is_empty()).map(PathBuf::from))
}
