//! The page of a hand: the replayer, the showdown and the pots.

use maud::{Markup, html};

use super::evidence;
use crate::console::html::last_actions::LastActions;
use crate::console::html::parts::{self, amount, panel};
use crate::console::html::{cards, felt, links, words};
use crate::console::http::{self, Answer};
use crate::console::layout;
use crate::console::steps::{Step, contributions, hand_after, steps};
use crate::console::visit::Visit;
use crate::lists::actors;
use crate::pb::{self, GameEventType as Type, HandPlayerStatus, HandStatus};

/// The number of frames that the script fetches at once. Including all frames would make the page too large.
const FRAMES_PER_FETCH: usize = 10;
/// The maximum number of steps listed on one page. With uncapped raises, a hand can have thousands.
const LISTED_STEPS: usize = 250;

async fn history(visit: &Visit, id: &str) -> Answer<(pb::Hand, Vec<pb::GameEvent>, pb::TableSettings)> {
    let request = pb::GetHandHistoryRequest { hand_id: id.to_owned(), as_player: visit.as_player() };
    let history = call!(visit, histories.get_hand_history(request))?;
    let (hand, mut events) = (history.hand.unwrap_or_default(), history.events);
    let table = pb::GetTableRequest { table_id: hand.table_id.clone(), as_player: String::new() };
    let settings =
        call!(visit, tables.get_table(table)).ok().and_then(|answer| answer.table?.settings).unwrap_or_default();
    if settings.self_service {
        words::add_ids(&mut events);
    }
    Ok((hand, events, settings))
}

pub async fn page(visit: &Visit, id: &str) -> Answer {
    let (hand, events, settings) = history(visit, id).await?;
    let (table, is_over) = (words::table_name(&hand.table_id, Some(&settings)), hand.end_time.is_some());
    let verdict = evidence::check(visit, &hand).await;
    let content = html! {
        div.heading {
            div {
                h1 { "Hand " (hand.hand_number) " at " (links::table(visit, &hand.table_id, &table)) }
                p.muted {
                    "Razz " (words::stakes(hand.stakes)) " · " (words::time(visit, hand.start_time))
                    @if !hand.currency.is_empty() { " · " (hand.currency) }
                    @if hand.tournament_level > 0 { " · " (hand.level_in_words(&settings)) }
                    " · " code { (id) }
                }
            }
            div.buttons {
                (verdict.badge())
                @if is_over { (links::form(visit, "OpenDeck", "open-deck", "Open the deck", &[("hand_id", id)])) }
                @else { (links::form(visit, "VoidHand", "void", "Void this hand", &[("hand_id", id)])) }
            }
        }
        @if hand.status() == HandStatus::Voided {
            p.notice.warn {
                "This hand was voided" @if !hand.has_cards() { " while it waited for cuts" }
                ": " (words::text(&hand.void_reason)) (words::by(events.last().and_then(|void| void.actor.as_ref())))
            }
        }
        (replayer(visit, &hand, &steps(&events), settings.self_service))
        (panel("Evidence", Ok(verdict.details(visit, &hand))))
        @if matches!(hand.status(), HandStatus::Settled | HandStatus::PlayedOut) {
            (panel("Result", Ok(result(visit, &hand))))
            div.columns { (pots(&hand)) }
        }
    };
    Ok(layout::page(visit, &format!("Hand {} at {table}", hand.hand_number), &content))
}

/// Returns, as JSON, the batch of rendered frames that contains the step in the query.
pub async fn frames(visit: &Visit, id: &str) -> Answer {
    let (hand, events, settings) = history(visit, id).await?;
    let steps = steps(&events);
    let first = current(visit, &steps) / FRAMES_PER_FETCH * FRAMES_PER_FETCH;
    let frames = (first..steps.len())
        .take(FRAMES_PER_FETCH)
        .map(|index| (index, frame(visit, &hand, &steps, index, settings.self_service).0));
    Ok(http::file("application/json", serde_json::json!(frames.collect::<Vec<_>>()).to_string()))
}

