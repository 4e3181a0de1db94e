//! Builds the view of a hand for one viewer (promise 3 in `docs/guarantees.md`). Cards that the viewer may not see are
//! left out, so code that handles the view cannot leak them.

pub(super) mod viewer;

use viewer::{CardVisibility, Viewer};

use super::hand::betting::Legal;
use super::hand::event::{Action, Award, Street};
use super::hand::opening::{DealtIn, Settings};
use super::hand::player::{Player, ShowdownStatus};
use super::hand::{Due, Hand, Outcome};
use super::pots::Pot;
use super::rules::stakes::Stakes;
use super::values::card::{Card, CardSet, Deck};
use super::values::chips::Chips;
use super::values::currency::Currency;
use super::values::low::{Low, low_in_words};
use super::values::player::{PlayerId, PlayerName};
use super::values::seat::Seat;

/// How far a hand has progressed: playing, played out, settled or voided.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Status {
    /// The hand is in progress.
    Playing,
    /// Play has finished. The awards are recorded, but have not been paid yet.
    PlayedOut,
    /// The awards have been paid.
    Settled,
    /// The hand was cancelled for the given reason, and all chips were returned.
    Voided(String),
}

/// Whether a player is still in the hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Standing {
    /// The player is in the hand and has chips left.
    In,
    /// The player is in the hand and has no chips left.
    AllIn,
    /// The player has folded.
    Folded,
}

/// One player's state in a hand, as a viewer sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct SeatView {
    /// The player's seat.
    pub seat: Seat,
    /// The ID of the player.
    pub player: PlayerId,
    /// The player's display name, if any.
    pub name: Option<PlayerName>,
    /// The stack at the start of the hand.
    pub brought: Chips,
    /// The current stack. Once the hand is played out, it includes the player's winnings. In a voided hand, it is the
    /// starting stack.
    pub stack: Chips,
    /// The player's contribution in the current round.
    pub wager: Chips,
    /// The player's total contribution over all rounds.
    pub put_in: Chips,
    /// Whether the player is active, all-in or folded.
    pub standing: Standing,
    /// The up cards, starting with the door card. If the player has folded, these cards are out of play.
    pub board: Vec<Card>,
    /// The number of down cards that the player holds.
    pub down_count: usize,
    /// The down cards, if the viewer may see them.
    pub down: Vec<Card>,
    /// The player's status in the showdown.
    pub showing: ShowdownStatus,
    /// A description of the player's best low hand, once the viewer can see at least five of their cards (R33).
    pub best_hand: Option<String>,
    /// The player's last action in the betting round that is in progress.
    pub last_action: Option<Action>,
    /// Whether the hand is open, and the player has missed enough consecutive turns to count as absent (R38).
    pub(crate) has_missed_turns: bool,
}

/// The parts of a hand that one viewer may see.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct View {
    /// The hand's number at its table.
    pub number: u64,
    /// The stakes of the hand.
    pub stakes: Stakes,
    /// The currency of the chips.
    pub currency: Currency,
    /// The tournament level, starting at 1, or `None` at a cash table.
    pub level: Option<u32>,
    /// Whether the hand is in progress, played out, settled or voided.
    pub status: Status,
    /// The current street.
    pub street: Street,
    /// Every player of the hand, in seat order.
    pub seats: Vec<SeatView>,
    /// The common card of seventh street (R27).
    pub common: Option<Card>,
    /// The pots, main pot first, excluding the wagers of the current round.
    pub pots: Vec<Pot>,
    /// The total of all pots, including the wagers of the current round.
    pub total_pot: Chips,
    /// The player to act and their legal actions.
    pub legal: Legal,
    /// The seats that have shown their cards, in the order in which they showed.
    pub shown_order: Vec<Seat>,
    /// The commitment to the deck.
    pub deck_root: [u8; 32],
    /// Whether the view contains cards that are hidden from the public.
    pub confidential: bool,
    /// The awards, starting with the last side pot. Empty until the hand is played out, and in a voided hand.
    pub awards: Vec<Award>,
    /// The result of [`View::compare_terms`].
    pub(crate) have_terms_changed: bool,
}

