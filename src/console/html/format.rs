//! Formats names, numbers, times and events for display.

use jiff::Timestamp;
use maud::{Html, html};

use super::cards;
use crate::console::context::PageContext;
use crate::console::http::DEFAULT_CURRENCY;
use crate::lists::records;
use crate::pb::{self, ActionType, GameEventType};

/// Renders user-supplied text, isolated so that it cannot change the writing direction of the surrounding text.
pub fn text(text: &str) -> Html {
    html! { @if !text.is_empty() { bdi { (crate::text::escape_line(text)) } } }
}

/// Renders the display name, or the ID if the name is blank.
pub fn name(display_name: &str, id: &str) -> Html {
    text(if display_name.trim().is_empty() { id } else { display_name })
}

/// Renders a message as a sentence. For a `Problem`, use [`super::errors::explain`].
pub fn render_sentence(message: &str) -> Html {
    text(&as_sentence(message))
}

/// Adds a full stop, and capitalises the first word if it is in `KNOWN_FIRST_WORDS`. Any other word could be a
/// case-sensitive ID.
pub fn as_sentence(message: &str) -> String {
    const KNOWN_FIRST_WORDS: [&str; 12] =
        ["a", "another", "expected", "hand", "no", "only", "seat", "the", "there", "this", "too", "you"];
    let mut sentence = message.trim_end_matches('.').to_owned() + ".";
    if message.split_once(' ').is_some_and(|(first, _)| KNOWN_FIRST_WORDS.contains(&first)) {
        sentence[..1].make_ascii_uppercase();
    }
    sentence
}

/// Formats a number with thousands separators, such as `12,500`.
pub fn number(number: i64) -> String {
    let digits = number.unsigned_abs().to_string();
    let groups: Vec<_> = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy).collect();
    let sign = match number {
        i64::MAX => "at least ",
        i64::MIN => "at most −",
        _ if number < 0 => "−",
        _ => "",
    };
    format!("{sign}{}", groups.join(","))
}

/// Adds thousands separators to the amounts in a description of a table's terms. A date keeps its year unchanged.
pub fn group_digits(text: &str) -> String {
    const SEPARATORS: [char; 6] = [' ', '/', ',', ';', '(', ')'];
    let mut grouped = String::new();
    for chunk in text.split_inclusive(SEPARATORS) {
        let word = chunk.trim_end_matches(SEPARATORS);
        grouped += &word.parse().map_or_else(|_| word.to_owned(), number);
        grouped += &chunk[word.len()..];
    }
    grouped
}

/// Formats a count with a singular or plural noun, such as `1 hand` or `2 hands`.
pub fn count_with_noun(how_many: i64, noun: &str) -> String {
    format!("{} {noun}{}", number(how_many), if how_many == 1 { "" } else { "s" })
}

/// Renders a gain or a loss with its sign.
pub fn gain_or_loss(chips: i64) -> Html {
    html! { span.gain[chips > 0].loss[chips < 0] { @if chips > 0 { "+" } (number(chips)) } }
}

pub fn currency_label(name: &str) -> &str {
    if name.is_empty() { DEFAULT_CURRENCY } else { name }
}

pub fn time(page: &PageContext, time: Option<prost_types::Timestamp>) -> Html {
    let Some(time) = time.and_then(|time| Timestamp::from_second(time.seconds).ok()) else { return html! {} };
    let local = page.console.time_zone.to_datetime(time);
    html! { time datetime=(time) { (local.strftime("%Y-%m-%d %H:%M")) } }
}

pub fn stakes(stakes: Option<pb::Stakes>) -> String {
    stakes.map_or_default(|it| format!("{}/{}", number(it.small_bet), number(it.small_bet.saturating_mul(2))))
}

/// Formats a table's stakes, and its current level if it is a tournament table.
pub fn stakes_and_level(settings: &pb::TableSettings, level: Option<&pb::CurrentLevel>) -> String {
    let game = match level {
        None => stakes(settings.stakes),
        Some(level) if level.is_break => "Break".to_owned(),
        Some(level) if level.number == 0 => "Not started".to_owned(),
        Some(level) => format!("{}, level {}", stakes(level.stakes), settings.visible_level_number(level.number)),
    };
    if level.is_some_and(|level| level.paused) { game + ", paused" } else { game }
}

