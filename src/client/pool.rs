//! A pool of connections to one dealer, shared by callers who each have their own token.

use std::error::Error;
use std::num::NonZeroUsize;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use lru::LruCache;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Status};

use super::{Address, Bearer, CONNECT_TIMEOUT, Client, new_client};
use crate::pb;

/// The maximum number of shared connections. The dealer counts a connection for a player until somebody else uses it
/// too. This number therefore stays within the default limit of 48 connections per player.
const MAX_SHARED_CONNECTIONS: usize = 32;
/// The pool opens another connection once every connection has this many leases. The number is low because the dealer
/// runs only a few list calls concurrently per connection.
const BUSY_LEASES: usize = 16;
/// The maximum number of leases per connection. It is below the 100 streams that fill a connection, because the dealer
/// may still be counting streams that the client has dropped.
const MAX_LEASES: usize = 90;
/// The maximum number of unknown tokens that are checked concurrently. Further checks wait.
const MAX_TOKEN_CHECKS: usize = 16;
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_KNOWN_TOKENS: NonZeroUsize = NonZeroUsize::new(10_000).expect("it is not 0");

/// A connection pool that connects on demand, and reconnects after a lost connection.
pub(crate) struct Pool {
    endpoint: Endpoint,
    /// The shared connections. Each additional `Arc` reference to a connection counts as one lease.
    shared: Mutex<Vec<Arc<Channel>>>,
    /// A separate connection for unknown tokens, because the dealer throttles a connection that sends invalid tokens.
    unknown_token_channel: OnceLock<Arc<Channel>>,
    checks: Arc<Semaphore>,
    /// Digests of the tokens that the dealer accepted at their last check. This cache only decides which connection a
    /// token is checked on, and grants no access.
    known_tokens: Mutex<LruCache<[u8; 32], ()>>,
}

/// A slot on a pooled connection for one call or stream at a time. Dropping the lease frees the slot.
pub(crate) struct Lease {
    pub client: Client,
    _channel: Arc<Channel>,
}

impl Pool {
    /// The maximum number of connections that a pool opens.
    pub const MAX_CONNECTIONS: usize = MAX_SHARED_CONNECTIONS + 1;

    /// Creates a pool. `address` must not have a client certificate, because every caller would get its permissions.
    /// The address's token file is ignored.
    pub fn new(address: Address) -> Pool {
        Pool {
            endpoint: address.endpoint.connect_timeout(CONNECT_TIMEOUT),
            shared: Mutex::default(),
            unknown_token_channel: OnceLock::new(),
            checks: Arc::new(Semaphore::new(MAX_TOKEN_CHECKS)),
            known_tokens: Mutex::new(LruCache::new(MAX_KNOWN_TOKENS)),
        }
    }

    /// Leases a client for a token that [`Pool::identify_token_holder`] has accepted. Fails if the pool is full.
    pub fn lease(&self, token: Option<&str>) -> Result<Lease, Status> {
        Lease::new(self.least_used_channel()?, token)
    }

    fn least_used_channel(&self) -> Result<Arc<Channel>, Status> {
        let leases = |channel: &Arc<Channel>| Arc::strong_count(channel) - 1;
        let mut shared = self.shared.lock();
        if shared.len() < MAX_SHARED_CONNECTIONS && shared.iter().all(|channel| leases(channel) >= BUSY_LEASES) {
            shared.push(Arc::new(self.endpoint.connect_lazy()));
        }
        let free = shared.iter().filter(|channel| leases(channel) < MAX_LEASES).min_by_key(|channel| leases(channel));
        free.cloned().ok_or_else(|| Status::resource_exhausted("too many pages are open: try again later"))
    }

    /// Asks the dealer to identify the token's holder. The response is never cached, so a token stops working here as
    /// soon as the dealer rejects it.
    pub async fn identify_token_holder(&self, token: Option<&str>) -> Result<pb::GetServerInfoResponse, Status> {
        let digest: [u8; 32] = Sha256::digest(token.unwrap_or_default()).into();
        let is_known = self.known_tokens.lock().contains(&digest);
        let (channel, permit) = if is_known {
            (self.least_used_channel()?, None)
        } else {
            let channel = self.unknown_token_channel.get_or_init(|| Arc::new(self.endpoint.connect_lazy()));
            (Arc::clone(channel), Arc::clone(&self.checks).acquire_owned().await.ok())
        };
        let lease = Lease::new(channel, token)?;

        // Spawn the call so that it completes even if this future is dropped, because the dealer closes a connection on
        // which many calls are cancelled in a burst.
        let call = tokio::spawn(async move {
            let _permit = permit;
            timeout(CHECK_TIMEOUT, Box::pin(lease.fetch_server_info())).await
        });
        let Ok(Ok(response)) = call.await else { return Err(Status::unavailable("the dealer did not answer in time")) };

        match &response {
            Ok(_) => _ = self.known_tokens.lock().put(digest, ()),
            Err(status) if matches!(status.code(), Code::Unauthenticated | Code::PermissionDenied) => {
                self.known_tokens.lock().pop(&digest);
            }
            Err(_) => {}
        }
        response
    }
}

impl Lease {
    fn new(channel: Arc<Channel>, token: Option<&str>) -> Result<Lease, Status> {
        let connection = InterceptedService::new(Channel::clone(&channel), Bearer::with_fixed_token(token)?);
        Ok(Lease { client: new_client(connection), _channel: channel })
    }

    async fn fetch_server_info(mut self) -> Result<pb::GetServerInfoResponse, Status> {
        let request = pb::GetServerInfoRequest::default;
        let response = match self.client.server.get_server_info(request()).await {
            // Retry once on a new connection, since the old one may have just reached its maximum age.
            Err(lost) if lost.source().is_some() => self.client.server.get_server_info(request()).await,
            response => response,
        };
        Ok(response?.into_inner())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn full_pool_rejects_leases_until_one_is_dropped() {
        let pool = Pool::new("127.0.0.1:0".parse().expect("an address"));
        let mut leases: Vec<_> = (0..BUSY_LEASES).map(|_| pool.lease(None).expect("room")).collect();
        assert_eq!(pool.shared.lock().len(), 1);

        leases.extend((BUSY_LEASES..MAX_SHARED_CONNECTIONS * MAX_LEASES).map(|_| pool.lease(None).expect("room")));
        assert_eq!(pool.lease(None).err().map(|status| status.code()), Some(Code::ResourceExhausted));

        leases.pop();
        assert!(pool.lease(None).is_ok());
    }

    #[tokio::test]
    async fn unknown_token_is_checked_without_using_shared_connections() {
        let dealer = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let pool = Pool::new(dealer.local_addr().expect("an address").into());

        tokio::select! {
            response = pool.identify_token_holder(Some("unknown")) => panic!("nobody has answered: {response:?}"),
            _ = dealer.accept() => assert!(pool.shared.lock().is_empty()),
        }
    }
}
