//! Parses an `UpdateTable` request, which replaces the settings listed in its field mask and leaves the others
//! unchanged.

use std::sync::Arc;

use prost::Message;
use prost_reflect::MessageDescriptor;

use super::fields::{BadRequest, invalid_field};
use super::settings::{check_update, parse_settings, stakes_not_allowed_error};
use super::table_changes::SETTINGS_DESCRIPTOR;
use crate::dealer::{InvalidField, SettingsUpdate};
use crate::engine::{HouseRules, TableSettings};
use crate::pb::{self, Coded};

pub fn parse_update(request: &pb::UpdateTableRequest) -> Result<SettingsUpdate, BadRequest> {
    let paths = request.update_mask.as_ref().map_or_default(|mask| mask.paths.clone());
    if paths.is_empty() {
        return Err(invalid_field("update_mask", "at least one setting, such as \"rake\" or \"rules.max_raises\""));
    }

    let mut new = request.settings.clone().unwrap_or_default();
    if let Some(tournament) = &mut new.tournament {
        // Ignore these read-only fields, so that they cannot make a retry look like a different request.
        (tournament.pause_time, tournament.paused_for) = (None, None);
    }
    check_paths(&paths)?;

    // The request hash covers only the fields in the mask.
    let mut masked = pb::TableSettings::default();
    for path in &paths {
        replace_setting(&mut masked, &new, path);
    }
    let mut bytes = [masked.encode_to_vec(), paths.join("\n").into_bytes()].concat();
    if request.sit_players_out {
        bytes.extend(b"\nsit_players_out");
    }

    let apply = move |current: &TableSettings| apply_update(current, &new, &paths);
    Ok(SettingsUpdate { bytes, apply: Arc::new(apply) })
}

/// Returns `current` with the settings at `paths` taken from `new`. Fails if the table does not allow that change.
fn apply_update(
    current: &TableSettings,
    new: &pb::TableSettings,
    paths: &[String],
) -> Result<TableSettings, BadRequest> {
    let mut after = pb::table_settings(current);
    for path in paths {
        replace_setting(&mut after, new, path);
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
        // The field has no presence, so only its own path shows that the caller means to turn it off.
        if let Some(tournament) = &mut after.tournament
            && !paths.iter().any(|path| path == "tournament.stops_in_outage")
        {
            tournament.stops_in_outage |= current.stops_in_outage();
        }
    }

    let updated = parse_settings(Some(&after))?;
    if current.changes_locked_start_time(&updated) {
        let expected = "the current start time, which is fixed once a pause or an outage has stopped the clock";
        return Err(invalid_field("settings.tournament.start_time", expected));
    }

    check_update(current, &updated, paths)?;
    Ok(updated)
}

fn is_setting(path: &str) -> bool {
    replace_setting(&mut pb::TableSettings::default(), &pb::TableSettings::default(), path)
}

/// Converts a path from camel case to snake case. A path that is already in snake case is unchanged.
pub fn to_snake_case(path: &str) -> String {
    let mut converted = String::new();
    for letter in path.chars() {
        if letter.is_ascii_uppercase() && converted.ends_with(|last: char| last.is_ascii_alphanumeric()) {
            converted.push('_');
        }
        converted.push(letter.to_ascii_lowercase());
    }
    converted
}

fn check_paths(paths: &[String]) -> Result<(), BadRequest> {
    // Report only a few paths, and list the choices only once, because a long error would not fit into the response
    // headers.
    let unknown = paths.iter().filter(|path| !is_setting(path)).take(5).enumerate().map(|(index, path)| {
        let path: String = path.chars().take(50).collect();
        let name = to_snake_case(path.trim_start_matches("settings."));
        let mut guesses = ["", "stakes.", "rules.", "tournament."].into_iter().map(|parent| [parent, &name].concat());
        let expected = match guesses.find(|guess| is_setting(guess)) {
            Some(guess) => format!("{guess:?}"),
            None if index == 0 => describe_choices(&name).unwrap_or_default(),
            None => "another path".to_owned(),
        };
        InvalidField::new("update_mask", format!("{expected}; {path:?} is not a setting that a mask can name"))
    });
    let fields: Vec<_> = unknown.collect();
    if fields.is_empty() { Ok(()) } else { Err(BadRequest { fields }) }
}

