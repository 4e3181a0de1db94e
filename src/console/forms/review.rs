//! Asks before a table's settings are saved, if they change the terms for seated players, get a clock that was not
//! typed, have a time without a unit, or have stakes or a rake that look like a mistake.

use maud::{Html, html};

use super::form::{Field, FieldKind, Form, validation_error};
use super::subject::SubjectDetails;
use super::{caps, merge, parse, rights, settings};
use crate::console::context::PageContext;
use crate::console::html::{format, widgets};
use crate::console::http::{PageResult, Params};
use crate::identity::Role;
use crate::pb;

/// The stage that a settings form submits. Unlike `confirmed`, which released pages send, it may lead to a question.
pub const STAGE: &str = "review";
pub const SIT_OUT: &str = "sit_players_out";

/// The form's settings that are terms of play.
const TERMS: [&str; 5] = ["stakes", "rake", "rules", "time_to_act", "time_bank"];

/// The highest rake that is saved without a question, in percent of the pot.
const MAX_USUAL_RAKE: i128 = 10;

pub fn applies_to(form: &Form) -> bool {
    [settings::CREATE.name, settings::CHANGE.name].contains(&form.name)
}

/// Renders what the visitor must confirm, or returns `None` if the form can be saved at once.
pub fn render_question(page: &PageContext, form: &Form, table: &SubjectDetails) -> PageResult<Option<Html>> {
    if let Some(current) = &table.settings {
        merge::check_caps_are_current(&page.params, current)?;
    }
    let changed_paths = settings::list_changed_paths(&page.params);
    let values = settings::values_to_save(&page.params, table.settings.as_ref());
    let new_settings = settings::parse_settings(&values)?;

    // The dealer rejects a gap too, but only after the question, and without the ranges that this form takes.
    let adds_seats = table.settings.as_ref().is_some_and(|old| caps::seat_count(&new_settings) > old.seat_count);
    if (changed_paths.contains(&"rake") || adds_seats)
        && let Some(gap) = caps::describe_gap(&new_settings)
    {
        return Err(validation_error(&[(settings::CAPS, &gap)]));
    }

    if changed_paths.contains(&"stakes") {
        check_forced_bets(new_settings.stakes.unwrap_or_default())?;
    }

    if let Some(current) = &table.settings
        && table.seated > 0
        && !page.has_role(Role::Platform)
    {
        rights::check_change(current, &new_settings, &changed_paths)?;
    }

    let doubts = list_doubts(table.settings.as_ref(), &new_settings, &changed_paths);
    let changes = describe_changed_terms(&values, form, table, &changed_paths);
    let times_without_unit = describe_times_without_unit(form, &values);
    let gets_clock = settings::lacks_clock(&page.params);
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
    settings::fill_settings(&mut current, table.settings.as_ref());

    let mut changes = Vec::new();
    for field in form.fields {
        let path = settings::path_of(field);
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
        _ if value.is_empty() && settings::path_of(field) == "stakes" => "the usual share of the small bet".to_owned(),
        _ if value.is_empty() => "none".to_owned(),
        FieldKind::Number => value.parse().map_or_else(|_| value.to_owned(), format::number),
        _ if is_time_without_unit(field, value) => format!("{value} s"),
        _ => value.to_owned(),
    }
}
