//! Forms that create a table and change its settings.

use std::collections::BTreeSet;

use super::form::FieldKind::{Checkbox, Choice, Currency, Number, Players, Seconds, Text};
use super::form::{
    Field, Form, Subject, parse_duration, parse_i32, parse_number, redirect_to_result, redirect_to_table,
    validation_error,
};
use super::{caps, merge, parse, review};
use crate::console::context::PageContext;
use crate::console::http::{self, PageResult, Params};
use crate::pb;

const PRESETS: &[(&str, &str)] = &[
    ("RULES_PRESET_FULL_TILT", "Full Tilt"),
    ("RULES_PRESET_POKERSTARS", "PokerStars"),
    ("RULES_PRESET_WSOP", "World Series of Poker"),
    ("RULES_PRESET_CLUB", "Club"),
    ("RULES_PRESET_ROMANIAN", "Romanian"),
];

const CUT_HINT: &str = "Lets the players' programs cut the deck. From 0.1 to 10 seconds: try 1. \
                        It needs a time to act, and at most 7 seats. Empty: no cut.";

const PRIVATE: &str = "settings.private";
pub const GUESTS: &str = "settings.guests";
pub const CAPS: &str = "settings.rake.caps";
const SELF_SERVICE: &str = "settings.self_service";
const TIME_TO_ACT: &str = "settings.time_to_act";
const RAKE_AMOUNT: &str = "settings.rake.amount";

/// The time to act for a table that gets self-service, but has no clock.
const SELF_SERVICE_CLOCK: &str = "60 s";

const FIELDS: &[Field] = &[
    Field::optional("settings.display_name", "Name", Text, ""),
    Field::required("settings.stakes.small_bet", "Small bet", Number, "The big bet is twice as much."),
    Field::optional("settings.seat_count", "Seats", Number, "From 2 to 8. Empty: as many as possible."),
    Field::optional(TIME_TO_ACT, "Time to act", Seconds, "Such as 30 s or 2 min. Empty: no clock."),
    Field::optional(SELF_SERVICE, "Self-service", Checkbox, "Players sit down and add chips themselves."),
    Field::advanced(PRIVATE, "Private", Checkbox, "Only staff, guests and seated players see the table."),
    Field::advanced(GUESTS, "Guests", Players, "Of a private table. Up to 100, with spaces between them."),
    Field {
        is_required: true,
        ..Field::advanced("settings.rules", "Rules", Choice(PRESETS), "If in doubt, take Full Tilt.")
    },
    Field::advanced("settings.stakes.ante", "Ante", Number, "Empty: as usual under these rules."),
    Field::advanced("settings.stakes.bring_in", "Bring-in", Number, "Empty: as usual under these rules."),
    Field::advanced(RAKE_AMOUNT, "Rake", Number, "Chips for each step. Empty: no rake."),
    Field::advanced("settings.rake.step", "Rake step", Number, "A rake of 1 with a step of 20 is 5%."),
    Field::advanced(CAPS, "Rake cap", Text, "Such as 30, or by players: 2=10 3-4=20 5+=30."),
    Field::advanced("settings.min_buy_in", "Smallest buy-in", Number, "Empty: one chip."),
    Field::advanced("settings.max_buy_in", "Largest buy-in", Number, "Empty: no limit."),
    Field::advanced("settings.sit_out_limit", "Limit for sitting out", Seconds, "Such as 10 min. Empty: none."),
    Field::advanced("settings.time_bank", "Time bank", Seconds, "Such as 2 min. Empty: none."),
    Field::advanced("settings.cut_time", "Time to cut", Seconds, CUT_HINT),
    Field::advanced("settings.deal_after", "Pause between hands", Seconds, "Such as 5 s. Empty: staff click Deal."),
    Field::advanced("settings.spectator_delay", "Delay for spectators", Seconds, "Such as 2 min. Empty: none."),
    Field::advanced("settings.rake.none_on_third_street", "No rake on third street", Checkbox, "If a hand ends there."),
    // Keep this field last: the currency cannot be changed, so `CHANGE` omits the last field.
    Field::optional("settings.currency", "Currency", Currency, "Empty: the default. It never changes."),
];

