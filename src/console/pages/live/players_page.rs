//! Serves the players' page (`/verify`) with the console's alerts added.

use std::sync::Arc;
use std::time::Duration;

use hyper::http::request::Parts;
use tokio::time::timeout;

use crate::console::html::alerts;
use crate::console::http::{self, Params, Response};
use crate::console::visit::Visit;
use crate::console::{Console, guard, verify};

/// How long to wait for the dealer to identify the visitor. The timeout is short, because the page also works without a
/// dealer.
const IDENTIFY_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the `/verify` page with alerts in its footer, or `None` if the visitor is not a player.
pub async fn page(console: Arc<Console>, request: &Parts) -> Option<Response> {
    let token = guard::token(request);
    let begin = Visit::begin(console, token.as_deref(), "/verify", Params::default());
    let visit = timeout(IDENTIFY_TIMEOUT, Box::pin(begin)).await.ok()?.ok()?;
    (!visit.player().is_empty()).then(|| http::file(verify::HTML, verify::with_footer(&alerts::markup(&visit).0)))
}
