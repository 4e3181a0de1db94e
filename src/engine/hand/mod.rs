//! The public state of a hand. It never contains a hidden card, so a hand can be stored, replayed and checked without
//! the deck or a key. Any outcome that depends on hidden cards is recorded in an event.

pub(super) mod apply;
pub(super) mod betting;
mod clock;
mod cut;
pub(super) mod decide;
pub(super) mod event;
pub(super) mod opening;
pub(super) mod player;
pub(super) mod rejection;

use std::sync::Arc;

use betting::Round;
use event::{Award, Street};
use opening::Opening;
use player::Player;

use super::pots::{self, Pot};
use super::rules::HouseRules;
use super::rules::stakes::Stakes;
use super::values::card::{Card, CardSet};
use super::values::chips::Chips;
use super::values::inline_list::InlineList;
use super::values::player::PlayerId;
use super::values::seat::{PerSeat, Seat, SeatSet};

/// One hand of Razz. [`Hand::default`] is a hand that has not been opened.
///
/// Only [`Hand::apply`] changes a hand. Between events, a hand waits for exactly one step, which [`Hand::due`] returns.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Hand {
    opening: Option<Arc<Opening>>,
    players: PerSeat<Option<Player>>,
    stage: Stage,
    street: Street,
    round: Round,
    /// The seat that acts first in this round. Cleared by the round's first action.
    first_to_bet: Option<Seat>,
    /// The seat that acted most recently.
    last_to_bet: Option<Seat>,
    due: Due,
    /// The number of cards dealt. No cards are burned (R3), so in an uncut deck this is also the position of the next
    /// card.
    cards_dealt: u8,
    common: Option<Card>,
    /// A bitmask of the deck positions of all cards that have been face up.
    revealed: u64,
    /// All cards seen so far, used to detect a card that is dealt twice (R3).
    seen: CardSet,
    /// The seat that posted the bring-in. Under some house rules, it shows first if nobody bets or raises (R29).
    opener: Option<Seat>,
    /// The number of bets and raises in the hand so far, used to find the player who made the last one (R29).
    raise_count: u32,
    /// The seats that have shown their cards, in the order in which they showed.
    shown: InlineList<Seat, 8>,
    pub(super) awards: Vec<Award>,
    outcome: Option<Outcome>,
    /// Whether the current player has timed out, in which case the dealer takes the next action for them.
    timed_out: bool,
    /// The players' cuts and the dealing order. `None` in most hands, because their decks are not cut.
    cuts: Option<Arc<cut::Cuts>>,
}

/// The stages of a hand, in order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Stage {
    /// The hand has not been opened.
    #[default]
    Unopened,
    /// The players cut the deck (R46).
    Cut,
    /// The antes are posted.
    Antes,
    /// The street's cards are dealt.
    Cards,
    /// The street's betting round is in progress.
    Betting,
    /// Uncalled chips are returned.
    Returning,
    /// All live hands are turned face up before the remaining cards are dealt (R41).
    Tabling,
    /// The remaining players show or muck.
    Showdown,
    /// The pots are awarded.
    Awards,
    /// The hand is played out, settled or voided.
    Closed,
}

/// The next step that a hand is waiting for. If a player requests a different step, the error is a
/// [`Rejection`](rejection::Rejection). If a record contains one, the error is [`InvalidEvent`](apply::InvalidEvent).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Due {
    /// The hand must be opened.
    #[default]
    Opening,
    /// This seat must post its ante.
    Ante(Seat),
    /// These uncalled chips must be returned to this seat.
    Return(Seat, Chips),
    /// The next card must be dealt to this seat.
    Card(Seat),
    /// The common card must be dealt (R27).
    CommonCard,
    /// This player must act in the betting round.
    Bet(Seat),
    /// This player's cards must be shown, even if they lose (R30 with `LosingHands::Shown`, or R41).
    Table(Seat),
    /// It is this player's turn at showdown (R30). Their cards are shown if, for some pot, they beat or tie the best
    /// hand shown, or no hand has been shown yet. Otherwise the player may show or muck.
    Reveal(Seat),
    /// This player must choose whether to show or muck.
    Choice(Seat),
    /// The pot with this index must be awarded.
    Award(u8),
    /// The hand is played out and must be settled.
    Settlement,
    /// Nothing is due, because the hand is settled or voided.
    Nothing,
    /// The hand is waiting for the pledged cuts, or for the cut time to expire (R46).
    Cuts,
    /// All pledged cuts have arrived, and the dealing order must be set.
    DeckCut,
}

