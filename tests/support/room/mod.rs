//! A simulated card room that runs on the engine alone. It has players of different skill, honest friends, and
//! cheaters, and is used to evaluate the reports on suspicious pairs and quick losses. The same [`Plan`] always
//! produces the same hands.

mod newcomer;
mod session;

use chacha20::ChaCha8Rng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

pub use newcomer::{Newcomer, NewcomerStrategy};
use razz_dealer::internal::engine::{Event, Hand};
use razz_dealer::internal::lab::strategy::{Cheat, Style, Turn};
use session::{SeatedPlayer, Session};

/// The number of hands in a session, during which a table keeps the same players.
pub const SESSION_HANDS: usize = 50;
const TABLE_SIZES: [usize; 12] = [2, 3, 4, 5, 6, 6, 7, 7, 8, 8, 8, 8];
const SMALL_BETS: [i64; 3] = [20, 100, 1000];

/// The relationship between two players.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Relationship {
    /// The two players often sit together, and play honestly.
    Friends,
    /// Like `Friends`, but the first player is very weak and the second is very strong.
    UnequalFriends,
    /// The first player dumps chips to the second with [`Cheat::BuildAndFold`].
    DumpByFolding,
    /// The first player dumps chips to the second with [`Cheat::PayOff`].
    DumpByCalling,
    /// Both players use [`Cheat::SoftPlay`].
    SoftPlay,
}

impl Relationship {
    /// Returns the strategy that each of the two players uses when cheating, or `None` for an honest pair.
    pub const fn cheat_strategies(self) -> Option<[Cheat; 2]> {
        match self {
            Relationship::Friends | Relationship::UnequalFriends => None,
            Relationship::DumpByFolding => Some([Cheat::BuildAndFold, Cheat::Collect]),
            Relationship::DumpByCalling => Some([Cheat::PayOff, Cheat::Collect]),
            Relationship::SoftPlay => Some([Cheat::SoftPlay; 2]),
        }
    }
}

/// The parameters of a simulated card room.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed that determines the styles, the seats and the cards.
    pub seed: u64,
    /// The number of players.
    pub players: usize,
    /// The total number of hands.
    pub hands: usize,
    /// The relationship of each pair. Pair `n` consists of players `2n` and `2n + 1`.
    pub pairs: Vec<Relationship>,
    /// The number of hands that each pair plays together, rounded down to whole sessions. Both players also play apart.
    pub shared_hands: usize,
    /// The fraction of a cheating pair's shared hands in which they cheat, given the opportunity.
    pub cheating: f64,
}

/// Returns the ID of the player with this number.
pub fn player_id(number: usize) -> String {
    format!("player-{number:03}")
}

/// The traits of a player that stay the same across sessions.
struct PlayerProfile {
    style: Style,
    /// The probability that the player takes a free seat at their usual stakes.
    activity: f64,
    small_bet: i64,
}

impl Plan {
    /// Runs the simulation, and yields each settled hand with its events.
    ///
    /// # Panics
    /// If the room has too few players or hands for its pairs.
    pub fn simulate_hands(&self) -> impl Iterator<Item = (Hand, Vec<Event>)> {
        let sessions = self.hands.div_ceil(SESSION_HANDS);
        let shared = self.shared_hands / SESSION_HANDS;
        assert!(self.players >= 3.max(2 * self.pairs.len()), "too few players");
        assert!(sessions >= shared * self.pairs.len(), "too few hands");
        let mut random = ChaCha8Rng::seed_from_u64(self.seed);
        let profiles: Vec<PlayerProfile> =
            (0..self.players).map(|number| self.random_profile(number, &mut random)).collect();
        let mut schedule: Vec<_> = (0..self.pairs.len()).flat_map(|pair| vec![Some(pair); shared]).collect();
        schedule.resize(sessions, None);
        schedule.shuffle(&mut random);
        schedule
            .into_iter()
            .flat_map(move |pair| self.create_session(pair, &profiles, &mut random).take(SESSION_HANDS))
            .take(self.hands)
    }

    /// Returns the relationship between two players, whose IDs may be given in either order.
    pub fn relationship(&self, player: &str, other: &str) -> Option<Relationship> {
        let has = |number| [player, other].contains(&player_id(number).as_str());
        (0..self.pairs.len()).find(|pair| has(2 * pair) && has(2 * pair + 1)).map(|pair| self.pairs[pair])
    }

    fn random_profile(&self, number: usize, random: &mut ChaCha8Rng) -> PlayerProfile {
        let is_unequal = self.pairs.get(number / 2) == Some(&Relationship::UnequalFriends);
        let skill = if is_unequal { [0.0, 1.0][number % 2] } else { random.random() };
        let small_bet = SMALL_BETS[random.random_range(0..SMALL_BETS.len())];
        PlayerProfile { style: Style::random(skill, random), activity: random.random_range(0.15..1.0), small_bet }
    }

    /// Seats the players of one session, including `pair` if set. No other pair is seated together.
    fn create_session(&self, pair: Option<usize>, profiles: &[PlayerProfile], random: &mut ChaCha8Rng) -> Session {
        let size = TABLE_SIZES[random.random_range(0..TABLE_SIZES.len())].min(self.players - self.pairs.len());
        let small_bet = SMALL_BETS[random.random_range(0..SMALL_BETS.len())];

        let mut seated = pair.map_or_default(|pair| vec![2 * pair, 2 * pair + 1]);
        while seated.len() < size {
            let number = random.random_range(0..self.players);
            let meets_partner = number / 2 < self.pairs.len() && seated.contains(&(number ^ 1));
            let appeal = if profiles[number].small_bet == small_bet { 1.0 } else { 0.2 };
            if !seated.contains(&number) && !meets_partner && random.random_bool(appeal * profiles[number].activity) {
                seated.push(number);
            }
        }
        seated.shuffle(random);

        let mut guests = Vec::with_capacity(seated.len());
        for number in seated {
            let cheats = pair.filter(|&pair| pair == number / 2).and_then(|pair| self.pairs[pair].cheat_strategies());
            let style = profiles[number].style.vary_for_session(random);
            guests.push(SeatedPlayer::new(number, style, cheats.map(|cheats| cheats[number % 2])));
        }
        Session::new(guests, small_bet, self.cheating, ChaCha8Rng::from_rng(random))
    }
}
