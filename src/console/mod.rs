//! The console: pages for people.
//!
//! It is a client of the API, and has no rights of its own. Each call carries the token of its visitor, so the dealer's
//! table of roles is the only access control. It stores nothing.
//!
//! A request passes `routes` and `guard`. It becomes a `visit`, and ends in `pages` or `forms`.

/// Makes a call for a visitor. It is retried if the dealer asks for a short wait: a command has its request id by then.
macro_rules! call {
    ($visit:expr, $service:ident.$method:ident($request:expr)) => {{
        let (request, mut retries) = ($request, $crate::console::visit::Retries::default());
        let mut service = $visit.client().$service.clone();
        loop {
            let call = Box::pin(service.$method(Clone::clone(&request)));
            match $crate::console::visit::in_time(stringify!($method), call).await {
                Ok(response) => break Ok(response.into_inner()),
                Err(problem) if retries.wait(&problem).await => {}
                Err(problem) => break Err(problem),
            }
        }
    }};
}

mod assets;
mod cases;
mod forms;
mod guard;
mod html;
mod http;
mod known;
mod layout;
mod pages;
mod routes;
mod steps;
mod verify;
mod visit;

use jiff::tz::TimeZone;

use crate::client::Pool;
use crate::evidence::Verifier;
use crate::identity::Role;
use crate::world::World;

/// The console of one dealer.
pub(crate) struct Console {
    pub pool: Pool,
    /// The roles of each method. They decide only what is offered: the dealer decides what is allowed.
    pub roles: &'static [(&'static str, &'static [Role])],
    pub access: Access,
    /// The keys that evidence is checked with.
    pub verifier_keys: Vec<Verifier>,
    /// The zone of all times and days.
    pub time_zone: TimeZone,
    pub world: World,
}

/// Who may visit. Unless it is `Tokens`, the console must listen on loopback.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Access {
    /// Whoever has a token.
    Tokens,
    /// Everybody on this machine, because the dealer does not check who calls.
    Open,
    /// The same, and they play as this player.
    Demo { player: String },
}
