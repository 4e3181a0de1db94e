//! Writes hands as PHH, which both `replay` and other software can read.

use std::fmt::Write;

use toml_edit::{Array, Value};

use super::rules;
use crate::engine::{Action, Card, Hand, PerSeat, Seat};
use crate::history::times::to_utc;
use crate::history::{AutoActionReason, EndedHand, GameEvent, GameEventKind, PlayerLabel};
use crate::text::escape_json;

/// Writes a hand as a complete `.phh` file. Returns `None` for a voided hand, which the format cannot represent. A card
/// that the viewer may not see is written as `??`. `level` is the tournament level, not counting breaks.
pub fn write(ended: &EndedHand, level: Option<u32>) -> Option<String> {
    if ended.is_voided() {
        return None;
    }

    let EndedHand { id, table, hand, .. } = ended;
    let stakes = hand.stakes();
    let players = ended.players();
    let began = to_utc(ended.began_at);
    let (actions, show_order) = ActionWriter::format_actions_and_show_order(ended);
    let ids = format_array(players.clone().map(|(_, player)| player.as_str()));
    let display_names = format_display_names(ended);

    let mut text = format!(
        "variant = 'FR'\n\
         ante_trimming_status = true\n\
         antes = {antes}\n\
         bring_in = {bring_in}\n\
         small_bet = {small_bet}\n\
         big_bet = {big_bet}\n\
         starting_stacks = {brought}\n\
         actions = [\n{actions}]\n\
         hand = '{id}'\n\
         table = '{table}'\n\
         seats = {seats}\n\
         players = {names}\n\
         finishing_stacks = {stacks}\n\
         year = {year}\n\
         month = {month}\n\
         day = {day}\n\
         time = {time}\n\
         time_zone = 'UTC'\n",
        antes = format_array(players.clone().map(|_| stakes.ante().units())),
        bring_in = stakes.bring_in(),
        small_bet = stakes.small_bet(),
        big_bet = stakes.big_bet(),
        brought = format_array(hand.players().map(|(_, player)| player.brought.units())),
        seats = format_array(players.map(|(seat, _)| i64::from(seat.number()))),
        names = display_names.as_ref().unwrap_or(&ids),
        stacks = format_array(hand.stacks().into_iter().map(|(_, stack)| stack.units())),
        year = began.year(),
        month = began.month(),
        day = began.day(),
        time = began.strftime("%H:%M:%S"),
    );

    let opening = hand.opening();
    // Writing to a string cannot fail.
    if let Some(level) = level {
        let _ = writeln!(text, "level = {level}");
    }
    // Use `_currency`, because the standard field `currency` only allows ISO 4217 codes.
    if !opening.currency.is_default() {
        let _ = writeln!(text, "_currency = '{}'", opening.currency.as_str());
    }
    if display_names.is_some() {
        let _ = writeln!(text, "_player_ids = {ids}");
    }

    text += &rules::write_house_rules(hand);
    if !show_order.is_empty() {
        let _ = writeln!(text, "_show_order = '{show_order}'");
    }
    Some(text)
}

/// Like [`write()`], but writes one TOML table of a `.phhs` file, with the hand's ID as its name.
pub fn write_table(ended: &EndedHand, level: Option<u32>) -> Option<String> {
    Some(format!("[{}]\n{}\n", ended.id, write(ended, level)?))
}

fn format_array<T: Into<Value>>(values: impl Iterator<Item = T>) -> String {
    values.collect::<Array>().to_string()
}

/// Returns the players' labels as a TOML array, or `None` if no player has a display name.
fn format_display_names(ended: &EndedHand) -> Option<String> {
    ended.player_labels().find_map(PlayerLabel::name)?;
    // Quote the names as JSON strings, which are also valid TOML and never span lines.
    let quoted = ended
        .player_labels()
        .map(|player| serde_json::Value::from(player.unambiguous_name(ended.player_labels())).to_string());
    Some(format!("[{}]", escape_json(&quoted.collect::<Vec<_>>().join(", "))))
}

/// Returns the name used for a player in actions, such as `p1`.
fn player_name(hand: &Hand, seat: Seat) -> String {
    let index = hand.players().position(|(other, _)| other == seat).unwrap_or_default();
    format!("p{}", index + 1)
}

/// Builds the lines of the `actions` array.
#[derive(Default)]
struct ActionWriter {
    text: String,
    /// The cards that each player has, in the order dealt.
    held: PerSeat<String>,
    /// The seats that have shown (`true`) or mucked (`false`), in order.
    shows: Vec<(Seat, bool)>,
}

impl ActionWriter {
    /// Returns the lines of the `actions` array, and the value of `_show_order`.
    fn format_actions_and_show_order(ended: &EndedHand) -> (String, String) {
        let mut actions = ActionWriter::default();
        for event in &ended.story {
            actions.add_event(ended, event);
        }

        // Other software expects all `sm` actions at the end, even for hands that were shown before the last cards
        // (R41).
        let mut show_order = Vec::new();
        for (seat, is_shown) in std::mem::take(&mut actions.shows) {
            let player = player_name(&ended.hand, seat);
            let held = std::mem::take(&mut actions.held[seat]);
            let wins = ended.hand.awards().iter().flat_map(|award| &award.shares).any(|share| share.0 == seat);
            actions.write_line(&match (is_shown, wins) {
                (true, _) => format!("{player} sm {held}"),
                (false, false) => format!("{player} sm"),
                // The only player left in a side pot wins it without showing (R34). Write the cards anyway, because an
                // `sm` without cards forfeits every pot.
                (false, true) => format!("{player} sm {held} # not shown"),
            });
            show_order.push(player);
        }

        (actions.text, show_order.join(" "))
    }

    fn add_event(&mut self, ended: &EndedHand, event: &GameEvent) {
        let format_dealt_cards = || event.cards(&ended.known).into_iter().map(format_card).collect::<String>();
        let Some((seat, _)) = event.about else {
            // If cards are dealt but the event has no player, it is the common card.
            if matches!(event.what, GameEventKind::CardsDealt(_)) {
                self.write_line(&format!("d db {}", format_dealt_cards()));
            }
            return;
        };

        let player = player_name(&ended.hand, seat);
        match &event.what {
            GameEventKind::CardsDealt(_) => {
                let cards = format_dealt_cards();
                self.write_line(&format!("d dh {player} {cards}"));
                self.held[seat] += &cards;
            }
            // Shows (`true`) and mucks (`false`) are written after all other actions.
            GameEventKind::HandShown(..) => self.shows.push((seat, true)),
            GameEventKind::Acted { action: Action::Muck, .. } => self.shows.push((seat, false)),
            GameEventKind::Acted { action, total_bet, missing: auto_reason, .. } => {
                let act = match action {
                    Action::Fold => "f".to_owned(),
                    Action::Check | Action::Call => "cc".to_owned(),
                    Action::BringIn => "pb".to_owned(),
                    Action::Complete | Action::Bet | Action::Raise => format!("cbr {total_bet}"),
                    // The arms above handle a muck, and the `HandShown` event that follows a show.
                    Action::Show | Action::Muck => return,
                };
                let comment = match auto_reason {
                    None => "",
                    Some(AutoActionReason::TimedOut) => " # time is up",
                    Some(AutoActionReason::Away) => " # away",
                };
                self.write_line(&format!("{player} {act}{comment}"));
            }
            _ => {}
        }
    }

    fn write_line(&mut self, action: &str) {
        let _ = writeln!(self.text, "  '{action}',");
    }
}

fn format_card(card: Option<Card>) -> String {
    card.map_or_else(|| "??".to_owned(), |card| card.to_string())
}
