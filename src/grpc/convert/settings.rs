//! Parses and validates table settings. House rules are specified as a preset with optional overrides.

use std::sync::Arc;

use super::fields::{BadRequest, ValidateAll, invalid_field, parse_chips, parse_currency, parse_player_id};
use super::table_changes::SETTINGS_DESCRIPTOR;
use crate::dealer::InvalidField;
use crate::engine::{
    Chips, Clock, Currency, Cut, HouseRules, Level, Micros, PlayerId, Preset, Rake, Seat, Settings, Stakes,
    StakesError, Stops, TableSettings, Tournament, TournamentError,
};
use crate::ledger::HOUSE;
use crate::pb;
use crate::pb::Coded;

/// The maximum length of a table's name, in characters.
const NAME_MAX: usize = 100;
/// The maximum duration of any setting, in milliseconds (30 days).
const MAX_DURATION_MS: u32 = 30 * 24 * 60 * 60 * 1000;

/// Parses a table's settings, and checks that all required fields are set.
pub fn parse_settings(given: Option<&pb::TableSettings>) -> Result<TableSettings, BadRequest> {
    let given = given.ok_or_else(|| invalid_field("settings", "settings with stakes, rules and rake"))?;
    let has_cut = given.cut_time.is_some_and(|time| time != prost_types::Duration::default());

    // Parse every field before failing, so that one error lists all invalid fields, in this order.
    let (
        name,
        guests,
        seat_count,
        min_buy_in,
        max_buy_in,
        return_window_ms,
        sit_out_limit_ms,
        settle_after_ms,
        times,
        game,
    ) = (
        parse_table_name(&given.display_name),
        given.guests.as_ref().map(parse_guests).transpose(),
        parse_seat_count(given.seat_count, has_cut),
        parse_chips("settings.min_buy_in", given.min_buy_in, 0),
        parse_chips("settings.max_buy_in", given.max_buy_in, 0),
        parse_duration("settings.return_window", given.return_window),
        parse_duration("settings.sit_out_limit", given.sit_out_limit),
        parse_duration("settings.settle_after", given.settle_after),
        parse_time_settings(given),
        parse_game_settings(given),
    )
        .all()?;

    // A buy-in limit of zero is unset.
    let min_buy_in = min_buy_in.max(Chips::ONE);
    let max_buy_in = Some(max_buy_in).filter(|max| !max.is_zero());
    if max_buy_in.is_some_and(|max| max < min_buy_in) {
        return Err(invalid_field(
            "settings.max_buy_in",
            format!("at least min_buy_in, {min_buy_in}, or no value for no limit"),
        ));
    }

    Ok(TableSettings {
        display_name: name.into(),
        seat_count,
        min_buy_in,
        max_buy_in,
        return_window_ms,
        deal_after_ms: times.deal_after,
        hand: Settings {
            stakes: game.stakes,
            rules: game.rules,
            settle_after_ms,
            open_decks: given.open_decks,
            clock: times.clock,
            spectator_delay_ms: times.spectator_delay,
        },
        currency: game.currency,
        tournament: game.tournament,
        sit_out_limit_ms,
        cut_time_ms: times.cut,
        self_service: given.self_service,
        guests,
    })
}

/// The settings that say by which rules a table plays, and for how much.
struct GameSettings {
    stakes: Stakes,
    tournament: Option<Arc<Tournament>>,
    rules: HouseRules,
    currency: Currency,
}

fn parse_game_settings(given: &pb::TableSettings) -> Result<GameSettings, BadRequest> {
    let is_tournament = given.tournament.is_some();
    let preset = parse_preset(given.rules.as_ref());
    // If the preset is invalid, continue with a preset that has default stakes, so that the other fields are still
    // validated.
    let usable_preset = preset.clone().unwrap_or(Preset::FullTilt);

    let ((stakes, tournament), rake, _preset, rules, currency) = (
        parse_stakes_and_schedule(given, usable_preset),
        if is_tournament && given.rake.is_none() { Ok(None) } else { parse_rake(given.rake.as_ref()) },
        preset,
        parse_rules(given.rules.as_ref().unwrap_or(&pb::HouseRules::default()), usable_preset, is_tournament),
        parse_currency("settings.currency", &given.currency),
    )
        .all()?;
    Ok(GameSettings { stakes, tournament, rules: HouseRules { rake, ..rules }, currency })
}

