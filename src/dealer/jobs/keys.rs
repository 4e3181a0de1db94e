//! Checks at startup that the dealer has the keys for the stored decks. A missing key does not stop the dealer from
//! serving. New hands need only the current key, and a lost key must not shut the room down permanently.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::dealer::Dealer;
use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::{HandQuery, Store, StoreError};

const RETRY_INTERVAL: Duration = Duration::from_secs(10);
/// The number of decks read per page.
const PAGE: u32 = 200;
/// The check reads this many consecutive pages of decks, and then samples as many again from later decks. It cannot
/// read everything, because deck keys are not indexed and a room can have billions of decks. Sampling across time is
/// likely to find every key, because each key is in use for a period of time.
const PAGES: i64 = 50;

/// Logs each missing deck key. If the check itself fails, retries it until it completes.
pub(super) async fn log_missing_keys(dealer: Arc<Dealer>) {
    while let Err(error) = check_deck_keys(&dealer).await {
        tracing::warn!(%error, "cannot check which keys the stored decks need");
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

async fn check_deck_keys(dealer: &Dealer) -> Result<(), StoreError> {
    let open = dealer.store().keys_in_use().await?;
    for (key, hands) in open.into_iter().filter(|(key, _)| !dealer.has_key(key)) {
        let key = hex::encode(key);
        tracing::error!(
            key,
            hands,
            "open hands need a key that this dealer does not have: add the key, or void the hands"
        );
    }

    let ended = keys_of_ended_hands(dealer.store()).await?;
    let which = if ended.keys().any(|key| dealer.has_key(key)) { "only some" } else { "none" };
    for (key, at_least) in ended.into_iter().filter(|(key, _)| !dealer.has_key(key)) {
        tracing::error!(
            key = hex::encode(key),
            at_least,
            "this dealer's keys can decrypt {which} of the finished hands, so down cards and proofs are unavailable: \
             add the missing key to --key-file. `razz-dealer keys list` shows which keys are needed"
        );
    }
    Ok(())
}

/// Returns the IDs of the deck keys in a sample of finished hands, each with the number of sampled decks that use it.
async fn keys_of_ended_hands(store: &dyn Store) -> Result<BTreeMap<Vec<u8>, u64>, StoreError> {
    let mut keys = BTreeMap::new();
    let mut after = None;
    let Some(newest) = store.hands(&HandQuery::match_all_hands(), None, 1).await?.pop() else { return Ok(keys) };
    for left in (1..=2 * PAGES).rev() {
        let decks = store.decks(after, PAGE).await?;
        let Some(last) = decks.last().map(|last| last.hand) else { break };
        for stored in decks.into_iter().filter(|stored| !stored.in_use) {
            *keys.entry(stored.deck.key_id).or_default() += 1;
        }
        after = Some(next_page_cursor(last, newest, left - 1, PAGES));
    }
    Ok(keys)
}

/// Returns the cursor for the next page, given that `left` pages remain. The last `samples` pages are spread evenly
/// over the time up to the newest hand.
fn next_page_cursor(last: HandId, newest: HandId, left: i64, samples: i64) -> HandId {
    if !(1..=samples).contains(&left) {
        return last;
    }
    let from = last.began_at().0;
    let until = newest.began_at().0;
    last.max(HandId::first_at(Micros(from + (until - from) / left)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_cursor_eventually_skips_to_the_newest_hand() {
        let at = |second: i64| HandId::first_at(Micros(second * 1_000_000));
        let (last, newest, samples) = (at(10), at(110), 4);

        // Each of the last four pages skips its share of the 100 seconds up to the newest hand.
        for (left, skipped) in [(5, 0), (4, 25), (2, 50), (1, 100)] {
            assert_eq!(next_page_cursor(last, newest, left, samples), at(10 + skipped), "{left} left");
        }
        assert_eq!(next_page_cursor(at(120), newest, 2, samples), at(120), "hands were dealt meanwhile");
    }
}
