//! Lists the open hands, voids those whose cards may be known, and settles those that are due.

use super::{CALLER, Outcome, Output};
use crate::dealer::{Dealer, DealerError, OpenHand, PendingStep, RequestContext, TableRequest};
use crate::engine::{Rejection, Viewer};
use crate::history::rfc3339;
use crate::ledger::{HandId, TableId};
use crate::record::Micros;
use crate::text::escape_for_terminal;

/// The reason in the record of each void.
pub(super) const VOID_REASON: &str = "the database lost its latest records, so later cards of this hand may be known";

/// How far a running dealer's clock may be ahead of this command's, in microseconds.
const CLOCK_TOLERANCE: i64 = 5_000_000;

pub(super) async fn read_open_hands(dealer: &Dealer) -> Result<Vec<OpenHand>, DealerError> {
    let mut hands = Vec::new();
    let mut after = None;
    loop {
        let (page, next) = dealer.open_hands(after).await?;
        hands.extend(page);
        after = next;
        if after.is_none() {
            return Ok(hands);
        }
    }
}

/// The open hands, sorted by what to do with them.
#[derive(Default)]
pub(crate) struct Plan {
    void_before: Option<Micros>,
    to_void: Vec<OpenHand>,
    to_settle: Vec<OpenHand>,
    /// The number of hands that wait for an action or a cut.
    unfinished: usize,
    /// The number of hands that are played out, but not due yet.
    played_out: usize,
    damaged: usize,
    unsettled_without_key: usize,
    unvoided_without_key: usize,
    /// The number of hands that are not voided, and whose time has not come yet on this clock.
    dealt_in_future: usize,
}

impl Plan {
    /// Lists the open hands, and plans to void the unfinished ones that were dealt before `void_before`, and to settle
    /// those that are due.
    pub async fn list(dealer: &Dealer, void_before: Option<Micros>, out: &dyn Output) -> Result<Plan, DealerError> {
        let mut plan = Plan { void_before, ..Plan::default() };
        for hand in read_open_hands(dealer).await? {
            let label = format!("{}  table {} hand {}", hand.id, hand.table, hand.hand);
            let state = plan.add_hand(dealer, hand).await?;
            say!(out, "{label}: {}", escape_for_terminal(&state));
        }

        plan.print_summary(out);
        Ok(plan)
    }

    /// Leaves these hands unsettled, although they are due.
    pub(super) fn keep_open(&mut self, is_kept: impl Fn(HandId) -> bool) {
        self.to_settle.retain(|hand| !is_kept(hand.id));
    }

    pub fn finish_dry_run(&self, out: &dyn Output) -> Outcome {
        if self.void_before.is_some() {
            say!(out, "0 voided (dry run), {} would be voided", self.to_void.len());
        }
        out.say("0 settled (dry run)");
        self.outcome()
    }

    pub async fn carry_out(&self, dealer: &Dealer, out: &dyn Output) -> Result<Outcome, DealerError> {
        let mut outcome = self.outcome();
        if self.void_before.is_some() {
            outcome = outcome.max(void_hands(dealer, &self.to_void, out).await?);
        }
        Ok(outcome.max(settle_hands(dealer, &self.to_settle, out).await?))
    }

    const fn outcome(&self) -> Outcome {
        let problems = self.damaged + self.unsettled_without_key + self.unvoided_without_key + self.dealt_in_future;
        if problems > 0 { Outcome::Unfinished } else { Outcome::Done }
    }

    /// Adds a hand to the plan, and returns a description of its state.
    async fn add_hand(&mut self, dealer: &Dealer, hand: OpenHand) -> Result<String, DealerError> {
        let now = dealer.time();
        match &hand.waits {
            Err(error) => {
                self.damaged += 1;
                Ok(format!("cannot be read: {error}"))
            }
            Ok(PendingStep::Settle(due)) if *due > now => {
                self.played_out += 1;
                Ok(format!("played out: due for settlement in {} s", (due.0 - now.0) / 1_000_000))
            }
            Ok(PendingStep::Settle(_)) if hand.needs_key => {
                self.unsettled_without_key += 1;
                Ok("played out: due for settlement, but the key of its deck is missing".to_owned())
            }
            Ok(PendingStep::Settle(_)) => {
                self.to_settle.push(hand);
                Ok("played out: due for settlement".to_owned())
            }
            Ok(PendingStep::Player(seat)) => {
                let state = format!("waits for seat {seat}");
                self.add_unfinished_hand(dealer, hand, state, now).await
            }
            Ok(PendingStep::Cuts(seats)) => {
                let state = format!("waits for a cut from {}", seats.format_seat_list().unwrap_or_default());
                self.add_unfinished_hand(dealer, hand, state, now).await
            }
        }
    }

