//! The console: the web interface for staff and players.
//!
//! The console is an API client and has no rights of its own. Each call carries the visitor's token, so the dealer's
//! role check is the only access control. The console stores nothing.
//!
//! A request passes through `routes` and `guard`, gets a `PageContext`, and is handled in `pages` or `forms`.

/// Calls the dealer on behalf of a visitor, and retries if the dealer requests a short wait. Retrying a command is
/// safe, because it already has its request ID.
macro_rules! call {
    ($context:expr, $service:ident.$method:ident($request:expr)) => {{
        let request = $request;
        let mut retries = $crate::console::context::RetryBudget::default();
        let mut service = $context.client().$service.clone();
        loop {
            let call = Box::pin(service.$method(Clone::clone(&request)));
            match $crate::console::context::with_timeout(stringify!($method), call).await {
                Ok(response) => break Ok(response.into_inner()),
                Err(problem) if retries.wait_for_retry(&problem).await => {}
                Err(problem) => break Err(problem),
            }
        }
    }};
}

mod assets;
mod cases;
mod context;
mod currencies;
mod forms;
mod guard;
mod html;
mod http;
mod layout;
mod pages;
mod routes;
mod steps;
mod suggestions;
mod verify;

use std::sync::{Arc, OnceLock};

use jiff::tz::TimeZone;

use crate::client::Pool;
use crate::evidence::Verifier;
use crate::identity::Role;
use crate::world::World;

/// The configuration and connections that the console uses to serve pages for one dealer.
pub(crate) struct Console {
    pub pool: Pool,
    /// The roles that may call each API method. The console uses them only to choose which links and forms to show; the
    /// dealer enforces them.
    pub roles: &'static [(&'static str, &'static [Role])],
    pub access: Access,
    /// The keys used to verify evidence.
    pub verifier_keys: LateKeys,
    /// The time zone in which the console shows and parses all times and dates.
    pub time_zone: TimeZone,
    pub world: World,
}

impl Console {
    pub fn verifier_keys(&self) -> &[Verifier] {
        self.verifier_keys.get().map_or(&[], Vec::as_slice)
    }
}

/// Verifier keys that can be set while the console serves, because a held dealer does not know them yet.
pub(crate) type LateKeys = Arc<OnceLock<Vec<Verifier>>>;

/// The console's access control mode. In any mode but `Tokens`, the console must listen on loopback.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Access {
    /// Visitors must sign in with a token.
    Tokens,
    /// Anyone on this machine may use the console, because the dealer does not authenticate callers.
    Open,
    /// Like `Open`, but every visitor plays as `player`.
    Demo { player: String },
}
