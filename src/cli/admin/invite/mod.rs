//! `razz-dealer tokens invite`: creates links that sign people in to the console.

use std::io::ErrorKind;
use std::net::IpAddr;
use std::path::PathBuf;

use anyhow::{Context, bail, ensure};
use jiff::Timestamp;
use maud::{DOCTYPE, Html, html};
use qrcodegen::{QrCode, QrCodeEcc};
use url::{Host, Url};

use super::tokens::{self, Claims};
use crate::cli::args::times;
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::engine::{Micros, PlayerId, TableSettings};
use crate::identity::Role;
use crate::os::files::{AtomicFile, PRIVATE_MODE};
use crate::world::World;

const HOST_ROLES: &[Role] = &[Role::TableManager, Role::Cashier, Role::Operator];
const MAX_PLAYERS: usize = TableSettings::MAX_GUESTS;

#[derive(Debug, clap::Args)]
pub(in crate::cli) struct InviteArgs {
    /// The file that contains the secret signing key, as created by `tokens new-key`.
    #[arg(long, value_name = "PRIVATE.pem")]
    key: PathBuf,
    /// The URL at which the players reach the console, such as `https://poker.example`.
    #[arg(long, value_name = "URL", value_parser = parse_console_url)]
    url: Url,
    /// Also invite the person who runs the game, with the roles table-manager, cashier and operator. To play as well,
    /// the host needs a second name in the list of players.
    #[arg(long, value_name = "NAME")]
    host: Option<String>,
    /// The players' names, separated by spaces. A name always refers to the same wallet.
    #[arg(value_name = "PLAYER", required_unless_present = "host")]
    players: Vec<String>,
    /// Allow an http:// URL. Without TLS, anyone on the network can read the links and the cards.
    #[arg(long)]
    plain_http: bool,
    /// The HTML file to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE", default_value = "invitations.html")]
    out: PathBuf,
    /// The number of days until the links expire.
    #[arg(long, value_name = "N", default_value_t = 7, value_parser = clap::value_parser!(i64).range(1..=365))]
    days: i64,
    #[command(flatten)]
    claims: Claims,
}

pub(in crate::cli) fn run(args: &InviteArgs) -> anyhow::Result<u8> {
    args.validate()?;

    let now = Micros(World::system().now());
    let expires = tokens::add_days(now, args.days);
    let until = times::system_zone().to_datetime(Timestamp::from_microsecond(expires.0)?);
    let until = until.strftime("%Y-%m-%d %H:%M").to_string();
    let page = render(&args.create_invitations(now, expires)?, &until)?;

    let file = args.out.display();
    match AtomicFile::with_contents(&args.out, PRIVATE_MODE, page.as_bytes()).and_then(AtomicFile::publish) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("{file} already exists: delete it, or specify another file with --out")
        }
        written => written.with_context(|| format!("--out {file}"))?,
    }

    say!("Open {file} in your browser. Keep the file to yourself: each link is a password until {until}.");
    if is_loopback(&args.url) {
        warn("warning: these links work only on this machine. For phones, set --url to its network address");
    }
    Ok(CLEAN)
}

impl InviteArgs {
    fn validate(&self) -> anyhow::Result<()> {
        ensure!(
            self.url.scheme() == "https" || self.plain_http || is_loopback(&self.url),
            "--url: with http://, others on the network can read the links and the cards. Use https://, or add \
             --plain-http if you trust everyone on the network"
        );

        ensure!(self.players.len() <= MAX_PLAYERS, "there are too many players: invite at most {MAX_PLAYERS}");
        for (index, name) in self.players.iter().enumerate() {
            // Reject commas, because the console's "New game" form treats them as separators between names.
            ensure!(
                PlayerId::new(name).is_some() && !name.contains(','),
                "the name {name:?} cannot be used: a name must have 1 to 64 characters (letters from A to Z, digits or \
                 symbols), without accents, spaces or commas"
            );
            ensure!(!self.players[..index].contains(name), "{name} is listed twice: give each player a unique name");
            ensure!(
                self.host.as_ref() != Some(name),
                "{name} is both the host and a player. A host who plays needs two names: try --host {name}-host"
            );
        }
        Ok(())
    }

    /// Creates one invitation per person, starting with the host.
    fn create_invitations(&self, now: Micros, expires: Micros) -> anyhow::Result<Vec<Invitation<'_>>> {
        let key = tokens::read_key(&self.key)?;
        let people = self.host.iter().map(|name| (name, true)).chain(self.players.iter().map(|name| (name, false)));

        let mut invitations = Vec::new();
        for (name, is_host) in people {
            let roles = if is_host { HOST_ROLES.to_vec() } else { vec![Role::Player] };
            let mut link = self.url.join("/sign-in")?;
            if is_host && !self.players.is_empty() {
                link.query_pairs_mut().append_pair("players", &self.players.join(" "));
            }
            // Put the token in the URL fragment, which browsers never send to a server.
            link.set_fragment(Some(&key.issue(
                &tokens::build_caller(name, roles, expires)?,
                &self.claims.to_token_rules()?,
                now,
            )?));
            invitations.push(Invitation { name, is_host, link });
        }
        Ok(invitations)
    }
}

fn parse_console_url(text: &str) -> Result<Url, &'static str> {
    let url = Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
    let url = url.ok_or("expected an address such as https://poker.example or http://192.168.1.20:8080")?;
    if url.as_str() != url.origin().ascii_serialization() + "/" {
        return Err("expected only a host and a port, as in https://poker.example, without a path or user name");
    }
    if host_ip(&url).is_some_and(|ip| ip.is_unspecified()) || url.port() == Some(0) {
        return Err("no phone can open this URL: expected this machine's address, such as http://192.168.1.20:8080");
    }
    Ok(url)
}

fn host_ip(url: &Url) -> Option<IpAddr> {
    match url.host()? {
        Host::Ipv4(ip) => Some(ip.into()),
        Host::Ipv6(ip) => Some(ip.into()),
        Host::Domain(_) => None,
    }
}

fn is_loopback(url: &Url) -> bool {
    url.domain() == Some("localhost") || host_ip(url).is_some_and(|ip| ip.is_loopback())
}

// Renders the HTML file of invitations. The file has no scripts and loads no external resources.

/// The width of the white border that a QR scanner needs, in QR modules.
const QUIET_ZONE: i32 = 4;

struct Invitation<'a> {
    pub name: &'a str,
    pub is_host: bool,
    pub link: Url,
}

fn render(invitations: &[Invitation<'_>], until: &str) -> anyhow::Result<String> {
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
