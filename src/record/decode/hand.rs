//! Decodes the events of a hand.

use std::sync::Arc;

use super::settings::{cut_time, settings};
use super::{Read, bytes_32, chips, coded, currency, each, fault, given, key, name, player, pledge, seat};
use crate::engine::{
    Award, Card, Chips, Cut, DealtIn, DeckBond, Event, Opening, Positions, RULES_REVISION, Seat, TimeUsed,
};
use crate::pb::record as pb;
use crate::pb::record::hand_event::Kind;

pub(super) fn event(kind: &Kind) -> Read<Event> {
    Ok(match kind {
        Kind::HandOpened(opened) => Event::HandOpened(Arc::new(opening(opened)?)),
        Kind::CardDealt(dealt) => Event::CardDealt {
            seat: seat("card_dealt.seat", dealt.seat)?,
            position: position("card_dealt.position", dealt.position)?,
            card: dealt.card.map(|index| card("card_dealt.card", Some(index))).transpose()?,
        },
        Kind::CommonCardDealt(dealt) => Event::CommonCardDealt {
            position: position("common_card_dealt.position", dealt.position)?,
            card: card("common_card_dealt.card", dealt.card)?,
        },
        Kind::AntePosted(posted) => Event::AntePosted {
            seat: seat("ante_posted.seat", posted.seat)?,
            amount: chips("ante_posted.amount", posted.amount)?,
        },
        Kind::ExcessReturned(returned) => Event::ExcessReturned {
            seat: seat("excess_returned.seat", returned.seat)?,
            amount: chips("excess_returned.amount", returned.amount)?,
        },
        Kind::ShowOffered(offered) => Event::ShowOffered { seat: seat("show_offered.seat", offered.seat)? },
        Kind::HandShown(shown) => Event::HandShown {
            seat: seat("hand_shown.seat", shown.seat)?,
            cards: each("hand_shown.cards", &shown.cards, shown_card)?,
        },
        Kind::HandMucked(mucked) => Event::HandMucked { seat: seat("hand_mucked.seat", mucked.seat)? },
        Kind::PotAwarded(awarded) => Event::PotAwarded(award(awarded)?),
        Kind::HandSettled(settled) => Event::HandSettled {
            stacks: each("hand_settled.stacks", &settled.stacks, |stack| {
                Ok((seat("seat", stack.seat)?, chips("chips", stack.chips)?))
            })?,
            rake: chips("hand_settled.rake", settled.rake)?,
        },
        Kind::HandVoided(voided) => Event::HandVoided { reason: voided.reason.as_str().into() },
        Kind::CutMade(made) => Event::CutMade {
            seat: seat("cut_made.seat", made.seat)?,
            cut: Cut(bytes_32("cut_made.cut", &made.cut)?),
            next_pledge: pledge("cut_made.next_pledge", &made.next_pledge)?,
        },
        Kind::DeckCut(cut) => {
            let order = cut.positions[..].try_into().map_err(|_| fault("deck_cut.positions", "52 bytes"))?;
            Event::DeckCut { positions: Positions::new(order) }
        }
        by_player => action(by_player)?,
    })
}

/// Decodes a player's action, or an event of the player's clock.
fn action(kind: &Kind) -> Read<Event> {
    Ok(match kind {
        Kind::TimedOut(out) => Event::TimedOut { seat: seat("timed_out.seat", out.seat)?, away: out.away },
        Kind::TimeBankUsed(used) => {
            Event::TimeBankUsed { seat: seat("time_bank_used.seat", used.seat)?, millis: used.millis }
        }
        Kind::ClockRestarted(restarted) => {
            Event::ClockRestarted { seat: seat("clock_restarted.seat", restarted.seat)? }
        }
        Kind::Folded(folded) => Event::Folded { seat: seat("folded.seat", folded.seat)? },
        Kind::Checked(checked) => Event::Checked { seat: seat("checked.seat", checked.seat)? },
        Kind::Called(wager) => {
            let (seat, to, all_in) = wagered(["called.seat", "called.to"], wager)?;
            Event::Called { seat, to, all_in }
        }
        Kind::BroughtIn(wager) => {
            let (seat, to, all_in) = wagered(["brought_in.seat", "brought_in.to"], wager)?;
            Event::BroughtIn { seat, to, all_in }
        }
        Kind::Completed(wager) => {
            let (seat, to, all_in) = wagered(["completed.seat", "completed.to"], wager)?;
            Event::Completed { seat, to, all_in }
        }
        Kind::BetMade(wager) => {
            let (seat, to, all_in) = wagered(["bet_made.seat", "bet_made.to"], wager)?;
            Event::BetMade { seat, to, all_in }
        }
        Kind::Raised(wager) => {
            let (seat, to, all_in) = wagered(["raised.seat", "raised.to"], wager)?;
            Event::Raised { seat, to, all_in }
        }
        _ => return Err(fault("kind", "an event of a hand")),
    })
}

