//! Forms that create a table and change its settings.

use std::collections::BTreeSet;

use maud::{Html, html};

use super::form::FieldKind::{Checkbox, Choice, Currency, Number, Players, Seconds, Text};
use super::form::{
    Field, FieldKind, Form, Subject, parse_duration, parse_i32, parse_number, redirect_to_result, redirect_to_table,
    validation_error,
};
use super::parse;
use super::subject::SubjectDetails;
use crate::console::context::PageContext;
use crate::console::html::{errors, format, widgets};
use crate::console::http::{self, PageResult, Params};
use crate::engine::{Clock, HouseRules, LosingHands, MuckedHands, Preset};
use crate::identity::Role;
use crate::pb;
use crate::pb::Coded;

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
const GUESTS: &str = "settings.guests";
const CAPS: &str = "settings.rake.caps";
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
fn path_of(field: &Field) -> &'static str {
    let name = if field.name == PRIVATE { GUESTS } else { field.name };
    name.split('.').nth(1).unwrap_or_default()
}

/// Returns whether the form turns on self-service without a clock. One absent player could then hold the others' chips
/// in a hand for ever.
fn lacks_clock(values: &Params) -> bool {
    values.has(SELF_SERVICE) && !initial_values(values).has(SELF_SERVICE) && !values.has(TIME_TO_ACT)
}

/// Returns the form's values, merged with the `current` settings of an existing table, and with any clock it lacks.
fn values_to_save(values: &Params, current: Option<&pb::TableSettings>) -> Params {
    let mut merged = current.map_or_else(|| values.clone(), |current| merge_changes(values, current));
    if lacks_clock(values) && !merged.has(TIME_TO_ACT) {
        merged.set(TIME_TO_ACT, SELF_SERVICE_CLOCK);
    }
    merged
}

