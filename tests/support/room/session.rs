//! Plays a series of hands among the same players at one table.

use std::sync::Arc;

use chacha20::ChaCha8Rng;
use rand::RngExt;
use rand::seq::SliceRandom;

use super::{Cheat, Style, Turn, player_id};
use razz_dealer::internal::engine::{
    Action, Card, CardSet, Chips, Command, Currency, DealtIn, Deck, DeckOrigin, Event, Hand, Opening, PlayerId, Preset,
    RULES_REVISION, Rake, RecordedDeck, Seat, Settings, Stakes, decide,
};

/// The probability that a player times out on a turn.
const TIME_OUT_PROBABILITY: f64 = 0.002;
/// A player buys in again when their stack falls below this many small bets.
pub(super) const SHORT_STACK: i64 = 4;

/// A simulated player at the session's table.
pub(super) struct SeatedPlayer {
    id: PlayerId,
    style: Style,
    pub cheat: Option<Cheat>,
    pub stack: Chips,
    /// The probability that the player calls when their style would fold.
    pub loose_call_rate: f64,
    /// If set, the player ignores their style and plays [`Turn::call_unless_draw_missed`] with this rank.
    pub chase_rank: Option<u8>,
}

impl SeatedPlayer {
    pub fn new(number: usize, style: Style, cheat: Option<Cheat>) -> SeatedPlayer {
        SeatedPlayer {
            id: PlayerId::new(&player_id(number)).expect("a valid id"),
            style,
            cheat,
            stack: Chips::ZERO,
            loose_call_rate: 0.0,
            chase_rank: None,
        }
    }

    /// Returns the action that the player takes when not cheating. `style` is their style against these opponents.
    fn choose_honest_action(&self, style: Style, turn: &Turn, random: &mut ChaCha8Rng) -> Action {
        let action = match self.chase_rank {
            Some(rank) => turn.call_unless_draw_missed(rank),
            None => style.choose_action(turn, random),
        };
        let calls_anyway =
            action == Action::Fold && self.loose_call_rate > 0.0 && random.random_bool(self.loose_call_rate);
        if calls_anyway { turn.check_or_call() } else { action }
    }
}

/// An endless iterator over the hands of one table.
pub(super) struct Session {
    /// The players, in seat order from seat 1. Either two of them cheat, or none does.
    pub players: Vec<SeatedPlayer>,
    settings: Settings,
    cheating: f64,
    hands: u64,
    random: ChaCha8Rng,
}

impl Session {
    pub fn new(players: Vec<SeatedPlayer>, small_bet: i64, cheating: f64, random: ChaCha8Rng) -> Session {
        let percent = |share: i64| Chips::new(small_bet * share / 100).expect("a small amount");
        let stakes = Stakes::new(percent(15), percent(30), percent(100)).expect("valid stakes");
        let mut rules = Preset::Pokerstars.rules();
        rules.rake = Some(Rake::new(percent(5), percent(100), [Some(percent(50)); 7], true).expect("a valid rake"));
        Session { players, settings: Settings::new(stakes, rules), cheating, hands: 0, random }
    }

    /// Tops up short stacks, and returns the `Opening` of the next hand.
    fn open_hand(&mut self) -> Opening {
        let small_bet = self.settings.stakes.small_bet();
        for player in self.players.iter_mut().filter(|player| player.stack < small_bet.times(SHORT_STACK)) {
            player.stack += small_bet.times(self.random.random_range(20..80));
        }

        self.hands += 1;
        let dealt_in = Seat::all().zip(&self.players).map(|(seat, player)| DealtIn {
            seat,
            player: player.id.clone(),
            stack: player.stack,
            card_key: None,
            cut_pledge: None,
            name: None,
        });
        Opening {
            number: self.hands,
            rules_revision: RULES_REVISION,
            settings: self.settings,
            dealt_in: dealt_in.collect(),
            time_used: Vec::new(),
            bond: RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] },
            currency: Currency::default(),
            level: None,
            cut_time_ms: 0,
        }
    }

    /// Returns the next command of the player whose turn it is, or `None` if the hand has ended.
    fn next_command(&mut self, hand: &Hand, deck: &Deck, cheats: bool) -> Option<Command> {
        let seat = hand.waits_for()?;
        if self.random.random_bool(TIME_OUT_PROBABILITY) {
            return Some(Command::TimeOut);
        }

        let player_at = |seat: Seat| &self.players[usize::from(seat.number() - 1)];
        let turn = Turn::from_hand(hand, player_cards(hand, deck, seat))?;
        let live = hand.live();
        let opponents = || live.iter().filter(|&other| other != seat);
        let mut style = player_at(seat).style;
        if live.len() == 2 {
            style = style.adapt_to(player_at(opponents().next()?).style);
        }

        let mut action = player_at(seat).choose_honest_action(style, &turn, &mut self.random);
        if cheats
            && let Some(cheat) = player_at(seat).cheat
            && let Some(partner) = opponents().find(|&other| player_at(other).cheat.is_some())
        {
            action = cheat.choose_action(&turn, action, partner, player_cards(hand, deck, partner), &mut self.random);
        }
        Some(Command::Act { seat, action, to: None })
    }
}

impl Iterator for Session {
    type Item = (Hand, Vec<Event>);

    fn next(&mut self) -> Option<Self::Item> {
        let mut order: Vec<Card> = Card::all().collect();
        order.shuffle(&mut self.random);
        let deck = order.try_into().ok().and_then(Deck::new).expect("a shuffled deck has each card once");
        let cheats = self.random.random::<f64>() < self.cheating;

        let mut hand = Hand::default();
        let mut events = Vec::with_capacity(80);
        let mut next = Some(Command::Deal(Arc::new(self.open_hand())));
        while let Some(command) = next {
            for event in decide(&hand, &deck, &command).expect("players choose legal actions") {
                hand.apply(&event).expect("the engine accepts its own events");
                events.push(event);
            }
            next = self.next_command(&hand, &deck, cheats);
        }

        for (player, (_, stack)) in self.players.iter_mut().zip(hand.stacks()) {
            player.stack = stack;
        }
        Some((hand, events))
    }
}

/// Returns all cards of the player at `seat`.
fn player_cards(hand: &Hand, deck: &Deck, seat: Seat) -> CardSet {
    let Some(player) = hand.player(seat) else { return CardSet::default() };
    player.down().filter_map(|position| deck.card(position)).chain(player.board()).chain(hand.common()).collect()
}
