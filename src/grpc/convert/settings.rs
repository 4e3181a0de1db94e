//! Parses and validates table settings. House rules are specified as a preset with optional overrides.

use std::sync::Arc;

use super::clock::{Times, times};
use super::fields::{All, BadRequest, wrong};
use super::ids::{chips, currency, player_id};
use super::tournament::game;
use crate::engine::{
    Chips, Cut, HouseRules, PlayerId, Preset, Rake, Seat, Settings, Stakes, StakesError, TableSettings,
};
use crate::ledger::HOUSE;
use crate::pb::{self, Coded};

/// The maximum length of a table's name, in characters.
const NAME_MAX: usize = 100;
/// The maximum duration of any setting, in milliseconds (30 days).
const LONGEST_MS: u32 = 30 * 24 * 60 * 60 * 1000;
/// The highest allowed value of `max_raises` (R17).
const MAX_RAISES: i32 = 20;

/// Parses a table's settings, and checks that all required fields are set.
pub fn settings(given: Option<&pb::TableSettings>) -> Result<TableSettings, BadRequest> {
    let given = given.ok_or_else(|| wrong("settings", "settings with stakes, rules and rake"))?;
    let preset = preset(given.rules.as_ref());
    // If the preset is invalid, fall back to one with default stakes, so that the other fields are still validated.
    let usual = preset.clone().unwrap_or(Preset::FullTilt);
    let read = (
        (display_name(&given.display_name), given.guests.as_ref().map(guests).transpose()).all(),
        seat_count(given.seat_count, given.cut_time.is_some_and(|time| time != prost_types::Duration::default())),
        (chips("settings.min_buy_in", given.min_buy_in, 0), chips("settings.max_buy_in", given.max_buy_in, 0)).all(),
        (
            duration("settings.return_window", given.return_window),
            duration("settings.sit_out_limit", given.sit_out_limit),
        )
            .all(),
        duration("settings.settle_after", given.settle_after),
        times(given),
        game(given, usual),
        if given.tournament.is_some() && given.rake.is_none() { Ok(None) } else { rake(given.rake.as_ref()) },
        preset,
        rules(given.rules.as_ref().unwrap_or(&pb::HouseRules::default()), usual, given.tournament.is_some()),
        currency("settings.currency", &given.currency),
    );
    let (names, seat_count, (min, max), limits, settle_after_ms, times, game, rake, _, rules, currency) = read.all()?;
    let ((display_name, guests), (return_window_ms, sit_out_limit_ms), (stakes, tournament)) = (names, limits, game);
    let Times { clock, deal_after: deal_after_ms, spectator_delay: spectator_delay_ms, cut: cut_time_ms } = times;
    let (min_buy_in, max_buy_in) = (min.max(Chips::ONE), Some(max).filter(|max| !max.is_zero()));
    if max_buy_in.is_some_and(|max| max < min_buy_in) {
        return Err(wrong(
            "settings.max_buy_in",
            format!("at least min_buy_in, {min_buy_in}, or no value for no limit"),
        ));
    }
    let (rules, open_decks) = (HouseRules { rake, ..rules }, given.open_decks);
    Ok(TableSettings {
        display_name: display_name.into(),
        seat_count,
        min_buy_in,
        max_buy_in,
        return_window_ms,
        deal_after_ms,
        hand: Settings { stakes, rules, settle_after_ms, open_decks, clock, spectator_delay_ms },
        currency,
        tournament,
        sit_out_limit_ms,
        cut_time_ms,
        self_service: given.self_service,
        guests,
    })
}

/// Returns the settings to use in the request hash of `CreateTable`. Earlier versions gave a tournament table the
/// `heads_up_cap` of a cash table. The hash keeps that value, so that any version recognises the retry of a request
/// that another version executed.
pub fn hashed_settings(request: &pb::CreateTableRequest, resolved: &TableSettings) -> TableSettings {
    let mut hashed = resolved.clone();
    if request.settings.as_ref().and_then(|given| given.rules).is_some_and(|rules| rules.heads_up_cap == 0) {
        hashed.hand.rules.heads_up_cap = hashed.hand.rules.preset.rules().heads_up_cap;
    }
    hashed
}

