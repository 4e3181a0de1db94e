//! How a simulated player decides, honestly or not.

use rand::{Rng, RngExt};

use super::odds;
use crate::engine::{Action, CardSet, Chips, Hand, Legal, Low, PerSeat, Seat, Standing, Street, View};

/// What the player to act can see.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Turn {
    legal: Legal,
    street: Street,
    cards: CardSet,
    /// The boards of the opponents who have not folded.
    boards: PerSeat<Option<CardSet>>,
    pot: Chips,
    wager: Chips,
    small_bet: Chips,
}

impl Turn {
    /// From the view of the player to act. `None` if it is nobody's turn.
    pub fn of_view(view: &View) -> Option<Turn> {
        let own = view.seats.iter().find(|seat| Some(seat.seat) == view.legal.seat)?;
        let mut boards = PerSeat::default();
        for other in view.seats.iter().filter(|other| other.seat != own.seat && other.standing != Standing::Folded) {
            boards[other.seat] = Some(other.board.iter().copied().collect());
        }
        let cards = own.board.iter().chain(&own.down).copied().chain(view.common).collect();
        let (pot, small_bet) = (view.total_pot, view.stakes.small_bet());
        Some(Turn { legal: view.legal, street: view.street, cards, boards, pot, wager: own.wager, small_bet })
    }

    /// The same without the cost of a view. `cards` are all cards of the player to act.
    pub fn of_hand(hand: &Hand, cards: CardSet) -> Option<Turn> {
        let legal = hand.legal();
        let own = legal.seat?;
        let opponent = |seat| hand.player(seat).filter(|player| seat != own && !player.folded);
        let boards = PerSeat::from_fn(|seat| opponent(seat).map(|player| player.board().collect()));
        let (pot, wager, small_bet) = (hand.total_pot(), hand.player(own)?.wager, hand.stakes().small_bet());
        Some(Turn { legal, street: hand.street(), cards, boards, pot, wager, small_bet })
    }

    fn opponents(&self) -> impl Iterator<Item = CardSet> {
        self.boards.iter().filter_map(|(_, board)| *board)
    }

    /// The first of these actions that is legal.
    fn first(&self, actions: &[Action]) -> Option<Action> {
        actions.iter().copied().find(|&action| self.legal.offer(action).is_some())
    }

    fn give_up(&self) -> Action {
        self.first(&[Action::Check, Action::BringIn, Action::Show]).unwrap_or(Action::Fold)
    }

    pub(super) fn stay(&self) -> Action {
        self.first(&[Action::Call]).unwrap_or_else(|| self.give_up())
    }

    /// Checks or calls, but gives up on seventh street without five different ranks from the ace (1) to `rank`.
    pub(super) fn chase(&self, rank: u8) -> Action {
        let has_low = (self.cards.ranks() & ((1 << rank) - 1)).count_ones() >= 5;
        if self.street < Street::Seventh || has_low { self.stay() } else { self.give_up() }
    }

    fn attack(&self) -> Action {
        self.first(&[Action::BringIn, Action::Complete, Action::Bet, Action::Raise]).unwrap_or_else(|| self.stay())
    }
}

/// A player's skill and habits. Each is from 0 to 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Style {
    /// How well they judge their hand.
    pub skill: f64,
    /// How much they like to call.
    pub looseness: f64,
    /// How much they like to bet and to bluff.
    pub aggression: f64,
}

impl Style {
    /// A random style with this skill. Weak players tend to be loose and passive.
    pub fn random(skill: f64, random: &mut impl Rng) -> Style {
        let looseness = 0.4 * (1.0 - skill) + random.random_range(0.0..0.6);
        Style { skill, looseness, aggression: 0.25 * skill + random.random_range(0.0..0.75) }
    }

    /// The style of one session: moods differ, and now and then a player is on tilt.
    pub(super) fn in_a_mood(self, random: &mut impl Rng) -> Style {
        let tilt = if random.random_bool(0.05) { 0.3 } else { 0.0 };
        let mut vary = |habit: f64| (habit + tilt + random.random_range(-0.1..0.1)).clamp(0.0, 1.0);
        Style { looseness: vary(self.looseness), aggression: vary(self.aggression), ..self }
    }

