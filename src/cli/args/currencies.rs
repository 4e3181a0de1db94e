//! Finds the currencies that a room uses, for a command that covers only one of them. The dealer has no list of
//! currencies, so they are taken from its first wallets. The result only selects a warning, so errors are ignored.

use std::collections::BTreeSet;

use crate::cli::output::warn;
use crate::pb;

/// How many wallets are read. This is the largest page that the service allows.
const SAMPLE_SIZE: u16 = 1000;
/// How many currencies a warning names. Each tournament has its own, so there can be many.
const MAX_NAMED: usize = 5;

/// The names of the currencies in use. The default currency's name is empty.
pub(in crate::cli) struct CurrenciesInUse(BTreeSet<String>);

impl CurrenciesInUse {
    /// Builds the request whose response [`CurrenciesInUse::from_response`] takes.
    pub fn request() -> pb::ListWalletsRequest {
        pb::ListWalletsRequest { all_currencies: true, page_size: SAMPLE_SIZE.into(), ..Default::default() }
    }

    pub fn from_response(response: pb::ListWalletsResponse) -> CurrenciesInUse {
        CurrenciesInUse(response.wallets.into_iter().map(|wallet| wallet.currency).collect())
    }

    pub fn has_default(&self) -> bool {
        self.0.contains("")
    }

    /// Lists the currencies other than `selected`, or returns `None` if there are none.
    pub fn describe_others(&self, selected: &str) -> Option<String> {
        describe_currencies(self.0.iter().map(String::as_str).filter(|name| *name != selected))
    }

    /// Warns that the output leaves out the named currencies, if there are any.
    pub fn warn_if_omitted(&self) {
        if let Some(others) = self.describe_others("") {
            warn(&format!(
                "this covers only the default currency, but the room also uses {others}: choose one with --currency. \
                 --currency= chooses the default one"
            ));
        }
    }
}

/// Lists currencies for a message, or returns `None` if there are none.
pub(in crate::cli) fn describe_currencies<'a>(names: impl Iterator<Item = &'a str>) -> Option<String> {
    let mut names: Vec<&str> = names.map(|name| if name.is_empty() { "the default currency" } else { name }).collect();
    if names.len() > MAX_NAMED {
        names.truncate(MAX_NAMED);
        names.push("and others");
    }
    (!names.is_empty()).then(|| names.join(", "))
}
