//! Tests promise 2 of docs/guarantees.md against `kill -9`: each acknowledged request is stored exactly once, and an
//! interrupted hand ends as it would have without the crash.

mod boundary;
mod every_act;
mod life;
mod load;
mod processes;
mod release;
mod restart;
mod side_pots;
mod upgrade;

use std::path::Path;
use std::sync::Arc;

use razz_dealer::client::Client;
use razz_dealer::dealer::Decks;
use razz_dealer::engine::{Action, Deck, Street, View};
use razz_dealer::lab::embedded::Embedded;
use razz_dealer::lab::players::Bots;
use razz_dealer::ledger::TableId;
use razz_dealer::store::Store;
use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::world::World;
use razz_dealer::{audit, keyfile, pb};
use support::command::Serve;
use support::house::AN_HOUR;
use support::records::{Said, comparable, comparable_hand, of_table_and_hands};
use support::sixes::{Done, PLAYERS, Request, Sixes, present, read, sent, undated};

/// The requests sent so far, each with its response.
type Journal = Vec<(Request, Done)>;

async fn send(client: &mut Client, journal: &mut Journal, request: Request) -> Done {
    let done = sent(client, &request).await;
    journal.push((request, done.clone()));
    done
}

/// Returns the public view of the hand, followed by each player's view.
async fn all_views(client: &mut Client, table: &Sixes) -> Vec<pb::Hand> {
    let mut views = vec![table.hand(client, "").await.expect("the public view")];
    for seat in 1..=PLAYERS {
        let own = table.hand(client, &table.player(seat)).await.expect("a player's view");
        let dealt = own.players.iter().find(|player| player.seat == i32::from(seat)).expect("dealt in");
        assert!(dealt.cards[..2].iter().all(|card| card != "??"), "a player sees the own down cards");
        views.push(own);
    }
    views
}

/// Lets a bot choose the next action from the view of the player to act.
async fn choose(client: &mut Client, table: &Sixes, bots: &mut Bots, turn: &pb::Turn) -> (View, Action) {
    let own = read(&table.hand(client, &turn.player_id).await.expect("a player's view"));
    let (_, action) = bots.choose(&own).expect("it is this player's turn");
    (own, action)
}

/// Replaces a fold with a check, call or bring-in, so that the hand is sure to reach a later street.
fn stay(view: &View, action: Action) -> Action {
    let stays = [Action::Check, Action::Call, Action::BringIn];
    let instead = stays.into_iter().find(|&stays| view.legal.offer(stays).is_some());
    if action == Action::Fold { instead.unwrap_or(action) } else { action }
}

async fn play_one(
    client: &mut Client,
    table: &mut Sixes,
    bots: &mut Bots,
    journal: &mut Journal,
    may_fold: bool,
) -> bool {
    let hand = table.hand(client, "").await.expect("the public view");
    let Some(turn) = &hand.turn else { return false };
    let (own, action) = choose(client, table, bots, turn).await;
    let action = if may_fold { action } else { stay(&own, action) };
    let act = table.act(&hand, action, &turn.player_id);
    send(client, journal, act).await;
    true
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hand_goes_on_after_kill_9_to_the_same_end() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("hand.db");
    let (mut table, mut bots, mut journal) = (Sixes::new(1, 300, AN_HOUR), Bots::new(9), Vec::new());

    let serve = Serve::start(&path);
    let mut client = serve.client().await;
    for request in table.set_up() {
        send(&mut client, &mut journal, request).await;
    }
    let deal = table.deal(1);
    send(&mut client, &mut journal, deal).await;
    while read(&table.hand(&mut client, "").await.expect("a hand")).street < Street::Fifth {
        assert!(play_one(&mut client, &mut table, &mut bots, &mut journal, false).await, "the hand ended early");
    }
    play_one(&mut client, &mut table, &mut bots, &mut journal, false).await;
    let before = all_views(&mut client, &table).await;
    serve.kill();

    let serve = Serve::start(&path);
    let mut client = serve.client().await;
    assert_eq!(all_views(&mut client, &table).await, before, "the hand stands as it stood");
    // Retry in reverse order, because a real caller would retry the last action first.
    for (request, first) in journal.iter().rev() {
        let now = present(&mut client, request, first).await;
        assert_eq!(
            undated(sent(&mut client, request).await),
            now,
            "{request:?}: a repeat is answered with the present state"
        );
    }
    // The views include the last record's sequence number, so this shows that the retries stored nothing.
    assert_eq!(all_views(&mut client, &table).await, before);

    while play_one(&mut client, &mut table, &mut bots, &mut journal, true).await {}
    let over = table.hand(&mut client, "").await.expect("a hand");
    let settle = table.settle(&over);
    send(&mut client, &mut journal, settle).await;
    let ended = all_views(&mut client, &table).await;
    assert_eq!(serve.terminate(), Some(0));

    let (deck, killed) = what_was_played(&path, table.table()).await;
    let (undisturbed_views, undisturbed) = undisturbed(deck, &table, &journal).await;
    assert_eq!(ended.iter().map(comparable_hand).collect::<Vec<_>>(), undisturbed_views);
    assert_eq!(killed, undisturbed);
}

/// Returns the deck that was dealt, decrypted with the dealer's key, and the table's records.
async fn what_was_played(path: &Path, table: TableId) -> (Deck, Vec<Said>) {
    let store = SqliteStore::open(path).await.expect("let go of");
    assert_eq!(audit::reconcile(&store, None, &mut |_| {}).await.expect("reconciled").findings, []);
    let mut key = path.to_owned().into_os_string();
    key.push(".key");
    let key = keyfile::load_or_create(Path::new(&key), &World::without_entropy()).expect("the key");
    let hand = store.hand_id(table, 1).await.expect("read").expect("the hand");
    let row = store.deck(hand).await.expect("read").expect("the sealed deck");
    let secret = key.open(hand.0, 1, &row.sealed).expect("the deck");
    let records = of_table_and_hands(&store, table).await;
    store.close().await;
    (secret.dealt().deck, records)
}

/// Replays the journal with the same deck on a service that is not killed. Returns the final views and the records.
async fn undisturbed(deck: Deck, table: &Sixes, journal: &Journal) -> (Vec<pb::Hand>, Vec<Said>) {
    let decks = Decks::Scripted(Arc::new(move |_, _| Some(deck.clone())));
    let service = Embedded::start(World::system(), decks).await.expect("a service");
    let mut client = Client::connect(service.addr()).await.expect("it listens");
    let mut hand_id = String::new();
    for (request, done) in journal {
        let answer = sent(&mut client, &in_hand(request, &hand_id)).await;
        assert_eq!(comparable(&answer), comparable(done), "{request:?}");
        hand_id = answer.hand.map_or(hand_id, |hand| hand.hand_id);
    }
    let views = all_views(&mut client, table).await;
    let records = of_table_and_hands(service.store(), table.table()).await;
    service.shut_down().await.expect("a clean end");
    (views.iter().map(comparable_hand).collect(), records)
}

/// Returns a copy of `request` with its hand ID replaced.
fn in_hand(request: &Request, hand_id: &str) -> Request {
    let hand_id = hand_id.to_owned();
    match request.clone() {
        Request::Act(act) => Request::Act(pb::ActRequest { hand_id, ..act }),
        Request::Settle(settle) => Request::Settle(pb::SettleRequest { hand_id, ..settle }),
        other => other,
    }
}
