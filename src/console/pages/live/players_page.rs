//! Serves the players' page (`/verify`) with the console's alerts added.

use std::sync::Arc;
use std::time::Duration;

use hyper::http::request::Parts;
use tokio::time::timeout;

use crate::console::context::PageContext;
use crate::console::html::alerts;
use crate::console::http::{self, Params, Response};
use crate::console::{Console, guard, verify};

/// How long to wait for the dealer to identify the visitor. The timeout is short, because the page also works without a
/// dealer.
const IDENTIFY_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the `/verify` page with alerts in its footer, or `None` if the dealer does not identify the visitor as a
/// player in time.
pub async fn page(console: Arc<Console>, request: &Parts) -> Option<Response> {
    let token = guard::token_from_cookie(request);
    let begin = PageContext::new(console, request, token.as_deref(), Params::default());
    let page = timeout(IDENTIFY_TIMEOUT, Box::pin(begin)).await.ok()?.ok()?;
    (!page.player().is_empty())
        .then(|| http::file_response(verify::HTML, verify::page_with_footer(&alerts::render(&page).into_string())))
}
