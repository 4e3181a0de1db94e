//! Tells a table manager that the dealer would refuse new settings, before they are asked to confirm them. The dealer
//! still decides.

use super::form::validation_error;
use crate::console::html::{errors, format};
use crate::console::http::PageResult;
use crate::engine::{Clock, HouseRules, LosingHands, MuckedHands, Preset};
use crate::pb::{self, Coded};

/// Checks a change to a table at which somebody is seated.
pub fn check_change(old: &pb::TableSettings, new: &pb::TableSettings, changed_paths: &[&str]) -> PageResult<()> {
    if clock_of(new).is_stricter_than(&clock_of(old)) {
        let has_new_time = changed_paths.contains(&"time_to_act") || !changed_paths.contains(&"time_bank");
        let field = if has_new_time { "settings.time_to_act" } else { "settings.time_bank" };
        return Err(validation_error(&[(field, errors::SHORTER_CLOCK)]));
    }
    if changed_paths.contains(&"rules") && shows_more_cards(old.rules, new.rules) == Some(true) {
        return Err(validation_error(&[("settings.rules", errors::MORE_CARDS_SHOWN)]));
    }
    Ok(())
}

/// Returns the part of the clock that the form can change.
fn clock_of(settings: &pb::TableSettings) -> Clock {
    let millis = |time: Option<_>| u32::try_from(time.map_or(0, format::millis)).unwrap_or(u32::MAX);
    Clock { time_to_act_ms: millis(settings.time_to_act), time_bank_ms: millis(settings.time_bank), reconnect_ms: 0 }
}

/// The form replaces all rules with those of a preset.
fn shows_more_cards(old: Option<pb::HouseRules>, new: Option<pb::HouseRules>) -> Option<bool> {
    let new = Preset::of_code(new?.preset)?.rules();
    let losing_hands = LosingHands::of_code(old?.losing_hands)?;
    let mucked_hands = MuckedHands::of_code(old?.mucked_hands)?;
    Some(new.shows_more_than(&HouseRules { losing_hands, mucked_hands, ..new }))
}
