//! Explains an empty result. A mistake that the room's wallets show gets a warning, and a guess is only advice.

use super::service::Service;
use crate::cli::output::{advise, warn};
use crate::pb;

/// Names the currencies in use if `currency` is not one of them. Otherwise prints `hint`, as a warning if one of the
/// `players` has no wallet. `None` means all currencies.
pub(super) async fn explain_empty_result(
    service: &Service,
    currency: Option<&str>,
    players: &[String],
    hint: Option<&str>,
) {
    if let Some(selected) = currency
        && lacks_wallet(service, "", currency).await
        && let Some(others) = service.read_currencies().await.describe_others(selected)
    {
        let problem = if selected.is_empty() {
            "no wallet is in the default currency: add --currency".to_owned()
        } else {
            format!("no wallet is in {selected}: check the spelling of the currency")
        };
        warn(&format!("{problem}. The room uses {others}"));
        return;
    }

    let Some(hint) = hint else { return };
    for player in players {
        if lacks_wallet(service, player, currency).await {
            warn(hint);
            return;
        }
    }
    advise(hint);
}

/// Whether the player is known to have no wallet in `currency`. An empty `player_id` means all players.
async fn lacks_wallet(service: &Service, player_id: &str, currency: Option<&str>) -> bool {
    let request = pb::ListWalletsRequest {
        player_id: player_id.to_owned(),
        currency: currency.unwrap_or_default().to_owned(),
        all_currencies: currency.is_none(),
        page_size: 1,
        ..Default::default()
    };
    service.call(request).await.is_ok_and(|response| response.wallets.is_empty())
}
