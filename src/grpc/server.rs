//! Assembles the server from the listener, the layers and the services.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use futures_util::future::{maybe_done, select};
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tonic::body::Body;
use tonic::codegen::http::{HeaderValue, Response};
use tonic::service::Routes;
use tonic_web::GrpcWebLayer;
use tower::ServiceBuilder;
use tower::layer::layer_fn;
use tower::util::{MapResponseLayer, option_layer};

use super::access::{AccessLayer, Callers, KeyRefreshLayer, RevocationPoller};
use super::layers::budget::BudgetLayer;
use super::layers::catch_panic::CatchPanic;
use super::layers::confirm::Confirm;
use super::layers::decode::Decode;
use super::layers::gate::{Closed, Gate, Gated};
use super::layers::late::{LateServices, Services};
use super::layers::limits::{Allowances, CallerLimits};
use super::layers::probes::Probes;
use super::layers::protocols::Protocols;
use super::layers::{cors, observe};
use super::net::BoxFuture;
use super::net::admission::Limits;
use super::net::http::Transport;
use super::net::listener::{self, ConnectionLimits};
use super::net::tls::{Tls, TlsFiles};
use super::services::health::{self, Health};
use super::{services, status};
use crate::dealer::Dealer;
use crate::network::loopback::is_loopback_address;
use crate::store::{StoreError, Writable};
use crate::telemetry::Gauges;

/// For this long, connections stay in the listener's queue while the dealer starts. So a probe that is sent right after
/// an ordinary start gets "ready".
const ORDINARY_START: Duration = Duration::from_secs(1);

/// The limits and protocols for incoming connections.
#[derive(Clone, Debug)]
pub struct ConnectionSettings {
    /// The maximum number of concurrent connections. At the limit, a new connection either replaces another caller's
    /// connection or is rejected.
    pub max_connections: u32,
    /// The maximum number of concurrent connections per client address. Many clients can share a proxy's address.
    pub max_per_address: u32,
    /// The maximum age of a connection. A connection begins to close at 80 to 100% of this age, and its calls are
    /// allowed to finish. The client then looks up the dealers again, which spreads the load. `None` means no limit.
    pub max_age: Option<Duration>,
    /// The rate and concurrency limits for each caller. `None` means no limits.
    pub allowances: Option<Allowances>,
    /// The origins, such as `https://poker.example`, from which web pages may call the service. gRPC-Web is accepted
    /// only if this list is not empty.
    pub web_origins: Vec<String>,
    /// The TLS files. If set, the server accepts only TLS connections.
    pub tls: Option<TlsFiles>,
}

impl Default for ConnectionSettings {
    fn default() -> ConnectionSettings {
        ConnectionSettings {
            max_connections: 1_000,
            max_per_address: 1_000,
            max_age: None,
            allowances: None,
            web_origins: Vec::new(),
            tls: None,
        }
    }
}

/// A TCP listener, together with the settings for its connections.
pub struct Incoming {
    listener: TcpListener,
    settings: ConnectionSettings,
    web_origins: Arc<[HeaderValue]>,
    tls: Option<Tls>,
    callers: Arc<Callers>,
    accepts_json: bool,
}

impl Incoming {
    /// Wraps `listener`, and loads the TLS files if `settings` has any.
    ///
    /// # Errors
    /// If a TLS file cannot be used, or an origin contains characters that are invalid in a header.
    pub fn new(listener: TcpListener, settings: ConnectionSettings) -> anyhow::Result<Incoming> {
        let origins = settings.web_origins.iter().map(|origin| HeaderValue::from_str(origin));
        let web_origins: Arc<[_]> = origins.collect::<Result<_, _>>()?;

        let tls = settings.tls.clone().map(Tls::load).transpose()?;
        Ok(Incoming { listener, settings, web_origins, tls, callers: Arc::new(Callers::local()), accepts_json: false })
    }

