//! Lists the actions of a proved hand, each with the actor and the time that the house has signed.

use crate::dealer::Attribution;
use crate::engine::{Event, Hand};
use crate::evidence::CheckedHand;
use crate::grpc::actor_to_proto;
use crate::history::{GameEventKind, KnownCards, hand_game_events, rfc3339};
use crate::lists::actors::describe_actor;
use crate::text::escape_for_terminal;

pub(super) const UNPROVED: &str =
    "That these callers sent the requests. The house has signed their names, but the callers sign nothing.";

pub(super) fn describe_actions(checked: &CheckedHand) -> Vec<String> {
    let mut lines = vec!["The signed actions:".to_owned()];
    let mut hand = Hand::default();

    for record in &checked.records {
        // A request causes only the first action of its record. Later ones, such as a muck, follow from the rules.
        // A cut is not an action, so nothing that follows it in its record belongs to the player who cut.
        let is_cut = matches!(record.events.first(), Some(Event::CutMade { .. }));
        let mut requester = (!is_cut).then(|| Attribution::Direct(record.origin.clone()));

        // The hand has been verified, so its events apply.
        for event in hand_game_events(&mut hand, record.origin.at, &record.events).unwrap_or_default() {
            let deed = event.deed(&KnownCards::default());
            let line = match event.what {
                GameEventKind::StreetDealt(_) => format!("  {deed}"),
                GameEventKind::HandStarted(..)
                | GameEventKind::Acted { .. }
                | GameEventKind::HandSettled(_)
                | GameEventKind::HandVoided(_) => {
                    let who = event.about.map_or_default(|(seat, player)| format!("Seat {seat} ({player}) "));
                    let by = describe_actor(&actor_to_proto(&requester.take().unwrap_or(Attribution::Dealer)));
                    format!("    {}  {who}{deed}  [by {by}]", rfc3339(event.at))
                }
                _ => continue,
            };
            lines.push(escape_for_terminal(&line).into_owned());
        }
    }
    lines
}
