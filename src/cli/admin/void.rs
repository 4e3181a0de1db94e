//! `razz-dealer void`: cancels a hand on a running service.

use uuid::Uuid;

use crate::cli::args::access::AccessArgs;
use crate::cli::exit::CLEAN;
use crate::client::Address;
use crate::pb;
use crate::text::escape_for_terminal;
use crate::world::World;

/// Options of `void`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Every player gets back the chips that they started the hand with. A hand that is already settled cannot be voided. If
the service requires authentication, the token needs the role `operator`.

To find the ID of an open hand, call `GetTable` for one table or `ListHands` for all tables. With Postgres,
`razz-dealer recover --dry-run` also lists the open hands.

Exit codes: 0 the hand is void, 2 wrong usage or the service rejected the request, 3 the service is unavailable.")]
pub struct VoidArgs {
    /// The ID of the hand to void.
    #[arg(value_name = "HAND_ID", value_parser = crate::cli::args::parse_hand)]
    pub hand: Uuid,
    /// The reason for voiding the hand. It is shown to everyone who views the hand.
    #[arg(long, value_name = "TEXT")]
    pub reason: String,
    /// The address of the service.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:50051")]
    pub connect: Address,
    /// The TLS and authentication options.
    #[command(flatten)]
    pub access: AccessArgs,
}

/// Voids the hand.
///
/// # Errors
/// If the service rejects the request or is unavailable.
pub async fn run(args: &VoidArgs) -> anyhow::Result<u8> {
    let random: [u8; 32] = World::system().random()?;
    let hand_id = args.hand.to_string();
    let reason = args.reason.clone();
    let request_id = hex::encode(random);
    let request = pb::VoidHandRequest { hand_id, reason, request_id };
    let mut client = args.access.connect(&args.connect).await?;
    let hand = client.dealer.void_hand(request).await?.into_inner().hand.unwrap_or_default();
    say!("hand {} is void: {}", escape_for_terminal(&hand.hand_id), escape_for_terminal(&hand.void_reason));
    Ok(CLEAN)
}