/// Returns the settings to use in the request hash of `CreateTable`. Earlier versions gave tournament tables the same
/// default `heads_up_cap` as cash tables. The hash still uses that default, so that a retry is recognised even if a
/// different version executed the original request.
pub fn settings_for_request_hash(request: &pb::CreateTableRequest, resolved: &TableSettings) -> TableSettings {
    let mut hashed = resolved.clone();
    if request.settings.as_ref().and_then(|given| given.rules).is_some_and(|rules| rules.heads_up_cap == 0) {
        hashed.hand.rules.heads_up_cap = hashed.hand.rules.preset.rules().heads_up_cap;
    }
    hashed
}

fn parse_table_name(name: &str) -> Result<&str, BadRequest> {
    let fits = name.chars().count() <= NAME_MAX && !name.chars().any(char::is_control);
    if !fits {
        let expected = format!("up to {NAME_MAX} characters without control characters");
        return Err(invalid_field("settings.display_name", expected));
    }
    Ok(name)
}

fn parse_guests(given: &pb::Guests) -> Result<Arc<[PlayerId]>, BadRequest> {
    let mut guests = Vec::new();
    let max = TableSettings::MAX_GUESTS;
    for (index, id) in given.player_ids.iter().enumerate() {
        let field = format!("settings.guests.player_ids[{index}]");
        let guest = parse_player_id(&field, id)?;
        if id == HOUSE {
            return Err(invalid_field(&field, "a player; \"house\" is the wallet of the house"));
        }

        if !guests.contains(&guest) {
            guests.push(guest);
        }
        if guests.len() > max {
            return Err(invalid_field("settings.guests.player_ids", format!("up to {max} players")));
        }
    }
    Ok(guests.into())
}

fn parse_seat_count(count: i32, has_cut: bool) -> Result<u8, BadRequest> {
    let max = if has_cut { Cut::MAX_SEATS } else { Seat::LAST.number() };
    if count == 0 {
        return Ok(max);
    }
    let why = if has_cut { ": with cut_time, 7 of the 52 cards are reserved for each seat" } else { "" };
    let seats = u8::try_from(count).ok().filter(|count| (2..=max).contains(count));
    seats.ok_or_else(|| {
        invalid_field("settings.seat_count", format!("from 2 to {max} seats, or no value for {max}{why}"))
    })
}

/// Converts a duration of up to 30 days to milliseconds. Returns 0 if the field is unset.
pub(super) fn parse_duration(field: &str, given: Option<prost_types::Duration>) -> Result<u32, BadRequest> {
    let Some(given) = given else { return Ok(0) };
    let nanos = u32::try_from(given.nanos).ok().filter(|nanos| nanos % 1_000_000 == 0 && *nanos < 1_000_000_000);
    let seconds = u32::try_from(given.seconds).ok();
    let millis =
        seconds.zip(nanos).and_then(|(seconds, nanos)| seconds.checked_mul(1000)?.checked_add(nanos / 1_000_000));
    millis
        .filter(|millis| *millis <= MAX_DURATION_MS)
        .ok_or_else(|| invalid_field(field, "from 0 to 30 days, in whole milliseconds"))
}

fn parse_preset(rules: Option<&pb::HouseRules>) -> Result<Preset, BadRequest> {
    let expected = r#"house rules with a preset, such as {"preset": "RULES_PRESET_FULL_TILT"}"#;
    let rules = rules.ok_or_else(|| invalid_field("settings.rules", expected))?;
    parse_enum("settings.rules.preset", rules.preset, None)
}

