//! Computes the expected value of every report from the JSON export and `ListTransfers`. The feed is used only to
//! timestamp the transfers.

use std::collections::BTreeMap;
use std::ops::Range;

use prost_reflect::{DescriptorPool, DynamicMessage};
use prost_types::Timestamp;
use razz_dealer::internal::client::Client;
use razz_dealer::pb::{self, TransferType};
use support::requests::player;
use support::wait::WithTimeout;

use super::room::PLAYERS;

/// The hands and transfers of one currency, as a platform can read them through the API.
pub struct Expected {
    pub currency: String,
    /// The settled hands, in the order in which they ended.
    pub hands: Vec<pb::Hand>,
    pub voided: usize,
    transfers: Vec<pb::Transfer>,
}

pub fn micros(time: Option<Timestamp>) -> i64 {
    time.map(|time| time.seconds * 1_000_000 + i64::from(time.nanos / 1000)).expect("a time")
}

/// Returns each player's contribution to each pot.
fn pot_contributions(hand: &pb::Hand) -> Vec<Vec<i64>> {
    let mut floor = 0;
    let mut pots = Vec::new();
    for pot in &hand.pots {
        let up_to = |top: i64| hand.players.iter().map(move |it| (it.paid_in.min(top) - floor).max(0));
        let top = hand.players.iter().map(|it| it.paid_in).find(|top| up_to(*top).sum::<i64>() == pot.amount);
        pots.push(up_to(top.expect("a layer")).collect());
        floor = top.expect("a layer");
    }
    pots
}

/// Returns a player's share of the rake by the largest remainder method (R37). Ties rotate with the hand number.
fn rake_share(hand: &pb::Hand, index: usize) -> i64 {
    let part = |(pot, stakes): (&pb::Pot, Vec<i64>)| {
        let left = pot.rake - stakes.iter().map(|stake| stake * pot.rake / pot.amount).sum::<i64>();
        let remainders: Vec<i64> = stakes.iter().map(|stake| stake * pot.rake % pot.amount).collect();
        let equal =
            |among: &[i64]| among.iter().map(|remainder| i64::from(*remainder == remainders[index])).sum::<i64>();
        let larger: i64 = remainders.iter().map(|remainder| i64::from(*remainder > remainders[index])).sum();
        let turn = (equal(&remainders[..index]) - i64::from(hand.hand_number - 1)).rem_euclid(equal(&remainders));
        stakes[index] * pot.rake / pot.amount + i64::from(larger + turn < left)
    };
    hand.pots.iter().zip(pot_contributions(hand)).map(part).sum()
}

fn chip_flow(hand: &pb::Hand, from: usize, to: usize) -> i64 {
    let part = |(pot, stakes): (&pb::Pot, Vec<i64>)| {
        let share = |index: usize| pot.winners.iter().find(|winner| winner.seat == hand.players[index].seat);
        share(to).filter(|_| share(from).is_none()).map_or(0, |share| stakes[from] * share.amount / pot.amount)
    };
    hand.pots.iter().zip(pot_contributions(hand)).map(part).sum()
}

fn index_of(hand: &pb::Hand, player: &str) -> Option<usize> {
    hand.players.iter().position(|it| it.player_id == player)
}

