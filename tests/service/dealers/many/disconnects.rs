//! A command may still be committed after its caller disconnects. The dealer's cache must match the store either way.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, Decks, HandResponse, RequestContext, RequestId, TableRequest};
use razz_dealer::internal::engine::{Chips, PlayerId, Preset, Seat, Settings, Stakes, TableCommand, Viewer};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::lab::players::{Bots, Dice, deck};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use support::database::Database;
use support::test_dealer::act;
use support::wait::eventually_within;
use support::wallet_of;

const TABLE: TableId = TableId([7; 16]);
const ACTS: u32 = 250;

fn context(number: u32) -> RequestContext {
    let request_id = RequestId::new(&format!("r{number}")).expect("an id");
    RequestContext { request_id, actor: "test".to_owned(), caller: String::new(), trace: String::new(), hand: None }
}

fn chips(units: i64) -> Chips {
    Chips::new(units).expect("chips")
}

/// Chooses the next request from the view of the hand.
fn next_request(bots: &mut Bots, hand: &HandResponse) -> TableRequest {
    match bots.choose(&hand.view) {
        Some((seat, action)) => act(hand, seat, action),
        None => TableRequest::Deal { hand: hand.view.number + 1 },
    }
}

/// Returns the number of the latest stored hand, and the sequence number of its last record.
async fn stored_position(store: &dyn Store) -> (u64, u64) {
    let table = store.table(TABLE).await.expect("read").expect("a table");
    let hand = table.latest.map(|latest| latest.id);
    let position = store.position(TABLE, hand).await.expect("read").expect("a table");
    (table.hands, position.hand.seq.0)
}

/// Waits until the dealer's view of the hand has reached `stored`, and returns the hand. The view may be ahead, because
/// a disconnected caller's command can finish at any moment. It can lag only briefly, because the end of a hand is
/// committed in a separate task that needs just one more poll.
async fn wait_for_catch_up(dealer: &Dealer, stored: (u64, u64)) -> Option<HandResponse> {
    eventually_within(Duration::from_secs(5), "the dealer to show what is stored", async || {
        match dealer.table(TABLE, &Viewer::Public).await.ok().and_then(|table| table.hand) {
            Some(hand) if (hand.view.number, hand.tip.seq.0) < stored => Err(format!("less than {stored:?}")),
            hand => Ok(hand),
        }
    })
    .await
}

async fn play_with_disconnecting_callers(store: Arc<dyn Store>) {
    let decks = Decks::Scripted(Arc::new(|_, hand| Some(deck(5, hand))));
    let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), SealingKey::new([9; 32]), decks));
    let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
    let rules = Preset::Pokerstars.rules();
    let settings = Settings::new(stakes, rules);
    dealer.create_table(TABLE, settings.into(), &context(0)).await.expect("a table");
    for number in 1..=4_u8 {
        let player = PlayerId::new(&format!("p{number}")).expect("a player id");
        dealer.deposit(wallet_of(&player), chips(100_000), &context(1)).await.expect("a deposit");
        let seat = Seat::new(number).expect("a seat");
        let sit = TableCommand::TakeSeat { seat: Some(seat), player, chips: chips(100_000) };
        dealer.change_table(TABLE, sit, &context(u32::from(number))).await.expect("a seat");
    }

    let mut bots = Bots::new(5);
    let mut dice = Dice::new(5, 5);
    let mut request = TableRequest::Deal { hand: 1 };
    let mut hung_up = 0;
    let mut committed_anyway = 0;
    // The numbers are request IDs, and start above those of the set-up.
    for number in 100..100 + 100 * ACTS {
        // How often a caller hangs up in time depends on the machine.
        if number >= 100 + ACTS && hung_up > 20 && committed_anyway > 0 {
            break;
        }

        let before = stored_position(&*store).await;
        let caller = Arc::clone(&dealer);
        let sent = request.clone();
        let id = context(number);
        let call = tokio::spawn(async move { caller.play(TABLE, &id, &sent, &Viewer::Public).await.map(drop) });

        // Disconnect after a random delay.
        let spins = dice.below(200);
        if dice.chance(50) {
            tokio::time::sleep(Duration::from_micros(dice.below(2_000))).await;
        }
        for _ in 0..spins {
            tokio::task::yield_now().await;
        }
        call.abort();
        let was_aborted = call.await.is_err();

        // Read the hand while the command may still be running, and again later. The cache must not stay behind the
        // store.
        let mut shown = dealer.table(TABLE, &Viewer::Public).await.ok().and_then(|table| table.hand);
        tokio::time::sleep(Duration::from_millis(dice.below(3))).await;
        let after = stored_position(&*store).await;
        if let Some(hand) = wait_for_catch_up(&dealer, after).await {
            shown = Some(hand);
        }

        hung_up += u32::from(was_aborted);
        committed_anyway += u32::from(was_aborted && after > before);
        let Some(hand) = shown else { continue };
        request = next_request(&mut bots, &hand);

        // A request that the view shows as legal must be accepted.
        if dice.chance(50) {
            let done = dealer.play(TABLE, &context(number + 10_000), &request, &Viewer::Public).await;
            // The request may be rejected only if the disconnected caller's command finished in the meantime.
            let done = match done {
                Ok(done) => done,
                Err(refused) => {
                    let now = stored_position(&*store).await;
                    assert!(now > (hand.view.number, hand.tip.seq.0), "it is legal: {refused:?}");
                    dealer.table(TABLE, &Viewer::Public).await.expect("the table").hand.expect("a hand")
                }
            };
            request = next_request(&mut bots, &done);
        }
    }

    println!("{hung_up} callers hung up, {committed_anyway} commands were done all the same");
    assert!(hung_up > 20 && committed_anyway > 0, "{hung_up} hung up, {committed_anyway} done all the same");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn cache_stays_current_after_caller_disconnects_on_sqlite() {
    let folder = tempfile::tempdir().expect("a folder");
    let store = Arc::new(SqliteStore::open(&folder.path().join("gone.db")).await.expect("a store"));
    play_with_disconnecting_callers(Arc::clone(&store) as Arc<dyn Store>).await;
    store.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn cache_stays_current_after_caller_disconnects_on_postgres() {
    let database = Database::create().await;
    let store = database.store().await;
    play_with_disconnecting_callers(Arc::clone(&store) as Arc<dyn Store>).await;
    store.close().await;
}
