//! A gRPC service that deals, referees and settles fixed-limit Razz, and can prove it.
//!
//! [`engine`] has the rules, as plain functions over plain data. [`dealer`] executes requests and commits them to a
//! [`store`]. [`grpc`] serves the API, and [`client`] calls it. The manual is in `docs/` of the repository: begin with
//! `docs/architecture.md`.

// The modules are grouped by layer, from the bottom up. A module uses only modules in its own group and in earlier
// groups.

// Utilities that know nothing of poker. `world` is the only source of time and randomness.
pub mod config;
mod https;
mod input;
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

/// Runs the examples in `docs/api/embed.md` as doctests.
#[cfg(doctest)]
#[doc = include_str!("../docs/api/embed.md")]
struct Embedding;
