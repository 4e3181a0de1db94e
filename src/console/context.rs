//! The context of one HTTP request, created once the dealer has identified the visitor. Pages make all their calls to
//! the dealer through this context.

use std::sync::Arc;
use std::time::Duration;

use hyper::http::request::Parts;
use jiff::Timestamp;
use jiff::civil::Date;
use tokio::time::{sleep, timeout};

use super::http::{self, DEFAULT_CURRENCY, PageResult, Params};
use super::{Access, Console, guard};
use crate::client::{Client, Lease, Problem, ProblemKind};
use crate::engine::Currency;
use crate::identity::Role;
use crate::pb::{self, CallerRole};
use crate::telemetry;

const CALL_TIMEOUT: Duration = Duration::from_secs(20);
/// The methods that get `SLOW_CALL_TIMEOUT`, because they read many hands or transfers.
const SLOW_METHODS: [&str; 6] =
    ["get_books", "get_period_books", "get_statement", "list_quick_losses", "list_results", "list_suspicious_pairs"];
const SLOW_CALL_TIMEOUT: Duration = Duration::from_mins(5);
/// The maximum total time to wait between the retries of one call.
const RETRY_BUDGET: Duration = Duration::from_secs(2);

pub(super) struct PageContext {
    pub console: Arc<Console>,
    pub caller: pb::GetServerInfoResponse,
    /// A fresh UUID, from which the forms on the page derive their request IDs.
    pub id: String,
    pub path: String,
    /// The query parameters of a GET, or the form fields of a POST.
    pub params: Params,
    /// The label of the currency that the visitor last chose from a list, or an empty string. `filter.js` sets its
    /// cookie.
    pub remembered_currency: String,
    /// The currencies that this page offers, if it shows one at a time.
    pub currencies: CurrencyList,
    token: Option<String>,
    lease: Lease,
}

/// The cash currencies that a room or a player uses.
#[derive(Clone, Default)]
pub(super) struct CurrencyList {
    /// The room's main currencies come first, and among them the most used.
    pub names: Vec<String>,
    /// Whether there may be further currencies, such as those of tournaments.
    pub is_partial: bool,
    /// What a command means without a currency.
    pub implied: Option<String>,
    /// The number of main currencies.
    pub main_count: usize,
    /// Whether the room has declared its currencies, and so takes no new one.
    pub is_declared: bool,
}

impl CurrencyList {
    pub fn may_have_named(&self) -> bool {
        self.is_partial || self.names.iter().any(|name| !name.is_empty())
    }

    /// Returns the currency to begin with, if the address names none. It is never a tournament's.
    pub fn choose<'a>(&'a self, remembered_label: &'a str) -> &'a str {
        let remembered = if remembered_label == DEFAULT_CURRENCY { "" } else { remembered_label };
        if !remembered_label.is_empty() && self.names.iter().any(|name| name == remembered) {
            remembered
        } else if self.main_count > 1 {
            // Unlike a command, a page shows the choice, so it can begin with the most used.
            &self.names[0]
        } else {
            self.implied.as_deref().unwrap_or_default()
        }
    }
}

impl PageContext {
    pub async fn new(
        console: Arc<Console>,
        request: &Parts,
        token: Option<&str>,
        params: Params,
    ) -> PageResult<PageContext> {
        let path = request.uri.path().to_owned();
        let caller = identify_token_holder(&console, request, token).await?;
        let random = console.world.random().map_err(|why| Problem::new(ProblemKind::Failed, why.to_string()))?;
        let id = uuid::Builder::from_random_bytes(random).into_uuid().to_string();
        let lease = console.pool.lease(token)?;
        let token = token.map(str::to_owned);
        let is_label = |label: &&str| *label == DEFAULT_CURRENCY || Currency::new(label).is_some();
        let remembered = guard::read_cookies(request, "razz_currency").find(is_label);
        let remembered_currency = remembered.unwrap_or_default().to_owned();
        let currencies = CurrencyList::default();
        Ok(PageContext { console, caller, id, path, params, remembered_currency, currencies, token, lease })
    }

    /// Creates a context for the same visitor at another path. The new context has its own API client, so it can open
    /// another stream.
    pub fn clone_for_path(&self, id: String, path: String) -> PageResult<PageContext> {
        let console = Arc::clone(&self.console);
        let caller = self.caller.clone();
        let token = self.token.clone();
        let lease = console.pool.lease(token.as_deref())?;
        let remembered_currency = self.remembered_currency.clone();
        let (params, currencies) = Default::default();
        Ok(PageContext { console, caller, id, path, params, remembered_currency, currencies, token, lease })
    }

    /// Returns the number of milliseconds until `time`, or a negative number if `time` has passed. Uses the console's
    /// clock, because the browser's clock may be wrong.
    pub fn millis_until(&self, time: prost_types::Timestamp) -> i64 {
        time.seconds.saturating_mul(1000) - self.console.world.now() / 1000 + i64::from(time.nanos / 1_000_000)
    }

    /// Returns the visitor's API client, which has capacity for one call or stream at a time.
    pub const fn client(&self) -> &Client {
        &self.lease.client
    }

    pub fn param(&self, name: &str) -> String {
        self.params.get(name).to_owned()
    }

    /// Returns this page's currency for a link or a label. It is empty if there is only the default currency.
    pub fn currency(&self) -> &str {
        self.params.get_for_link("currency")
    }

