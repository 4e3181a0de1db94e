//! Tests that each command takes effect once, no matter how often or how late it is retried, and that a retry returns
//! the current state.

use std::collections::BTreeSet;
use std::sync::Arc;

use razz_dealer::fairness::CardSecret;
use razz_dealer::pb;
use support::faults::Faulty;
use support::requests::{
    AN_HOUR, TABLE, add_chips, close_table, collect_rake, create, deal, deposit, fresh, get_hand, get_table,
    leave_seat, open_deck, player, set_card_key, settings, settle, sit_in, sit_out, take_seat, update, void, withdraw,
};
use support::scene::{Scene, down_cards};

use super::calls::{Call, change, read, refusal};
use super::money::raked;

/// The number of copies of each call that are sent concurrently.
const COPIES: usize = 8;

/// The resource that a call acts on. It determines the scope of the request ID, and the response shows its current
/// state.
#[derive(Clone)]
pub enum Named {
    Table,
    /// A seat and its player's wallet.
    Seat(i32),
    /// A hand, as seen by the given player.
    Hand(String),
    Wallet(i32),
    /// The house's wallet. The request ID is scoped to the table.
    House,
    /// The response contains no state that can change. The request ID is scoped to the table.
    Lasting,
}

/// A completed call and its response.
pub struct Done {
    pub call: Call,
    pub answer: String,
    id: String,
    named: Named,
    /// The response with the current state removed.
    rest: String,
}

/// The calls that a test has completed so far.
#[derive(Default)]
pub struct Calls {
    pub all: Vec<Done>,
    /// If set, this store drops the first response to each call. Otherwise, several copies of each call are sent
    /// concurrently.
    pub lost_to: Option<Arc<Faulty>>,
}

/// Extracts the hand ID from a response.
fn hand_id(answer: &str) -> &str {
    let (_, rest) = answer.split_once("hand_id: \"").expect("a hand");
    rest.split('"').next().unwrap_or_default()
}

impl Named {
    /// Reads the current state and removes it from a response, leaving only the result of the call itself.
    async fn rest(&self, s: &Scene, name: &str, answer: &str) -> String {
        let wallet = |player_id| read!(wallets.get_wallet(pb::GetWalletRequest { player_id, ..Default::default() }));
        let table = || read!(tables.get_table(get_table(TABLE)));
        let reads = match self {
            Named::Table => vec![table()],
            Named::Seat(number) => vec![table(), wallet(player(*number))],
            Named::Hand(as_player) => vec![read!(dealer.get_hand(get_hand(hand_id(answer), as_player)))],
            Named::Wallet(number) => vec![wallet(player(*number))],
            Named::House => vec![wallet("house".to_owned())],
            Named::Lasting => Vec::new(),
        };
        let mut rest = answer.to_owned();
        for read in reads {
            let now = read.send(s, "").await.expect(read.name);
            let now = now.split_once(" { ").expect("a message").1.trim_end_matches(" }");
            assert!(rest.contains(now), "{name}: {now} is not in {rest}");
            rest = rest.replacen(now, "", 1);
        }
        rest
    }

    /// Returns a different call whose request ID has the same scope.
    fn other(&self, answer: &str) -> Call {
        match self {
            Named::Hand(_) => change!(dealer.void_hand(void(hand_id(answer), "another reason"))),
            Named::Wallet(number) => change!(wallets.withdraw(withdraw(*number, 7))),
            _ => change!(tables.sit_out(sit_out(8))),
        }
    }
}

/// Sends `call` several times with one request ID, and checks that it takes effect once and returns the current state.
async fn once(s: &mut Scene, done: &mut Calls, named: Named, call: Call) {
    let id = fresh();
    let answers = match &done.lost_to {
        Some(store) => {
            store.next();
            refusal!("OUTCOME_UNKNOWN").check(call.name, call.send(s, &id).await);
            assert!(!store.is_pending(), "{} was not committed", call.name);
            Vec::new()
        }
        None => copies(s, &call, &id).await,
    };
    let before = s.state().await;
    let answer = call.send(s, &id).await.expect(call.name);
    assert!(answers.iter().all(|other| *other == answer), "{}: {answer} {answers:#?}", call.name);
    assert_eq!(s.state().await, before, "{} had a second effect", call.name);
    let rest = named.rest(s, call.name, &answer).await;
    done.all.push(Done { call, answer, id, named, rest });
}

impl Done {
    /// Retries the call, and checks that the response has the current state and the call's original result.
    async fn is_answered_as_now(&self, s: &Scene) {
        let name = self.call.name;
        let answer = self.call.send(s, &self.id).await.expect(name);
        assert_eq!(self.named.rest(s, name, &answer).await, self.rest, "{name}");
    }
}