    /// Adds a hand that waits for a player. Returns `state`, with a note if the hand must be voided.
    async fn add_unfinished_hand(
        &mut self,
        dealer: &Dealer,
        hand: OpenHand,
        state: String,
        now: Micros,
    ) -> Result<String, DealerError> {
        self.unfinished += 1;
        let must_be_voided = self.void_before.is_some_and(|time| hand.id.began_at() < time);
        if !must_be_voided {
            // A deal in the future means that the clock is behind, so `void_before` may be too early.
            let is_in_future = hand.id.began_at().0 > now.0.saturating_add(CLOCK_TOLERANCE);
            self.dealt_in_future += usize::from(is_in_future && self.void_before.is_some());
            return Ok(state);
        }

        // A void without the key would work, but the hand's evidence could then never prove its cards.
        if dealer.lacks_deck_key(hand.id).await? {
            self.unvoided_without_key += 1;
            return Ok(format!("{state}: must be voided, but the key of its deck is missing"));
        }

        self.to_void.push(hand);
        Ok(format!("{state}: must be voided"))
    }

    fn print_summary(&self, out: &dyn Output) {
        let Plan { unfinished, played_out, damaged, unsettled_without_key, unvoided_without_key, .. } = *self;
        let due = self.to_settle.len() + unsettled_without_key;
        say!(out, "{unfinished} wait for a player, {played_out} are played out and wait for Settle, {due} are due");

        if damaged > 0 {
            say!(out, "{damaged} cannot be read: run `razz-dealer reconcile` for details");
        }
        if unsettled_without_key > 0 {
            say!(
                out,
                "{unsettled_without_key} must open their decks: name the key with --key-file. Without it, only `serve` \
                 settles them"
            );
        }
        if unvoided_without_key > 0 {
            say!(
                out,
                "{unvoided_without_key} cannot be voided without their deck key: name it with --key-file. If it is \
                 lost, nobody can play these hands, so use `razz-dealer void`, or in a restore a VoidHand line"
            );
        }

        let newer = unfinished - self.to_void.len() - unvoided_without_key;
        if newer > 0
            && let Some(time) = self.void_before
        {
            say!(out, "{newer} were dealt at or after {}, and stay open", rfc3339(time));
        }
        if self.dealt_in_future > 0 {
            say!(
                out,
                "{} of them were dealt in the future, so the clock is behind: correct it, or name a later time",
                self.dealt_in_future
            );
        }
    }
}

async fn void_hands(dealer: &Dealer, hands: &[OpenHand], out: &dyn Output) -> Result<Outcome, DealerError> {
    let mut outcome = Outcome::Done;
    let mut voided = 0;

    for &OpenHand { table, id, hand, .. } in hands {
        // Only a platform may void a hand, so every verifier expects that actor. The request ID is scoped to the hand.
        let context = RequestContext { hand: Some(id), ..RequestContext::for_staff("recover-void", CALLER) };
        let request = TableRequest::Void { hand, reason: VOID_REASON.into() };
        let Err(error) = dealer.play(table, &context, &request, &Viewer::Public).await else {
            voided += 1;
            continue;
        };

        let why = match error {
            _ if error.is_outage() => return Err(error),
            DealerError::Rejected { why: Rejection::HandSettled { .. }, .. } => {
                "a running dealer has settled it in the meantime".to_owned()
            }
            _ if error.is_transient() => "its table is busy: run this command again".to_owned(),
            _ => error.to_string(),
        };
        say!(out, "table {table} hand {hand}: cannot be voided: {}", escape_for_terminal(&why));
        outcome = outcome.max(if error.is_transient() { Outcome::Busy } else { Outcome::Unfinished });
    }

    say!(out, "{voided} voided");
    Ok(outcome)
}

async fn settle_hands(dealer: &Dealer, hands: &[OpenHand], out: &dyn Output) -> Result<Outcome, DealerError> {
    let hands: Vec<(TableId, u64)> = hands.iter().map(|hand| (hand.table, hand.hand)).collect();
    let round = dealer.settle_due(&hands).await?;
    for (table, hand, error) in &round.failed {
        say!(out, "table {table} hand {hand}: cannot be settled: {}", escape_for_terminal(&error.to_string()));
    }
    say!(out, "{} settled", round.settled);
    if round.busy > 0 {
        say!(out, "{} could not be settled, because their tables were busy: run this command again", round.busy);
        return Ok(Outcome::Busy);
    }
    Ok(if round.failed.is_empty() { Outcome::Done } else { Outcome::Unfinished })
}
