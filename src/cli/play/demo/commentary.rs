//! Prints a commentary on the demo's hand.

use super::{PLAYERS, exit_code};
use crate::audit::{IntactTable, VerifyTableError};
use crate::engine::{Action, Card, Chips, Offer, Seat, SeatView, ShowdownStatus, Standing, View};
use crate::pb;

fn player_name(seat: Seat) -> &'static str {
    PLAYERS.get(usize::from(seat.number()) - 1).map_or("somebody", |player| player.0)
}

fn format_cards(cards: &[Card]) -> String {
    cards.iter().map(Card::to_string).collect::<Vec<_>>().join(" ")
}

pub(super) fn print_stakes(table: &pb::Table) {
    let stakes = table.settings.as_ref().and_then(|settings| settings.stakes).unwrap_or_default();
    say!(
        "Razz {}/{} limit, ante {}, bring-in {}, with the rules of Full Tilt. The rake is 1 of each full 20.",
        stakes.small_bet,
        stakes.small_bet * 2,
        stakes.ante.unwrap_or_default(),
        stakes.bring_in
    );
}

pub(super) fn print_deal(hand: &View) {
    say!("\nHand {}: everybody antes, and {} are in the pot.", hand.number, hand.total_pot);
    print_street(hand);
    if let Some(seat) = hand.legal.seat {
        say!("  {} has the highest card and must open.", player_name(seat));
    }
}

fn print_street(hand: &View) {
    let words = hand.street.words();
    say!("\n{}{}", words[..1].to_uppercase(), &words[1..]);
    for seat in hand.seats.iter().filter(|seat| seat.standing != Standing::Folded) {
        let all_in = if seat.standing == Standing::AllIn { ", all-in" } else { "" };
        let down = if seat.down.is_empty() { "?? ".repeat(seat.down_count) } else { format_cards(&seat.down) + " " };
        say!("  {:<5} {down}/ {} ({} behind{all_in})", player_name(seat.seat), format_cards(&seat.board), seat.stack);
    }
    if let Some(card) = hand.common {
        say!("  The common card is everybody's seventh card: {card}.");
    }
}

/// Prints a player's action and what the dealer did in response.
pub(super) fn print_action(before: &View, seat: Seat, offer: Offer, after: &View) {
    let all_in = if offer.all_in { ", all-in" } else { "" };
    let to = offer.to;
    let wager = before.seats.iter().find(|view| view.seat == seat).map_or(Chips::ZERO, |view| view.wager);
    let text = match offer.action {
        Action::Fold => "folds".to_owned(),
        Action::Check => "checks".to_owned(),
        Action::Call => format!("calls {}", to.less(wager)),
        Action::BringIn => format!("brings it in for {to}"),
        Action::Complete => format!("completes to {to}"),
        Action::Bet => format!("bets {to}"),
        Action::Raise => format!("raises to {to}"),
        Action::Show => "shows".to_owned(),
        Action::Muck => "mucks".to_owned(),
    };
    say!("  {} {text}{all_in}.", player_name(seat));

    print_uncalled_bets(before, seat, offer, after);
    if after.street != before.street {
        print_street(after);
    }
    for view in after.seats.iter().filter(|view| !before.shown_order.contains(&view.seat)) {
        print_shown_cards(view);
    }
}

/// Prints any uncalled bet that was returned at the end of the betting round.
fn print_uncalled_bets(before: &View, seat: Seat, offer: Offer, after: &View) {
    for (old, new) in before.seats.iter().zip(&after.seats) {
        let added = if old.seat == seat { offer.to.less(old.wager) } else { Chips::ZERO };
        let returned = (old.put_in + added).less(new.put_in);
        if !returned.is_zero() {
            say!("  {} gets back {returned} that nobody matched.", player_name(new.seat));
        }
    }
}

fn print_shown_cards(view: &SeatView) {
    if view.showing == ShowdownStatus::Shown {
        let words = view.best_hand.as_deref().unwrap_or_default();
        say!(
            "  {} shows {} / {}: {words}.",
            player_name(view.seat),
            format_cards(&view.down),
            format_cards(&view.board)
        );
    }
}

pub(super) fn print_settlement(hand: &View, result: &str) {
    // The API's text names the winners by their seats.
    let mut result = result.replace("Seat ", "seat ");
    for view in &hand.seats {
        result = result.replace(&format!("seat {}", view.seat), player_name(view.seat));
    }

    say!("\nThe result");
    say!("  {result}");
    say!("\nStacks");
    for seat in &hand.seats {
        let change = seat.stack.units() - seat.brought.units();
        say!("  {:<5} {:>5} ({change:+})", player_name(seat.seat), seat.stack);
    }
}

/// Prints the result of verifying the records, and returns the exit code.
pub(super) fn print_verification(result: &Result<IntactTable, VerifyTableError>, balanced: bool) -> u8 {
    say!("\nThe record");
    match result {
        Ok(IntactTable { records, hands, hash }) => {
            say!(
                "  {records} records, {hands} hand: the chain is complete, and a replay gives the same events and \
                 transfers."
            );
            say!("  The last hash depends on all records: {hash}");
        }
        Err(error) => say!("  NOT complete: {error}"),
    }
    if !balanced {
        say!("  The chips do NOT add up to what was deposited.");
    }

    let program = if std::env::var_os("CARGO").is_some() { "cargo run --" } else { "razz-dealer" };
    say!("\nNext, play against the bots in your browser:\n  {program} demo --web");
    exit_code(result.is_ok() && balanced)
}
