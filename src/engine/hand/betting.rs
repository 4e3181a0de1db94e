//! The rules of a betting round (R12 to R22): the price to call, full raises, the cap, and the legal actions with their
//! amounts.

use super::event::{Action, Street};
use super::{Due, Hand};
use crate::engine::rules::HeadsUpCap;
use crate::engine::values::chips::Chips;
use crate::engine::values::seat::{Seat, SeatSet};

/// A legal action and its amount. In fixed limit, each action has exactly one valid amount.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Offer {
    /// The action that the player may take.
    pub action: Action,
    /// The player's total in this round after the action, or zero if the action moves no chips.
    pub to: Chips,
    /// Whether the action puts the player all-in.
    pub all_in: bool,
}

/// The legal actions of the player to act. Empty if it is nobody's turn.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Legal {
    /// The seat whose turn it is, if any.
    pub seat: Option<Seat>,
    offers: [Option<Offer>; 3],
}

impl Legal {
    /// Builds the legal actions of `seat` from the offers that a client has received. Keeps at most three offers.
    pub fn of(seat: Option<Seat>, offers: impl Iterator<Item = Offer>) -> Legal {
        let mut legal = Legal { seat, ..Legal::default() };
        offers.for_each(|offer| legal.add_offer(offer.action, offer.to, offer.all_in));
        legal
    }

    /// Returns the offers in a fixed order: fold first, then check, call or bring-in, and then complete, bet or raise.
    /// At showdown, the order is show, then muck.
    pub fn offers(&self) -> impl Iterator<Item = Offer> + '_ {
        self.offers.iter().flatten().copied()
    }

    /// Returns the offer for `action`, or `None` if the action is not legal.
    pub fn offer(&self, action: Action) -> Option<Offer> {
        self.offers().find(|offer| offer.action == action)
    }

    fn add_offer(&mut self, action: Action, to: Chips, all_in: bool) {
        if let Some(free) = self.offers.iter_mut().find(|offer| offer.is_none()) {
            *free = Some(Offer { action, to, all_in });
        }
    }

    fn add_offer_without_chips(&mut self, action: Action) {
        self.add_offer(action, Chips::ZERO, false);
    }
}

impl Round {
    /// Starts the betting round for the hand's current street.
    pub(in crate::engine) fn for_current_street(hand: &Hand) -> Round {
        let heads_up = hand.rules().heads_up_cap == HeadsUpCap::NotHeadsUp && hand.able().len() == 2;
        Round { uncapped: heads_up, opened: hand.street > Street::Third, ..Round::default() }
    }
}

impl Hand {
    /// Returns the bet size of the current street (R5), which is the unit of the half-bet rule (R19).
    pub(super) fn street_bet(&self) -> Chips {
        if self.street < Street::Fifth { self.stakes().small_bet() } else { self.stakes().big_bet() }
    }

    /// Returns the round total that the player must reach to call.
    fn call_amount(&self, seat: Seat) -> Chips {
        let Some(post) = self.round.short_post else { return self.round.highest };
        // R14: after a short bring-in, the last player with chips has to match only the amount posted, unless an
        // opponent who is still in the hand has put in more.
        let is_last_with_chips = self.able() == SeatSet::from_iter([seat]);
        let contested = self.players().any(|(other, player)| other != seat && !player.folded && player.wager > post);
        if is_last_with_chips && !contested { post } else { self.round.highest }
    }

    /// Returns the next player clockwise after `from` who has a decision to make (R20, R22).
    pub(super) fn next_to_bet(&self, from: Seat) -> Option<Seat> {
        let able = self.able();
        let owes = |seat: Seat| self.players[seat].is_some_and(|player| player.wager < self.call_amount(seat));
        let undecided = |seat: Seat| self.players[seat].is_some_and(|player| !player.acted);
        from.clockwise()
            .filter(|&seat| able.contains(seat))
            .find(|&seat| owes(seat) || able.len() > 1 && undecided(seat))
    }

    /// Returns the legal actions and their amounts. Players are shown this list, and the engine accepts exactly these
    /// actions (promise 1 in `docs/guarantees.md`).
    pub fn legal(&self) -> Legal {
        match self.due {
            Due::Bet(seat) => self.legal_bets(seat),
            Due::Choice(seat) => {
                let mut legal = Legal { seat: Some(seat), ..Legal::default() };
                legal.add_offer_without_chips(Action::Show);
                legal.add_offer_without_chips(Action::Muck);
                legal
            }
            _ => Legal::default(),
        }
    }

    fn legal_bets(&self, seat: Seat) -> Legal {
        let mut legal = Legal { seat: Some(seat), ..Legal::default() };
        let Some(player) = self.player(seat) else { return legal };
        let all_in_total = player.wager + player.stack;
        if !self.round.opened {
            return self.legal_bring_in_actions(legal, all_in_total);
        }

        let price = self.call_amount(seat);
        if player.wager < price {
            legal.add_offer_without_chips(Action::Fold);
            legal.add_offer(Action::Call, price.min(all_in_total), all_in_total <= price);
        } else {
            if self.rules().fold_without_bet {
                legal.add_offer_without_chips(Action::Fold);
            }
            legal.add_offer_without_chips(Action::Check);
        }

        if self.raise_restriction(seat).is_none() {
            let bet = self.street_bet();
            let to = (self.round.full_level + bet).min(all_in_total);
            legal.add_offer(self.round.classify_raise(to, bet, self.street), to, to == all_in_total);
        }
        legal
    }

