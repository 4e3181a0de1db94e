//! Leads from a hand to the previous or the next one at its table. A player gets only their own hands.

use crate::console::context::PageContext;
use crate::console::http::{self, PageResult, Response};
use crate::engine::Micros;
use crate::ledger::HandId;
use crate::pb;

const PAGE_SIZE: i32 = 20;
/// The precision of the time in a hand's ID, by which the dealer filters.
const MILLISECOND: i64 = 1000;
const MINUTE: i64 = 60_000 * MILLISECOND;

pub async fn open_previous(page: &PageContext, id: &str) -> PageResult {
    let (hand, began) = fetch_hand(page, id).await?;
    let earlier = list_hands(page, &hand, None, Some(began + MILLISECOND)).await?;

    let previous = earlier.hands.iter().find(|other| other.hand_number < hand.hand_number);
    Ok(redirect(&hand, previous, &earlier, "first-hand"))
}

/// The dealer lists the newest hands first. So this moves a window of time forwards, and shortens it whenever its hands
/// do not fit on one page.
pub async fn open_next(page: &PageContext, id: &str) -> PageResult {
    let (hand, mut start) = fetch_hand(page, id).await?;
    let mut length = 5 * MINUTE;

    loop {
        // The last window stays open, because the dealer's clock may be ahead of the console's.
        let end = (start <= page.console.world.now() + MINUTE).then_some(start + length);
        let later = list_hands(page, &hand, Some(start), end).await?;
        if !later.next_page_token.is_empty() && length > MILLISECOND {
            length = (length / 4 / MILLISECOND).max(1) * MILLISECOND;
            continue;
        }

        let next = later.hands.iter().rfind(|other| other.hand_number > hand.hand_number);
        match end {
            Some(end) if next.is_none() && later.damaged_hand_ids.is_empty() => (start, length) = (end, length * 2),
            _ => return Ok(redirect(&hand, next, &later, "last-hand")),
        }
    }
}

/// Returns the hand, and the time in its ID.
async fn fetch_hand(page: &PageContext, id: &str) -> PageResult<(pb::Hand, i64)> {
    let request = pb::GetHandRequest { hand_id: id.to_owned(), as_player: String::new() };
    let hand = call!(page, dealer.get_hand(request))?.hand.unwrap_or_default();
    let began = HandId(uuid::Uuid::try_parse(&hand.hand_id).unwrap_or_default().into_bytes()).began_at();
    Ok((hand, began.0))
}

async fn list_hands(
    page: &PageContext,
    hand: &pb::Hand,
    start: Option<i64>,
    end: Option<i64>,
) -> PageResult<pb::ListHandsResponse> {
    let [start_time, end_time] = [start, end].map(|time| time.map(|time| pb::timestamp(Micros(time))));
    let filter = Some(pb::HandFilter { table_id: hand.table_id.clone(), start_time, end_time, ..Default::default() });
    call!(page, histories.list_hands(pb::ListHandsRequest { filter, page_size: PAGE_SIZE, ..Default::default() }))
}

/// Without a neighbour, this leads to a hand that cannot be read, if there is one, and otherwise back with a notice.
fn redirect(hand: &pb::Hand, found: Option<&pb::HandSummary>, list: &pb::ListHandsResponse, notice: &str) -> Response {
    match found.map(|other| &other.hand_id).or(list.damaged_hand_ids.first()) {
        Some(id) => http::redirect(&format!("/hands/{id}")),
        None => http::redirect(&format!("/hands/{}?done={notice}", hand.hand_id)),
    }
}
