//! Binds the address that an option such as `--listen` gives.

use std::net::SocketAddr;

use tokio::net::TcpListener;

use crate::cli::output::replace_error_message;

/// Binds `address`. The error calls it `name`, and says that `option` changes it.
pub(in crate::cli) async fn bind_listener(
    address: SocketAddr,
    name: &str,
    option: &str,
) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| {
        let remedy = if error.kind() == std::io::ErrorKind::AddrInUse {
            format!("Stop the program that uses this port, or choose another one with {option} IP:PORT")
        } else {
            format!("Give {option} an address of this machine, and a port that this user may open")
        };
        let message = format!("{name} {address}: {error}. {remedy}");
        replace_error_message(&error.into(), message)
    })
}