    /// Returns the parameter that leads to `currency`. It names the default one only if another could replace it.
    pub fn link_to_currency<'a>(&self, currency: &'a str) -> &'a str {
        let has_others = !self.remembered_currency.is_empty() || !self.currency().is_empty();
        if currency.is_empty() && has_others { DEFAULT_CURRENCY } else { currency }
    }

    /// Returns words such as " in eur", which limit a sentence to this page's currency.
    pub fn in_currency(&self) -> String {
        match self.currency() {
            "" => String::new(),
            DEFAULT_CURRENCY => " in the default currency".to_owned(),
            name if Currency::new(name).is_some() => format!(" in {name}"),
            _ => " in this currency".to_owned(),
        }
    }

    /// Returns the URL of this page with the query parameter `name` set to `value`. Clears `done`, so that a form's
    /// result notice is not shown again.
    pub fn url_with(&self, name: &str, value: &str) -> String {
        let mut params = self.params.clone();
        params.set("done", "");
        // A link must not inherit the wait for slow reports.
        params.set("wait", "");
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
            CallerRole::Reader => Some(Role::Reader),
            CallerRole::Unspecified => None,
        })
    }

    pub fn has_role(&self, role: Role) -> bool {
        self.roles().any(|own| own == role)
    }

    /// Returns whether the visitor's roles allow the API method, such as `Deposit`. Pages use this to choose what to
    /// show.
    pub fn may_call(&self, method: &str) -> bool {
        self.roles_allowed_to_call(method).iter().any(|role| self.has_role(*role))
    }

    /// Returns an error if the visitor may not call `method`. A page that cannot work without `method` starts with this
    /// check.
    pub fn require_permission(&self, method: &str) -> PageResult<()> {
        let roles: Vec<_> = self.roles_allowed_to_call(method).iter().map(|role| role.name()).collect();
        let why = format!("this page needs the role {}", roles.join(" or "));
        if self.may_call(method) { Ok(()) } else { Err(Problem::new(ProblemKind::NotAllowed, why)) }
    }

    fn roles_allowed_to_call(&self, method: &str) -> &[Role] {
        let is_match = |name: &str| name.strip_suffix(method).is_some_and(|service| service.ends_with('/'));
        self.console.roles.iter().find(|(name, _)| is_match(name)).map_or(&[], |(_, roles)| roles)
    }

    /// Returns whether to show the visitor links and data that belong to `player`.
    pub fn may_see_player(&self, player: &str) -> bool {
        !self.has_role(Role::Player) || self.caller.player_id == player
    }

    /// Returns the `as_player` value for API calls, which is empty except in the demo. Pages never take
    /// this value from the HTTP request, so staff cannot see down cards (promise 3 in `docs/guarantees.md`).
    pub fn impersonated_player_id(&self) -> String {
        if let Access::Demo { player } = &self.console.access { player.clone() } else { String::new() }
    }

    pub fn is_demo(&self) -> bool {
        matches!(self.console.access, Access::Demo { .. })
    }

    /// Returns the visitor's player ID, which is empty for staff.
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

/// Calls the dealer to identify the holder of `token`.
pub(super) async fn identify_token_holder(
    console: &Console,
    request: &Parts,
    token: Option<&str>,
) -> PageResult<pb::GetServerInfoResponse> {
    let needs_token = console.access == Access::Tokens;
    let sign_in_error = || Err(Problem::new(ProblemKind::NotAuthenticated, "sign in first"));
    if needs_token && token.is_none() {
        return sign_in_error();
    }

    let mut retries = RetryBudget::default();
    let caller = loop {
        match with_timeout("get_server_info", Box::pin(console.pool.identify_token_holder(token))).await {
            Err(problem) if retries.wait_for_retry(&problem).await => {}
            Err(problem) if problem.kind == ProblemKind::NotAuthenticated => {
                log_failed_sign_in(request, &problem.message);
                return Err(problem);
            }
            result => break result?,
        }
    };

    // Check on every request that the dealer authenticates callers, because it may have been restarted with other
    // options. If it does not, `caller_name` is empty.
    let is_anonymous = caller.caller_name.is_empty();
    if is_anonymous && needs_token {
        let why = "the dealer does not check tokens: give it --token-keys, or restart the console on loopback";
        return Err(Problem::new(ProblemKind::NotAllowed, why));
    }
    // Without a token, the name can only come from a proxy's client certificate, which does not identify the visitor.
    if !is_anonymous && token.is_none() {
        return sign_in_error();
    }
    Ok(caller)
}

pub(super) fn log_failed_sign_in(request: &Parts, error: &str) {
    telemetry::log_failed_sign_in(request.extensions.get().copied(), error);
}

pub(super) async fn with_timeout<T, E: Into<Problem>>(
    method: &str,
    call: impl Future<Output = Result<T, E>>,
) -> PageResult<T> {
    let limit = if SLOW_METHODS.contains(&method) { SLOW_CALL_TIMEOUT } else { CALL_TIMEOUT };
    match timeout(limit, call).await {
        Ok(response) => response.map_err(Into::into),
        Err(_) => Err(Problem::new(ProblemKind::Failed, "the dealer did not answer in time")),
    }
}

/// The total time that one call has waited between retries.
#[derive(Default)]
pub(super) struct RetryBudget(Duration);

impl RetryBudget {
    /// Returns whether to retry the call. If so, first waits for the delay in `problem.retry_after`.
    pub async fn wait_for_retry(&mut self, problem: &Problem) -> bool {
        let Some(pause) = problem.retry_after else { return false };
        let pause = pause.max(Duration::from_millis(50));
        self.0 = self.0.saturating_add(pause);
        if self.0 <= RETRY_BUDGET {
            sleep(pause).await;
        }
        self.0 <= RETRY_BUDGET
    }
}
