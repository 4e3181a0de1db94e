//! The crate's modules, with what its own program, tests and benchmarks need beyond the public API. Anything here can
//! change in any release.

pub use clap;
pub use jsonwebtoken;

pub use crate::pb;

pub mod audit {
    pub use crate::audit::internal::*;
    pub use crate::audit::*;
}

pub mod cli {
    pub use crate::cli::*;
}

pub mod client {
    pub use crate::client::internal::*;
    pub use crate::client::*;
}

pub mod config {
    pub use crate::config::*;
}

pub mod cutter {
    pub use crate::cutter::*;
}

pub mod dealer {
    pub use crate::dealer::internal::*;
    pub use crate::dealer::*;
}

pub mod encoding {
    pub use crate::text::encoding::*;
}

pub mod engine {
    pub use crate::engine::internal::*;
    pub use crate::engine::*;

    pub mod pots {
        pub use crate::engine::pots::*;
    }
}

pub mod evidence {
    pub use crate::evidence::*;
}

pub mod fairness {
    pub use crate::fairness::internal::*;
    pub use crate::fairness::*;
}

pub mod grpc {
    pub use crate::grpc::internal::*;
    pub use crate::grpc::*;

    pub mod echo {
        pub use crate::grpc::echo::*;
    }
}

pub mod history {
    pub use crate::history::*;
}

pub mod identity {
    pub use crate::identity::internal::*;
    pub use crate::identity::*;
}

pub mod keyfile {
    pub use crate::keyfile::*;
}

pub mod lab {
    pub use crate::lab::*;
}

pub mod ledger {
    pub use crate::ledger::internal::*;
    pub use crate::ledger::*;
}

pub mod record {
    pub use crate::record::*;
}

pub mod replay {
    pub use crate::replay::*;
}

pub mod reports {
    pub use crate::reports::*;
}

pub mod store {
    pub use crate::store::internal::*;

    pub mod postgres {
        pub use crate::store::postgres::internal::*;
        pub use crate::store::postgres::*;
    }

    pub mod reports {
        pub use crate::store::reports::*;
    }

    pub mod sqlite {
        pub use crate::store::sqlite::*;
    }

    pub mod staff {
        pub use crate::store::staff::*;
    }

    pub mod tournaments {
        pub use crate::store::tournaments::*;
    }

    pub mod webhooks {
        pub use crate::store::webhooks::*;
    }
}

pub mod telemetry {
    pub use crate::telemetry::internal::*;
    pub use crate::telemetry::*;
}

pub mod tlog {
    pub use crate::tlog::*;
}

pub mod trust {
    pub use crate::network::trust::crypto_provider;
}

pub mod world {
    pub use crate::world::*;

    pub mod test_timeouts {
        pub use crate::world::test_timeouts::*;
    }
}
