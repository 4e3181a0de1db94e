//! Uses a real dealer to build an honest history that has every kind of record. All hands in the history have ended.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks, RequestContext, TableRequest};
use razz_dealer::internal::engine::Action::{self, Bet, Call, Complete, Raise};
use razz_dealer::internal::engine::TableCommand::{
    AddChips, ChangeSettings, CloseAfterHand, CollectRake, LeaveAfterPlay, LeaveSeat, OpenDeck, SetCardKey,
    SetConnected, SetSittingOut, TakeSeatSittingOut,
};
use razz_dealer::internal::engine::{
    Currency, Level, Micros, PlayerName, Rake, Stakes, Street, TableSettings, Tournament, Viewer,
};
use razz_dealer::internal::fairness::{CardSecret, SealingKey};
use razz_dealer::internal::ledger::{Party, Purpose, TableId, Transfer, TransferKind};
use razz_dealer::internal::world::World;
use support::{wallet_key, wallet_of};

use crate::clock::cut::with_cuts;
use crate::clock::room::{NO_PLAYERS, ONE_DEALER, Room, TABLE, chips, player, settings};
use crate::clock::with_clock;
use crate::memory::MemoryStore;

/// The table with two hands that are voided while they wait for cuts.
pub const VOIDED: TableId = TableId([4; 16]);
/// The table with one hand in which both pledged cuts arrive.
pub const BOTH_CUT: TableId = TableId([5; 16]);
/// The table with one hand in which seat 2 does not cut.
pub const ONE_CUT: TableId = TableId([6; 16]);

pub async fn full_history() -> Arc<MemoryStore> {
    let mut cash = with_clock(10_000, 20_000);
    (cash.hand.settle_after_ms, cash.hand.open_decks) = (5_000, true);
    cash.hand.rules.rake = Rake::new(chips(1), chips(5), [Some(chips(3)); 7], true).ok();
    (cash.max_buy_in, cash.sit_out_limit_ms) = (Some(chips(2_000)), 600_000);
    let mut room = Room::new(cash.clone(), 1, 8).await;
    room.change(ChangeSettings(TableSettings { return_window_ms: 3_600_000, ..cash })).await;

    room.deal().await;
    while room.check_or_call().await.view.legal.seat.is_some() {}
    room.wait(5_000).await;

    change_seats(&mut room).await;
    miss_turns(&mut room).await;
    room.change(OpenDeck { hand: 1, auditor: "an auditor".into(), reason: "a complaint".into(), quiet: false }).await;
    void_a_hand(&mut room).await;
    leave_in_a_hand(&mut room).await;
    lose_all_chips(&mut room).await;
    cut_decks(&mut room).await;
    for purpose in [Purpose::Bonus, Purpose::Entry, Purpose::Prize, Purpose::Fee] {
        pay_internally(&mut room, purpose, 8, 3).await;
    }
    room.store
}

/// Funds the payer, and makes a payment between two wallets.
pub async fn pay_internally(room: &mut Room, purpose: Purpose, seat: u8, units: i64) {
    let (house, own) = (wallet_key("house"), wallet_of(&player(seat)));
    let (payer, _) = purpose.parties();
    let funded = if payer == Party::Player { &own } else { &house };
    let mut transfers = vec![(funded, TransferKind::Deposit)];
    if payer == Party::Pool {
        transfers.push((&house, TransferKind::Paid(Purpose::Guarantee)));
    }
    transfers.push((if purpose == Purpose::Guarantee { &house } else { &own }, TransferKind::requested_side(purpose)));

    for (wallet, kind) in transfers {
        let context = room.context();
        room.dealer(0).pay(&Transfer::for_wallet(wallet, chips(units), kind), None, &context).await.expect("paid");
    }
}

pub async fn history_with_only_cuts() -> Arc<MemoryStore> {
    let mut room = Room::new(settings(), ONE_DEALER, NO_PLAYERS).await;
    cut_decks(&mut room).await;
    room.store
}

/// Plays the hands with cuts at separate tables. The positions of a cut deck depend on the hash of all earlier records
/// at its table, so they would reveal any change there and hide a missing check. The main table therefore has no cuts.
async fn cut_decks(room: &mut Room) {
    for table in [VOIDED, BOTH_CUT, ONE_CUT] {
        room.open_table(table, with_cuts(), if table == VOIDED { 3 } else { 2 }).await;
        room.pledge(1, 1).await;
        room.pledge(2, 1).await;

        room.deal().await;
        room.wait(1_000).await;
        room.cut(0, 1, 1).await.expect("in time");
        if table == VOIDED {
            void(room, 1).await;
            room.pledge(3, 2).await;
            room.deal().await;
            void(room, 2).await;
            continue;
        }
        if table == BOTH_CUT {
            room.cut(0, 2, 1).await.expect("in time");
        }
        room.wait(4_000).await;
        room.fold_out().await;
    }
}

