//! Parses the statements of a script that are requests to the table.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Action, CardKey, Chips, Command, Cut, PlayerId, Pledge, Positions, Seat, TableCommand,
};

use super::runner::Runner;
use super::settings::parse_settings;
use super::words::{Words, quoted_text};

/// A request to the table.
pub enum Request {
    Table(TableCommand),
    /// Deals a hand. `None` means the next hand number.
    Deal {
        hand: Option<u64>,
    },
    Act {
        seat: Seat,
        action: Action,
        to: Option<Chips>,
        all_in: bool,
    },
    /// The player's time runs out, and the dealer is expected to take `action` for them.
    TimeOut {
        seat: Seat,
        action: Action,
    },
    /// A cut, or the end of the wait for cuts.
    Cut(Command),
    /// Settles or voids a hand, or restarts its clock. `None` means the latest hand.
    End {
        hand: Option<u64>,
        command: Command,
    },
}

/// The reason why a statement could not be parsed as a request.
pub enum ParseError {
    /// The statement is not a request.
    NotARequest,
    /// The statement has a syntax error.
    Syntax(String),
    /// The settings violate R7 or the limits of the house rules. Holds the error's debug text and its message.
    Invalid(String, String),
}

impl From<String> for ParseError {
    fn from(problem: String) -> ParseError {
        ParseError::Syntax(problem)
    }
}

/// Parses a statement into requests: one for each seat in a list of actions, and otherwise a single one.
pub fn parse(runner: &Runner, text: &str) -> Result<Vec<Request>, ParseError> {
    if text.starts_with(|first: char| first.is_ascii_digit()) {
        return Ok(parse_actions(text)?);
    }
    if let Some(settings) = parse_settings(runner, text)? {
        return Ok(vec![Request::Table(TableCommand::ChangeSettings(settings))]);
    }

    let mut words = Words::new(text);
    let request = match words.next().unwrap_or_default() {
        "seat" => return Ok(vec![parse_take_seat(&mut words)?]),
        "deal" => Request::Deal { hand: parse_hand_number(&mut words)? },
        "time-out" => {
            let seat = words.seat()?;
            words.expect_word("->")?;
            let action = parse_action(words.next().unwrap_or_default())?;
            Request::TimeOut { seat, action }
        }
        "settle" => Request::End { hand: parse_hand_number(&mut words)?, command: Command::Settle },
        "void" => {
            let reason = quoted_text(text)?;
            let mut rest = Words::new(text.rsplit('"').next().unwrap_or_default());
            let command = Command::Void { reason: Arc::from(reason) };
            words = Words::new("");
            Request::End { hand: parse_hand_number(&mut rest)?, command }
        }
        "add-chips" => {
            let player = runner.player_at(words.seat()?);
            Request::Table(TableCommand::AddChips { player, chips: words.chips()? })
        }
        "leave" => {
            Request::Table(TableCommand::LeaveSeat { player: runner.player_at(words.seat()?), after_hand: false })
        }
        "leave-after" => {
            Request::Table(TableCommand::LeaveSeat { player: runner.player_at(words.seat()?), after_hand: true })
        }
        "move" => Request::Table(TableCommand::LeaveAfterPlay { player: runner.player_at(words.seat()?) }),
        "disconnect" => {
            Request::Table(TableCommand::SetConnected { player: runner.player_at(words.seat()?), connected: false })
        }
        "free-seat" => Request::Table(TableCommand::FreeSeat { seat: words.seat()? }),
        "note-no-chips" => Request::Table(TableCommand::NoteNoChips { seat: words.seat()? }),
        "close-after-hand" => Request::Table(TableCommand::CloseAfterHand),
        "restart-clock" => Request::End { hand: None, command: Command::RestartClock },
        "sit-out" => sit_out_request(runner, words.seat()?, true),
        "sit-in" => sit_out_request(runner, words.seat()?, false),
        "card-key" => {
            let player = runner.player_at(words.seat()?);
            Request::Table(TableCommand::SetCardKey { player, card_key: parse_card_key(&mut words)? })
        }
        "pledge" => {
            let player = runner.player_at(words.seat()?);
            Request::Table(TableCommand::PledgeCut { player, pledge: Pledge::new(parse_repeated_byte(&mut words)?) })
        }
        "cut" => parse_cut(&mut words)?,
        "end-cut" => Request::Cut(Command::EndCut { positions: reversed_positions() }),
        "collect-rake" => Request::Table(TableCommand::CollectRake),
        "close" => Request::Table(TableCommand::Close),
        _ => return Err(ParseError::NotARequest),
    };

    words.expect_end()?;
    Ok(vec![request])
}

