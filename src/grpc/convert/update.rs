//! Parses an `UpdateTable` request, which replaces the settings listed in its field mask and leaves the others
//! unchanged.

use std::sync::Arc;

use prost::Message;

use super::fields::{BadRequest, invalid_field};
use super::settings::parse_settings;
use super::tournament::stakes_not_allowed_error;
use crate::dealer::SettingsUpdate;
use crate::engine::HouseRules;
use crate::pb::{self, Coded};

pub fn parse_update(request: &pb::UpdateTableRequest) -> Result<SettingsUpdate, BadRequest> {
    let paths = request.update_mask.as_ref().map(|mask| mask.paths.clone()).unwrap_or_default();
    if paths.is_empty() {
        return Err(invalid_field("update_mask", "at least one setting, such as \"rake\" or \"rules.max_raises\""));
    }
    let mut new = request.settings.clone().unwrap_or_default();
    if let Some(tournament) = &mut new.tournament {
        // Ignore these read-only fields, so that they cannot make a retry look like a different request.
        (tournament.pause_time, tournament.paused_for) = (None, None);
    }
    let mut unknown = BadRequest::default();
    let is_unknown = |path: &&String| !replace_setting(&mut pb::TableSettings::default(), &new, path);
    // Report only the first few unknown paths, because a long error would not fit into the response headers.
    for path in paths.iter().filter(is_unknown).take(5) {
        let path: String = path.chars().take(50).collect();
        let expected = format!("setting names in snake_case, without \"settings.\"; {path:?} is not a setting");
        unknown.fields.push(("update_mask".to_owned(), expected));
    }
    if !unknown.fields.is_empty() {
        return Err(unknown);
    }
    // The request hash covers only the fields in the mask.
    let mut masked = pb::TableSettings::default();
    for path in &paths {
        replace_setting(&mut masked, &new, path);
    }
    let bytes = [masked.encode_to_vec(), paths.join("\n").into_bytes()].concat();
    let apply = move |current: &crate::engine::TableSettings| {
        let mut after = pb::table_settings(current);
        for path in &paths {
            replace_setting(&mut after, &new, path);
        }
        if after.currency != current.currency.as_str() {
            return Err(invalid_field("settings.currency", "the table's current currency, which cannot be changed"));
        }
        if after.tournament.is_some() != current.tournament.is_some() {
            let expected = "the same kind of table: a cash table never becomes a tournament table, nor the reverse";
            return Err(invalid_field("settings.tournament", expected));
        }
        if current.tournament.is_some() {
            if paths.iter().any(|path| path.split('.').next() == Some("stakes")) {
                return Err(stakes_not_allowed_error());
            }
            // Clear the stakes, because they are derived from the first level, which may have changed.
            after.stakes = None;
            if !paths.iter().any(|path| path == "rules.heads_up_cap") {
                preserve_heads_up_cap(after.rules.as_mut(), &current.hand.rules);
            }
        }
        let after = parse_settings(Some(&after))?;
        if current.changes_locked_start_time(&after) {
            let expected = "the current start time, which is fixed once a pause or an outage has stopped the clock";
            return Err(invalid_field("settings.tournament.start_time", expected));
        }
        Ok(after)
    };
    Ok(SettingsUpdate { bytes, apply: Arc::new(apply) })
}

/// Keeps a tournament table's `heads_up_cap` if it is the preset's default for cash tables, and an update specifies the
/// same preset again. Earlier versions created WSOP tournament tables without a heads-up cap, and such an update must
/// not add the cap.
fn preserve_heads_up_cap(new: Option<&mut pb::HouseRules>, current: &HouseRules) {
    if let Some(new) = new.filter(|new| new.preset == current.preset.code() && new.heads_up_cap == 0)
        && current.heads_up_cap == current.preset.rules().heads_up_cap
    {
        new.heads_up_cap = current.heads_up_cap.code();
    }
}

/// Replaces the setting at `path` with its value in `new`. Returns `false` if there is no such setting.
fn replace_setting(current: &mut pb::TableSettings, new: &pb::TableSettings, path: &str) -> bool {
    match path.split_once('.') {
        Some(("stakes", field)) => {
            let current = current.stakes.get_or_insert_default();
            let new = new.stakes.unwrap_or_default();
            match field {
                "small_bet" => current.small_bet = new.small_bet,
                "ante" => current.ante = new.ante,
                "bring_in" => current.bring_in = new.bring_in,
                _ => return false,
            }
        }
        Some(("rules", field)) => {
            return replace_rule(current.rules.get_or_insert_default(), &new.rules.unwrap_or_default(), field);
        }
        Some(("tournament", field)) => {
            let current = current.tournament.get_or_insert_default();
            let new = new.tournament.clone().unwrap_or_default();
            match field {
                "start_time" => current.start_time = new.start_time,
                "levels" => current.levels = new.levels,
                "stops_in_outage" => current.stops_in_outage = new.stops_in_outage,
                _ => return false,
            }
        }
        // An empty `player_ids` keeps the table private. Only the path "guests" can make the table public.
        Some(("guests", "player_ids")) => current.guests = Some(new.guests.clone().unwrap_or_default()),
        Some(_) => return false,
        None => match path {
            "display_name" => current.display_name.clone_from(&new.display_name),
            "stakes" => current.stakes = new.stakes,
            "rules" => current.rules = new.rules,
            "rake" => current.rake.clone_from(&new.rake),
            "seat_count" => current.seat_count = new.seat_count,
            "min_buy_in" => current.min_buy_in = new.min_buy_in,
            "max_buy_in" => current.max_buy_in = new.max_buy_in,
            "return_window" => current.return_window = new.return_window,
            "settle_after" => current.settle_after = new.settle_after,
            "time_to_act" => current.time_to_act = new.time_to_act,
            "time_bank" => current.time_bank = new.time_bank,
            "reconnect_time" => current.reconnect_time = new.reconnect_time,
            "deal_after" => current.deal_after = new.deal_after,
            "spectator_delay" => current.spectator_delay = new.spectator_delay,
            "cut_time" => current.cut_time = new.cut_time,
            "open_decks" => current.open_decks = new.open_decks,
            "currency" => current.currency.clone_from(&new.currency),
            "tournament" => current.tournament.clone_from(&new.tournament),
            "sit_out_limit" => current.sit_out_limit = new.sit_out_limit,
            "self_service" => current.self_service = new.self_service,
            "guests" => current.guests.clone_from(&new.guests),
            _ => return false,
        },
    }
    true
}

fn replace_rule(current: &mut pb::HouseRules, new: &pb::HouseRules, field: &str) -> bool {
    match field {
        "suit_order" => current.suit_order = new.suit_order,
        "bring_in_may_fold" => current.bring_in_may_fold = new.bring_in_may_fold,
        "fold_without_bet" => current.fold_without_bet = new.fold_without_bet,
        "max_raises" => current.max_raises = new.max_raises,
        "heads_up_cap" => current.heads_up_cap = new.heads_up_cap,
        "first_to_show" => current.first_to_show = new.first_to_show,
        "losing_hands" => current.losing_hands = new.losing_hands,
        "open_all_in_hands" => current.open_all_in_hands = new.open_all_in_hands,
        "mucked_hands" => current.mucked_hands = new.mucked_hands,
        "odd_chip" => current.odd_chip = new.odd_chip,
        _ => return false,
    }
    true
}
