//! A caller for a database that can lose acknowledged records. It keeps no state between requests, and accepts any
//! rejection.

use razz_dealer::internal::dealer::{DealerError, TableRequest};
use razz_dealer::internal::engine::{Status, TableCommand};

use super::{Caller, Step};
use crate::tables::chips;

impl Caller {
    /// Sends roughly `requests` requests. Some of them change the table in the middle of a hand.
    pub async fn play_with_data_loss(&mut self, requests: u32) {
        self.create_table().await;
        for _ in 0..requests {
            self.hand = None;
            self.refresh().await;
            let next = self.hand.as_ref().map_or(1, |hand| hand.view.number + 1);

            let mut steps = vec![Step::Hand(match self.hand.clone() {
                Some(hand) if hand.view.legal.seat.is_some() => self.random_action(&hand),
                Some(hand) if hand.view.status == Status::PlayedOut => TableRequest::Settle { hand: hand.view.number },
                _ => TableRequest::Deal { hand: next },
            })];
            if next == 1 || self.dice.chance(8) {
                let index = usize::try_from(self.dice.below(self.players.len() as u64)).expect("few");
                let player = self.players[index].1.clone();
                let chips = chips(200);
                steps.extend([
                    Step::Deposit(self.wallet(&player), chips),
                    Step::Table(TableCommand::TakeSeat { seat: None, player: player.clone(), chips }),
                    Step::Table(TableCommand::AddChips { player, chips }),
                ]);
            }

            for step in steps {
                let id = self.next_id();
                match self.send(&id, &step).await {
                    Ok(_)
                    | Err(
                        DealerError::Rejected { .. }
                        | DealerError::HandChanged { .. }
                        | DealerError::BalanceTooLow { .. },
                    ) => {}
                    Err(error) => panic!("table {}: {step:?}: {error:?}", self.table),
                }
            }
        }
    }
}
