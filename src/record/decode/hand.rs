//! Decodes the events of a hand, and the proof of its cards.

use std::sync::Arc;

use super::table::{decode_cut_time, decode_settings};
use super::{
    Decoded, bad_field, decode_32_bytes, decode_chips, decode_currency, decode_each, decode_enum, decode_key,
    decode_name, decode_player, decode_pledge, decode_seat, require_field,
};
use crate::engine::{
    Award, Card, Chips, Cut, DealtIn, Event, Opening, Positions, RULES_REVISION, RecordedDeck, Seat, TimeUsed,
};
use crate::pb::record as pb;
use crate::pb::record::deck_secret::From;
use crate::pb::record::hand_event::Kind;
use crate::record::{OpenDeck, Proof};

pub(super) fn decode_event(kind: &Kind) -> Decoded<Event> {
    Ok(match kind {
        Kind::HandOpened(opened) => Event::HandOpened(Arc::new(decode_opening(opened)?)),
        Kind::CardDealt(dealt) => Event::CardDealt {
            seat: decode_seat("card_dealt.seat", dealt.seat)?,
            position: decode_position("card_dealt.position", dealt.position)?,
            card: dealt.card.map(|index| decode_card("card_dealt.card", Some(index))).transpose()?,
        },
        Kind::CommonCardDealt(dealt) => Event::CommonCardDealt {
            position: decode_position("common_card_dealt.position", dealt.position)?,
            card: decode_card("common_card_dealt.card", dealt.card)?,
        },
        Kind::AntePosted(posted) => Event::AntePosted {
            seat: decode_seat("ante_posted.seat", posted.seat)?,
            amount: decode_chips("ante_posted.amount", posted.amount)?,
        },
        Kind::ExcessReturned(returned) => Event::ExcessReturned {
            seat: decode_seat("excess_returned.seat", returned.seat)?,
            amount: decode_chips("excess_returned.amount", returned.amount)?,
        },
        Kind::ShowOffered(offered) => Event::ShowOffered { seat: decode_seat("show_offered.seat", offered.seat)? },
        Kind::HandShown(shown) => Event::HandShown {
            seat: decode_seat("hand_shown.seat", shown.seat)?,
            cards: decode_each("hand_shown.cards", &shown.cards, decode_shown_card)?,
        },
        Kind::HandMucked(mucked) => Event::HandMucked { seat: decode_seat("hand_mucked.seat", mucked.seat)? },
        Kind::PotAwarded(awarded) => Event::PotAwarded(decode_award(awarded)?),
        Kind::HandSettled(settled) => Event::HandSettled {
            stacks: decode_each("hand_settled.stacks", &settled.stacks, |stack| {
                Ok((decode_seat("seat", stack.seat)?, decode_chips("chips", stack.chips)?))
            })?,
            rake: decode_chips("hand_settled.rake", settled.rake)?,
        },
        Kind::HandVoided(voided) => Event::HandVoided { reason: voided.reason.as_str().into() },
        Kind::CutMade(made) => Event::CutMade {
            seat: decode_seat("cut_made.seat", made.seat)?,
            cut: Cut(decode_32_bytes("cut_made.cut", &made.cut)?),
            next_pledge: decode_pledge("cut_made.next_pledge", &made.next_pledge)?,
        },
        Kind::DeckCut(cut) => {
            let order = cut.positions[..].try_into().map_err(|_| bad_field("deck_cut.positions", "52 bytes"))?;
            Event::DeckCut { positions: Positions::new(order) }
        }
        by_player => decode_action(by_player)?,
    })
}

/// Decodes a player's action, or an event of the player's clock.
fn decode_action(kind: &Kind) -> Decoded<Event> {
    Ok(match kind {
        Kind::TimedOut(out) => Event::TimedOut { seat: decode_seat("timed_out.seat", out.seat)?, away: out.away },
        Kind::TimeBankUsed(used) => {
            Event::TimeBankUsed { seat: decode_seat("time_bank_used.seat", used.seat)?, millis: used.millis }
        }
        Kind::ClockRestarted(restarted) => {
            Event::ClockRestarted { seat: decode_seat("clock_restarted.seat", restarted.seat)? }
        }
        Kind::Folded(folded) => Event::Folded { seat: decode_seat("folded.seat", folded.seat)? },
        Kind::Checked(checked) => Event::Checked { seat: decode_seat("checked.seat", checked.seat)? },
        Kind::Called(wager) => {
            let (seat, to, all_in) = decode_wager(["called.seat", "called.to"], wager)?;
            Event::Called { seat, to, all_in }
        }
        Kind::BroughtIn(wager) => {
            let (seat, to, all_in) = decode_wager(["brought_in.seat", "brought_in.to"], wager)?;
            Event::BroughtIn { seat, to, all_in }
        }
        Kind::Completed(wager) => {
            let (seat, to, all_in) = decode_wager(["completed.seat", "completed.to"], wager)?;
            Event::Completed { seat, to, all_in }
        }
        Kind::BetMade(wager) => {
            let (seat, to, all_in) = decode_wager(["bet_made.seat", "bet_made.to"], wager)?;
            Event::BetMade { seat, to, all_in }
        }
        Kind::Raised(wager) => {
            let (seat, to, all_in) = decode_wager(["raised.seat", "raised.to"], wager)?;
            Event::Raised { seat, to, all_in }
        }
        _ => return Err(bad_field("kind", "an event of a hand")),
    })
}