impl View {
    /// Builds the view of `hand` for `viewer`. If `deck` is `None`, the view contains only those down cards that were
    /// shown.
    pub fn of(hand: &Hand, viewer: &Viewer, deck: Option<&Deck>) -> View {
        let voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
        let stacks = hand.stacks();
        let stack = |seat: Seat, player: &Player| {
            stacks.iter().find(|stack| stack.0 == seat).map_or(player.stack, |stack| stack.1)
        };

        let seat_view = |dealt: &DealtIn, player: &Player| {
            let seat = dealt.seat;
            let board = player.board().collect::<Vec<_>>();
            let down = visible_down_cards(hand, seat, player, viewer, deck);
            SeatView {
                seat,
                player: dealt.player.clone(),
                name: dealt.name.clone(),
                brought: player.brought,
                stack: stack(seat, player),
                wager: player.wager,
                put_in: player.put_in,
                last_action: player.last_action.filter(|_| matches!(hand.due(), Due::Bet(_))),
                has_missed_turns: hand.is_open() && hand.has_missed_turns(seat),
                standing: player_standing(player),
                down_count: player.down().count(),
                showing: player.showing(),
                best_hand: describe_best_hand(board.iter().chain(&down).copied().chain(hand.common()).collect()),
                board,
                down,
            }
        };

        let dealt_in = hand.opening().dealt_in.iter();
        let mut seats = Vec::with_capacity(dealt_in.len());
        seats.extend(dealt_in.filter_map(|dealt| Some(seat_view(dealt, hand.player(dealt.seat)?))));

        let is_secret = |seat: &SeatView| {
            !seat.down.is_empty() && hand.sight(&Viewer::Public, seat.seat) == CardVisibility::Nothing
        };
        View {
            number: hand.number(),
            stakes: *hand.stakes(),
            currency: hand.opening().currency.clone(),
            level: hand.opening().level,
            status: hand_status(hand),
            street: hand.street(),
            confidential: seats.iter().any(is_secret),
            seats,
            common: hand.common(),
            pots: hand.pots(),
            total_pot: hand.total_pot(),
            legal: hand.legal(),
            have_terms_changed: false,
            shown_order: hand.shown().collect(),
            deck_root: hand.opening().bond.root,
            // A voided hand pays nothing, even if pots were awarded before it was voided (R39).
            awards: if voided { Vec::new() } else { hand.awards().to_vec() },
        }
    }

    /// Records whether `hand` is open, and has a different rake, rules, clock or delay than the `next` hand.
    pub(crate) fn compare_terms(&mut self, hand: &Hand, next: &Settings) {
        let terms = |settings: &Settings| (settings.rules, settings.clock, settings.spectator_delay_ms);
        self.have_terms_changed = hand.is_open() && terms(&hand.opening().settings) != terms(next);
    }

    /// Describes the result, main pot first, for example `Seat 1 wins 80 with 7-4-3-2-A (seven-four low).` Returns an
    /// empty string until the hand is played out, and for a voided hand.
    pub fn result_in_words(&self) -> String {
        let sentences: Vec<String> = self.awards.iter().rev().map(|award| self.describe_award(award)).collect();
        sentences.join(" ")
    }

    fn describe_award(&self, award: &Award) -> String {
        let pot = match (self.awards.len(), award.pot) {
            (1, _) => String::new(),
            (_, 0) => "Main pot: ".to_owned(),
            (_, side) => format!("Side pot {side}: "),
        };
        let hand = |seat| self.seats.iter().find(|view| view.seat == seat && view.showing == ShowdownStatus::Shown);
        let winners =
            award.shares.iter().map(|&(seat, chips)| match hand(seat).and_then(|it| it.best_hand.as_deref()) {
                Some(words) => format!("seat {seat} wins {chips} with {words}"),
                None => format!("seat {seat} wins {chips}"),
            });
        let winners = winners.collect::<Vec<_>>().join(", ");
        // Capitalise "seat" if it starts the sentence.
        let winners = if pot.is_empty() { winners.replacen('s', "S", 1) } else { winners };
        format!("{pot}{winners}.")
    }
}

/// Describes the best low hand in `cards`, or returns `None` if there are fewer than five.
fn describe_best_hand(cards: CardSet) -> Option<String> {
    (cards.len() >= 5).then(|| low_in_words(Low::of(cards)))
}

fn hand_status(hand: &Hand) -> Status {
    match hand.outcome() {
        Some(Outcome::Settled) => Status::Settled,
        Some(Outcome::Voided(reason)) => Status::Voided(reason.to_string()),
        None if hand.due() == Due::Settlement => Status::PlayedOut,
        None => Status::Playing,
    }
}

fn player_standing(player: &Player) -> Standing {
    if player.folded {
        Standing::Folded
    } else if player.is_all_in() {
        Standing::AllIn
    } else {
        Standing::In
    }
}

/// Returns the player's down cards if the viewer may see them unencrypted, and an empty list otherwise.
fn visible_down_cards(hand: &Hand, seat: Seat, player: &Player, viewer: &Viewer, deck: Option<&Deck>) -> Vec<Card> {
    match (hand.sight(viewer, seat), deck) {
        (CardVisibility::Open, _) => player.shown().collect(),
        (CardVisibility::Clear, Some(deck)) => hand.down_cards(seat, deck).into_iter().map(|(_, card)| card).collect(),
        (CardVisibility::Clear, None) | (CardVisibility::Nothing | CardVisibility::Sealed(_), _) => Vec::new(),
    }
}
