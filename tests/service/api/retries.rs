//! Tests that each command takes effect once, no matter how often or how late it is retried, and that a retry returns
//! the current state.

use std::collections::BTreeSet;
use std::sync::Arc;

use razz_dealer::internal::fairness::CardSecret;
use razz_dealer::pb;
use support::faults::FaultyStore;
use support::requests::{
    ONE_HOUR, TABLE, add_chips, close_table, collect_rake, create, deal, deposit, fresh_id, get_hand, get_table,
    leave_seat, open_deck, player, set_card_key, settings, settle, sit_in, sit_out, take_seat, update, void, withdraw,
};
use support::test_server::{TestServer, down_cards};

use super::IN_WALLET;
use super::calls::{Call, change, read, refusal};
use super::money::enable_rake;

/// The number of copies of each call that are sent concurrently.
const COPIES: usize = 8;

/// The resource that a call acts on. It determines the scope of the request ID, and the response shows its current
/// state.
#[derive(Clone)]
pub enum Resource {
    Table,
    /// A seat and its player's wallet.
    Seat(i32),
    /// A hand, as seen by the given player.
    Hand(String),
    Wallet(i32),
    /// The house's wallet. The request ID is scoped to the table.
    HouseWallet,
    /// The response contains no state that can change. The request ID is scoped to the table.
    Stateless,
}

/// A completed call and its response.
pub struct CompletedCall {
    pub call: Call,
    pub response: String,
    id: String,
    resource: Resource,
    /// The response with the current state removed.
    own_result: String,
}

/// The calls that a test has completed so far.
#[derive(Default)]
pub struct CallLog {
    pub all: Vec<CompletedCall>,
    /// If set, this store drops the first response to each call. Otherwise, several copies of each call are sent
    /// concurrently.
    pub lossy_store: Option<Arc<FaultyStore>>,
}

/// Extracts the hand ID from a response.
fn extract_hand_id(response: &str) -> &str {
    let (_, rest) = response.split_once("hand_id: \"").expect("a hand");
    rest.split('"').next().unwrap_or_default()
}

impl Resource {
    /// Reads the current state and removes it from a response, leaving only the result of the call itself.
    async fn strip_current_state(&self, server: &TestServer, name: &str, response: &str) -> String {
        let wallet = |player_id| read!(wallets.get_wallet(pb::GetWalletRequest { player_id, ..Default::default() }));
        let table = || read!(tables.get_table(get_table(TABLE)));
        let reads = match self {
            Resource::Table => vec![table()],
            Resource::Seat(number) => vec![table(), wallet(player(*number))],
            Resource::Hand(as_player) => vec![read!(dealer.get_hand(get_hand(extract_hand_id(response), as_player)))],
            Resource::Wallet(number) => vec![wallet(player(*number))],
            Resource::HouseWallet => vec![wallet("house".to_owned())],
            Resource::Stateless => Vec::new(),
        };

        let mut rest = response.to_owned();
        for read in reads {
            let now = read.send(server, "").await.expect(read.name);
            let now = now.split_once(" { ").expect("a message").1.trim_end_matches(" }");
            assert!(rest.contains(now), "{name}: {now} is not in {rest}");
            rest = rest.replacen(now, "", 1);
        }
        rest
    }

    /// Returns a different call whose request ID has the same scope.
    fn other_call_in_scope(&self, response: &str) -> Call {
        match self {
            Resource::Hand(_) => change!(dealer.void_hand(void(extract_hand_id(response), "another reason"))),
            Resource::Wallet(number) => change!(wallets.withdraw(withdraw(*number, 7))),
            _ => change!(tables.sit_out(sit_out(8))),
        }
    }
}

/// Sends `call` several times with one request ID, and checks that it takes effect once and returns the current state.
async fn send_retried(server: &mut TestServer, done: &mut CallLog, resource: Resource, call: Call) {
    let id = fresh_id();
    let responses = match &done.lossy_store {
        Some(store) => {
            store.fail_next_commit();
            refusal!("OUTCOME_UNKNOWN").check(call.name, call.send(server, &id).await);
            assert!(!store.is_pending(), "{} was not committed", call.name);
            Vec::new()
        }
        None => send_concurrent_copies(server, &call, &id).await,
    };

    let before = server.snapshot().await;
    let response = call.send(server, &id).await.expect(call.name);
    assert!(responses.iter().all(|other| *other == response), "{}: {response} {responses:#?}", call.name);
    assert_eq!(server.snapshot().await, before, "{} had a second effect", call.name);

    let own_result = resource.strip_current_state(server, call.name, &response).await;
    done.all.push(CompletedCall { call, response, id, resource, own_result });
}

impl CompletedCall {
    /// Retries the call, and checks that the response has the current state and the call's original result.
    async fn assert_retry_returns_current_state(&self, server: &TestServer) {
        let name = self.call.name;
        let response = self.call.send(server, &self.id).await.expect(name);
        assert_eq!(self.resource.strip_current_state(server, name, &response).await, self.own_result, "{name}");
    }
}