    /// Returns the opener's choices on third street (R12). Completing raises the wager to the small bet.
    fn legal_bring_in_actions(&self, mut legal: Legal, all_in_total: Chips) -> Legal {
        if self.rules().bring_in_may_fold {
            legal.add_offer_without_chips(Action::Fold);
        }
        let bring_in = self.stakes().bring_in();
        let small_bet = self.stakes().small_bet();
        legal.add_offer(Action::BringIn, bring_in.min(all_in_total), all_in_total <= bring_in);
        if all_in_total > bring_in {
            legal.add_offer(Action::Complete, small_bet.min(all_in_total), all_in_total <= small_bet);
        }
        legal
    }

    /// Returns the reason why the player may not bet or raise, or `None` if they may.
    pub(super) fn raise_restriction(&self, seat: Seat) -> Option<RaiseRestriction> {
        let player = self.player(seat)?;
        if self.able().iter().all(|other| other == seat) {
            // R22: there is no opponent left to bet against.
            return Some(RaiseRestriction::OpponentsAllIn);
        }
        if self.round.is_capped(self.rules().max_raises) {
            // R17: the round is capped.
            return Some(RaiseRestriction::Cap);
        }
        if player.betting_closed && self.round.highest.less(player.wager).double() < self.street_bet() {
            // R19: a short all-in does not reopen the betting.
            return Some(RaiseRestriction::NotReopened);
        }
        // A player cannot raise if calling takes all their chips (R18).
        (player.wager + player.stack <= self.round.highest).then_some(RaiseRestriction::ShortStack)
    }

    /// Records a wager and updates the round. `to` must be the amount of a legal offer.
    pub(super) fn record_wager(&mut self, seat: Seat, action: Action, to: Chips) {
        let bet = self.street_bet();
        if let Some(player) = self.player_mut(seat) {
            player.increase_wager_to(to);
        }
        self.mark_acted(seat);

        match action {
            Action::BringIn => {
                let bring_in = self.stakes().bring_in();
                self.opener = Some(seat);
                self.round.opened = true;
                // R14: other players must call the full bring-in, even if the opener posted less.
                self.round.highest = bring_in;
                self.round.short_post = (to < bring_in).then_some(to);
            }
            Action::Complete | Action::Bet | Action::Raise => self.record_raise(seat, to, bet),
            _ => {}
        }
    }

    fn record_raise(&mut self, seat: Seat, to: Chips, bet: Chips) {
        let reopens_betting = to.less(self.round.last_increase).double() >= bet;
        if self.round.is_full_raise(to, bet) {
            self.round.full_level = to;
            self.round.levels += 1;
        }

        self.round.highest = to;
        self.round.last_increase = to;
        self.round.opened = true;
        self.round.short_post = None;

        self.raise_count += 1;
        let mark = Some((self.street, self.raise_count));
        if let Some(player) = self.player_mut(seat) {
            player.aggression = mark;
        }

        if reopens_betting {
            for (other, player) in self.players.iter_mut() {
                if let Some(player) = player.as_mut().filter(|_| other != seat) {
                    player.betting_closed = false;
                }
            }
        }
    }

    pub(super) fn mark_acted(&mut self, seat: Seat) {
        if let Some(player) = self.player_mut(seat) {
            player.acted = true;
            player.betting_closed = true;
        }
    }
}

/// The reason why a player may not bet or raise.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RaiseRestriction {
    /// All remaining opponents are all-in (R22).
    OpponentsAllIn,
    /// The round has reached the cap on raises (R17).
    Cap,
    /// There has been no full bet or raise since the player acted (R19).
    NotReopened,
    /// The player has no more chips than a call costs (R18).
    ShortStack,
}

/// The state of a betting round, including the amounts that decide whether a short all-in counts as a full raise (R19).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Round {
    /// The total wager after the last full bet or raise. The bring-in does not change it.
    pub(super) full_level: Chips,
    /// The highest wager, which a player must match to call.
    pub(super) highest: Chips,
    /// The total wager after the last bet or raise, whether or not it was full. The bring-in does not count.
    pub(super) last_increase: Chips,
    /// The number of bets and raises that count towards the cap.
    pub(super) levels: u32,
    /// Whether this round has no cap (R17).
    pub(super) uncapped: bool,
    /// Whether a player has posted the bring-in or completed. Always true after third street.
    pub(super) opened: bool,
    /// The amount posted by an opener who could not cover the bring-in (R14). Cleared by the first completion or raise.
    pub(super) short_post: Option<Chips>,
}

impl Round {
    /// Whether the round has reached the cap on raises (R17).
    pub(super) fn is_capped(&self, max_raises: u8) -> bool {
        !self.uncapped && self.levels > u32::from(max_raises)
    }

    /// Whether a raise to `to` counts as full. It does if it is at least half a bet above the last full bet or raise
    /// (R19).
    pub(super) fn is_full_raise(&self, to: Chips, bet: Chips) -> bool {
        to.less(self.full_level).double() >= bet
    }

    /// Classifies an increase to `to` as a bet, a completion or a raise.
    pub(in crate::engine) fn classify_raise(&self, to: Chips, bet: Chips, street: Street) -> Action {
        if street > Street::Third && self.highest.is_zero() {
            Action::Bet
        } else if self.is_full_raise(to, bet) && self.highest > self.full_level {
            Action::Complete
        } else {
            Action::Raise
        }
    }
}
