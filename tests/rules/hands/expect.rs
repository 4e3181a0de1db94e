//! Evaluates the script statements that check the state of the table and its hand.

use std::fmt::Debug;

use razz_dealer::engine::{
    Action, Card, Chips, Due, Event, LeaveCause, Offer, PlayerId, Seat, Sight, Status, Street, TableEvent, Viewer,
    low_in_words,
};

use super::ending::mucked;
use super::runner::{Fresh, Runner};
use super::words::{Words, card, quoted};

/// Checks one statement against the current state of the table.
pub fn check(runner: &mut Runner, statement: &str) -> Result<(), String> {
    let mut words = Words::of(statement);
    let keyword = words.next().unwrap_or_default();
    let rest = statement.get(keyword.len()..).unwrap_or_default().trim();
    let hand = runner.hand();
    match keyword {
        "legal" => legal(runner, rest),
        "turn" => same(&words.seats()?, &hand.waits_for().into_iter().collect()),
        "street" => same(&rest, &street(hand.street())),
        "board" => board(runner, rest),
        "common-card" if rest == "none" => same(&None, &hand.common()),
        "common-card" => same(&Some(card(rest)?), &hand.common()),
        "dealt" => dealt(runner, words),
        "cards-dealt" => same(&words.number()?, &u64::try_from(runner.dealt()).expect("at most 52")),
        "pots" => pots(runner, rest),
        "anted" => same(
            &words.pairs()?,
            &fresh(runner, |event| match event {
                Event::AntePosted { seat, amount } => Some((*seat, *amount)),
                _ => None,
            }),
        ),
        "returned" => same(
            &words.pairs()?,
            &fresh(runner, |event| match event {
                Event::ExcessReturned { seat, amount } => Some((*seat, *amount)),
                _ => None,
            }),
        ),
        "no-event" => runner.fresh.none(),
        "shown" => same(&words.seats()?, &hand.shown().collect()),
        "mucked" => same(&words.seats()?, &mucked(hand)),
        "words" => {
            let low = hand.shown_low(words.seat()?).ok_or("the hand was not shown")?;
            same(&quoted(rest)?.to_owned(), &low_in_words(low))
        }
        "award" => award(runner, rest),
        "raked" => same(&words.chips()?, &hand.rake_taken()),
        "table-rake" => same(&words.chips()?, &runner.table().chips().rake),
        "stacks" => same(&words.pairs()?, &runner.stacks()),
        "plays-at" => plays_at(runner, words),
        "preset" => same(&rest, &runner.table().settings().rules.preset.name()),
        "result" => same(&quoted(rest)?.to_owned(), &runner.view(&Viewer::Public).result_in_words()),
        "outcome" => outcome(runner, rest),
        "sees" => sees(runner, words),
        "level" => same(&Some(words.number()?), &hand.opening().level.map(u64::from)),
        "absent" => same(&words.seats()?, &Seat::all().filter(|seat| runner.table().is_absent(*seat)).collect()),
        "left" => left(runner, rest),
        "awaits" => awaits(runner, rest),
        "positions" => positions(runner, rest),
        "says" => same(&quoted(rest)?.to_owned(), &runner.said),
        _ => Err(format!("`{keyword}` is no statement")),
    }
}

fn same<T: PartialEq + Debug>(said: &T, found: &T) -> Result<(), String> {
    if said == found { Ok(()) } else { Err(format!("the script says {said:?}; it is {found:?}")) }
}

/// Applies `pick` to the hand events that the latest request caused, and collects the matches.
fn fresh<T>(runner: &Runner, pick: impl Fn(&Event) -> Option<T>) -> Vec<T> {
    runner.fresh.of_hand().iter().filter_map(pick).collect()
}

fn street(street: Street) -> &'static str {
    street.words().trim_end_matches(" street")
}