/// Sends `COPIES` copies of `call` concurrently, and returns their responses.
async fn copies(s: &Scene, call: &Call, id: &str) -> Vec<String> {
    let copies: Vec<_> = (0..COPIES).map(|_| tokio::spawn((call.send)(s.client.clone(), id.to_owned()))).collect();
    let mut answers = Vec::new();
    for copy in copies {
        answers.push(copy.await.expect("an answer").unwrap_or_else(|status| panic!("{}: {status}", call.name)));
    }
    answers
}

/// Sends the API's commands with retries, from creating a table to closing it.
pub async fn all_calls(s: &mut Scene, done: &mut Calls) {
    open(s, done).await;
    play(s, done).await;
    leave(s, done).await;
    let names: BTreeSet<&str> = done.all.iter().map(|done| done.call.name).collect();
    assert_eq!(names.len(), 17, "the changing calls of the contract: {names:?}");
}

async fn open(s: &mut Scene, done: &mut Calls) {
    let house = |rules| pb::TableSettings { settle_after: AN_HOUR, ..settings(rules) };
    once(s, done, Named::Table, change!(tables.create_table(create(TABLE, house(pb::RulesPreset::Club))))).await;
    for number in 1..=3 {
        once(s, done, Named::Wallet(number), change!(wallets.deposit(deposit(number, 300)))).await;
        once(s, done, Named::Seat(number), change!(tables.take_seat(take_seat(number, 200)))).await;
    }
    // This call empties the wallet, so it could not be executed twice. Its retry must still succeed.
    once(s, done, Named::Seat(1), change!(tables.add_chips(add_chips(1, 100)))).await;
    once(s, done, Named::Table, change!(tables.sit_out(sit_out(3)))).await;
    once(s, done, Named::Table, change!(tables.sit_in(sit_in(3)))).await;
    let change = update(house(pb::RulesPreset::Pokerstars), &["rules", "stakes"]);
    once(s, done, Named::Table, change!(tables.update_table(change))).await;
    let key = CardSecret::new([5; 32]).card_key();
    once(s, done, Named::Lasting, change!(fairness.set_card_key(set_card_key(3, key.bytes())))).await;
}

async fn play(s: &mut Scene, done: &mut Calls) {
    let everybody = || Named::Hand(String::new());
    once(s, done, everybody(), change!(dealer.deal(deal(1)))).await;
    let hand = s.latest().await;
    let first = s.choose(&hand).expect("an act");
    once(s, done, everybody(), change!(dealer.act(first))).await;
    once(s, done, everybody(), change!(dealer.void_hand(void(&hand.hand_id, "misdeal")))).await;
    raked(s).await;
    once(s, done, everybody(), change!(dealer.deal(deal(2)))).await;
    let mut hand = s.latest().await;
    while let Some(act) = s.choose(&hand) {
        let act = pb::ActRequest { as_player: player(2), ..act };
        once(s, done, Named::Hand(player(2)), change!(dealer.act(act))).await;
        hand = s.latest().await;
    }
    once(s, done, everybody(), change!(dealer.settle(settle(&hand.hand_id)))).await;
    once(s, done, Named::Lasting, change!(audits.open_deck(open_deck(&hand.hand_id)))).await;
}

async fn leave(s: &mut Scene, done: &mut Calls) {
    once(s, done, Named::House, change!(wallets.collect_rake(collect_rake()))).await;
    assert!(s.balance("house").await > 0, "the house has earned something");
    for number in 1..=3 {
        once(s, done, Named::Seat(number), change!(tables.leave_seat(leave_seat(number)))).await;
        let all = s.balance(&player(number)).await;
        if all > 0 {
            once(s, done, Named::Wallet(number), change!(wallets.withdraw(withdraw(number, all)))).await;
        }
    }
    once(s, done, Named::Table, change!(tables.close_table(close_table()))).await;
}

#[tokio::test]
async fn every_changing_call_is_done_once() {
    let mut s = Scene::start().await;
    let mut done = Calls::default();
    all_calls(&mut s, &mut done).await;
    let before = s.state().await;
    assert_eq!(before.balances[..8], [0; 8], "everybody has gone with all chips");
    // Each retry returns the current state, although the table has since changed and been closed.
    for done in &done.all {
        done.is_answered_as_now(&s).await;
        // The request ID cannot be reused for a different request.
        let other = done.named.other(&done.answer);
        refusal!("REQUEST_ID_REUSED", "request_id").check(other.name, other.send(&s, &done.id).await);
    }
    assert_eq!(s.state().await, before);
    s.stop().await;
}

