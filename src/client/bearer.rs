//! Adds the caller's bearer token to each request.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use tonic::metadata::{Ascii, MetadataValue};
use tonic::service::Interceptor;
use tonic::{Request, Status};

use crate::os::input;

/// How often the token file is reread.
const RELOAD_INTERVAL: Duration = Duration::from_secs(2);

/// The maximum length of a token. A dealer accepts 8 KiB of headers, and the other headers need the rest. It answers
/// more with a bare HTTP status, which a client would take for an outage.
const MAX_TOKEN_CHARS: usize = 7_500;

/// An interceptor that adds a bearer token to each call, if one is configured.
#[derive(Clone, Debug)]
pub struct Bearer(Option<Arc<RwLock<AuthHeader>>>);

/// The value of the `authorization` header, or an error message if the token could not be loaded.
type AuthHeader = Result<MetadataValue<Ascii>, String>;

impl Bearer {
    /// Reads the token from `file`, and rereads it periodically to pick up changes. Must be called within a Tokio
    /// runtime.
    pub(super) fn new(file: Option<PathBuf>) -> Bearer {
        let header = file.map(|file| {
            let header = Arc::new(RwLock::new(read_token_file(&file)));
            let weak = Arc::downgrade(&header);
            tokio::spawn(async move {
                loop {
                    tokio::time::sleep(RELOAD_INTERVAL).await;
                    // Stop once every client that uses this token has been dropped.
                    let Some(header) = weak.upgrade() else { return };
                    *header.write() = read_token_file(&file);
                }
            });
            header
        });
        Bearer(header)
    }

    /// Creates an interceptor with a fixed token.
    pub(super) fn with_fixed_token(token: Option<&str>) -> Result<Bearer, Status> {
        let header = token.map(bearer_header).transpose().map_err(Status::unauthenticated)?;
        Ok(Bearer(header.map(|header| Arc::new(RwLock::new(Ok(header))))))
    }
}

impl Interceptor for Bearer {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(header) = &self.0 {
            let header = header.read().clone();
            request.metadata_mut().insert("authorization", header.map_err(Status::unauthenticated)?);
        }
        Ok(request)
    }
}

fn read_token_file(file: &Path) -> AuthHeader {
    let text = input::read_text(file).map_err(|error| format!("token file {}: {error}", file.display()))?;
    // Reject a secret key, so that it is never sent if the user passes a key file as the token file by mistake.
    if ["razz-dealer-key ", "PRIVATE+KEY+", "whsec_"].iter().any(|prefix| text.trim_start().starts_with(prefix)) {
        return Err(format!(
            "token file {}: expected a token, but the file contains a secret key, which was not sent",
            file.display()
        ));
    }

    let token = text.trim();
    if token.len() > MAX_TOKEN_CHARS {
        return Err(format!(
            "token file {}: the token is too long, with {} characters of at most {MAX_TOKEN_CHARS}. Have your identity \
             provider drop large claims such as `groups`",
            file.display(),
            token.len()
        ));
    }

    let header = if token.is_ascii() { bearer_header(token).ok() } else { None };
    header.ok_or_else(|| format!("token file {}: expected only the token, as one line of ASCII", file.display()))
}

fn bearer_header(token: &str) -> AuthHeader {
    let header = format!("Bearer {token}").parse::<MetadataValue<Ascii>>();
    let mut header = header.map_err(|_| "the token contains invalid characters")?;
    header.set_sensitive(true);
    Ok(header)
}
