//! What a room's currencies mean for a command or a page that shows one at a time. No sum crosses currencies, so a
//! report on the wrong one would show zeros although the room has an answer.

use super::Pager;
use crate::engine::Currency;
use crate::pb;

/// The largest page that the service allows.
const PAGE_SIZE: i32 = 1000;
/// How many currencies a message names.
const MAX_NAMED: usize = 10;

/// The currencies of a room or of a player.
#[derive(Clone, Default)]
pub(crate) struct RoomCurrencies {
    /// The cash currencies, ordered by name.
    pub cash: Vec<pb::RoomCurrency>,
    pub tournament_count: i64,
}

impl RoomCurrencies {
    /// Reads the currencies of a player, or for an empty ID all that the caller may see.
    pub async fn read<F, E>(player_id: &str, call: impl Fn(pb::ListCurrenciesRequest) -> F) -> Result<RoomCurrencies, E>
    where
        F: Future<Output = Result<pb::ListCurrenciesResponse, E>>,
    {
        let player_id = player_id.to_owned();
        let mut pages = Pager::new(pb::ListCurrenciesRequest { player_id, page_size: PAGE_SIZE, ..Default::default() });
        let mut room = RoomCurrencies::default();
        while let Some(page) = pages.next(&call).await? {
            room.cash.extend(page.currencies);
            room.tournament_count = page.tournament_count;
        }
        Ok(room)
    }

    pub fn is_cash(&self, name: &str) -> bool {
        self.cash.binary_search_by(|cash| cash.name.as_str().cmp(name)).is_ok()
    }

    /// Returns the currencies that the room plays for: the declared ones, or else all cash except that of the trial.
    pub fn main_currencies(&self) -> impl Iterator<Item = &pb::RoomCurrency> {
        let has_declared = self.cash.iter().any(|cash| cash.declared);
        self.cash.iter().filter(move |cash| if has_declared { cash.declared } else { cash.name != Currency::TRIAL })
    }

    /// Decides what is meant if no currency is given: the default one if the room uses it or has no other, or else the
    /// room's only currency. Returns `None` if it has several.
    pub fn implied(&self) -> Option<&str> {
        let mut names = self.main_currencies().map(|cash| cash.name.as_str());
        // The default currency sorts first.
        let first = names.next().unwrap_or_default();
        (first.is_empty() || names.next().is_none()).then_some(first)
    }

    /// Lists the cash currencies that `is_wanted` accepts, and the number of tournaments. Returns `None` if there is
    /// nothing to list.
    pub fn describe(&self, is_wanted: impl Fn(&str) -> bool) -> Option<String> {
        let names: Vec<&str> = self.cash.iter().map(|cash| cash.name.as_str()).filter(|name| is_wanted(name)).collect();
        let shown =
            names.iter().take(MAX_NAMED).map(|name| if name.is_empty() { "the default currency" } else { name });

        let mut parts: Vec<String> = shown.map(str::to_owned).collect();
        parts.extend((names.len() > MAX_NAMED).then(|| format!("{} more", names.len() - MAX_NAMED)));
        let and = if parts.is_empty() { "" } else { "and " };
        parts.extend(match self.tournament_count {
            0 => None,
            1 => Some(format!("{and}the chips of 1 tournament")),
            count => Some(format!("{and}the chips of {count} tournaments")),
        });
        (!parts.is_empty()).then(|| parts.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_currency_means_the_default_one_or_the_only_one() {
        // A name with an exclamation mark is declared.
        let cases: [(&[&str], Option<&str>); 8] = [
            (&[], Some("")),
            (&["trial"], Some("")),
            (&["", "eur"], Some("")),
            (&["eur", "trial"], Some("eur")),
            (&["eur", "usd"], None),
            (&["", "eur!", "euro"], Some("eur")),
            (&["!", "eur!"], Some("")),
            (&["", "eur!", "usd!"], None),
        ];

        for (names, expected) in cases {
            let cash = names.iter().map(|name| pb::RoomCurrency {
                name: name.replace('!', ""),
                declared: name.ends_with('!'),
                ..Default::default()
            });

            assert_eq!(RoomCurrencies { cash: cash.collect(), tournament_count: 7 }.implied(), expected, "{names:?}");
        }
    }
}