fn wagered([seat_field, to_field]: [&'static str; 2], wager: &pb::Wager) -> Read<(Seat, Chips, bool)> {
    Ok((seat(seat_field, wager.seat)?, chips(to_field, wager.to)?, wager.all_in))
}

fn opening(opened: &pb::HandOpened) -> Read<Opening> {
    let dealt_in = |dealt: &pb::DealtIn| {
        Ok(DealtIn {
            seat: seat("seat", dealt.seat)?,
            player: player("player_id", &dealt.player_id)?,
            stack: chips("stack", dealt.stack)?,
            card_key: key("card_key", &dealt.card_key)?,
            name: name("display_name", &dealt.display_name)?,
            cut_pledge: pledge("cut_pledge", &dealt.cut_pledge)?,
        })
    };
    let time_used = |used: &pb::TimeUsed| {
        let missed_turns = u8::try_from(used.missed_turns).map_err(|_| fault("missed_turns", "at most 255"))?;
        Ok((seat("seat", used.seat)?, TimeUsed { bank_ms: used.bank_ms, missed_turns }))
    };
    if !(1..=RULES_REVISION).contains(&opened.rules_revision) {
        return Err(fault("hand_opened.rules_revision", "a revision that this format has"));
    }
    if (opened.cut_time_ms == 0) != opened.dealt_in.iter().all(|dealt| dealt.cut_pledge.is_empty()) {
        return Err(fault("hand_opened.cut_time_ms", "set if a seat has a cut_pledge, and only then"));
    }
    Ok(Opening {
        number: opened.number,
        rules_revision: opened.rules_revision,
        settings: settings("hand_opened.settings", given("hand_opened.settings", opened.settings.as_ref())?)?,
        dealt_in: each("hand_opened.dealt_in", &opened.dealt_in, dealt_in)?,
        time_used: each("hand_opened.time_used", &opened.time_used, time_used)?,
        bond: bond(opened)?,
        currency: currency("hand_opened.currency", &opened.currency)?,
        level: (opened.level > 0).then_some(opened.level),
        cut_time_ms: cut_time("hand_opened.cut_time_ms", opened.cut_time_ms, opened.settings.as_ref())?,
    })
}

fn bond(opened: &pb::HandOpened) -> Read<DeckBond> {
    Ok(DeckBond {
        origin: coded("hand_opened.deck_origin", opened.deck_origin)?,
        root: bytes_32("hand_opened.root", &opened.root)?,
    })
}

fn award(awarded: &pb::PotAwarded) -> Read<Award> {
    let share = |share: &pb::Share| Ok((seat("seat", share.seat)?, chips("chips", share.chips)?));
    let pot = u8::try_from(awarded.pot).ok().filter(|&pot| usize::from(pot) < Seat::COUNT);
    Ok(Award {
        pot: pot.ok_or_else(|| fault("pot_awarded.pot", "from 0 to 7"))?,
        amount: chips("pot_awarded.amount", awarded.amount)?,
        rake: chips("pot_awarded.rake", awarded.rake)?,
        shares: each("pot_awarded.shares", &awarded.shares, share)?,
    })
}

fn shown_card(shown: &pb::ShownCard) -> Read<(u8, Card)> {
    Ok((position("position", shown.position)?, card("card", shown.card)?))
}

fn card(field: &'static str, index: Option<u32>) -> Read<Card> {
    let card = u8::try_from(given(field, index)?).ok().and_then(Card::from_index);
    card.ok_or_else(|| fault(field, "from 0 to 51"))
}

fn position(field: &'static str, position: u32) -> Read<u8> {
    let position = u8::try_from(position).ok().filter(|&position| usize::from(position) < Card::COUNT);
    position.ok_or_else(|| fault(field, "from 0 to 51"))
}
