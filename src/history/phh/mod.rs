//! Reads and writes hands as PHH (Poker Hand History, in TOML) with the variant FR, and plays them in the engine.
//!
//! A file has the fields of one hand (`.phh`), or a table for each hand (`.phhs`). Fields that a replay does not need
//! are ignored.

mod actions;
mod amounts;
mod cards;
mod deck;
mod decode;
mod error;
mod fields;
mod file;
mod headers;
mod lines;
mod names;
mod nested;
mod parts;
pub(crate) mod play;
mod rules;
mod write;

pub(crate) use amounts::Unit;
pub use error::{PhhError, Problem};
pub use file::{Entry, read};
pub(crate) use file::{Found, Hands};
pub use write::{write, write_table};
pub(crate) use write::{write_at_level, write_table_at_level};

use crate::engine::{Card, CardSet, Deck, HouseRules, Seat, SeatSet, Street};
use fields::Fields;

/// A recorded hand. All amounts are in minor units: the last decimal place that the hand uses. Players are counted
/// from 0, in the order of the file.
#[derive(Clone, Debug)]
pub struct RecordedHand {
    /// The line on which it begins.
    pub line: usize,
    /// The ante.
    pub ante: i64,
    /// The bring-in.
    pub bring_in: i64,
    /// The bet of third and fourth street.
    pub small_bet: i64,
    /// The players, 2 to 8.
    pub players: Vec<Player>,
    /// A deck that deals exactly the recorded cards.
    pub deck: Deck,
    /// The actions of the betting, in order.
    pub moves: Vec<Move>,
    /// The hands that were shown or mucked, in order.
    pub shows: Vec<Show>,
    /// The results to compare with.
    pub expected: Expected,
    /// The house rules that the file asks for, without the rake.
    pub rules: Option<HouseRules>,
    /// The rake that the file asks for.
    pub rake: Option<RecordedRake>,
}

/// A player of a recorded hand.
#[derive(Clone, Copy, Debug)]
pub struct Player {
    /// The player's seat.
    pub seat: Seat,
    /// The chips at the start, at least 1. An unknown stack has enough for every action of the hand.
    pub stack: i64,
}

/// An action of the betting.
#[derive(Clone, Debug)]
pub struct Move {
    /// Its line in the file.
    pub line: usize,
    /// Its text in the file.
    pub text: String,
    /// Who acted.
    pub player: usize,
    /// What the player did.
    pub kind: MoveKind,
    /// The street, according to the cards that the file has dealt so far.
    pub street: Street,
}

/// What a player did.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MoveKind {
    /// `f`
    Fold,
    /// `pb`
    BringIn,
    /// `cc`
    CheckOrCall,
    /// `cbr`: complete, bet or raise to this total for the round.
    WagerTo(i64),
}

/// An `sm` action: a player shows or mucks.
#[derive(Clone, Debug)]
pub struct Show {
    /// Its line in the file.
    pub line: usize,
    /// Who showed or mucked.
    pub player: usize,
    /// The cards shown. `None` if the player mucked.
    pub cards: Option<Vec<Card>>,
    /// How many cards the player had at that time, without the common card.
    pub held: usize,
}

/// The results in the file. A field that the file does not have is not compared.
#[derive(Clone, Debug, Default)]
pub struct Expected {
    /// `finishing_stacks`, in the order of the players, if all are known.
    pub stacks: Option<Vec<i64>>,
    /// `_rake`
    pub rake: Option<i64>,
    /// `_legal`: the legal actions of each decision, each with its line in the file.
    pub legal: Option<Vec<(usize, String)>>,
    /// `_show_order`: the players who showed or mucked, in order, such as `p1 p3`.
    pub show_order: Option<String>,
}

/// The rake in the user fields of the file (R37).
#[derive(Clone, Copy, Debug)]
pub struct RecordedRake {
    /// `_rake_amount`
    pub amount: i64,
    /// `_rake_step`
    pub step: i64,
    /// `_rake_cap`, for any number of players.
    pub cap: Option<i64>,
    /// `_no_rake_on_third`
    pub none_on_third_street: bool,
}

/// Everything that a file says about a hand.
#[derive(Clone, Debug)]
pub(crate) struct ParsedHand {
    pub recorded: RecordedHand,
    pub unit: Unit,
    /// Whose stack at the start is `inf`.
    pub unknown_stacks: SeatSet,
    /// `finishing_stacks`, in the order of the players. An unknown one is `None`.
    stacks: Option<Vec<Option<i64>>>,
    /// `winnings`, in the order of the players.
    winnings: Option<Vec<i64>>,
    /// `ante_trimming_status`. The dealer always trims (R8), so this only explains a difference.
    trims_antes: bool,
    /// The last street of which the file deals a card.
    street: Street,
    /// Whether several players are still in, but the file ends before the last cards.
    lacks_cards: bool,
    /// The cards of the deck that the file does not name.
    fillers: CardSet,
    /// Who reaches the showdown with unknown cards, each with the error for the case that these decide.
    hidden: Vec<(Seat, (usize, Problem))>,
}

impl ParsedHand {
    /// A hand that is complete, and of which every card and stack is known.
    pub(crate) fn complete(recorded: RecordedHand) -> ParsedHand {
        ParsedHand {
            unit: Unit::default(),
            unknown_stacks: SeatSet::EMPTY,
            stacks: recorded.expected.stacks.as_ref().map(|stacks| stacks.iter().copied().map(Some).collect()),
            winnings: None,
            trims_antes: true,
            street: Street::Seventh,
            lacks_cards: false,
            fillers: CardSet::EMPTY,
            hidden: Vec::new(),
            recorded,
        }
    }
}

/// A result whose error is a line and the problem there.
type LineResult<T> = Result<T, (usize, Problem)>;

fn read_hand(fields: &Fields<'_>) -> LineResult<ParsedHand> {
    let setup = fields.setup()?;
    let actions = actions::read(&setup.players, fields.unit, &fields.actions()?)?;
    let (deck, fillers) = deck::build(&setup.players, &actions)?;
    let stacks = fields.finishing_stacks(&setup)?;
    Ok(ParsedHand {
        unit: fields.unit,
        unknown_stacks: setup.unknown_stacks,
        winnings: fields.winnings(setup.players.len())?,
        trims_antes: setup.trims_antes,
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
            expected: fields.expected(stacks.as_deref())?,
            rules: rules::read(fields)?,
            rake: rules::read_rake(fields)?,
            players: setup.players,
        },
        stacks,
    })
}