fn decode_wager([seat_field, to_field]: [&'static str; 2], wager: &pb::Wager) -> Decoded<(Seat, Chips, bool)> {
    Ok((decode_seat(seat_field, wager.seat)?, decode_chips(to_field, wager.to)?, wager.all_in))
}

fn decode_opening(opened: &pb::HandOpened) -> Decoded<Opening> {
    let dealt_in = |dealt: &pb::DealtIn| {
        Ok(DealtIn {
            seat: decode_seat("seat", dealt.seat)?,
            player: decode_player("player_id", &dealt.player_id)?,
            stack: decode_chips("stack", dealt.stack)?,
            card_key: decode_key("card_key", &dealt.card_key)?,
            name: decode_name("display_name", &dealt.display_name)?,
            cut_pledge: decode_pledge("cut_pledge", &dealt.cut_pledge)?,
        })
    };

    let time_used = |used: &pb::TimeUsed| {
        let missed_turns = u8::try_from(used.missed_turns).map_err(|_| bad_field("missed_turns", "at most 255"))?;
        Ok((decode_seat("seat", used.seat)?, TimeUsed { bank_ms: used.bank_ms, missed_turns }))
    };

    if !(1..=RULES_REVISION).contains(&opened.rules_revision) {
        return Err(bad_field("hand_opened.rules_revision", "a revision that this format has"));
    }
    let has_cut_time = opened.cut_time_ms != 0;
    let has_pledge = opened.dealt_in.iter().any(|dealt| !dealt.cut_pledge.is_empty());
    if has_cut_time != has_pledge {
        return Err(bad_field("hand_opened.cut_time_ms", "set if a seat has a cut_pledge, and only then"));
    }

    Ok(Opening {
        number: opened.number,
        rules_revision: opened.rules_revision,
        settings: decode_settings(
            "hand_opened.settings",
            require_field("hand_opened.settings", opened.settings.as_ref())?,
        )?,
        dealt_in: decode_each("hand_opened.dealt_in", &opened.dealt_in, dealt_in)?,
        time_used: decode_each("hand_opened.time_used", &opened.time_used, time_used)?,
        bond: decode_commitment(opened)?,
        currency: decode_currency("hand_opened.currency", &opened.currency)?,
        level: (opened.level > 0).then_some(opened.level),
        cut_time_ms: decode_cut_time("hand_opened.cut_time_ms", opened.cut_time_ms, opened.settings.as_ref())?,
    })
}

fn decode_commitment(opened: &pb::HandOpened) -> Decoded<RecordedDeck> {
    Ok(RecordedDeck {
        origin: decode_enum("hand_opened.deck_origin", opened.deck_origin)?,
        root: decode_32_bytes("hand_opened.root", &opened.root)?,
    })
}

fn decode_award(awarded: &pb::PotAwarded) -> Decoded<Award> {
    let share = |share: &pb::Share| Ok((decode_seat("seat", share.seat)?, decode_chips("chips", share.chips)?));
    let pot = u8::try_from(awarded.pot).ok().filter(|&pot| usize::from(pot) < Seat::COUNT);
    Ok(Award {
        pot: pot.ok_or_else(|| bad_field("pot_awarded.pot", "from 0 to 7"))?,
        amount: decode_chips("pot_awarded.amount", awarded.amount)?,
        rake: decode_chips("pot_awarded.rake", awarded.rake)?,
        shares: decode_each("pot_awarded.shares", &awarded.shares, share)?,
    })
}

fn decode_shown_card(shown: &pb::ShownCard) -> Decoded<(u8, Card)> {
    Ok((decode_position("position", shown.position)?, decode_card("card", shown.card)?))
}

fn decode_card(field: &'static str, index: Option<u32>) -> Decoded<Card> {
    let card = u8::try_from(require_field(field, index)?).ok().and_then(Card::from_index);
    card.ok_or_else(|| bad_field(field, "from 0 to 51"))
}

fn decode_position(field: &'static str, position: u32) -> Decoded<u8> {
    let position = u8::try_from(position).ok().filter(|&position| usize::from(position) < Card::COUNT);
    position.ok_or_else(|| bad_field(field, "from 0 to 51"))
}

/// Decodes a record's card proof. `revealed` is the number of cards that the record's events reveal.
pub(super) fn decode_proof(message: &pb::HandRecord, revealed: usize) -> Decoded<Proof> {
    let salts = split_into_chunks("salts", &message.salts)?;
    if salts.len() != revealed {
        return Err(bad_field("salts", "16 bytes for each card that the events reveal"));
    }
    let nodes = split_into_chunks("proof_nodes", &message.proof_nodes)?;
    Ok(Proof { salts, nodes, deck: message.deck.as_ref().map(decode_open_deck).transpose()? })
}

fn split_into_chunks<const N: usize>(field: &'static str, bytes: &[u8]) -> Decoded<Vec<[u8; N]>> {
    let (chunks, rest) = bytes.as_chunks();
    if rest.is_empty() {
        Ok(chunks.to_vec())
    } else {
        Err(bad_field(field, "complete: 16 bytes for each salt, 32 for each node"))
    }
}

fn decode_open_deck(deck: &pb::DeckSecret) -> Decoded<OpenDeck> {
    Ok(match require_field("deck.from", deck.from.as_ref())? {
        From::Seed(seed) => OpenDeck::Seed(decode_32_bytes("deck.seed", seed)?),
        From::Script(script) => OpenDeck::Script {
            order: decode_card_order(&script.order)?,
            salts_key: decode_32_bytes("deck.script.salts_key", &script.salts_key)?,
        },
    })
}

fn decode_card_order(bytes: &[u8]) -> Decoded<Vec<Card>> {
    let cards: Option<Vec<Card>> = bytes.iter().map(|&index| Card::from_index(index)).collect();
    let whole = cards.filter(|cards| cards.len() == Card::COUNT);
    whole.ok_or_else(|| bad_field("deck.script.order", "52 cards, each from 0 to 51"))
}
