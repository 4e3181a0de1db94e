//! Converts records into human-readable events for live updates and hand histories.

use crate::engine::{
    Action, Card, Chips, Due, Event, Hand, InvalidEvent, LeaveCause, Low, PlayerId, PlayerName, Seat, SeatSet, Stakes,
    Street, TableEvent, TableSettings, TableState,
};
use crate::ledger::{HandId, Seq};
use crate::record::{ChainedRecord, HandRecord, Micros, NEW_TERMS, TableRecord};
use crate::replay::{InvalidRecord, PlayedHand};

/// An event in a hand or at a table. It is the same for every viewer, because it identifies down cards only by their
/// position in the deck.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GameEvent {
    /// The time of the event.
    pub at: Micros,
    /// The seat and player that the event concerns, if any.
    pub about: Option<(Seat, PlayerId)>,
    /// The display name of the player in `about`.
    pub name: Option<PlayerName>,
    /// The kind of event, and its details.
    pub what: GameEventKind,
}

impl GameEventKind {
    /// Whether the event belongs to a hand rather than to the table.
    pub const fn is_in_hand(&self) -> bool {
        use GameEventKind::{
            ChipsAdded, ClosesAfterHand, DeckOpened, RanOutOfChips, SatIn, SatOut, SatOutForNewTerms, SeatLeft,
            SeatLost, SeatTaken, SettingsChanged, TableClosed,
        };
        let is_about_seat = matches!(
            self,
            SeatTaken(_)
                | ChipsAdded(_)
                | SeatLeft(_)
                | SeatLost(..)
                | SatOut
                | SatOutForNewTerms
                | SatIn
                | RanOutOfChips
        );
        !is_about_seat && !matches!(self, DeckOpened(_) | SettingsChanged | ClosesAfterHand | TableClosed)
    }
}

/// A dealt card, identified by its position in the deck so that a down card stays secret.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CardDealt {
    /// The card's position in the deck.
    pub position: u8,
    /// The card, if it was dealt face up.
    pub card: Option<Card>,
}

/// The pot that a player won or shared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PotPart {
    /// The only pot of the hand.
    Only,
    /// The main pot of several.
    Main,
    /// A side pot, numbered from 1.
    Side(u8),
}

/// The reason why the dealer acted for a player (R38).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AutoActionReason {
    /// The player ran out of time.
    TimedOut,
    /// The player is leaving after this hand, has missed two turns in a row, or is sitting out at a tournament table.
    Away,
}

/// The kinds of game event.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum GameEventKind {
    /// A hand began, with this number and these stakes.
    HandStarted(u64, Stakes),
    /// A player paid the ante, or went all-in for less.
    AntePaid {
        /// The amount paid.
        chips: Chips,
        /// Whether the ante put the player all-in.
        all_in: bool,
    },
    /// A new street began. Its cards follow.
    StreetDealt(Street),
    /// A player was dealt cards. For the common card, the event has no player.
    CardsDealt(Vec<CardDealt>),
    /// A player acted.
    Acted {
        /// The action taken.
        action: Action,
        /// The chips that this action took from the player's stack.
        chips: Chips,
        /// The player's total bet in this betting round.
        total_bet: Chips,
        /// Whether the action put the player all-in.
        all_in: bool,
        /// The reason why the dealer acted for the player, or `None` if the player acted.
        missing: Option<AutoActionReason>,
    },
    /// A player used this many milliseconds of their time bank.
    TimeBankUsed(u32),
    /// A player's time to act was reset, because the dealer was unreachable.
    ClockRestarted,
    /// An uncalled bet was returned to a player.
    BetReturned(Chips),
    /// A player showed these down cards. The hand's value is included if it has at least five cards.
    HandShown(Vec<CardDealt>, Option<Low>),
    /// A player won a pot, or a part of it.
    PotWon {
        /// The amount won.
        chips: Chips,
        /// The pot that the chips came from.
        pot: PotPart,
        /// The winning hand, if it was shown.
        low: Option<Low>,
    },
    /// The hand was settled. The house took this rake.
    HandSettled(Chips),
    /// The hand was voided for this reason.
    HandVoided(String),
    /// The deck of the hand with this number was opened for an audit.
    DeckOpened(u64),
    /// A player sat down with these chips.
    SeatTaken(Chips),
    /// A player added these chips to their stack.
    ChipsAdded(Chips),
    /// A player left with these chips.
    SeatLeft(Chips),
    /// A player began to sit out.
    SatOut,
    /// The dealer sat a player out, because the table's settings are about to change.
    SatOutForNewTerms,
    /// A player returned from sitting out.
    SatIn,
    /// A player will leave when the hand ends.
    LeavesAfterHand,
    /// A player disconnected or reconnected.
    ConnectionChanged {
        /// Whether the player is connected after the change.
        connected: bool,
    },
    /// The table's settings changed.
    SettingsChanged,
    /// The table was closed.
    TableClosed,
    /// A player left with these chips without having asked to leave.
    SeatLost(Chips, LeaveCause),
    /// A player will play the hand to its end, and then leave.
    LeavesAfterPlay,
    /// A player ran out of chips, and may lose their seat.
    RanOutOfChips,
    /// The table will close when the hand ends.
    ClosesAfterHand,
    /// The players' cuts decided the deal.
    DeckCut {
        /// The seats that cut.
        made: SeatSet,
        /// The seats that pledged a cut but did not send it in time.
        missing: SeatSet,
    },
}