/// Parses stakes, using the preset's defaults for unset amounts. `path` is their field path in the request.
pub(super) fn parse_stakes(path: &str, given: Option<&pb::Stakes>, preset: Preset) -> Result<Stakes, BadRequest> {
    let given = given.ok_or_else(|| invalid_field(path, "stakes with at least small_bet"))?;
    let [small_bet_path, ante_path, bring_in_path] =
        &["small_bet", "ante", "bring_in"].map(|field| format!("{path}.{field}"));

    // Some presets have no default for the ante or the bring-in, so the request must specify the amount.
    let no_default_error = |field: &str| invalid_field(field, "an amount, because these house rules have no default");

    let small_bet = parse_chips(small_bet_path, given.small_bet, 2);
    let ante = match given.ante {
        None if preset.ante_divisor().is_none() => Err(no_default_error(ante_path)),
        None => Ok(None),
        Some(amount) => parse_chips(ante_path, amount, 0).map(Some),
    };
    let bring_in = match given.bring_in {
        0 if preset.bring_in_divisor().is_none() => Err(no_default_error(bring_in_path)),
        0 => Ok(None),
        amount => parse_chips(bring_in_path, amount, 0).map(Some),
    };
    let (small_bet, ante, bring_in) = (small_bet, ante, bring_in).all()?;

    let range_error =
        |field: &str, min: u8| invalid_field(field, format!("at least {min}, and less than small_bet, {small_bet}"));
    Stakes::with_shares(Some(preset), ante, bring_in, small_bet).map_err(|error| match error {
        StakesError::SmallBet(_) => invalid_field(small_bet_path, format!("from 2 to {}", Chips::MAX.units() / 2)),
        StakesError::BringIn { .. } | StakesError::BringInMissing => range_error(bring_in_path, 1),
        StakesError::Ante { .. } | StakesError::AnteMissing => range_error(ante_path, 0),
    })
}

/// Parses the rake. The field is required, so that a caller cannot disable the rake by forgetting to set it.
fn parse_rake(given: Option<&pb::Rake>) -> Result<Option<Rake>, BadRequest> {
    let expected = "an amount and a step, or {\"none\": true}";
    let given = given.ok_or_else(|| invalid_field("settings.rake", expected))?;
    if given.none {
        let alone = *given == pb::Rake { none: true, ..pb::Rake::default() };
        return if alone {
            Ok(None)
        } else {
            Err(invalid_field("settings.rake", "no other field together with {\"none\": true}"))
        };
    }
    if (given.amount, given.step) == (0, 0) {
        return Err(invalid_field("settings.rake", expected));
    }

    let (amount, step, caps) = (
        parse_chips("settings.rake.amount", given.amount, 1),
        parse_chips("settings.rake.step", given.step, 1),
        parse_rake_caps(&given.caps),
    )
        .all()?;

    let rake = Rake::new(amount, step, caps, given.none_on_third_street);
    rake.map(Some).map_err(|_| invalid_field("settings.rake.amount", format!("from 1 to the step, {step}")))
}

fn parse_rake_caps(given: &[pb::RakeCap]) -> Result<[Option<Chips>; 7], BadRequest> {
    let mut caps = [None; 7];
    for cap in given {
        let index = usize::try_from(cap.player_count).ok().and_then(|players| players.checked_sub(2));
        let free = index.and_then(|index| caps.get_mut(index)).filter(|slot| slot.is_none());
        let free =
            free.ok_or_else(|| invalid_field("settings.rake.caps", "each player_count from 2 to 8 at most once"))?;
        *free = Some(parse_chips("settings.rake.caps.max_rake", cap.max_rake, 0)?);
    }
    Ok(caps)
}

/// Parses an enum field, falling back to the preset's value if the field is unset.
fn parse_enum<T: Coded>(field: &str, code: i32, preset: Option<T>) -> Result<T, BadRequest> {
    let value = if code == 0 { preset } else { T::of_code(code) };
    value.ok_or_else(|| {
        let known = list_rule_values(field).unwrap_or_default();
        BadRequest::with_reason(field, "UNKNOWN_VALUE", format!("a value that this version knows: {known}"))
    })
}

/// Lists the names that the house rule at `path` accepts.
fn list_rule_values(path: &str) -> Option<String> {
    let rules = SETTINGS_DESCRIPTOR.as_ref()?.get_field_by_name("rules")?.kind();
    let kind = rules.as_message()?.get_field_by_name(path.rsplit('.').next()?)?.kind();
    let names = kind.as_enum()?.values().filter(|value| value.number() != 0).map(|value| value.name().to_owned());
    Some(names.collect::<Vec<_>>().join(", "))
}

