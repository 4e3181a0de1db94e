//! Spreading one table's calls across three dealers gives the same results as using a single dealer. Once one dealer
//! has acknowledged a change, every dealer shows it.

use std::collections::BTreeMap;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::{Bots, Dice};
use razz_dealer::internal::ledger::HOUSE;
use razz_dealer::pb;
use support::fleet::{Fleet, clients, shut_down};
use support::records::{ComparableRecord, comparable_response, read_table_and_hands, read_wallet};
use support::six_max::{PLAYERS, Reply, Request, SixMaxTable, decode_view, player_id};
use support::test_dealer::HOUR_MS;

const HANDS: i32 = 4;

/// Everything that callers and auditors can observe during one run.
#[derive(PartialEq, Debug, Default)]
struct Observations {
    responses: Vec<Reply>,
    balances: BTreeMap<String, i64>,
    transfers: Vec<pb::Transfer>,
    records: Vec<ComparableRecord>,
}

/// A client for each dealer, from which one is picked for each call.
struct Callers {
    clients: Vec<Client>,
    dice: Dice,
    last: usize,
}

impl Callers {
    /// Returns the client of a random dealer.
    fn any(&mut self) -> &mut Client {
        self.last = usize::try_from(self.dice.below(self.clients.len() as u64)).expect("a small number");
        &mut self.clients[self.last]
    }

    /// Returns the client of a dealer that did not get the last request, unless there is only one dealer.
    fn other(&mut self) -> &mut Client {
        let next = (self.last + 1) % self.clients.len();
        &mut self.clients[next]
    }

    async fn send(&mut self, observed: &mut Observations, table: &SixMaxTable, request: Request) -> Reply {
        let done = request.send(self.any()).await.unwrap_or_else(|status| panic!("{request:?}: {status:?}"));
        if !matches!(request, Request::Deposit(_)) {
            let shown = table.get_table(self.other(), "").await.expect("a table");
            let last = if done.hand.is_some() { shown.hand.as_ref().expect("a hand").seq } else { shown.seq };
            assert_eq!(last, done.seq, "another dealer is behind after {request:?}");
            observed.responses.push(comparable_response(&Reply::with_table(Some(shown), None)));
        }
        observed.responses.push(comparable_response(&done));
        done
    }

    /// Reads the public view and each player's view of the hand, through a dealer that did not get the last request.
    async fn read_views(&mut self, observed: &mut Observations, table: &SixMaxTable, seq: i32) {
        for seat in 0..=PLAYERS {
            let as_player = if seat > 0 { table.player(seat) } else { String::new() };
            let view = table.get_hand(self.other(), &as_player).await.expect("a hand");
            assert_eq!(view.seq, seq, "another dealer is behind");
            observed.responses.push(comparable_response(&Reply::with_hand(Some(view))));
        }
    }
}

async fn play_hands(fleet: &Fleet, dealers: usize, seed: u64) -> Observations {
    let members = fleet.start_members(dealers, seed).await;
    let mut callers = Callers { clients: clients(&members), dice: Dice::new(seed, 3), last: 0 };
    let mut table = SixMaxTable::new(7, 150, HOUR_MS);
    let mut bots = Bots::new(seed);
    let mut observed = Observations::default();
    for request in table.setup_requests() {
        callers.send(&mut observed, &table, request).await;
    }

    for hand in 1..=HANDS {
        let deal = table.deal(hand);
        let mut done = callers.send(&mut observed, &table, deal).await;
        loop {
            callers.read_views(&mut observed, &table, done.seq).await;
            let open = done.hand.as_ref().expect("a hand");
            let Some(turn) = &open.turn else {
                assert_eq!((open.hand_number, open.status()), (hand, pb::HandStatus::PlayedOut));
                break;
            };

            // The bot decides from the player's private view, which is read from another dealer.
            let player = turn.player_id.clone();
            let own = table.get_hand(callers.other(), &player).await.expect("a hand");
            let (_, action) = bots.choose(&decode_view(&own)).expect("it is this player's turn");
            let act = table.act(open, action, &player);
            done = callers.send(&mut observed, &table, act).await;
            done.hand = Some(table.get_hand(callers.other(), "").await.expect("a hand"));
        }

        let settle = table.settle(done.hand.as_ref().expect("a hand"));
        let done = callers.send(&mut observed, &table, settle).await;
        callers.read_views(&mut observed, &table, done.seq).await;
        // Two of the players add chips between hands.
        for seat in [1, 4] {
            let add = table.add_chips(seat, 10);
            callers.send(&mut observed, &table, add).await;
        }
    }

    let store = &*members[0].store;
    observed.records = read_table_and_hands(store, table.table_id()).await;
    collect_rake_and_transfers(&mut callers, &table, &mut observed).await;
    for player in (1..=PLAYERS).map(|seat| table.player(seat)).chain([HOUSE.to_owned()]) {
        observed.records.extend(read_wallet(store, &player_id(&player)).await);
        let get = pb::GetWalletRequest { player_id: player.clone(), ..Default::default() };
        let wallet = callers.any().wallets.get_wallet(get).await.expect("an answer").into_inner().wallet;
        observed.balances.insert(player, wallet.expect("a wallet").balance);
    }

    shut_down(members).await;
    fleet.reconcile().await;
    observed
}

/// Collects the rake, and reads all transfers of the table.
async fn collect_rake_and_transfers(callers: &mut Callers, table: &SixMaxTable, observed: &mut Observations) {
    let table_id = table.id.clone();
    let request_id = "rake".to_owned();
    let collect = pb::CollectRakeRequest { table_id: table_id.clone(), request_id };
    callers.any().wallets.collect_rake(collect).await.expect("collected");
    let list = pb::ListTransfersRequest { table_id, page_size: 1000, ..pb::ListTransfersRequest::default() };
    let page = callers.other().wallets.list_transfers(list).await.expect("transfers").into_inner();
    observed.transfers = page.transfers.into_iter().map(|transfer| pb::Transfer { time: None, ..transfer }).collect();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn three_dealers_give_the_same_results_as_one() {
    for seed in (21..).take(support::sample::size("RAZZ_BALANCED_SEEDS", 1, 1)) {
        let alone = Fleet::create().await;
        let together = Fleet::create().await;

        let one = play_hands(&alone, 1, seed).await;
        let three = play_hands(&together, 3, seed).await;

        assert_eq!(one.responses.len(), three.responses.len());
        for (one, three) in one.responses.iter().zip(&three.responses) {
            assert_eq!(one, three);
        }
        assert_eq!(one.records, three.records);
        assert_eq!(one, three);
        assert!(one.balances.values().all(|balance| *balance > 0), "the house has its rake too: {:?}", one.balances);
    }
}
