//! Reads the fields of a recorded hand.

use toml_edit::{Item, Table, Value};

use super::amounts::{Decimal, EXPECTED_AMOUNT, EXPECTED_PRECISION, Unit};
use super::error::LineIndex;
use super::{Expected, LineResult, Player, Problem, actions};
use crate::engine::{Seat, SeatSet};

/// The fields that contain an amount or an array of amounts.
const AMOUNT_FIELDS: [&str; 11] = [
    "antes",
    "bring_in",
    "small_bet",
    "big_bet",
    "starting_stacks",
    "finishing_stacks",
    "winnings",
    "_rake",
    "_rake_amount",
    "_rake_step",
    "_rake_cap",
];

const EXPECTED_AMOUNTS: &str = "an array of amounts, one for each player";
const EXPECTED_STRINGS: &str = "an array of strings";

/// The fields of one hand, from either the top level of a file or one of its TOML tables.
pub struct Fields<'a> {
    lines: &'a LineIndex<'a>,
    table: &'a Table,
    /// The line on which the hand's TOML table begins.
    pub line: usize,
    pub unit: Unit,
}

/// The stakes and players at the start of a hand.
pub struct Setup {
    pub ante: i64,
    pub bring_in: i64,
    pub small_bet: i64,
    pub players: Vec<Player>,
    /// The `seats` field, in player order.
    pub file_seats: Vec<Seat>,
    /// The seats whose stack is `inf` (unknown). These players are given so many chips that they are never all-in.
    pub unknown_stacks: SeatSet,
    /// The file's `ante_trimming_status`: whether a player with a short ante wins only that much from each opponent.
    pub trims_antes: bool,
}

/// A field's name, value and line number.
#[derive(Clone, Copy)]
pub struct Field<'a> {
    name: &'static str,
    pub value: &'a Value,
    pub line: usize,
}

impl Field<'_> {
    fn invalid_field_error(
        &self,
        line: usize,
        found: impl Into<String>,
        expected: impl Into<String>,
    ) -> (usize, Problem) {
        (line, Problem::Field { field: self.name, found: found.into(), expected: expected.into() })
    }

    /// Returns the error for an invalid value of the field as a whole.
    pub fn value_error(&self, expected: &str) -> (usize, Problem) {
        self.invalid_field_error(self.line, format_on_one_line(self.value), expected)
    }
}

/// Formats a value on one line, without its surrounding comments. Long values are truncated.
fn format_on_one_line(value: &Value) -> String {
    let value = value.clone().decorated("", "").to_string();
    let mut text: String = value.split_whitespace().collect::<Vec<_>>().join(" ");
    if text.chars().count() > 40 {
        text = text.chars().take(37).chain("...".chars()).collect();
    }
    text
}

