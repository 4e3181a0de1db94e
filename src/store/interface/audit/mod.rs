//! The reads that only an audit needs. Dealers may write concurrently.

#[expect(missing_docs, reason = "only `internal` exports it")]
pub(crate) mod bulk;
pub(crate) mod log;
pub(crate) mod records;
#[expect(missing_docs, reason = "only `internal` exports it")]
pub(crate) mod reports;
#[expect(missing_docs, reason = "only `internal` exports it")]
pub(crate) mod rows;
#[expect(missing_docs, reason = "only `internal` exports it")]
pub(crate) mod schema;
