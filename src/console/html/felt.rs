//! Renders a poker table, for the live view and the replayer.

use maud::{Html, html};

use super::format::{self, number};
use super::last_actions::LastActions;
use super::{cards, terms, widgets};
use crate::engine::Street;
use crate::pb::{self, Coded, HandPlayerStatus as Status, HandStatus};

/// The screen positions to use for each seat count. Each digit is one position, counted clockwise from 0 at the bottom.
const POSITIONS: [&str; 9] = ["", "0", "04", "035", "0246", "02356", "013457", "0123567", "01234567"];

/// Renders a live table, with the visitor's seat at the bottom. `own` is the visitor's player ID. A free seat is drawn
/// only if `button` returns a button for it.
pub fn render_table(table: &pb::Table, actions: &LastActions, own: &str, button: &dyn Fn(i32) -> Option<Html>) -> Html {
    let hand = table.hand.as_ref();
    let dealt_in = hand.map_or(&[][..], |hand| &hand.players);
    let seat_count = table.settings.as_ref().map_or(0, |settings| settings.seat_count);
    let shows_id = table.settings.as_ref().is_some_and(|settings| settings.self_service);
    let time_to_act = table.settings.as_ref().and_then(|settings| settings.time_to_act);
    let time_to_act_ms = (!table.lease_lapsed).then(|| time_to_act.map_or(0, format::millis));

    let mut seats = Vec::new();
    for number in 1..=8 {
        let seat_holder = table.players.iter().find(|player| player.seat == number);
        let hand_player = dealt_in.iter().find(|player| player.seat == number);
        let (seated, dealt) = match hand_player {
            Some(player) if stays_on_screen(table, player, seat_holder, own) => {
                // A seat shows one player, so hide a newcomer while the hand's player is still shown there.
                (seat_holder.filter(|holder| holder.player_id == player.player_id), Some(player))
            }
            _ => (seat_holder, None),
        };

        let button = if number <= seat_count { button(number) } else { None };
        let is_away = seated.is_some_and(pb::TablePlayer::away);
        let seat = SeatView { number, seated, dealt, is_away, shows_id, is_live: true, time_to_act_ms, button };
        if seat.occupant_id_name_chips().is_some() || seat.button.is_some() {
            seats.push(seat);
        }
    }

    let no_hand = if table.next_hand_number > 1 { "The last hand is not available" } else { "No hand yet" };
    let middle = hand.map_or_else(|| html! { p { (no_hand) } }, |hand| render_table_centre(hand, own));
    render_felt(&seats, hand, actions, own, &middle)
}

/// Returns whether a player of the latest hand is still shown in their seat. A showdown stays on screen until the next
/// hand, even if its players leave. But if the visitor has since taken one of those seats, the visitor is shown there.
fn stays_on_screen(
    table: &pb::Table,
    dealt: &pb::HandPlayer,
    seat_holder: Option<&pb::TablePlayer>,
    own: &str,
) -> bool {
    let is_hand_in_progress = table.hand.as_ref().is_some_and(|hand| hand.end_time.is_none());
    let is_closing = table.closing || table.status() == pb::TableStatus::Closed;
    match seat_holder {
        Some(seated) if seated.player_id == dealt.player_id => true,
        Some(seated) => seated.player_id != own && is_in_showdown(dealt),
        None => is_closing || is_in_showdown(dealt) || is_hand_in_progress,
    }
}

/// Renders a hand with only the players who were dealt in.
pub fn render_hand(hand: &pb::Hand, actions: &LastActions, own: &str, shows_id: bool) -> Html {
    let seats = hand.players.iter().take(8).map(|dealt| SeatView {
        number: dealt.seat,
        dealt: Some(dealt),
        shows_id,
        time_to_act_ms: Some(0),
        ..SeatView::default()
    });
    render_felt(&seats.collect::<Vec<_>>(), Some(hand), actions, own, &render_table_centre(hand, own))
}

fn is_in_showdown(player: &pb::HandPlayer) -> bool {
    matches!(player.status(), Status::Shown | Status::Mucked)
}

/// Returns whether the hand has reached a showdown. The street is checked too, because all-in hands can be shown before
/// the last street.
pub fn has_showdown(hand: &pb::Hand) -> bool {
    hand.street() == pb::Street::Seventh && hand.players.iter().any(is_in_showdown)
}

#[derive(Default)]
struct SeatView<'a> {
    number: i32,
    seated: Option<&'a pb::TablePlayer>,
    dealt: Option<&'a pb::HandPlayer>,
    is_away: bool,
    /// Whether to show the player's ID next to their name. Players who choose their own names could otherwise
    /// impersonate each other.
    shows_id: bool,
    /// Whether the table is live. A live table hides folded cards, because players must remember them.
    is_live: bool,
    /// `None` if no clock is running, as during a lapse of the lease.
    time_to_act_ms: Option<i64>,
    button: Option<Html>,
}