/// Checks the legal actions, written as `3: fold, call 2, complete 10` or `none`.
fn legal(runner: &Runner, rest: &str) -> Result<(), String> {
    let found = runner.hand().legal();
    let offers: Vec<Offer> = found.offers().collect();
    let (seat, said) = match rest.split_once(':') {
        Some((seat, said)) => (Some(Words::of(seat).seat()?), said.split(',').map(offer).collect::<Result<_, _>>()?),
        None if rest == "none" => (None, Vec::new()),
        None => return Err("a seat and a colon, or `none`, is missing".to_owned()),
    };
    if (seat, &said) == (found.seat, &offers) {
        return Ok(());
    }
    let whose = found.seat.map_or_else(|| "nobody".to_owned(), |seat| seat.to_string());
    Err(format!("the script says {rest}; it is {whose}: {found}"))
}

fn offer(text: &str) -> Result<Offer, String> {
    let mut words = Words::of(text);
    let word = words.next().unwrap_or_default();
    let action = Action::from_word(word).ok_or_else(|| format!("`{word}` is no action"))?;
    let moves = matches!(action, Action::Call | Action::BringIn | Action::Complete | Action::Bet | Action::Raise);
    let to = if moves { words.chips()? } else { Chips::ZERO };
    let all_in = words.takes("all-in");
    words.end()?;
    Ok(Offer { action, to, all_in })
}

/// Checks a seat's board, written as `1: 7c 3c` with the door card first.
fn board(runner: &Runner, rest: &str) -> Result<(), String> {
    let (seat, cards) = rest.split_once(':').ok_or("a colon is missing after the seat")?;
    let player = runner.hand().player(Words::of(seat).seat()?).ok_or("the seat is not dealt in")?;
    let said = cards.split_whitespace().map(card).collect::<Result<Vec<Card>, _>>()?;
    same(&said, &player.board().collect())
}

/// Checks which seat received each card that the latest request dealt. `common` means the common card.
fn dealt(runner: &Runner, mut words: Words<'_>) -> Result<(), String> {
    let mut said = Vec::new();
    while words.peek().is_some() {
        said.push(if words.takes("common") { None } else { Some(words.seat()?) });
    }
    same(
        &said,
        &fresh(runner, |event| match event {
            Event::CardDealt { seat, .. } => Some(Some(*seat)),
            Event::CommonCardDealt { .. } => Some(None),
            _ => None,
        }),
    )
}

/// Checks which cuts the hand is waiting for, written as seats with their pledges (`1 7 2 8`) or `none`.
fn awaits(runner: &Runner, rest: &str) -> Result<(), String> {
    let hand = runner.hand();
    let awaited = hand.pledges().filter(|(seat, _)| hand.missing_cuts().contains(*seat));
    let found: Vec<String> = awaited.map(|(seat, pledge)| format!("{seat} {}", pledge.bytes()[0])).collect();
    same(&rest.to_owned(), &if hand.due() == Due::Cuts { found.join(" ") } else { "none".to_owned() })
}

fn positions(runner: &Runner, rest: &str) -> Result<(), String> {
    let found = fresh(runner, |event| match event {
        Event::CardDealt { position, .. } => Some(position.to_string()),
        _ => None,
    });
    same(&rest.to_owned(), &found.join(" "))
}

/// Checks the pots, written as `48 [1 2 3] 14 [1 3]` with the main pot first, or `none`.
fn pots(runner: &Runner, rest: &str) -> Result<(), String> {
    let mut said = Vec::new();
    for pot in rest.split_terminator(']').filter(|_| rest != "none") {
        let (amount, seats) = pot.split_once('[').ok_or("a pot's seats are missing")?;
        said.push((Words::of(amount).chips()?, Words::of(seats).seats()?));
    }
    let found = runner.hand().pots();
    same(&said, &found.iter().map(|pot| (pot.amount, pot.seats.iter().collect())).collect())
}

