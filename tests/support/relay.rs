//! A TCP proxy between a dealer and its database. It can refuse, cut or redirect connections, stall or delay traffic,
//! and drop responses.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// The faults that the relay is currently injecting.
#[derive(Clone, Debug, Default)]
struct Faults {
    /// Whether new connections are closed immediately.
    refuses: bool,
    /// Whether all traffic is held back while the connections stay open.
    stalls: bool,
    /// How long traffic is held back in each direction.
    delay: Duration,
    /// The address to which new connections lead instead.
    redirect: Option<String>,
    /// Connections numbered below this value are cut.
    cut_before: u64,
    /// Connections numbered below this value stay open, but forward nothing.
    silent_before: u64,
    /// If a client sends these bytes, the relay drops the server's response and cuts the connection.
    drops_response_to: Option<Vec<u8>>,
    /// If a client sends these bytes, the relay forwards neither them nor anything that the client sends later.
    stops_at: Option<Vec<u8>>,
    has_stopped: Arc<AtomicBool>,
    /// The first message with these bytes is held back for this long.
    delays_once: Option<(Vec<u8>, Duration)>,
    has_delayed: Arc<AtomicBool>,
}

pub struct Relay {
    pub addr: SocketAddr,
    state: watch::Sender<Faults>,
    accepted: watch::Receiver<u64>,
}

impl Relay {
    /// Starts a relay in front of the server at the address `server`.
    pub async fn start(server: String) -> Relay {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let addr = listener.local_addr().expect("a port");
        let (state, watched) = watch::channel(Faults::default());
        let (count, accepted) = watch::channel(0);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let connection = count.borrow().to_owned();
                count.send_replace(connection + 1);
                if !watched.borrow().refuses {
                    let server = watched.borrow().redirect.clone().unwrap_or_else(|| server.clone());
                    tokio::spawn(relay_connection(connection, client, server, watched.clone()));
                }
            }
        });
        Relay { addr, state, accepted }
    }

    /// Rewrites `url` to connect through the relay.
    pub fn proxied_url(&self, url: &str) -> String {
        let server = host_and_port(url);
        let addr = self.addr.to_string();
        url.replace(&server, &addr)
    }

    /// Cuts every connection, and refuses new ones.
    pub fn cut(&self) {
        // Read the connection count under the lock, so that no new connection escapes the cut.
        self.state.send_modify(|state| (state.refuses, state.cut_before) = (true, *self.accepted.borrow()));
    }

    /// Stops forwarding traffic, but keeps the connections open.
    pub fn stall(&self) {
        self.state.send_modify(|state| state.stalls = true);
    }

    /// Delays the traffic in each direction, as a distant server does.
    pub fn delay(&self, delay: Duration) {
        self.state.send_modify(|state| state.delay = delay);
    }

    /// Delays the first message that contains `bytes`, as a lost packet does.
    pub fn delay_once(&self, bytes: &[u8], delay: Duration) {
        self.state.send_modify(|state| state.delays_once = Some((bytes.to_vec(), delay)));
    }

    /// Whether anybody has sent the bytes that were passed to [`Relay::delay_once`].
    pub fn has_delayed(&self) -> bool {
        self.state.borrow().has_delayed.load(Ordering::Relaxed)
    }

    /// Leads new connections to another server, as a changed DNS name does. Open connections stay where they are.
    pub fn redirect(&self, server: String) {
        self.state.send_modify(|state| state.redirect = Some(server));
    }

    /// Drops the response to any message that contains `bytes`, and cuts that connection.
    pub fn drop_response_to(&self, bytes: &[u8]) {
        self.state.send_modify(|state| state.drops_response_to = Some(bytes.to_vec()));
    }

    /// Simulates a client that freezes just before it sends `bytes`: neither those bytes nor any later ones are
    /// forwarded.
    pub fn stop_at(&self, bytes: &[u8]) {
        self.state.send_modify(|state| state.stops_at = Some(bytes.to_vec()));
    }

    /// Whether a client has sent the bytes that were passed to [`Relay::stop_at`].
    pub fn has_stopped(&self) -> bool {
        self.state.borrow().has_stopped.load(Ordering::Relaxed)
    }

    /// Clears all faults. Stalled connections resume.
    pub fn restore(&self) {
        self.state.send_modify(|state| *state = Faults { cut_before: state.cut_before, ..Faults::default() });
    }

    /// Clears all faults, and leads new connections to this server.
    pub fn restore_towards(&self, server: String) {
        let redirect = Some(server);
        self.state.send_modify(|state| *state = Faults { cut_before: state.cut_before, redirect, ..Faults::default() });
    }

    /// Clears all faults for new connections. Existing connections stay open, but forward nothing.
    pub fn restore_for_new_connections(&self) {
        let accepted = *self.accepted.borrow();
        self.state.send_modify(|state| *state = Faults { silent_before: accepted, ..Faults::default() });
    }
}

