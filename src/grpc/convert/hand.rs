//! Converts a view of a hand into an API message. The view contains only what its viewer may see.

use std::time::Duration;

use super::scalars::{chips_to_i64, display_name, saturating_i32, seat_number};
use crate::dealer::{CutWait, HandResponse, Turn, TurnClock};
use crate::engine::{Card, Chips, Legal, Low, SeatView, ShowdownStatus, Standing, Status, View};
use crate::pb::{self, Coded, timestamp};

/// The placeholder for a card that the viewer may not see.
pub(super) const HIDDEN_CARD: &str = "??";

/// The number of down cards that a player is dealt before the up cards.
const INITIAL_DOWN_CARDS: usize = 2;

/// The number of cards in a complete low.
const LOW_CARDS: usize = 5;

pub fn hand_to_proto(answer: &HandResponse) -> pb::Hand {
    let view = &answer.view;
    if view.seats.is_empty() {
        // The view has no seats while the spectator delay hides the whole hand, so return only the hand's identifiers.
        let hand_id = answer.id.to_string();
        let table_id = answer.table.to_string();
        return pb::Hand { hand_id, table_id, hand_number: saturating_i32(view.number), ..pb::Hand::default() };
    }

    let (status, void_reason) = hand_status(&view.status);
    let has_cards = view.seats.iter().any(|seat| seat.down_count > 0);
    let turn = view.seats.iter().find(|seat| Some(seat.seat) == view.legal.seat);

    pb::Hand {
        hand_id: answer.id.to_string(),
        table_id: answer.table.to_string(),
        hand_number: saturating_i32(view.number),
        seq: saturating_i32(answer.tip.seq.0),
        status: status.into(),
        street: if has_cards { view.street.code() } else { pb::Street::Unspecified.into() },
        turn: turn.map(|seat| build_turn_message(seat.player.as_str(), seat.wager, &view.legal, answer.clock)),
        players: view.seats.iter().map(|seat| hand_player(answer, seat)).collect(),
        pots: pots_to_proto(view),
        total_pot: chips_to_i64(view.total_pot),
        common_card: view.common.map_or_default(|card| card.to_string()),
        result: view.result_in_words(),
        rake: chips_to_i64(view.awards.iter().map(|award| award.rake).sum()),
        stakes: Some(pb::stakes(&view.stakes)),
        confidential: view.confidential || answer.sealed.is_some(),
        start_time: Some(timestamp(answer.began_at)),
        end_time: answer.ended_at.map(timestamp),
        settle_time: answer.settles_at.map(timestamp),
        void_reason,
        deck_root: view.deck_root.to_vec(),
        record_hash: answer.tip.hash.0.to_vec(),
        currency: view.currency.as_str().to_owned(),
        tournament_level: view.level.map_or(0, |level| saturating_i32(level.into())),
        cut: answer.cut.as_deref().map(cut_wait_to_proto),
    }
}

fn cut_wait_to_proto(wait: &CutWait) -> pb::HandCut {
    let awaited = wait
        .awaited
        .iter()
        .map(|(seat, pledge)| pb::AwaitedCut { seat: seat_number(*seat), pledge: pledge.bytes().to_vec() });
    pb::HandCut {
        opening: wait.opening.0.to_vec(),
        deadline: Some(timestamp(wait.deadline)),
        awaited: awaited.collect(),
    }
}

fn hand_status(status: &Status) -> (pb::HandStatus, String) {
    match status {
        Status::Playing => (pb::HandStatus::Playing, String::new()),
        Status::PlayedOut => (pb::HandStatus::PlayedOut, String::new()),
        Status::Settled => (pb::HandStatus::Settled, String::new()),
        Status::Voided(reason) => (pb::HandStatus::Voided, reason.clone()),
    }
}

pub fn turn_to_proto(turn: &Turn) -> pb::Turn {
    build_turn_message(turn.player.as_str(), turn.wager, &turn.legal, turn.clock)
}

