//! The Rust types of the `razz.dealer.v1` API, generated from `proto/`. See the proto files for their documentation.

#![allow(missing_docs, clippy::all, clippy::pedantic, reason = "generated: the protos are what is read and linted")]

mod codes;
mod cut;
mod reasons;
mod settings;
pub(crate) mod terms;

pub use codes::Coded;
pub(crate) use codes::coded;
pub(crate) use settings::{duration_from_micros, read_timestamp, timestamp};
pub use settings::{house_rules, read_stakes, stakes, table_settings};

tonic::include_proto!("razz.dealer.v1");

/// The types of `razz.record.v1`, the format of stored records.
pub mod record {
    tonic::include_proto!("razz.record.v1");
}

/// The compiled proto files of the API, for server reflection.
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/razz_descriptor.bin"));

/// The compiled proto files of `SandboxService`. They are separate so that `serve` does not list that service.
pub(crate) const SANDBOX_DESCRIPTOR_SET: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/sandbox_descriptor.bin"));