/// The initial values of the form for a new table.
const DEFAULTS: [(&str, &str); 3] = [("stakes.small_bet", "20"), ("time_to_act", "30 s"), ("deal_after", "5 s")];

pub const CREATE: Form = Form {
    name: "create-table",
    title: "Create the table",
    effect: "A cash table. All amounts are in chips.",
    method: "CreateTable",
    subject: Subject::Room,
    fields: FIELDS,
    needs_confirmation: false,
    run: |page| Box::pin(submit_new_table(page)),
};

pub const CHANGE: Form = Form {
    name: "change-table",
    title: "Change the settings",
    effect: "Only what you change is saved. An open hand keeps its stakes, rules and rake.",
    method: "UpdateTable",
    subject: Subject::Table,
    fields: FIELDS.split_at(FIELDS.len() - 1).0,
    needs_confirmation: false,
    run: |page| Box::pin(submit_settings_change(page)),
};

async fn submit_new_table(page: &PageContext) -> PageResult {
    let id = create_table(page, parse_settings(&values_to_save(&page.params, None))?).await?;
    Ok(redirect_to_result(page, &format!("/tables/{id}"), &[]))
}

/// Creates the table and returns its ID. The ID is the form's request ID, so a retry cannot create a second table.
pub async fn create_table(page: &PageContext, settings: pb::TableSettings) -> PageResult<String> {
    let id = page.param("request_id");
    let request = pb::CreateTableRequest { table_id: id.clone(), settings: Some(settings), request_id: id.clone() };
    call!(page, tables.create_table(request))?;
    Ok(id)
}

/// Returns the path in an update mask that covers a field.
pub fn path_of(field: &Field) -> &'static str {
    let name = if field.name == PRIVATE { GUESTS } else { field.name };
    name.split('.').nth(1).unwrap_or_default()
}

/// Returns whether the form turns on self-service without a clock. One absent player could then hold the others' chips
/// in a hand for ever.
pub fn lacks_clock(values: &Params) -> bool {
    values.has(SELF_SERVICE) && !merge::initial_values(values).has(SELF_SERVICE) && !values.has(TIME_TO_ACT)
}

/// Returns the form's values, merged with the `current` settings of an existing table, and with any clock it lacks.
pub fn values_to_save(values: &Params, current: Option<&pb::TableSettings>) -> Params {
    let mut merged = current.map_or_else(|| values.clone(), |current| merge::merge_changes(values, current));
    if lacks_clock(values) && !merged.has(TIME_TO_ACT) {
        merged.set(TIME_TO_ACT, SELF_SERVICE_CLOCK);
    }
    merged
}

/// Lists the settings that differ from the form's initial values. Updating only these preserves a colleague's
/// concurrent change, and any house rules that the form does not show. The list does not depend on the table's present
/// settings, so that a retry sends the same request.
pub fn list_changed_paths(values: &Params) -> Vec<&'static str> {
    let before = merge::initial_values(values);
    let changed = FIELDS.iter().filter(|field| values.get(field.name) != before.get(field.name));
    let clock = lacks_clock(values).then_some("time_to_act");
    changed.map(path_of).chain(clock).collect::<BTreeSet<_>>().into_iter().collect()
}

async fn submit_settings_change(page: &PageContext) -> PageResult {
    let paths = list_changed_paths(&page.params);
    if paths.is_empty() {
        return Ok(redirect_to_table(page));
    }

    let request = pb::GetTableRequest { table_id: page.param("table_id"), as_player: String::new() };
    let current = call!(page, tables.get_table(request))?.table.and_then(|table| table.settings).unwrap_or_default();
    merge::check_caps_are_current(&page.params, &current)?;

    let mut settings = parse_settings(&values_to_save(&page.params, Some(&current)))?;
    if paths.contains(&"rules")
        && let Some(rules) = &mut settings.rules
    {
        // Two presets would let an all-in loser muck unseen, which hides chip dumping in a tournament.
        rules.open_all_in_hands = current.tournament.is_some().then_some(true);
    }

    let request = pb::UpdateTableRequest {
        table_id: page.param("table_id"),
        settings: Some(settings),
        update_mask: Some(prost_types::FieldMask { paths: paths.into_iter().map(str::to_owned).collect() }),
        request_id: page.param("request_id"),
        sit_players_out: page.params.has(review::SIT_OUT),
    };
    call!(page, tables.update_table(request)).map(|_| redirect_to_table(page))
}

