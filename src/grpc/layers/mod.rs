//! The middleware that runs before a call reaches its service: CORS, translation to gRPC, telemetry, the gate of a
//! starting or held dealer, per-caller and per-connection limits, and the confirmation of reads.

pub(super) mod budget;
pub(super) mod catch_panic;
pub(super) mod confirm;
pub(super) mod connect;
pub(super) mod cors;
mod deadline;
pub(super) mod decode;
pub(super) mod gate;
pub(super) mod late;
pub(super) mod limits;
pub(super) mod observe;
pub(super) mod probes;
pub(super) mod protocols;
