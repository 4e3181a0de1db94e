//! The players' page, which verifies evidence in the browser and shares no code with the service.
//!
//! The same sources are served as separate modules, and also bundled into one file that works offline.
//! `deploy/release` makes the same file without Rust, from the lists in this module. A test compares the two.

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use maud::{Html, html};
use sha2::{Digest, Sha256};

pub(super) const HTML: &str = "text/html; charset=utf-8";
const ICON: &str = include_str!("../assets/icon.svg");
const STYLE: &str =
    concat!(include_str!("../assets/page.css"), include_str!("../assets/table.css"), include_str!("page.css"));

/// The page's JavaScript modules. The offline file concatenates them into one scope, which imposes three rules:
/// - A module must come after the modules that it imports.
/// - An import must be a single line, and must rename nothing.
/// - No two modules may declare the same name.
const MODULES: &[(&str, &str)] = &[
    ("faults.js", include_str!("faults.js")),
    ("bytes.js", include_str!("bytes.js")),
    ("json.js", include_str!("json.js")),
    ("log.js", include_str!("log.js")),
    ("download.js", include_str!("download.js")),
    ("file.js", include_str!("file.js")),
    ("protobuf.js", include_str!("protobuf.js")),
    ("schema.js", include_str!("schema.js")),
    ("records.js", include_str!("records.js")),
    ("shuffle.js", include_str!("shuffle.js")),
    ("proofs.js", include_str!("proofs.js")),
    ("receipts.js", include_str!("receipts.js")),
    ("cut.js", include_str!("cut.js")),
    ("cards.js", include_str!("cards.js")),
    ("events.js", include_str!("events.js")),
    ("ranking.js", include_str!("ranking.js")),
    ("play.js", include_str!("play.js")),
    ("payments.js", include_str!("payments.js")),
    ("betting.js", include_str!("betting.js")),
    ("showdown.js", include_str!("showdown.js")),
    ("transcript.js", include_str!("transcript.js")),
    ("referee.js", include_str!("referee.js")),
    ("actors.js", include_str!("actors.js")),
    ("phrases.js", include_str!("phrases.js")),
    ("warnings.js", include_str!("warnings.js")),
    ("verify.js", include_str!("verify.js")),
    ("story.js", include_str!("story.js")),
    ("words.js", include_str!("words.js")),
    ("grade.js", include_str!("grade.js")),
    ("chosen.js", include_str!("chosen.js")),
    ("draw.js", include_str!("draw.js")),
    ("roots.js", include_str!("roots.js")),
    ("page.js", include_str!("page.js")),
];

static SERVED_PAGE: LazyLock<String> = LazyLock::new(|| {
    let head =
        r#"<link rel="stylesheet" href="/verify/page.css"><script type="module" src="/verify/page.js"></script>"#;
    let about_copy = r#"<a href="/check-a-hand.html" download>Download this page</a> to keep it and use it offline."#;
    build_page(head, about_copy).replace("</body>", &format!("{}</body>", script_warning().into_string()))
});

static OFFLINE_PAGE: LazyLock<String> = LazyLock::new(|| {
    let code = MODULES.iter().flat_map(|(_, source)| source.lines()).filter(|line| !line.starts_with("import "));
    let (script, script_hash) = inline_text_and_csp_hash(code);
    let (style, style_hash) = inline_text_and_csp_hash(STYLE.lines());
    let head = format!(
        "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; base-uri 'none'; \
         form-action 'none'; img-src data:; script-src '{script_hash}'; style-src '{style_hash}'\">\n\
         <style>{style}</style>\n<script type=\"module\">{script}</script>"
    );
    build_page(&head, "This copy works offline, and you can read all its code.")
});

/// Returns the text of an inline element and its CSP hash. The lines are joined with LF, because browsers normalise
/// line endings to LF before they hash.
fn inline_text_and_csp_hash<'a>(lines: impl Iterator<Item = &'a str>) -> (String, String) {
    let text = lines.collect::<Vec<_>>().join("\n");
    let hash = format!("sha256-{}", STANDARD.encode(Sha256::digest(&text)));
    (text, hash)
}

fn build_page(head: &str, about_copy: &str) -> String {
    let head = format!("{head}\n<link rel=\"icon\" href=\"data:image/svg+xml;base64,{}\">", STANDARD.encode(ICON));
    let page = include_str!("page.html").replace("<!-- icon -->", ICON).replace("<!-- copy -->", about_copy);
    page.replace("<!-- head -->", &head)
}

/// Renders the warning that appears if a script fails or does not arrive. The console's pages use it too.
pub(super) fn script_warning() -> Html {
    html! {
        p.bad id="not-loaded" aria-live="assertive" {
            "Part of this page did not load, so it may not update. Reload the page."
        }
        script type="module" src="/assets/loaded.js" {}
    }
}

/// Returns the served page with `more` appended to its footer.
pub(super) fn page_with_footer(more: &str) -> String {
    SERVED_PAGE.replace("</footer>", &format!("{more}</footer>"))
}

/// Returns the content type and body of the file at `path`.
pub(super) fn find_file(path: &str) -> Option<(&'static str, &'static str)> {
    match path {
        "/verify" => Some((HTML, SERVED_PAGE.as_str())),
        "/check-a-hand.html" => Some((HTML, OFFLINE_PAGE.as_str())),
        "/verify/page.css" => Some(("text/css; charset=utf-8", STYLE)),
        _ => {
            let wanted = path.strip_prefix("/verify/")?;
            let (_, source) = MODULES.iter().find(|(name, _)| *name == wanted)?;
            Some(("text/javascript; charset=utf-8", source))
        }
    }
}
