//! Renders the HTML file of invitations. The file has no scripts and loads no external resources.

use anyhow::Context;
use maud::{DOCTYPE, Html, html};
use qrcodegen::{QrCode, QrCodeEcc};
use url::Url;

/// The width of the white border that a QR scanner needs, in QR modules.
const QUIET_ZONE: i32 = 4;

pub struct Invitation<'a> {
    pub name: &'a str,
    pub is_host: bool,
    pub link: Url,
}

pub fn render(invitations: &[Invitation<'_>], until: &str) -> anyhow::Result<String> {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="content-security-policy" content="default-src 'none'; style-src 'unsafe-inline'";
                title { "Invitations · Razz dealer" }
                style { (Html::from_already_escaped_const(include_str!("page.css"))) }
            }
            body {
                header {
                    h1 { "Invitations" }
                    nav { @for (index, it) in invitations.iter().enumerate() {
                        a href={ "#" (index) } { bdi { (it.name) } }
                    } }
                    p { "Click a name, and show the code only to that person." }
                    p { "Each link is a password until " time { (until) } ". Do not send this file to anybody." }
                }
                // Reverse the order, because the style sheet shows the last section by default, and that must be the
                // first invitation.
                main { @for (index, it) in invitations.iter().enumerate().rev() {
                    section id=(index) { (render_invitation(it)?) }
                } }
            }
        }
    };
    Ok(page.into_string())
}

fn render_invitation(Invitation { name, is_host, link }: &Invitation<'_>) -> anyhow::Result<Html> {
    let code = render_qr_code(link)
        .with_context(|| format!("{name}'s link is too long for a QR code: invite fewer players"))?;
    let open = |label: &str| html! { a.open href=(link) target="_blank" rel="noreferrer" { (label) } };
    Ok(html! {
        h2 { bdi { (name) } }
        @if *is_host {
            p { "This link is for you alone. It starts games and hands out chips. To play, scan your player's code." }
            (open("Open as the host"))
            details { summary { "Host on another device" } (code) code { (link) } }
        } @else {
            p { "Scan this with the camera of your phone." }
            (code)
            details {
                summary { "Send the link instead" }
                p { "Click it, copy it, and send it in a private message." }
                code { (link) }
                (open("Play in this browser"))
            }
        }
    })
}

/// Renders the link as an SVG QR code. Returns `None` if the link is too long.
fn render_qr_code(link: &Url) -> Option<Html> {
    // Low error correction is enough on a screen, and makes the squares of the QR code larger.
    let code = QrCode::encode_text(link.as_str(), QrCodeEcc::Low).ok()?;
    let size = code.size();
    let width = code.size() + 2 * QUIET_ZONE;
    let dark = (0..size).flat_map(|y| (0..size).map(move |x| (x, y))).filter(|&(x, y)| code.get_module(x, y));
    Some(html! {
        svg role="img" aria-label="QR code" viewBox={ "0 0 " (width) " " (width) } shape-rendering="crispEdges" {
            rect width=(width) height=(width) fill="#fff" {}
            path d={ @for (x, y) in dark { "M" (x + QUIET_ZONE) " " (y + QUIET_ZONE) "h1v1h-1z" } } {}
        }
    })
}
