//! Renders a table as lines of text. This module is pure: the same table always gives the same lines.

use std::time::Duration;

use super::descriptions;
use super::screen::{Line, Style, wrap};
use crate::engine::{Action, Street};
use crate::history::PlayerLabel;
use crate::pb;
use crate::pb::Coded;
use crate::text::{display_width, fit_to_column, isolate_rtl, truncate};

/// Everything needed to draw the screen once.
pub struct Scene<'a> {
    /// The latest state of the table.
    pub table: &'a pb::Table,
    /// The time since the table's state was received. It is subtracted from the player's remaining time.
    pub age: Duration,
    /// Descriptions of the latest events, oldest first.
    pub events: &'a [String],
    /// The connection error to show, or an empty string while connected.
    pub trouble: &'a str,
}

/// Draws the table for a terminal of the given size.
pub fn draw(scene: &Scene<'_>, width: usize, height: usize) -> Vec<Line> {
    let mut lines = vec![draw_title(scene.table)];
    if scene.table.play_stopped {
        lines.push(Line::new(Style::Warning, super::descriptions::describe_play(true)));
    }
    if scene.table.lease_lapsed {
        lines.push(Line::new(Style::Warning, "Clocks are paused, because the platform is not connected."));
    }
    lines.extend(descriptions::describe_level(scene.table).map(|words| Line::new(Style::Plain, &words)));

    let hand = scene.table.hand.as_ref();
    lines.extend(hand.map(draw_pots));
    lines.push(Line::default());
    lines.extend(draw_seats(scene.table, width));
    lines.push(Line::default());

    match hand {
        Some(hand) => lines.extend(draw_hand_status(scene.table, hand, scene.age, width)),
        None => lines.push(Line::new(Style::Faint, "No hand has been dealt yet.")),
    }
    if !scene.trouble.is_empty() {
        lines.extend(wrap(scene.trouble, width).iter().map(|line| Line::new(Style::Warning, line)));
    }

    if lines.len() > height {
        lines.retain(|line| line.width() > 0);
    }

    // Fill the remaining rows with events, after one blank row.
    let room = height.saturating_sub(lines.len() + 1);
    let events = &scene.events[scene.events.len().saturating_sub(room)..];
    if !events.is_empty() {
        lines.push(Line::default());
        lines.extend(events.iter().map(|event| Line::new(Style::Faint, event)));
    }

    lines.truncate(height);
    lines
}

fn draw_title(table: &pb::Table) -> Line {
    let settings = table.settings.clone().unwrap_or_default();
    // A tournament table has no stakes during a break, or before the tournament starts.
    let next_stakes = table.level.as_ref().map_or(Some(settings.stakes.unwrap_or_default()), |level| level.stakes);
    let open_hand = table.hand.as_ref().filter(|hand| hand.end_time.is_none());
    let stakes = open_hand.and_then(|hand| hand.stakes).or(next_stakes);
    let limit = stakes.map(|stakes| format!("{}/{} limit, ", stakes.small_bet, stakes.small_bet * 2));
    let currency =
        if settings.currency.is_empty() { String::new() } else { format!("currency {}, ", settings.currency) };
    let name = if settings.display_name.is_empty() { "Razz" } else { &settings.display_name };
    let closed = match table.status() {
        pb::TableStatus::Closed => ", closed",
        _ if table.closing => ", closing",
        _ => "",
    };

    let facts = format!(
        "  {}{currency}{} of {} seats taken{closed}",
        limit.unwrap_or_default(),
        table.players.len(),
        settings.seat_count
    );
    Line::new(Style::Bold, name).add(Style::Plain, &facts)
}

fn draw_pots(hand: &pb::Hand) -> Line {
    let street = Street::of_code(hand.street).map_or_default(|street| format!(", {}", street.words()));
    let line = Line::new(Style::Plain, &format!("Hand {}{street}, pot ", hand.hand_number));
    let line = line.add(Style::Bold, &hand.total_pot.to_string());
    let parts = (0..).zip(&hand.pots).map(|(number, pot)| match number {
        0 => format!("main pot: {}", pot.amount),
        side => format!("side pot {side}: {}", pot.amount),
    });
    let line = match hand.pots.len() {
        0 | 1 => line,
        _ => line.add(Style::Plain, &format!(" ({})", parts.collect::<Vec<_>>().join(", "))),
    };
    match hand.common_card.as_str() {
        "" => line,
        card => line.add(Style::Plain, ", common card ").join(draw_card(card)),
    }
}