/// Applies the events of one record to `hand`, and returns them as game events.
///
/// # Errors
/// If an event is impossible in the hand's current state. The caller must then discard `hand`.
pub fn hand_game_events(hand: &mut Hand, at: Micros, events: &[Event]) -> Result<Vec<GameEvent>, InvalidEvent> {
    let mut story = EventCollector { at, events: Vec::with_capacity(events.len()), dealing: None, missing: None };
    for event in events {
        // Capture the facts that are available only before the event is applied. The others are read afterwards.
        let due = hand.due();
        let street = hand.street();
        let player = seat_of(event).and_then(|seat| hand.player(seat));
        let wager = player.map_or(Chips::ZERO, |player| player.wager);
        hand.apply(event)?;
        story.add_event(hand, event, &StateBefore { due, street, wager });
    }
    Ok(story.events)
}

/// Replays the records of a hand, and returns its resulting state and all its game events.
///
/// # Errors
/// [`InvalidRecord`] for the first record that does not follow from those before it.
pub fn replay_with_events(
    id: HandId,
    records: &[ChainedRecord],
) -> Result<(PlayedHand, Vec<GameEvent>), InvalidRecord> {
    let (first, rest) = records.split_first().ok_or_else(|| InvalidRecord::new(Seq(1), &"it is missing"))?;
    let (mut played, record) = PlayedHand::begin(id, first)?;
    let mut hand = Hand::default();
    let mut story = Vec::new();
    let mut add_record = |seq: Seq, record: &HandRecord| {
        let events = hand_game_events(&mut hand, record.origin.at, &record.events)
            .map_err(|why| InvalidRecord::new(seq, &why))?;
        story.extend(events);
        Ok(())
    };
    add_record(first.seq, &record)?;
    for sealed in rest {
        add_record(sealed.seq, &played.take(sealed)?)?;
    }
    Ok((played, story))
}

/// The parts of a hand's state that must be captured before an event is applied.
struct StateBefore {
    due: Due,
    street: Street,
    wager: Chips,
}

struct EventCollector {
    at: Micros,
    events: Vec<GameEvent>,
    /// The street being dealt, and the index of its first `CardsDealt` event.
    dealing: Option<(Street, usize)>,
    /// If the dealer takes the next action on a player's behalf, the reason why.
    missing: Option<AutoActionReason>,
}

impl EventCollector {
    fn push_event(&mut self, hand: &Hand, seat: Option<Seat>, what: GameEventKind) {
        let dealt = seat.and_then(|seat| hand.opening().dealt_in.iter().find(|dealt| dealt.seat == seat));
        let (about, name) = dealt.map(|dealt| ((dealt.seat, dealt.player.clone()), dealt.name.clone())).unzip();
        self.events.push(GameEvent { at: self.at, about, name: name.flatten(), what });
    }