/// Returns the index of the step in the query. Defaults to the step that deals the first cards.
fn current(visit: &Visit, steps: &[Step<'_>]) -> usize {
    let is_cut = steps.get(1).is_some_and(|step| step.event.r#type() == Type::DeckCut);
    visit.params.get("step").parse::<usize>().unwrap_or(1 + usize::from(is_cut)).min(steps.len().saturating_sub(1))
}

fn frame(visit: &Visit, hand: &pb::Hand, steps: &[Step<'_>], index: usize, shows_id: bool) -> Markup {
    let actions = LastActions::of(steps.iter().take(index + 1).flat_map(|step| step.events));
    html! {
        (felt::hand(&hand_after(hand, steps, index), &actions, visit.player(), shows_id))
        p.caption id="caption" { @if let Some(step) = steps.get(index) { (caption(step)) } }
    }
}

fn caption(step: &Step<'_>) -> Markup {
    html! {
        span {
            (words::event(step.event))
            @if let Some(actors) = actors::of_event(step.event) { " " small.actor { "by " (words::text(&actors)) } }
        }
        @if let Some(millis) = step.thinking_ms { " " small { (millis / 1000) "." (millis % 1000 / 100) " s" } }
    }
}

fn replayer(visit: &Visit, hand: &pb::Hand, steps: &[Step<'_>], shows_id: bool) -> Markup {
    let current = current(visit, steps);
    let is_street = |step: &Step<'_>| step.event.r#type() == Type::StreetDealt;
    let streets: Vec<_> = (0..steps.len()).filter(|index| is_street(&steps[*index])).map(|at| at.to_string()).collect();
    let first = current / LISTED_STEPS * LISTED_STEPS;
    html! {
        div.stage {
            div {
                div id="frame" { (frame(visit, hand, steps, current, shows_id)) }
                div.bar.controls {
                    button data-key="ShiftArrowLeft" aria-label="Previous street" { "«" }
                    button data-key="ArrowLeft" aria-label="Previous step" { "‹" }
                    input id="slider" type="range" aria-label="Step" max=(steps.len().saturating_sub(1)) value=(current)
                        autocomplete="off" data-streets=(streets.join(" "));
                    button.primary data-key="ArrowRight" aria-label="Next step" { "›" }
                    button data-key="ShiftArrowRight" aria-label="Next street" { "»" }
                }
                p.muted.keys { "Keys: ← → for steps, with Shift for streets, Home and End" }
            }
            section.panel.story {
                div.heading { h2 { "Steps" } small { "with thinking time" } }
                div.lines id="steps" {
                    @if first > 0 { a href={ "?step=" (first - 1) } { "Earlier steps" } }
                    @for (index, step) in steps.iter().enumerate().skip(first).take(LISTED_STEPS) {
                        a.street[is_street(step)] href={ "?step=" (index) } data-step=(index)
                            aria-current=[(index == current).then_some("step")] { (caption(step)) }
                    }
                    @if steps.len() > first + LISTED_STEPS {
                        a href={ "?step=" (first + LISTED_STEPS) } { "Later steps" }
                    }
                }
            }
        }
        script type="module" src="/assets/replay.js" {}
    }
}

fn result(visit: &Visit, hand: &pb::Hand) -> Markup {
    let row = |player: &pb::HandPlayer| {
        let low = match (player.status(), cards::low(player)) {
            (HandPlayerStatus::Folded, _) => "Folded".to_owned(),
            (HandPlayerStatus::Mucked, Some(low)) => format!("Mucked {low}"),
            (HandPlayerStatus::Mucked, None) => "Mucked".to_owned(),
            (_, low) => low.unwrap_or_else(|| "Not shown".to_owned()),
        };
        let id = links::player(visit, &player.player_id, &hand.currency);
        let who = html! { (id) " " small { (words::text(&player.display_name)) } };
        [who, cards::of_player(player, &hand.common_card), parts::plain(&low), words::gain(player.won - player.paid_in)]
    };
    parts::list(["Player", "Cards", "Low", "#Result"], hand.players.iter().map(row), "")
}

fn pots(hand: &pb::Hand) -> Markup {
    let account = |pot: &pb::Pot, put_in: &[i64]| {
        let row = |(player, put_in): (&pb::HandPlayer, &i64)| {
            let won = pot.winners.iter().find(|winner| winner.seat == player.seat);
            let who = html! {
                (words::name(&player.display_name, &player.player_id))
                @if player.status() == HandPlayerStatus::Folded { " " small { "folded" } }
            };
            [who, amount(*put_in), won.map(|won| amount(won.amount)).unwrap_or_default()]
        };
        let players = hand.players.iter().zip(put_in).filter(|(_, chips)| **chips > 0).map(row);
        let rake = [html! { "Rake" }, html! {}, amount(pot.rake)];
        let total = [html! { "Total" }, amount(pot.amount), amount(pot.amount)].map(|cell| html! { b { (cell) } });
        parts::list(["Player", "#Put in", "#Paid out"], players.chain([rake, total]), "")
    };
    html! {
        @for (index, (pot, put_in)) in hand.pots.iter().zip(contributions(hand)).enumerate() {
            (panel(&words::pot_name(index, hand.pots.len()), Ok(account(pot, &put_in))))
        }
    }
}