/// Sends `COPIES` copies of `call` concurrently, and returns their responses.
async fn send_concurrent_copies(server: &TestServer, call: &Call, id: &str) -> Vec<String> {
    let copies: Vec<_> = (0..COPIES).map(|_| tokio::spawn((call.send)(server.client.clone(), id.to_owned()))).collect();
    let mut responses = Vec::new();
    for copy in copies {
        responses.push(copy.await.expect("an answer").unwrap_or_else(|status| panic!("{}: {status}", call.name)));
    }
    responses
}

/// Sends the API's commands with retries, from creating a table to closing it.
pub async fn send_all_commands(server: &mut TestServer, done: &mut CallLog) {
    send_setup_commands(server, done).await;
    send_hand_commands(server, done).await;
    send_closing_commands(server, done).await;
    let names: BTreeSet<&str> = done.all.iter().map(|done| done.call.name).collect();
    assert_eq!(names.len(), 17, "the changing calls of the contract: {names:?}");
}

async fn send_setup_commands(server: &mut TestServer, done: &mut CallLog) {
    let table_settings = |rules| pb::TableSettings { settle_after: ONE_HOUR, ..settings(rules) };
    send_retried(
        server,
        done,
        Resource::Table,
        change!(tables.create_table(create(TABLE, table_settings(pb::RulesPreset::Club)))),
    )
    .await;
    for number in 1..=3 {
        send_retried(server, done, Resource::Wallet(number), change!(wallets.deposit(deposit(number, 300)))).await;
        send_retried(server, done, Resource::Seat(number), change!(tables.take_seat(take_seat(number, 200)))).await;
    }

    // This call empties the wallet, so it could not be executed twice. Its retry must still succeed.
    send_retried(server, done, Resource::Seat(1), change!(tables.add_chips(add_chips(1, 100)))).await;
    send_retried(server, done, Resource::Table, change!(tables.sit_out(sit_out(3)))).await;
    send_retried(server, done, Resource::Table, change!(tables.sit_in(sit_in(3)))).await;
    let change = update(table_settings(pb::RulesPreset::Pokerstars), &["rules", "stakes"]);
    send_retried(server, done, Resource::Table, change!(tables.update_table(change))).await;
    let key = CardSecret::new([5; 32]).card_key();
    send_retried(server, done, Resource::Stateless, change!(fairness.set_card_key(set_card_key(3, key.bytes())))).await;
}

async fn send_hand_commands(server: &mut TestServer, done: &mut CallLog) {
    let public_hand = || Resource::Hand(String::new());
    send_retried(server, done, public_hand(), change!(dealer.deal(deal(1)))).await;
    let hand = server.latest_hand().await;
    let first = server.choose_action(&hand).expect("an act");
    send_retried(server, done, public_hand(), change!(dealer.act(first))).await;
    send_retried(server, done, public_hand(), change!(dealer.void_hand(void(&hand.hand_id, "misdeal")))).await;

    enable_rake(server).await;
    send_retried(server, done, public_hand(), change!(dealer.deal(deal(2)))).await;
    let mut hand = server.latest_hand().await;
    while let Some(act) = server.choose_action(&hand) {
        let act = pb::ActRequest { as_player: player(2), ..act };
        send_retried(server, done, Resource::Hand(player(2)), change!(dealer.act(act))).await;
        hand = server.latest_hand().await;
    }

    send_retried(server, done, public_hand(), change!(dealer.settle(settle(&hand.hand_id)))).await;
    send_retried(server, done, Resource::Stateless, change!(audits.open_deck(open_deck(&hand.hand_id)))).await;
}

async fn send_closing_commands(server: &mut TestServer, done: &mut CallLog) {
    send_retried(server, done, Resource::HouseWallet, change!(wallets.collect_rake(collect_rake()))).await;
    assert!(server.balance("house").await > 0, "the house has earned something");
    for number in 1..=3 {
        send_retried(server, done, Resource::Seat(number), change!(tables.leave_seat(leave_seat(number)))).await;
        let all = server.balance(&player(number)).await;
        if all > 0 {
            send_retried(server, done, Resource::Wallet(number), change!(wallets.withdraw(withdraw(number, all))))
                .await;
        }
    }
    send_retried(server, done, Resource::Table, change!(tables.close_table(close_table()))).await;
}

#[tokio::test]
async fn retried_commands_take_effect_once() {
    let mut server = TestServer::start().await;
    let mut done = CallLog::default();
    send_all_commands(&mut server, &mut done).await;
    let before = server.snapshot().await;
    assert_eq!(before.balances[..8], [0; 8], "everybody has gone with all chips");

    // Each retry returns the current state, although the table has since changed and been closed.
    for done in &done.all {
        done.assert_retry_returns_current_state(&server).await;
        // The request ID cannot be reused for a different request.
        let other = done.resource.other_call_in_scope(&done.response);
        refusal!("REQUEST_ID_REUSED", "request_id").check(other.name, other.send(&server, &done.id).await);
    }

    assert_eq!(server.snapshot().await, before);
    server.stop().await;
}

