//! What one viewer may see of a hand (promise 3). Cards that the viewer may not see are not in it, so nothing later can
//! reveal them.

pub(super) mod viewer;

use super::hand::betting::Legal;
use super::hand::event::{Award, Street};
use super::hand::opening::DealtIn;
use super::hand::player::{Player, Showing};
use super::hand::{Due, Hand, Outcome};
use super::pots::Pot;
use super::rules::stakes::Stakes;
use super::values::card::{Card, CardSet, Deck};
use super::values::chips::Chips;
use super::values::currency::Currency;
use super::values::low::Low;
use super::values::player_id::PlayerId;
use super::values::player_name::PlayerName;
use super::values::seat::Seat;
use super::values::words::low_in_words;
use viewer::{Sight, Viewer};

/// The state of a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Status {
    /// In play.
    Playing,
    /// Played out. The awards are recorded, but not paid yet.
    PlayedOut,
    /// Paid.
    Settled,
    /// Voided for this reason. All chips went back.
    Voided(String),
}

/// Whether a player is still in the hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Standing {
    /// In, with chips left.
    In,
    /// In, without chips left.
    AllIn,
    /// Out.
    Folded,
}

/// One seat of a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SeatView {
    /// Where.
    pub seat: Seat,
    /// Who.
    pub player: PlayerId,
    /// What people call them.
    pub name: Option<PlayerName>,
    /// The stack at the start of the hand.
    pub brought: Chips,
    /// The stack now. Once the hand is played out, this includes what the player won. In a voided hand, it is the stack
    /// at the start.
    pub stack: Chips,
    /// What the player has put in, in this round.
    pub wager: Chips,
    /// What the player has put in, in all rounds.
    pub put_in: Chips,
    /// In, all-in or out.
    pub standing: Standing,
    /// Up cards, the door card first. The cards of a folded player are dead.
    pub board: Vec<Card>,
    /// How many down cards the player has.
    pub down_count: usize,
    /// The down cards, if the viewer may see them.
    pub down: Vec<Card>,
    /// What the player has done at the showdown.
    pub showing: Showing,
    /// The best low hand in words, once the viewer sees at least five of its cards (R33).
    pub best_hand: Option<String>,
}

/// What one viewer may see of a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct View {
    /// The hand's number at its table.
    pub number: u64,
    /// What it is played for.
    pub stakes: Stakes,
    /// The currency of its chips.
    pub currency: Currency,
    /// Its level, from 1, if it is played at a tournament table.
    pub level: Option<u32>,
    /// Its state.
    pub status: Status,
    /// The present street.
    pub street: Street,
    /// Every player of the hand, in seat order.
    pub seats: Vec<SeatView>,
    /// The common card of seventh street (R27).
    pub common: Option<Card>,
    /// The pots without the wagers of this round, the main pot first.
    pub pots: Vec<Pot>,
    /// All chips that were put in, the wagers of this round included.
    pub total_pot: Chips,
    /// Whose turn it is and what they may do.
    pub legal: Legal,
    /// The seats that have shown, in that order.
    pub shown_order: Vec<Seat>,
    /// The commitment to the deck.
    pub deck_root: [u8; 32],
    /// The view holds cards that not everybody may see.
    pub confidential: bool,
    /// The awards, the last side pot first. Empty until the hand is played out.
    pub awards: Vec<Award>,
}

