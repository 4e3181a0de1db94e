//! Checks the cards of a `ScriptHand` request, and puts them in dealing order (R9, R24, R27).

use std::collections::BTreeMap;

use super::fields::{BadRequest, invalid_field};
use crate::dealer::{InvalidField, Script};
use crate::engine::{Card, Deck, Seat};
use crate::pb;

/// The number of cards dealt to a seat that stays until the end of a hand.
const MAX_CARDS: usize = 7;
/// How many characters of an invalid card are quoted in an error message.
const MAX_QUOTED: usize = 8;
/// The maximum number of invalid fields in one error. The limit exists because clients accept only a few kilobytes of
/// error details.
const MAX_ERRORS: usize = 8;

/// The scripted cards of each seat. `None` means any card.
type CardsBySeat = BTreeMap<Seat, Vec<Option<Card>>>;

pub fn parse_script(request: &pb::ScriptHandRequest) -> Result<Script, BadRequest> {
    if !(2..=Seat::COUNT).contains(&request.seats.len()) {
        return Err(invalid_field("seats", format!("all 2 to 8 seats that are dealt in, not {}", request.seats.len())));
    }

    let mut parser = ScriptParser::default();
    for (index, seat) in request.seats.iter().enumerate() {
        parser.parse_seat(&format!("seats[{index}]"), seat);
    }
    let common = match request.common_card.as_str() {
        "" => None,
        text => parser.parse_card("common_card".to_owned(), text),
    };
    let hands = parser.finish()?;

    // Stack the top of the deck in dealing order: every seat's first card, then every seat's second, and so on.
    let mut top: Vec<Option<Card>> = (0..MAX_CARDS).flat_map(|round| cards_in_round(&hands, round)).collect();
    if let Some(card) = common {
        if !needs_common_card(&hands, top.len()) {
            let when = "a common card is dealt only if the deck has no seventh card for every seat that lists six";
            return Err(invalid_field("common_card", format!("no value, not {card}: {when}, and no seat lists seven")));
        }
        top.push(common);
    }

    let deck = Deck::starting_with(&top).ok_or_else(|| {
        let advice = "if the deck runs short on seventh street, list six cards for each seat, and set common_card";
        invalid_field("seats", format!("at most 52 cards, not {}: {advice}", top.len()))
    })?;
    Ok(Script { seats: hands.into_keys().collect(), deck })
}

/// Returns the cards of one round of dealing, in seat order. Rounds count from 0.
fn cards_in_round(hands: &CardsBySeat, round: usize) -> impl Iterator<Item = Option<Card>> {
    hands.values().filter_map(move |cards| cards.get(round).copied())
}

/// Whether seventh street is dealt as a common card. `listed_cards` is the number of cards in all `hands`.
fn needs_common_card(hands: &CardsBySeat, listed_cards: usize) -> bool {
    let seats_with = |count: usize| hands.values().filter(|cards| cards.len() >= count).count();
    let deck_runs_short = listed_cards + seats_with(MAX_CARDS - 1) > Card::COUNT;
    deck_runs_short && seats_with(MAX_CARDS) == 0
}

#[derive(Default)]
struct ScriptParser {
    hands: CardsBySeat,
    /// The path of the request field in which each card appears.
    fields: BTreeMap<Card, String>,
    /// The path of each invalid field, with a description of the expected value.
    errors: Vec<InvalidField>,
}

impl ScriptParser {
    fn parse_seat(&mut self, path: &str, given: &pb::ScriptedSeat) {
        if !(3..=MAX_CARDS).contains(&given.cards.len()) {
            let expected = format!("3 to 7 cards, with \"??\" for any card, not {}", given.cards.len());
            self.errors.push(InvalidField::new(format!("{path}.cards"), expected));
        }
        let texts = given.cards.iter().take(MAX_CARDS).enumerate();
        let cards = texts.map(|(index, text)| self.parse_card(format!("{path}.cards[{index}]"), text)).collect();
        let expected = match u8::try_from(given.seat).ok().and_then(Seat::new) {
            Some(seat) => {
                self.hands.insert(seat, cards).map(|_| format!("each seat once, but seat {seat} is repeated"))
            }
            None => Some(format!("a seat from 1 to 8, not {}", given.seat)),
        };
        self.errors.extend(expected.map(|expected| InvalidField::new(format!("{path}.seat"), expected)));
    }

    /// Parses a card. Returns `None` for `??`. For an invalid or duplicate card, records an error and returns `None`.
    fn parse_card(&mut self, field: String, text: &str) -> Option<Card> {
        if text == "??" {
            return None;
        }

        let Ok(card) = text.parse() else {
            let quoted: String = text.chars().take(MAX_QUOTED).collect();
            let more = if quoted == text { "" } else { "..." };
            let expected = "a rank (A23456789TJQK) and a suit (cdhs) as in \"Td\", or \"??\"";
            self.errors.push(InvalidField::new(field, format!("{expected}, not {quoted:?}{more}")));
            return None;
        };

        if let Some(first) = self.fields.get(&card) {
            self.errors.push(InvalidField::new(field, format!("each card once, but {card} is also in {first}")));
            return None;
        }
        self.fields.insert(card, field);
        Some(card)
    }

    fn finish(self) -> Result<CardsBySeat, BadRequest> {
        let ScriptParser { hands, mut errors, .. } = self;
        let count = errors.len();
        if count > MAX_ERRORS {
            errors.truncate(MAX_ERRORS);
            let expected = format!("valid seats and cards: these are the first {MAX_ERRORS} of {count} errors");
            errors.push(InvalidField::new("seats".to_owned(), expected));
        }
        if count == 0 { Ok(hands) } else { Err(BadRequest { fields: errors }) }
    }
}
