//! Parses an `UpdateTable` request, which replaces the settings in its mask and leaves the others unchanged.

use std::sync::Arc;

use prost::Message;

use super::fields::{BadRequest, wrong};
use super::settings::settings;
use super::tournament::no_stakes;
use crate::dealer::SettingsUpdate;
use crate::engine::HouseRules;
use crate::pb::{self, Coded};

pub fn update(request: &pb::UpdateTableRequest) -> Result<SettingsUpdate, BadRequest> {
    let paths = request.update_mask.as_ref().map(|mask| mask.paths.clone()).unwrap_or_default();
    if paths.is_empty() {
        return Err(wrong("update_mask", "at least one setting, such as \"rake\" or \"rules.max_raises\""));
    }
    let mut new = request.settings.clone().unwrap_or_default();
    if let Some(tournament) = &mut new.tournament {
        // Ignore these read-only fields, so that they cannot make a retry look like a different request.
        (tournament.pause_time, tournament.paused_for) = (None, None);
    }
    let mut unknown = BadRequest::default();
    let is_unknown = |path: &&String| !replace(&mut pb::TableSettings::default(), &new, path);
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
    let mut named = pb::TableSettings::default();
    for path in &paths {
        replace(&mut named, &new, path);
    }
    let bytes = [named.encode_to_vec(), paths.join("\n").into_bytes()].concat();
    let apply = move |now: &crate::engine::TableSettings| {
        let mut after = pb::table_settings(now);
        for path in &paths {
            replace(&mut after, &new, path);
        }
        if after.currency != now.currency.as_str() {
            return Err(wrong("settings.currency", "the table's current currency, which cannot be changed"));
        }
        if after.tournament.is_some() != now.tournament.is_some() {
            let expected = "the same kind of table: a cash table never becomes a tournament table, nor the reverse";
            return Err(wrong("settings.tournament", expected));
        }
        if now.tournament.is_some() {
            if paths.iter().any(|path| path.split('.').next() == Some("stakes")) {
                return Err(no_stakes());
            }
            // Clear the stakes, because they are derived from the first level, which may have changed.
            after.stakes = None;
            if !paths.iter().any(|path| path == "rules.heads_up_cap") {
                keep_cap(after.rules.as_mut(), &now.hand.rules);
            }
        }
        let after = settings(Some(&after))?;
        if now.leaves_stopped_clock(&after) {
            let expected = "the current start time, which is fixed once a pause or an outage has stopped the clock";
            return Err(wrong("settings.tournament.start_time", expected));
        }
        Ok(after)
    };
    Ok(SettingsUpdate { bytes, apply: Arc::new(apply) })
}

/// Preserves a tournament table's heads-up cap if an update specifies the same preset again. Earlier versions gave
/// tournament tables with the WSOP preset no cap, and such an update must not add one.
fn keep_cap(new: Option<&mut pb::HouseRules>, now: &HouseRules) {
    if let Some(new) = new.filter(|new| new.preset == now.preset.code() && new.heads_up_cap == 0)
        && now.heads_up_cap == now.preset.rules().heads_up_cap
    {
        new.heads_up_cap = now.heads_up_cap.code();
    }
}

/// Replaces the setting at `path` with its value in `new`. Returns `false` if there is no such setting.
fn replace(now: &mut pb::TableSettings, new: &pb::TableSettings, path: &str) -> bool {
    match path.split_once('.') {
        Some(("stakes", field)) => {
            let (now, new) = (now.stakes.get_or_insert_default(), new.stakes.unwrap_or_default());
            match field {
                "small_bet" => now.small_bet = new.small_bet,
                "ante" => now.ante = new.ante,
                "bring_in" => now.bring_in = new.bring_in,
                _ => return false,
            }
        }
        Some(("rules", field)) => {
            return replace_rule(now.rules.get_or_insert_default(), &new.rules.unwrap_or_default(), field);
        }
        Some(("tournament", field)) => {
            let (now, new) = (now.tournament.get_or_insert_default(), new.tournament.clone().unwrap_or_default());
            match field {
                "start_time" => now.start_time = new.start_time,
                "levels" => now.levels = new.levels,
                "stops_in_outage" => now.stops_in_outage = new.stops_in_outage,
                _ => return false,
            }
        }
        // An empty list keeps the table private. Only "guests" can make it public.
        Some(("guests", "player_ids")) => now.guests = Some(new.guests.clone().unwrap_or_default()),
        Some(_) => return false,
        None => match path {
            "display_name" => now.display_name.clone_from(&new.display_name),
            "stakes" => now.stakes = new.stakes,
            "rules" => now.rules = new.rules,
            "rake" => now.rake.clone_from(&new.rake),
            "seat_count" => now.seat_count = new.seat_count,
            "min_buy_in" => now.min_buy_in = new.min_buy_in,
            "max_buy_in" => now.max_buy_in = new.max_buy_in,
            "return_window" => now.return_window = new.return_window,
            "settle_after" => now.settle_after = new.settle_after,
            "time_to_act" => now.time_to_act = new.time_to_act,
            "time_bank" => now.time_bank = new.time_bank,
            "reconnect_time" => now.reconnect_time = new.reconnect_time,
            "deal_after" => now.deal_after = new.deal_after,
            "spectator_delay" => now.spectator_delay = new.spectator_delay,
            "cut_time" => now.cut_time = new.cut_time,
            "open_decks" => now.open_decks = new.open_decks,
            "currency" => now.currency.clone_from(&new.currency),
            "tournament" => now.tournament.clone_from(&new.tournament),
            "sit_out_limit" => now.sit_out_limit = new.sit_out_limit,
            "self_service" => now.self_service = new.self_service,
            "guests" => now.guests.clone_from(&new.guests),
            _ => return false,
        },
    }
    true
}

fn replace_rule(now: &mut pb::HouseRules, new: &pb::HouseRules, field: &str) -> bool {
    match field {
        "suit_order" => now.suit_order = new.suit_order,
        "bring_in_may_fold" => now.bring_in_may_fold = new.bring_in_may_fold,
        "fold_without_bet" => now.fold_without_bet = new.fold_without_bet,
        "max_raises" => now.max_raises = new.max_raises,
        "heads_up_cap" => now.heads_up_cap = new.heads_up_cap,
        "first_to_show" => now.first_to_show = new.first_to_show,
        "losing_hands" => now.losing_hands = new.losing_hands,
        "open_all_in_hands" => now.open_all_in_hands = new.open_all_in_hands,
        "mucked_hands" => now.mucked_hands = new.mucked_hands,
        "odd_chip" => now.odd_chip = new.odd_chip,
        _ => return false,
    }
    true
}
