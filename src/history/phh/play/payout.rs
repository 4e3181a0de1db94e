//! Computes each player's final chips, and compares them with the file's `finishing_stacks`, `winnings` and `_rake`.

use super::{Game, showdown_actions};
use crate::engine::{Award, Seat};
use crate::history::phh::{ParsedHand, Unit};

/// The replay infers a rake only up to the pot divided by this number. If more chips are missing from the file's
/// winnings, the result is reported as wrong.
const RAKE_DIVISOR: i64 = 4;

/// Which of the `finishing_stacks` can be compared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ComparedStacks {
    /// The file has every final stack.
    All,
    /// Some stacks are unknown. Only the known stacks are compared, and there may be none.
    Known,
    /// The file has no `finishing_stacks`.
    Nothing,
}

impl ComparedStacks {
    pub(super) fn for_hand(parsed: &ParsedHand) -> ComparedStacks {
        match &parsed.stacks {
            None => ComparedStacks::Nothing,
            Some(stacks) if stacks.contains(&None) => ComparedStacks::Known,
            Some(_) => ComparedStacks::All,
        }
    }
}

/// One player's chips at the end of the hand.
struct PlayerChips {
    seat: Seat,
    /// The chips that the player did not put into the pot.
    behind: i64,
    won: i64,
}

pub(super) struct Payout {
    /// The chips of each player, in file order.
    accounts: Vec<PlayerChips>,
    rake: i64,
    is_unfinished: bool,
    pub implied_rake: Option<i64>,
}

/// Whether the file ends after the betting but before all players have shown. Such a file is recognised by finishing
/// stacks that do not include the pot.
pub(super) fn ends_before_showdown(parsed: &ParsedHand, game: &Game) -> bool {
    let live = game.hand.live();
    let recorded = &parsed.recorded;
    let lacks_show = live.len() > 1 && live.iter().any(|seat| showdown_actions(recorded, seat).next().is_none());
    let agree = |is_unfinished| Payout::compute(parsed, game, is_unfinished).stacks_agree(parsed);
    // A pot can also seem unpaid because it went to an unknown stack or was entirely taken as rake. To rule that out,
    // require that all stacks are known and that they differ from those after the payout.
    lacks_show && ComparedStacks::for_hand(parsed) == ComparedStacks::All && agree(true) && !agree(false)
}

impl Payout {
    pub(super) fn compute(parsed: &ParsedHand, game: &Game, is_unfinished: bool) -> Payout {
        // The engine may have continued dealing after the file ends. Ignore any awards that result from those cards.
        let awards = if is_unfinished { &[] } else { game.hand.awards() };
        let accounts = parsed.recorded.players.iter().map(|recorded| {
            let seat = recorded.seat;
            let kept = game.hand.player(seat).map_or(0, |player| player.brought.less(player.put_in).units());
            let shares = awards.iter().flat_map(|award| &award.shares).filter(|share| share.0 == seat);
            PlayerChips { seat, behind: kept + game.excess_wager(seat), won: shares.map(|share| share.1.units()).sum() }
        });
        let rake = awards.iter().map(|award| award.rake.units()).sum();
        let payout = Payout { accounts: accounts.collect(), rake, is_unfinished, implied_rake: None };
        payout.with_implied_rake(parsed, awards).unwrap_or(payout)
    }

    /// Returns the payout that the file's `winnings` field gives, provided that the file has no rake rules and a rake
    /// would explain its results.
    fn with_implied_rake(&self, parsed: &ParsedHand, awards: &[Award]) -> Option<Payout> {
        if parsed.recorded.rake.is_some() {
            return None;
        }
        let winnings = parsed.winnings.as_ref()?;
        let pot: i64 = self.accounts.iter().map(|account| account.won).sum();
        let rake = pot - winnings.iter().sum::<i64>();

        let paid = || self.accounts.iter().zip(winnings.iter().copied());
        let same_winners = paid().all(|(account, won)| won <= account.won && (won > 0) == (account.won > 0));
        // Players who split the same pots must pay the same rake, apart from one odd chip per pot.
        let pots = |seat| awards.iter().map(move |award| award.shares.iter().any(|share| share.0 == seat));
        let splits_evenly = paid().all(|(one, won)| {
            let mut partners = paid().filter(|(other, _)| pots(one.seat).eq(pots(other.seat)));
            partners.all(|(_, other)| won.abs_diff(other) <= awards.len() as u64)
        });
        if !(1..=pot / RAKE_DIVISOR).contains(&rake) || !same_winners || !splits_evenly {
            return None;
        }

        let accounts = paid().map(|(account, won)| PlayerChips { won, ..*account }).collect();
        let raked = Payout { accounts, rake, is_unfinished: false, implied_rake: Some(rake) };
        raked.stacks_agree(parsed).then_some(raked)
    }

    /// Returns each seat and its final stack, in seat order.
    pub(super) fn stacks(&self) -> Vec<(Seat, i64)> {
        let mut stacks: Vec<_> =
            self.accounts.iter().map(|account| (account.seat, account.behind + account.won)).collect();
        stacks.sort_unstable();
        stacks
    }

    /// Describes the first difference from the file.
    pub(super) fn describe_first_difference(&self, parsed: &ParsedHand) -> Option<String> {
        let Some(difference) = self.diff_stacks(parsed).or_else(|| self.diff_winnings(parsed)) else {
            let expected = parsed.recorded.expected.rake.filter(|&expected| expected != self.rake)?;
            return Some(format!("the rake is {}", describe_mismatch(parsed.unit, self.rake, expected)));
        };
        let has_short_ante = parsed.recorded.players.iter().any(|player| player.stack < parsed.recorded.ante);
        let cause = if self.is_unfinished {
            "; the actions end before the hand does"
        } else if has_short_ante && !parsed.trims_antes {
            "; a short ante wins only as much from each player (R8), but ante_trimming_status is not true"
        } else {
            ""
        };
        Some(difference + cause)
    }

    fn stacks_agree(&self, parsed: &ParsedHand) -> bool {
        self.diff_stacks(parsed).is_none()
    }

    fn diff_stacks(&self, parsed: &ParsedHand) -> Option<String> {
        self.accounts.iter().zip(parsed.stacks.as_ref()?).find_map(|(account, expected)| {
            let stack = account.behind + account.won;
            let expected = expected.filter(|&expected| expected != stack)?;
            let seat = parsed.seat_in_file(account.seat);
            Some(format!("seat {seat} ends with {}", describe_mismatch(parsed.unit, stack, expected)))
        })
    }

    fn diff_winnings(&self, parsed: &ParsedHand) -> Option<String> {
        let mut paid = self.accounts.iter().zip(parsed.winnings.as_ref()?);
        let (account, &expected) = paid.find(|(account, expected)| account.won != **expected)?;
        Some(format!(
            "the winnings of seat {} are {}",
            parsed.seat_in_file(account.seat),
            describe_mismatch(parsed.unit, account.won, expected)
        ))
    }
}

fn describe_mismatch(unit: Unit, actual: i64, expected: i64) -> String {
    let word = if actual > expected { "more" } else { "less" };
    let [actual, expected, difference] = [actual, expected, (actual - expected).abs()].map(|chips| unit.format(chips));
    format!("{actual}, the file says {expected} ({difference} {word})")
}
