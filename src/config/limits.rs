//! Options that limit each client's connections, calls and streams.

use clap::builder::RangedI64ValueParser;

/// Per-client limits, which keep one client from using up the service's resources.
#[derive(Clone, Debug, clap::Args)]
pub struct LimitsConfig {
    /// The maximum number of connections from one address. All clients behind a proxy have the same address. The
    /// default is half of --max-connections.
    #[arg(long, env = "RAZZ_MAX_CONNECTIONS_PER_ADDRESS", value_name = "N", value_parser = at_least_one())]
    pub max_connections_per_address: Option<u32>,

    /// Close each connection after this many seconds, or up to 20% earlier, so that clients discover new dealers. Calls
    /// in progress finish first, and streams can resume on a new connection. A value of 0 keeps connections open
    /// indefinitely.
    #[arg(long, env = "RAZZ_MAX_CONNECTION_AGE", default_value = "600", value_name = "SECONDS")]
    pub max_connection_age: u32,

    /// The rate limit of a player, in calls per second. Bursts of twice this number are allowed. 0 means no limit.
    #[arg(long, env = "RAZZ_PLAYER_RATE", default_value = "20", value_name = "N")]
    pub player_rate: u32,

    /// The maximum number of concurrent calls per player.
    #[arg(long, env = "RAZZ_PLAYER_CALLS", default_value = "16", value_name = "N", value_parser = at_least_one())]
    pub player_calls: u32,

    /// The maximum number of open streams per player. A player's connection limit is this number plus --player-calls.
    #[arg(long, env = "RAZZ_PLAYER_STREAMS", default_value = "32", value_name = "N", value_parser = at_least_one())]
    pub player_streams: u32,

    /// Like --player-rate, but for each caller that is not a player, such as a platform. Unauthenticated callers are
    /// distinguished by their addresses.
    #[arg(long, env = "RAZZ_PLATFORM_RATE", default_value = "0", value_name = "N")]
    pub platform_rate: u32,

    /// Like --player-calls, but for each caller that is not a player.
    #[arg(long, env = "RAZZ_PLATFORM_CALLS", default_value = "3000", value_name = "N", value_parser = at_least_one())]
    pub platform_calls: u32,

    /// Like --player-streams, but for each caller that is not a player.
    #[arg(long, env = "RAZZ_PLATFORM_STREAMS", default_value = "20000", value_name = "N",
          value_parser = at_least_one())]
    pub platform_streams: u32,
}

fn at_least_one() -> RangedI64ValueParser<u32> {
    RangedI64ValueParser::new().range(1..)
}
