//! Keeps a room that has declared its cash currencies from gaining another by a typing error. Chips that exist can
//! always be played and leave, and a restore repeats whatever was once booked.

use super::context::RequestContext;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, InvalidFields};
use crate::engine::{Currency, TableSettings};
use crate::ledger::{Purpose, Transfer, TransferKind};
use crate::record::REPEATED;

impl Dealer {
    /// Returns the refusal of a deposit or of a payment into the pool, if the room must not take it in its currency.
    pub(super) async fn refuse_currency_of(
        &self,
        Transfer { currency, kind, .. }: &Transfer,
        context: &RequestContext,
    ) -> Result<Option<InvalidFields>, DealerError> {
        match kind {
            _ if self.takes_cash_in(currency) || context.trace == REPEATED => return Ok(None),
            TransferKind::Paid(Purpose::Entry | Purpose::Guarantee) => {
                return Ok(Some(InvalidFields::one("currency", self.describe_declared())));
            }
            TransferKind::Deposit => {}
            _ => return Ok(None),
        }
        let found = self.catalogue.list(self.store().parts().currencies, [currency.clone()].into()).await?;
        let expected = format!("{}, or the currency of a tournament that has a table", self.describe_declared());
        Ok((!found.iter().any(|it| it.is_tournament)).then(|| InvalidFields::one("currency", expected)))
    }

    /// Checks that the currency of a new table suits its kind.
    pub(super) fn check_currency_of_table(&self, settings: &TableSettings) -> Result<(), InvalidFields> {
        let currency = &settings.currency;
        let expected = match settings.tournament {
            None if !self.takes_cash_in(currency) => self.describe_declared(),
            Some(_) if self.catalogue.declared().contains(currency) => {
                "a new name for the tournament's chips, and not a cash currency".to_owned()
            }
            _ => return Ok(()),
        };
        Err(InvalidFields::one("settings.currency", expected))
    }

    fn takes_cash_in(&self, currency: &Currency) -> bool {
        let declared = self.catalogue.declared();
        declared.is_empty() || declared.contains(currency) || currency.as_str() == Currency::TRIAL
    }

    fn describe_declared(&self) -> String {
        let name = |it: &Currency| if it.is_default() { "no value".to_owned() } else { format!("\"{it}\"") };
        let names: Vec<_> = self.catalogue.declared().iter().map(name).collect();
        format!("a cash currency that this room has declared ({})", names.join(" or "))
    }
}
