//! A gRPC service that deals, referees and settles fixed-limit Razz, and can prove it.
//!
//! | to | use |
//! | --- | --- |
//! | call a running dealer | [`client`], and the messages in [`pb`] |
//! | write a bot or a simulation | [`engine`], with decks from [`fairness`] and randomness from [`world`] |
//! | run a dealer in your process | [`dealer`], a [`store`], a [`keyfile`] and [`grpc`] |
//! | check a database | [`audit`] |
//!
//! You need the other modules only where a signature names them. The crates whose types appear in this API are
//! re-exported, so that you need not match their versions. The manual is in `docs/` of the repository, and
//! `docs/api/embed.md` says what `razz-dealer serve` adds to an embedded dealer.
//!
//! # The engine alone
//! The rules are pure functions, so you pass the time and the deck. This program plays one hand.
//!
#![doc = include_str!(concat!(env!("OUT_DIR"), "/example_1.md"))]
//!
//! # A dealer in your process
//! This program starts a dealer with its API and its background jobs, makes one call, and stops. It also needs the
//! crate `tempfile`, and `tokio` with the features `macros`, `net`, `rt-multi-thread` and `sync`.
//!
#![doc = include_str!(concat!(env!("OUT_DIR"), "/example_2.md"))]

#[doc(no_inline)]
pub use {
    anyhow, async_trait, clap, http_body, jsonwebtoken, opentelemetry_otlp, opentelemetry_sdk, prost, prost_types,
    serde_json, sqlx, tokio, tonic, tower, tracing_subscriber, uuid, zeroize,
};

// The modules are grouped by layer, from the bottom up. A module uses only modules in its own group and in earlier
// groups.

// Utilities that know nothing of poker. `world` is the only source of time and randomness.
pub mod config;
mod https;
mod input;
mod loopback;
mod os;
mod postgres_url;
mod sha256;
pub mod telemetry;
mod text;
mod trust;
pub mod world;

// The pure core: rules, chips, records and proofs. It does no I/O and reads no clock.
pub mod engine;
#[doc(hidden)]
pub mod evidence;
pub mod fairness;
pub mod history;
pub mod identity;
pub mod ledger;
pub mod pb;
pub mod record;
pub mod replay;

// Storage, the signed log, and the consumers of the log's feed.
pub mod keyfile;
#[doc(hidden)]
pub mod reports;
pub mod store;
#[doc(hidden)]
pub mod tlog;
mod webhooks;

// The service: executing requests, auditing the database, and serving the API.
pub mod audit;
pub mod dealer;
pub mod grpc;

// The top layer: the API client, the programs that use it, and the command line.
pub mod cli;
pub mod client;
mod console;
#[doc(hidden)]
pub mod cutter;
pub mod lab;
mod lists;