impl SeatView<'_> {
    /// Returns the ID, display name and chips of the player in this seat.
    fn occupant_id_name_chips(&self) -> Option<(&str, &str, i64)> {
        let seated = self.seated.map(|it| (it.player_id.as_str(), it.display_name.as_str(), it.chips));
        seated.or(self.dealt.map(|it| (it.player_id.as_str(), it.display_name.as_str(), it.stack)))
    }

    fn status_label<'a>(&self, is_playing: bool, low: &'a str) -> &'a str {
        match (self.seated, self.dealt) {
            (_, Some(dealt)) if dealt.status() == Status::Folded => "Folded",
            (_, Some(dealt)) if dealt.status() == Status::Mucked => "Mucked",
            (_, Some(dealt)) if dealt.stack == 0 && is_playing && dealt.status() == Status::In => "All-in",
            _ if !low.is_empty() => low,
            (_, Some(dealt)) if dealt.stack == 0 && is_playing => "All-in",
            (Some(seated), _) if seated.leaving => "Leaving",
            (Some(seated), Some(_)) if seated.sitting_out && is_playing && !self.is_away => "Next hand out",
            (Some(seated), _) if seated.sitting_out => "Sitting out",
            (Some(seated), _) if seated.disconnected => "Disconnected",
            (Some(seated), None) if seated.chips == 0 => "No chips",
            (_, None) => "Waiting",
            _ => "",
        }
    }
}

