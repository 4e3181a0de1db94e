//! A gRPC service that deals, referees and settles fixed-limit Razz, and can prove it.
//!
//! | to | use |
//! | --- | --- |
//! | call a running dealer | [`client`], and the messages in [`pb`] |
//! | write a bot or a simulation | [`engine`], with decks from [`fairness`] and randomness from [`world`] |
//! | run a dealer in your process | [`dealer`], a [`store`], a [`keyfile`] and [`grpc`] |
//! | check a database | [`audit`] |
//!
//! You need the other modules only where a signature names them. The crates whose types you need for calls are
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
pub use {anyhow, prost, prost_types, tokio, tonic};

// The modules are grouped by layer, from the bottom up. A module uses only modules in its own group and in earlier
// groups.

// Utilities that know nothing of poker. `world` is the only source of time and randomness.
mod config;
mod network;
mod os;
mod sha256;
pub mod telemetry;
mod text;
pub mod world;

// The pure core: rules, chips, records and proofs. It does no I/O and reads no clock.
pub mod engine;
mod evidence;
pub mod fairness;
mod history;
pub mod identity;
pub mod ledger;
pub mod pb;
mod record;
mod replay;

// Storage, the signed log, and the consumers of the log's feed.
pub mod keyfile;
mod reports;
pub mod store;
mod tlog;
mod webhooks;

// The service: executing requests, auditing the database, and serving the API.
pub mod audit;
pub mod dealer;
pub mod grpc;

// The top layer: the API client, the programs that use it, and the command line.
mod cli;
pub mod client;
mod console;
#[expect(missing_docs, reason = "only `internal` exports it")]
mod cutter;
mod lab;
mod lists;
mod restore;

#[doc(hidden)]
pub mod internal;
