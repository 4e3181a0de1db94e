//! Keeps a slow report from delaying a page that has urgent buttons, such as "Stop play" and "Suspend".

use std::time::Duration;

use maud::{Html, html};
use tokio::time::timeout;

use crate::console::context::PageContext;

/// How long a page waits for its reports. Quick reports are part of the page, so they need no script.
const REPORT_WAIT: Duration = Duration::from_millis(500);

/// Renders `reports` if they are quick. Otherwise it renders a link to the same page with the parameter `wait`, from
/// which a script then loads them. A page can have only one such part.
pub async fn render_reports(page: &PageContext, reports: impl Future<Output = Html>) -> Html {
    let reports = if page.params.has("wait") { Ok(reports.await) } else { timeout(REPORT_WAIT, reports).await };

    html! {
        div id="reports" {
            @if let Ok(reports) = reports { (reports) }
            @else {
                p.panel { "The reports are not ready yet. " a href=(page.url_with("wait", "1")) { "Wait for them" } }
                script type="module" src="/assets/reports.js" {}
            }
        }
    }
}
