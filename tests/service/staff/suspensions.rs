//! Tests what a suspended player can and cannot do. Each script follows one player.

use prost_types::Timestamp;
use razz_dealer::internal::engine::Chips;
use razz_dealer::pb;
use support::older_tables::close_with_players;
use support::requests::{
    self, ONE_HOUR, STAKES, add_chips, create, deal, deposit, fresh_id, get_table, leave_seat, player, settings,
    sit_in, sit_out, take_seat, withdraw,
};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{error_reason, reinstate, suspend};

support::on_both_stores!(suspension_restricts_player_at_cash_and_tournament_tables: slow);

/// Each step is either a call or `=STATE`, which asserts the state of the seat. After a call, `:ID` specifies a case,
/// `#ID` sets the request ID, and `!` expects `PLAYER_SUSPENDED`. `cash` and `cup` switch to a new cash or tournament
/// table with two other players. All tables use the same currency.
const SCRIPTS: &[&str] = &[
    "cash sit suspend =gone sit! deposit withdraw reinstate sit =in",
    "cash sit out suspend =gone",
    "cash freeze:card withdraw! deposit suspend:card withdraw freeze:card withdraw! reinstate:card withdraw",
    "cash freeze deposit suspend withdraw!",
    // A closed table keeps its stacks, so it is treated like an open one.
    "cash sit close =in freeze =gone withdraw!",
    "cash sit deal play close suspend =gone",
    "cash sit close fill suspend =out",
    "cup sit close suspend =out leave cup sit =out",
    // The player finishes the current hand, and is not dealt into the next.
    "cash sit deal freeze =plays-on add! in! play deal =not-dealt",
    "cash sit deal remove suspend =folds in! play deal =not-dealt",
    // Retries of committed requests succeed and change nothing.
    "cash sit#a add#b in#c withdraw#d freeze sit#a add#b in#c withdraw#d =gone",
    "cash sit add#b in#c deal freeze add#b in#c =plays-on",
    // A late retry does not undo a newer suspension or reinstatement.
    "cash suspend#a reinstate#b sit suspend#a =in suspend reinstate#b sit!",
    "cash reinstate#a suspend reinstate#a sit!",
    // Ending or changing one case leaves the others in force.
    "cash sit suspend:self =gone freeze:card withdraw! reinstate:card withdraw sit! reinstate:self sit =in",
    "cash freeze:card suspend withdraw! reinstate withdraw! sit! suspend:card withdraw sit!",
    "cash freeze suspend:self withdraw! reinstate:self withdraw! reinstate sit",
    "cash suspend:card#a reinstate:card#b sit suspend:card#a =in freeze:card reinstate:card#b sit! withdraw!",
    "cup sit suspend:self suspend:card reinstate:card in! leave cup sit =out",
    // The player is sat out instead of removed if their wallet is too full to hold the stack.
    "cash sit fill suspend =out in!",
    "cup sit suspend =out in! add! deal =dealt reinstate =out in =in",
    "cup suspend sit!",
    // A suspended player can still be moved between tournament tables.
    "cup sit freeze leave cup sit#a =out sit#a =out leave deposit sit =out",
    "cup sit leave suspend cup sit =out",
    // These buy-ins are rejected, because they are not tournament moves.
    "cup sit suspend cup sit!",
    "cup sit suspend leave sit-more! cash sit!",
    "cup sit leave withdraw deposit suspend cup sit!",
    "cash sit suspend cup sit!",
];

struct ScriptRunner<'a> {
    server: &'a mut TestServer,
    number: i32,
    table_id: String,
}