pub fn parse_settings(values: &Params) -> PageResult<pb::TableSettings> {
    let chips = |name| parse_number(values, name).unwrap_or_default();
    reject_zeros(values)?;
    if chips("settings.stakes.small_bet") == 1 {
        let why = format!("expected at least 2, because chips are whole numbers. {}", parse::suggest_cents(1));
        return Err(validation_error(&[("settings.stakes.small_bet", &why)]));
    }
    let rake = parse_rake(values)?;
    let preset = pb::RulesPreset::from_str_name(values.get("settings.rules")).unwrap_or_default().into();

    Ok(pb::TableSettings {
        display_name: values.get("settings.display_name").to_owned(),
        stakes: Some(pb::Stakes {
            small_bet: chips("settings.stakes.small_bet"),
            // An empty ante stays unset, which selects the preset's default. 0 means no ante.
            ante: parse_number(values, "settings.stakes.ante"),
            bring_in: chips("settings.stakes.bring_in"),
        }),
        rules: Some(pb::HouseRules { preset, ..Default::default() }),
        rake: Some(rake),
        seat_count: parse_i32(values, "settings.seat_count"),
        min_buy_in: chips("settings.min_buy_in"),
        max_buy_in: chips("settings.max_buy_in"),
        time_to_act: parse_duration(values, TIME_TO_ACT),
        time_bank: parse_duration(values, "settings.time_bank"),
        cut_time: parse_duration(values, "settings.cut_time"),
        deal_after: parse_duration(values, "settings.deal_after"),
        spectator_delay: parse_duration(values, "settings.spectator_delay"),
        sit_out_limit: parse_duration(values, "settings.sit_out_limit"),
        currency: values.get("settings.currency").to_owned(),
        self_service: values.has(SELF_SERVICE),
        guests: parse_guests(values)?,
        ..Default::default()
    })
}

/// Rejects a 0 that the dealer would read as "not set", and replace with a default.
fn reject_zeros(values: &Params) -> PageResult<()> {
    let names = ["settings.seat_count", "settings.stakes.bring_in", "settings.max_buy_in"];
    let zero = names.into_iter().find(|name| parse_number(values, name) == Some(0));
    zero.map_or(Ok(()), |name| Err(validation_error(&[(name, "expected more than 0, or nothing")])))
}

/// Parses the rake fields. An amount that is empty or 0 means that the table takes no rake.
fn parse_rake(values: &Params) -> PageResult<pb::Rake> {
    let Some(caps) = caps::parse_caps(values.get(CAPS)) else {
        let why = "expected one amount without commas, or players and amounts as in 2=10 3-4=20 5+=30";
        return Err(validation_error(&[(CAPS, why)]));
    };
    let rake = pb::Rake {
        none: false,
        amount: parse_number(values, RAKE_AMOUNT).unwrap_or_default(),
        step: parse_number(values, "settings.rake.step").unwrap_or_default(),
        caps,
        none_on_third_street: values.has("settings.rake.none_on_third_street"),
    };
    if rake.amount > 0 && rake.step == 0 {
        return Err(validation_error(&[("settings.rake.step", "a rake needs a step, such as 20")]));
    }

    if rake.amount > 0 {
        return Ok(rake);
    }

    // To end a table's rake, it is enough to empty the amount. But input in the other fields must not vanish.
    let before = merge::initial_values(values);
    let is_typed = |name: &str| values.has(name) && values.get(name) != before.get(name);
    if FIELDS.iter().any(|field| path_of(field) == "rake" && field.name != RAKE_AMOUNT && is_typed(field.name)) {
        let why = "the other rake settings need a rake, such as 1. For no rake, leave them empty";
        return Err(validation_error(&[(RAKE_AMOUNT, why)]));
    }
    Ok(pb::Rake { none: true, ..Default::default() })
}

