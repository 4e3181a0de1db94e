//! Tests that a turn does not stay at 0 seconds after its dealer has restarted.

use razz_dealer::internal::engine::{Clock, Settings};
use razz_dealer::pb;
use support::test_dealer::{HOUR_MS, TestDb, settings};
use support::wait::eventually;

use crate::histories::export::dealer_with_key_file;

#[tokio::test(flavor = "multi_thread")]
async fn r40_restarted_dealer_does_not_wait_for_the_reconnect_time_of_a_connected_player() {
    let db = TestDb::sqlite();
    let first_dealer = dealer_with_key_file(&db).await;
    let clock = Clock { time_to_act_ms: 1_000, time_bank_ms: 0, reconnect_ms: HOUR_MS };
    first_dealer.set_up_table(Settings { clock, settle_after_ms: 0, ..settings() }, 2).await;
    let hand = first_dealer.deal().await;
    first_dealer.close().await;

    // Read only the history, because a call that shows the clock would itself cause the takeover.
    let serve = db.serve();
    let mut client = serve.client().await;
    let request = pb::GetHandHistoryRequest { hand_id: hand.id.to_string(), as_player: String::new() };
    eventually("the restart of the clock", async || {
        let history = client.histories.get_hand_history(request.clone()).await.expect("a history");
        format!("{history:?}").contains("ClockRestarted")
    })
    .await;
}