impl Due {
    /// Returns the seat whose turn it is to bet, or to show or muck.
    pub const fn waits_for(self) -> Option<Seat> {
        match self {
            Due::Bet(seat) | Due::Choice(seat) => Some(seat),
            _ => None,
        }
    }

    /// Returns the seat whose cards may be shown in this step.
    const fn seat_due_to_show(self) -> Option<Seat> {
        match self {
            Due::Table(seat) | Due::Reveal(seat) | Due::Choice(seat) => Some(seat),
            _ => None,
        }
    }
}

/// The way in which a hand ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The awards were paid.
    Settled,
    /// The hand was cancelled for the given reason, and all chips were returned.
    Voided(Arc<str>),
}

/// The placeholder `Opening` of a hand that has not been opened. It has no players.
static UNOPENED: std::sync::LazyLock<Opening> = std::sync::LazyLock::new(|| Opening {
    number: 0,
    rules_revision: super::rules::RULES_REVISION,
    settings: opening::Settings::new(Stakes::LOWEST, super::rules::Preset::Pokerstars.rules()),
    dealt_in: Vec::new(),
    time_used: Vec::new(),
    bond: opening::RecordedDeck { origin: opening::DeckOrigin::OsEntropy, root: [0; 32] },
    currency: super::values::currency::Currency::default(),
    level: None,
    cut_time_ms: 0,
});

impl Hand {
    /// Returns the players, settings and deck commitment that were fixed when the hand opened.
    pub fn opening(&self) -> &Opening {
        self.opening.as_deref().unwrap_or(&UNOPENED)
    }

    /// Returns the hand's number at its table, starting at 1. An unopened hand has the number 0.
    pub fn number(&self) -> u64 {
        self.opening().number
    }

    /// Returns the ante, bring-in and bet sizes of the hand.
    pub fn stakes(&self) -> &Stakes {
        &self.opening().settings.stakes
    }

    /// The house rules that apply to the hand.
    pub fn rules(&self) -> &HouseRules {
        &self.opening().settings.rules
    }

    /// Returns the next step that the hand is waiting for.
    pub const fn due(&self) -> Due {
        self.due
    }

    /// The current street.
    pub const fn street(&self) -> Street {
        self.street
    }

    /// The common card of seventh street, if one was dealt (R27).
    pub const fn common(&self) -> Option<Card> {
        self.common
    }

    /// Returns how the hand ended, or `None` if it is neither settled nor voided.
    pub const fn outcome(&self) -> Option<&Outcome> {
        self.outcome.as_ref()
    }

