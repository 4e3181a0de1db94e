//! The strategies of simulated players, both honest and cheating.

use std::sync::LazyLock;

use rand::{Rng, RngExt};

use crate::engine::{Action, CardSet, Chips, Hand, Legal, Low, PerSeat, Seat, Standing, Street, View};

/// The information that a player has when it is their turn.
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
    /// Builds a turn from the view of the player to act. Returns `None` if it is no player's turn.
    pub fn from_view(view: &View) -> Option<Turn> {
        let own = view.seats.iter().find(|seat| Some(seat.seat) == view.legal.seat)?;
        let mut boards = PerSeat::default();
        for other in view.seats.iter().filter(|other| other.seat != own.seat && other.standing != Standing::Folded) {
            boards[other.seat] = Some(other.board.iter().copied().collect());
        }
        let cards = own.board.iter().chain(&own.down).copied().chain(view.common).collect();
        let pot = view.total_pot;
        let small_bet = view.stakes.small_bet();
        Some(Turn { legal: view.legal, street: view.street, cards, boards, pot, wager: own.wager, small_bet })
    }

    /// Builds a turn directly from a hand, which is cheaper than building a view first. `cards` must hold all cards of
    /// the player whose turn it is.
    pub fn from_hand(hand: &Hand, cards: CardSet) -> Option<Turn> {
        let legal = hand.legal();
        let own = legal.seat?;
        let opponent = |seat| hand.player(seat).filter(|player| seat != own && !player.folded);
        let boards = PerSeat::from_fn(|seat| opponent(seat).map(|player| player.board().collect()));
        let pot = hand.total_pot();
        let wager = hand.player(own)?.wager;
        let small_bet = hand.stakes().small_bet();
        Some(Turn { legal, street: hand.street(), cards, boards, pot, wager, small_bet })
    }

    fn opponent_boards(&self) -> impl Iterator<Item = CardSet> {
        self.boards.iter().filter_map(|(_, board)| *board)
    }

    /// Whether it is sixth or seventh street, and the player has a better low than `other_cards`.
    fn is_ahead_late(&self, other_cards: CardSet) -> bool {
        self.street >= Street::Sixth && Low::of(self.cards) < Low::of(other_cards)
    }

    /// Returns the first of `actions` that is legal.
    fn first_legal_action(&self, actions: &[Action]) -> Option<Action> {
        actions.iter().copied().find(|&action| self.legal.offer(action).is_some())
    }

    fn check_or_fold(&self) -> Action {
        self.first_legal_action(&[Action::Check, Action::BringIn, Action::Show]).unwrap_or(Action::Fold)
    }

    /// Calls if there is a bet, and checks otherwise.
    pub fn check_or_call(&self) -> Action {
        self.first_legal_action(&[Action::Call]).unwrap_or_else(|| self.check_or_fold())
    }

    /// Checks or calls. On seventh street, folds instead of calling unless the player has five different ranks from the
    /// ace (1) up to `rank`.
    pub fn call_unless_draw_missed(&self, rank: u8) -> Action {
        let has_low = (self.cards.ranks() & ((1 << rank) - 1)).count_ones() >= 5;
        if self.street < Street::Seventh || has_low { self.check_or_call() } else { self.check_or_fold() }
    }

    fn bet_or_raise(&self) -> Action {
        self.first_legal_action(&[Action::BringIn, Action::Complete, Action::Bet, Action::Raise])
            .unwrap_or_else(|| self.check_or_call())
    }
}

/// A player's skill and habits, each from 0 to 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Style {
    /// How accurately the player judges their hand.
    pub skill: f64,
    /// The player's tendency to call.
    pub looseness: f64,
    /// The player's tendency to bet and to bluff.
    pub aggression: f64,
}

impl Style {
    /// Creates a random style with the given skill. Weak players tend to be loose and passive.
    pub fn random(skill: f64, random: &mut impl Rng) -> Style {
        let looseness = 0.4 * (1.0 - skill) + random.random_range(0.0..0.6);
        Style { skill, looseness, aggression: 0.25 * skill + random.random_range(0.0..0.75) }
    }