/// Parses the space-separated guest list, and drops a comma or a semicolon after an ID. The IDs of existing guests
/// are accepted unchanged, because an ID may itself contain these signs.
fn parse_guests(values: &Params) -> PageResult<Option<pb::Guests>> {
    let typed = values.get(GUESTS);
    let before = merge::initial_values(values);

    if !values.has(PRIVATE) {
        let why = "only a private table has guests: tick “Private”, or leave this empty";
        return if ["", before.get(GUESTS)].contains(&typed) {
            Ok(None)
        } else {
            Err(validation_error(&[(GUESTS, why)]))
        };
    }

    let saved_ids: Vec<&str> = before.get(GUESTS).split(' ').collect();
    let mut player_ids = Vec::new();
    for word in parse::split_player_ids(typed, &saved_ids) {
        let is_old = saved_ids.contains(&word);
        let id = if is_old { word } else { word.trim_end_matches(',') }.to_owned();
        if !is_old && id.contains(',') {
            return Err(validation_error(&[(GUESTS, "expected a space between two players, as in: ann bob")]));
        }
        if !id.is_empty() && !player_ids.contains(&id) {
            player_ids.push(id);
        }
    }
    Ok(Some(pb::Guests { player_ids }))
}

/// Fills the form with a table's settings, or with the defaults for a new table.
pub fn fill_settings(values: &mut Params, settings: Option<&pb::TableSettings>) {
    let mut before = Params::default();
    for (name, value) in
        settings.map_or_else(|| DEFAULTS.map(|(name, value)| (name, value.to_owned())).into(), to_form_values)
    {
        let name = format!("settings.{name}");
        values.set(&name, value.clone());
        before.set(&name, value);
    }
    values.set("before", http::encode_query(&before.pairs()));
}

fn to_form_values(settings: &pb::TableSettings) -> Vec<(&'static str, String)> {
    let stakes = settings.stakes.unwrap_or_default();
    let rake = settings.rake.clone().unwrap_or_default();

    let chips = |chips: i64| if chips == 0 { String::new() } else { chips.to_string() };
    let time = |time: Option<prost_types::Duration>| {
        let time = time.and_then(|time| std::time::Duration::try_from(time).ok());
        time.map_or_default(|time| {
            format!("{:.3}", time.as_secs_f64()).trim_end_matches('0').trim_end_matches('.').to_owned() + " s"
        })
    };
    let tick = |is_on: bool| if is_on { "on" } else { "" }.to_owned();

    vec![
        ("display_name", settings.display_name.clone()),
        ("rules", settings.rules.unwrap_or_default().preset().as_str_name().to_owned()),
        ("seat_count", settings.seat_count.to_string()),
        ("stakes.small_bet", chips(stakes.small_bet)),
        ("stakes.ante", stakes.ante().to_string()),
        ("stakes.bring_in", chips(stakes.bring_in)),
        ("rake.amount", chips(rake.amount)),
        ("rake.step", chips(rake.step)),
        ("rake.caps", caps::format_caps(&rake)),
        ("rake.none_on_third_street", tick(rake.none_on_third_street)),
        ("self_service", tick(settings.self_service)),
        ("private", tick(settings.guests.is_some())),
        ("guests", settings.guests.as_ref().map_or_default(|guests| guests.player_ids.join(" "))),
        ("min_buy_in", chips(settings.min_buy_in)),
        ("max_buy_in", chips(settings.max_buy_in)),
        ("sit_out_limit", time(settings.sit_out_limit)),
        ("time_to_act", time(settings.time_to_act)),
        ("time_bank", time(settings.time_bank)),
        ("cut_time", time(settings.cut_time)),
        ("deal_after", time(settings.deal_after)),
        ("spectator_delay", time(settings.spectator_delay)),
    ]
}
