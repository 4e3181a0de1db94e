//! `razz-dealer demo --web`: runs a temporary club with a dealer and a console.

use std::future::pending;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use anyhow::{bail, ensure};
use tokio::net::TcpListener;

use crate::cli::args::{bind_listener, times};
use crate::cli::console_server;
use crate::client::{Client, Pool};
use crate::console::{Access, Console};
use crate::dealer::{Dealer, Decks};
use crate::evidence::Signer;
use crate::fairness::SealingKey;
use crate::grpc;
use crate::lab::club::{CUT_TABLE, LiveClub, VISITOR, generate_history};
use crate::lab::embedded::temporary_store;
use crate::store::Store;
use crate::world::World;

/// Parses `--listen`, which must be a loopback address.
pub(super) fn parse_loopback_address(text: &str) -> Result<SocketAddr, &'static str> {
    let address = text.parse().ok().filter(|address: &SocketAddr| address.ip().is_loopback());
    address.ok_or("expected a loopback address with a port, such as 127.0.0.1:8080: the demo has no sign-in")
}

/// Runs the web demo until this future is dropped or one of its tasks fails.
pub(super) async fn run(listen: Option<SocketAddr>, seed: Option<u64>) -> anyhow::Result<u8> {
    let free_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    let listen = listen.unwrap_or(free_port);
    let console_listener = bind_listener(listen, "console address", "--listen").await?;
    let api_listener = TcpListener::bind(free_port).await?;
    let world = World::with_settable_clock();
    let seed = seed.unwrap_or(u64::from_be_bytes(world.random()?));

    let dealer = Box::pin(create_dealer_with_history(&world)).await?;
    let club = Box::pin(LiveClub::open(Arc::clone(&dealer), world.clone())).await?;
    ensure!(dealer.wait_for_reports().await, "the demo's reports could not be built");
    let console = Console {
        pool: Pool::new(api_listener.local_addr()?.into()),
        roles: grpc::ROLES,
        access: Access::Demo { player: VISITOR.to_owned() },
        verifier_keys: Arc::new(dealer.log().verifiers().cloned().collect::<Vec<_>>().into()),
        time_zone: times::system_zone(),
        world,
    };

    say!("\nOpen in your browser: http://{}/\n", console_listener.local_addr()?);
    say!("Dealer (gRPC): {}", api_listener.local_addr()?);
    for key in console.verifier_keys() {
        say!("Verifier key: {key}");
    }
    let address = api_listener.local_addr()?;
    say!("The bots at \"{}\" cut the deck. To cut with them, run this and sit down there:", CUT_TABLE.name);
    say!("  razz-dealer cut {} --player {VISITOR} --receipts receipts.jsonl --connect {address}", CUT_TABLE.id);
    say!("Take a seat, or find the two bots who cheated. Ctrl-C ends the demo, and nothing is kept.");

    tokio::select! {
        served = Box::pin(grpc::serve_calls(api_listener.into(), Arc::clone(&dealer), None, Box::pin(pending()))) => {
            served?;
        }
        played = club.play(Client::lazy(address), seed) => played?,
        () = dealer.run_jobs() => {}
        () = console_server::serve(console_listener, Arc::new(console)) => {}
    }
    bail!("the demo stopped unexpectedly")
}

async fn create_dealer_with_history(world: &World) -> anyhow::Result<Arc<Dealer>> {
    let store = temporary_store().await?;
    store.use_simulated_clock(world.clone()).await?;
    let (store, key): (Arc<dyn Store>, _) = (Arc::new(store), world.random()?);
    say!("Playing three days of hands. This takes a few seconds.");
    Box::pin(generate_history(Arc::clone(&store), world, SealingKey::new(key))).await?;
    let signer = Signer::new("razz-dealer-demo", &world.random()?)?;
    let dealer = Dealer::new(store, world.clone(), SealingKey::new(key), Decks::OsEntropy).with_log_keys(vec![signer]);
    dealer.log().sign_first_checkpoint().await?;
    Ok(Arc::new(dealer))
}