    /// Accepts calls only from these callers. By default, authentication is off, so the listener must be on
    /// loopback, and calls through a proxy are rejected.
    #[must_use]
    pub fn with_callers(mut self, callers: Callers) -> Incoming {
        self.callers = Arc::new(callers);
        self
    }

    /// Sets whether JSON calls are accepted, as with `--http-json`.
    #[doc(hidden)]
    #[must_use]
    pub fn with_http_json(self, accepts_json: bool) -> Incoming {
        Incoming { accepts_json, ..self }
    }

    /// Fails if other machines can reach the listener, and no callers were chosen.
    fn check_callers(&self) -> anyhow::Result<()> {
        let address = self.listener.local_addr()?;
        ensure!(
            !self.callers.is_local_only || is_loopback_address(address),
            "other machines may reach {address}, and there is no access control: listen on 127.0.0.1, or pass \
             `Incoming::from(listener).with_callers(callers)`. `Callers::anybody()` allows every call"
        );
        Ok(())
    }

    pub(super) async fn serve(self, transport: Transport, stop: impl Future<Output = ()>) {
        let ConnectionSettings { max_connections, max_per_address, max_age, allowances, .. } = self.settings;
        // Over HTTP/1.1, each call and each stream needs its own connection. A player never needs more than that.
        let per_player = allowances.map_or(u32::MAX, |it| it.player.calls.saturating_add(it.player.streams));
        let counts = Limits { total: max_connections, per_address: max_per_address, per_player };
        let limits = ConnectionLimits { counts, max_age };
        listener::serve(self.listener, limits, self.tls, transport, stop).await;
    }
}

impl From<TcpListener> for Incoming {
    fn from(listener: TcpListener) -> Incoming {
        Incoming {
            listener,
            settings: ConnectionSettings::default(),
            web_origins: Arc::default(),
            tls: None,
            callers: Arc::new(Callers::local()),
            accepts_json: false,
        }
    }
}

/// Serves the API, health checks and reflection (v1 and v1alpha) on this listener until `stop` completes. Calls in
/// progress then have a few seconds to finish before the future resolves.
///
/// It also runs [`Dealer::feed_watchers`] and hashes the signed log, but does not start the clock. For time-outs and
/// automatic deals, run [`Dealer::run_jobs`] alongside it, as the [crate's example](crate) does.
///
/// # Errors
/// If the listener is not on loopback, and [`Incoming::with_callers`] has not said who may call. Also if the room is
/// held, as after a restore of the database. The error then says what to do. Create a new dealer when the hold has
/// ended.
pub fn serve(
    incoming: impl Into<Incoming>,
    dealer: Arc<Dealer>,
    stop: impl Future<Output = ()> + Send + 'static,
) -> BoxFuture<anyhow::Result<()>> {
    // Delegate to a non-generic function. Otherwise the whole transport would be compiled again for each call site.
    serve_with_feed(incoming.into(), dealer, Box::pin(stop))
}

fn serve_with_feed(incoming: Incoming, dealer: Arc<Dealer>, stop: BoxFuture<()>) -> BoxFuture<anyhow::Result<()>> {
    Box::pin(async move {
        let server = Server::new(&incoming).await?;
        let (close, closed) = oneshot::channel::<()>();
        let stop = Box::pin(async move { drop(select(stop, closed).await) });
        let mut listen = Box::pin(server.listen(incoming, stop));

        let play = Box::pin(async {
            tokio::select! {
                opened = server.run_dealer(Arc::clone(&dealer), None) => opened,
                () = Arc::clone(&dealer).feed_watchers() => Ok(()),
                () = dealer.log().run() => Ok(()),
            }
        });
        let hold = tokio::select! {
            () = &mut listen => return Ok(()),
            ended = Box::pin(dealer.run_unless_held(play)) => match ended {
                Ok(ended) => return ended,
                Err(hold) => hold.to_string(),
            },
        };

        server.hold(hold.clone()).await;
        drop(close);
        listen.await;
        Err(StoreError::RoomHeld(hold).into())
    })
}