/// Renders the hand's status: the player to act, the players who have yet to cut, or the result.
fn draw_hand_status(table: &pb::Table, hand: &pb::Hand, age: Duration, width: usize) -> Vec<Line> {
    if let Some(turn) = &hand.turn {
        return draw_turn(table, hand, turn, age, width);
    }

    let (style, text) = match hand.status() {
        pb::HandStatus::Voided => (Style::Warning, format!("The hand was voided: {}", hand.void_reason)),
        pb::HandStatus::PlayedOut => (Style::Good, format!("{} It is not settled yet.", hand.result)),
        _ if hand.cut.is_some() => (Style::Plain, describe_pending_cuts(table, hand)),
        _ => (Style::Good, hand.result.clone()),
    };
    wrap(&text, width).iter().map(|line| Line::new(style, line)).collect()
}

/// Draws the player to act, their legal actions and their clock.
fn draw_turn(table: &pb::Table, hand: &pb::Hand, turn: &pb::Turn, age: Duration, width: usize) -> Vec<Line> {
    let player = hand.players.iter().map(PlayerLabel::from).find(|player| player.id == turn.player_id);
    let name = player.map_or_else(|| turn.player_id.clone(), |player| player_label(table, player));
    let name = isolate_rtl(truncate(&name, name_width(width), display_width));

    let buttons =
        turn.legal_actions.iter().map(|legal| (" ", Line::new(Style::Bold, &format!("[{}]", button_label(legal)))));
    let clock = draw_clock(turn, if table.lease_lapsed { Duration::ZERO } else { age }).map(|clock| ("  ", clock));
    let mut lines = vec![Line::new(Style::Bold, &name).add(Style::Plain, ":")];
    for (gap, piece) in buttons.chain(clock) {
        // Start a new line if this button or the clock does not fit on the current one.
        match lines.pop_if(|line| line.width() + gap.len() + piece.width() <= width) {
            Some(line) => lines.push(line.add(Style::Plain, gap).join(piece)),
            None => lines.push(piece),
        }
    }
    lines
}

fn describe_pending_cuts(table: &pb::Table, hand: &pb::Hand) -> String {
    let players = hand.players.iter().filter(|player| hand.awaits_cut_of(player.seat));
    let names: Vec<String> =
        players.map(|player| isolate_rtl(&player_label(table, player.into())).into_owned()).collect();
    format!("Waiting for {} to cut the deck.", names.join(", "))
}

/// Renders the player's remaining time. Returns `None` if the turn has no time limit.
fn draw_clock(turn: &pb::Turn, age: Duration) -> Option<Line> {
    // Treat a negative duration as zero.
    let time = |given: prost_types::Duration| Duration::try_from(given).unwrap_or_default();
    let left = time(turn.time_left?).saturating_sub(age);
    let bank = turn.time_bank.map_or_default(time);
    // Round up, so that the last fraction of a second shows as 1, not 0.
    let seconds = |time: Duration| time.as_millis().div_ceil(1000);
    let before_bank = left.saturating_sub(bank);
    let style = if seconds(left) <= 5 { Style::Warning } else { Style::Plain };
    Some(match (before_bank.is_zero(), bank.is_zero()) {
        (_, true) => Line::new(style, &format!("{} s", seconds(left))),
        (true, false) => Line::new(style, &format!("{} s of time bank", seconds(left))),
        (false, false) => {
            Line::new(style, &format!("{} s, then {} s of time bank", seconds(before_bank), seconds(bank)))
        }
    })
}

/// The width of a row's columns other than the name: seat, chips, bet, cards and a short note.
const WIDTH_WITHOUT_NAME: usize = 68;

/// Below this width, the cards are shown before the chips, because the end of a line may be truncated.
const NARROW_WIDTH: usize = 55;

/// Returns the width of the name column in a terminal of the given width.
fn name_width(width: usize) -> usize {
    width.saturating_sub(WIDTH_WITHOUT_NAME).clamp(8, 20)
}

