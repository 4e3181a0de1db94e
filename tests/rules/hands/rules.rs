//! Reads and sets house rules by field name, for the statements `rule`, `rake` and `flip`.

use razz_dealer::internal::engine::{
    Chips, FirstToShow, HeadsUpCap, HouseRules, LosingHands, MuckedHands, OddChip, Rake, SuitOrder,
};

use super::words::Words;

type NamedValues<T> = [(&'static str, T)];

const YES_NO: &NamedValues<bool> = &[("no", false), ("yes", true)];
const SUIT_ORDERS: &NamedValues<SuitOrder> =
    &[("spades_highest", SuitOrder::SpadesHigh), ("clubs_highest", SuitOrder::ClubsHigh)];
const HEADS_UP_CAPS: &NamedValues<HeadsUpCap> =
    &[("capped", HeadsUpCap::Always), ("uncapped_heads_up", HeadsUpCap::NotHeadsUp)];
const FIRST_TO_SHOW: &NamedValues<FirstToShow> = &[
    ("last_aggressor", FirstToShow::LastAggressor),
    ("seventh_else_lowest_seat", FirstToShow::SeventhStreetThenSeat),
    ("seat_order", FirstToShow::SeatOrder),
    ("seventh_else_lowest_board", FirstToShow::SeventhStreetThenBoard),
];
const LOSING_HANDS: &NamedValues<LosingHands> =
    &[("may_muck", LosingHands::MayMuck), ("all_shown", LosingHands::Shown)];
const MUCKED_HANDS: &NamedValues<MuckedHands> =
    &[("players_of_the_hand", MuckedHands::PlayersOfTheHand), ("owner_and_auditors", MuckedHands::Owner)];
const ODD_CHIPS: &NamedValues<OddChip> =
    &[("left_of_button", OddChip::LowestSeat), ("high_card_by_suit", OddChip::HighCard)];

fn parse_value<T: Copy>(values: &NamedValues<T>, word: &str) -> Result<T, String> {
    let names = || values.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
    let found = values.iter().find(|(name, _)| *name == word).map(|(_, value)| *value);
    found.ok_or_else(|| format!("`{word}` is none of {}", names()))
}

fn value_name<T: PartialEq>(values: &NamedValues<T>, value: &T) -> String {
    let found = values.iter().find(|(_, candidate)| candidate == value);
    found.map(|(name, _)| (*name).to_owned()).expect("every value of a rule has a word")
}

/// Parses `word` and stores it in the named field of `rules`.
pub fn set_field(rules: &mut HouseRules, field: &str, word: &str) -> Result<(), String> {
    match field {
        "suit_order" => rules.suit_order = parse_value(SUIT_ORDERS, word)?,
        "bring_in_may_fold" => rules.bring_in_may_fold = parse_value(YES_NO, word)?,
        "fold_without_bet" => rules.fold_without_bet = parse_value(YES_NO, word)?,
        "max_raises" => rules.max_raises = word.parse().map_err(|_| format!("`{word}` is no number of raises"))?,
        "heads_up_cap" => rules.heads_up_cap = parse_value(HEADS_UP_CAPS, word)?,
        "first_to_show" => rules.first_to_show = parse_value(FIRST_TO_SHOW, word)?,
        "losing_hands" => rules.losing_hands = parse_value(LOSING_HANDS, word)?,
        "open_all_in_hands" => rules.open_all_in_hands = parse_value(YES_NO, word)?,
        "mucked_hands" => rules.mucked_hands = parse_value(MUCKED_HANDS, word)?,
        "odd_chip" => rules.odd_chip = parse_value(ODD_CHIPS, word)?,
        _ => return Err(format!("`{field}` is no house rule")),
    }
    Ok(())
}

/// Returns the name and value of each rule, as scripts write them. The destructuring is exhaustive, so a new field must
/// be added here.
pub fn fields(rules: &HouseRules) -> Vec<(&'static str, String)> {
    let HouseRules {
        // The preset is not a rule. It only records where the other fields came from.
        preset: _,
        suit_order,
        bring_in_may_fold,
        fold_without_bet,
        max_raises,
        heads_up_cap,
        first_to_show,
        losing_hands,
        open_all_in_hands,
        mucked_hands,
        odd_chip,
        rake,
    } = rules;
    vec![
        ("suit_order", value_name(SUIT_ORDERS, suit_order)),
        ("bring_in_may_fold", value_name(YES_NO, bring_in_may_fold)),
        ("fold_without_bet", value_name(YES_NO, fold_without_bet)),
        ("max_raises", max_raises.to_string()),
        ("heads_up_cap", value_name(HEADS_UP_CAPS, heads_up_cap)),
        ("first_to_show", value_name(FIRST_TO_SHOW, first_to_show)),
        ("losing_hands", value_name(LOSING_HANDS, losing_hands)),
        ("open_all_in_hands", value_name(YES_NO, open_all_in_hands)),
        ("mucked_hands", value_name(MUCKED_HANDS, mucked_hands)),
        ("odd_chip", value_name(ODD_CHIPS, odd_chip)),
        ("rake", format!("{rake:?}")),
    ]
}

/// Parses the arguments of `rake`: `1 per 20`, then any number of `cap 3` or `cap 3 for 2` (players), then
/// `none-on-third`. The outer error is a syntax error, and the inner error is the engine's rejection of the rake.
pub fn parse_rake(words: &mut Words<'_>) -> Result<Result<Rake, String>, String> {
    let amount = words.chips()?;
    words.expect_word("per")?;
    let step = words.chips()?;

    let mut caps: [Option<Chips>; 7] = [None; 7];
    let mut none_on_third_street = false;
    while let Some(word) = words.next() {
        match word {
            "none-on-third" => none_on_third_street = true,
            "cap" => {
                let cap = Some(words.chips()?);
                if words.peek() == Some("for") {
                    words.expect_word("for")?;
                    let players = words.number()?;
                    let index = usize::try_from(players).ok().and_then(|players| players.checked_sub(2));
                    *index.and_then(|index| caps.get_mut(index)).ok_or("a hand has 2 to 8 players")? = cap;
                } else {
                    caps = [cap; 7];
                }
            }
            other => return Err(format!("`{other}` is no part of a rake")),
        }
    }

    Ok(Rake::new(amount, step, caps, none_on_third_street).map_err(|error| format!("{error:?}")))
}