/// Like [`serve`], but does no background work, so [`Dealer::run_jobs`] must run alongside it. `writable` lets the
/// health checks test the writes of a store without a heartbeat.
pub(crate) async fn serve_calls(
    incoming: Incoming,
    dealer: Arc<Dealer>,
    writable: Option<Arc<dyn Writable>>,
    stop: BoxFuture<()>,
) -> anyhow::Result<()> {
    let server = Server::new(&incoming).await?;
    tokio::select! {
        () = server.listen(incoming, stop) => Ok(()),
        ended = server.run_dealer(dealer, writable) => ended,
    }
}

/// A server that answers probes before it has a dealer. Calls wait until [`Server::open`] has finished, or are refused.
/// Clones share their state.
#[derive(Clone)]
pub(crate) struct Server {
    callers: Arc<Callers>,
    health: Health,
    gate: Gate,
    services: LateServices,
}

impl Server {
    /// # Errors
    /// If the listener is not on loopback, and [`Incoming::with_callers`] has not said who may call.
    pub async fn new(incoming: &Incoming) -> anyhow::Result<Server> {
        incoming.check_callers()?;

        let (health, routes) = Health::new().await;
        let gate = Gate::starting();
        let services = LateServices::new(gate.clone(), add_inner_layers(routes, None));
        Ok(Server { callers: Arc::clone(&incoming.callers), health, gate, services })
    }

    /// Serves connections until `stop` completes, and then lets the calls in progress finish.
    pub async fn listen(&self, incoming: Incoming, stop: BoxFuture<()>) {
        self.callers.publish_expiry_metrics();
        let transport = self.build_transport(&incoming);

        let mut stop = pin!(maybe_done(async {
            stop.await;
            self.gate.give_up_start();
            self.health.stop().await;
        }));
        tokio::select! {
            () = self.gate.wait_for_start(ORDINARY_START) => {}
            () = stop.as_mut() => {}
        }
        tokio::select! {
            () = incoming.serve(transport, stop) => {}
            () = self.callers.watch_keys() => {}
        }
    }

    /// Loads the dealer's state, however long that takes, and then passes calls to it. Returns a future that keeps
    /// the readiness and the revocations up to date, and never completes.
    pub async fn open(
        &self,
        dealer: Arc<Dealer>,
        writable: Option<Arc<dyn Writable>>,
    ) -> anyhow::Result<BoxFuture<()>> {
        // Load these before serving. Otherwise a restarted dealer would accept a revoked token, omit a stop from its
        // views, or show the wrong tournament level.
        let revocations = Arc::new(RevocationPoller::new(Arc::clone(&dealer), Arc::clone(&self.callers)));
        let (.., is_ready) = futures_util::future::join3(
            revocations.load_revocations(),
            dealer.load_clocks_and_play_status(),
            health::check_readiness_at_startup(&dealer, writable.as_deref()),
        )
        .await;

        let routes = services::build_routes(&dealer, Arc::clone(&revocations))?;
        let can_fail_over = dealer.store().parts().link().is_some();
        self.services.bind(add_inner_layers(routes, can_fail_over.then_some(&dealer)));
        if dealer.is_sandbox() {
            self.health.add_sandbox().await;
        }
        self.health.set_ready(is_ready).await;
        self.gate.open();

        let health = self.health.clone();
        Ok(Box::pin(async move {
            tokio::join!(health::monitor_database(&health, &dealer, writable.as_deref(), is_ready), revocations.run());
        }))
    }

    /// Opens the server, and keeps its readiness and revocations up to date. Returns only an error.
    async fn run_dealer(&self, dealer: Arc<Dealer>, writable: Option<Arc<dyn Writable>>) -> anyhow::Result<()> {
        self.open(dealer, writable).await?.await;
        Ok(())
    }

    pub fn is_starting(&self) -> bool {
        matches!(self.gate.why_closed(), Some(Closed::Starting))
    }

