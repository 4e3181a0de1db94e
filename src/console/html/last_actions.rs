//! Tracks each seat's last action. `HandPlayer.last_action` lacks the action that ended a round and the price of a
//! call. The events that the page has received fill these gaps.

use std::collections::BTreeMap;

use maud::{Html, html};

use super::format::{self, number};
use super::widgets;
use crate::pb::{self, ActionType, GameEventType as Type};

#[derive(Default)]
pub struct LastActions {
    by_seat: BTreeMap<i32, pb::LegalAction>,
    /// Whether the betting round has ended. The round's actions then stay until the next player acts, because the last
    /// of them arrives in the same update as the next street. At a live table, `fade.js` hides them sooner.
    is_round_over: bool,
}

impl LastActions {
    pub fn from_events<'a>(events: impl IntoIterator<Item = &'a pb::GameEvent>) -> LastActions {
        let mut actions = LastActions::default();
        actions.apply_events(events);
        actions
    }

    pub fn apply_events<'a>(&mut self, events: impl IntoIterator<Item = &'a pb::GameEvent>) {
        for event in events {
            match event.r#type() {
                Type::HandStarted => self.by_seat.clear(),
                Type::StreetDealt | Type::HandShown | Type::BetReturned | Type::PotWon => self.is_round_over = true,
                Type::Acted if !matches!(event.action(), ActionType::Show | ActionType::Muck) => {
                    if std::mem::take(&mut self.is_round_over) {
                        self.by_seat.clear();
                    }
                    let pb::GameEvent { action, chips, total_bet, all_in, .. } = *event;
                    self.by_seat.insert(event.seat, pb::LegalAction { action, chips, total_bet, all_in });
                }
                _ => {}
            }
        }
    }

    /// Renders the player's last action. If it is unknown, shows only the amount of the bet.
    pub fn label(&self, player: &pb::HandPlayer, is_playing: bool, small_bet: i64) -> Html {
        // A finished hand still contains the bets of its last round, so ignore them.
        let bet = if is_playing { player.bet } else { 0 };
        let pile = widgets::pile(bet, small_bet);
        let last = self.by_seat.get(&player.seat);

        let is_tracked = !self.is_round_over
            && last.is_some_and(|last| last.action() == player.last_action() && last.total_bet == bet);
        if player.last_action.is_some() && !is_tracked {
            return render_without_event(player.last_action(), bet, &pile);
        }

        match last.filter(|last| last.action() != ActionType::Fold) {
            Some(last) if self.is_round_over && bet == 0 => {
                html! { span.wager.earlier { (describe_in_past_tense(last)) } }
            }
            Some(last) if last.total_bet == bet => render_wager(last.action(), bet, &pile, &format::action_label(last)),
            _ => {
                html! { @if bet > 0 { span.wager.bet data-bet=(bet) { (pile) "In for " (number(bet)) } } }
            }
        }
    }
}

fn render_without_event(action: ActionType, bet: i64, pile: &Html) -> Html {
    let label = match action {
        ActionType::Fold if bet == 0 => return html! {},
        ActionType::Fold => format!("In for {}", number(bet)),
        ActionType::Call => format!("Call to {}", number(bet)),
        _ => {
            format::action_label(&pb::LegalAction { action: action.into(), chips: bet, total_bet: bet, all_in: false })
        }
    };
    render_wager(action, bet, pile, &label)
}

fn render_wager(action: ActionType, bet: i64, pile: &Html, label: &str) -> Html {
    html! { span.wager.bet[bet > 0].raises[format::increases_wager(action)] data-bet=(bet) { (pile) (label) } }
}

fn describe_in_past_tense(action: &pb::LegalAction) -> String {
    let chips = number(action.chips);
    let total = number(action.total_bet);
    match action.action() {
        ActionType::Check => "Checked".to_owned(),
        ActionType::Call => format!("Called {chips}"),
        ActionType::BringIn => format!("Brought in {chips}"),
        ActionType::Complete => format!("Completed to {total}"),
        ActionType::Raise => format!("Raised to {total}"),
        _ => format::action_label(action),
    }
}
