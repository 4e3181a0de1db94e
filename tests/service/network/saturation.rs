//! Tests that platforms and health checks can still connect when other clients have used up a dealer's connections.

use std::net::{Ipv4Addr, SocketAddr};

use razz_dealer::internal::engine::Micros;
use razz_dealer::internal::identity::{Caller, Role, SigningKey, TokenRules};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::command::{ServeProcess, command};
use support::errors::assert_error;
use support::http2::{RawClient, Route, grpc_frame};
use support::requests::{TABLE, create, settings};
use support::wait::{WithTimeout, eventually};
use tempfile::TempDir;
use tonic::Status;
use tonic_health::pb::HealthCheckRequest;
use zeroize::Zeroizing;

use super::{DEFAULT_WINDOW, LIST_TABLES};

pub const PLATFORM: (Role, &str) = (Role::Platform, "lobby");

/// A dealer that allows 12 connections in total, 6 per address and 4 per player.
pub struct SmallDealer {
    pub serve: ServeProcess,
    key: SigningKey,
    _folder: TempDir,
}

impl SmallDealer {
    pub fn start(checks_callers: bool) -> SmallDealer {
        let folder = tempfile::tempdir().expect("a folder");
        let key = SigningKey::new(&Zeroizing::new([1; 32])).expect("a key");
        let keys = serde_json::json!({ "keys": [key.public()] }).to_string();
        std::fs::write(folder.path().join("keys.json"), keys).expect("written");
        let mut command = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--max-connections", "12"]);
        command
            .args(["--player-calls", "2", "--player-streams", "2", "--player-rate", "0", "--http-json"])
            .current_dir(&folder);
        if checks_callers {
            command.args(["--token-keys", "keys.json"]);
        }
        SmallDealer { serve: ServeProcess::spawn(command), key, _folder: folder }
    }

    pub fn bearer(&self, (role, name): (Role, &str)) -> String {
        let now = World::system().now();
        let caller = Caller::new(name, vec![role], Some(Micros(now + 600_000_000))).expect("a caller");
        let rules = TokenRules { audience: "razz-dealer".to_owned(), issuer: None };
        format!("Bearer {}", self.key.issue(&caller, &rules, Micros(now)).expect("a token"))
    }

    /// Calls a method on the connection `raw`, and returns the response body.
    pub async fn call(
        &self,
        raw: &mut RawClient,
        caller: (Role, &str),
        path: &str,
        request: &impl prost::Message,
    ) -> Result<h2::RecvStream, Status> {
        let token = self.bearer(caller);
        let mut call = raw.start_call(path, &[("authorization", &token)]).await.expect("a call");
        // Ignore a send error, because the server may reject the call before its body is sent.
        _ = call.request.send_data(grpc_frame(request), true);
        let response = call.response.with_timeout("an answer").await.expect("an answer");
        Status::from_header_map(response.headers()).map_or_else(|| Ok(response.into_body()), Err)
    }

    pub async fn list(&self, raw: &mut RawClient, caller: (Role, &str)) -> Result<(), Status> {
        self.call(raw, caller, LIST_TABLES, &pb::ListTablesRequest::default()).await.map(drop)
    }

    /// Opens a connection from 127.0.0.`last`.
    pub async fn connect(&self, last: u8) -> RawClient {
        let to: SocketAddr = self.serve.addr();
        RawClient::connect(Route { from: Ipv4Addr::new(127, 0, 0, last).into(), ..to.into() }, DEFAULT_WINDOW).await
    }

    async fn check_health(&self, raw: &mut RawClient) {
        let checked = self.call(raw, PLATFORM, "grpc.health.v1.Health/Check", &HealthCheckRequest::default()).await;
        drop(checked.expect("a health check is answered"));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn platform_and_health_checks_can_connect_even_if_dealer_is_saturated() {
    // Each case has the clients that fill the dealer, and whether the dealer requires tokens.
    let crowds = [
        ("one player", true),
        ("many players", true),
        ("an auditor", true),
        ("health checks", true),
        ("silence", true),
        ("anybody", false),
    ];

    for (crowd, checks_callers) in crowds {
        let dealer = SmallDealer::start(checks_callers);
        let mut held = Vec::new();
        // The crowd comes from two addresses, which have 6 connections each.
        for number in 0..40 {
            let mut raw = dealer.connect(2 + number % 2).await;
            let name = format!("player-{number}");
            let response = match crowd {
                "one player" => dealer.list(&mut raw, (Role::Player, "ann")).await,
                "many players" => dealer.list(&mut raw, (Role::Player, &name)).await,
                "an auditor" | "anybody" => dealer.list(&mut raw, (Role::Auditor, "audit")).await,
                "health checks" => {
                    dealer.check_health(&mut raw).await;
                    Ok(())
                }
                _ => Ok(()),
            };

            let is_refused = number >= 2 * 6 && ["many players", "an auditor", "anybody"].contains(&crowd);
            assert_eq!(response.is_err(), is_refused, "{crowd}, connection {number}: {response:?}");
            if let Err(status) = response {
                assert_error(&status, "ResourceExhausted OVERLOADED limit=6 RetryInfo");
                assert!(status.message().contains("connections from one address (the limit is 6)"), "{status:?}");
            }
            held.push(raw);
        }

        // Behind a proxy, the platform shares an address with the other clients. That case is tested only with access
        // control, because without it the dealer cannot tell them apart.
        for address in [4, if checks_callers { 2 } else { 5 }] {
            dealer.check_health(&mut dealer.connect(address).await).await;
            let mut raw = dealer.connect(address).await;
            dealer.list(&mut raw, PLATFORM).await.unwrap_or_else(|status| panic!("{crowd}: {status:?}"));
            held.push(raw);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn player_connection_limit_closes_the_oldest_unshared_connection() {
    let dealer = SmallDealer::start(true);
    let ann = (Role::Player, "ann");
    // Ann's very first connection is shared with other players.
    let mut gateway = dealer.connect(2).await;
    for number in 0..20 {
        dealer.list(&mut gateway, (Role::Player, &format!("player-{number}"))).await.expect("served");
    }
    dealer.list(&mut gateway, ann).await.expect("served");

    let table = create(TABLE, settings(pb::RulesPreset::Pokerstars));
    let mut platform = dealer.connect(2).await;
    let created = dealer.call(&mut platform, PLATFORM, "razz.dealer.v1.TableService/CreateTable", &table).await;
    drop(created.expect("a table"));
    let mut oldest = dealer.connect(3).await;
    let watch = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
    let stream = dealer.call(&mut oldest, ann, "razz.dealer.v1.WatchService/WatchTable", &watch).await;
    let mut stream = stream.expect("a stream");

    // Four more connections of her own take her over the limit.
    let mut newer = Vec::new();
    for address in 4..8 {
        let mut raw = dealer.connect(address).await;
        dealer.list(&mut raw, ann).await.expect("served");
        newer.push(raw);
    }

    eventually("the end of the oldest connection", async || oldest.closed.is_finished()).await;
    while stream.data().with_timeout("data").await.is_some() {}
    let status = Status::from_header_map(&stream.trailers().await.expect("an end").expect("trailers"));
    let status = status.expect("a status");
    assert_eq!(support::errors::reason(&status), "STREAM_CLOSED");
    assert!(status.message().contains("connections from one player (the limit is 4)"), "{status:?}");

    for raw in newer.iter_mut().chain([&mut gateway]) {
        dealer.list(raw, ann).await.expect("still served");
    }
}