fn build_turn_message(player: &str, wager: Chips, legal: &Legal, clock: Option<TurnClock>) -> pb::Turn {
    let duration = |time: Duration| time.try_into().ok();
    let legal_actions = legal.offers().map(|offer| pb::LegalAction {
        action: offer.action.code(),
        chips: chips_to_i64(offer.to.less(wager)),
        total_bet: chips_to_i64(offer.to),
        all_in: offer.all_in,
    });
    pb::Turn {
        player_id: player.to_owned(),
        seat: legal.seat.map_or(0, seat_number),
        legal_actions: legal_actions.collect(),
        deadline: clock.map(|clock| timestamp(clock.deadline)),
        time_left: clock.and_then(|clock| duration(clock.left)),
        time_bank: clock.filter(|clock| !clock.bank.is_zero()).and_then(|clock| duration(clock.bank)),
    }
}

fn hand_player(answer: &HandResponse, seat: &SeatView) -> pb::HandPlayer {
    let shares = answer.view.awards.iter().flat_map(|award| &award.shares);
    let sealed = answer.sealed.as_ref().filter(|(at, _)| *at == seat.seat);

    pb::HandPlayer {
        seat: seat_number(seat.seat),
        player_id: seat.player.as_str().to_owned(),
        display_name: display_name(seat.name.as_ref()),
        status: player_status(seat).into(),
        stack: chips_to_i64(seat.stack),
        bet: chips_to_i64(seat.wager),
        last_action: seat.last_action.map(Coded::code),
        cards: cards_in_deal_order(seat),
        best_hand: seat.best_hand.clone().unwrap_or_default(),
        low_rank: low_rank(seat, answer.view.common),
        low_cards: low_cards(seat, answer.view.common),
        starting_stack: chips_to_i64(seat.brought),
        paid_in: chips_to_i64(seat.put_in),
        won: chips_to_i64(shares.filter(|share| share.0 == seat.seat).map(|share| share.1).sum()),
        sealed_cards: sealed.map_or_default(|(_, text)| text.clone()),
    }
}

const fn player_status(seat: &SeatView) -> pb::HandPlayerStatus {
    match (seat.standing, seat.showing) {
        (Standing::Folded, _) => pb::HandPlayerStatus::Folded,
        (_, ShowdownStatus::Shown) => pb::HandPlayerStatus::Shown,
        (_, ShowdownStatus::Mucked) => pb::HandPlayerStatus::Mucked,
        (Standing::In | Standing::AllIn, ShowdownStatus::Waiting | ShowdownStatus::Offered) => pb::HandPlayerStatus::In,
    }
}

/// Returns a seat's cards in dealing order: two down, up to four up, and one down.
fn cards_in_deal_order(seat: &SeatView) -> Vec<String> {
    let down = |index: usize| seat.down.get(index).map_or_else(|| HIDDEN_CARD.to_owned(), |card| card.to_text());
    let (first, last) = (0..seat.down_count.min(INITIAL_DOWN_CARDS), INITIAL_DOWN_CARDS..seat.down_count);
    first.map(down).chain(seat.board.iter().copied().map(Card::to_text)).chain(last.map(down)).collect()
}

/// Returns the cards of a seat's best low. Only visible cards are used, so the result reveals nothing about hidden
/// ones.
fn low_cards(seat: &SeatView, common: Option<Card>) -> Vec<String> {
    let (first, last) = seat.down.split_at(seat.down.len().min(INITIAL_DOWN_CARDS));
    let visible = first.iter().chain(&seat.board).chain(last).copied().chain(common);
    let mut cards = Vec::with_capacity(LOW_CARDS);
    cards.extend(Low::best_cards(visible).map(Card::to_text));
    cards
}

fn low_rank(seat: &SeatView, common: Option<Card>) -> i32 {
    Low::rank_of(seat.down.iter().chain(&seat.board).copied().chain(common).collect()).map_or(0, i32::from)
}

fn pots_to_proto(view: &View) -> Vec<pb::Pot> {
    let pots = view.pots.iter().enumerate().map(|(index, pot)| {
        let award = view.awards.iter().find(|award| usize::from(award.pot) == index);
        let shares = award.map_or_default(|award| &award.shares[..]);
        let winners = shares
            .iter()
            .map(|&(seat, amount)| pb::PotWinner { seat: seat_number(seat), amount: chips_to_i64(amount) });
        pb::Pot {
            amount: chips_to_i64(pot.amount),
            seats: pot.seats.iter().map(seat_number).collect(),
            rake: award.map_or(0, |award| chips_to_i64(award.rake)),
            winners: winners.collect(),
        }
    });
    pots.collect()
}
