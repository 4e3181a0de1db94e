//! Each changing call has one effect, however often and however late it is repeated. A repeat is answered with the
//! present state.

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

/// How many copies of each call are sent at once.
const COPIES: usize = 8;

/// What a call names. Its request id counts there, and its answer shows the present state of it.
#[derive(Clone)]
pub enum Named {
    Table,
    /// A seat, and the wallet of its player.
    Seat(i32),
    /// A hand, as this player sees it.
    Hand(String),
    Wallet(i32),
    /// The wallet of the house. The request ids count at the table.
    House,
    /// Something that never changes. The request ids count at the table.
    Lasting,
}

/// A call that was done.
pub struct Done {
    pub call: Call,
    pub answer: String,
    id: String,
    named: Named,
    /// The answer without what it tells of the present state.
    rest: String,
}

/// All calls that were done.
#[derive(Default)]
pub struct Calls {
    pub all: Vec<Done>,
    /// If set, this store loses the first answer to each call. Otherwise several copies of each call are sent at once.
    pub lost_to: Option<Arc<Faulty>>,
}

/// The hand that an answer is about.
fn hand_id(answer: &str) -> &str {
    let (_, rest) = answer.split_once("hand_id: \"").expect("a hand");
    rest.split('"').next().unwrap_or_default()
}

impl Named {
    /// Takes the present state, as reads tell it, out of an answer. What is left is what the call itself did.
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

    /// Another request whose ids count at the same place.
    fn other(&self, answer: &str) -> Call {
        match self {
            Named::Hand(_) => change!(dealer.void_hand(void(hand_id(answer), "another reason"))),
            Named::Wallet(number) => change!(wallets.withdraw(withdraw(*number, 7))),
            _ => change!(tables.sit_out(sit_out(8))),
        }
    }
}

/// Sends the call more than once: one effect, and the answer is the present state.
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
    /// Repeats the call, and checks that the answer is the present state, and what the call did.
    async fn is_answered_as_now(&self, s: &Scene) {
        let name = self.call.name;
        let answer = self.call.send(s, &self.id).await.expect(name);
        assert_eq!(self.named.rest(s, name, &answer).await, self.rest, "{name}");
    }
}

/// The answers to copies that are sent at once.
async fn copies(s: &Scene, call: &Call, id: &str) -> Vec<String> {
    let copies: Vec<_> = (0..COPIES).map(|_| tokio::spawn((call.send)(s.client.clone(), id.to_owned()))).collect();
    let mut answers = Vec::new();
    for copy in copies {
        answers.push(copy.await.expect("an answer").unwrap_or_else(|status| panic!("{}: {status}", call.name)));
    }
    answers
}

/// All changing calls of the contract.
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
    // This takes everything in the wallet, so a second effect could not be paid. The repeat must succeed anyway.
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
    // The table has changed since and is even closed. Each repeat is answered with what is so now.
    for done in &done.all {
        done.is_answered_as_now(&s).await;
        // The id cannot be used for another request.
        let other = done.named.other(&done.answer);
        refusal!("REQUEST_ID_REUSED", "request_id").check(other.name, other.send(&s, &done.id).await);
    }
    assert_eq!(s.state().await, before);
    s.stop().await;
}

/// A repeat is answered even if the wallet could not pay a second time. Other content under the same id still gets the
/// error for a reused id.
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
    // The same holds for a seat that was taken and left, with a wallet that is now empty.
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

/// `as_player` is not part of the request's content. The expected sequence number is: with another one, the player acts
/// again.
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

/// Settling under new ids pays nothing again, at once or one after the other; so does voiding.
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

/// One wallet, many callers: each withdrawal that it can pay is paid, and no other.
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
