//! Applies the changes in a settings form to the table as it is now. The dealer replaces the stakes, the rake and the
//! guests each as a whole, so the form's old values would undo what a colleague has changed since it was shown.

use super::form::validation_error;
use super::settings::{CAPS, CHANGE, GUESTS, fill_settings};
use super::{caps, parse};
use crate::console::http::{PageResult, Params};
use crate::pb;

/// Returns the values that the form had when it was first shown.
pub fn initial_values(values: &Params) -> Params {
    Params::parse(values.get("before").as_bytes())
}

/// Returns the form as if it had been opened just now, and the visitor had made the same changes.
pub fn merge_changes(values: &Params, current: &pb::TableSettings) -> Params {
    let before = initial_values(values);
    let mut merged = values.clone();
    fill_settings(&mut merged, Some(current));
    let guests = merge_guests(before.get(GUESTS), values.get(GUESTS), merged.get(GUESTS));

    for field in CHANGE.fields.iter().filter(|field| values.get(field.name) != before.get(field.name)) {
        merged.set(field.name, if field.name == GUESTS { &guests } else { values.get(field.name) });
    }
    merged
}

/// Returns the `typed` list, with the additions and removals that led from `before` to `current`.
fn merge_guests(before: &str, typed: &str, current: &str) -> String {
    let before: Vec<_> = before.split_whitespace().collect();
    let current: Vec<_> = current.split_whitespace().collect();
    let was_removed = |id: &str| before.contains(&id) && !current.contains(&id);

    let mut ids = parse::split_player_ids(typed, &before);
    ids.retain(|id| !was_removed(if before.contains(id) { id } else { id.trim_end_matches(',') }));
    let added: Vec<_> = current.iter().copied().filter(|id| !before.contains(id) && !ids.contains(id)).collect();
    [ids, added].concat().join(" ")
}

/// Fails if both the visitor and a colleague have changed the rake caps, because one field holds the whole list. A form
/// that is sent twice finds its own caps, and passes.
pub fn check_caps_are_current(values: &Params, current: &pb::TableSettings) -> PageResult<()> {
    let before = initial_values(values);
    let saved = caps::format_caps(&current.rake.clone().unwrap_or_default());
    let Some(typed) = caps::parse_caps(values.get(CAPS)) else { return Ok(()) };
    let typed = caps::format_caps(&pb::Rake { caps: typed, ..Default::default() });
    if values.get(CAPS) == before.get(CAPS) || saved == before.get(CAPS) || saved == typed {
        return Ok(());
    }

    let saved = if saved.is_empty() { "none" } else { &saved };
    let why = format!(
        "this form was out of date: a colleague has changed the cap to {saved}. Send the form again to replace that"
    );
    Err(validation_error(&[(CAPS, &why)]))
}
