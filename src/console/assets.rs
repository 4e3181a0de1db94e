//! Serves the static files that are compiled into the binary. Fetching them requires no token.

use super::http::{self, Response};
use super::verify;

const SCRIPT: &str = "text/javascript; charset=utf-8";
const STYLE: &str = "text/css; charset=utf-8";

pub(super) fn response_for(path: &str) -> Option<Response> {
    let (content_type, body) = match path {
        "/assets/page.css" => (STYLE, include_str!("assets/page.css")),
        "/assets/table.css" => (STYLE, include_str!("assets/table.css")),
        "/assets/icon.svg" | "/favicon.ico" => ("image/svg+xml", include_str!("assets/icon.svg")),
        "/assets/alerts.css" => (STYLE, include_str!("assets/alerts.css")),
        "/assets/alerts.js" => (SCRIPT, include_str!("assets/alerts.js")),
        "/assets/root.js" => (SCRIPT, include_str!("assets/root.js")),
        "/assets/stream.js" => (SCRIPT, include_str!("assets/stream.js")),
        "/assets/tabs.js" => (SCRIPT, include_str!("assets/tabs.js")),
        "/assets/audit.js" => (SCRIPT, include_str!("assets/audit.js")),
        "/assets/awake.js" => (SCRIPT, include_str!("assets/awake.js")),
        "/assets/clocks.js" => (SCRIPT, include_str!("assets/clocks.js")),
        "/assets/fade.js" => (SCRIPT, include_str!("assets/fade.js")),
        "/assets/dom.js" => (SCRIPT, include_str!("assets/dom.js")),
        "/assets/filter.js" => (SCRIPT, include_str!("assets/filter.js")),
        "/assets/form.js" => (SCRIPT, include_str!("assets/form.js")),
        "/assets/guests.js" => (SCRIPT, include_str!("assets/guests.js")),
        "/assets/home.js" => (SCRIPT, include_str!("assets/home.js")),
        "/assets/loaded.js" => (SCRIPT, include_str!("assets/loaded.js")),
        "/assets/live.js" => (SCRIPT, include_str!("assets/live.js")),
        "/assets/advance.js" => (SCRIPT, include_str!("assets/advance.js")),
        "/assets/motion.js" => (SCRIPT, include_str!("assets/motion.js")),
        "/assets/runout.js" => (SCRIPT, include_str!("assets/runout.js")),
        "/assets/taps.js" => (SCRIPT, include_str!("assets/taps.js")),
        "/assets/terms.js" => (SCRIPT, include_str!("assets/terms.js")),
        "/assets/visitor.js" => (SCRIPT, include_str!("assets/visitor.js")),
        "/assets/replay.js" => (SCRIPT, include_str!("assets/replay.js")),
        "/assets/reports.js" => (SCRIPT, include_str!("assets/reports.js")),
        "/assets/sign-in.js" => (SCRIPT, include_str!("assets/sign-in.js")),
        "/check-a-hand.html" => {
            return verify::find_file(path).map(|(kind, body)| http::download_response(&path[1..], kind, body));
        }
        _ => verify::find_file(path)?,
    };
    Some(http::file_response(content_type, body))
}
