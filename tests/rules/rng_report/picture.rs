//! Checks that the SVG picture of `rng-report` is well-formed and reflects the counts.

use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::lab::shuffles::svg;

use super::{run_report, unshuffled};

/// Returns the names of all XML elements in `text`. Checks that they are closed in the right order and that attributes
/// are quoted.
fn xml_element_names(text: &str) -> Vec<String> {
    let mut open = Vec::new();
    let mut all = Vec::new();
    let mut rest = text;

    while let Some((before, tag)) = rest.split_once('<') {
        assert!(!before.contains(['>', '&']) && (!open.is_empty() || before.trim().is_empty()), "{before}");
        let (tag, after) = tag.split_once('>').expect("every tag ends");
        rest = after;

        if let Some(name) = tag.strip_prefix('/') {
            assert_eq!(open.pop().as_deref(), Some(name), "closed in order");
            continue;
        }

        let is_empty = tag.ends_with('/');
        let tag = tag.trim_end_matches('/');
        let (name, attributes) = tag.split_once(' ').unwrap_or((tag, ""));
        let mut parts = attributes.split('"');
        while let Some(attribute) = parts.next().filter(|part| !part.is_empty()) {
            let name = attribute.trim_start().strip_suffix('=').expect("a name and a value");
            assert!(name.chars().all(|c| c.is_ascii_alphabetic() || c == '-'), "{name}");
            parts.next().expect("a quoted value");
        }

        all.push(name.to_owned());
        if !is_empty {
            open.push(name.to_owned());
        }
    }

    assert!(open.is_empty() && rest.trim().is_empty(), "{open:?} {rest}");
    all
}

/// Returns the colour of one cell of the heat map.
fn cell_colour(picture: &str, position: usize, card: usize) -> String {
    const LEFT: usize = 60;
    const TOP: usize = 90;
    const CELL_SIZE: usize = 14;

    let place = format!("<rect x=\"{}\" y=\"{}\" ", LEFT + position * CELL_SIZE, TOP + card * CELL_SIZE);
    let line = picture.lines().find(|line| line.starts_with(&place)).expect("a cell");
    line.split('"').rev().nth(1).expect("a colour").to_owned()
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn heat_map_highlights_a_card_that_never_moves() {
    let report = run_report(100_000, |hand| {
        let mut cards = unshuffled();
        Dice::new(1, hand).shuffle(&mut cards[..51]);
        cards
    });

    let picture = svg(&report);

    let elements = xml_element_names(&picture);
    let count = |name: &str| elements.iter().filter(|element| *element == name).count();
    assert_eq!((elements[0].as_str(), count("svg"), count("title")), ("svg", 1, 1));
    // There is one rectangle for the background, one for each position and card, and 17 for the colour scale.
    assert_eq!(count("rect"), 1 + 52 * 52 + 17);
    for word in ["100000 shuffles", ">Ac<", ">Ks<", ">52<", "position in the deck", ">+4<", ">-4<", "tests failed"] {
        assert!(picture.contains(word), "{word} is missing");
    }

    // Card 51 is always at position 51. That cell is red for too often, and the rest of its row and column are blue.
    let cell = |position, card| cell_colour(&picture, position, card);
    let red = "#b2182b";
    let blue = "#2166ac";
    assert_eq!(cell(51, 51), red, "always there");
    assert!((0..51).all(|card| cell(51, card) == blue) && (0..51).all(|position| cell(position, 51) == blue));
    assert!((0..51).any(|card| ![red, blue].contains(&cell(0, card).as_str())), "the other counts vary by chance");
}