/// Parses house rules. Unset fields take their values from the preset.
fn parse_rules(given: &pb::HouseRules, preset: Preset, is_tournament: bool) -> Result<HouseRules, BadRequest> {
    let defaults = if is_tournament { preset.tournament_rules() } else { preset.rules() };
    let (suit_order, heads_up_cap, first_to_show, losing_hands, mucked_hands, odd_chip, max_raises) = (
        parse_enum("settings.rules.suit_order", given.suit_order, Some(defaults.suit_order)),
        parse_enum("settings.rules.heads_up_cap", given.heads_up_cap, Some(defaults.heads_up_cap)),
        parse_enum("settings.rules.first_to_show", given.first_to_show, Some(defaults.first_to_show)),
        parse_enum("settings.rules.losing_hands", given.losing_hands, Some(defaults.losing_hands)),
        parse_enum("settings.rules.mucked_hands", given.mucked_hands, Some(defaults.mucked_hands)),
        parse_enum("settings.rules.odd_chip", given.odd_chip, Some(defaults.odd_chip)),
        parse_max_raises(given.max_raises, defaults.max_raises),
    )
        .all()?;

    Ok(HouseRules {
        preset,
        suit_order,
        bring_in_may_fold: given.bring_in_may_fold.unwrap_or(defaults.bring_in_may_fold),
        fold_without_bet: given.fold_without_bet.unwrap_or(defaults.fold_without_bet),
        max_raises,
        heads_up_cap,
        first_to_show,
        losing_hands,
        open_all_in_hands: given.open_all_in_hands.unwrap_or(defaults.open_all_in_hands),
        mucked_hands,
        odd_chip,
        rake: None,
    })
}

fn parse_max_raises(given: i32, default: u8) -> Result<u8, BadRequest> {
    match u8::try_from(given) {
        Ok(0) => Ok(default),
        Ok(raises) if raises <= HouseRules::MAX_RAISES => Ok(raises),
        _ => Err(invalid_field("settings.rules.max_raises", format!("from 1 to {}", HouseRules::MAX_RAISES))),
    }
}

const SECOND: u32 = 1000;
const HOUR: u32 = 3600 * SECOND;

/// The minimum for `time_to_act`, in milliseconds.
const MIN_TIME_TO_ACT_MS: u32 = 100;

/// A table's time settings, in milliseconds. Except in `deal_after`, 0 means that a setting is unset.
pub(super) struct TimeSettings {
    pub clock: Clock,
    /// The delay before an automatic deal. 0 means no delay, and `None` disables automatic deals.
    pub deal_after: Option<u32>,
    pub spectator_delay: u32,
    pub cut: u32,
}

fn parse_time_settings(given: &pb::TableSettings) -> Result<TimeSettings, BadRequest> {
    let (time_to_act_ms, time_bank_ms, reconnect_ms, deal_after, spectator_delay, cut) = (
        parse_duration_in_range(
            "settings.time_to_act",
            given.time_to_act,
            MIN_TIME_TO_ACT_MS,
            24 * HOUR,
            "from 0.1 seconds to 24 hours",
        ),
        parse_duration_in_range("settings.time_bank", given.time_bank, 0, 24 * HOUR, "up to 24 hours"),
        parse_duration_in_range("settings.reconnect_time", given.reconnect_time, 0, HOUR, "up to an hour"),
        parse_duration_in_range("settings.deal_after", given.deal_after, 0, HOUR, "up to an hour"),
        parse_duration_in_range("settings.spectator_delay", given.spectator_delay, 0, HOUR, "up to an hour"),
        parse_duration_in_range(
            "settings.cut_time",
            given.cut_time,
            *Cut::WAIT_MS.start(),
            *Cut::WAIT_MS.end(),
            "from 0.1 to 10 seconds",
        ),
    )
        .all()?;

    let clock = Clock { time_to_act_ms, time_bank_ms, reconnect_ms };
    let needs_clock = |field, millis| {
        let fits = clock.is_on() || millis == 0;
        if fits { Ok(()) } else { Err(invalid_field(field, "no value, unless time_to_act is also set")) }
    };
    (
        needs_clock("settings.time_bank", time_bank_ms),
        needs_clock("settings.reconnect_time", reconnect_ms),
        needs_clock("settings.cut_time", cut),
    )
        .all()?;

    Ok(TimeSettings { clock, deal_after: given.deal_after.map(|_| deal_after), spectator_delay, cut })
}