/// Lists the settings that differ from the form's initial values. Updating only these preserves a colleague's
/// concurrent change, and any house rules that the form does not show. The list does not depend on the table's present
/// settings, so that a retry sends the same request.
fn list_changed_paths(values: &Params) -> Vec<&'static str> {
    let before = initial_values(values);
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
    check_caps_are_current(&page.params, &current)?;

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
        sit_players_out: page.params.has(SIT_OUT),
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
    let Some(caps) = parse::parse_caps(values.get(CAPS)) else {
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
    let before = initial_values(values);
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
    let before = initial_values(values);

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
        ("rake.caps", parse::format_caps(&rake)),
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

// Applies the changes in a settings form to the table as it is now. The dealer replaces the stakes, the rake and the
// guests each as a whole, so the form's old values would undo what a colleague has changed since it was shown.

/// Returns the values that the form had when it was first shown.
fn initial_values(values: &Params) -> Params {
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
fn check_caps_are_current(values: &Params, current: &pb::TableSettings) -> PageResult<()> {
    let before = initial_values(values);
    let saved = parse::format_caps(&current.rake.clone().unwrap_or_default());
    let Some(typed) = parse::parse_caps(values.get(CAPS)) else { return Ok(()) };
    let typed = parse::format_caps(&pb::Rake { caps: typed, ..Default::default() });
    if values.get(CAPS) == before.get(CAPS) || saved == before.get(CAPS) || saved == typed {
        return Ok(());
    }

    let saved = if saved.is_empty() { "none" } else { &saved };
    let why = format!(
        "this form was out of date: a colleague has changed the cap to {saved}. Send the form again to replace that"
    );
    Err(validation_error(&[(CAPS, &why)]))
}

/// The stage that a settings form submits. Unlike `confirmed`, which released pages send, it may lead to a question.
pub const STAGE: &str = "review";
pub const SIT_OUT: &str = "sit_players_out";

/// The form's settings that are terms of play.
const TERMS: [&str; 5] = ["stakes", "rake", "rules", "time_to_act", "time_bank"];

/// The highest rake that is saved without a question, in percent of the pot.
const MAX_USUAL_RAKE: i128 = 10;

pub fn applies_to(form: &Form) -> bool {
    [CREATE.name, CHANGE.name].contains(&form.name)
}

/// Renders what the visitor must confirm, or returns `None` if the form can be saved at once.
pub fn render_question(page: &PageContext, form: &Form, table: &SubjectDetails) -> PageResult<Option<Html>> {
    if let Some(current) = &table.settings {
        check_caps_are_current(&page.params, current)?;
    }
    let changed_paths = list_changed_paths(&page.params);
    let values = values_to_save(&page.params, table.settings.as_ref());
    let new_settings = parse_settings(&values)?;

    // The dealer rejects a gap too, but only after the question, and without the ranges that this form takes.
    let adds_seats = table.settings.as_ref().is_some_and(|old| parse::seat_count(&new_settings) > old.seat_count);
    if (changed_paths.contains(&"rake") || adds_seats)
        && let Some(gap) = parse::describe_gap(&new_settings)
    {
        return Err(validation_error(&[(CAPS, &gap)]));
    }

    if changed_paths.contains(&"stakes") {
        check_forced_bets(new_settings.stakes.unwrap_or_default())?;
    }

    if let Some(current) = &table.settings
        && table.seated > 0
        && !page.has_role(Role::Platform)
    {
        check_change(current, &new_settings, &changed_paths)?;
    }

    let doubts = list_doubts(table.settings.as_ref(), &new_settings, &changed_paths);
    let changes = describe_changed_terms(&values, form, table, &changed_paths);
    let times_without_unit = describe_times_without_unit(form, &values);
    let gets_clock = lacks_clock(&page.params);
    if !gets_clock && changes.is_empty() && times_without_unit.is_empty() && doubts.is_empty() {
        return Ok(None);
    }

    let is_cash = table.settings.as_ref().is_some_and(|settings| settings.tournament.is_none());
    Ok(Some(html! {
        @for doubt in &doubts { p.notice.warn { (doubt) } }
        @if gets_clock {
            p.notice.warn {
                "A self-service table needs a clock, or one absent player could hold the others' chips. "
                "The time to act will be " (values.get("settings.time_to_act")) "."
            }
        }
        @if !times_without_unit.is_empty() {
            p.notice.warn { "A time without a unit is in seconds. For minutes, go back and add “min” to the number." }
            (widgets::definition_list(&times_without_unit))
        }
        @if !changes.is_empty() {
            p.notice.warn {
                "This table has " (format::count_with_noun(table.seated, "player")) ". "
                "The new terms apply from the next hand, which can begin at once."
            }
            (widgets::definition_list(&[&table.facts[..], &changes].concat()))
            @if is_cash { (render_sit_out_offer()) }
        }
    }))
}

/// Refuses an ante or a bring-in that lower stakes have made too large (R7), so that no question offers to keep it.
fn check_forced_bets(stakes: pb::Stakes) -> PageResult<()> {
    let why = format!("expected less than the small bet, {}, or nothing", format::number(stakes.small_bet));
    let amounts = [("settings.stakes.ante", stakes.ante()), ("settings.stakes.bring_in", stakes.bring_in)];
    let too_large: Vec<_> =
        amounts.iter().filter(|(_, amount)| *amount >= stakes.small_bet).map(|(field, _)| (*field, &*why)).collect();
    if too_large.is_empty() { Ok(()) } else { Err(validation_error(&too_large)) }
}

/// Describes the stakes and the rake that the dealer would accept, but that a room rarely means.
fn list_doubts(old: Option<&pb::TableSettings>, new: &pb::TableSettings, changed_paths: &[&str]) -> Vec<String> {
    let mut doubts = Vec::new();
    let stakes = new.stakes.unwrap_or_default();
    let old_stakes = old.and_then(|old| old.stakes);
    let has_new_small_bet = old_stakes.is_none_or(|old| old.small_bet != stakes.small_bet);

    if has_new_small_bet && stakes.small_bet < parse::MIN_SMALL_BET {
        let advice = parse::suggest_cents(stakes.small_bet);
        doubts.push(format!("Chips are whole numbers, so the ante is large at these stakes. {advice}."));
    }

    if let Some(old) = old_stakes.filter(|_| has_new_small_bet) {
        let amounts = [("ante", old.ante(), stakes.ante), ("bring-in", old.bring_in, Some(stakes.bring_in))];
        for (name, kept, _) in amounts.into_iter().filter(|(_, old, new)| *old > 0 && Some(*old) == *new) {
            let [kept, from, to] = [format::number(kept), format::stakes(Some(old)), format::stakes(Some(stakes))];
            doubts.push(format!(
                "The {name} stays {kept}, although the stakes go from {from} to {to}. \
                 For the usual {name}, go back and empty its field."
            ));
        }
    }

    if let Some(rake) = new.rake.as_ref().filter(|rake| changed_paths.contains(&"rake") && rake.step > 0) {
        let [amount, step] = [rake.amount, rake.step].map(i128::from);
        if 100 * amount > MAX_USUAL_RAKE * step && amount <= step {
            let percent = (100 * amount + step / 2) / step;
            doubts.push(format!("The rake is {percent}% of each pot, up to any cap. A usual rake is 5%: 1 in 20."));
        }
    }
    doubts
}

/// Returns the label of each time that was typed without a unit, and the time as it would be saved.
fn describe_times_without_unit(form: &Form, values: &Params) -> Vec<(&'static str, Html)> {
    let fields = form.fields.iter().filter(|field| is_time_without_unit(field, values.get(field.name)));
    fields.map(|field| (field.label, format::text(&describe_value(field, values.get(field.name))))).collect()
}

fn is_time_without_unit(field: &Field, value: &str) -> bool {
    field.kind == FieldKind::Seconds && !value.is_empty() && !value.contains(char::is_alphabetic)
}

/// Returns a label and a description for each field of the terms that change for seated players.
fn describe_changed_terms(
    values: &Params,
    form: &Form,
    table: &SubjectDetails,
    changed_paths: &[&str],
) -> Vec<(&'static str, Html)> {
    // Compare with the table as it is now, because a colleague may have changed it since the form was shown.
    let mut current = Params::default();
    fill_settings(&mut current, table.settings.as_ref());

    let mut changes = Vec::new();
    for field in form.fields {
        let path = path_of(field);
        let [old, new] = [&current, values].map(|values| describe_value(field, values.get(field.name)));
        let affects_seated_players = table.seated != 0 && TERMS.contains(&path) && changed_paths.contains(&path);
        if !affects_seated_players {
            continue;
        }

        // The ante and the bring-in do not follow the small bet, which is easy to overlook.
        if old == new && path == "stakes" {
            changes.push((field.label, html! { "stays " (format::text(&old)) }));
        } else if old != new {
            changes.push((field.label, html! { "from " (format::text(&old)) " to " b { (format::text(&new)) } }));
        }
    }
    changes
}

fn render_sit_out_offer() -> Html {
    html! {
        div.field {
            label {
                input type="checkbox" name=(SIT_OUT) checked aria-describedby="sit-out-note";
                " Sit the players out first"
            }
            small id="sit-out-note" { "They finish the open hand, and then pay nothing until they tap “Sit in”." }
        }
    }
}

fn describe_value(field: &Field, value: &str) -> String {
    match field.kind {
        FieldKind::Checkbox => if value.is_empty() { "no" } else { "yes" }.to_owned(),
        FieldKind::Choice(choices) => {
            choices.iter().find(|choice| choice.0 == value).map_or(value, |choice| choice.1).to_owned()
        }
        _ if value.is_empty() && path_of(field) == "stakes" => "the usual share of the small bet".to_owned(),
        _ if value.is_empty() => "none".to_owned(),
        FieldKind::Number => value.parse().map_or_else(|_| value.to_owned(), format::number),
        _ if is_time_without_unit(field, value) => format!("{value} s"),
        _ => value.to_owned(),
    }
}

// Tells a table manager that the dealer would refuse new settings, before they are asked to confirm them. The dealer
// still decides.

/// Checks a change to a table at which somebody is seated.
fn check_change(old: &pb::TableSettings, new: &pb::TableSettings, changed_paths: &[&str]) -> PageResult<()> {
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