    /// Returns this style with random variation for one session. Occasionally the player is on tilt.
    #[must_use]
    pub fn vary_for_session(self, random: &mut impl Rng) -> Style {
        let tilt = if random.random_bool(0.05) { 0.3 } else { 0.0 };
        let mut vary = |habit: f64| (habit + tilt + random.random_range(-0.1..0.1)).clamp(0.0, 1.0);
        Style { looseness: vary(self.looseness), aggression: vary(self.aggression), ..self }
    }

    /// Adapts this style to an opponent. A skilled player calls an aggressive opponent more often, and bets more often
    /// against a tight one.
    #[must_use]
    pub fn adapt_to(self, other: Style) -> Style {
        let adapt = |habit: f64, by: f64| (habit + 0.4 * self.skill * by).clamp(0.0, 1.0);
        let looseness = adapt(self.looseness, other.aggression - 0.5);
        Style { looseness, aggression: adapt(self.aggression, 0.5 - other.looseness), ..self }
    }

    /// Chooses an honest action, which is always legal.
    pub fn choose_action(self, turn: &Turn, random: &mut impl Rng) -> Action {
        let odds = turn.opponent_boards().map(|board| odds_against_board(turn.street, turn.cards, board));
        let (worst, all) = odds.fold((0.0, 0.0), |(worst, all), odds| (odds.max(worst), all + odds));
        let error = (random.random::<f64>() - random.random::<f64>()) * (0.3 - 0.25 * self.skill);
        // Count the strongest opponent fully and the others only slightly, because most of the others will fold.
        let equity = 1.0 / (1.0 + worst + 0.1 * (all - worst)) + error;

        let price = turn.legal.offer(Action::Call).map_or(Chips::ZERO, |offer| offer.to);
        let bets = ratio(price, turn.small_bet) / if turn.street < Street::Fifth { 1.0 } else { 2.0 };
        let for_value = equity > 0.58 - 0.16 * self.aggression + 0.14 * bets.floor();
        let bluff = self.aggression * if bets < 1.0 { 0.4 * equity } else { 0.03 };
        if random.random::<f64>() < if for_value { 0.45 + 0.55 * self.aggression } else { bluff } {
            return turn.bet_or_raise();
        }

        let owed = price.less(turn.wager);
        // An early call needs extra equity, because it also commits the player to later bets.
        let later = [0.3, 0.22, 0.18, 0.12, 0.08][turn.street as usize];
        let needed = 0.8 * ratio(owed, turn.pot + owed) + later * (1.25 - 0.8 * self.looseness);
        if for_value || equity > needed { turn.check_or_call() } else { turn.check_or_fold() }
    }
}

#[expect(clippy::cast_precision_loss, reason = "a player only estimates")]
fn ratio(part: Chips, whole: Chips) -> f64 {
    part.units() as f64 / whole.units().max(1) as f64
}

/// A strategy with which a cheater helps a partner in one hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cheat {
    /// Follows the partner into the pot, builds the pot once only the two remain, and folds before the showdown.
    BuildAndFold,
    /// Knows the partner's cards. Calls to the end with the worse hand, and gives up with the better hand. Never
    /// raises.
    PayOff,
    /// Chooses starting hands as usual. When alone with the partner after third street, always bets and never folds.
    Collect,
    /// Neither bets nor raises when alone with the partner.
    SoftPlay,
    /// Raises at every turn, and folds on seventh street.
    RaiseAndFold,
    /// Raises at every turn while the partner is in the pot.
    Raise,
}

/// The bits of the ranks from ace to ten in [`CardSet::ranks`].
const ACE_TO_TEN: u16 = 0x3ff;

/// Whether a cheater stays in with the partner while a third player is also in the pot.
fn follows_into_multiway_pot(street: Street, partner_cards: CardSet) -> bool {
    match street {
        // The partner signals a good start: three different ranks, none above ten.
        Street::Third => (partner_cards.ranks() & ACE_TO_TEN).count_ones() == 3,
        Street::Fourth => true,
        // These streets have big bets, which the third player might win.
        Street::Fifth | Street::Sixth | Street::Seventh => false,
    }
}