    /// Returns the deck positions of all cards that have been face up, in ascending order.
    pub fn revealed(&self) -> impl Iterator<Item = u8> + '_ {
        (0..64).filter(|position| self.revealed >> position & 1 == 1)
    }

    /// Returns the seats that have shown their cards, in the order in which they showed.
    pub fn shown(&self) -> impl Iterator<Item = Seat> + '_ {
        self.shown.iter()
    }

    /// Returns the awards made so far, starting with the last side pot (R35).
    pub fn awards(&self) -> &[Award] {
        &self.awards
    }

    /// Whether the hand has been opened and is neither settled nor voided.
    pub const fn is_open(&self) -> bool {
        self.opening.is_some() && self.outcome.is_none()
    }

    /// Whether play has finished: the hand is awaiting settlement, or is already settled or voided.
    pub const fn is_played_out(&self) -> bool {
        matches!(self.due, Due::Settlement | Due::Nothing)
    }

    /// Returns the seat whose turn it is to bet, or to show or muck.
    pub const fn waits_for(&self) -> Option<Seat> {
        self.due.waits_for()
    }

    /// Returns the player who was dealt in at `seat`.
    pub fn player(&self, seat: Seat) -> Option<&Player> {
        self.players[seat].as_ref()
    }

    /// Returns all players who were dealt in, in seat order.
    pub fn players(&self) -> impl DoubleEndedIterator<Item = (Seat, &Player)> + Clone {
        Seat::all().filter_map(|seat| Some((seat, self.players[seat].as_ref()?)))
    }

    /// Returns the ID of the player who was dealt in at `seat`.
    pub fn player_id(&self, seat: Seat) -> Option<&PlayerId> {
        self.opening().dealt_in.iter().find(|dealt| dealt.seat == seat).map(|dealt| &dealt.player)
    }

    /// Returns the seat at which `player` was dealt in.
    pub fn seat_of(&self, player: &PlayerId) -> Option<Seat> {
        self.opening().dealt_in.iter().find(|dealt| dealt.player == *player).map(|dealt| dealt.seat)
    }

    /// Returns the seats of the players who have not folded.
    pub fn live(&self) -> SeatSet {
        self.players().filter(|(_, player)| !player.folded).map(|(seat, _)| seat).collect()
    }

    /// Returns the seats that can still act, because they have not folded and are not all-in.
    pub fn able(&self) -> SeatSet {
        self.players().filter(|(_, player)| player.is_able()).map(|(seat, _)| seat).collect()
    }

    /// Returns each seat's total contribution to the pots, excluding returned chips.
    pub(super) fn contributions(&self) -> PerSeat<Chips> {
        PerSeat::from_fn(|seat| self.players[seat].map_or(Chips::ZERO, |player| player.put_in))
    }

    /// Returns each seat's wager in the current round.
    fn wagers(&self) -> PerSeat<Chips> {
        PerSeat::from_fn(|seat| self.players[seat].map_or(Chips::ZERO, |player| player.wager))
    }

    /// Returns the pots, main pot first, excluding the wagers of a round that is still in progress.
    pub fn pots(&self) -> Vec<Pot> {
        let mut put_in = self.contributions();
        if matches!(self.stage, Stage::Antes | Stage::Betting) {
            for (seat, amount) in put_in.iter_mut() {
                *amount -= self.wagers()[seat];
            }
        }
        pots::layers(&put_in, self.live())
    }

    /// Returns each player's share of the rake, for use in reports (R37).
    pub fn rake_parts(&self) -> PerSeat<Chips> {
        let pots = pots::parts(&self.contributions(), self.live());
        let mut all = PerSeat::default();
        for award in &self.awards {
            let Some(pot) = pots.get(usize::from(award.pot)) else { continue };
            let parts = if self.opening().rules_revision >= 2 {
                pots::apportion_rake(award.rake, pot, self.number())
            } else {
                pots::rake_of_players(award.rake, pot)
            };
            for (seat, part) in parts.iter() {
                all[seat] += *part;
            }
        }
        all
    }

    /// Returns the total of all pots, including the wagers of the current round.
    pub fn total_pot(&self) -> Chips {
        self.players().map(|(_, player)| player.put_in).sum()
    }

    /// Whether the hand ended on third street because all but one player folded.
    pub(super) fn ended_on_third(&self) -> bool {
        self.street == Street::Third && self.live().len() == 1
    }

    /// Returns the rake due on the chips wagered so far (R37). The amount is final once the betting has ended.
    pub fn rake(&self) -> Chips {
        let rake = self.rules().rake;
        rake.map_or(Chips::ZERO, |rake| {
            rake.amount_for_pot(self.total_pot(), self.opening().dealt_in.len(), self.ended_on_third())
        })
    }

    /// Returns each player's stack, including the awards so far, in seat order. After the last award these are the
    /// final stacks. For a voided hand, returns the starting stacks (R39).
    pub fn stacks(&self) -> Vec<(Seat, Chips)> {
        if matches!(self.outcome, Some(Outcome::Voided(_))) {
            return self.players().map(|(seat, player)| (seat, player.brought)).collect();
        }
        let won = |seat| self.awards.iter().flat_map(|award| &award.shares).filter(move |share| share.0 == seat);
        self.players().map(|(seat, player)| (seat, player.stack + won(seat).map(|share| share.1).sum())).collect()
    }

    /// Returns the rake taken from the pots awarded so far.
    pub fn rake_taken(&self) -> Chips {
        self.awards.iter().map(|award| award.rake).sum()
    }

    /// Returns a seat's face-up cards: its board, any shown down cards, and the common card.
    pub fn open_cards(&self, seat: Seat) -> CardSet {
        let Some(player) = self.player(seat) else { return CardSet::EMPTY };
        player.up.iter().chain(player.shown.iter()).chain(self.common).collect()
    }

    fn player_mut(&mut self, seat: Seat) -> Option<&mut Player> {
        self.players[seat].as_mut()
    }
}
