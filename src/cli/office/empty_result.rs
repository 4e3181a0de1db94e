//! Explains an empty result. A mistake that the room's wallets show gets a warning, and a guess is only advice.

use super::service::Service;
use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::output::{advise, warn};
use crate::pb;

/// Names the currencies that were left out. Then prints `hint`, as a warning if one of the `players` has no wallet.
/// `None` means all currencies.
pub(super) async fn explain_empty_result(
    service: &Service,
    currency: Option<&SelectedCurrency>,
    players: &[String],
    hint: Option<&str>,
) {
    currency.inspect(|currency| currency.warn_of_others(true));

    let Some(hint) = hint else { return };
    for player in players {
        if lacks_wallet(service, player, currency.map(|currency| &*currency.name)).await {
            warn(hint);
            return;
        }
    }
    advise(hint);
}

/// Whether the player is known to have no wallet in `currency`.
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