/// Gives each buy-in and cash-out the time of its table record. A transfer's own time comes from the database, which
/// ignores the scripted clock.
async fn copy_times_from_table_records(client: &mut Client, transfers: &mut [pb::Transfer]) {
    let is_at_seat = |it: &&mut pb::Transfer| matches!(it.r#type(), TransferType::BuyIn | TransferType::CashOut);
    let mut open: Vec<_> = transfers.iter_mut().filter(is_at_seat).collect();
    let mut feed = client.log.watch_log(pb::WatchLogRequest::default()).await.expect("the feed").into_inner();

    let read = async {
        while !open.is_empty() {
            for entry in feed.message().await.expect("no error").expect("entries").entries {
                let Some(pb::log_entry::Kind::TableChange(change)) = entry.kind else { continue };
                let key = (&change.table_id, &change.player_id, change.chips);
                if let Some(index) = open.iter().position(|it| (&it.table_id, &it.player_id, it.amount.abs()) == key) {
                    open.remove(index).time = change.time;
                }
            }
        }
    };
    read.with_timeout("a record for each transfer").await;
}

impl Expected {
    pub async fn read(client: &mut Client, currency: &str) -> Expected {
        let filter = Some(pb::HandFilter { currency: currency.into(), ..Default::default() });
        let export =
            pb::ExportHandsRequest { format: pb::ExportFormat::JsonLines.into(), filter, ..Default::default() };
        let mut parts = client.histories.export_hands(export).await.expect("an export").into_inner();

        let pool = DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).expect("descriptors");
        let kind = pool.get_message_by_name("razz.dealer.v1.Hand").expect("a message");
        let mut hands = Vec::<pb::Hand>::new();
        let mut transfers = Vec::new();
        while let Some(part) = parts.message().with_timeout("a message").await.expect("a part") {
            for line in part.text.lines() {
                let json: serde_json::Value = serde_json::from_str(line).expect("JSON");
                let hand = DynamicMessage::deserialize(kind.clone(), &json["hand"]).expect("a hand");
                hands.push(hand.transcode_to().expect("a hand"));
            }
        }

        for player_id in PLAYERS.map(player).chain(["house".to_owned()]) {
            let list = pb::ListTransfersRequest { player_id, currency: currency.into(), ..Default::default() };
            let list = pb::ListTransfersRequest { oldest_first: true, page_size: 1000, ..list };
            transfers.extend(client.wallets.list_transfers(list).await.expect("a list").into_inner().transfers);
        }
        Box::pin(copy_times_from_table_records(client, &mut transfers)).await;

        let voided = hands.extract_if(.., |hand| hand.status() == pb::HandStatus::Voided).count();
        Expected { currency: currency.into(), hands, voided, transfers }
    }

    pub fn hands_during(&self, period: &Range<i64>) -> impl DoubleEndedIterator<Item = &pb::Hand> {
        self.hands.iter().filter(|hand| period.contains(&micros(hand.end_time)))
    }

    fn sum_transfers(&self, predicate: impl Fn(&pb::Transfer) -> bool) -> i64 {
        self.transfers.iter().filter(|transfer| predicate(transfer)).map(|transfer| transfer.amount).sum()
    }

    /// Returns the rake, hand count and uncollected rake of each day, table or player. `offset` maps a time to the
    /// zone's UTC offset, both in seconds.
    pub fn rake(
        &self,
        period: &Range<i64>,
        by: pb::RakeGrouping,
        offset: &dyn Fn(i64) -> i64,
    ) -> BTreeMap<String, [i64; 3]> {
        let mut rows = BTreeMap::<String, [i64; 3]>::new();
        for hand in self.hands_during(period) {
            let utc = micros(hand.end_time) / 1_000_000;
            let local = Timestamp { seconds: utc + offset(utc), nanos: 0 }.to_string();
            let parts = match by {
                pb::RakeGrouping::Unspecified => Vec::new(),
                pb::RakeGrouping::Day => vec![(&local[..10], hand.rake)],
                pb::RakeGrouping::Table => vec![(&hand.table_id[..], hand.rake)],
                pb::RakeGrouping::Player => {
                    hand.players.iter().enumerate().map(|(at, it)| (&it.player_id[..], rake_share(hand, at))).collect()
                }
            };
            for (name, rake) in parts {
                let row = rows.entry(name.to_owned()).or_default();
                *row = [row[0] + rake, row[1] + 1, 0];
            }
        }

        if by == pb::RakeGrouping::Table {
            let collected = self.transfers.iter().filter(|it| it.r#type() == TransferType::Rake);
            let earned = self.hands.iter().map(|hand| (&hand.table_id, hand.rake));
            for (table, chips) in earned.chain(collected.map(|it| (&it.table_id, -it.amount))) {
                rows.entry(table.clone()).or_default()[2] += chips;
            }
        }

        rows.retain(|_, row| *row != [0; 3]);
        rows
    }

    /// Returns each player's results, without display names. An empty `table` means all tables.
    pub fn results(&self, period: &Range<i64>, table: &str) -> Vec<pb::PlayerResult> {
        let is_selected = |id: &str| !id.is_empty() && (table.is_empty() || id == table);
        let mut rows = BTreeMap::<&str, pb::PlayerResult>::new();
        for hand in self.hands_during(period).filter(|hand| is_selected(&hand.table_id)) {
            for (index, dealt) in hand.players.iter().enumerate() {
                let row = rows.entry(&dealt.player_id).or_default();
                row.result += dealt.won - dealt.paid_in;
                row.rake += rake_share(hand, index);
                row.hand_count += 1;
            }
        }

        let moved = self.transfers.iter().filter(|it| is_selected(&it.table_id) && it.player_id != "house");
        for transfer in moved.filter(|it| period.contains(&micros(it.time))) {
            let row = rows.entry(&transfer.player_id).or_default();
            row.bought_in -= transfer.amount.min(0);
            row.cashed_out += transfer.amount.max(0);
        }

        let mut rows: Vec<_> =
            rows.into_iter().map(|(id, row)| pb::PlayerResult { player_id: id.into(), ..row }).collect();
        rows.sort_by_key(|row| -row.result);
        rows
    }

    /// Returns the player's sessions, newest first and without times.
    pub fn sessions(&self, player: &str) -> Vec<pb::PlayerSession> {
        let mut sessions: Vec<(i32, pb::PlayerSession)> = Vec::new();
        for transfer in self.transfers.iter().filter(|it| it.player_id == player && !it.table_id.is_empty()) {
            if let ["seat", first, _] = transfer.request_id.split('-').collect::<Vec<_>>()[..] {
                let player_id = player.to_owned();
                let table_id = transfer.table_id.clone();
                let session = pb::PlayerSession { player_id, table_id, ..Default::default() };
                sessions.insert(0, (first.parse().expect("a number"), session));
            }
            let (_, session) = sessions.iter_mut().find(|it| it.1.table_id == transfer.table_id).expect("a session");
            session.bought_in -= transfer.amount.min(0);
            session.cashed_out += transfer.amount.max(0);
        }

        for (hand, index) in self.hands.iter().filter_map(|hand| Some((hand, index_of(hand, player)?))) {
            let own = sessions.iter_mut().find(|it| it.1.table_id == hand.table_id && it.0 <= hand.hand_number);
            let (_, session) = own.expect("a session");
            session.hand_count += 1;
            session.rake += rake_share(hand, index);
            session.result += hand.players[index].won - hand.players[index].paid_in;
        }
        sessions.into_iter().map(|(_, session)| session).collect()
    }

    pub fn pair(&self, period: &Range<i64>, one: &str, other: &str) -> (pb::PlayerPair, Vec<pb::SharedHand>) {
        let mut pair = pb::PlayerPair { player_id: one.into(), other_player_id: other.into(), ..Default::default() };
        let mut shared = Vec::new();
        for hand in self.hands_during(period).rev() {
            let Some((one, other)) = index_of(hand, one).zip(index_of(hand, other)) else { continue };
            let lost = chip_flow(hand, one, other);
            let won = chip_flow(hand, other, one);
            pair.hand_count += 1;
            pair.chips_lost += lost;
            pair.chips_won += won;
            pair.net_flow += lost - won;
            let pb::Hand { hand_id, table_id, hand_number, end_time, .. } = hand.clone();
            shared.push(pb::SharedHand { hand_id, table_id, hand_number, end_time, net_flow: lost - won });
        }
        (pair, shared)
    }

    pub fn books(&self) -> pb::GetBooksResponse {
        let total_of = |kind| self.sum_transfers(|it| it.r#type() == kind);
        let rake: i64 = self.hands.iter().map(|hand| hand.rake).sum();
        pb::GetBooksResponse {
            deposits: total_of(TransferType::Deposit),
            withdrawals: -total_of(TransferType::Withdrawal),
            in_wallets: self.sum_transfers(|it| it.player_id != "house"),
            at_seats: -total_of(TransferType::BuyIn) - total_of(TransferType::CashOut) - rake,
            uncollected_rake: rake - total_of(TransferType::Rake),
            in_house_wallet: self.sum_transfers(|it| it.player_id == "house"),
            difference: 0,
            ..Default::default()
        }
    }
}
