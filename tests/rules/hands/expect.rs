//! Evaluates the script statements that check the state of the table and its hand.

use std::fmt::Debug;

use razz_dealer::internal::engine::{
    Action, Card, CardVisibility, Chips, Due, Event, LeaveCause, Offer, PlayerId, Seat, Status, Street, TableEvent,
    Viewer, low_in_words,
};

use super::ending::mucked_seats;
use super::runner::{NewEvents, Runner};
use super::words::{Words, parse_card, quoted_text};

/// Checks one statement against the current state of the table.
pub fn check_statement(runner: &mut Runner, statement: &str) -> Result<(), String> {
    let mut words = Words::new(statement);
    let keyword = words.next().unwrap_or_default();
    let rest = statement.get(keyword.len()..).unwrap_or_default().trim();
    let hand = runner.hand();
    match keyword {
        "legal" => check_legal(runner, rest),
        "turn" => check_eq(&words.seats()?, &hand.waits_for().into_iter().collect()),
        "street" => check_eq(&rest, &street_name(hand.street())),
        "board" => check_board(runner, rest),
        "common-card" if rest == "none" => check_eq(&None, &hand.common()),
        "common-card" => check_eq(&Some(parse_card(rest)?), &hand.common()),
        "dealt" => check_dealt(runner, words),
        "cards-dealt" => check_eq(&words.number()?, &u64::try_from(runner.cards_dealt()).expect("at most 52")),
        "pots" => check_pots(runner, rest),
        "anted" => check_eq(
            &words.seat_amounts()?,
            &latest_events(runner, |event| match event {
                Event::AntePosted { seat, amount } => Some((*seat, *amount)),
                _ => None,
            }),
        ),
        "returned" => check_eq(
            &words.seat_amounts()?,
            &latest_events(runner, |event| match event {
                Event::ExcessReturned { seat, amount } => Some((*seat, *amount)),
                _ => None,
            }),
        ),
        "no-event" => runner.latest.check_empty(),
        "shown" => check_eq(&words.seats()?, &hand.shown().collect()),
        "mucked" => check_eq(&words.seats()?, &mucked_seats(hand)),
        "words" => {
            let low = hand.shown_low(words.seat()?).ok_or("the hand was not shown")?;
            check_eq(&quoted_text(rest)?.to_owned(), &low_in_words(low))
        }
        "award" => check_award(runner, rest),
        "raked" => check_eq(&words.chips()?, &hand.rake_taken()),
        "table-rake" => check_eq(&words.chips()?, &runner.table().chips().rake),
        "stacks" => check_eq(&words.seat_amounts()?, &runner.stacks()),
        "plays-at" => check_stakes(runner, words),
        "preset" => check_eq(&rest, &runner.table().settings().rules.preset.name()),
        "result" => check_eq(&quoted_text(rest)?.to_owned(), &runner.view(&Viewer::Public).result_in_words()),
        "outcome" => check_outcome(runner, rest),
        "sees" => check_visible_cards(runner, words),
        "level" => check_eq(&Some(words.number()?), &hand.opening().level.map(u64::from)),
        "absent" => check_eq(&words.seats()?, &Seat::all().filter(|seat| runner.table().is_absent(*seat)).collect()),
        "left" => check_seat_left(runner, rest),
        "awaits" => check_awaited_cuts(runner, rest),
        "positions" => check_positions(runner, rest),
        "says" => check_eq(&quoted_text(rest)?.to_owned(), &runner.last_error),
        _ => Err(format!("`{keyword}` is no statement")),
    }
}

fn check_eq<T: PartialEq + Debug>(expected: &T, found: &T) -> Result<(), String> {
    if expected == found { Ok(()) } else { Err(format!("the script says {expected:?}; it is {found:?}")) }
}

/// Applies `pick` to the hand events that the latest request caused, and collects the matches.
fn latest_events<T>(runner: &Runner, pick: impl Fn(&Event) -> Option<T>) -> Vec<T> {
    runner.latest.hand_events().iter().filter_map(pick).collect()
}

fn street_name(street: Street) -> &'static str {
    street.words().trim_end_matches(" street")
}

