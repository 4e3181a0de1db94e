//! The drawing of a table, for the live view and the replayer.

use maud::{Markup, html};

use super::words::{self, number};
use crate::engine::Street;
use crate::pb::{self, Coded, HandPlayerStatus as Status, HandStatus};

/// For each number of seats, their positions: clockwise, from 0 at the bottom.
const POSITIONS: [&str; 9] = ["", "0", "04", "035", "0246", "02356", "013457", "0123567", "01234567"];
/// The places of a hand that are dealt face down.
const DOWN: [usize; 3] = [0, 1, 6];

/// A live table. The seat of the player `own` is at the bottom. `button` can draw a free seat.
pub fn table(table: &pb::Table, own: &str, button: &dyn Fn(i32) -> Option<Markup>) -> Markup {
    let hand = table.hand.as_ref();
    let dealt_in = hand.map_or(&[][..], |hand| &hand.players);
    let count = table.settings.as_ref().map_or(0, |settings| settings.seat_count);
    let shows_id = table.settings.as_ref().is_some_and(|settings| settings.self_service);
    // A closing table and a tournament free seats with the settlement. The showdown must not vanish with them.
    let shows_leavers = table.closing
        || table.status() == pb::TableStatus::Closed
        || table.level.is_some()
        || hand.is_some_and(|hand| hand.end_time.is_none());
    let seat = |number| {
        let seated = table.players.iter().find(|player| player.seat == number);
        let dealt = dealt_in.iter().find(|player| player.seat == number);
        // Somebody else can have the seat by now.
        let dealt = dealt.filter(|dealt| seated.map_or(shows_leavers, |seated| seated.player_id == dealt.player_id));
        (number <= count || seated.is_some() || dealt.is_some()).then(|| Seat {
            number,
            seated,
            dealt,
            shows_id,
            button: button(number),
        })
    };
    let no_hand = if table.next_hand_number > 1 { "The last hand is not available" } else { "No hand yet" };
    let middle = hand.map_or_else(|| html! { p { (no_hand) } }, middle);
    draw(&(1..=8).filter_map(seat).collect::<Vec<_>>(), hand, own, &middle)
}

/// A hand, with only its own players.
pub fn hand(hand: &pb::Hand, own: &str, shows_id: bool) -> Markup {
    let seats = hand.players.iter().take(8).map(|dealt| Seat {
        number: dealt.seat,
        dealt: Some(dealt),
        shows_id,
        ..Seat::default()
    });
    draw(&seats.collect::<Vec<_>>(), Some(hand), own, &middle(hand))
}

#[derive(Default)]
struct Seat<'a> {
    number: i32,
    seated: Option<&'a pb::TablePlayer>,
    dealt: Option<&'a pb::HandPlayer>,
    /// Players who choose their own names could pose as each other.
    shows_id: bool,
    button: Option<Markup>,
}

impl Seat<'_> {
    /// The id, the name and the chips of who is there.
    fn player(&self) -> Option<(&str, &str, i64)> {
        let seated = self.seated.map(|it| (it.player_id.as_str(), it.display_name.as_str(), it.chips));
        seated.or(self.dealt.map(|it| (it.player_id.as_str(), it.display_name.as_str(), it.stack)))
    }

    fn status(&self, is_playing: bool) -> &str {
        match (self.seated, self.dealt) {
            (_, Some(dealt)) if dealt.status() == Status::Folded => "Folded",
            (_, Some(dealt)) if dealt.status() == Status::Mucked => "Mucked",
            (_, Some(dealt)) if has_low(dealt) => dealt.best_hand.split(" (").next().unwrap_or_default(),
            (_, Some(dealt)) if dealt.stack == 0 && is_playing => "All-in",
            (Some(seated), _) if seated.leaving => "Leaving",
            (Some(seated), _) if seated.sitting_out => "Sitting out",
            (Some(seated), _) if seated.disconnected => "Disconnected",
            (Some(seated), None) if seated.chips == 0 => "No chips",
            (_, None) => "Waiting",
            _ => "",
        }
    }
}

/// With a common card, the API names the low of five up cards too. That is not the player's hand.
pub fn has_low(player: &pb::HandPlayer) -> bool {
    !player.best_hand.is_empty() && player.cards.iter().all(|card| card != "??")
}