fn display_name(name: &str) -> Result<&str, BadRequest> {
    let fits = name.chars().count() <= NAME_MAX && !name.chars().any(char::is_control);
    let expected = || format!("up to {NAME_MAX} characters without control characters");
    if fits { Ok(name) } else { Err(wrong("settings.display_name", expected())) }
}

fn guests(given: &pb::Guests) -> Result<Arc<[PlayerId]>, BadRequest> {
    let (mut guests, most) = (Vec::new(), TableSettings::MAX_GUESTS);
    for (index, id) in given.player_ids.iter().enumerate() {
        let field = format!("settings.guests.player_ids[{index}]");
        let guest = player_id(&field, id)?;
        if id == HOUSE {
            return Err(wrong(&field, "a player; \"house\" is the wallet of the house"));
        }
        if !guests.contains(&guest) {
            guests.push(guest);
        }
        if guests.len() > most {
            return Err(wrong("settings.guests.player_ids", format!("up to {most} players")));
        }
    }
    Ok(guests.into())
}

fn seat_count(count: i32, has_cut: bool) -> Result<u8, BadRequest> {
    let most = if has_cut { Cut::MAX_SEATS } else { Seat::LAST.number() };
    if count == 0 {
        return Ok(most);
    }
    let why = if has_cut { ": with cut_time, 7 of the 52 cards are reserved for each seat" } else { "" };
    let seats = u8::try_from(count).ok().filter(|count| (2..=most).contains(count));
    seats.ok_or_else(|| wrong("settings.seat_count", format!("from 2 to {most} seats, or no value for {most}{why}")))
}

/// Converts a duration of up to 30 days to milliseconds. Returns 0 if the field is unset.
pub(super) fn duration(field: &str, given: Option<prost_types::Duration>) -> Result<u32, BadRequest> {
    let Some(given) = given else { return Ok(0) };
    let nanos = u32::try_from(given.nanos).ok().filter(|nanos| nanos % 1_000_000 == 0 && *nanos < 1_000_000_000);
    let seconds = u32::try_from(given.seconds).ok();
    let millis =
        seconds.zip(nanos).and_then(|(seconds, nanos)| seconds.checked_mul(1000)?.checked_add(nanos / 1_000_000));
    millis
        .filter(|millis| *millis <= LONGEST_MS)
        .ok_or_else(|| wrong(field, "from 0 to 30 days, in whole milliseconds"))
}

fn preset(rules: Option<&pb::HouseRules>) -> Result<Preset, BadRequest> {
    let rules = rules.ok_or_else(|| wrong("settings.rules", "house rules with a preset"))?;
    coded("settings.rules.preset", rules.preset, None)
}

/// Parses stakes, using the preset's defaults for unset amounts. `path` is their field path in the request.
pub(super) fn stakes(path: &str, given: Option<&pb::Stakes>, preset: Preset) -> Result<Stakes, BadRequest> {
    let given = given.ok_or_else(|| wrong(path, "stakes with at least small_bet"))?;
    let [of_small_bet, of_ante, of_bring_in] =
        &["small_bet", "ante", "bring_in"].map(|field| format!("{path}.{field}"));
    // Some presets have no default for the ante or the bring-in, so the request must specify the amount.
    let required = |field: &str, is_missing: bool, chips| {
        if is_missing { Err(wrong(field, "an amount, because these house rules have no default")) } else { chips }
    };
    let (small_bet, ante, bring_in) = (
        chips(of_small_bet, given.small_bet, 2),
        required(
            of_ante,
            given.ante.is_none() && preset.ante_divisor().is_none(),
            given.ante.map(|ante| chips(of_ante, ante, 0)).transpose(),
        ),
        required(
            of_bring_in,
            given.bring_in == 0 && preset.bring_in_divisor().is_none(),
            chips(of_bring_in, given.bring_in, 0).map(|chips| Some(chips).filter(|it| !it.is_zero())),
        ),
    )
        .all()?;
    Stakes::with_shares(Some(preset), ante, bring_in, small_bet).map_err(|error| {
        let (field, least) = match error {
            StakesError::SmallBet(_) => {
                let most = Chips::MAX.units() / 2;
                return wrong(of_small_bet, format!("from 2 to {most}"));
            }
            StakesError::BringIn { .. } | StakesError::BringInMissing => (of_bring_in, 1),
            StakesError::Ante { .. } | StakesError::AnteMissing => (of_ante, 0),
        };
        wrong(field, format!("at least {least}, and less than small_bet, {small_bet}"))
    })
}