/// Checks the legal actions, written as `3: fold, call 2, complete 10` or `none`.
fn check_legal(runner: &Runner, rest: &str) -> Result<(), String> {
    let found = runner.hand().legal();
    let offers: Vec<Offer> = found.offers().collect();
    let (seat, expected) = match rest.split_once(':') {
        Some((seat, expected)) => {
            (Some(Words::new(seat).seat()?), expected.split(',').map(parse_offer).collect::<Result<_, _>>()?)
        }
        None if rest == "none" => (None, Vec::new()),
        None => return Err("a seat and a colon, or `none`, is missing".to_owned()),
    };

    if (seat, &expected) == (found.seat, &offers) {
        return Ok(());
    }
    let whose = found.seat.map_or_else(|| "nobody".to_owned(), |seat| seat.to_string());
    Err(format!("the script says {rest}; it is {whose}: {found}"))
}

fn parse_offer(text: &str) -> Result<Offer, String> {
    let mut words = Words::new(text);
    let word = words.next().unwrap_or_default();
    let action = Action::from_word(word).ok_or_else(|| format!("`{word}` is no action"))?;
    let moves = matches!(action, Action::Call | Action::BringIn | Action::Complete | Action::Bet | Action::Raise);
    let to = if moves { words.chips()? } else { Chips::ZERO };
    let all_in = words.consume_if("all-in");
    words.expect_end()?;
    Ok(Offer { action, to, all_in })
}

/// Checks a seat's board, written as `1: 7c 3c` with the door card first.
fn check_board(runner: &Runner, rest: &str) -> Result<(), String> {
    let (seat, cards) = rest.split_once(':').ok_or("a colon is missing after the seat")?;
    let player = runner.hand().player(Words::new(seat).seat()?).ok_or("the seat is not dealt in")?;
    let expected = cards.split_whitespace().map(parse_card).collect::<Result<Vec<Card>, _>>()?;
    check_eq(&expected, &player.board().collect())
}

/// Checks which seat received each card that the latest request dealt. `common` means the common card.
fn check_dealt(runner: &Runner, mut words: Words<'_>) -> Result<(), String> {
    let mut expected = Vec::new();
    while words.peek().is_some() {
        expected.push(if words.consume_if("common") { None } else { Some(words.seat()?) });
    }

    check_eq(
        &expected,
        &latest_events(runner, |event| match event {
            Event::CardDealt { seat, .. } => Some(Some(*seat)),
            Event::CommonCardDealt { .. } => Some(None),
            _ => None,
        }),
    )
}

/// Checks which cuts the hand is waiting for, written as seats with their pledges (`1 7 2 8`) or `none`.
fn check_awaited_cuts(runner: &Runner, rest: &str) -> Result<(), String> {
    let hand = runner.hand();
    let awaited = hand.pledges().filter(|(seat, _)| hand.missing_cuts().contains(*seat));
    let found: Vec<String> = awaited.map(|(seat, pledge)| format!("{seat} {}", pledge.bytes()[0])).collect();
    check_eq(&rest.to_owned(), &if hand.due() == Due::Cuts { found.join(" ") } else { "none".to_owned() })
}

fn check_positions(runner: &Runner, rest: &str) -> Result<(), String> {
    let found = latest_events(runner, |event| match event {
        Event::CardDealt { position, .. } => Some(position.to_string()),
        _ => None,
    });
    check_eq(&rest.to_owned(), &found.join(" "))
}

/// Checks the pots, written as `48 [1 2 3] 14 [1 3]` with the main pot first, or `none`.
fn check_pots(runner: &Runner, rest: &str) -> Result<(), String> {
    let mut expected = Vec::new();
    for pot in rest.split_terminator(']').filter(|_| rest != "none") {
        let (amount, seats) = pot.split_once('[').ok_or("a pot's seats are missing")?;
        expected.push((Words::new(amount).chips()?, Words::new(seats).seats()?));
    }

    let found = runner.hand().pots();
    check_eq(&expected, &found.iter().map(|pot| (pot.amount, pot.seats.iter().collect())).collect())
}

