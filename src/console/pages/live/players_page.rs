//! The players' page with the console's alerts.

use std::sync::Arc;
use std::time::Duration;

use hyper::http::request::Parts;
use tokio::time::timeout;

use crate::console::html::alerts;
use crate::console::http::{self, Params, Response};
use crate::console::visit::Visit;
use crate::console::{Console, guard, verify};

/// The page works without a dealer, so it waits no longer for one.
const IDENTIFY_TIMEOUT: Duration = Duration::from_secs(3);

/// `/verify` with the alerts, if the visitor is a player.
pub async fn page(console: Arc<Console>, request: &Parts) -> Option<Response> {
    let token = guard::token(request);
    let begin = Visit::begin(console, token.as_deref(), "/verify", Params::default());
    let visit = timeout(IDENTIFY_TIMEOUT, Box::pin(begin)).await.ok()?.ok()?;
    (!visit.player().is_empty()).then(|| http::file(verify::HTML, verify::with_footer(&alerts::markup(&visit).0)))
}