/// A retry succeeds even if the wallet could not pay a second time. A different request with the same ID still fails
/// with `REQUEST_ID_REUSED`.
#[tokio::test]
async fn a_repeat_does_not_ask_the_wallet() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, false).await;
    let added = change!(tables.add_chips(add_chips(1, 300)));
    let id = fresh();
    let answer = added.send(&s, &id).await.expect("added");
    let before = s.state().await;
    assert_eq!(added.send(&s, &id).await.expect("the same"), answer);
    let other = change!(tables.add_chips(add_chips(1, 301)));
    refusal!("REQUEST_ID_REUSED").check("add_chips", other.send(&s, &id).await);
    assert_eq!(s.state().await, before);
    // A retry of `TakeSeat` also succeeds after the player has left and emptied their wallet.
    s.deposit(4, 50).await;
    let sit = take_seat(4, 50);
    s.client.tables.take_seat(sit.clone()).await.expect("seated");
    s.client.tables.leave_seat(leave_seat(4)).await.expect("left");
    s.client.wallets.withdraw(withdraw(4, 50)).await.expect("withdrawn");
    let before = s.state().await;
    let again = s.client.tables.take_seat(sit).await.expect("done before").into_inner();
    assert_eq!((&again.table, again.seat), (&before.table, 4), "the seat is free");
    assert_eq!(again.wallet.expect("a wallet").balance, 0);
    assert_eq!(s.state().await, before);
    s.stop().await;
}

/// A retry may change `as_player`, which is not part of the request's content. It may not change `expected_seq`,
/// because that would be a new action.
#[tokio::test]
async fn a_repeat_may_be_for_another_player() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, false).await;
    let dealt = s.deal().await;
    let act = s.choose(&dealt).expect("an act");
    let first = s.act(act.clone()).await;
    let own = s.act(pb::ActRequest { as_player: player(1), ..act.clone() }).await;
    assert_eq!((own.seq, &own.turn, own.confidential), (first.seq, &first.turn, true));
    assert!(!down_cards(&own.players[0]).contains(&"??".to_owned()));
    assert!(!first.confidential);
    let later = s.client.dealer.act(pb::ActRequest { expected_seq: first.seq, ..act }).await;
    refusal!("REQUEST_ID_REUSED").check("act", later.map(|answer| format!("{answer:?}")));
    s.stop().await;
}

/// Settling or voiding a hand again with a new request ID pays nothing more, whether the calls are concurrent or
/// sequential.
#[tokio::test]
async fn an_end_is_made_once() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, false).await;
    let hand = s.deal().await;
    let id = s.play_out(hand).await.hand_id;
    let call = || tokio::spawn((change!(dealer.settle(settle(&id))).send)(s.client.clone(), fresh()));
    let calls: Vec<_> = (0..20).map(|_| call()).collect();
    let mut answers = Vec::new();
    for call in calls {
        answers.push(call.await.expect("an answer").expect("settled"));
    }
    assert!(answers.iter().all(|answer| *answer == answers[0]));
    let before = s.state().await;
    assert_eq!(s.settle(&id).await, s.latest().await);
    assert_eq!(s.state().await, before);
    let id = s.deal().await.hand_id;
    let first = change!(dealer.void_hand(void(&id, "misdeal"))).send(&s, &fresh()).await.expect("voided");
    let before = s.state().await;
    let again = change!(dealer.void_hand(void(&id, "another reason"))).send(&s, &fresh()).await;
    assert_eq!(again.expect("voided already"), first, "the first reason stays");
    assert_eq!(s.state().await, before);
    s.stop().await;
}

/// Concurrent withdrawals from one wallet succeed for exactly as long as the balance covers them.
#[tokio::test]
async fn many_callers_of_one_wallet() {
    let mut s = Scene::start().await;
    let sent: Vec<_> = (0..40)
        .map(|_| tokio::spawn((change!(wallets.deposit(deposit(1, 3))).send)(s.client.clone(), fresh())))
        .collect();
    for call in sent {
        call.await.expect("an answer").expect("deposited");
    }
    let sent: Vec<_> = (0..40)
        .map(|_| tokio::spawn((change!(wallets.withdraw(withdraw(1, 5))).send)(s.client.clone(), fresh())))
        .collect();
    let mut paid = 0;
    for call in sent {
        match call.await.expect("an answer") {
            Ok(_) => paid += 1,
            refused => drop(refusal!("BALANCE_TOO_LOW", "needs 5").check("withdraw", refused)),
        }
    }
    assert_eq!(paid, 24, "120 chips, 5 at a time");
    assert_eq!((s.balance(&player(1)).await, s.total_chips().await), (0, 0));
    s.stop().await;
}
