//! Reads and writes the house rules and the rake. PHH has a standard field only for the cap, so the others are
//! user-defined fields, which other software ignores.
//!
//! `_rules` specifies a preset. Each rule that differs from the preset has a separate field, named as in the API.

use std::fmt::Write;

use super::amounts::EXPECTED_AMOUNT;
use super::fields::Fields;
use super::{LineResult, Problem, RecordedRake};
use crate::engine::{
    FirstToShow, Hand, HeadsUpCap, HouseRules, LosingHands, MuckedHands, OddChip, Preset, Rake, SuitOrder,
};

/// Maps each value of a house rule to its name in a PHH file.
type ValueNames<T> = [(T, &'static str)];

const SUIT_ORDER: &ValueNames<SuitOrder> =
    &[(SuitOrder::SpadesHigh, "spades_high"), (SuitOrder::ClubsHigh, "clubs_high")];
const HEADS_UP_CAP: &ValueNames<HeadsUpCap> =
    &[(HeadsUpCap::Always, "always"), (HeadsUpCap::NotHeadsUp, "not_heads_up")];
const FIRST_TO_SHOW: &ValueNames<FirstToShow> = &[
    (FirstToShow::LastAggressor, "last_aggressor"),
    (FirstToShow::SeventhStreetThenSeat, "seventh_street_then_seat"),
    (FirstToShow::SeatOrder, "seat_order"),
    (FirstToShow::SeventhStreetThenBoard, "seventh_street_then_board"),
];
const LOSING_HANDS: &ValueNames<LosingHands> = &[(LosingHands::MayMuck, "may_muck"), (LosingHands::Shown, "shown")];
const MUCKED_HANDS: &ValueNames<MuckedHands> =
    &[(MuckedHands::PlayersOfTheHand, "players_of_the_hand"), (MuckedHands::Owner, "owner")];
const ODD_CHIP: &ValueNames<OddChip> = &[(OddChip::LowestSeat, "lowest_seat"), (OddChip::HighCard, "high_card")];

/// The standard field for the cap (R17). It counts the completion or bet as well as the raises.
const CAP_FIELD: &str = "max_completion_betting_or_raising_count";

/// The cap of a betting round, as far as the standard field can state it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StandardCap {
    Raises(u8),
    Unlimited,
}

impl StandardCap {
    /// The cap of a file without the field.
    const DEFAULT: StandardCap = StandardCap::Raises(4);

    /// Returns the lowest cap that allows every hand of `rules`. The field cannot depend on the number of players.
    const fn covering(rules: &HouseRules) -> StandardCap {
        match rules.heads_up_cap {
            HeadsUpCap::Always => StandardCap::Raises(rules.max_raises),
            HeadsUpCap::NotHeadsUp => StandardCap::Unlimited,
        }
    }

    /// Returns `rules` with this cap, or with the highest one that a table can have.
    pub const fn applied_to(self, rules: HouseRules) -> HouseRules {
        let (max_raises, heads_up_cap) = match self {
            StandardCap::Raises(raises) => (raises, HeadsUpCap::Always),
            StandardCap::Unlimited => (HouseRules::MAX_RAISES, HeadsUpCap::NotHeadsUp),
        };
        HouseRules { max_raises, heads_up_cap, ..rules }
    }

    pub(super) fn read(fields: &Fields<'_>) -> LineResult<StandardCap> {
        let Some(field) = fields.find_field(CAP_FIELD)? else { return Ok(StandardCap::DEFAULT) };
        match (field.value.as_integer(), field.value.as_float()) {
            (Some(count @ 2..), _) => {
                Ok(StandardCap::Raises(u8::try_from(count - 1).unwrap_or(u8::MAX).min(HouseRules::MAX_RAISES)))
            }
            (_, Some(f64::INFINITY)) => Ok(StandardCap::Unlimited),
            _ => Err(field.value_error("a whole number of at least 2, which counts the bet and its raises, or inf")),
        }
    }

    /// Returns the line of the field, unless the cap is the default.
    fn write(self) -> Option<String> {
        match self {
            StandardCap::DEFAULT => None,
            StandardCap::Raises(raises) => Some(format!("{CAP_FIELD} = {}", u32::from(raises) + 1)),
            StandardCap::Unlimited => Some(format!("{CAP_FIELD} = inf")),
        }
    }
}

/// Writes the rules and the rake of a hand.
pub fn write_house_rules(hand: &Hand) -> String {
    let rules = hand.rules();
    let usual = hand.rules().preset.rules();
    let mut lines = Vec::from_iter(StandardCap::covering(rules).write());
    lines.push(format!("_rules = '{}'", rules.preset.name()));

    let mut add = |name: &str, value: String, usual: String| {
        if value != usual {
            lines.push(format!("{name} = {value}"));
        }
    };

    /// Adds each rule that differs from the preset, using `$write` to format its value.
    macro_rules! fields {
        ($($name:literal $field:ident $write:expr;)+) => {
            $(add($name, $write(&rules.$field), $write(&usual.$field));)+
        };
    }
    fields! {
        "_suit_order" suit_order |value| quoted_name(SUIT_ORDER, value);
        "_bring_in_may_fold" bring_in_may_fold bool::to_string;
        "_fold_without_bet" fold_without_bet bool::to_string;
        "_max_raises" max_raises u8::to_string;
        "_heads_up_cap" heads_up_cap |value| quoted_name(HEADS_UP_CAP, value);
        "_first_to_show" first_to_show |value| quoted_name(FIRST_TO_SHOW, value);
        "_losing_hands" losing_hands |value| quoted_name(LOSING_HANDS, value);
        "_open_all_in_hands" open_all_in_hands bool::to_string;
        "_mucked_hands" mucked_hands |value| quoted_name(MUCKED_HANDS, value);
        "_odd_chip" odd_chip |value| quoted_name(ODD_CHIP, value);
    }

    lines.join("\n") + "\n" + &rules.rake.map_or_default(|rake| write_rake(&rake, hand))
}

fn quoted_name<T: PartialEq>(words: &ValueNames<T>, value: &T) -> String {
    let word = words.iter().find(|(other, _)| other == value).map(|(_, word)| word);
    format!("'{}'", word.copied().unwrap_or_default())
}

/// Writes the rake fields. The cap depends on the number of players, and only the cap that applies to this hand is
/// written.
fn write_rake(rake: &Rake, hand: &Hand) -> String {
    let mut text = format!("_rake_amount = {}\n_rake_step = {}\n", rake.amount(), rake.step());
    let players = hand.opening().dealt_in.len();
    if let Some(cap) = players.checked_sub(2).and_then(|index| *rake.caps().get(index)?) {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "_rake_cap = {cap}");
    }
    let _ = writeln!(text, "_no_rake_on_third = {}", rake.none_on_third_street());
    text + &format!("_rake = {}\n", hand.rake_taken())
}