/// Describes the valid paths that have the same first part as `path`, or else all top-level settings.
fn describe_choices(path: &str) -> Option<String> {
    let settings = SETTINGS_DESCRIPTOR.as_ref()?;
    let Some(parent) = settings.get_field_by_name(path.split('.').next()?) else {
        let names: Vec<_> = settings.fields().map(|field| field.name().to_owned()).collect();
        return Some(format!("one of {}", names.join(", ")));
    };
    let kind = parent.kind();
    let children = kind.as_message().into_iter().flat_map(MessageDescriptor::fields);
    let children = children.map(|child| format!("{}.{}", parent.name(), child.name()));
    let children: Vec<_> = children.filter(|path| is_setting(path)).collect();
    let whole = format!("{:?}, which replaces all its fields", parent.name());
    Some(if children.is_empty() { whole } else { format!("{whole}, or one of {}", children.join(", ")) })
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

/// Replaces the setting at `path` with its value in `new`. Returns `false` if there is no such setting. The arms are an
/// allowlist, so that a new field cannot be changed until someone has decided how.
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

#[cfg(test)]
mod tests {
    use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, Value};

    use super::*;

    /// The fields that a mask cannot name. Any other field of `TableSettings` needs an arm in `replace_setting`.
    const NOT_SETTINGS: &[&str] = &[
        // A rake is valid only as a whole.
        "rake.none",
        "rake.amount",
        "rake.step",
        "rake.caps",
        "rake.none_on_third_street",
        // The preset supplies the defaults of all other rules.
        "rules.preset",
        // These are read-only.
        "tournament.pause_time",
        "tournament.paused_for",
    ];

    /// Returns a message in which only the field at the end of `path` is set.
    fn set_only(path: &[FieldDescriptor]) -> DynamicMessage {
        let field = &path[0];
        let value = match field.kind() {
            Kind::Message(_) if path.len() > 1 => Value::Message(set_only(&path[1..])),
            Kind::Message(nested) => Value::Message(DynamicMessage::new(nested)),
            Kind::Bool => Value::Bool(true),
            Kind::Int32 => Value::I32(1),
            Kind::Int64 => Value::I64(1),
            Kind::Enum(_) => Value::EnumNumber(1),
            Kind::String => Value::String("x".to_owned()),
            other => panic!("add a value for {other:?}"),
        };
        let mut message = DynamicMessage::new(field.parent_message().clone());
        message.set_field(field, if field.is_list() { Value::List(vec![value]) } else { value });
        message
    }

    #[test]
    fn every_field_of_the_descriptor_is_replaced_or_excluded() {
        let mut pending: Vec<_> =
            SETTINGS_DESCRIPTOR.as_ref().expect("a descriptor").fields().map(|field| vec![field]).collect();
        let mut excluded = Vec::new();

        // Visit every field at any depth. A list or a well-known type, such as a duration, counts as one field.
        while let Some(fields) = pending.pop() {
            let path = fields.iter().map(FieldDescriptor::name).collect::<Vec<_>>().join(".");
            let last = &fields[fields.len() - 1];
            if let Kind::Message(nested) = last.kind()
                && nested.package_name() != "google.protobuf"
                && !last.is_list()
            {
                pending.extend(nested.fields().map(|field| [&fields[..], &[field]].concat()));
            }

            let new: pb::TableSettings = set_only(&fields).transcode_to().expect("settings");
            let mut current = pb::TableSettings::default();
            if replace_setting(&mut current, &new, &path) {
                assert_eq!(current, new, "{path}");
                let json_path = fields.iter().map(FieldDescriptor::json_name).collect::<Vec<_>>().join(".");
                assert_eq!(to_snake_case(&json_path), path);
            } else {
                assert!(NOT_SETTINGS.contains(&path.as_str()), "{path} has no arm in replace_setting");
                excluded.push(path);
            }
        }

        assert_eq!(excluded.len(), NOT_SETTINGS.len(), "{excluded:?}");
    }

    #[test]
    fn error_for_a_wrong_path_suggests_valid_ones() {
        for (path, advice) in [
            ("maxBuyIn", r#"expected "max_buy_in"; "#),
            ("settings.rules.maxRaises", r#"expected "rules.max_raises"; "#),
            ("stakes.x", "all its fields, or one of stakes.small_bet, stakes.ante, stakes.bring_in; "),
            ("MaxRaises", r#"expected "rules.max_raises"; "#),
            ("rake.step", r#"expected "rake", which replaces all its fields; "#),
            ("raek", "expected one of display_name, stakes, "),
        ] {
            let error = check_paths(&[path.to_owned()]).expect_err(path).to_string();
            assert!(error.contains(advice), "{error}");
        }
    }
}