fn parse_hand_number(words: &mut Words<'_>) -> Result<Option<u64>, String> {
    let hand = if words.consume_if("hand") { Some(words.number()?) } else { None };
    words.expect_end()?;
    Ok(hand)
}

fn sit_out_request(runner: &Runner, seat: Seat, sitting_out: bool) -> Request {
    Request::Table(TableCommand::SetSittingOut { player: runner.player_at(seat), sitting_out })
}

/// Parses a card key. `7` means 32 bytes of value 7, and `none` removes the key.
fn parse_card_key(words: &mut Words<'_>) -> Result<Option<CardKey>, String> {
    if words.consume_if("none") {
        return Ok(None);
    }
    Ok(Some(CardKey::new(parse_repeated_byte(words)?)))
}

fn parse_repeated_byte(words: &mut Words<'_>) -> Result<[u8; 32], String> {
    Ok([u8::try_from(words.number()?).map_err(|_| "a key or a pledge is a number below 256")?; 32])
}

/// Parses the arguments of `cut`: `1`, or `1 next 8`.
fn parse_cut(words: &mut Words<'_>) -> Result<Request, String> {
    let seat = words.seat()?;
    let next_pledge = if words.consume_if("next") { Some(Pledge::new(parse_repeated_byte(words)?)) } else { None };
    Ok(Request::Cut(Command::Cut { seat, cut: Cut([0; 32]), next_pledge, positions: reversed_positions() }))
}

fn reversed_positions() -> Positions {
    Positions::new(std::array::from_fn(|place| 51 - u8::try_from(place).expect("52 places")))
}

fn parse_action(word: &str) -> Result<Action, String> {
    Action::from_word(word).ok_or_else(|| format!("`{word}` is not an action"))
}

/// Parses player actions such as `3: raise 26 all-in` or `1 2 3: check`.
fn parse_actions(text: &str) -> Result<Vec<Request>, String> {
    let (seats, what) = text.split_once(':').ok_or("a colon is missing after the seats")?;
    let mut words = Words::new(what);
    let action = parse_action(words.next().unwrap_or_default())?;
    let has_amount = words.peek().is_some_and(|word| word != "all-in");
    let to = if has_amount { Some(words.chips()?) } else { None };
    let all_in = words.consume_if("all-in");
    words.expect_end()?;

    let seats = Words::new(seats).seats()?;
    Ok(seats.into_iter().map(|seat| Request::Act { seat, action, to, all_in }).collect())
}

/// Parses `seat 1 stack 100`, optionally with `player NAME`, which `seat any` requires. The runner reads the words
/// after `cards`.
fn parse_take_seat(words: &mut Words<'_>) -> Result<Request, String> {
    let seat = if words.consume_if("any") { None } else { Some(words.seat()?) };
    words.expect_word("stack")?;
    let chips = words.chips()?;

    let player = if words.consume_if("player") {
        let name = words.next().unwrap_or_default();
        PlayerId::new(name).ok_or_else(|| format!("`{name}` is not a player id"))?
    } else {
        default_player(seat.ok_or("a player is missing")?)
    };

    if words.peek() != Some("cards") {
        words.expect_end()?;
    }
    Ok(Request::Table(TableCommand::TakeSeat { seat, player, chips }))
}

/// Returns the default player for a seat, such as `p1` for seat 1.
pub fn default_player(seat: Seat) -> PlayerId {
    PlayerId::new(&format!("p{seat}")).expect("a short name without control characters")
}
