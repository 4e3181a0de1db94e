//! Parses the statements of a script that change the settings of the table.

use std::sync::Arc;

use razz_dealer::internal::engine::{Currency, HouseRules, Level, Micros, Preset, Stakes, TableSettings, Tournament};

use super::request::ParseError;
use super::rules;
use super::runner::{Runner, START};
use super::words::Words;

/// Returns the table's settings with this statement applied, or `None` if the statement is not a setting.
pub fn parse_settings(runner: &Runner, text: &str) -> Result<Option<TableSettings>, ParseError> {
    let mut settings = runner.table().state().settings.clone();
    let mut words = Words::new(text);
    let hand = &mut settings.hand;

    match words.next().unwrap_or_default() {
        "rules" => hand.rules = HouseRules { rake: hand.rules.rake, ..parse_preset(&mut words)?.rules() },
        "rule" => {
            let field = words.next().unwrap_or_default();
            rules::set_field(&mut hand.rules, field, words.next().unwrap_or_default())?;
        }
        "rake" => {
            let rake = rules::parse_rake(&mut words)?;
            hand.rules.rake = Some(rake.map_err(|error| ParseError::Invalid(error.clone(), error))?);
        }
        "stakes" => hand.stakes = parse_stakes(runner, &mut words)?,
        "settle-at-once" => hand.settle_after_ms = 0,
        "open-decks" => hand.open_decks = true,
        "clock" => hand.clock.time_to_act_ms = parse_seconds_as_millis(&mut words)?,
        "seat-count" => {
            settings.seat_count = u8::try_from(words.number()?).map_err(|_| "a table has 2 to 8 seats".to_owned())?;
        }
        "buy-in" => {
            settings.min_buy_in = words.chips()?;
            settings.max_buy_in = if words.consume_if("to") { Some(words.chips()?) } else { None };
        }
        "return-window" => {
            settings.return_window_ms = parse_seconds_as_millis(&mut words)?;
        }
        "sit-out-limit" => settings.sit_out_limit_ms = parse_seconds_as_millis(&mut words)?,
        "cut-time" => settings.cut_time_ms = parse_seconds_as_millis(&mut words)?,
        "currency" => {
            let name = words.next().unwrap_or_default();
            settings.currency = Currency::new(name).ok_or_else(|| format!("`{name}` is no currency"))?;
        }
        "levels" => return Ok(Some(TableSettings { tournament: Some(parse_tournament(runner, text)?), ..settings })),
        _ => return Ok(None),
    }

    words.expect_end()?;
    Ok(Some(settings))
}

/// Parses a schedule such as `levels in 60: ante 1 bring-in 2 small-bet 10 for 600, break for 300, ante 2 bring-in 4
/// small-bet 20`.
fn parse_tournament(runner: &Runner, text: &str) -> Result<Arc<Tournament>, ParseError> {
    let parts = text.strip_prefix("levels in ").and_then(|rest| rest.split_once(':'));
    let (delay, levels) = parts.ok_or_else(|| "`in`, the seconds until the start, or a colon is missing".to_owned())?;
    let start = Micros(START.0 + i64::from(parse_seconds_as_millis(&mut Words::new(delay))?) * 1000);

    let level = |text| {
        let mut words = Words::new(text);
        let stakes = if words.consume_if("break") { None } else { Some(parse_stakes(runner, &mut words)?) };
        let length_ms = if words.consume_if("for") { parse_seconds_as_millis(&mut words)? } else { 0 };
        words.expect_end()?;
        Ok(Level { stakes, length_ms })
    };

    let tournament = Tournament::new(start, levels.split(',').map(level).collect::<Result<_, ParseError>>()?);
    tournament.map(Arc::new).map_err(|error| ParseError::Invalid(format!("{error:?}"), error.to_string()))
}

/// Parses a number of seconds and converts it to milliseconds.
fn parse_seconds_as_millis(words: &mut Words<'_>) -> Result<u32, String> {
    u32::try_from(words.number()? * 1000).map_err(|_| "that many seconds are too many".to_owned())
}

/// Parses the name of a preset.
pub fn parse_preset(words: &mut Words<'_>) -> Result<Preset, String> {
    let name = words.next().unwrap_or_default();
    Preset::named(name).ok_or_else(|| format!("`{name}` is not a preset"))
}

/// Parses stakes such as `ante 1 bring-in 2 small-bet 10`. An omitted amount defaults to the preset's share of the
/// small bet.
fn parse_stakes(runner: &Runner, words: &mut Words<'_>) -> Result<Stakes, ParseError> {
    let ante = if words.consume_if("ante") { Some(words.chips()?) } else { None };
    let bring_in = if words.consume_if("bring-in") { Some(words.chips()?) } else { None };
    words.expect_word("small-bet")?;
    Stakes::with_shares(Some(runner.stakes_preset()), ante, bring_in, words.chips()?)
        .map_err(|error| ParseError::Invalid(format!("{error:?}"), error.to_string()))
}
