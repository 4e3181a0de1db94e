//! Reads the actions of a recorded hand, and checks that the dealer would deal the same cards (R3, R9, R23, R24, R27).

use super::amounts::{Decimal, Unit};
use super::{LineResult, Move, MoveKind, Player, Problem, Show};
use crate::engine::{Card, CardSet, Deck, Street};

const ACTION_FORMS: &str = "d dh pN CARDS, d db CARD, pN pb, pN cbr AMOUNT, pN cc, pN f, pN sm, pN sm - or pN sm CARDS";
/// The number of cards that a player has on third street.
const THIRD_STREET_CARDS: usize = 3;
const SEVENTH_STREET_CARDS: usize = 7;

/// A card from a dealing action, with the action's text and line number for error messages.
#[derive(Clone, Copy, Debug)]
pub struct DealtCard<'a> {
    pub card: CardPattern,
    line: usize,
    action: &'a str,
}

impl DealtCard<'_> {
    fn is_unknown(&self) -> bool {
        self.card.known_card().is_none()
    }

    /// Returns the error to report if this card is unknown but the replay needs it. `reason` says why it is needed.
    fn unknown_card_error(&self, reason: &'static str) -> (usize, Problem) {
        (self.line, Problem::UnknownCard { text: normalise_action(self.action), reason })
    }
}

/// All actions of a hand, grouped by kind.
#[derive(Debug, Default)]
pub struct Actions<'a> {
    /// The cards of each player, in the order in which they were dealt.
    pub hands: Vec<Vec<DealtCard<'a>>>,
    /// For each street after third street, the players who were dealt a card.
    pub later_streets: Vec<Vec<usize>>,
    /// The common card of seventh street.
    pub common_card: Option<DealtCard<'a>>,
    pub moves: Vec<Move>,
    pub shows: Vec<Show>,
    /// The last street on which a card was dealt.
    pub street: Street,
    /// Whether the file ends before the last cards are dealt, although several players are still in the hand.
    pub lacks_cards: bool,
    /// The players who reach the showdown with unknown cards, each with the error to report if those cards decide a
    /// pot.
    pub hidden: Vec<(usize, (usize, Problem))>,
}

/// Parses and checks the actions of a hand, each given with its line number.
pub fn parse_actions<'a>(players: &[Player], unit: Unit, actions: &[(usize, &'a str)]) -> LineResult<Actions<'a>> {
    let hands = vec![Vec::new(); players.len()];
    let mut reader = Reader {
        actions: Actions { hands, ..Actions::default() },
        unit,
        folded: vec![false; players.len()],
        last_shows: vec![None; players.len()],
        street: THIRD_STREET_CARDS,
        first_lines: [None; Card::COUNT],
    };
    for &(line, text) in actions {
        reader.read_action(line, text).map_err(|problem| (line, problem))?;
    }
    reader.finish()
}

/// Returns the amount of a `cbr` action, or `None` for any other action.
pub fn wager_amount(action: &str) -> Option<Decimal> {
    let mut words = split_words(action).skip(1);
    if words.next()? == "cbr" { Decimal::parse(words.next()?) } else { None }
}

/// Splits an action into words, ignoring its comment.
fn split_words(action: &str) -> impl Iterator<Item = &str> {
    action.split('#').next().unwrap_or_default().split_whitespace()
}

/// Removes the comment and extra whitespace from an action, for quoting in error messages.
fn normalise_action(action: &str) -> String {
    split_words(action).collect::<Vec<_>>().join(" ")
}

fn read_cards(action: &str, cards: &str) -> Result<Vec<CardPattern>, Problem> {
    parse_cards(cards).map_err(|card| Problem::Card { text: normalise_action(action), card: card.to_owned() })
}

/// What a player does in an `sm` (show or muck) action.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ShowKind {
    Muck,
    /// Some of the cards are unknown, which counts as neither showing nor mucking.
    Partial,
    Full,
}

struct Reader<'a> {
    actions: Actions<'a>,
    unit: Unit,
    /// Whether each player has folded.
    folded: Vec<bool>,
    /// The combined effect of each player's `sm` actions so far.
    last_shows: Vec<Option<ShowKind>>,
    /// The current street, identified by the number of cards that each player holds on it (3 to 7).
    street: usize,
    /// The line on which each known card was dealt, indexed by card.
    first_lines: [Option<usize>; Card::COUNT],
}