impl Cheat {
    /// Returns the action that replaces the `honest` action. The partner sits at `partner`.
    pub fn choose_action(
        self,
        turn: &Turn,
        honest: Action,
        partner: Seat,
        partner_cards: CardSet,
        random: &mut impl Rng,
    ) -> Action {
        let partner_has_folded = turn.boards[partner].is_none();
        if partner_has_folded {
            return honest;
        }

        let heads_up = turn.opponent_boards().count() == 1;
        let after_third = turn.street > Street::Third;

        match self {
            Cheat::BuildAndFold if heads_up => {
                if turn.street == Street::Seventh {
                    turn.check_or_fold()
                } else if random.random_bool(0.5) {
                    turn.bet_or_raise()
                } else {
                    turn.check_or_call()
                }
            }
            Cheat::PayOff if heads_up => {
                if turn.is_ahead_late(partner_cards) {
                    turn.check_or_fold()
                } else {
                    turn.check_or_call()
                }
            }
            Cheat::BuildAndFold | Cheat::PayOff if follows_into_multiway_pot(turn.street, partner_cards) => {
                turn.check_or_call()
            }
            Cheat::Collect if heads_up && after_third && turn.legal.offer(Action::Bet).is_some() => Action::Bet,
            Cheat::Collect if heads_up && after_third && honest == Action::Fold => turn.check_or_call(),
            Cheat::SoftPlay if heads_up && honest != Action::Fold => turn.check_or_call(),
            Cheat::RaiseAndFold if turn.street == Street::Seventh => turn.check_or_fold(),
            Cheat::RaiseAndFold | Cheat::Raise => turn.bet_or_raise(),
            _ => honest,
        }
    }
}

// A simulated player's rough estimate of the odds of winning. It ignores suits and dead cards.

const RANKS: u8 = 13;
const RANK_SETS: usize = 1 << RANKS;
/// A simulated player assumes that an opponent's first two cards are no higher than this rank.
const PLAYABLE_RANKS: u8 = 10;

/// The mean score at the showdown for each set of ranks. Lower is better.
struct Scores {
    /// The scores for a player whose cards are all known.
    known: Vec<f64>,
    /// The scores for a player who also has two unknown down cards, which are assumed to be within `PLAYABLE_RANKS`.
    guessed: Vec<f64>,
}

/// The score tables, indexed by the number of cards still to be dealt.
static SCORES: LazyLock<Vec<Scores>> = LazyLock::new(|| {
    let known = std::iter::successors(Some((0..RANK_SETS).map(score_ranks).collect::<Vec<_>>()), |s| {
        Some(scores_before_draw(s, RANKS))
    });
    known
        .take(5)
        .map(|known| Scores {
            guessed: scores_before_draw(&scores_before_draw(&known, PLAYABLE_RANKS), PLAYABLE_RANKS),
            known,
        })
        .collect()
});

/// Scores a set of ranks, mainly by the highest of its five lowest ranks. If the set has fewer than five ranks, each
/// missing one counts as worse than a king.
fn score_ranks(ranks: usize) -> f64 {
    let lowest = (0..RANKS).filter(|rank| ranks >> rank & 1 == 1).chain(RANKS..);
    lowest.zip([0.0, 0.01, 0.04, 0.15, 0.9]).map(|(rank, weight)| f64::from(rank) * weight).sum()
}

/// Computes the mean score of each set of ranks before one more card is drawn. The card comes from the lowest `ranks`
/// ranks, and `after` holds the scores after the draw.
fn scores_before_draw(after: &[f64], ranks: u8) -> Vec<f64> {
    let mean = |held: usize| {
        let left = |rank: u8| if held >> rank & 1 == 1 { 3.0 } else { 4.0 };
        (0..ranks).map(|rank| left(rank) * after[held | 1 << rank]).sum::<f64>() / (0..ranks).map(left).sum::<f64>()
    };
    (0..RANK_SETS).map(mean).collect()
}

/// Estimates the odds that a player who holds `own` loses to an opponent who shows `board`.
fn odds_against_board(street: Street, own: CardSet, board: CardSet) -> f64 {
    let to_come = Street::Seventh as usize - street as usize;
    let own = SCORES[to_come].known[usize::from(own.ranks())];
    let other = SCORES[to_come.max(1)].guessed[usize::from(board.ranks())];
    ((own - other) / [1.0, 1.1, 1.3, 1.5, 1.6][to_come]).exp()
}
