//! Unix sockets and socket options.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tempfile::TempDir;
use tokio::net::{TcpStream, UnixListener, UnixStream};

use crate::world::World;

/// Whether [`connect_unix_socket`] and [`LocalListener`] can succeed.
pub const HAS_UNIX_SOCKETS: bool = true;

pub async fn connect_unix_socket(path: &str) -> io::Result<UnixStream> {
    UnixStream::connect(path).await
}

/// Makes the system close a connection whose peer stops acknowledging data.
#[cfg(target_os = "linux")]
pub fn set_ack_timeout(stream: &TcpStream, timeout: Duration) -> io::Result<()> {
    socket2::SockRef::from(stream).set_tcp_user_timeout(Some(timeout))
}

/// Fails with `Unsupported`, because only Linux has this timeout.
#[cfg(not(target_os = "linux"))]
pub fn set_ack_timeout(_: &TcpStream, _: Duration) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// A Unix socket that accepts a single connection, and only from this process.
pub struct LocalListener {
    listener: UnixListener,
    folder: PathBuf,
    _private: Option<TempDir>,
}

impl LocalListener {
    /// Binds a socket with this file name. On Linux its path is abstract, so no writable file system is needed.
    pub fn bind(name: &str) -> io::Result<LocalListener> {
        let private = if cfg!(target_os = "linux") { None } else { Some(tempfile::tempdir()?) };
        let random: [u8; 16] = World::system().random().map_err(io::Error::other)?;
        let folder = match &private {
            Some(folder) => folder.path().to_owned(),
            None => format!("\0razz-dealer-{}", hex::encode(random)).into(),
        };

        let listener = UnixListener::bind(folder.join(name))?;
        Ok(LocalListener { listener, folder, _private: private })
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    pub async fn accept(self) -> io::Result<UnixStream> {
        loop {
            let (stream, _) = self.listener.accept().await?;
            // Accept only this process. Any process can connect to an abstract socket, and could otherwise use a
            // connection that is authenticated with our client certificate.
            if stream.peer_cred()?.pid().map(i32::unsigned_abs) == Some(std::process::id()) {
                return Ok(stream);
            }
        }
    }
}
