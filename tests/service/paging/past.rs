//! Invents several days of play for the reports, in which players 1, 3 and 5 dump chips to players 2, 4 and 6. Dealing
//! enough real hands for three suspicious pairs would take too long.

use prost::Message;
use razz_dealer::internal::engine::{Currency, Micros, PlayerId};
use razz_dealer::internal::ledger::{HandId, Seq, TableId};
use razz_dealer::internal::reports::count;
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::store::reports::{Batch, SeatChange, SeatRow, Stamp};
use support::requests::player;

pub const DAY: i64 = 48 * HALF_HOUR;
const HALF_HOUR: i64 = 1_800_000_000;

const SMALL_BET: i64 = 10;
/// A quick loss is at least half of the buy-ins, and the smallest one here is 24 hands of 101 chips.
const BUY_IN: i64 = 3500;
/// Fourth street begins, the second player bets, and the first one folds. See `src/reports/suspicion/conduct.rs`.
const BET_AND_FOLD: [u8; 3] = [13 << 3, 17 << 3 | 1, 14 << 3];

/// The stored form of [`Facts`], whose own fields are private.
#[derive(Message)]
struct StoredFacts {
    #[prost(string, tag = "1")]
    players: String,
    #[prost(int64, repeated, tag = "2")]
    rake: Vec<i64>,
    #[prost(int64, repeated, tag = "3")]
    flows: Vec<i64>,
    #[prost(int64, tag = "4")]
    small_bet: i64,
    #[prost(bytes = "vec", tag = "5")]
    conduct: Vec<u8>,
    #[prost(sint64, repeated, tag = "6")]
    gains: Vec<i64>,
}

/// The rows of the reports, and the number of log entries that they stand for.
pub struct Past {
    pub batch: Batch,
    pub entries: u64,
    began_at: i64,
}

impl Past {
    /// Invents one entry for every half hour. The last one is some hours before `now`.
    pub fn invent(now: i64) -> Past {
        let mut past = Past { batch: Batch::default(), entries: 0, began_at: now - 5 * DAY };

        // In honest play, everybody loses one small bet to everybody else, four times.
        for table in [1, 2, 3, 1] {
            for loser in 1..=6 {
                for winner in (1..=6).filter(|winner| *winner != loser) {
                    past.add_hand(table, loser, winner, SMALL_BET);
                }
            }
        }

        for (table, loser, hands) in [(1, 1, 28), (2, 3, 24), (3, 5, 32)] {
            let row = SeatRow { stamp: past.next_stamp(table), change: SeatChange::Taken, chips: BUY_IN };
            count::add_seat_change(
                &mut past.batch,
                &Currency::default(),
                &PlayerId::new(&player(loser)).expect("an ID"),
                row,
            );
            for _ in 0..hands {
                past.add_hand(table, loser, loser + 1, 10 * SMALL_BET);
            }
        }
        past
    }

    fn next_stamp(&mut self, table: u8) -> Stamp {
        let index = self.entries;
        self.entries += 1;
        let at = Micros(self.began_at + index.cast_signed() * HALF_HOUR);
        Stamp { index, at, table: TableId([table; 16]), table_seq: Seq(index + 1) }
    }

    /// Adds a hand in which `loser` loses `chips` to `winner`, and one more chip as rake.
    fn add_hand(&mut self, table: u8, loser: i32, winner: i32, chips: i64) {
        let stored = StoredFacts {
            players: format!("{} {}", player(loser), player(winner)),
            rake: vec![1, 0],
            flows: vec![0, 1, chips],
            small_bet: SMALL_BET,
            conduct: BET_AND_FOLD.to_vec(),
            gains: vec![-chips - 1, chips],
        };
        let facts = Facts::decode(&stored.encode_to_vec()[..]).expect("facts");

        let stamp = self.next_stamp(table);
        let id = HandId(u128::from(stamp.index).to_be_bytes());
        count::add_settled_hand(&mut self.batch, &Currency::default(), stamp, id, self.entries, &facts);
    }
}