fn render_felt(
    seats: &[SeatView<'_>],
    hand: Option<&pb::Hand>,
    actions: &LastActions,
    own: &str,
    middle: &Html,
) -> Html {
    let bottom = seats.iter().position(|seat| seat.occupant_id_name_chips().is_some_and(|(id, ..)| id == own));
    let positions = POSITIONS[seats.len()].chars().cycle().skip(seats.len() - bottom.unwrap_or(0));

    html! {
        div.felt data-hand=[hand.map(|hand| hand.hand_number)] data-street=[hand.map(|hand| hand.street)] {
            div.middle { (middle) }
            @for (at, position) in seats.iter().zip(positions) {
                div class={ "spot at" (position) } data-seat=(at.number) { (render_seat(at, hand, actions, own)) }
            }
        }
    }
}

fn render_table_centre(hand: &pb::Hand, own: &str) -> Html {
    let stage = match hand.status() {
        HandStatus::Playing | HandStatus::Settled if has_showdown(hand) => "showdown",
        HandStatus::PlayedOut if has_showdown(hand) => "showdown, to be settled",
        HandStatus::Settled => "settled",
        HandStatus::Voided => "voided",
        HandStatus::PlayedOut => "to be settled",
        _ if hand.cut.is_some() => "waiting for cuts",
        _ => Street::of_code(hand.street).map_or("antes", Street::words),
    };

    html! {
        p { "Hand " (hand.hand_number) " · " (stage) }
        @if hand.status() == HandStatus::Voided { p { "All chips went back" } } @else {
            p.pot { (widgets::pile(hand.total_pot, small_bet(hand))) "Pot " b { (number(hand.total_pot)) } }
            @if hand.pots.len() > 1 {
                ul { @for (index, pot) in hand.pots.iter().enumerate() {
                    li { (format::pot_name(index, hand.pots.len())) ": " (number(pot.amount)) }
                } }
            }
        }
        @if !hand.common_card.is_empty() { p.common { "Common card " (cards::card(&hand.common_card)) } }
        p.aim { "The lowest hand wins." @if hand.pots.len() > 1 { " An all-in cannot win later bets." } }
        @if let Some(why) = terms::explain_bring_in(hand, own) { (why) }
    }
}

fn small_bet(hand: &pb::Hand) -> i64 {
    hand.stakes.unwrap_or_default().small_bet
}

fn render_seat(seat: &SeatView<'_>, hand: Option<&pb::Hand>, actions: &LastActions, own: &str) -> Html {
    let Some((id, name, stack)) = seat.occupant_id_name_chips() else {
        return seat.button.clone().unwrap_or_default();
    };

    let turn = hand.and_then(|hand| hand.turn.as_ref()).filter(|turn| turn.seat == seat.number);
    let must_cut = hand.is_some_and(|hand| hand.awaits_cut_of(seat.number));
    let hand_status = hand.map_or_default(pb::Hand::status);
    let is_playing = hand_status == HandStatus::Playing;
    // The table's count includes chips that were added for the next hand.
    let stack = seat.dealt.filter(|_| is_playing).map_or(stack, |dealt| dealt.stack);
    let small_bet = hand.map_or(0, small_bet);

    let low_ranks = seat.dealt.and_then(cards::low_ranks).unwrap_or_default();
    let status_label = seat.status_label(is_playing, &low_ranks);
    let dealt_unless_voided = if hand_status == HandStatus::Voided { None } else { seat.dealt };
    let won = dealt_unless_voided.map_or(0, |dealt| dealt.won);
    let is_out = seat.dealt.is_none_or(|dealt| matches!(dealt.status(), Status::Folded | Status::Mucked));

    html! {
        div.seat.turn[turn.is_some()].out[is_out].own[id == own].winner[won > 0] {
            div.plate {
                div {
                    span.name title={ "Seat " (seat.number) ": " (id) } { (format::name(name, id)) }
                    @if seat.shows_id && format::is_alias(name, id) { span.id { (format::text(id)) } }
                    span.stack { @if seat.is_live && seat.seated.is_none() { "Left" } @else { (number(stack)) } }
                }
                div {
                    @if status_label.is_empty() { span.state.number { "Seat " (seat.number) } }
                    @else { span.state { (status_label) } }
                    @if let Some(turn) = turn {
                        span.acts { span { "To act" } (turn_timer(turn, seat.time_to_act_ms)) }
                    }
                    @if must_cut { span.acts { "To cut" } }
                    @if won > 0 { span.wager.won { (widgets::pile(won, small_bet)) "Wins " (number(won)) } }
                    @else if let Some(dealt) = dealt_unless_voided { (actions.label(dealt, is_playing, small_bet)) }
                }
            }
            @if let Some(cards) = render_visible_cards(seat, hand) { (cards) } @else { div.cards {} }
        }
    }
}

fn render_visible_cards(seat: &SeatView<'_>, hand: Option<&pb::Hand>) -> Option<Html> {
    let dealt = seat.dealt?;
    // A live table hides folded cards, because players must remember them.
    if seat.is_live && dealt.status() == Status::Folded {
        return None;
    }
    Some(cards::render_hand(dealt, &hand?.common_card))
}

/// Renders the time left as text, and as a bar that `clocks.js` drains. The deadline identifies the turn.
fn turn_timer(turn: &pb::Turn, time_to_act_ms: Option<i64>) -> Html {
    let Some((left, time_to_act_ms)) = turn.time_left.zip(time_to_act_ms) else { return html! {} };
    let full_ms = time_to_act_ms + turn.time_bank.map_or(0, format::millis);

    html! { " " (countdown(format::millis(left))) span.drain data-full-ms=(full_ms) data-turn=[turn.deadline] {} }
}

/// Renders a countdown. The browser's clock may be wrong, so the page's script gets the remaining time (`data-ms`)
/// instead of a deadline.
pub fn countdown(left_ms: i64) -> Html {
    html! { span role="timer" data-ms=(left_ms.max(0)) { (format_clock(left_ms.max(0) / 1000)) } }
}

/// Formats a number of seconds as `9:05` or `1:09:05`.
pub fn format_clock(seconds: i64) -> String {
    match (seconds / 3600, seconds / 60 % 60, seconds % 60) {
        (0, minutes, seconds) => format!("{minutes}:{seconds:02}"),
        (hours, minutes, seconds) => format!("{hours}:{minutes:02}:{seconds:02}"),
    }
}

/// Renders a line such as `Level 1 ends in 9:59 · next 40/80, ante 8`, or nothing at a cash table.
pub fn render_level(table: &pb::Table, now_us: i64) -> Html {
    let Some(settings) = &table.settings else { return html! {} };
    let Some((level, tournament)) = table.level.as_ref().zip(settings.tournament.as_ref()) else { return html! {} };

    // `level.number` starts at 1, so it is also the index of the next level. It is 0 before the tournament starts.
    let later_levels =
        usize::try_from(level.number).ok().and_then(|next| tournament.levels.get(next..)).unwrap_or_default();
    let (name, verb) = match level.number {
        0 => ("Play".to_owned(), "starts"),
        _ if level.is_break => ("Break".to_owned(), "ends"),
        position => (format!("Level {}", settings.visible_level_number(position)), "ends"),
    };

    html! {
        p.level {
            b {
                (name)
                @if level.paused {
                    " paused" @if let Some(left) = level.time_left { " at " (format_clock(left.seconds)) }
                } @else if let Some(end) = level.next_level_time {
                    @let end_ms = end.seconds * 1000 + i64::from(end.nanos / 1_000_000);
                    " " (verb) " in " (countdown(end_ms - now_us / 1000))
                }
            }
            @if let Some(stakes) = later_levels.iter().find_map(|level| level.stakes) {
                @if later_levels[0].stakes.is_none() { " · a break, then " } @else { " · next " }
                (format::stakes(Some(stakes))) ", ante " (number(stakes.ante()))
            } @else { " · the stakes rise no more" }
        }
    }
}