fn invalid_deal_error(text: &str, reason: impl Into<String>, expected: impl Into<String>) -> Problem {
    Problem::Deal { text: normalise_action(text), reason: reason.into(), expected: expected.into() }
}

impl<'a> Reader<'a> {
    fn read_action(&mut self, line: usize, action: &'a str) -> Result<(), Problem> {
        let words: Vec<&str> = split_words(action).collect();
        let not_an_action = |expected| Problem::Action { text: normalise_action(action), expected };

        match words.as_slice() {
            [] => Ok(()),
            ["d", "dh", name, cards] => {
                let player = self.player_index(action, name)?;
                for card in read_cards(action, cards)? {
                    self.deal_card(DealtCard { card, line, action }, player)?;
                }
                Ok(())
            }
            ["d", "db", cards] => match read_cards(action, cards)?[..] {
                [card] => self.deal_common_card(DealtCard { card, line, action }),
                _ => Err(invalid_deal_error(action, "there is at most one common card", "one card")),
            },
            [name, "sm"] => self.read_show(line, action, name, None),
            [name, "sm", cards] => self.read_show(line, action, name, Some(cards)),
            [name, rest @ ..] if name.starts_with('p') => {
                let kind = match rest {
                    ["f"] => MoveKind::Fold,
                    ["pb"] => MoveKind::BringIn,
                    ["cc"] => MoveKind::CheckOrCall,
                    ["cbr", amount] => {
                        let to =
                            Decimal::parse(amount).and_then(|to| self.unit.amount_to_chips(to)).filter(|&to| to > 0);
                        let expected = "an amount after cbr, the player's total for the round";
                        MoveKind::WagerTo(to.ok_or_else(|| not_an_action(expected))?)
                    }
                    _ => return Err(not_an_action(ACTION_FORMS)),
                };
                let player = self.player_index(action, name)?;
                self.add_move(Move { line, text: words.join(" "), player, kind, street: self.street() })
            }
            _ => Err(not_an_action(ACTION_FORMS)),
        }
    }

    fn street(&self) -> Street {
        let streets = [Street::Third, Street::Fourth, Street::Fifth, Street::Sixth];
        streets.get(self.street - THIRD_STREET_CARDS).copied().unwrap_or(Street::Seventh)
    }

    /// Converts a name such as `p1` to a player index.
    fn player_index(&self, text: &str, name: &str) -> Result<usize, Problem> {
        let players = self.folded.len();
        let number = name.strip_prefix('p').filter(|digits| !digits.starts_with('+'));
        let number = number.and_then(|digits| digits.parse::<usize>().ok());
        let player = number.and_then(|number| number.checked_sub(1)).filter(|&player| player < players);
        player.ok_or_else(|| Problem::Player { text: normalise_action(text), name: name.to_owned(), players })
    }

    fn players_still_in(&self) -> impl Iterator<Item = usize> {
        (0..self.folded.len()).filter(|&player| !self.folded[player])
    }

    /// Checks that every player still in the hand has all cards of this street.
    fn check_street_is_dealt(&self, text: &str) -> Result<(), Problem> {
        let cards = if self.actions.common_card.is_some() { SEVENTH_STREET_CARDS - 1 } else { self.street };
        let incomplete = self.players_still_in().find(|&player| self.actions.hands[player].len() < cards);
        incomplete.map_or(Ok(()), |player| {
            let reason = format!("p{} does not have all cards of {} yet", player + 1, self.street().words());
            Err(invalid_deal_error(text, reason, "a card for every player still in the hand first (R9, R24)"))
        })
    }

    fn cards_left(&self) -> usize {
        let dealt: usize = self.actions.hands.iter().map(Vec::len).sum();
        Card::COUNT.saturating_sub(dealt)
    }

    /// Checks that a known card has not been dealt before, and records its line.
    fn check_card_is_new(&mut self, card: CardPattern, line: usize) -> Result<(), Problem> {
        let Some(card) = card.known_card() else { return Ok(()) };
        let first = self.first_lines[usize::from(card.index())].replace(line);
        first.map_or(Ok(()), |first| Err(Problem::DuplicateCard { card, first }))
    }