/// Extracts the host and port from a database URL.
pub fn host_and_port(url: &str) -> String {
    let (_, rest) = url.split_once('@').expect("a URL with a role");
    rest.split(['/', '?']).next().expect("a URL with a host").to_owned()
}

impl Faults {
    const fn is_silent(&self, connection: u64) -> bool {
        self.stalls || connection < self.silent_before
    }
}

async fn relay_connection(connection: u64, client: TcpStream, server: String, watched: watch::Receiver<Faults>) {
    let mut state = watched.clone();
    if state.wait_for(|state| !state.is_silent(connection)).await.is_err() {
        return;
    }
    let Ok(server) = TcpStream::connect(server).await else { return };
    client.set_nodelay(true).expect("a socket");
    server.set_nodelay(true).expect("a socket");
    let (from_client, to_client) = client.into_split();
    let (from_server, to_server) = server.into_split();
    let (matched, has_matched) = watch::channel(false);
    let up = pump(connection, from_client, to_server, watched.clone(), Side::Client(matched));
    let down = pump(connection, from_server, to_client, watched, Side::Server(has_matched));
    tokio::select! {
        () = up => {}
        () = down => {}
        _ = state.wait_for(|state| connection < state.cut_before) => {}
    }
}

/// The side of the connection that `pump` reads from. The shared flag is set once the client has sent the message whose
/// response must be dropped.
enum Side {
    Client(watch::Sender<bool>),
    Server(watch::Receiver<bool>),
}

async fn pump(
    connection: u64,
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut watched: watch::Receiver<Faults>,
    side: Side,
) {
    let mut buffer = vec![0; 64 * 1024];
    loop {
        let Ok(length @ 1..) = from.read(&mut buffer).await else { return };
        let Ok(state) = watched.wait_for(|state| !state.is_silent(connection)).await.map(|state| state.clone()) else {
            return;
        };
        let contains = |bytes: &[u8]| bytes.is_empty() || buffer[..length].windows(bytes.len()).any(|at| at == bytes);
        if matches!(side, Side::Client(_)) && state.stops_at.is_some_and(|bytes| contains(&bytes)) {
            state.has_stopped.store(true, Ordering::Relaxed);
            // Never return, so that the connection stays open for as long as the relay runs.
            return std::future::pending().await;
        }
        if let Some((bytes, delay)) = &state.delays_once
            && contains(bytes)
            && !state.has_delayed.swap(true, Ordering::Relaxed)
        {
            tokio::time::sleep(*delay).await;
        }
        match (&side, &state.drops_response_to) {
            (Side::Client(matched), Some(bytes)) if contains(bytes) => _ = matched.send_replace(true),
            (Side::Server(has_matched), Some(_)) if *has_matched.borrow() => {
                // Read the whole response before cutting the connection, to be sure that the server has executed the
                // request.
                while tokio::time::timeout(Duration::from_millis(50), from.read(&mut buffer))
                    .await
                    .is_ok_and(|read| read.is_ok_and(|length| length > 0))
                {}
                return;
            }
            _ => {}
        }
        if !state.delay.is_zero() {
            tokio::time::sleep(state.delay).await;
        }
        if to.write_all(&buffer[..length]).await.is_err() {
            return;
        }
    }
}
