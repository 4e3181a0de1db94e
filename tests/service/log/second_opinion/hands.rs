//! Plays each kind of hand on a real dealer, and collects the evidence files.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::engine::Action::{self, Bet, BringIn, Call, Check, Complete, Fold, Muck, Raise};
use razz_dealer::internal::engine::{Card, Deck};
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::world::World;
use razz_dealer::pb::{self, Coded, RulesPreset};
use serde_json::Value;
use support::command::run;
use support::requests::{act, create, deal, player, set_card_key, settings, take_seat, void};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::TestServer;
use uuid::Uuid;

use super::{CARD_KEY, from_hex, signer};

/// Genuine evidence files, by name.
pub type GenuineFiles = BTreeMap<&'static str, Value>;

/// A playing style. Each player takes the first legal action in the list.
const CALLS: &[Action] = &[Check, Call, BringIn, Muck];
const FOLDS: &[Action] = &[Fold, BringIn];
const RAISES: &[Action] = &[Raise, Bet, Complete, Call, BringIn, Check, Muck];

/// A deck for three seats. Seats 1 and 2 tie, seat 2 has the higher suit, and seat 3 loses.
const TIE_DECK: &str = "Ac As 6d  2c 2s 7d  3c 3s 8d  4c 4s 9d  5c 5s Td  Kc Ks Jd  Qc Qs Qd";

/// A table with one hand, on a dedicated dealer.
struct Table {
    server: TestServer,
    hand: pb::Hand,
}

impl Table {
    /// Creates a table and deals a hand. `number` determines the table's ID and seeds its random numbers. `top` lists
    /// the first cards of a scripted deck. If it is empty, the deck is shuffled from a seed.
    async fn deal(number: u64, settings: pb::TableSettings, stacks: &[i64], top: &str, card_key: &[u8]) -> Table {
        let mut order: Vec<Card> = top.split_whitespace().map(|card| card.parse().expect("a card")).collect();
        order.extend(Card::all().filter(|card| !top.contains(&card.to_string())));
        let order = order.try_into().expect("52 cards");
        let script = Decks::Scripted(Arc::new(move |_, _| Deck::new(order)));
        let decks = if top.is_empty() { Decks::OsEntropy } else { script };

        let store = TestDb::sqlite().store().await;
        let world = World::scripted(1_750_000_000_000_000, 1000, number);
        let dealer = Dealer::new(Arc::clone(&store), world, sealing_key(1), decks).with_log_keys(vec![signer(1)]);
        dealer.log().sign_first_checkpoint().await.expect("the log starts");
        let mut server = TestServer::serve(store, Arc::new(dealer), Incoming::from).await;

        let id = Uuid::from_u128(number.into()).to_string();
        let settings = pb::TableSettings { min_buy_in: 1, seat_count: 8, ..settings };
        server.client.tables.create_table(create(&id, settings)).await.expect("a table");
        for (seat, &stack) in (1..).zip(stacks) {
            server.deposit(seat, stack).await;
            let request = pb::TakeSeatRequest { table_id: id.clone(), ..take_seat(seat, stack) };
            server.client.tables.take_seat(request).await.expect("a seat");
        }
        if !card_key.is_empty() {
            let request = pb::SetCardKeyRequest { table_id: id.clone(), ..set_card_key(1, card_key) };
            server.client.fairness.set_card_key(request).await.expect("a card key");
        }

        let dealt = server.client.dealer.deal(pb::DealRequest { table_id: id, ..deal(1) }).await.expect("a deal");
        Table { hand: dealt.into_inner().hand.expect("a hand"), server }
    }

    async fn play_out(mut self, style: &[Action]) -> Table {
        while let Some(turn) = &self.hand.turn {
            let is_legal = |action: &&Action| turn.legal_actions.iter().any(|legal| legal.action == action.code());
            let action = *style.iter().find(is_legal).expect("a legal action");
            self.hand = self.server.act(act(&self.hand, turn.seat, action)).await;
        }
        self
    }

