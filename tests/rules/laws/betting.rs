//! The betting rules of the reference implementation (R10 to R22). Derives whose turn it is, and what that player may
//! do, from the list of all actions in the round.

use razz_dealer::internal::engine::{Action, Chips, HeadsUpCap, Offer, Seat, Suit, SuitOrder};

use super::reference::{PlayerState, Reference, RoundAction, units};

/// The betting levels of a round (R19). `full` is the last full level, and `highest` is the current price.
struct BettingLevels {
    full: i64,
    highest: i64,
    count: usize,
    /// For each action, whether it was a full increase over the previous increase.
    is_full_increase: Vec<bool>,
    increased: bool,
}

const fn is_increase(act: &RoundAction) -> bool {
    matches!(act.action, Action::Complete | Action::Bet | Action::Raise)
}

impl Reference {
    /// Returns the bet size of the current street (R5).
    fn bet_size(&self) -> i64 {
        units(self.stakes.small_bet()) * if self.street < 5 { 1 } else { 2 }
    }

    fn levels(&self) -> BettingLevels {
        let bet = self.bet_size();
        let mut levels =
            BettingLevels { full: 0, highest: 0, count: 0, is_full_increase: Vec::new(), increased: false };
        let mut last = 0;

        for act in &self.acts {
            let increase = is_increase(act);
            levels.is_full_increase.push(increase && 2 * (act.to - last) >= bet);
            if act.action == Action::BringIn {
                // R14: the price is the full bring-in, even if less was posted.
                levels.highest = units(self.stakes.bring_in());
            }
            if increase {
                if 2 * (act.to - levels.full) >= bet {
                    levels.full = act.to;
                    levels.count += 1;
                }
                (levels.highest, last, levels.increased) = (act.to, act.to, true);
            }
        }
        levels
    }

    /// Returns the player to act, if there is one (R12, R13, R20, R22, R26).
    pub fn seat_to_act(&self) -> Option<Seat> {
        let able = self.active_count();
        let not_opened = self.street == 3 && self.acts.iter().all(|act| act.action == Action::Fold);
        if self.acts.is_empty() || not_opened {
            if able < 2 || self.live_players().count() < 2 {
                return None;
            }
            let first = match self.acts.last() {
                Some(folded) => folded.seat,
                None if self.street == 3 => self.highest_door_seat(),
                None => self.lowest_board_seat(),
            };
            if self.player(first).can_act() {
                return Some(first);
            }
            return self.clockwise(first).find(|player| player.can_act()).map(|player| player.seat);
        }

        if self.live_players().count() < 2 {
            return None;
        }
        let last = self.acts.last()?.seat;
        let has_acted = |seat: Seat| self.acts.iter().any(|act| act.seat == seat);
        self.clockwise(last)
            .filter(|player| player.can_act())
            .find(|player| player.wager < self.price_to_call(player) || able > 1 && !has_acted(player.seat))
            .map(|player| player.seat)
    }

    /// Returns the live seat with the highest door card, breaking ties by suit (R10, R11).
    fn highest_door_seat(&self) -> Seat {
        let suits = match self.rules.suit_order {
            SuitOrder::SpadesHigh => [Suit::Clubs, Suit::Diamonds, Suit::Hearts, Suit::Spades],
            SuitOrder::ClubsHigh => [Suit::Spades, Suit::Hearts, Suit::Diamonds, Suit::Clubs],
        };
        let door = |player: &&PlayerState| {
            let card = player.up[0];
            (card.rank().index(), suits.iter().position(|&suit| suit == card.suit()))
        };
        self.live_players().max_by_key(door).expect("somebody is in").seat
    }

    /// Returns the total that this player must wager in the round to stay in (R14, R15).
    fn price_to_call(&self, player: &PlayerState) -> i64 {
        let levels = self.levels();
        let post = self.acts.iter().find(|act| act.action == Action::BringIn).map(|act| act.to);
        match post {
            Some(post) if !levels.increased => {
                let sole = self.active_count() == 1 && player.can_act();
                let contested = self
                    .live_players()
                    .any(|other| other.seat != player.seat && other.is_all_in() && other.wager > post);
                if sole && !contested { post.min(levels.highest) } else { levels.highest }
            }
            _ => levels.highest,
        }
    }

    /// Returns the legal actions of `seat`, in the order in which the engine offers them.
    pub fn offers(&self, seat: Seat) -> Vec<Offer> {
        let player = self.player(seat);
        let everything = player.wager + player.stack;
        let offer = |action: Action, to: i64| {
            let to = to.min(everything);
            Offer { action, to: Chips::new(to).expect("an amount"), all_in: to == everything }
        };
        let free = |action: Action| Offer { action, to: Chips::ZERO, all_in: false };
        let bring_in = units(self.stakes.bring_in());
        let small_bet = units(self.stakes.small_bet());

        let mut offers = Vec::new();
        if self.street == 3 && self.acts.iter().all(|act| act.action == Action::Fold) {
            if self.rules.bring_in_may_fold {
                offers.push(free(Action::Fold));
            }
            offers.push(offer(Action::BringIn, bring_in));
            if everything > bring_in {
                offers.push(offer(Action::Complete, small_bet));
            }
            return offers;
        }

        let price = self.price_to_call(player);
        if player.wager < price {
            offers.extend([free(Action::Fold), offer(Action::Call, price)]);
        } else {
            offers.extend(self.rules.fold_without_bet.then(|| free(Action::Fold)));
            offers.push(free(Action::Check));
        }

        let levels = self.levels();
        if self.may_increase(player, &levels) {
            let to = (levels.full + self.bet_size()).min(everything);
            offers.push(offer(self.classify_increase(to, &levels), to));
        }
        offers
    }

    fn may_increase(&self, player: &PlayerState, levels: &BettingLevels) -> bool {
        // R18: an increase must go above the highest wager.
        let has_more = player.wager + player.stack > levels.highest;
        // R22: an opponent must be able to respond.
        let opponents = self.players.iter().any(|other| other.seat != player.seat && other.can_act());
        // R17: the number of raises is capped, unless the house rules exempt heads-up rounds.
        let uncapped = self.rules.heads_up_cap == HeadsUpCap::NotHeadsUp && self.active_at_start == 2;
        let below_cap = uncapped || levels.count < 1 + usize::from(self.rules.max_raises);
        // R19: a player who has already acted may raise again only if the betting was reopened.
        let reopened = match self.acts.iter().rposition(|act| act.seat == player.seat) {
            None => true,
            Some(own) => {
                levels.is_full_increase[own + 1..].contains(&true)
                    || 2 * (levels.highest - player.wager) >= self.bet_size()
            }
        };

        has_more && opponents && below_cap && reopened
    }

    /// Classifies an increase to `to` as a bet, a completion or a raise (R19).
    fn classify_increase(&self, to: i64, levels: &BettingLevels) -> Action {
        let full = 2 * (to - levels.full) >= self.bet_size();
        match (levels.highest, full) {
            (0, _) => Action::Bet,
            (highest, true) if highest != levels.full => Action::Complete,
            _ => Action::Raise,
        }
    }
}
