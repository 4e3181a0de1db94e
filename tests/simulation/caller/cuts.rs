//! Simulates the players' cutting programs (R46). Most cuts are valid, but some are wrong, late, duplicated or
//! concurrent.

use std::collections::{BTreeMap, BTreeSet};

use razz_dealer::dealer::{DealerError, HandAnswer, TableRequest};
use razz_dealer::engine::{Cut, Pledge, Rejection, Seat, TableCommand};
use razz_dealer::fairness::pledge_of;

use super::{Answer, Caller, Step};

/// The rare cases that a full sample of runs must cover.
pub const CASES: [&str; 8] = [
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
pub struct Cuts {
    pledged: BTreeMap<Pledge, Cut>,
    pub met: BTreeSet<&'static str>,
}

impl Cuts {
    fn draw(&mut self) -> Pledge {
        let mut cut = Cut([0; 32]);
        cut.0[..8].copy_from_slice(&(self.pledged.len() as u64).to_le_bytes());
        self.pledged.insert(pledge_of(&cut), cut);
        pledge_of(&cut)
    }

    /// Checks that a cut had the expected result or was too late, which a clock jump can always cause. Returns whether
    /// the result was the expected one.
    fn expect(&mut self, case: &'static str, answer: Answer, refusal: Option<Rejection>) -> bool {
        let why = answer.err().map(|error| match error {
            DealerError::Rejected { why, .. } => why,
            other => panic!("{case}: {other:?}"),
        });
        assert!(why == refusal || matches!(why, Some(Rejection::CutTooLate { .. })), "{case}: {why:?}");
        self.met.extend((why == refusal).then_some(case));
        why == refusal
    }
}

impl Caller {
    /// Sends a pledge for a random player. This can happen at any point in a hand.
    pub(super) async fn pledge(&mut self) {
        let player = self.dice.pick(&self.players.iter().collect::<Vec<_>>()).expect("players").1.clone();
        let pledge = self.cuts.draw();
        let answer = self.carry_out(Step::Table(TableCommand::PledgeCut { player, pledge })).await;
        assert!(matches!(answer, Ok(_) | Err(DealerError::Rejected { why: Rejection::NotSeated, .. })), "{answer:?}");
    }

    fn cut_of(&mut self, hand: &HandAnswer, seat: Seat, pledge: &Pledge) -> Step {
        let player = hand.view.seats.iter().find(|it| it.seat == seat).expect("dealt in").player.clone();
        let next_pledge = self.dice.chance(85).then(|| self.cuts.draw());
        Step::Hand(TableRequest::Cut { hand: hand.view.number, player, cut: self.cuts.pledged[pledge], next_pledge })
    }

    /// Sends a cut for one of the seats that the hand is waiting for, sometimes with a fault or a race.
    pub(super) async fn cut(&mut self, seen: HandAnswer) {
        let mut awaited = seen.cut.as_ref().expect("a wait").awaited.clone();
        self.dice.shuffle(&mut awaited);
        let (seat, hand) = (awaited[0].0, seen.view.number);
        let mut step = self.cut_of(&seen, seat, &awaited[0].1);
        let (case, refusal) = match self.dice.below(100) {
            0..3 => {
                self.let_the_time_pass(hand).await;
                ("late cut", Some(Rejection::CutTooLate { hand }))
            }
            3..5 => {
                self.fleet.restart(self.dice.below(8));
                ("cut after a kill", None)
            }
            5..10 => {
                let other = self.cuts.draw();
                step = self.cut_of(&seen, seat, &other);
                ("wrong cut", Some(Rejection::CutMismatch { seat }))
            }
            10..15 => {
                let mut answers = self.race([step.clone(), step]).await;
                answers.sort_by_key(Result::is_err);
                let [won, lost] = answers;
                self.cuts.expect("cut", won, None);
                self.cuts.expect("cut twice", lost, Some(Rejection::AlreadyCut { seat, hand }));
                return self.look().await;
            }
            15..40 if awaited.len() > 1 => {
                let other = self.cut_of(&seen, awaited[1].0, &awaited[1].1);
                for answer in self.race([step, other]).await {
                    self.cuts.expect("racing cuts", answer, None);
                }
                return self.look().await;
            }
            _ if self.settings.tournament.is_some() => ("cut in a tournament", None),
            _ => ("cut", None),
        };
        let answer = self.carry_out(step).await;
        if !self.cuts.expect(case, answer, refusal) {
            self.look().await;
        }
    }

    /// Waits until a dealer deals without the missing cuts. The dealer that held the timer may have been killed.
    async fn let_the_time_pass(&mut self, number: u64) {
        for _ in 0..100_000 {
            if !self.hand.as_ref().is_some_and(|hand| hand.view.number == number && hand.cut.is_some()) {
                return;
            }
            self.fleet.settle(self.dice.below(8)).await;
            self.look().await;
        }
        panic!("table {}: hand {number} waits for ever", self.table);
    }
}
