//! Reads and writes hands as PHH (Poker Hand History, a TOML format) with the variant FR, and replays them in the
//! engine.
//!
//! A file contains either the fields of one hand (`.phh`) or one TOML table for each hand (`.phhs`). Fields that a
//! replay does not need are ignored.

mod actions;
mod amounts;
mod error;
mod fields;
mod file;
mod parts;
pub mod play;
mod rules;
mod write;

pub(crate) use amounts::Unit;
pub use error::Problem;
use fields::Fields;
pub use file::{HandReader, ParsedEntry};
use rules::StandardCap;
pub use write::{write, write_table};

use crate::engine::{Card, CardSet, Deck, HouseRules, Seat, SeatSet, Street};

/// A hand read from a PHH file. Amounts are integers in units of the smallest decimal place that the hand uses, such as
/// 0.01. Players are indexed from 0, in file order.
#[derive(Clone, Debug)]
pub struct RecordedHand {
    /// The line on which the hand begins.
    pub line: usize,
    /// The ante.
    pub ante: i64,
    /// The bring-in.
    pub bring_in: i64,
    /// The bet size on third and fourth street.
    pub small_bet: i64,
    /// The 2 to 8 players.
    pub players: Vec<Player>,
    /// A deck that deals exactly the recorded cards.
    pub deck: Deck,
    /// The betting actions, in order.
    pub moves: Vec<Move>,
    /// The hands that were shown or mucked, in order.
    pub shows: Vec<Show>,
    /// The results that a replay is compared with.
    pub expected: Expected,
    /// The house rules that the file specifies, without the rake.
    pub rules: Option<HouseRules>,
    /// The rake rules that the file specifies.
    pub rake: Option<RecordedRake>,
}

/// A player of a recorded hand.
#[derive(Clone, Copy, Debug)]
pub struct Player {
    /// The player's seat. A hand that was read from a file has its seats in ascending order, because the order of its
    /// players is their position.
    pub seat: Seat,
    /// The starting stack, at least 1. An unknown stack is set high enough to cover every action of the hand.
    pub stack: i64,
}

/// A betting action.
#[derive(Clone, Debug)]
pub struct Move {
    /// The line number of the action.
    pub line: usize,
    /// The text of the action.
    pub text: String,
    /// The index of the player who acted.
    pub player: usize,
    /// The kind of action.
    pub kind: MoveKind,
    /// The street, according to the cards that the file has dealt so far.
    pub street: Street,
}

/// The kind of a betting action.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MoveKind {
    /// `f`: fold.
    Fold,
    /// `pb`: post the bring-in.
    BringIn,
    /// `cc`: check or call.
    CheckOrCall,
    /// `cbr`: complete, bet or raise to this total for the round.
    WagerTo(i64),
}

/// An `sm` action: a player shows or mucks.
#[derive(Clone, Debug)]
pub struct Show {
    /// The line number of the action.
    pub line: usize,
    /// The index of the player who showed or mucked.
    pub player: usize,
    /// The cards shown, or `None` if the player mucked.
    pub cards: Option<Vec<Card>>,
    /// The number of cards that the player held at that point, excluding the common card.
    pub held: usize,
}

/// The results recorded in the file. A field that the file omits is not compared.
#[derive(Clone, Debug, Default)]
pub struct Expected {
    /// The `finishing_stacks` field, in player order, if all stacks are known.
    pub stacks: Option<Vec<i64>>,
    /// The `_rake` field: the total rake taken.
    pub rake: Option<i64>,
    /// The `_legal` field: the legal actions at each decision, with their line numbers.
    pub legal: Option<Vec<(usize, String)>>,
    /// The `_show_order` field: the players who showed or mucked, in order, such as `p1 p3`.
    pub show_order: Option<String>,
}

/// The rake rules in the file's user-defined fields (R37).
#[derive(Clone, Copy, Debug)]
pub struct RecordedRake {
    /// The `_rake_amount` field.
    pub amount: i64,
    /// The `_rake_step` field.
    pub step: i64,
    /// The `_rake_cap` field, which applies to any number of players.
    pub cap: Option<i64>,
    /// The `_no_rake_on_third` field.
    pub none_on_third_street: bool,
}

/// A recorded hand, plus the details that only the replay needs.
#[derive(Clone, Debug)]
pub struct ParsedHand {
    /// The hand, in which arbitrary cards replace unknown ones.
    pub recorded: RecordedHand,
    pub(crate) unit: Unit,
    /// The seats whose starting stack is `inf`.
    pub unknown_stacks: SeatSet,
    /// The file's number for each player's seat, in player order.
    file_seats: Vec<Seat>,
    /// The `finishing_stacks` field, in player order. Unknown stacks are `None`.
    stacks: Option<Vec<Option<i64>>>,
    /// The `winnings` field, in player order.
    winnings: Option<Vec<i64>>,
    /// The `ante_trimming_status` field. The dealer always trims antes (R8), so the field only serves to explain why
    /// the replay's result differs from the file's.
    trims_antes: bool,
    /// The cap that applies if neither the file nor the user names the house rules.
    cap: StandardCap,
    /// The last street on which the file deals a card.
    street: Street,
    /// Whether the file ends before the last cards are dealt, although several players are still in the hand.
    lacks_cards: bool,
    /// The cards that the file never mentions, which fill the rest of the deck.
    fillers: CardSet,
    /// The seats that reach the showdown with unknown cards, each with the error to report if those cards decide a pot.
    hidden: Vec<(Seat, (usize, Problem))>,
}

impl ParsedHand {
    /// Returns the file's number for a seat of the replay. Use it for everything that the user sees.
    pub(crate) fn seat_in_file(&self, seat: Seat) -> Seat {
        let mut pairs = self.recorded.players.iter().zip(&self.file_seats);
        pairs.find(|(player, _)| player.seat == seat).map_or(seat, |(_, in_file)| *in_file)
    }
}

/// A result whose error is a line number and the problem on that line.
type LineResult<T> = Result<T, (usize, Problem)>;

fn read_hand(fields: &Fields<'_>) -> LineResult<ParsedHand> {
    let setup = fields.read_setup()?;
    let actions = actions::parse_actions(&setup.players, fields.unit, &fields.read_actions()?)?;
    let (deck, fillers) = actions::build_deck(setup.players.len(), &actions)?;
    let stacks = fields.read_finishing_stacks(&setup)?;

    Ok(ParsedHand {
        unit: fields.unit,
        unknown_stacks: setup.unknown_stacks,
        winnings: fields.read_winnings(setup.players.len())?,
        file_seats: setup.file_seats,
        trims_antes: setup.trims_antes,
        cap: StandardCap::read(fields)?,
        street: actions.street,
        lacks_cards: actions.lacks_cards,
        fillers,
        hidden: actions.hidden.into_iter().map(|(player, error)| (setup.players[player].seat, error)).collect(),
        recorded: RecordedHand {
            line: fields.line,
            ante: setup.ante,
            bring_in: setup.bring_in,
            small_bet: setup.small_bet,
            deck,
            moves: actions.moves,
            shows: actions.shows,
            expected: fields.read_expected_results(stacks.as_deref())?,
            rules: rules::read_house_rules(fields)?,
            rake: rules::read_rake(fields)?,
            players: setup.players,
        },
        stacks,
    })
}
