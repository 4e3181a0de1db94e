//! Parses the statements of a script that are requests to the table.

use std::sync::Arc;

use razz_dealer::engine::{Action, CardKey, Chips, Command, Cut, PlayerId, Pledge, Positions, Seat, TableCommand};

use super::runner::Runner;
use super::settings::settings;
use super::words::{Words, quoted};

/// A request to the table.
pub enum Order {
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
pub enum NoOrder {
    /// The statement is not a request.
    Other,
    /// The statement has a syntax error.
    Unreadable(String),
    /// The settings violate R7 or the limits of the house rules. Holds the error's debug text and its message.
    Invalid(String, String),
}

impl From<String> for NoOrder {
    fn from(problem: String) -> NoOrder {
        NoOrder::Unreadable(problem)
    }
}

/// Parses a statement into requests: one for each seat in a list of actions, and otherwise a single one.
pub fn parse(runner: &Runner, text: &str) -> Result<Vec<Order>, NoOrder> {
    if text.starts_with(|first: char| first.is_ascii_digit()) {
        return Ok(actions(text)?);
    }
    if let Some(settings) = settings(runner, text)? {
        return Ok(vec![Order::Table(TableCommand::ChangeSettings(settings))]);
    }
    let mut words = Words::of(text);
    let order = match words.next().unwrap_or_default() {
        "seat" => return Ok(vec![take_seat(&mut words)?]),
        "deal" => Order::Deal { hand: hand(&mut words)? },
        "time-out" => {
            let seat = words.seat()?;
            words.word("->")?;
            let action = action(words.next().unwrap_or_default())?;
            Order::TimeOut { seat, action }
        }
        "settle" => Order::End { hand: hand(&mut words)?, command: Command::Settle },
        "void" => {
            let reason = quoted(text)?;
            let mut rest = Words::of(text.rsplit('"').next().unwrap_or_default());
            let command = Command::Void { reason: Arc::from(reason) };
            words = Words::of("");
            Order::End { hand: hand(&mut rest)?, command }
        }
        "add-chips" => {
            let player = runner.player_at(words.seat()?);
            Order::Table(TableCommand::AddChips { player, chips: words.chips()? })
        }
        "leave" => Order::Table(TableCommand::LeaveSeat { player: runner.player_at(words.seat()?), after_hand: false }),
        "leave-after" => {
            Order::Table(TableCommand::LeaveSeat { player: runner.player_at(words.seat()?), after_hand: true })
        }
        "move" => Order::Table(TableCommand::LeaveAfterPlay { player: runner.player_at(words.seat()?) }),
        "disconnect" => {
            Order::Table(TableCommand::SetConnected { player: runner.player_at(words.seat()?), connected: false })
        }
        "free-seat" => Order::Table(TableCommand::FreeSeat { seat: words.seat()? }),
        "note-no-chips" => Order::Table(TableCommand::NoteNoChips { seat: words.seat()? }),
        "close-after-hand" => Order::Table(TableCommand::CloseAfterHand),
        "restart-clock" => Order::End { hand: None, command: Command::RestartClock },
        "sit-out" => sit_out(runner, words.seat()?, true),
        "sit-in" => sit_out(runner, words.seat()?, false),
        "card-key" => {
            let player = runner.player_at(words.seat()?);
            Order::Table(TableCommand::SetCardKey { player, card_key: card_key(&mut words)? })
        }
        "pledge" => {
            let player = runner.player_at(words.seat()?);
            Order::Table(TableCommand::PledgeCut { player, pledge: Pledge::new(bytes(&mut words)?) })
        }
        "cut" => cut(&mut words)?,
        "end-cut" => Order::Cut(Command::EndCut { positions: backwards() }),
        "collect-rake" => Order::Table(TableCommand::CollectRake),
        "close" => Order::Table(TableCommand::Close),
        _ => return Err(NoOrder::Other),
    };
    words.end()?;
    Ok(vec![order])
}

fn hand(words: &mut Words<'_>) -> Result<Option<u64>, String> {
    let hand = if words.takes("hand") { Some(words.number()?) } else { None };
    words.end()?;
    Ok(hand)
}

fn sit_out(runner: &Runner, seat: Seat, sitting_out: bool) -> Order {
    Order::Table(TableCommand::SetSittingOut { player: runner.player_at(seat), sitting_out })
}

/// Parses a card key. `7` means 32 bytes of value 7, and `none` removes the key.
fn card_key(words: &mut Words<'_>) -> Result<Option<CardKey>, String> {
    if words.takes("none") {
        return Ok(None);
    }
    Ok(Some(CardKey::new(bytes(words)?)))
}

fn bytes(words: &mut Words<'_>) -> Result<[u8; 32], String> {
    Ok([u8::try_from(words.number()?).map_err(|_| "a key or a pledge is a number below 256")?; 32])
}

/// Parses the arguments of `cut`: `1`, or `1 next 8`.
fn cut(words: &mut Words<'_>) -> Result<Order, String> {
    let seat = words.seat()?;
    let next_pledge = if words.takes("next") { Some(Pledge::new(bytes(words)?)) } else { None };
    Ok(Order::Cut(Command::Cut { seat, cut: Cut([0; 32]), next_pledge, positions: backwards() }))
}

fn backwards() -> Positions {
    Positions::new(std::array::from_fn(|place| 51 - u8::try_from(place).expect("52 places")))
}

fn action(word: &str) -> Result<Action, String> {
    Action::from_word(word).ok_or_else(|| format!("`{word}` is not an action"))
}

/// Parses player actions such as `3: raise 26 all-in` or `1 2 3: check`.
fn actions(text: &str) -> Result<Vec<Order>, String> {
    let (seats, what) = text.split_once(':').ok_or("a colon is missing after the seats")?;
    let mut words = Words::of(what);
    let action = action(words.next().unwrap_or_default())?;
    let named = words.peek().is_some_and(|word| word != "all-in");
    let to = if named { Some(words.chips()?) } else { None };
    let all_in = words.takes("all-in");
    words.end()?;
    let seats = Words::of(seats).seats()?;
    Ok(seats.into_iter().map(|seat| Order::Act { seat, action, to, all_in }).collect())
}

/// Parses `seat 1 stack 100`, optionally with `player NAME`, which `seat any` requires. The runner reads the words
/// after `cards`.
fn take_seat(words: &mut Words<'_>) -> Result<Order, String> {
    let seat = if words.takes("any") { None } else { Some(words.seat()?) };
    words.word("stack")?;
    let chips = words.chips()?;
    let player = if words.takes("player") {
        let name = words.next().unwrap_or_default();
        PlayerId::new(name).ok_or_else(|| format!("`{name}` is not a player id"))?
    } else {
        usual_player(seat.ok_or("a player is missing")?)
    };
    if words.peek() != Some("cards") {
        words.end()?;
    }
    Ok(Order::Table(TableCommand::TakeSeat { seat, player, chips }))
}

/// Returns the default player for a seat, such as `p1` for seat 1.
pub fn usual_player(seat: Seat) -> PlayerId {
    PlayerId::new(&format!("p{seat}")).expect("a short name without control characters")
}