    fn deal_card(&mut self, dealt: DealtCard<'a>, player: usize) -> Result<(), Problem> {
        if self.folded[player] {
            let reason = format!("p{} has folded", player + 1);
            return Err(invalid_deal_error(dealt.action, reason, "cards only for players still in the hand (R24)"));
        }
        self.check_no_player_has_mucked(dealt.action)?;
        if self.actions.hands[player].len() >= self.street {
            self.begin_street(dealt.action)?;
        }
        self.check_card_is_new(dealt.card, dealt.line)?;
        self.actions.hands[player].push(dealt);
        Ok(())
    }

    fn begin_street(&mut self, text: &str) -> Result<(), Problem> {
        self.check_street_is_dealt(text)?;
        let players: Vec<usize> = self.players_still_in().collect();
        if players.len() < 2 {
            return Err(invalid_deal_error(text, "all other players have folded", "no more cards (R23)"));
        }
        if self.street == SEVENTH_STREET_CARDS {
            return Err(invalid_deal_error(
                text,
                "seventh street is already dealt",
                "at most seven cards for a player (R24)",
            ));
        }

        if self.street == SEVENTH_STREET_CARDS - 1 && self.cards_left() < players.len() {
            let reason = format!("the deck has only {} cards left for {} players", self.cards_left(), players.len());
            return Err(invalid_deal_error(text, reason, "one common card, d db CARD (R27)"));
        }

        self.street += 1;
        self.actions.later_streets.push(players);
        Ok(())
    }

    fn deal_common_card(&mut self, dealt: DealtCard<'a>) -> Result<(), Problem> {
        self.check_street_is_dealt(dealt.action)?;
        self.check_no_player_has_mucked(dealt.action)?;
        let players = self.players_still_in().count();
        if self.street != SEVENTH_STREET_CARDS - 1 || self.cards_left() >= players || players < 2 {
            let reason =
                format!("no common card is due (cards left: {}, players still in: {players})", self.cards_left());
            let expected = "a common card only on seventh street, and only if there are too few cards (R27)";
            return Err(invalid_deal_error(dealt.action, reason, expected));
        }
        self.check_card_is_new(dealt.card, dealt.line)?;
        self.street += 1;
        self.actions.common_card = Some(dealt);
        Ok(())
    }

    fn add_move(&mut self, next: Move) -> Result<(), Problem> {
        self.check_street_is_dealt(&next.text)?;
        if let Some(player) = self.players_still_in().find(|&player| self.last_shows[player].is_some()) {
            let reason = format!("it follows 'p{} sm', and hands are shown or mucked after all betting", player + 1);
            return Err(Problem::Illegal { text: next.text, reason });
        }
        if next.kind == MoveKind::Fold {
            self.folded[next.player] = true;
        }
        self.actions.moves.push(next);
        Ok(())
    }

    /// Checks that no player has mucked yet. A hand may be shown before the last cards are dealt (R41), but not mucked.
    fn check_no_player_has_mucked(&self, text: &str) -> Result<(), Problem> {
        let mucker = self.players_still_in().find(|&player| self.last_shows[player] == Some(ShowKind::Muck));
        mucker.map_or(Ok(()), |player| {
            Err(invalid_deal_error(text, format!("p{} has mucked", player + 1), "all cards before the first muck"))
        })
    }

    /// Records an `sm` (show or muck) action, and checks it against the player's earlier `sm` actions. A player may
    /// show more than once, because some programs repeat the show after an all-in.
    fn record_show_or_muck(&mut self, action: &str, player: usize, kind: ShowKind) -> Result<(), Problem> {
        let done = match (self.last_shows[player], kind) {
            (Some(ShowKind::Muck), _) => "mucked",
            (Some(ShowKind::Full), ShowKind::Muck) => "shown",
            (Some(ShowKind::Full), _) => return Ok(()),
            _ => {
                self.last_shows[player] = Some(kind);
                return Ok(());
            }
        };
        Err(Problem::Illegal { text: normalise_action(action), reason: format!("p{} has already {done}", player + 1) })
    }

    /// Reads an `sm` (show or muck) action. `shown` is the text of the cards, or `None` if the player mucks.
    fn read_show(&mut self, line: usize, action: &str, name: &str, shown: Option<&str>) -> Result<(), Problem> {
        let player = self.player_index(action, name)?;
        self.check_street_is_dealt(action)?;

        match shown {
            None => self.add_show_or_muck(line, action, player, None),
            Some("-") => {
                let hand = &self.actions.hands[player];
                let dealt: Option<Vec<Card>> = hand.iter().map(|dealt| dealt.card.known_card()).collect();
                let reason = "a dash stands for the cards that were dealt";
                let cards = dealt.ok_or_else(|| Problem::UnknownCard { text: normalise_action(action), reason })?;
                self.add_show_or_muck(line, action, player, Some(cards))
            }
            Some(text) => self.read_shown_cards(line, action, name, player, text),
        }
    }

