//! Writes the summary at the end of a hand, from which trackers read each player's winnings.

use std::fmt::Write;

use super::{PlayerOutcome, format_amount, format_cards, format_low, visible_player_cards};
use crate::engine::{Award, Chips, PerSeat, Player, Seat, ShowdownStatus, Street};
use crate::history::EndedHand;

/// Writes the summary section: the pot, the rake and each player's outcome.
pub fn write_summary(ended: &EndedHand, names: &PerSeat<String>, outcomes: &PerSeat<PlayerOutcome>) -> String {
    let hand = &ended.hand;
    let pot = format_amount(ended, hand.total_pot());
    let rake = format_amount(ended, hand.rake_taken());
    let mut text = format!("*** SUMMARY ***\nTotal pot {pot}{} | Rake {rake}\n", format_pots(ended));
    // Writing to a string cannot fail.
    if let Some(card) = hand.common() {
        let _ = writeln!(text, "Board [{card}]");
    }
    for (seat, _) in ended.players() {
        let _ = writeln!(text, "Seat {seat}: {} {}", names[seat], describe_outcome(ended, seat, &outcomes[seat]));
    }
    text
}

/// Lists the amount of each pot after the rake, if there are several pots. These amounts plus the rake equal the total
/// pot.
fn format_pots(ended: &EndedHand) -> String {
    let [sides @ .., main] = ended.hand.awards() else { return String::new() };
    if sides.is_empty() {
        return String::new();
    }
    let net = |award: &Award| format_amount(ended, award.amount - award.rake);
    let side_pots = sides.iter().rev().map(|award| {
        let suffix = if sides.len() == 1 { String::new() } else { format!("-{}", award.pot) };
        format!(" Side pot{suffix} {}.", net(award))
    });
    format!(" Main pot {}.{}", net(main), side_pots.collect::<String>())
}

fn describe_outcome(ended: &EndedHand, seat: Seat, outcome: &PlayerOutcome) -> String {
    if let Some(street) = outcome.folded_on {
        let street_name = match street {
            Street::Third => "3rd Street",
            Street::Fourth => "4th Street",
            Street::Fifth => "5th Street",
            Street::Sixth => "6th Street",
            Street::Seventh => "River",
        };
        let did_not_bet = if street == Street::Third && !outcome.has_bet { " (didn't bet)" } else { "" };
        return format!("folded on the {street_name}{did_not_bet}");
    }

    let showing = ended.hand.player(seat).map(Player::showing);
    let cards = visible_player_cards(ended, seat).map(|cards| format_cards(&cards));
    let won = format_amount(ended, outcome.won);
    match (showing, cards, ended.hand.shown_low(seat)) {
        // A side pot can be won without showing, and trackers read that win only from this line.
        (Some(ShowdownStatus::Mucked), ..) if outcome.won > Chips::ZERO => format!("collected ({won})"),
        (Some(ShowdownStatus::Shown), Some(cards), Some(low)) if outcome.won > Chips::ZERO => {
            format!("showed [{cards}] and won ({won}) with {}", format_low(low))
        }
        (Some(ShowdownStatus::Shown), Some(cards), Some(low)) => {
            format!("showed [{cards}] and lost with {}", format_low(low))
        }
        (Some(ShowdownStatus::Mucked), Some(cards), _) => format!("mucked [{cards}]"),
        (Some(ShowdownStatus::Mucked), None, _) => "mucked".to_owned(),
        _ => format!("collected ({won})"),
    }
}