async fn change_seats(room: &mut Room) {
    for seat in 4..=8 {
        room.change(LeaveSeat { player: player(seat), after_hand: false }).await;
    }
    let context = room.context();
    room.dealer(0).withdraw(wallet_of(&player(8)), chips(100), &context).await.expect("a withdrawal");
    room.dealer(0).deposit(wallet_of(&player(4)), chips(1_000), &context).await.expect("a deposit");

    for command in [
        CollectRake,
        TakeSeatSittingOut { seat: None, player: player(4), chips: chips(1_200), name: PlayerName::new("Di") },
        SetSittingOut { player: player(4), sitting_out: false },
        AddChips { player: player(4), chips: chips(300) },
        SetCardKey { player: player(1), card_key: Some(CardSecret::new([5; 32]).card_key()) },
        SetConnected { player: player(2), connected: false },
    ] {
        room.change(command).await;
    }
}

/// Plays a hand in which no player acts from fourth street on. Seat 2 is disconnected, and seat 4 never sits in again.
async fn miss_turns(room: &mut Room) {
    room.deal().await;
    room.pause(60_000);
    room.wait(17_000).await;
    room.check_or_call().await;
    room.wait(17_000).await;
    while room.check_or_call().await.view.street == Street::Third {}
    room.wait(300_000).await;
    for seat in 1..=3 {
        room.change(SetSittingOut { player: player(seat), sitting_out: false }).await;
    }
    room.wait(600_000).await;
}

async fn void_a_hand(room: &mut Room) {
    let hand = room.deal().await.view.number;
    room.change(SetConnected { player: player(2), connected: true }).await;
    void(room, hand).await;
}

pub async fn void(room: &mut Room, hand: u64) {
    let void = TableRequest::Void { hand, reason: "a misdeal".into() };
    let context = room.context();
    room.dealer(0).play(room.table, &context, &void, &Viewer::Public).await.expect("voided");
}

/// Plays a hand with a scripted deck, in which the two other players leave after a bet on fourth street.
async fn leave_in_a_hand(room: &mut Room) {
    let script = Decks::Scripted(Arc::new(|_, hand| Some(support::random_tables::deck(1, hand))));
    let store = Arc::clone(&room.store);
    room.dealers[0] = Some(Arc::new(Dealer::new(store, World::scripted(0, 1, 9), SealingKey::new([1; 32]), script)));

    let mut seen = room.deal().await;
    for action in [Action::BringIn, Complete, Raise, Call, Call, Bet] {
        seen = room.act(0, &seen, action).await.expect("it is legal");
    }

    let next = seen.view.legal.seat.expect("a turn").number();
    let as_player = RequestContext { actor: format!("player:{}", player(next)), ..room.context() };
    room.dealer(0)
        .change_table(TABLE, LeaveSeat { player: player(next), after_hand: true }, &as_player)
        .await
        .expect("left");
    room.change(LeaveSeat { player: player(next % 3 + 1), after_hand: true }).await;
    room.change(LeaveAfterPlay { player: player((next + 1) % 3 + 1) }).await;
    room.wait(10_000).await;
}

/// Lets the dealer deal automatically until a player has lost all their chips, at a cash table and in a tournament.
async fn lose_all_chips(room: &mut Room) {
    let stakes = Stakes::new(chips(600), chips(700), chips(2_000)).expect("stakes");
    let levels = [(Some(stakes), 3_600_000), (None, 1_000), (Some(stakes), 0)];
    let levels = levels.map(|(stakes, length_ms)| Level { stakes, length_ms }).to_vec();
    let tournament = Tournament::new(Micros(room.store.data().clock), levels).ok().map(Arc::new);
    let mut both = TableSettings { deal_after_ms: Some(3_000), ..settings() };
    (both.hand.stakes, both.currency) = (stakes, Currency::new("cup").expect("a currency"));
    let guests = Some([player(1)].into());
    let cash = TableSettings { sit_out_limit_ms: 600_000, self_service: true, guests, ..both.clone() };

    for (id, settings) in [(2, cash), (3, TableSettings { tournament, ..both })] {
        room.open_table(TableId([id; 16]), settings.clone(), 2).await;
        room.change(ChangeSettings(settings)).await;

        room.run_due_work().await;
        let seen = room.check_or_call().await;
        room.act(0, &seen, Action::Fold).await.expect("it is legal");
        for _ in 0..20 {
            room.wait(3_000).await;
            room.play_out().await;
        }
        room.change(CloseAfterHand).await;
    }
}
