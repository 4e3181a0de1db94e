//! Selects the currency of a command that covers only one, and refuses one that would give a false answer of zero.

use std::sync::Once;

use anyhow::{Context, bail};

use crate::cli::output::warn;
use crate::client::RoomCurrencies;
use crate::engine::Currency;
use crate::pb;

/// The error of a call that the dealer does not have.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(in crate::cli) struct DealerTooOld(pub String);

/// Reads the room's currencies. Returns `None` for a dealer of the previous release, which commands must still work
/// with during a rolling upgrade.
pub(in crate::cli) async fn read_room<F>(
    call: impl Fn(pb::ListCurrenciesRequest) -> F,
) -> anyhow::Result<Option<RoomCurrencies>>
where
    F: Future<Output = anyhow::Result<pb::ListCurrenciesResponse>>,
{
    match RoomCurrencies::read("", call).await {
        Err(error) if error.is::<DealerTooOld>() => {
            warn("this dealer is too old to list its currencies, so check that the output covers the right one");
            Ok(None)
        }
        room => room.map(Some),
    }
}

/// The currency that a command covers.
#[derive(Clone)]
pub(in crate::cli) struct SelectedCurrency {
    pub name: String,
    /// Whether the user chose it, and so knows that the others are left out.
    pub is_given: bool,
    pub room: RoomCurrencies,
}

impl SelectedCurrency {
    /// Takes a currency as given, without asking the room.
    pub fn unchecked(name: String) -> SelectedCurrency {
        SelectedCurrency { name, is_given: true, room: RoomCurrencies::default() }
    }

    /// Resolves the value of `--currency`. `call` lists the currencies.
    pub async fn resolve<F>(
        given: Option<&Currency>,
        call: impl Fn(pb::ListCurrenciesRequest) -> F,
    ) -> anyhow::Result<SelectedCurrency>
    where
        F: Future<Output = anyhow::Result<pb::ListCurrenciesResponse>>,
    {
        let Some(room) = read_room(&call).await? else {
            return Ok(SelectedCurrency::unchecked(given.map_or_default(ToString::to_string)));
        };
        let mut is_tournament = false;
        if let Some(given) = given.filter(|given| !given.is_default() && !room.is_cash(given.as_str())) {
            let request = pb::ListCurrenciesRequest { currency: given.to_string(), ..Default::default() };
            is_tournament = call(request).await?.tournament_count > 0;
        }
        SelectedCurrency::select(given, room, is_tournament)
    }

    /// `is_tournament` says whether `given` is the currency of a tournament.
    pub fn select(
        given: Option<&Currency>,
        room: RoomCurrencies,
        is_tournament: bool,
    ) -> anyhow::Result<SelectedCurrency> {
        let in_use = || room.describe(|_| true).unwrap_or_else(|| "none yet".to_owned());
        let name = match given.map(Currency::as_str) {
            None => room.implied().with_context(|| {
                format!("this covers one currency, so choose it with --currency. The room uses {}", in_use())
            })?,
            Some(name) if is_tournament || room.is_cash(name) || room.implied() == Some(name) => name,
            Some("") => bail!("nothing that you may see is in the default currency. The room uses {}", in_use()),
            Some(name) => bail!(
                "nothing that you may see is in {name}: check the spelling of the currency. The room uses {}",
                in_use()
            ),
        };
        Ok(SelectedCurrency { name: name.to_owned(), is_given: given.is_some(), room })
    }

    /// Warns once of the currencies that are left out, unless the user has chosen one. The trial is worth a word only
    /// if the output is empty.
    pub fn warn_of_others(&self, is_empty: bool) {
        static WARNING: Once = Once::new();
        let is_omitted = |name: &str| name != self.name && (is_empty || name != Currency::TRIAL);
        let Some(others) = self.room.describe(is_omitted).filter(|_| !self.is_given) else { return };
        let (covered, option) = if self.name.is_empty() {
            ("the default currency", "--currency=".to_owned())
        } else {
            (&*self.name, format!("--currency {}", self.name))
        };
        WARNING.call_once(|| {
            warn(&format!(
                "this covers only {covered}, but the room also uses {others}: choose one with --currency. {option} \
                 chooses this one"
            ));
        });
    }
}