    /// Reads a show that lists its cards in `text`. The show is partial if some of them are unknown.
    fn read_shown_cards(
        &mut self,
        line: usize,
        action: &str,
        name: &str,
        player: usize,
        text: &str,
    ) -> Result<(), Problem> {
        let written = read_cards(action, text)?;
        let max_shown = self.actions.hands[player].len() + usize::from(self.actions.common_card.is_some());
        if written.len() > max_shown {
            let reason = format!("{name} shows {} cards", written.len());
            return Err(invalid_deal_error(action, reason, format!("at most the {max_shown} that were dealt")));
        }

        let mut known: Vec<Card> = written.iter().filter_map(|card| card.known_card()).collect();
        let is_full_show = known.len() == written.len();
        // The file may list the common card, which is not one of the player's own cards.
        let common = self.actions.common_card.and_then(|dealt| dealt.card.known_card());
        known.retain(|&card| Some(card) != common);

        let matches_deal = self.fill_in_unknown_cards(line, player, &known)?;
        if is_full_show {
            // A mismatch is not reported here, because a full show is compared with the deal after the replay.
            return self.add_show_or_muck(line, action, player, Some(known));
        }

        // A partial show does not affect the result, so it is not added to `shows`.
        self.record_show_or_muck(action, player, ShowKind::Partial)?;
        if !matches_deal {
            let reason = format!("{name} does not have these cards");
            return Err(invalid_deal_error(action, reason, "cards that were dealt"));
        }
        Ok(())
    }

    /// Adds a full show to `shows`, or a muck if `cards` is `None`.
    fn add_show_or_muck(
        &mut self,
        line: usize,
        action: &str,
        player: usize,
        cards: Option<Vec<Card>>,
    ) -> Result<(), Problem> {
        let held = self.actions.hands[player].len();
        self.record_show_or_muck(action, player, if cards.is_some() { ShowKind::Full } else { ShowKind::Muck })?;
        self.actions.shows.push(Show { line, player, cards, held });
        Ok(())
    }

    /// Replaces a player's unknown cards with the cards that the player has shown. Returns false if the shown cards
    /// contradict the cards dealt.
    fn fill_in_unknown_cards(&mut self, line: usize, player: usize, shown: &[Card]) -> Result<bool, Problem> {
        let mut hand = self.actions.hands[player].clone();
        let is_new = |card: &Card| hand.iter().all(|dealt| dealt.card.known_card() != Some(*card));
        let new: Vec<Card> = shown.iter().copied().filter(is_new).collect();

        for &card in &new {
            // Match partly known cards such as `K?` first, so that each gets the first shown card that fits.
            let unknown = hand.iter_mut().filter(|dealt| dealt.is_unknown() && dealt.card.matches(card));
            let Some(dealt) = unknown.min_by_key(|dealt| matches!(dealt.card, CardPattern::Unknown)) else {
                return Ok(false);
            };
            dealt.card = CardPattern::Known(card);
        }

        for card in new {
            self.check_card_is_new(CardPattern::Known(card), line)?;
        }
        self.actions.hands[player] = hand;
        Ok(true)
    }

    /// Checks that all public cards are known, and records how far the hand progressed.
    fn finish(mut self) -> LineResult<Actions<'a>> {
        // A player's third to sixth cards are dealt face up.
        let mut up_cards = self.actions.hands.iter().flat_map(|hand| hand.iter().skip(2).take(4));
        if let Some(dealt) = up_cards.find(|dealt| dealt.is_unknown()) {
            return Err(dealt.unknown_card_error("up cards decide who acts first"));
        }

