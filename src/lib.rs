//! A gRPC service that deals, referees and settles fixed-limit Razz, and can prove it.
//!
//! [`engine`] has the rules, as plain functions over plain data. [`dealer`] carries out requests and commits them to a
//! [`store`]. [`grpc`] serves the API, and [`client`] calls it. The manual is in `docs/` of the repository: begin with
//! `docs/architecture.md`.

pub mod audit;
pub mod cli;
pub mod client;
pub mod config;
mod console;
#[doc(hidden)]
pub mod cutter;
pub mod dealer;
pub mod engine;
#[doc(hidden)]
pub mod evidence;
pub mod fairness;
pub mod grpc;
pub mod history;
mod https;
pub mod identity;
mod input;
pub mod keyfile;
pub mod lab;
pub mod ledger;
mod lists;
pub mod pb;
mod postgres_url;
pub mod record;
pub mod replay;
#[doc(hidden)]
pub mod reports;
mod sha256;
pub mod store;
pub mod telemetry;
mod text;
#[doc(hidden)]
pub mod tlog;
mod trust;
mod webhooks;
pub mod world;

/// Runs the programs of that page as tests.
#[cfg(doctest)]
#[doc = include_str!("../docs/api/embed.md")]
struct Embedding;