/// Reads the house rules, without the rake.
pub fn read_house_rules(fields: &Fields<'_>) -> LineResult<Option<HouseRules>> {
    let Some(field) = fields.find_field("_rules")? else { return Ok(None) };
    let Some(preset) = field.value.as_str().and_then(Preset::named) else {
        return Err(field.value_error(&format!("one of {}", Preset::ALL.map(Preset::name).join(", "))));
    };

    let mut rules = preset.rules();
    read_enum(fields, "_suit_order", SUIT_ORDER, &mut rules.suit_order)?;
    read_bool(fields, "_bring_in_may_fold", &mut rules.bring_in_may_fold)?;
    read_bool(fields, "_fold_without_bet", &mut rules.fold_without_bet)?;
    if let Some(field) = fields.find_field("_max_raises")? {
        let raises = field.value.as_integer().and_then(|raises| u8::try_from(raises).ok());
        let raises = raises.filter(|raises| (1..=HouseRules::MAX_RAISES).contains(raises));
        rules.max_raises = raises.ok_or_else(|| field.value_error("1 to 20 (R17)"))?;
    }
    read_enum(fields, "_heads_up_cap", HEADS_UP_CAP, &mut rules.heads_up_cap)?;
    read_enum(fields, "_first_to_show", FIRST_TO_SHOW, &mut rules.first_to_show)?;
    read_enum(fields, "_losing_hands", LOSING_HANDS, &mut rules.losing_hands)?;
    read_bool(fields, "_open_all_in_hands", &mut rules.open_all_in_hands)?;
    read_enum(fields, "_mucked_hands", MUCKED_HANDS, &mut rules.mucked_hands)?;
    read_enum(fields, "_odd_chip", ODD_CHIP, &mut rules.odd_chip)?;
    Ok(Some(rules))
}

fn read_bool(fields: &Fields<'_>, name: &'static str, rule: &mut bool) -> LineResult<()> {
    if let Some(field) = fields.find_field(name)? {
        *rule = Fields::read_bool(field)?;
    }
    Ok(())
}

fn read_enum<T: Copy>(fields: &Fields<'_>, name: &'static str, words: &ValueNames<T>, rule: &mut T) -> LineResult<()> {
    let Some(field) = fields.find_field(name)? else { return Ok(()) };
    let Some((value, _)) = words.iter().find(|(_, word)| field.value.as_str() == Some(word)) else {
        let expected = words.iter().map(|(_, word)| *word).collect::<Vec<_>>().join(" or ");
        return Err(field.value_error(&expected));
    };
    *rule = *value;
    Ok(())
}

/// Reads the rake rules. If any of their fields is present, both `_rake_amount` and `_rake_step` are required.
pub fn read_rake(fields: &Fields<'_>) -> LineResult<Option<RecordedRake>> {
    let Some(amount) = fields.find_field("_rake_amount")? else {
        for name in ["_rake_step", "_rake_cap", "_no_rake_on_third"] {
            if let Some(field) = fields.find_field(name)? {
                let expected = "an amount, because other rake fields are present";
                return Err((field.line, Problem::MissingField { field: "_rake_amount", expected }));
            }
        }
        return Ok(None);
    };

    Ok(Some(RecordedRake {
        amount: fields.read_amount(amount)?,
        step: fields.read_amount(fields.require_field("_rake_step", EXPECTED_AMOUNT)?)?,
        cap: fields.find_field("_rake_cap")?.map(|cap| fields.read_amount(cap)).transpose()?,
        none_on_third_street: fields
            .find_field("_no_rake_on_third")?
            .map(Fields::read_bool)
            .transpose()?
            .unwrap_or(false),
    }))
}
