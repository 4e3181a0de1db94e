//! Low-level HTTP/2 clients that misbehave on purpose, for testing the server's limits.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use h2::SendStream;
use h2::client::{ResponseFuture, SendRequest};
use prost::Message;
use prost::bytes::{BufMut, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpSocket;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_rustls::TlsConnector;
use tonic::codegen::http::Request;

/// The first bytes that an HTTP/2 client sends: the connection preface and an empty SETTINGS frame.
pub const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
const PING: &[u8] = b"\0\0\x08\x06\0\0\0\0\0whothere";

/// The addresses and TLS settings with which a client connects to a server.
#[derive(Clone)]
pub struct Route {
    pub to: SocketAddr,
    /// The client's source address. Every address in 127.0.0.0/8 is local.
    pub from: IpAddr,
    pub tls: Option<TlsConnector>,
}

impl From<SocketAddr> for Route {
    fn from(to: SocketAddr) -> Route {
        Route { to, from: Ipv4Addr::LOCALHOST.into(), tls: None }
    }
}

pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

impl Route {
    pub async fn open(&self) -> Box<dyn Stream> {
        let socket = TcpSocket::new_v4().expect("a socket");
        socket.bind((self.from, 0).into()).expect("bound");
        let socket = socket.connect(self.to).await.expect("connected");
        match &self.tls {
            Some(tls) => Box::new(tls.connect(self.to.ip().into(), socket).await.expect("a handshake")),
            None => Box::new(socket),
        }
    }
}

/// A low-level HTTP/2 client connection that responds to pings.
pub struct RawClient {
    sender: SendRequest<Bytes>,
    windows: mpsc::Sender<u32>,
    /// A task that finishes when the connection closes.
    pub closed: JoinHandle<()>,
}

/// A call in progress, whose request stream is still open.
pub struct Call {
    pub response: ResponseFuture,
    pub request: SendStream<Bytes>,
}

impl RawClient {
    /// Connects with a flow-control window of `window` bytes for each response.
    pub async fn connect(route: impl Into<Route>, window: u32) -> RawClient {
        let socket = route.into().open().await;
        let mut settings = h2::client::Builder::new();
        let (sender, mut connection) = settings.initial_window_size(window).handshake(socket).await.expect("HTTP/2");
        let (windows, mut changed) = mpsc::channel(1);
        let closed = tokio::spawn(async move {
            loop {
                tokio::select! {
                    // Ignore the result, because the tests check only when the connection closes, not why.
                    _ = &mut connection => return,
                    Some(window) = changed.recv() => connection.set_initial_window_size(window).expect("a window"),
                }
            }
        });
        RawClient { sender, windows, closed }
    }

    /// Sets the flow-control window of each response to `bytes`.
    pub async fn set_window(&self, bytes: u32) {
        self.windows.send(bytes).await.expect("the connection is open");
    }

    /// Starts a call with as many headers as the server allows, and sends `bytes` without ending the request. Returns
    /// `None` if the server is not accepting more calls.
    pub async fn start_padded_call(&mut self, path: &str, bytes: Bytes) -> Option<Call> {
        let names: Vec<String> = (0..200).map(|number| format!("h{number}")).collect();
        let headers: Vec<_> = names.iter().map(|name| (name.as_str(), "")).collect();
        let mut call = self.start_call(path, &headers).await?;
        call.request.send_data(bytes, false).ok()?;
        Some(call)
    }

    /// Starts a call by sending only its headers. The default content type is gRPC.
    pub async fn start_call(&mut self, path: &str, headers: &[(&str, &str)]) -> Option<Call> {
        let ready = tokio::time::timeout(Duration::from_millis(500), self.sender.clone().ready()).await;
        let request = Request::post(format!("http://127.0.0.1/{path}"));
        let has_type = headers.iter().any(|(name, _)| *name == "content-type");
        let request = if has_type { request } else { request.header("content-type", "application/grpc") };
        let request = request.header("te", "trailers");
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        let (response, request) = ready.ok()?.ok()?.send_request(request.body(()).expect("a request"), false).ok()?;
        Some(Call { response, request })
    }
}

/// Encodes `message` as a length-prefixed gRPC frame.
pub fn grpc_frame(message: &impl Message) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_u8(0);
    bytes.put_u32(u32::try_from(message.encoded_len()).expect("a short message"));
    message.encode(&mut bytes).expect("room");
    bytes.freeze()
}

/// Sends `bytes`, and then stays silent until the server closes the connection.
pub async fn send_then_idle(route: impl Into<Route>, bytes: &[u8]) {
    let mut socket = route.into().open().await;
    // Ignore errors, because the server may already have closed or reset the connection.
    let _ = socket.write_all(bytes).await;
    let _ = socket.flush().await;
    let _ = socket.read_to_end(&mut Vec::new()).await;
}

/// Sends pings without ever reading, until the server closes the connection.
pub async fn ping_without_reading(route: impl Into<Route>) {
    let mut socket = route.into().open().await;
    let pings = PING.repeat(1000);
    let _ = socket.write_all(PREFACE).await;
    while socket.write_all(&pings).await.is_ok() {}
}