/// A player who is seated at the table, dealt into the hand, or both.
#[derive(Default)]
struct Row<'a> {
    number: i32,
    name: String,
    /// The player's seat, or `None` if they have left the table.
    seat: Option<&'a pb::TablePlayer>,
    /// The player's state in the hand, or `None` if they were not dealt in.
    player: Option<&'a pb::HandPlayer>,
}

/// Renders a header line followed by one line per player.
fn draw_seats(table: &pb::Table, width: usize) -> Vec<Line> {
    let name_width = name_width(width);
    let heading = if width < NARROW_WIDTH {
        format!("   {:<name_width$} {:<CARDS_WIDTH$}{:>6} {:>5}", "Player", "Cards", "Chips", "Bet")
    } else {
        format!("  Seat {:<name_width$} {:>7} {:>5}  Cards", "Player", "Chips", "Bet")
    };
    let heading = Line::new(Style::Faint, &heading);
    let turn = table.hand.as_ref().and_then(|hand| hand.turn.as_ref()).map_or(0, |turn| turn.seat);
    let rows = collect_rows(table);
    let lines = rows.iter().map(|row| draw_row(row, row.number == turn, width, table.hand.as_ref()));
    std::iter::once(heading).chain(lines).collect()
}

/// Returns the name to display for a player at this table.
fn player_label(table: &pb::Table, player: PlayerLabel<'_>) -> String {
    let dealt_in = table.hand.iter().flat_map(|hand| &hand.players).map(PlayerLabel::from);
    player.unambiguous_name(table.players.iter().map(PlayerLabel::from).chain(dealt_in))
}

/// Returns a row for each seated player. A player who left during the hand also gets a row while their seat is empty.
fn collect_rows(table: &pb::Table) -> Vec<Row<'_>> {
    let dealt_in = table.hand.iter().flat_map(|hand| &hand.players);
    let seated = table.players.iter().map(|seat| Row {
        number: seat.seat,
        name: player_label(table, seat.into()),
        seat: Some(seat),
        player: dealt_in.clone().find(|player| player.seat == seat.seat && player.player_id == seat.player_id),
    });

    let is_taken = |seat: i32| table.players.iter().any(|other| other.seat == seat);
    let gone = dealt_in.clone().filter(|player| !is_taken(player.seat));
    let gone = gone.map(|player| Row {
        number: player.seat,
        name: player_label(table, player.into()),
        seat: None,
        player: Some(player),
    });

    let mut rows: Vec<Row<'_>> = seated.chain(gone).collect();
    rows.sort_by_key(|row| row.number);
    rows
}

fn draw_row(row: &Row<'_>, is_turn: bool, width: usize, hand: Option<&pb::Hand>) -> Line {
    let folded = row.player.is_some_and(|player| player.status() == pb::HandPlayerStatus::Folded);
    let style = match (is_turn, folded || row.player.is_none()) {
        (true, _) => Style::Bold,
        (_, true) => Style::Faint,
        _ => Style::Plain,
    };

    let name = fit_to_column(&row.name, name_width(width));
    let bet = row.player.filter(|player| player.bet > 0).map_or_default(|player| player.bet.to_string());
    let mark = if is_turn { '>' } else { ' ' };
    let cards = row.player.map(|player| draw_cards(player, folded));

    // The narrow layout has the cards before the chips, and the wide one after them.
    let line = if width < NARROW_WIDTH {
        let line = Line::new(style, &format!("{mark}{} {name} ", row.number));
        let cards = cards.unwrap_or_default().pad(CARDS_WIDTH);
        let chips = row.seat.map_or_default(|seat| abbreviate_chips(seat.chips));
        line.join(cards).add(style, &format!("{chips:>6} {bet:>5}  "))
    } else {
        let chips = row.seat.map_or_default(|seat| seat.chips.to_string());
        let line = Line::new(style, &format!("{mark} {:<4} {name} {chips:>7} {bet:>5}  ", row.number));
        match cards {
            Some(cards) => line.join(cards).add(Style::Plain, "  "),
            None => line,
        }
    };

    let won = row.player.map_or(0, |player| player.won);
    let line = if won > 0 { line.add(Style::Good, &format!("won {won}  ")) } else { line };
    line.add(Style::Faint, &status_notes(row, hand).join(", "))
}

