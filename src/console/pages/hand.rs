//! The page of a hand: the replayer, the showdown and the pots.

use maud::{Html, html};

use super::evidence;
use crate::console::context::PageContext;
use crate::console::html::last_actions::LastActions;
use crate::console::html::widgets::{self, amount, panel};
use crate::console::html::{felt, format, links, outcome};
use crate::console::http::{self, PageResult, Response};
use crate::console::layout;
use crate::console::steps::{Step, hand_after_step, pot_contributions, split_into_steps};
use crate::engine::Micros;
use crate::ledger::HandId;
use crate::lists::records;
use crate::pb;
use crate::pb::{GameEventType as Type, HandPlayerStatus, HandStatus};

/// The number of frames that the script fetches at once. Including all frames would make the page too large.
const FRAMES_PER_FETCH: usize = 10;
/// The maximum number of steps listed on one page. With uncapped raises, a hand can have thousands.
const LISTED_STEPS: usize = 250;

async fn fetch_history(page: &PageContext, id: &str) -> PageResult<(pb::Hand, Vec<pb::GameEvent>, pb::TableSettings)> {
    let request = pb::GetHandHistoryRequest { hand_id: id.to_owned(), as_player: page.impersonated_player_id() };
    let history = call!(page, histories.get_hand_history(request))?;
    let hand = history.hand.unwrap_or_default();
    let mut events = history.events;
    let table = pb::GetTableRequest { table_id: hand.table_id.clone(), as_player: String::new() };
    let settings =
        call!(page, tables.get_table(table)).ok().and_then(|response| response.table?.settings).unwrap_or_default();
    if settings.self_service {
        format::append_player_ids(&mut events);
    }
    Ok((hand, events, settings))
}

pub async fn page(page: &PageContext, id: &str) -> PageResult {
    let (hand, events, settings) = fetch_history(page, id).await?;
    let table = format::table_name(&hand.table_id, Some(&settings));
    let is_over = hand.end_time.is_some();
    let verdict = evidence::verify_hand(page, &hand).await;

    let content = html! {
        div.heading {
            div {
                h1 { "Hand " (hand.hand_number) " at " (links::table(page, &hand.table_id, &table)) }
                p.muted {
                    "Razz " (format::stakes(hand.stakes)) " · " (format::time(page, hand.start_time))
                    @if !hand.currency.is_empty() { " · " (hand.currency) }
                    @if hand.tournament_level > 0 { " · " (hand.describe_level(&settings)) }
                    " · " code { (id) }
                }
            }
            div.buttons {
                (verdict.badge())
                @if is_over { (links::form_button(page, "OpenDeck", "open-deck", "Open the deck", &[("hand_id", id)])) }
                @else { (links::form_button(page, "VoidHand", "void", "Void this hand", &[("hand_id", id)])) }
            }
        }
        @if hand.status() == HandStatus::Voided {
            p.notice.warn {
                "This hand was voided" @if !hand.has_cards() { " while it waited for cuts" }
                ": " (format::text(&hand.void_reason))
                (format::actor_note(events.last().and_then(|void| void.actor.as_ref())))
            }
        }
        (render_replayer(page, &hand, &split_into_steps(&events), settings.self_service))
        (panel("Evidence", Ok(verdict.render_details(page, &hand))))
        @if matches!(hand.status(), HandStatus::Settled | HandStatus::PlayedOut) {
            (panel("Result", Ok(outcome::render_results(page, &hand))))
            div.columns { (render_pots(&hand)) }
        }
    };
    Ok(layout::render_page(page, &format!("Hand {} at {table}", hand.hand_number), &content))
}

/// Returns, as JSON, the batch of rendered frames that contains the step in the query.
pub async fn serve_frames(page: &PageContext, id: &str) -> PageResult {
    let (hand, events, settings) = fetch_history(page, id).await?;
    let steps = split_into_steps(&events);
    let first = current_step(page, &steps) / FRAMES_PER_FETCH * FRAMES_PER_FETCH;
    let frames = (first..steps.len())
        .take(FRAMES_PER_FETCH)
        .map(|index| (index, render_frame(page, &hand, &steps, index, settings.self_service).into_string()));
    Ok(http::file_response("application/json", serde_json::json!(frames.collect::<Vec<_>>()).to_string()))
}