/// Converts a duration to milliseconds and checks its range. Returns 0 if the field is unset or zero.
fn parse_duration_in_range(
    field: &str,
    given: Option<prost_types::Duration>,
    min: u32,
    max: u32,
    expected: &str,
) -> Result<u32, BadRequest> {
    let millis = parse_duration(field, given).ok();
    let millis = millis.filter(|millis| *millis == 0 || (min..=max).contains(millis));
    millis.ok_or_else(|| invalid_field(field, format!("{expected} in whole milliseconds, or no value")))
}

// Parses a tournament table's schedule, and rejects the settings that such a table cannot have (R43, R45).

const LEVELS_PATH: &str = "settings.tournament.levels";
/// The end of the year 9999, in seconds since 1970.
const LAST_SECOND: i64 = 253_402_300_799;

/// Parses a table's stakes and its optional tournament schedule. A tournament table gets the stakes of its first level.
fn parse_stakes_and_schedule(
    given: &pb::TableSettings,
    preset: Preset,
) -> Result<(Stakes, Option<Arc<Tournament>>), BadRequest> {
    let Some(schedule) = &given.tournament else {
        return Ok((parse_stakes("settings.stakes", given.stakes.as_ref(), preset)?, None));
    };
    let (tournament, ()) = (parse_schedule(schedule, preset), check_tournament_settings(given)).all()?;
    let first = tournament.first_stakes();
    // Allow `stakes` if it equals the stakes of the first level. Responses include that value, and callers may copy a
    // table's settings from a response to create another table.
    if given.stakes.is_some() && parse_stakes("settings.stakes", given.stakes.as_ref(), preset).ok() != Some(first) {
        return Err(stakes_not_allowed_error());
    }
    Ok((first, Some(Arc::new(tournament.with_clock(schedule.stops_in_outage, Stops::default())))))
}

pub(super) fn stakes_not_allowed_error() -> BadRequest {
    let expected = "no value at a tournament table: its stakes are those of tournament.levels";
    BadRequest::with_reason("settings.stakes", "TOURNAMENT_STAKES", expected)
}