    /// Refuses all calls with `ROOM_HELD`, and ends all streams. Drop the future from [`Server::open`] first.
    pub async fn hold(&self, why: String) {
        self.gate.close(Closed::Held(why));
        Gauges::set_held(true);
        self.health.set_ready(false).await;
    }

    /// Lets calls wait for the start again. This is only for a hold that came before [`Server::open`].
    pub fn end_hold(&self) {
        self.gate.close(Closed::Starting);
        Gauges::set_held(false);
    }

    fn build_transport(&self, incoming: &Incoming) -> Transport {
        let origins = &incoming.web_origins;
        let limits = incoming.settings.allowances.map(|allowances| Arc::new(CallerLimits::new(allowances)));
        let web = !origins.is_empty();
        let json = incoming.accepts_json;
        let is_local_only = self.callers.is_local_only;

        let service = ServiceBuilder::new()
            .layer_fn(|inner| Probes {
                inner,
                health: self.health.reporter.clone(),
                gate: self.gate.clone(),
                is_local_only,
            })
            // If only gRPC is enabled, origins are not checked: a page cannot send gRPC directly, and a proxy that
            // translates gRPC-Web may forward the `Origin` header.
            .layer(option_layer((web || json).then(|| cors::OriginLayer(Arc::clone(origins)))))
            .layer(option_layer(web.then(|| cors::build_cors_layer(origins))))
            .layer(Protocols { web, json })
            .layer(option_layer(web.then(|| (layer_fn(cors::TextModeService), GrpcWebLayer::new()))))
            .layer(MapResponseLayer::new(|response: Response<_>| response.map(Body::new)))
            .layer(observe::ObserveLayer)
            .layer_fn(|inner| Gated { inner, gate: self.gate.clone() })
            .layer(KeyRefreshLayer(Arc::clone(&self.callers)))
            .layer(AccessLayer(Arc::clone(&self.callers)))
            .layer(BudgetLayer(limits))
            .service(self.services.clone());
        Transport::new(CatchPanic(service))
    }
}

/// Adds the layers that come after the limits. With a dealer, its reads are confirmed.
fn add_inner_layers(routes: Routes, dealer: Option<&Arc<Dealer>>) -> Services {
    let service = ServiceBuilder::new()
        .layer(option_layer(dealer.map(|dealer| layer_fn(|inner| Confirm { inner, dealer: Arc::clone(dealer) }))))
        .layer(MapResponseLayer::new(status::add_error_reason))
        .layer_fn(Decode)
        .service(routes.prepare());
    Services::new(service)
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::time::Duration;

    use http_body_util::{BodyExt, Full};
    use support::http2::RawClient;
    use tokio::net::TcpListener;
    use tonic::body::Body;
    use tonic::codegen::Bytes;
    use tonic::codegen::http::Response;

    use super::Incoming;
    use crate::grpc::net::http::Transport;

    /// Returns a response whose thread stalls between the headers and the body, as on a busy machine.
    fn stalling_response() -> Response<Body> {
        Response::new(Body::new(Full::<Bytes>::from("too long").map_frame(|frame| {
            tokio::task::block_in_place(|| std::thread::sleep(Duration::from_millis(300)));
            frame
        })))
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn client_that_ends_its_upload_on_seeing_the_headers_gets_the_whole_response() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let service = tower::service_fn(|_| ready(Ok(stalling_response())));
        tokio::spawn(Incoming::from(listener).serve(Transport::new(service), pending()));
        let mut raw = RawClient::connect(address, 65_535).await;

        let mut call = raw.start_call("any", &[("content-length", "100000000")]).await.expect("a call");
        let mut body = call.response.await.expect("the headers").into_body();
        // This fails if the dealer has already closed the stream.
        _ = call.request.send_data(Bytes::new(), true);

        assert_eq!(body.data().await.expect("a body").expect("no reset"), "too long");
    }
}