        let players: Vec<usize> = self.players_still_in().collect();
        // The empty text would only be quoted in the error, which is discarded.
        let is_fully_dealt = self.street == SEVENTH_STREET_CARDS && self.check_street_is_dealt("").is_ok();
        self.actions.street = self.street();
        self.actions.lacks_cards = players.len() > 1 && !is_fully_dealt;
        let reaches_showdown = players.len() > 1 && is_fully_dealt;
        if reaches_showdown {
            self.check_showdown_cards(&players)?;
        }
        Ok(self.actions)
    }

    /// Checks that the replay can substitute every unknown card of `players`, and adds their holders to `hidden`.
    fn check_showdown_cards(&mut self, players: &[usize]) -> LineResult<()> {
        let reason = "the hand goes to showdown";
        if let Some(dealt) = self.actions.common_card.iter().find(|dealt| dealt.is_unknown()) {
            return Err(dealt.unknown_card_error(reason));
        }

        for &player in players {
            let mut unknown = self.actions.hands[player].iter().filter(|dealt| dealt.is_unknown());
            // The replay can substitute any card for `??`, but not for a partly known card.
            if let Some(dealt) = unknown.clone().find(|dealt| !matches!(dealt.card, CardPattern::Unknown)) {
                return Err(dealt.unknown_card_error(reason));
            }
            // Keep the error for later. It is reported only if the unknown cards decide a pot.
            if let Some(dealt) = unknown.next() {
                self.actions.hidden.push((player, dealt.unknown_card_error(reason)));
            }
        }
        Ok(())
    }
}

/// A card as written in an action. Its rank, its suit or both may be `?`.
#[derive(Clone, Copy, Debug)]
pub enum CardPattern {
    Known(Card),
    /// A completely unknown card, written `??`.
    Unknown,
    /// A card with an unknown suit, such as `K?`. Only the rank of the inner card is meaningful.
    RankOf(Card),
    /// A card with an unknown rank, such as `?s`. Only the suit of the inner card is meaningful.
    SuitOf(Card),
}

impl CardPattern {
    fn parse(name: &str) -> Option<CardPattern> {
        let with_ace_of_clubs = |letter| name.replace('?', letter).parse().ok();
        match name.as_bytes() {
            b"??" => Some(CardPattern::Unknown),
            [_, b'?'] => with_ace_of_clubs("c").map(CardPattern::RankOf),
            [b'?', _] => with_ace_of_clubs("A").map(CardPattern::SuitOf),
            _ => name.parse().ok().map(CardPattern::Known),
        }
    }

    const fn known_card(self) -> Option<Card> {
        if let CardPattern::Known(card) = self { Some(card) } else { None }
    }

    /// Whether `card` matches the known rank and suit.
    pub fn matches(self, card: Card) -> bool {
        match self {
            CardPattern::Known(known) => known == card,
            CardPattern::Unknown => true,
            CardPattern::RankOf(other) => other.rank() == card.rank(),
            CardPattern::SuitOf(other) => other.suit() == card.suit(),
        }
    }
}

/// Parses cards such as `6dKd??`. On failure, returns the text that is not a card.
fn parse_cards(mut cards: &str) -> Result<Vec<CardPattern>, &str> {
    let mut read = Vec::new();
    while !cards.is_empty() {
        let name;
        (name, cards) = cards.split_at(cards.char_indices().nth(2).map_or(cards.len(), |(end, _)| end));
        read.push(CardPattern::parse(name).ok_or(name)?);
    }
    Ok(read)
}

// Builds the deck that deals the recorded cards (R9, R24, R27).

/// Builds the deck in dealing order: third street one card at a time in player order, then one card for each player
/// still in the hand, then the common card. Unknown cards and cards that were never dealt are filled in from the
/// remaining cards, always in the same order. Returns the deck and these fillers.
pub fn build_deck(players: usize, actions: &Actions<'_>) -> LineResult<(Deck, CardSet)> {
    let everybody: Vec<usize> = (0..players).collect();
    let third_street = std::iter::repeat_n(&everybody, 3);
    let mut order = Vec::with_capacity(Card::COUNT);
    for (round, dealt_to) in third_street.chain(&actions.later_streets).enumerate() {
        let players = everybody.iter().filter(|player| dealt_to.contains(player));
        order.extend(players.map(|&player| actions.hands[player].get(round)?.card.known_card()));
    }
    order.extend(actions.common_card.as_ref().map(|dealt| dealt.card.known_card()));
    let known: CardSet = order.iter().copied().flatten().collect();
    let deck = Deck::starting_with(&order);
    // This cannot fail, because the reader has checked that no card is dealt twice and that there are enough cards.
    let deck = deck.ok_or_else(|| (1, Problem::Refused("the cards do not form a valid deck".to_owned())))?;
    Ok((deck, Card::all().filter(|&card| !known.contains(card)).collect()))
}