impl<'a> Fields<'a> {
    pub fn new(lines: &'a LineIndex<'a>, table: &'a Table, line: usize) -> Fields<'a> {
        let fields = Fields { lines, table, line, unit: Unit::default() };
        let values = |name| {
            let value = table.get(name).and_then(Item::as_value);
            value.into_iter().chain(value.and_then(Value::as_array).into_iter().flatten())
        };
        let amounts = AMOUNT_FIELDS.into_iter().flat_map(values).filter_map(|value| fields.read_decimal(value));
        let wagers = values("actions").filter_map(Value::as_str).filter_map(actions::wager_amount);
        Fields { unit: Unit::largest_for(amounts.chain(wagers)), ..fields }
    }

    /// Reads a number. A float is parsed from its source text, because its binary value is rounded.
    fn read_decimal(&self, value: &Value) -> Option<Decimal> {
        match value {
            Value::Integer(number) => Decimal::from_integer(*number.value()),
            Value::Float(number) => Decimal::parse(&self.lines.text.get(number.span()?)?.replace('_', "")),
            _ => None,
        }
    }

    /// Converts `value` to chips. `value` is either the field's value or one of its array elements, and is on `line`.
    fn read_chips(&self, field: Field<'_>, line: usize, value: &Value) -> LineResult<i64> {
        let wrong = |expected| {
            let written = match value.span() {
                Some(span) if value.is_float() => self.lines.text.get(span),
                _ => None,
            };
            field.invalid_field_error(line, written.map_or_else(|| format_on_one_line(value), str::to_owned), expected)
        };
        let amount = self.read_decimal(value).ok_or_else(|| wrong(EXPECTED_AMOUNT))?;
        self.unit.amount_to_chips(amount).ok_or_else(|| wrong(EXPECTED_PRECISION))
    }

    /// Returns the line number of a value, or `default` if the parser recorded no position.
    fn line_number_of(&self, value: &Value, default: usize) -> usize {
        value.span().map_or(default, |span| self.lines.line_at_offset(span.start))
    }

    pub fn find_field(&self, name: &'static str) -> LineResult<Option<Field<'a>>> {
        let Some((key, item)) = self.table.get_key_value(name) else { return Ok(None) };
        let line = key.span().map_or(self.line, |span| self.lines.line_at_offset(span.start));
        match item {
            Item::Value(value) => Ok(Some(Field { name, value, line: self.line_number_of(value, line) })),
            _ => Err((
                line,
                Problem::Field { field: name, found: "a TOML table".to_owned(), expected: "a value".to_owned() },
            )),
        }
    }

    pub fn require_field(&self, field: &'static str, expected: &'static str) -> LineResult<Field<'a>> {
        self.find_field(field)?.ok_or((self.line, Problem::MissingField { field, expected }))
    }

    pub fn read_amount(&self, field: Field<'_>) -> LineResult<i64> {
        self.read_chips(field, field.line, field.value)
    }

    pub fn read_bool(field: Field<'_>) -> LineResult<bool> {
        field.value.as_bool().ok_or_else(|| field.value_error("true or false"))
    }

    /// Returns the elements of an array, each with its line number.
    fn read_array(&self, field: Field<'a>, expected: &str) -> LineResult<Vec<(usize, &'a Value)>> {
        let array = field.value.as_array().ok_or_else(|| field.value_error(expected))?;
        Ok(array.iter().map(|value| (self.line_number_of(value, field.line), value)).collect())
    }

    /// Returns the elements of an array, and checks that there is one for each player.
    fn read_player_array(
        &self,
        field: Field<'a>,
        players: usize,
        expected: &str,
    ) -> LineResult<Vec<(usize, &'a Value)>> {
        let elements = self.read_array(field, expected)?;
        if elements.len() == players {
            return Ok(elements);
        }
        let found = format!("an array of length {}", elements.len());
        Err(field.invalid_field_error(field.line, found, format!("{players} values, one for each player")))
    }

    fn read_amounts(&self, field: Field<'a>, players: usize) -> LineResult<Vec<i64>> {
        let values = self.read_player_array(field, players, EXPECTED_AMOUNTS)?;
        values.into_iter().map(|(line, value)| self.read_chips(field, line, value)).collect()
    }

    /// Like [`Fields::read_amounts`], but reads `inf` as an unknown stack.
    fn read_stacks(&self, field: Field<'a>, players: usize) -> LineResult<Vec<Option<i64>>> {
        let values = self.read_player_array(field, players, EXPECTED_AMOUNTS)?;
        let stacks = values.into_iter().map(|(line, value)| {
            let is_unknown = value.as_float() == Some(f64::INFINITY);
            if is_unknown { Ok(None) } else { self.read_chips(field, line, value).map(Some) }
        });
        stacks.collect()
    }

    /// Returns the strings in an array, each with its line number.
    fn read_strings(&self, field: Field<'a>) -> LineResult<Vec<(usize, &'a str)>> {
        let values = self.read_array(field, EXPECTED_STRINGS)?;
        let strings = values.into_iter().map(|(line, value)| match value.as_str() {
            Some(text) => Ok((line, text)),
            None => Err(field.invalid_field_error(line, format_on_one_line(value), "a string")),
        });
        strings.collect()
    }

    /// Reads the stakes and the players, and checks the variant.
    pub fn read_setup(&self) -> LineResult<Setup> {
        let variant = self.require_field("variant", "'FR' (fixed-limit Razz)")?;
        if variant.value.as_str() != Some("FR") {
            return Err((variant.line, Problem::Variant(format_on_one_line(variant.value))));
        }

        let trims_antes = match self.find_field("ante_trimming_status")? {
            Some(field) => Self::read_bool(field)?,
            None => false,
        };
        let stacks = self.read_starting_stacks()?;
        // In PHH, the order of the players is their position, and `seats` only numbers them. The engine's rules start
        // at the lowest seat, so the players get the same seats in ascending order.
        let file_seats = self.read_seats(stacks.len())?;
        let mut seats = file_seats.clone();
        seats.sort_unstable();

        let ante = self.read_ante(&stacks)?;
        let bring_in = self.read_amount(self.require_field("bring_in", EXPECTED_AMOUNT)?)?;
        let small_bet = self.read_amount(self.require_field("small_bet", EXPECTED_AMOUNT)?)?;
        let big_bet_field = self.require_field("big_bet", EXPECTED_AMOUNT)?;
        if self.read_amount(big_bet_field)? != small_bet * 2 {
            return Err(
                big_bet_field.value_error(&format!("{}, twice small_bet (R5)", self.unit.format(small_bet * 2)))
            );
        }

        // Replace each unknown stack with one that is too large to run out. The ante and each action raise the cost of
        // staying in the hand by at most one big bet. Also allow for one more action, which the engine may offer after
        // the last recorded one.
        let action_count = self.table.get("actions").and_then(Item::as_array).map_or(0, toml_edit::Array::len);
        let ample_stack = (small_bet * 2).saturating_mul(i64::try_from(action_count + 3).unwrap_or(i64::MAX));

        let seated = seats.into_iter().zip(stacks);
        let unknown_stacks = seated.clone().filter(|(_, stack)| stack.is_none()).map(|(seat, _)| seat).collect();
        let players = seated.map(|(seat, stack)| Player { seat, stack: stack.unwrap_or(ample_stack) }).collect();
        Ok(Setup { ante, bring_in, small_bet, players, file_seats, unknown_stacks, trims_antes })
    }

    /// Reads the ante, which must be the same for all players. For a player who cannot cover the ante, the file may
    /// give that player's whole stack instead (R8).
    fn read_ante(&self, stacks: &[Option<i64>]) -> LineResult<i64> {
        let field = self.require_field("antes", EXPECTED_AMOUNTS)?;
        let antes = self.read_amounts(field, stacks.len())?;
        let highest = antes.iter().copied().max().unwrap_or(0);
        let is_full = |&(player, &ante): &(usize, &i64)| ante == highest || stacks[player] != Some(ante);
        let mut full = antes.iter().enumerate().filter(is_full);
        let Some((first, &ante)) = full.next() else { return Ok(highest) };
        let Some((second, &other)) = full.find(|(_, other)| **other != ante) else { return Ok(ante) };
        let ante = self.unit.format(ante);
        let other = self.unit.format(other);
        let found = format!("{ante} for p{} and {other} for p{}", first + 1, second + 1);
        Err(field.invalid_field_error(field.line, found, "the same ante for every player (R6)"))
    }

    fn read_starting_stacks(&self) -> LineResult<Vec<Option<i64>>> {
        let field = self.require_field("starting_stacks", EXPECTED_AMOUNTS)?;
        let count = self.read_array(field, EXPECTED_AMOUNTS)?.len();
        if !(2..=Seat::COUNT).contains(&count) {
            return Err(field.invalid_field_error(
                field.line,
                format!("an array of length {count}"),
                "2 to 8 players (R1)",
            ));
        }
        let stacks = self.read_stacks(field, count)?;
        if let Some(player) = stacks.iter().position(|&stack| stack == Some(0)) {
            let expected = format!("at least {} for every player", self.unit.format(1));
            return Err(field.invalid_field_error(field.line, format!("0 for p{}", player + 1), expected));
        }
        Ok(stacks)
    }

    fn read_seats(&self, players: usize) -> LineResult<Vec<Seat>> {
        let Some(field) = self.find_field("seats")? else { return Ok(Seat::all().take(players).collect()) };
        let mut seats = Vec::new();
        for (line, value) in self.read_player_array(field, players, "an array of seats")? {
            let seat = value.as_integer().and_then(|number| Seat::new(u8::try_from(number).ok()?));
            let seat = seat.filter(|seat| !seats.contains(seat));
            let expected = "a seat from 1 to 8 that no other player has";
            seats.push(seat.ok_or_else(|| field.invalid_field_error(line, format_on_one_line(value), expected))?);
        }
        Ok(seats)
    }

    /// Returns the actions, each with its line number.
    pub fn read_actions(&self) -> LineResult<Vec<(usize, &'a str)>> {
        self.read_strings(self.require_field("actions", EXPECTED_STRINGS)?)
    }

    /// Reads `finishing_stacks`. A player's entry is `None` if their starting or finishing stack is unknown.
    pub fn read_finishing_stacks(&self, setup: &Setup) -> LineResult<Option<Vec<Option<i64>>>> {
        let Some(field) = self.find_field("finishing_stacks")? else { return Ok(None) };
        let stacks = self.read_stacks(field, setup.players.len())?.into_iter().zip(&setup.players);
        let known = stacks.map(|(stack, player)| if setup.unknown_stacks.contains(player.seat) { None } else { stack });
        Ok(Some(known.collect()))
    }

    pub fn read_winnings(&self, players: usize) -> LineResult<Option<Vec<i64>>> {
        self.find_field("winnings")?.map(|field| self.read_amounts(field, players)).transpose()
    }

    /// Reads the results that the replay is compared with. The stacks are included only if all are known.
    pub fn read_expected_results(&self, stacks: Option<&[Option<i64>]>) -> LineResult<Expected> {
        let legal = self.find_field("_legal")?.map(|field| self.read_strings(field)).transpose()?;
        let read_string =
            |field: Field<'_>| field.value.as_str().map(str::to_owned).ok_or_else(|| field.value_error("a string"));
        Ok(Expected {
            stacks: stacks.and_then(|stacks| stacks.iter().copied().collect()),
            rake: self.find_field("_rake")?.map(|rake| self.read_amount(rake)).transpose()?,
            legal: legal.map(|lines| lines.into_iter().map(|(line, text)| (line, text.to_owned())).collect()),
            show_order: self.find_field("_show_order")?.map(read_string).transpose()?,
        })
    }
}
