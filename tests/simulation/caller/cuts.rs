//! Simulates the players' cutting programs (R46). Most cuts are valid, but some are wrong, late, duplicated or
//! concurrent.

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};

use razz_dealer::internal::dealer::{DealerError, HandResponse, TableRequest};
use razz_dealer::internal::engine::{Cut, Pledge, Rejection, Seat, TableCommand};
use razz_dealer::internal::fairness::pledge_of;

use super::{CallResult, Caller, Step};

/// The rare cases that a full sample of runs must cover.
pub const REQUIRED_CASES: [&str; 8] = [
    "cut",
    "cut after a kill",
    "cut in a tournament",
    "cut twice",
    "late cut",
    "racing cuts",
    "repeated cut",
    "wrong cut",
];

/// The state of the cutting programs at one table.
#[derive(Default)]
pub struct CutState {
    pledged: BTreeMap<Pledge, Cut>,
    pub covered: BTreeSet<&'static str>,
}

impl CutState {
    fn new_pledge(&mut self) -> Pledge {
        let mut cut = Cut([0; 32]);
        cut.0[..8].copy_from_slice(&(self.pledged.len() as u64).to_le_bytes());
        self.pledged.insert(pledge_of(&cut), cut);
        pledge_of(&cut)
    }

    /// Checks that a cut had the expected result or was too late, which a clock jump can always cause. Returns whether
    /// the result was the expected one.
    fn check_result(&mut self, case: &'static str, result: CallResult, expected: Option<Rejection>) -> bool {
        let why = result.err().map(|error| match error {
            DealerError::Rejected { why, .. } => why,
            other => panic!("{case}: {other:?}"),
        });
        assert!(why == expected || matches!(why, Some(Rejection::CutTooLate { .. })), "{case}: {why:?}");
        self.covered.extend((why == expected).then_some(case));
        why == expected
    }
}

impl Caller {
    /// Sends a pledge for a random player. This can happen at any point in a hand.
    pub(super) async fn pledge(&mut self) {
        let player = self.dice.pick(&self.players.iter().collect::<Vec<_>>()).expect("players").1.clone();
        let pledge = self.cuts.new_pledge();
        let result = self.execute(Step::Table(TableCommand::PledgeCut { player, pledge })).await;
        assert_matches!(result, Ok(_) | Err(DealerError::Rejected { why: Rejection::NotSeated, .. }));
    }

    fn cut_request(&mut self, hand: &HandResponse, seat: Seat, pledge: &Pledge) -> Step {
        let player = hand.view.seats.iter().find(|view| view.seat == seat).expect("dealt in").player.clone();
        let next_pledge = self.dice.chance(85).then(|| self.cuts.new_pledge());
        Step::Hand(TableRequest::Cut { hand: hand.view.number, player, cut: self.cuts.pledged[pledge], next_pledge })
    }

    /// Sends a cut for one of the seats that the hand is waiting for, sometimes with a fault or a race.
    pub(super) async fn cut(&mut self, seen: HandResponse) {
        let mut awaited = seen.cut.as_ref().expect("a wait").awaited.clone();
        self.dice.shuffle(&mut awaited);
        let seat = awaited[0].0;
        let hand = seen.view.number;
        let mut step = self.cut_request(&seen, seat, &awaited[0].1);
        let (case, expected) = match self.dice.below(100) {
            0..3 => {
                self.wait_past_cut_deadline(hand).await;
                ("late cut", Some(Rejection::CutTooLate { hand }))
            }
            3..5 => {
                self.fleet.restart(self.dice.below(8));
                ("cut after a kill", None)
            }
            5..10 => {
                let other = self.cuts.new_pledge();
                step = self.cut_request(&seen, seat, &other);
                ("wrong cut", Some(Rejection::CutMismatch { seat }))
            }
            10..15 => {
                let mut results = self.race([step.clone(), step]).await;
                results.sort_by_key(Result::is_err);
                let [won, lost] = results;
                self.cuts.check_result("cut", won, None);
                self.cuts.check_result("cut twice", lost, Some(Rejection::AlreadyCut { seat, hand }));
                return self.refresh().await;
            }
            15..40 if awaited.len() > 1 => {
                let other = self.cut_request(&seen, awaited[1].0, &awaited[1].1);
                for result in self.race([step, other]).await {
                    self.cuts.check_result("racing cuts", result, None);
                }
                return self.refresh().await;
            }
            _ if self.settings.tournament.is_some() => ("cut in a tournament", None),
            _ => ("cut", None),
        };

        let result = self.execute(step).await;
        if !self.cuts.check_result(case, result, expected) {
            self.refresh().await;
        }
    }

    /// Waits until a dealer deals without the missing cuts. The dealer that held the timer may have been killed.
    async fn wait_past_cut_deadline(&mut self, number: u64) {
        for _ in 0..100_000 {
            if !self.hand.as_ref().is_some_and(|hand| hand.view.number == number && hand.cut.is_some()) {
                return;
            }
            self.fleet.settle_overdue(self.dice.below(8)).await;
            self.refresh().await;
        }
        panic!("table {}: hand {number} waits for ever", self.table);
    }
}