    /// Returns the evidence for the player in `seat`, or the public evidence if `seat` is 0.
    async fn evidence(&mut self, seat: i32) -> Value {
        self.server.dealer.log().catch_up().await.expect("the log is signed");
        let as_player = if seat == 0 { String::new() } else { player(seat) };
        let request = pb::GetEvidenceRequest { hand_id: self.hand.hand_id.clone(), as_player, open_deck: None };
        let response = self.server.client.log.get_evidence(request).await.expect("evidence");
        serde_json::from_str(&response.into_inner().evidence).expect("JSON")
    }

    /// Returns the evidence with the opened deck, as an auditor would get it.
    fn evidence_with_deck(&self) -> Value {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("hand.json").display().to_string();
        let address = self.server.address().to_string();
        let options = ["--out", &path, "--connect", &address, "--open", "--reason", "a test"];
        let ended = run(&[&["evidence", &self.hand.hand_id], &options[..]].concat());
        assert_eq!(ended.code, Some(0), "{}", ended.err);
        serde_json::from_slice(&fs::read(path).expect("a file")).expect("JSON")
    }
}

pub async fn play() -> GenuineFiles {
    let mut real = GenuineFiles::new();
    let usual = || settings(RulesPreset::Pokerstars);
    let caps =
        (2..=8).map(|player_count| pb::RakeCap { player_count, max_rake: 7 + i64::from(player_count) }).collect();
    let rake = Some(pb::Rake { amount: 1, step: 5, caps, none_on_third_street: true, none: false });

    let mut table = Table::deal(1, settings(RulesPreset::Wsop), &[200; 3], TIE_DECK, &[]).await.play_out(CALLS).await;
    real.insert("showdown", table.evidence(3).await);
    real.insert("showdown for everybody", table.evidence(0).await);
    real.insert("showdown with deck", table.evidence_with_deck());

    let raked = pb::TableSettings { rake, ..usual() };
    let mut table = Table::deal(2, raked.clone(), &[200; 4], "", &[]).await.play_out(FOLDS).await;
    real.insert("fold", table.evidence(1).await);
    real.insert("fold for seat 2", table.evidence(2).await);
    real.insert("fold with deck", table.evidence_with_deck());

    let mut table = Table::deal(3, raked, &[7, 30, 61, 200], "", &[]).await.play_out(RAISES).await;
    real.insert("side pots", table.evidence(2).await);

    let mut rules = usual().rules.expect("rules");
    rules.open_all_in_hands = Some(true);
    let open = pb::TableSettings { rules: Some(rules), open_decks: true, ..usual() };
    let mut table = Table::deal(4, open, &[9, 200], "", &[]).await.play_out(RAISES).await;
    real.insert("open all-in and deck", table.evidence(1).await);

    let mut table = Table::deal(5, usual(), &[3; 8], "", &[]).await.play_out(CALLS).await;
    real.insert("common card", table.evidence(8).await);

    let mut table = Table::deal(6, usual(), &[200; 2], "", &from_hex(CARD_KEY)).await;
    table.server.client.dealer.void_hand(void(&table.hand.hand_id, "a test")).await.expect("voided");
    real.insert("void", table.evidence(2).await);
    real.insert("void with sealed cards", table.evidence(1).await);

    // Without antes, the players can fold before there is a pot.
    let stakes = Some(pb::Stakes { small_bet: 10, ante: Some(0), bring_in: 2 });
    let rules = Some(pb::HouseRules { bring_in_may_fold: Some(true), ..usual().rules.expect("rules") });
    let mut table = Table::deal(7, pb::TableSettings { stakes, rules, ..usual() }, &[200; 2], "", &[]).await;
    table = table.play_out(FOLDS).await;
    real.insert("no pot", table.evidence(1).await);
    real
}