impl View {
    /// The hand as this viewer may see it. Without the deck, it has no down cards but those that were shown.
    pub fn of(hand: &Hand, viewer: &Viewer, deck: Option<&Deck>) -> View {
        let voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
        let stacks = hand.stacks();
        let stack = |seat: Seat, player: &Player| {
            stacks.iter().find(|stack| stack.0 == seat).map_or(player.stack, |stack| stack.1)
        };
        let seat_view = |dealt: &DealtIn, player: &Player| {
            let seat = dealt.seat;
            let (board, down) = (player.board().collect::<Vec<_>>(), visible_down(hand, seat, player, viewer, deck));
            SeatView {
                seat,
                player: dealt.player.clone(),
                name: dealt.name.clone(),
                brought: player.brought,
                stack: stack(seat, player),
                wager: player.wager,
                put_in: player.put_in,
                standing: standing(player),
                down_count: player.down().count(),
                showing: player.showing(),
                best_hand: best_hand(board.iter().chain(&down).copied().chain(hand.common()).collect()),
                board,
                down,
            }
        };
        let dealt_in = hand.opening().dealt_in.iter();
        let mut seats = Vec::with_capacity(dealt_in.len());
        seats.extend(dealt_in.filter_map(|dealt| Some(seat_view(dealt, hand.player(dealt.seat)?))));
        let is_secret =
            |seat: &SeatView| !seat.down.is_empty() && hand.sight(&Viewer::Public, seat.seat) == Sight::Nothing;
        View {
            number: hand.number(),
            stakes: *hand.stakes(),
            currency: hand.opening().currency.clone(),
            level: hand.opening().level,
            status: status(hand),
            street: hand.street(),
            confidential: seats.iter().any(is_secret),
            seats,
            common: hand.common(),
            pots: hand.pots(),
            total_pot: hand.total_pot(),
            legal: hand.legal(),
            shown_order: hand.shown().collect(),
            deck_root: hand.opening().bond.root,
            // A voided hand pays nothing, even if awards were recorded before (R39).
            awards: if voided { Vec::new() } else { hand.awards().to_vec() },
        }
    }

    /// Who won what, the main pot first: `Seat 1 wins 80 with 7-4-3-2-A (seven-four low).` Empty until the hand is
    /// played out.
    pub fn result_in_words(&self) -> String {
        let sentences: Vec<String> = self.awards.iter().rev().map(|award| self.award_in_words(award)).collect();
        sentences.join(" ")
    }

    fn award_in_words(&self, award: &Award) -> String {
        let pot = match (self.awards.len(), award.pot) {
            (1, _) => String::new(),
            (_, 0) => "Main pot: ".to_owned(),
            (_, side) => format!("Side pot {side}: "),
        };
        let hand = |seat| self.seats.iter().find(|view| view.seat == seat && view.showing == Showing::Shown);
        let winners =
            award.shares.iter().map(|&(seat, chips)| match hand(seat).and_then(|it| it.best_hand.as_deref()) {
                Some(words) => format!("seat {seat} wins {chips} with {words}"),
                None => format!("seat {seat} wins {chips}"),
            });
        let winners = winners.collect::<Vec<_>>().join(", ");
        // The first word of a sentence.
        let winners = if pot.is_empty() { winners.replacen('s', "S", 1) } else { winners };
        format!("{pot}{winners}.")
    }
}

/// Fewer than five cards are no hand yet.
fn best_hand(cards: CardSet) -> Option<String> {
    (cards.len() >= 5).then(|| low_in_words(Low::of(cards)))
}

fn status(hand: &Hand) -> Status {
    match hand.outcome() {
        Some(Outcome::Settled) => Status::Settled,
        Some(Outcome::Voided(reason)) => Status::Voided(reason.to_string()),
        None if hand.due() == Due::Settlement => Status::PlayedOut,
        None => Status::Playing,
    }
}

fn standing(player: &Player) -> Standing {
    if player.folded {
        Standing::Folded
    } else if player.is_all_in() {
        Standing::AllIn
    } else {
        Standing::In
    }
}

/// The down cards of a player, if this viewer may see them.
fn visible_down(hand: &Hand, seat: Seat, player: &Player, viewer: &Viewer, deck: Option<&Deck>) -> Vec<Card> {
    match (hand.sight(viewer, seat), deck) {
        (Sight::Open, _) => player.shown().collect(),
        (Sight::Clear, Some(deck)) => hand.down_cards(seat, deck).into_iter().map(|(_, card)| card).collect(),
        (Sight::Clear, None) | (Sight::Nothing | Sight::Sealed(_), _) => Vec::new(),
    }
}