    fn add_event(&mut self, hand: &Hand, event: &Event, before: &StateBefore) {
        let seat = seat_of(event);
        match event {
            Event::HandOpened(opening) => {
                self.push_event(hand, None, GameEventKind::HandStarted(opening.number, opening.settings.stakes));
            }
            Event::AntePosted { amount, .. } => {
                // At a table without an ante, the amount is zero and no event is added.
                if !amount.is_zero() {
                    let all_in =
                        seat.and_then(|seat| hand.player(seat)).is_some_and(|player| player.brought == *amount);
                    self.push_event(hand, seat, GameEventKind::AntePaid { chips: *amount, all_in });
                }
            }
            Event::CardDealt { position, card, .. } => self.add_card(hand, seat, before.street, *position, *card),
            Event::CommonCardDealt { position, card } => {
                self.add_card(hand, None, before.street, *position, Some(*card));
            }
            Event::TimedOut { away, .. } => {
                self.missing = Some(if *away { AutoActionReason::Away } else { AutoActionReason::TimedOut });
            }
            Event::TimeBankUsed { millis, .. } => self.push_event(hand, seat, GameEventKind::TimeBankUsed(*millis)),
            Event::ClockRestarted { .. } => self.push_event(hand, seat, GameEventKind::ClockRestarted),
            Event::DeckCut { .. } => {
                let made = hand.cuts().map(|(seat, _)| seat).collect();
                self.push_event(hand, None, GameEventKind::DeckCut { made, missing: hand.missing_cuts() });
            }
            Event::ShowOffered { .. } | Event::CutMade { .. } => {}
            Event::HandShown { cards, .. } => {
                // A show counts as an action only if it was the player's choice.
                if matches!(before.due, Due::Choice(_)) {
                    self.add_action(hand, seat, (Action::Show, Chips::ZERO, false), before);
                }
                // A hand that is shown early may not have the five cards of a low yet.
                let low = seat.filter(|&seat| hand.open_cards(seat).len() >= 5).and_then(|seat| hand.shown_low(seat));
                let cards = cards.iter().map(|&(position, card)| CardDealt { position, card: Some(card) });
                self.push_event(hand, seat, GameEventKind::HandShown(cards.collect(), low));
            }
            Event::PotAwarded(award) => {
                let pot = match (hand.pots().len(), award.pot) {
                    (1, _) => PotPart::Only,
                    (_, 0) => PotPart::Main,
                    (_, side) => PotPart::Side(side),
                };
                for &(winner, chips) in &award.shares {
                    self.push_event(
                        hand,
                        Some(winner),
                        GameEventKind::PotWon { chips, pot, low: hand.shown_low(winner) },
                    );
                }
            }
            Event::HandSettled { rake, .. } => self.push_event(hand, None, GameEventKind::HandSettled(*rake)),
            Event::HandVoided { reason } => self.push_event(hand, None, GameEventKind::HandVoided(reason.to_string())),
            Event::ExcessReturned { amount, .. } => self.push_event(hand, seat, GameEventKind::BetReturned(*amount)),
            // Each tuple holds the action, the player's total bet in this round (0 for a muck), and the all-in flag.
            Event::Folded { .. } => self.add_action(hand, seat, (Action::Fold, before.wager, false), before),
            Event::Checked { .. } => self.add_action(hand, seat, (Action::Check, before.wager, false), before),
            Event::HandMucked { .. } => self.add_action(hand, seat, (Action::Muck, Chips::ZERO, false), before),
            Event::Called { to, all_in, .. } => self.add_action(hand, seat, (Action::Call, *to, *all_in), before),
            Event::BroughtIn { to, all_in, .. } => self.add_action(hand, seat, (Action::BringIn, *to, *all_in), before),
            Event::Completed { to, all_in, .. } => {
                self.add_action(hand, seat, (Action::Complete, *to, *all_in), before);
            }
            Event::BetMade { to, all_in, .. } => self.add_action(hand, seat, (Action::Bet, *to, *all_in), before),
            Event::Raised { to, all_in, .. } => self.add_action(hand, seat, (Action::Raise, *to, *all_in), before),
        }
    }

    fn add_action(&mut self, hand: &Hand, seat: Option<Seat>, done: (Action, Chips, bool), before: &StateBefore) {
        let (action, total_bet, all_in) = done;
        let missing = self.missing.take();
        let chips = total_bet.less(before.wager);
        self.push_event(hand, seat, GameEventKind::Acted { action, chips, total_bet, all_in, missing });
    }

    /// Adds a dealt card. All cards that a player receives on one street are merged into one event.
    fn add_card(&mut self, hand: &Hand, seat: Option<Seat>, street: Street, position: u8, card: Option<Card>) {
        let from = match self.dealing {
            Some((dealing, from)) if dealing == street => from,
            _ => {
                self.push_event(hand, None, GameEventKind::StreetDealt(street));
                self.dealing = Some((street, self.events.len()));
                self.events.len()
            }
        };
        let dealt = CardDealt { position, card };
        let same_seat = |event: &&mut GameEvent| event.about.as_ref().map(|about| about.0) == seat;
        match self.events.iter_mut().skip(from).find(same_seat) {
            Some(GameEvent { what: GameEventKind::CardsDealt(cards), .. }) => cards.push(dealt),
            _ => self.push_event(hand, seat, GameEventKind::CardsDealt(vec![dealt])),
        }
    }
}