/// Abbreviates a chip count, as in `1234k` for `1234567`. Counts below 100 million fit in six characters.
fn abbreviate_chips(chips: i64) -> String {
    if chips < 1_000_000 { chips.to_string() } else { format!("{}k", chips / 1000) }
}

/// The width of a player's seven cards, in columns.
const CARDS_WIDTH: usize = 22;

/// Renders a player's seven card positions: two down cards, four up cards and the last down card.
fn draw_cards(player: &pb::HandPlayer, folded: bool) -> Line {
    const PLACES: usize = 7;
    let is_mucked = player.status() == pb::HandPlayerStatus::Mucked;
    (0..PLACES).fold(Line::default(), |line, place| {
        let gap = match place {
            0 => "",
            2 | 6 => "  ",
            _ => " ",
        };
        let line = line.add(Style::Plain, gap);
        match player.cards.get(place).map(String::as_str) {
            None => line.add(Style::Plain, "  "),
            // The dealer may send an opponent's mucked cards, but R32 shows them only in the history.
            Some(_) if is_mucked && matches!(place, 0 | 1 | 6) => line.join(draw_card("??")),
            Some(known) if folded => line.add(Style::Faint, &card_text_and_style(known).0),
            Some(known) => line.join(draw_card(known)),
        }
    })
}

/// Renders a card with its suit's symbol and colour.
fn draw_card(card: &str) -> Line {
    let (text, style) = card_text_and_style(card);
    Line::new(style, &text)
}

/// Returns a card's text and style. `Td` becomes `T♦`, and a hidden card stays `??`.
fn card_text_and_style(card: &str) -> (String, Style) {
    let (symbol, style) = match card.chars().last() {
        Some('s') => ('♠', Style::Spades),
        Some('h') => ('♥', Style::Hearts),
        Some('d') => ('♦', Style::Diamonds),
        Some('c') => ('♣', Style::Clubs),
        _ => return (card.to_owned(), Style::Faint),
    };
    (card.chars().take(1).chain([symbol]).collect(), style)
}

fn status_notes(row: &Row<'_>, hand: Option<&pb::Hand>) -> Vec<String> {
    use pb::HandPlayerStatus::{Folded, In, Mucked};
    let mut notes = Vec::new();
    let mut note = |is_true: bool, text: &str| notes.extend(is_true.then(|| text.to_owned()));

    let is_playing = hand.is_some_and(|hand| hand.status() == pb::HandStatus::Playing);
    if let Some(player) = row.player {
        note(player.status() == Folded, "folded");
        note(player.status() == Mucked, "mucked");
        note(player.status() == In && player.stack == 0 && is_playing, "all-in");
        // Keep only the ranks from a description such as `9-7-6-5-A (nine-seven low)`.
        let best = player.best_hand.split(" (").next().unwrap_or_default();
        note(!best.is_empty() && player.status() != Folded, best);
    }

    match row.seat {
        Some(seat) => {
            note(seat.sitting_out, "sitting out");
            note(seat.leaving, "leaving");
            note(seat.disconnected, "disconnected");
            note(row.player.is_none() && !seat.sitting_out && seat.chips > 0, "waiting for the next hand");
        }
        None => note(true, "has left"),
    }
    notes
}

/// Returns the button label for an action, such as `Raise to 40`.
fn button_label(legal: &pb::LegalAction) -> String {
    let all_in = if legal.all_in { ", all-in" } else { "" };
    let text = match Action::of_code(legal.action) {
        Some(Action::Fold) => "Fold".to_owned(),
        Some(Action::Check) => "Check".to_owned(),
        Some(Action::Call) => format!("Call {}", legal.chips),
        Some(Action::BringIn) => format!("Bring in {}", legal.chips),
        Some(Action::Complete) => format!("Complete to {}", legal.total_bet),
        Some(Action::Bet) => format!("Bet {}", legal.total_bet),
        Some(Action::Raise) => format!("Raise to {}", legal.total_bet),
        Some(Action::Show) => "Show".to_owned(),
        Some(Action::Muck) => "Muck".to_owned(),
        // A newer service may offer actions that this version does not know.
        None => "?".to_owned(),
    };
    text + all_in
}