fn draw(seats: &[Seat<'_>], hand: Option<&pb::Hand>, own: &str, middle: &Markup) -> Markup {
    let bottom = seats.iter().position(|seat| seat.player().is_some_and(|(id, ..)| id == own));
    let positions = POSITIONS[seats.len()].chars().cycle().skip(seats.len() - bottom.unwrap_or(0));
    html! {
        div.felt {
            div.middle { (middle) }
            @for (at, position) in seats.iter().zip(positions) {
                div class={ "spot at" (position) } data-seat=(at.number) { (seat(at, hand, own)) }
            }
        }
    }
}

fn middle(hand: &pb::Hand) -> Markup {
    let stage = match hand.status() {
        HandStatus::Settled => "settled",
        HandStatus::Voided => "voided",
        HandStatus::PlayedOut => "to be settled",
        _ if hand.cut.is_some() => "waiting for cuts",
        _ => Street::of_code(hand.street).map_or("antes", Street::words),
    };
    html! {
        p { "Hand " (hand.hand_number) " · " (stage) }
        @if hand.status() == HandStatus::Voided { p { "All chips went back" } } @else {
            p.pot { "Pot " b { (number(hand.total_pot)) } }
            @if hand.pots.len() > 1 {
                ul { @for (index, pot) in hand.pots.iter().enumerate() {
                    li { (words::pot_name(index, hand.pots.len())) ": " (number(pot.amount)) }
                } }
            }
        }
        @if !hand.common_card.is_empty() { p.common { "Common card " (card(&hand.common_card, false)) } }
    }
}

fn seat(seat: &Seat<'_>, hand: Option<&pb::Hand>, own: &str) -> Markup {
    let Some((id, name, chips)) = seat.player() else {
        return seat.button.clone().unwrap_or_else(|| html! { div.free { "Seat " (seat.number) " is free" } });
    };
    let turn = hand.and_then(|hand| hand.turn.as_ref()).filter(|turn| turn.seat == seat.number);
    let must_cut = hand.is_some_and(|hand| hand.awaits_cut_of(seat.number));
    let stage = hand.map(pb::Hand::status).unwrap_or_default();
    let is_playing = stage == HandStatus::Playing;
    let status = seat.status(is_playing);
    let (bet, won) = seat.dealt.filter(|_| stage != HandStatus::Voided).map_or((0, 0), |dealt| (dealt.bet, dealt.won));
    let is_out = seat.dealt.is_none_or(|dealt| matches!(dealt.status(), Status::Folded | Status::Mucked));
    html! {
        div.seat.turn[turn.is_some()].out[is_out].own[id == own].winner[won > 0] {
            div.plate {
                div {
                    span.name title={ "Seat " (seat.number) ": " (id) } { (words::name(name, id)) }
                    @if seat.shows_id && words::is_alias(name, id) { span.id { (words::text(id)) } }
                    span.stack { (number(chips)) }
                }
                div {
                    span.state { @if status.is_empty() { "Seat " (seat.number) } @else { (status) } }
                    @if let Some(turn) = turn { span.acts { "To act" (clock(turn)) } }
                    @if must_cut { span.acts { "To cut" } }
                    @if won > 0 { span.wager.won { "Wins " (number(won)) } }
                    @else if bet > 0 && is_playing { span.wager.bet { "Bet " (number(bet)) } }
                }
            }
            (cards(seat.dealt.map_or(&[], |dealt| &dealt.cards)))
        }
    }
}

fn clock(turn: &pb::Turn) -> Markup {
    let Some(left) = turn.time_left else { return html! {} };
    html! { " " (timer(left.seconds * 1000 + i64::from(left.nanos / 1_000_000))) }
}

/// A script counts it down from `data-ms`, because the clock of the browser may be wrong.
pub fn timer(left_ms: i64) -> Markup {
    html! { span role="timer" data-ms=(left_ms.max(0)) { (minutes(left_ms.max(0) / 1000)) } }
}

/// As in `9:05` and `1:09:05`.
pub fn minutes(seconds: i64) -> String {
    match (seconds / 3600, seconds / 60 % 60, seconds % 60) {
        (0, minutes, seconds) => format!("{minutes}:{seconds:02}"),
        (hours, minutes, seconds) => format!("{hours}:{minutes:02}:{seconds:02}"),
    }
}

pub fn cards(cards: &[String]) -> Markup {
    html! { div.cards { @for (place, code) in cards.iter().enumerate() { (card(code, DOWN.contains(&place))) } } }
}

/// A card such as `Td`. Any other text is the back of a card.
pub fn card(code: &str, is_down: bool) -> Markup {
    let (rank, suit, sign) = match code.split_at_checked(1) {
        Some((rank, "s")) => (rank, "spades", "♠"),
        Some((rank, "h")) => (rank, "hearts", "♥"),
        Some((rank, "d")) => (rank, "diamonds", "♦"),
        Some((rank, "c")) => (rank, "clubs", "♣"),
        _ => return html! { span.card.back.down role="img" aria-label="hidden card" {} },
    };
    let (face, word) = match rank {
        "A" => (rank, "ace"),
        "K" => (rank, "king"),
        "Q" => (rank, "queen"),
        "J" => (rank, "jack"),
        "T" => ("10", "10"),
        _ => (rank, rank),
    };
    html! {
        span.card.(suit).down[is_down] role="img" aria-label={ (word) " of " (suit) @if is_down { ", down" } } {
            // The selector keeps phones from drawing the suit as an emoji.
            (face) i { (sign) "\u{fe0e}" }
        }
    }
}