    /// Good players know the regulars. They call an aggressive one more often, and push a tight one.
    pub(super) fn against(self, other: Style) -> Style {
        let adapt = |habit: f64, by: f64| (habit + 0.4 * self.skill * by).clamp(0.0, 1.0);
        let looseness = adapt(self.looseness, other.aggression - 0.5);
        Style { looseness, aggression: adapt(self.aggression, 0.5 - other.looseness), ..self }
    }

    /// The honest action. It is always legal.
    pub fn act(self, turn: &Turn, random: &mut impl Rng) -> Action {
        let odds = turn.opponents().map(|board| odds::against(turn.street, turn.cards, board));
        let (worst, all) = odds.fold((0.0, 0.0), |(worst, all), odds| (odds.max(worst), all + odds));
        let error = (random.random::<f64>() - random.random::<f64>()) * (0.3 - 0.25 * self.skill);
        // Most of the other opponents will fold.
        let equity = 1.0 / (1.0 + worst + 0.1 * (all - worst)) + error;

        let price = turn.legal.offer(Action::Call).map_or(Chips::ZERO, |offer| offer.to);
        let bets = ratio(price, turn.small_bet) / if turn.street < Street::Fifth { 1.0 } else { 2.0 };
        let for_value = equity > 0.58 - 0.16 * self.aggression + 0.14 * bets.floor();
        let bluff = self.aggression * if bets < 1.0 { 0.4 * equity } else { 0.03 };
        if random.random::<f64>() < if for_value { 0.45 + 0.55 * self.aggression } else { bluff } {
            return turn.attack();
        }
        let owed = price.less(turn.wager);
        // An early call also commits to later bets.
        let later = [0.3, 0.22, 0.18, 0.12, 0.08][turn.street as usize];
        let needed = 0.8 * ratio(owed, turn.pot + owed) + later * (1.25 - 0.8 * self.looseness);
        if for_value || equity > needed { turn.stay() } else { turn.give_up() }
    }
}

#[expect(clippy::cast_precision_loss, reason = "a player only estimates")]
fn ratio(part: Chips, whole: Chips) -> f64 {
    part.units() as f64 / whole.units().max(1) as f64
}

/// What a cheater does for a partner in one hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cheat {
    /// Follows the partner into the pot, builds it when they are alone, and folds before the showdown.
    BuildAndFold,
    /// Knows the partner's cards. Calls to the end with the worse hand, and gives up the better one. Never raises.
    PayOff,
    /// Chooses starting hands as usual. Alone with the partner after that, bets and never folds.
    Collect,
    /// Neither bets nor raises when alone with the partner.
    Spare,
    /// Raises at every turn, and folds on seventh street.
    RaiseAndFold,
    /// Raises at every turn while the partner is in the pot.
    Raise,
}

impl Cheat {
    /// The action in place of the `honest` one. The partner sits at `partner` and holds `cards`.
    pub fn act(self, turn: &Turn, honest: Action, partner: Seat, cards: CardSet, random: &mut impl Rng) -> Action {
        if turn.boards[partner].is_none() {
            return honest;
        }
        let (alone, late) = (turn.opponents().count() == 1, turn.street > Street::Third);
        // On third street, the partner signals three different cards up to a ten.
        let follows = late || alone || (cards.ranks() & 0x3ff).count_ones() == 3;
        let is_ahead = turn.street >= Street::Sixth && Low::of(turn.cards) < Low::of(cards);
        match self {
            Cheat::BuildAndFold if turn.street == Street::Seventh && alone => turn.give_up(),
            Cheat::BuildAndFold if alone && random.random_bool(0.5) => turn.attack(),
            Cheat::PayOff if alone && is_ahead => turn.give_up(),
            // With a third player in the pot, the big bets might go to the wrong one.
            Cheat::BuildAndFold | Cheat::PayOff if follows && (alone || turn.street < Street::Fifth) => turn.stay(),
            Cheat::Collect if alone && late && turn.legal.offer(Action::Bet).is_some() => Action::Bet,
            Cheat::Collect if alone && late && honest == Action::Fold => turn.stay(),
            Cheat::Spare if alone && honest != Action::Fold => turn.stay(),
            Cheat::RaiseAndFold if turn.street == Street::Seventh => turn.give_up(),
            Cheat::RaiseAndFold | Cheat::Raise => turn.attack(),
            _ => honest,
        }
    }
}