/// A retry succeeds even if the wallet could not pay a second time. A different request with the same ID still fails
/// with `REQUEST_ID_REUSED`.
#[tokio::test]
async fn retry_succeeds_even_if_wallet_could_not_pay_a_second_time() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let added = change!(tables.add_chips(add_chips(1, IN_WALLET)));
    let id = fresh_id();
    let response = added.send(&server, &id).await.expect("added");

    let before = server.snapshot().await;
    assert_eq!(added.send(&server, &id).await.expect("the same"), response);
    let other = change!(tables.add_chips(add_chips(1, IN_WALLET + 1)));
    refusal!("REQUEST_ID_REUSED").check("add_chips", other.send(&server, &id).await);
    assert_eq!(server.snapshot().await, before);

    // A retry of `TakeSeat` also succeeds after the player has left and emptied their wallet.
    server.deposit(4, 50).await;
    let sit = take_seat(4, 50);
    server.client.tables.take_seat(sit.clone()).await.expect("seated");
    server.client.tables.leave_seat(leave_seat(4)).await.expect("left");
    server.client.wallets.withdraw(withdraw(4, 50)).await.expect("withdrawn");

    let before = server.snapshot().await;
    let again = server.client.tables.take_seat(sit).await.expect("done before").into_inner();
    assert_eq!((&again.table, again.seat), (&before.table, 4), "the seat is free");
    assert_eq!(again.wallet.expect("a wallet").balance, 0);
    assert_eq!(server.snapshot().await, before);
    server.stop().await;
}

/// A retry may change `as_player`, which is not part of the request's content. It may not change `expected_seq`,
/// because that would be a new action.
#[tokio::test]
async fn retry_may_specify_a_different_viewer() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let dealt = server.deal().await;
    let act = server.choose_action(&dealt).expect("an act");
    let first = server.act(act.clone()).await;

    let own = server.act(pb::ActRequest { as_player: player(1), ..act.clone() }).await;
    assert_eq!((own.seq, &own.turn, own.confidential), (first.seq, &first.turn, true));
    assert!(!down_cards(&own.players[0]).contains(&"??".to_owned()));
    assert!(!first.confidential);

    let later = server.client.dealer.act(pb::ActRequest { expected_seq: first.seq, ..act }).await;
    refusal!("REQUEST_ID_REUSED").check("act", later.map(|response| format!("{response:?}")));
    server.stop().await;
}

/// Settling or voiding a hand again with a new request ID pays nothing more, whether the calls are concurrent or
/// sequential.
#[tokio::test]
async fn settling_or_voiding_again_has_no_effect() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let hand = server.deal().await;
    let id = server.play_out(hand).await.hand_id;

    let call = || tokio::spawn((change!(dealer.settle(settle(&id))).send)(server.client.clone(), fresh_id()));
    let calls: Vec<_> = (0..20).map(|_| call()).collect();
    let mut responses = Vec::new();
    for call in calls {
        responses.push(call.await.expect("an answer").expect("settled"));
    }
    assert!(responses.iter().all(|response| *response == responses[0]));

    let before = server.snapshot().await;
    assert_eq!(server.settle(&id).await, server.latest_hand().await);
    assert_eq!(server.snapshot().await, before);

    let id = server.deal().await.hand_id;
    let first = change!(dealer.void_hand(void(&id, "misdeal"))).send(&server, &fresh_id()).await.expect("voided");
    let before = server.snapshot().await;
    let again = change!(dealer.void_hand(void(&id, "another reason"))).send(&server, &fresh_id()).await;
    assert_eq!(again.expect("voided already"), first, "the first reason stays");
    assert_eq!(server.snapshot().await, before);
    server.stop().await;
}

/// Concurrent withdrawals from one wallet succeed for exactly as long as the balance covers them.
#[tokio::test]
async fn concurrent_withdrawals_never_overdraw_wallet() {
    let mut server = TestServer::start().await;
    let sent: Vec<_> = (0..40)
        .map(|_| tokio::spawn((change!(wallets.deposit(deposit(1, 3))).send)(server.client.clone(), fresh_id())))
        .collect();
    for call in sent {
        call.await.expect("an answer").expect("deposited");
    }

    let sent: Vec<_> = (0..40)
        .map(|_| tokio::spawn((change!(wallets.withdraw(withdraw(1, 5))).send)(server.client.clone(), fresh_id())))
        .collect();
    let mut paid = 0;
    for call in sent {
        match call.await.expect("an answer") {
            Ok(_) => paid += 1,
            refused => drop(refusal!("BALANCE_TOO_LOW", "needs 5").check("withdraw", refused)),
        }
    }

    assert_eq!(paid, 40 * 3 / 5, "40 deposits of 3 chips, withdrawn 5 at a time");
    assert_eq!((server.balance(&player(1)).await, server.total_chips().await), (0, 0));
    server.stop().await;
}