/// Checks the next award, written as `main 48 rake 2: 2 gets 24, 3 gets 22` or `side 1 14: 1 gets 14`. Awards are
/// checked in the order in which they were made.
fn check_award(runner: &mut Runner, rest: &str) -> Result<(), String> {
    let (pot, gets) = rest.split_once(':').ok_or("a colon is missing after the pot")?;
    let mut words = Words::new(pot);
    let number = match words.next() {
        Some("main") => 0,
        Some("side") => words.number()?,
        _ => return Err("`main`, or `side` and its number, is missing".to_owned()),
    };
    let amount = words.chips()?;
    let rake = if words.consume_if("rake") { words.chips()? } else { Chips::ZERO };
    words.expect_end()?;

    let mut shares = Vec::new();
    for share in gets.split(',') {
        let mut words = Words::new(share);
        let seat = words.seat()?;
        words.expect_word("gets")?;
        shares.push((seat, words.chips()?));
        words.expect_end()?;
    }

    let awards = runner.hand().awards();
    let found = awards.get(runner.awards_checked).ok_or_else(|| format!("there are {} awards", awards.len()))?;
    let found = (u64::from(found.pot), found.amount, found.rake, found.shares.clone());
    runner.awards_checked += 1;
    check_eq(&(number, amount, rake, shares), &found)
}

/// Checks the stakes of the next hand, written as `ante 1 bring-in 2 bets 10 20`.
fn check_stakes(runner: &Runner, mut words: Words<'_>) -> Result<(), String> {
    let stakes = runner.table().settings().stakes;
    words.expect_word("ante")?;
    check_eq(&words.chips()?, &stakes.ante())?;
    words.expect_word("bring-in")?;
    check_eq(&words.chips()?, &stakes.bring_in())?;
    words.expect_word("bets")?;
    check_eq(&words.chips()?, &stakes.small_bet())?;
    check_eq(&words.chips()?, &stakes.big_bet())?;
    words.expect_end()
}

/// Checks why the latest request freed a seat, written as `asked with 50`, `idle with 50`, `closed with 50` or
/// `eliminated in hand 1 from 4`.
fn check_seat_left(runner: &Runner, rest: &str) -> Result<(), String> {
    let event = if let NewEvents::Table(event) = &runner.latest { event.as_deref() } else { None };
    let Some(TableEvent::SeatLeft { chips, cause, .. }) = event else { return Err("nobody has left".to_owned()) };
    let found = match cause {
        LeaveCause::Asked => format!("asked with {chips}"),
        LeaveCause::Idle => format!("idle with {chips}"),
        LeaveCause::Closed => format!("closed with {chips}"),
        LeaveCause::Eliminated { hand, stack } => format!("eliminated in hand {hand} from {stack}"),
    };
    check_eq(&rest, &found.as_str())
}

/// Checks the hand's status, written as `playing`, `played-out`, `settled` or `voided "reason"`.
fn check_outcome(runner: &Runner, rest: &str) -> Result<(), String> {
    let found = match runner.view(&Viewer::Public).status {
        Status::Settled => "settled".to_owned(),
        Status::Voided(reason) => format!("voided \"{reason}\""),
        Status::PlayedOut => "played-out".to_owned(),
        Status::Playing => "playing".to_owned(),
    };
    check_eq(&rest.to_owned(), &found)
}

/// Checks which down cards a viewer sees. `2 of 3: 4h 6h Qh` means that the player in seat 2 sees these cards of seat
/// 3. The viewer may also be `public` or `stranger`. `nothing` means no cards, and `sealed` means that they are sealed
/// to the viewer's key.
fn check_visible_cards(runner: &Runner, mut words: Words<'_>) -> Result<(), String> {
    let viewer = match words.peek() {
        Some("public") => Viewer::Public,
        Some("stranger") => Viewer::Player(PlayerId::new("stranger").expect("a player id")),
        _ => Viewer::Player(runner.player_at(words.seat()?)),
    };
    if !matches!(&viewer, Viewer::Player(player) if player.as_str() != "stranger") {
        words.next();
    }

    words.expect_word("of")?;
    let owner = words.next().unwrap_or_default().trim_end_matches(':').parse().ok().and_then(Seat::new);
    let owner = owner.ok_or("the seat that is looked at is missing")?;

    let sealed = words.consume_if("sealed");
    let expected =
        if words.consume_if("nothing") { Vec::new() } else { words.cards()?.into_iter().flatten().collect() };
    words.expect_end()?;

    check_eq(&sealed, &matches!(runner.hand().sight(&viewer, owner), CardVisibility::Sealed(_)))?;
    let view = runner.view(&viewer);
    let seat = view.seats.iter().find(|view| view.seat == owner).ok_or("the seat is not dealt in")?;
    check_eq(&expected, &seat.down)
}