fn check_tournament_settings(given: &pb::TableSettings) -> Result<(), BadRequest> {
    let is_set = |time: Option<prost_types::Duration>| time.is_some_and(|time| (time.seconds, time.nanos) != (0, 0));
    let invalid = |field, expected| InvalidField::new(format!("settings.{field}"), expected);
    let must_be_unset = |field| invalid(field, "no value at a tournament table");
    let rake = invalid("rake", r#"{none: true} at a tournament table (R45). In JSON, write {"none": true}"#);
    let self_service = invalid("self_service", "false at a tournament table: its director seats the players");
    let checks = [
        (
            given.currency.is_empty(),
            invalid("currency", "a currency for the chips of this tournament, such as \"cup-17\""),
        ),
        (!is_set(given.time_to_act), invalid("time_to_act", "a duration: a tournament table cannot wait indefinitely")),
        (given.rake.as_ref().is_some_and(|rake| !rake.none), InvalidField { reason: "TOURNAMENT_RAKE", ..rake }),
        // Allow a `min_buy_in` of 1, because responses report that value when there is no minimum.
        (given.min_buy_in > 1, must_be_unset("min_buy_in")),
        (given.max_buy_in > 0, must_be_unset("max_buy_in")),
        (is_set(given.return_window), must_be_unset("return_window")),
        (is_set(given.sit_out_limit), must_be_unset("sit_out_limit")),
        (given.self_service, InvalidField { reason: "TOURNAMENT_SELF_SERVICE", ..self_service }),
    ];

    let fields: Vec<_> = checks.into_iter().filter_map(|(is_wrong, field)| is_wrong.then_some(field)).collect();
    if fields.is_empty() { Ok(()) } else { Err(BadRequest { fields }) }
}

fn parse_schedule(given: &pb::Tournament, preset: Preset) -> Result<Tournament, BadRequest> {
    // Report only the first invalid level, because a long error would not fit into the response headers.
    let levels = given.levels.iter().take(Tournament::MAX_LEVELS + 1).enumerate();
    let levels = levels.map(|(index, given)| parse_level(&format!("{LEVELS_PATH}[{index}]"), given, preset)).collect();
    let (start, levels): (Micros, Vec<Level>) = (parse_start_time(given.start_time), levels).all()?;
    Tournament::new(start, levels).map_err(|error| {
        let field = match error {
            TournamentError::Count => LEVELS_PATH.to_owned(),
            TournamentError::NoLength(index) => format!("{LEVELS_PATH}[{index}].duration"),
            TournamentError::NoAnte(index) => format!("{LEVELS_PATH}[{index}].stakes.ante"),
            TournamentError::EndsInBreak(index) => format!("{LEVELS_PATH}[{index}].stakes"),
        };
        invalid_field(&field, error.to_string())
    })
}

fn parse_level(field: &str, given: &pb::Level, preset: Preset) -> Result<Level, BadRequest> {
    let stakes =
        given.stakes.as_ref().map(|given| parse_stakes(&format!("{field}.stakes"), Some(given), preset)).transpose();
    let (stakes, length_ms) = (stakes, parse_duration(&format!("{field}.duration"), given.duration)).all()?;
    Ok(Level { stakes, length_ms })
}

fn parse_start_time(given: Option<prost_types::Timestamp>) -> Result<Micros, BadRequest> {
    let valid = given.filter(|at| (1..=LAST_SECOND).contains(&at.seconds)).and_then(pb::read_timestamp);
    valid
        .ok_or_else(|| invalid_field("settings.tournament.start_time", "a start time, between the years 1970 and 9999"))
}

// Rejects settings that would cost players chips. A stored table may have such settings, so these checks apply only to
// what a request changes, and never to a retry.

pub fn check_new_table(settings: &TableSettings) -> Result<(), BadRequest> {
    (check_rake_caps(settings), check_self_service(settings)).all().map(drop)
}

/// Checks an update that replaces the settings at `paths`.
pub(super) fn check_update(old: &TableSettings, new: &TableSettings, paths: &[String]) -> Result<(), BadRequest> {
    let affects_caps = paths.iter().any(|path| path == "rake") || new.seat_count > old.seat_count;
    let caps = if affects_caps { check_rake_caps(new) } else { Ok(()) };
    let clock = if is_self_service_without_clock(old) { Ok(()) } else { check_self_service(new) };
    (caps, clock).all().map(drop)
}

/// A hand whose number of players has no cap is raked without limit, which a list of caps never intends.
fn check_rake_caps(settings: &TableSettings) -> Result<(), BadRequest> {
    let Some(rake) = &settings.hand.rules.rake else { return Ok(()) };
    let Some(&first) = rake.caps().iter().flatten().next() else { return Ok(()) };
    let possible = || (2..=settings.seat_count).zip(rake.caps());
    if possible().all(|(_, cap)| cap.is_some()) {
        return Ok(());
    }

    // The suggestion fills each gap with the cap for the next smaller number of players.
    let mut latest: Chips = first;
    let mut entries = Vec::new();
    for (players, cap) in possible() {
        latest = cap.unwrap_or(latest);
        entries.push(format!(r#"{{"player_count": {players}, "max_rake": {latest}}}"#));
    }

    let (seats, entries) = (settings.seat_count, entries.join(", "));
    let expected = format!("a cap for every number of players from 2 to {seats}, such as [{entries}]");
    Err(BadRequest::with_reason("settings.rake.caps", "RAKE_CAPS_INCOMPLETE", expected))
}

fn check_self_service(settings: &TableSettings) -> Result<(), BadRequest> {
    if is_self_service_without_clock(settings) {
        let expected = "a duration, such as 30s, at a table with self_service: otherwise one absent player holds the \
                        others' chips";
        return Err(BadRequest::with_reason("settings.time_to_act", "SELF_SERVICE_CLOCK", expected));
    }
    Ok(())
}

fn is_self_service_without_clock(settings: &TableSettings) -> bool {
    settings.self_service && !settings.hand.clock.is_on()
}