impl ScriptRunner<'_> {
    async fn table(&mut self) -> pb::Table {
        let response = self.server.client.tables.get_table(get_table(&self.table_id)).await;
        response.expect("a table").into_inner().table.expect("a table")
    }

    async fn new_table(&mut self, is_tournament: bool, serial: usize) {
        self.table_id = format!("0198c0de-0000-7000-8000-{:06}{serial:06}", self.number);
        let mut wanted =
            pb::TableSettings { currency: "eur".to_owned(), time_to_act: ONE_HOUR, ..settings(pb::RulesPreset::Club) };
        if is_tournament {
            let start_time = Some(Timestamp { seconds: 1_000_000_000, nanos: 0 });
            let levels = vec![pb::Level { stakes: STAKES, duration: None }];
            (wanted.stakes, wanted.tournament) =
                (None, Some(pb::Tournament { start_time, levels, ..Default::default() }));
        }

        self.server.client.tables.create_table(create(&self.table_id, wanted)).await.expect("a table");
        for (other, call) in [(1, "deposit"), (1, "sit"), (2, "deposit"), (2, "sit")] {
            assert_eq!(self.call(other, call, fresh_id()).await, "");
        }
    }

    async fn call(&mut self, who: i32, call: &str, request_id: String) -> String {
        let table_id = self.table_id.clone();
        let currency = "eur".to_owned();
        macro_rules! send {
            ($service:ident.$rpc:ident($request:expr) $(, $field:ident = $value:expr)*) => {{
                let mut request = $request;
                request.request_id = request_id;
                $(request.$field = $value;)*
                error_reason(self.server.client.$service.$rpc(request).await)
            }};
        }

        let (call, case_id) = call.split_once(':').unwrap_or((call, ""));
        match call {
            "suspend" | "freeze" => send!(
                staff.suspend_player(suspend(who)),
                block_withdrawals = call == "freeze",
                case_id = case_id.into()
            ),
            "reinstate" => send!(staff.reinstate_player(reinstate(who)), case_id = case_id.into()),
            "deposit" => send!(wallets.deposit(deposit(who, 5000)), currency = currency),
            // The wallet has 4,000 chips after one "deposit" and one "sit".
            "fill" => send!(wallets.deposit(deposit(who, Chips::MAX.units() - 4000)), currency = currency),
            "withdraw" => send!(wallets.withdraw(withdraw(who, 10)), currency = currency),
            "sit" => send!(tables.take_seat(take_seat(who, 1000)), table_id = table_id, seat = 0),
            "sit-more" => send!(tables.take_seat(take_seat(who, 1001)), table_id = table_id, seat = 0),
            "add" => send!(tables.add_chips(add_chips(who, 10)), table_id = table_id),
            "in" => send!(tables.sit_in(sit_in(who)), table_id = table_id),
            "out" => send!(tables.sit_out(sit_out(who)), table_id = table_id),
            "leave" => send!(tables.leave_seat(leave_seat(who)), table_id = table_id),
            "remove" => send!(tables.leave_seat(leave_seat(who)), table_id = table_id, after_hand = true),
            "close" => {
                close_with_players(&self.server.dealer, &table_id).await;
                String::new()
            }
            "deal" => send!(dealer.deal(deal(self.table().await.next_hand_number)), table_id = table_id),
            other => panic!("no step is called {other}"),
        }
    }

    async fn states(&mut self) -> [&'static str; 2] {
        let table = self.table().await;
        let id = player(self.number);
        let seat = match table.players.iter().find(|seated| seated.player_id == id) {
            None => "=gone",
            Some(seated) if seated.plays_on => "=plays-on",
            Some(seated) if seated.leaving => "=folds",
            Some(seated) if seated.sitting_out => "=out",
            Some(_) => "=in",
        };
        let is_dealt = table.hand.is_some_and(|hand| hand.players.iter().any(|dealt| dealt.player_id == id));
        [seat, if is_dealt { "=dealt" } else { "=not-dealt" }]
    }
}

async fn suspension_restricts_player_at_cash_and_tournament_tables(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;

    // Each script has its own player. Players 1 and 2 are the opponents.
    for (number, script) in (10..).zip(SCRIPTS) {
        let mut runner = ScriptRunner { server: &mut server, number, table_id: String::new() };
        assert_eq!(runner.call(number, "deposit", fresh_id()).await, "");

        for (index, step) in script.split(' ').enumerate() {
            match step {
                "cash" | "cup" => runner.new_table(step == "cup", index).await,
                "play" => {
                    let hand = runner.table().await.hand.expect("a hand");
                    runner.server.play_out(hand).await;
                }
                _ if step.starts_with('=') => {
                    assert!(runner.states().await.contains(&step), "step {index} of {script}");
                }
                _ => {
                    let (step, expected) = step.strip_suffix('!').map_or((step, ""), |step| (step, "PLAYER_SUSPENDED"));
                    let (call, id) =
                        step.split_once('#').map_or((step, fresh_id()), |(call, id)| (call, id.to_owned()));
                    assert_eq!(Box::pin(runner.call(number, call, id)).await, expected, "step {index} of {script}");
                }
            }
        }
    }

    assert_eq!(server.total_chips().await, 0, "it reconciles, and no chip is in the default currency");
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn suspension_reaches_more_tables_than_fit_on_one_page() {
    let mut server = TestServer::start().await;
    let ids: Vec<String> = (0..101).map(|number| format!("0198c0de-0000-7000-8001-{number:012}")).collect();
    server.deposit(1, 100_000).await;
    for id in &ids {
        server
            .client
            .tables
            .create_table(requests::create(id, requests::settings(pb::RulesPreset::Club)))
            .await
            .expect("a table");
        let seat = pb::TakeSeatRequest { table_id: id.clone(), ..requests::take_seat(1, 200) };
        server.client.tables.take_seat(seat).await.expect("a seat");
    }

    server.client.staff.suspend_player(suspend(1)).await.expect("suspended");

    for id in &ids {
        let table = server.client.tables.get_table(requests::get_table(id)).await.expect("a table").into_inner().table;
        assert!(table.expect("a table").players.iter().all(|player| player.sitting_out), "{id}");
    }
    server.stop().await;
}
