//! Runs the whole service inside this process, on a free port. Used by `demo`, `replay`, `load` and tests.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::Context;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::dealer::{Dealer, Decks, Limits};
use crate::fairness::SealingKey;
use crate::grpc;
use crate::os::{TEMP_VARIABLE, TempFolder};
use crate::store::Store;
use crate::store::sqlite::SqliteStore;
use crate::world::World;

/// Creates an empty store in a [`TempFolder`].
pub(crate) async fn temporary_store() -> anyhow::Result<SqliteStore> {
    let folder = TempFolder::create()
        .with_context(|| format!("no folder can be created in {} ({TEMP_VARIABLE})", std::env::temp_dir().display()))?;
    let store = SqliteStore::open(&folder.path().join("razz-dealer.db")).await?;
    Ok(store.with_temp_folder(Some(folder)))
}

/// Whether a service updates the reports in the background, as `razz-dealer serve` does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReportUpdates {
    OnDemand,
    InBackground,
}

/// A handle to a complete service that runs inside this process.
pub struct Embedded {
    addr: SocketAddr,
    store: Arc<dyn Store>,
    stop: oneshot::Sender<()>,
    server: JoinHandle<anyhow::Result<()>>,
}

impl Embedded {
    /// Starts a service with a temporary database. On Unix, it leaves no files behind even if the process is killed.
    ///
    /// # Errors
    /// If the database cannot be created, the random source fails, or no port is free.
    pub async fn start(world: World, decks: Decks) -> anyhow::Result<Embedded> {
        Embedded::start_with_limits(world, decks, Limits::default()).await
    }

    /// Like [`Embedded::start`], but with custom limits.
    ///
    /// # Errors
    /// If the database cannot be created, the random source fails, or no port is free.
    pub async fn start_with_limits(world: World, decks: Decks, limits: Limits) -> anyhow::Result<Embedded> {
        Embedded::serve(Arc::new(temporary_store().await?), world, decks, limits, ReportUpdates::OnDemand).await
    }

    /// Starts a service on an existing store. Its decks are encrypted with a new key, which is lost when the service
    /// stops.
    ///
    /// # Errors
    /// If the random source fails or no port is free.
    pub async fn start_with_store(store: Arc<dyn Store>, world: World, decks: Decks) -> anyhow::Result<Embedded> {
        Embedded::serve(store, world, decks, Limits::default(), ReportUpdates::OnDemand).await
    }

    /// Like [`Embedded::start_with_store`], but keeps the reports up to date. Unlike `razz-dealer serve`, this service
    /// must not take over existing tables, because it would encrypt their decks with a key that is lost when the
    /// service stops.
    pub(crate) async fn start_with_reports(store: Arc<dyn Store>, world: World) -> anyhow::Result<Embedded> {
        Embedded::serve(store, world, Decks::OsEntropy, Limits::default(), ReportUpdates::InBackground).await
    }

    async fn serve(
        store: Arc<dyn Store>,
        world: World,
        decks: Decks,
        limits: Limits,
        reports: ReportUpdates,
    ) -> anyhow::Result<Embedded> {
        let key = SealingKey::new(world.random()?);
        let dealer = Arc::new(Dealer::with_limits(Arc::clone(&store), world, key, decks, limits));

        let listener = TcpListener::bind((std::net::Ipv4Addr::LOCALHOST, 0)).await?;
        let addr = listener.local_addr()?;
        let (stop, stopped) = oneshot::channel();

        let server = tokio::spawn(async move {
            let stopped = async move {
                // An error means that the sender was dropped, which also stops the service.
                let _ = stopped.await;
            };
            tokio::select! {
                served = grpc::serve(listener, Arc::clone(&dealer), stopped) => served,
                () = dealer.update_reports(), if reports == ReportUpdates::InBackground => Ok(()),
            }
        });
        Ok(Embedded { addr, store, stop, server })
    }

    /// The address of the service.
    pub const fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Returns the service's store, so that callers can check the stored records.
    pub fn store(&self) -> &dyn Store {
        &*self.store
    }

    /// Stops the service and closes its store.
    ///
    /// # Errors
    /// If the service had failed.
    pub async fn shut_down(self) -> anyhow::Result<()> {
        // Sending fails only if the server has already stopped. Awaiting the server then returns the reason.
        let _ = self.stop.send(());
        self.server.await??;
        self.store.close().await;
        Ok(())
    }
}