/// Parses the rake. The field is required, so that a caller cannot disable the rake by forgetting to set it.
fn rake(given: Option<&pb::Rake>) -> Result<Option<Rake>, BadRequest> {
    let expected = "an amount and a step, or {none: true}";
    let given = given.ok_or_else(|| wrong("settings.rake", expected))?;
    if given.none {
        let alone = *given == pb::Rake { none: true, ..pb::Rake::default() };
        return if alone { Ok(None) } else { Err(wrong("settings.rake", "no other field together with {none: true}")) };
    }
    if (given.amount, given.step) == (0, 0) {
        return Err(wrong("settings.rake", expected));
    }
    let (amount, step, caps) =
        (chips("settings.rake.amount", given.amount, 1), chips("settings.rake.step", given.step, 1), caps(&given.caps))
            .all()?;
    let rake = Rake::new(amount, step, caps, given.none_on_third_street);
    rake.map(Some).map_err(|_| wrong("settings.rake.amount", format!("from 1 to the step, {step}")))
}

fn caps(given: &[pb::RakeCap]) -> Result<[Option<Chips>; 7], BadRequest> {
    let mut caps = [None; 7];
    for cap in given {
        let index = usize::try_from(cap.player_count).ok().and_then(|players| players.checked_sub(2));
        let free = index.and_then(|index| caps.get_mut(index)).filter(|slot| slot.is_none());
        let free = free.ok_or_else(|| wrong("settings.rake.caps", "each player_count from 2 to 8 at most once"))?;
        *free = Some(chips("settings.rake.caps.max_rake", cap.max_rake, 0)?);
    }
    Ok(caps)
}

/// Parses an enum field, falling back to the preset's value if the field is unset.
fn coded<T: Coded>(field: &str, code: i32, preset: Option<T>) -> Result<T, BadRequest> {
    let value = if code == 0 { preset } else { T::of_code(code) };
    value.ok_or_else(|| wrong(field, super::expected::UNKNOWN_VALUE))
}

/// Parses house rules. Unset fields take their values from the preset.
fn rules(given: &pb::HouseRules, preset: Preset, is_tournament: bool) -> Result<HouseRules, BadRequest> {
    let usual = if is_tournament { preset.tournament_rules() } else { preset.rules() };
    let (suit_order, heads_up_cap, first_to_show, losing_hands, mucked_hands, odd_chip, max_raises) = (
        coded("settings.rules.suit_order", given.suit_order, Some(usual.suit_order)),
        coded("settings.rules.heads_up_cap", given.heads_up_cap, Some(usual.heads_up_cap)),
        coded("settings.rules.first_to_show", given.first_to_show, Some(usual.first_to_show)),
        coded("settings.rules.losing_hands", given.losing_hands, Some(usual.losing_hands)),
        coded("settings.rules.mucked_hands", given.mucked_hands, Some(usual.mucked_hands)),
        coded("settings.rules.odd_chip", given.odd_chip, Some(usual.odd_chip)),
        max_raises(given.max_raises, usual.max_raises),
    )
        .all()?;
    Ok(HouseRules {
        preset,
        suit_order,
        bring_in_may_fold: given.bring_in_may_fold.unwrap_or(usual.bring_in_may_fold),
        fold_without_bet: given.fold_without_bet.unwrap_or(usual.fold_without_bet),
        max_raises,
        heads_up_cap,
        first_to_show,
        losing_hands,
        open_all_in_hands: given.open_all_in_hands.unwrap_or(usual.open_all_in_hands),
        mucked_hands,
        odd_chip,
        rake: None,
    })
}

fn max_raises(given: i32, usual: u8) -> Result<u8, BadRequest> {
    let raises = if given == 0 { Some(usual) } else { u8::try_from(given).ok().filter(|_| given <= MAX_RAISES) };
    raises.ok_or_else(|| wrong("settings.rules.max_raises", format!("from 1 to {MAX_RAISES}")))
}