/// Checks the next award, written as `main 48 rake 2: 2 gets 24, 3 gets 22` or `side 1 14: 1 gets 14`. Awards are
/// checked in the order in which they were made.
fn award(runner: &mut Runner, rest: &str) -> Result<(), String> {
    let (pot, gets) = rest.split_once(':').ok_or("a colon is missing after the pot")?;
    let mut words = Words::of(pot);
    let number = match words.next() {
        Some("main") => 0,
        Some("side") => words.number()?,
        _ => return Err("`main`, or `side` and its number, is missing".to_owned()),
    };
    let amount = words.chips()?;
    let rake = if words.takes("rake") { words.chips()? } else { Chips::ZERO };
    words.end()?;
    let mut shares = Vec::new();
    for share in gets.split(',') {
        let mut words = Words::of(share);
        let seat = words.seat()?;
        words.word("gets")?;
        shares.push((seat, words.chips()?));
        words.end()?;
    }
    let awards = runner.hand().awards();
    let found = awards.get(runner.awards_named).ok_or_else(|| format!("there are {} awards", awards.len()))?;
    let found = (u64::from(found.pot), found.amount, found.rake, found.shares.clone());
    runner.awards_named += 1;
    same(&(number, amount, rake, shares), &found)
}

/// Checks the stakes of the next hand, written as `ante 1 bring-in 2 bets 10 20`.
fn plays_at(runner: &Runner, mut words: Words<'_>) -> Result<(), String> {
    let stakes = runner.table().settings().stakes;
    words.word("ante")?;
    same(&words.chips()?, &stakes.ante())?;
    words.word("bring-in")?;
    same(&words.chips()?, &stakes.bring_in())?;
    words.word("bets")?;
    same(&words.chips()?, &stakes.small_bet())?;
    same(&words.chips()?, &stakes.big_bet())?;
    words.end()
}

/// Checks why the latest request freed a seat, written as `asked with 50`, `idle with 50`, `closed with 50` or
/// `eliminated in hand 1 from 4`.
fn left(runner: &Runner, rest: &str) -> Result<(), String> {
    let event = if let Fresh::Table(event) = &runner.fresh { event.as_deref() } else { None };
    let Some(TableEvent::SeatLeft { chips, cause, .. }) = event else { return Err("nobody has left".to_owned()) };
    let found = match cause {
        LeaveCause::Asked => format!("asked with {chips}"),
        LeaveCause::Idle => format!("idle with {chips}"),
        LeaveCause::Closed => format!("closed with {chips}"),
        LeaveCause::Eliminated { hand, stack } => format!("eliminated in hand {hand} from {stack}"),
    };
    same(&rest, &found.as_str())
}

/// Checks the hand's status, written as `playing`, `played-out`, `settled` or `voided "reason"`.
fn outcome(runner: &Runner, rest: &str) -> Result<(), String> {
    let found = match runner.view(&Viewer::Public).status {
        Status::Settled => "settled".to_owned(),
        Status::Voided(reason) => format!("voided \"{reason}\""),
        Status::PlayedOut => "played-out".to_owned(),
        Status::Playing => "playing".to_owned(),
    };
    same(&rest.to_owned(), &found)
}

/// Checks which down cards a viewer sees. `2 of 3: 4h 6h Qh` means that the player in seat 2 sees these cards of seat
/// 3. The viewer may also be `public` or `stranger`. `nothing` means no cards, and `sealed` means that they are sealed
/// to the viewer's key.
fn sees(runner: &Runner, mut words: Words<'_>) -> Result<(), String> {
    let viewer = match words.peek() {
        Some("public") => Viewer::Public,
        Some("stranger") => Viewer::Player(PlayerId::new("stranger").expect("a player id")),
        _ => Viewer::Player(runner.player_at(words.seat()?)),
    };
    if !matches!(&viewer, Viewer::Player(player) if player.as_str() != "stranger") {
        words.next();
    }
    words.word("of")?;
    let owner = words.next().unwrap_or_default().trim_end_matches(':').parse().ok().and_then(Seat::new);
    let owner = owner.ok_or("the seat that is looked at is missing")?;
    let sealed = words.takes("sealed");
    let said = if words.takes("nothing") { Vec::new() } else { words.cards()?.into_iter().flatten().collect() };
    words.end()?;
    same(&sealed, &matches!(runner.hand().sight(&viewer, owner), Sight::Sealed(_)))?;
    let view = runner.view(&viewer);
    let seat = view.seats.iter().find(|view| view.seat == owner).ok_or("the seat is not dealt in")?;
    same(&said, &seat.down)
}
