//! One request of a visitor whom the dealer has identified. Pages reach the dealer only through it.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::Date;
use tokio::time::{sleep, timeout};

use super::http::{self, Answer, Params};
use super::{Access, Console};
use crate::client::{Client, Lease, Problem, ProblemKind};
use crate::identity::Role;
use crate::pb::{self, CallerRole};

const CALL_TIMEOUT: Duration = Duration::from_secs(20);
/// These read every hand of their period.
const SEARCHES: [&str; 3] = ["list_quick_losses", "list_results", "list_suspicious_pairs"];
const SEARCH_TIMEOUT: Duration = Duration::from_mins(5);
/// How long the retries of one call may wait in all.
const RETRY_BUDGET: Duration = Duration::from_secs(2);

pub(super) struct Visit {
    pub console: Arc<Console>,
    pub caller: pb::GetServerInfoResponse,
    /// A new UUID. The request ids of the forms on its page are made from it.
    pub id: String,
    pub path: String,
    /// The query of a GET, or the form of a POST.
    pub params: Params,
    token: Option<String>,
    lease: Lease,
}

impl Visit {
    pub async fn begin(console: Arc<Console>, token: Option<&str>, path: &str, params: Params) -> Answer<Visit> {
        let caller = identify(&console, token).await?;
        let random = console.world.random().map_err(|why| Problem::new(ProblemKind::Failed, why.to_string()))?;
        let id = uuid::Builder::from_random_bytes(random).into_uuid().to_string();
        let (lease, token) = (console.pool.lease(token)?, token.map(str::to_owned));
        Ok(Visit { console, caller, id, path: path.to_owned(), params, token, lease })
    }

    /// The same visitor at another page, with room for one more stream.
    pub fn fork(&self, id: String, path: String) -> Answer<Visit> {
        let (console, caller, token) = (Arc::clone(&self.console), self.caller.clone(), self.token.clone());
        let lease = console.pool.lease(token.as_deref())?;
        Ok(Visit { console, caller, id, path, params: Params::default(), token, lease })
    }

    /// By the console's clock, because that of a browser may be wrong. Negative for the past.
    pub fn millis_until(&self, time: prost_types::Timestamp) -> i64 {
        time.seconds.saturating_mul(1000) - self.console.world.now() / 1000 + i64::from(time.nanos / 1_000_000)
    }

    /// It has room for one call or stream at a time.
    pub const fn client(&self) -> &Client {
        &self.lease.client
    }

    pub fn param(&self, name: &str) -> String {
        self.params.get(name).to_owned()
    }

    /// This page with one other value in its query.
    pub fn url_with(&self, name: &str, value: &str) -> String {
        let mut params = self.params.clone();
        params.set("done", "");
        params.set(name, value);
        http::url(&self.path, &params.pairs())
    }

    pub fn roles(&self) -> impl Iterator<Item = Role> {
        self.caller.caller_roles().filter_map(|role| match role {
            CallerRole::Platform => Some(Role::Platform),
            CallerRole::Player => Some(Role::Player),
            CallerRole::Auditor => Some(Role::Auditor),
            CallerRole::Operator => Some(Role::Operator),
            CallerRole::Cashier => Some(Role::Cashier),
            CallerRole::TableManager => Some(Role::TableManager),
            CallerRole::Unspecified => None,
        })
    }

    pub fn is(&self, role: Role) -> bool {
        self.roles().any(|own| own == role)
    }

    /// Whether to offer what needs this method, such as `Deposit`.
    pub fn may(&self, method: &str) -> bool {
        self.roles_for(method).iter().any(|role| self.is(*role))
    }

    /// Refuses a page that is of no use without this method.
    pub fn require(&self, method: &str) -> Answer<()> {
        let roles: Vec<_> = self.roles_for(method).iter().map(|role| role.name()).collect();
        let why = format!("this page needs the role {}", roles.join(" or "));
        if self.may(method) { Ok(()) } else { Err(Problem::new(ProblemKind::NotAllowed, why)) }
    }

    fn roles_for(&self, method: &str) -> &[Role] {
        let is_meant = |name: &str| name.strip_suffix(method).is_some_and(|service| service.ends_with('/'));
        self.console.roles.iter().find(|(name, _)| is_meant(name)).map_or(&[], |(_, roles)| roles)
    }

    /// Whether to offer what belongs to a player.
    pub fn may_see(&self, player: &str) -> bool {
        !self.is(Role::Player) || self.caller.player_id == player
    }

    /// The only source of `as_player`. It never comes from a request, so staff see no down cards (promise 3).
    pub fn as_player(&self) -> String {
        if let Access::Demo { player } = &self.console.access { player.clone() } else { String::new() }
    }

    pub fn is_demo(&self) -> bool {
        matches!(self.console.access, Access::Demo { .. })
    }

    /// Who the visitor is at a table. Empty for staff.
    pub fn player(&self) -> &str {
        if let Access::Demo { player } = &self.console.access { player } else { &self.caller.player_id }
    }

    pub fn plays_in(&self, hand: &pb::Hand) -> bool {
        hand.players.iter().any(|dealt| dealt.player_id == self.player())
    }

    pub fn today(&self) -> Date {
        let now = Timestamp::from_microsecond(self.console.world.now()).unwrap_or_default();
        self.console.time_zone.to_datetime(now).date()
    }
}

/// Asks the dealer who has this token.
pub(super) async fn identify(console: &Console, token: Option<&str>) -> Answer<pb::GetServerInfoResponse> {
    let needs_token = console.access == Access::Tokens;
    let sign_in = || Err(Problem::new(ProblemKind::NotAuthenticated, "sign in first"));
    if needs_token && token.is_none() {
        return sign_in();
    }
    let mut retries = Retries::default();
    let caller = loop {
        match in_time("get_server_info", Box::pin(console.pool.identify(token))).await {
            Err(problem) if retries.wait(&problem).await => {}
            answer => break answer?,
        }
    };
    // The dealer can have been restarted with other options. Only one that checks nobody gives no name.
    match (caller.caller_name.is_empty(), token) {
        (true, _) if needs_token => {
            let why = "the dealer does not check tokens: give it --token-keys, or restart the console on loopback";
            Err(Problem::new(ProblemKind::NotAllowed, why))
        }
        // A proxy has lent its own certificate.
        (false, None) => sign_in(),
        _ => Ok(caller),
    }
}

pub(super) async fn in_time<T, E: Into<Problem>>(method: &str, call: impl Future<Output = Result<T, E>>) -> Answer<T> {
    let limit = if SEARCHES.contains(&method) { SEARCH_TIMEOUT } else { CALL_TIMEOUT };
    let late = |_| Problem::new(ProblemKind::Failed, "the dealer did not answer in time");
    timeout(limit, call).await.map_err(late)?.map_err(Into::into)
}

/// How long the retries of a call have waited.
#[derive(Default)]
pub(super) struct Retries(Duration);

impl Retries {
    /// Waits, and returns whether to retry.
    pub async fn wait(&mut self, problem: &Problem) -> bool {
        let Some(pause) = problem.retry_after else { return false };
        let pause = pause.max(Duration::from_millis(50));
        self.0 = self.0.saturating_add(pause);
        if self.0 <= RETRY_BUDGET {
            sleep(pause).await;
        }
        self.0 <= RETRY_BUDGET
    }
}
