//! `razz-dealer tokens invite`: creates links that sign people in to the console.

mod page;

use std::io::ErrorKind;
use std::net::IpAddr;
use std::path::PathBuf;

use anyhow::{Context, bail, ensure};
use jiff::Timestamp;
use url::{Host, Url};

use super::tokens::{self, Claims};
use crate::cli::args::zone;
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::engine::{Micros, PlayerId, TableSettings};
use crate::identity::Role;
use crate::os::files::{AtomicFile, PRIVATE_MODE};
use crate::world::World;
use page::Invitation;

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
    let until = zone::system_zone().to_datetime(Timestamp::from_microsecond(expires.0)?);
    let until = until.strftime("%Y-%m-%d %H:%M").to_string();
    let page = page::render(&args.create_invitations(now, expires)?, &until)?;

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
