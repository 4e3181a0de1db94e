//! Lists the room's currencies.

use std::collections::BTreeSet;

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::engine::{Currency, PlayerId};
use crate::reports::RoomCurrency;
use crate::store::WalletFilter;

impl Dealer {
    /// Lists the currencies by name. With `owner`, only the declared ones and those of that player's wallets count,
    /// because a player must not learn the currency of a private table.
    pub(crate) async fn currencies(
        &self,
        owner: Option<&PlayerId>,
        only: Option<&Currency>,
    ) -> Result<Vec<RoomCurrency>, DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let parts = self.store().parts();

        let wanted: BTreeSet<Currency> = match (owner, only) {
            (None, None) => return Ok(self.catalogue.list_all(parts.currencies).await?),
            (None, Some(only)) => [only.clone()].into(),
            (Some(owner), _) => {
                let wallets =
                    parts.wallet_lists.list_wallets(&WalletFilter::Owner(owner.clone()), None, u32::MAX).await?;
                let own = wallets.iter().map(|wallet| wallet.key.currency());
                own.chain(self.catalogue.declared().iter().cloned())
                    .filter(|it| only.is_none_or(|only| it == only))
                    .collect()
            }
        };
        Ok(self.catalogue.list(parts.currencies, wanted).await?)
    }
}
