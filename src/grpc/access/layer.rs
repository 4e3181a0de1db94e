//! Authenticates and authorises each call before its request body is read.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use pin_project_lite::pin_project;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{Request, Response};
use tower::Layer;

use super::callers::{Callers, NotAuthenticated};
use super::expiry::{CredentialExpiry, ExpiringBody};
use crate::grpc::methods::{AllowedCallers, Kind, Method};
use crate::grpc::net::admission::Limit;
use crate::grpc::net::peer::Peer;
use crate::grpc::net::ticket::NeedsSeat;
use crate::grpc::status;
use crate::identity::{Caller, Role};
use crate::network::loopback::is_local_request;
use crate::pb::watch_service_server::SERVICE_NAME as WATCH_SERVICE;

/// Admits only the calls that the method table allows. Adds an `Arc<Caller>` to the extensions of an admitted request,
/// unless its method is open to anybody.
#[derive(Clone)]
pub(in crate::grpc) struct AccessLayer(pub Arc<Callers>);

impl<S> Layer<S> for AccessLayer {
    type Service = AccessService<S>;

    fn layer(&self, inner: S) -> AccessService<S> {
        AccessService { inner, callers: Arc::clone(&self.0) }
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct AccessService<S> {
    inner: S,
    callers: Arc<Callers>,
}

/// Why a call was rejected.
enum AccessError {
    NotAuthenticated(NotAuthenticated),
    NotAllowed { needed: &'static [Role], second_role: Option<Role>, caller: Arc<Caller> },
    NotLocal,
    NoSuchMethod,
    ConnectionLimit(Limit),
}

impl AccessError {
    fn status(&self) -> Status {
        match self {
            AccessError::NotAuthenticated(why) => status::not_authenticated(why.api_cause(), why.to_string()),
            AccessError::NotAllowed { needed, second_role, caller } => {
                let names =
                    |roles: &[Role], and: &str| roles.iter().map(|role| role.name()).collect::<Vec<_>>().join(and);
                let any_of = names(needed, " or ");
                let second = status::describe_second_role(*second_role);
                let roles = names(&caller.roles, " and ");
                status::role_missing(
                    needed,
                    format!("this method needs the role {any_of}{second}, and yours is {roles}"),
                )
            }
            AccessError::NotLocal => status::not_local(),
            AccessError::NoSuchMethod => status::no_such_method(),
            AccessError::ConnectionLimit(limit) => status::too_many_connections(*limit),
        }
    }
}

impl<S> AccessService<S> {
    /// Checks a request and adds its caller to the extensions, unless the method is open to anybody. If a credential
    /// was checked, returns the `CredentialExpiry` that can end the call early.
    fn admit_request(&self, request: &mut Request<Body>) -> Result<Option<CredentialExpiry>, AccessError> {
        // Health checks fail too, so that a rolling upgrade halts at a dealer that would reject a proxy's calls.
        if self.callers.is_local_only && !is_local_request(request.uri(), request.headers()) {
            return Err(AccessError::NotLocal);
        }

        let method @ Method { kind, allowed, .. } = (self.callers.lookup_method)(request.uri().path());
        let peer = request.extensions().get::<Peer>();
        if allowed == AllowedCallers::Anybody {
            if let Some(ticket) = peer.and_then(|peer| peer.ticket.as_ref()) {
                ticket.record_health_check();
            }
            return Ok(None);
        }

        let identity =
            self.callers.identify_caller(request.headers(), peer.and_then(|peer| peer.certificate.as_deref()));
        let (caller, permit) = identity.map_err(|why| {
            self.callers.describe_failure(&why, request.headers());
            // Count a bad token against the connection's read rate, because verifying a token costs more than sending
            // it.
            if let (NotAuthenticated::Token(_), Some(peer)) = (&why, peer) {
                peer.budget.charge_wasted_call();
            }
            AccessError::NotAuthenticated(why)
        })?;

        match allowed {
            AllowedCallers::Nobody => return Err(AccessError::NoSuchMethod),
            AllowedCallers::Roles(needed) if !needed.iter().any(|role| caller.is(*role)) => {
                return Err(AccessError::NotAllowed { needed, second_role: method.second_role(), caller });
            }
            _ => {}
        }

        admit_to_connection(request, &caller, kind).map_err(AccessError::ConnectionLimit)?;
        request.extensions_mut().insert(caller);
        Ok(permit.map(|permit| CredentialExpiry::new(permit, kind)))
    }
}

/// Counts an authorised call against the connection limits.
fn admit_to_connection(request: &mut Request<Body>, caller: &Caller, kind: Kind) -> Result<(), Limit> {
    let Some(peer @ Peer { ticket: Some(ticket), .. }) = request.extensions().get() else { return Ok(()) };

    match peer.admit(Some(caller), kind.is_stream()) {
        Ok(None) => {}
        // The budget layer keeps the slot for as long as the response lasts.
        Ok(Some(slot)) => drop(request.extensions_mut().insert(Arc::new(slot))),
        // Only the service knows which table the stream is for.
        Err(limit @ Limit::Streams(_)) if caller.player.is_some() && request.uri().path().contains(WATCH_SERVICE) => {
            let needs_seat = NeedsSeat { ticket: Arc::clone(ticket), limit };
            request.extensions_mut().insert(needs_seat);
        }
        Err(limit) => return Err(limit),
    }
    Ok(())
}

impl<S> Service<Request<Body>> for AccessService<S>
where
    S: Service<Request<Body>, Response = Response<Body>>,
{
    type Response = Response<ExpiringBody<Body>>;
    type Error = S::Error;
    type Future = AccessFuture<S::Future>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> AccessFuture<S::Future> {
        match self.admit_request(&mut request) {
            Ok(cutoff) => AccessFuture::Allowed { cutoff, inner: self.inner.call(request) },
            Err(refusal) => AccessFuture::Refused { refusal },
        }
    }
}

pin_project! {
    /// The response future of `AccessService`.
    #[project = AccessFutureProjection]
    pub(in crate::grpc) enum AccessFuture<F> {
        Refused { refusal: AccessError },
        Allowed { cutoff: Option<CredentialExpiry>, #[pin] inner: F },
    }
}

impl<F, E> Future for AccessFuture<F>
where
    F: Future<Output = Result<Response<Body>, E>>,
{
    type Output = Result<Response<ExpiringBody<Body>>, E>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let (response, cutoff) = match self.project() {
            // Create the status only when polled, so that telemetry counts the rejection with its reason.
            AccessFutureProjection::Refused { refusal } => (refusal.status().into_http(), None),
            AccessFutureProjection::Allowed { cutoff, inner } => match (inner.poll(context)?, &mut *cutoff) {
                (Poll::Ready(response), _) => (response, cutoff.take()),
                (Poll::Pending, Some(cutoff)) => (ready!(cutoff.poll(context)).into_http(), None),
                (Poll::Pending, None) => return Poll::Pending,
            },
        };
        Poll::Ready(Ok(response.map(|body| ExpiringBody::new(body, cutoff))))
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use tonic::codegen::http::header::AUTHORIZATION;
    use tower::{ServiceExt, service_fn};
    use zeroize::Zeroizing;

    use super::*;
    use crate::engine::Micros;
    use crate::identity::{SigningKey, TokenRules};
    use crate::world::World;

    /// Verifying a forged token costs more than sending it. If forged tokens were not throttled, anyone could keep the
    /// CPUs busy.
    #[tokio::test]
    async fn forged_token_counts_against_read_rate_limit() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("keys.json");
        let key = SigningKey::new(&Zeroizing::new([1; 32])).expect("a key");
        std::fs::write(&path, serde_json::json!({ "keys": [key.public()] }).to_string()).expect("written");

        let rules = TokenRules { audience: "razz-dealer".to_owned(), issuer: None };
        let world = World::system();
        let now = Micros(world.now());
        let caller = Caller::new("lobby", vec![Role::Platform], Some(Micros(now.0 + 60_000_000))).expect("a caller");
        let token = key.issue(&caller, &rules, now).expect("a token");

        let callers = Arc::new(Callers::with_tokens(&path, rules, world).expect("keys"));
        let service = AccessLayer(callers).layer(service_fn(|_| ready(Ok::<_, !>(Response::new(Body::empty())))));

        let wasted = async |token: &str| {
            let peer = Peer::default();
            let mut request = Request::new(Body::empty());
            *request.uri_mut() = "/razz.dealer.v1.TableService/GetTable".parse().expect("a path");
            request.headers_mut().insert(AUTHORIZATION, format!("Bearer {token}").parse().expect("a header"));
            request.extensions_mut().insert(peer.clone());

            let _ = service.clone().oneshot(request).await;
            peer.budget.take_wasted_bytes()
        };

        assert_eq!(wasted(&token).await, 0);

        let (signed, signature) = token.rsplit_once('.').expect("three parts");
        let other = if signature.starts_with('A') { 'B' } else { 'A' };
        let forged = format!("{other}{}", &signature[1..]);
        assert!(wasted(&format!("{signed}.{forged}")).await > 0);
    }
}