/// Returns the index of the step in the query. Defaults to the step that deals the first cards.
fn current_step(page: &PageContext, steps: &[Step<'_>]) -> usize {
    let is_cut = steps.get(1).is_some_and(|step| step.event.r#type() == Type::DeckCut);
    page.params.get("step").parse::<usize>().unwrap_or(1 + usize::from(is_cut)).min(steps.len().saturating_sub(1))
}

fn render_frame(page: &PageContext, hand: &pb::Hand, steps: &[Step<'_>], index: usize, shows_id: bool) -> Html {
    let actions = LastActions::from_events(steps.iter().take(index + 1).flat_map(|step| step.events));
    html! {
        (felt::render_hand(&hand_after_step(hand, steps, index), &actions, page.player(), shows_id))
        p.caption id="caption" { @if let Some(step) = steps.get(index) { (step_caption(step)) } }
    }
}

fn step_caption(step: &Step<'_>) -> Html {
    html! {
        span {
            (format::render_event(step.event))
            @if let Some(actors) = records::describe_event_actors(step.event) {
                " " small.actor { "by " (format::text(&actors)) }
            }
        }
        @if let Some(millis) = step.thinking_ms { " " small { (millis / 1000) "." (millis % 1000 / 100) " s" } }
    }
}

fn render_replayer(page: &PageContext, hand: &pb::Hand, steps: &[Step<'_>], shows_id: bool) -> Html {
    let current = current_step(page, steps);
    let is_street = |step: &Step<'_>| step.event.r#type() == Type::StreetDealt;
    let street_starts: Vec<_> =
        (0..steps.len()).filter(|index| is_street(&steps[*index])).map(|at| at.to_string()).collect();
    // The list shows only the page of steps that contains the current step.
    let first_listed = current / LISTED_STEPS * LISTED_STEPS;

    html! {
        div.stage {
            div {
                div id="frame" { (render_frame(page, hand, steps, current, shows_id)) }
                div.bar.controls {
                    button data-key="ShiftArrowLeft" aria-label="Previous street" { "«" }
                    button data-key="ArrowLeft" aria-label="Previous step" { "‹" }
                    input id="slider" type="range" aria-label="Step" max=(steps.len().saturating_sub(1)) value=(current)
                        autocomplete="off" data-streets=(street_starts.join(" "));
                    button.primary data-key="ArrowRight" aria-label="Next step" { "›" }
                    button data-key="ShiftArrowRight" aria-label="Next street" { "»" }
                }
                p.muted.keys { "Keys: ← → for steps, with Shift for streets, Home and End" }
            }
            section.panel.story {
                div.heading { h2 { "Steps" } small { "with thinking time" } }
                div.lines id="steps" {
                    @if first_listed > 0 { a href={ "?step=" (first_listed - 1) } { "Earlier steps" } }
                    @for (index, step) in steps.iter().enumerate().skip(first_listed).take(LISTED_STEPS) {
                        a.street[is_street(step)] href={ "?step=" (index) } data-step=(index)
                            aria-current=[(index == current).then_some("step")] { (step_caption(step)) }
                    }
                    @if steps.len() > first_listed + LISTED_STEPS {
                        a href={ "?step=" (first_listed + LISTED_STEPS) } { "Later steps" }
                    }
                }
                p.buttons.neighbours {
                    a.button href={ "/hands/" (hand.hand_id) "/previous" } { "Previous hand" }
                    a.button href={ "/hands/" (hand.hand_id) "/next" } { "Next hand" }
                }
            }
        }
        script type="module" src="/assets/replay.js" {}
    }
}

fn render_pots(hand: &pb::Hand) -> Html {
    html! {
        @for (index, (pot, put_in)) in hand.pots.iter().zip(pot_contributions(hand)).enumerate() {
            (panel(&format::pot_name(index, hand.pots.len()), Ok(render_pot(hand, pot, &put_in))))
        }
    }
}

fn render_pot(hand: &pb::Hand, pot: &pb::Pot, put_in: &[i64]) -> Html {
    let contributors = hand.players.iter().zip(put_in).filter(|(_, chips)| **chips > 0);
    let rows = contributors.map(|(player, chips)| {
        let won = pot.winners.iter().find(|winner| winner.seat == player.seat);
        let who = html! {
            (format::name(&player.display_name, &player.player_id))
            @if player.status() == HandPlayerStatus::Folded { " " small { "folded" } }
        };
        [who, amount(*chips), won.map_or_default(|won| amount(won.amount))]
    });

    let rake = [html! { "Rake" }, html! {}, amount(pot.rake)];
    let total = [html! { "Total" }, amount(pot.amount), amount(pot.amount)].map(|cell| html! { b { (cell) } });
    widgets::data_table(["Player", "#Put in", "#Paid out"], rows.chain([rake, total]), "")
}

// Leads from a hand to the previous or the next one at its table. A player gets only their own hands.

const PAGE_SIZE: i32 = 20;
/// The precision of the time in a hand's ID, by which the dealer filters.
const MILLISECOND: i64 = 1000;
const MINUTE: i64 = 60_000 * MILLISECOND;

pub async fn open_previous(page: &PageContext, id: &str) -> PageResult {
    let (hand, began) = fetch_hand(page, id).await?;
    let earlier = list_hands(page, &hand, None, Some(began + MILLISECOND)).await?;

    let previous = earlier.hands.iter().find(|other| other.hand_number < hand.hand_number);
    Ok(redirect(&hand, previous, &earlier, "first-hand"))
}

/// The dealer lists the newest hands first. So this moves a window of time forwards, and shortens it whenever its hands
/// do not fit on one page.
pub async fn open_next(page: &PageContext, id: &str) -> PageResult {
    let (hand, mut start) = fetch_hand(page, id).await?;
    let mut length = 5 * MINUTE;

    loop {
        // The last window stays open, because the dealer's clock may be ahead of the console's.
        let end = (start <= page.console.world.now() + MINUTE).then_some(start + length);
        let later = list_hands(page, &hand, Some(start), end).await?;
        if !later.next_page_token.is_empty() && length > MILLISECOND {
            length = (length / 4 / MILLISECOND).max(1) * MILLISECOND;
            continue;
        }

        let next = later.hands.iter().rfind(|other| other.hand_number > hand.hand_number);
        match end {
            Some(end) if next.is_none() && later.damaged_hand_ids.is_empty() => (start, length) = (end, length * 2),
            _ => return Ok(redirect(&hand, next, &later, "last-hand")),
        }
    }
}

/// Returns the hand, and the time in its ID.
async fn fetch_hand(page: &PageContext, id: &str) -> PageResult<(pb::Hand, i64)> {
    let request = pb::GetHandRequest { hand_id: id.to_owned(), as_player: String::new() };
    let hand = call!(page, dealer.get_hand(request))?.hand.unwrap_or_default();
    let began = HandId(uuid::Uuid::try_parse(&hand.hand_id).unwrap_or_default().into_bytes()).began_at();
    Ok((hand, began.0))
}

async fn list_hands(
    page: &PageContext,
    hand: &pb::Hand,
    start: Option<i64>,
    end: Option<i64>,
) -> PageResult<pb::ListHandsResponse> {
    let [start_time, end_time] = [start, end].map(|time| time.map(|time| pb::timestamp(Micros(time))));
    let filter = Some(pb::HandFilter { table_id: hand.table_id.clone(), start_time, end_time, ..Default::default() });
    call!(page, histories.list_hands(pb::ListHandsRequest { filter, page_size: PAGE_SIZE, ..Default::default() }))
}

/// Without a neighbour, this leads to a hand that cannot be read, if there is one, and otherwise back with a notice.
fn redirect(hand: &pb::Hand, found: Option<&pb::HandSummary>, list: &pb::ListHandsResponse, notice: &str) -> Response {
    match found.map(|other| &other.hand_id).or(list.damaged_hand_ids.first()) {
        Some(id) => http::redirect(&format!("/hands/{id}")),
        None => http::redirect(&format!("/hands/{}?done={notice}", hand.hand_id)),
    }
}