/// Returns the table's display name. An unnamed table is labelled with the last characters of its ID, because many IDs
/// start with a timestamp and so begin alike.
pub fn table_name(id: &str, settings: Option<&pb::TableSettings>) -> String {
    let name = settings.map(|settings| settings.display_name.clone()).filter(|name| !name.trim().is_empty());
    name.unwrap_or_else(|| format!("Table {}", id.get(28..).unwrap_or(id)))
}

pub fn millis(duration: prost_types::Duration) -> i64 {
    duration.seconds.saturating_mul(1000).saturating_add(i64::from(duration.nanos / 1_000_000))
}

pub fn pot_name(index: usize, pots: usize) -> String {
    match (index, pots) {
        (_, 1) => "Pot".to_owned(),
        (0, _) => "Main pot".to_owned(),
        _ => format!("Side pot {index}"),
    }
}

pub fn is_alias(display_name: &str, id: &str) -> bool {
    !display_name.trim().is_empty() && display_name != id
}

/// Appends the player's ID to each display name that differs from the ID. Used at self-service tables, where players
/// choose their own names.
pub fn append_player_ids(events: &mut [pb::GameEvent]) {
    for event in events.iter_mut().filter(|event| is_alias(&event.display_name, &event.player_id)) {
        event.display_name = format!("{} ({})", event.display_name, event.player_id);
    }
}

/// Renders an event as a line such as `Big C raises to 40`.
pub fn render_event(event: &pb::GameEvent) -> Html {
    let line = format_event_text(event);
    match line.strip_prefix(&format!("Seat {} ", event.seat)) {
        Some(rest) => html! { b { (name(&event.display_name, &event.player_id)) } " " (rest) },
        None => text(&line),
    }
}

/// Returns an event's text, with cards, lows and amounts formatted as they appear on the table.
fn format_event_text(event: &pb::GameEvent) -> String {
    // The reason for voiding is user-supplied text, so leave it unchanged.
    if event.r#type() == GameEventType::HandVoided {
        return event.text.clone();
    }
    if event.r#type() == GameEventType::SettingsChanged {
        return group_digits(&event.text);
    }

    let is_separator = |letter: char| !letter.is_alphanumeric();
    let mut line = String::new();
    let mut previous = "";
    for chunk in event.text.split_inclusive(is_separator) {
        let word = chunk.trim_end_matches(is_separator);
        line += &match word.parse() {
            Ok(amount @ 1000..) if !previous.eq_ignore_ascii_case("hand") => number(amount),
            _ if word == "T" => "10".to_owned(),
            _ if event.cards.iter().any(|card| card == word) => cards::format_card(word),
            _ => word.to_owned(),
        };
        line += &chunk[word.len()..];
        previous = word;
    }
    line
}

/// Whether the action is a completion, a bet or a raise.
pub const fn increases_wager(action: ActionType) -> bool {
    matches!(action, ActionType::Complete | ActionType::Bet | ActionType::Raise)
}

/// Renders a note on who made a request, such as `by player ann`. Renders nothing if the dealer withheld the actor.
pub fn actor_note(actor: Option<&pb::Actor>) -> Html {
    html! { @if let Some(actor) = actor { " " small.actor { "by " (text(&records::describe_actor(actor))) } } }
}

/// Returns the button label for an action.
pub fn action_label(legal: &pb::LegalAction) -> String {
    let chips = number(legal.chips);
    let total = number(legal.total_bet);
    match legal.action() {
        ActionType::Fold => "Fold".to_owned(),
        ActionType::Check => "Check".to_owned(),
        ActionType::Call => format!("Call {chips}"),
        ActionType::BringIn => format!("Bring in {chips}"),
        ActionType::Complete => format!("Complete to {total}"),
        ActionType::Bet => format!("Bet {chips}"),
        ActionType::Raise => format!("Raise to {total}"),
        ActionType::Show => "Show".to_owned(),
        ActionType::Muck => "Muck".to_owned(),
        ActionType::Unspecified => "Unknown action".to_owned(),
    }
}
