//! Tokio and sqlx have no Unix sockets on Windows, so every function here fails.

use std::future::{Ready, ready};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

use tokio::net::TcpStream;

pub const HAS_UNIX_SOCKETS: bool = false;

pub fn connect_unix_socket(_path: &str) -> Ready<io::Result<TcpStream>> {
    ready(Err(ErrorKind::Unsupported.into()))
}

pub fn set_ack_timeout(_: &TcpStream, _: Duration) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

pub struct LocalListener(!);

impl LocalListener {
    pub fn bind(_name: &str) -> io::Result<LocalListener> {
        Err(ErrorKind::Unsupported.into())
    }

    pub fn folder(&self) -> &Path {
        match self.0 {}
    }

    pub fn accept(self) -> Ready<io::Result<TcpStream>> {
        match self.0 {}
    }
}