/// Returns the seat that the event concerns.
const fn seat_of(event: &Event) -> Option<Seat> {
    match event {
        Event::AntePosted { seat, .. }
        | Event::CardDealt { seat, .. }
        | Event::TimedOut { seat, .. }
        | Event::TimeBankUsed { seat, .. }
        | Event::ClockRestarted { seat }
        | Event::Folded { seat }
        | Event::Checked { seat }
        | Event::Called { seat, .. }
        | Event::BroughtIn { seat, .. }
        | Event::Completed { seat, .. }
        | Event::BetMade { seat, .. }
        | Event::Raised { seat, .. }
        | Event::ExcessReturned { seat, .. }
        | Event::CutMade { seat, .. }
        | Event::ShowOffered { seat }
        | Event::HandShown { seat, .. }
        | Event::HandMucked { seat } => Some(*seat),
        Event::HandOpened(_)
        | Event::CommonCardDealt { .. }
        | Event::DeckCut { .. }
        | Event::PotAwarded(_)
        | Event::HandSettled { .. }
        | Event::HandVoided { .. } => None,
    }
}

/// Game events, with the details that the released [`GameEvent`] has no room for.
#[derive(Default)]
pub(crate) struct Events {
    pub list: Vec<GameEvent>,
    /// The old and the new settings of each [`GameEventKind::SettingsChanged`] in `list`, in the same order.
    pub settings: Vec<[TableSettings; 2]>,
}

impl Events {
    /// Adds the event of a table record, if it has one. `before` is the table's state before the record.
    pub fn add_table_record(&mut self, before: Option<&TableState>, record: &TableRecord) {
        self.list.extend(table_record_to_event(before, record));
        if let TableEvent::SettingsChanged(new) = &record.event {
            self.settings.push([before.map_or(new, |before| &before.settings).clone(), new.clone()]);
        }
    }
}

/// Converts a table record into a game event. Returns `None` if the record is irrelevant to the people at the table, or
/// must be hidden from them. The display name of a player who leaves comes from `before`, the table's previous state.
fn table_record_to_event(before: Option<&TableState>, record: &TableRecord) -> Option<GameEvent> {
    let seat_and_player = |seat| Some((seat, record.state.seats[seat].as_ref()?.player.clone()));
    let (about, what) = match &record.event {
        TableEvent::SettingsChanged(_) => (None, GameEventKind::SettingsChanged),
        TableEvent::SeatTaken { seat, player, chips, .. } => {
            (Some((*seat, player.clone())), GameEventKind::SeatTaken(*chips))
        }
        TableEvent::ChipsAdded { seat, player, chips } => {
            (Some((*seat, player.clone())), GameEventKind::ChipsAdded(*chips))
        }
        TableEvent::SeatLeft { seat, player, chips, cause } => {
            let what = if *cause == LeaveCause::Asked {
                GameEventKind::SeatLeft(*chips)
            } else {
                GameEventKind::SeatLost(*chips, *cause)
            };
            (Some((*seat, player.clone())), what)
        }
        TableEvent::SatOut { seat, sitting_out: false } => (seat_and_player(*seat), GameEventKind::SatIn),
        TableEvent::SatOut { seat, .. } if record.origin.request_id.starts_with(NEW_TERMS) => {
            (seat_and_player(*seat), GameEventKind::SatOutForNewTerms)
        }
        TableEvent::SatOut { seat, .. } | TableEvent::FoundAbsent { seat, .. } => {
            (seat_and_player(*seat), GameEventKind::SatOut)
        }
        TableEvent::LeavesAfterHand { seat } | TableEvent::Removed { seat } => {
            (seat_and_player(*seat), GameEventKind::LeavesAfterHand)
        }
        TableEvent::LeavesAfterPlay { seat, .. } => (seat_and_player(*seat), GameEventKind::LeavesAfterPlay),
        TableEvent::RanOutOfChips { seat } => (seat_and_player(*seat), GameEventKind::RanOutOfChips),
        TableEvent::ConnectionChanged { seat, connected } => {
            (seat_and_player(*seat), GameEventKind::ConnectionChanged { connected: *connected })
        }
        TableEvent::DeckOpened { hand, quiet: false, .. } => (None, GameEventKind::DeckOpened(*hand)),
        TableEvent::ClosesAfterHand => (None, GameEventKind::ClosesAfterHand),
        TableEvent::TableClosed => (None, GameEventKind::TableClosed),
        TableEvent::TableCreated
        | TableEvent::CardKeySet { .. }
        | TableEvent::CutPledged { .. }
        | TableEvent::RakeCollected { .. }
        | TableEvent::DeckOpened { quiet: true, .. } => return None,
    };

    let name = about.as_ref().and_then(|&(seat, _)| {
        let occupant = record.state.seats[seat].as_ref().or_else(|| before?.seats[seat].as_ref())?;
        occupant.name.clone()
    });
    Some(GameEvent { at: record.origin.at, about, name, what })
}
