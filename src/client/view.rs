//! Converts a hand from the API back into the engine's `View`, for simulated players.

use crate::engine::pots::Pot;
use crate::engine::{
    Action, Award, Card, Chips, Currency, Legal, Offer, PlayerId, PlayerName, Seat, SeatView, ShowdownStatus, Standing,
    Status, Street, View,
};
use crate::pb::{self, Coded, read_stakes};

/// Converts a `Hand` message to the engine's view, or returns `None` if the message is invalid.
///
/// The message does not record the order in which the players showed their cards, so the view lists them in seat order.
pub fn view_of(hand: &pb::Hand) -> Option<View> {
    let seats: Vec<SeatView> = hand.players.iter().map(decode_seat_view).collect::<Option<_>>()?;
    let shown = seats.iter().filter(|seat| seat.showing == ShowdownStatus::Shown).map(|seat| seat.seat);
    // A hand that is waiting for its cut has no cards and no street. Use third street in that case.
    let has_no_cards = !seats.is_empty() && seats.iter().all(|seat| seat.down_count == 0);
    let street = Street::of_code(hand.street).or(has_no_cards.then_some(Street::Third))?;

    Some(View {
        number: u64::try_from(hand.hand_number).ok()?,
        stakes: read_stakes(hand.stakes.as_ref()?)?,
        currency: if hand.currency.is_empty() { Currency::default() } else { Currency::new(&hand.currency)? },
        level: u32::try_from(hand.tournament_level).ok().filter(|&level| level > 0),
        status: decode_status(hand)?,
        street,
        shown_order: shown.collect(),
        seats,
        common: match hand.common_card.as_str() {
            "" => None,
            card => Some(card.parse().ok()?),
        },
        pots: hand.pots.iter().map(decode_pot).collect::<Option<_>>()?,
        total_pot: Chips::new(hand.total_pot)?,
        legal: hand.turn.as_ref().map_or(Some(Legal::default()), decode_legal_actions)?,
        deck_root: hand.deck_root.as_slice().try_into().ok()?,
        confidential: hand.confidential,
        awards: decode_awards(&hand.pots)?,
        have_terms_changed: false,
    })
}

fn decode_seat(number: i32) -> Option<Seat> {
    Seat::new(u8::try_from(number).ok()?)
}

fn decode_status(hand: &pb::Hand) -> Option<Status> {
    match pb::HandStatus::try_from(hand.status).ok()? {
        pb::HandStatus::Unspecified => None,
        pb::HandStatus::Playing => Some(Status::Playing),
        pb::HandStatus::PlayedOut => Some(Status::PlayedOut),
        pb::HandStatus::Settled => Some(Status::Settled),
        pb::HandStatus::Voided => Some(Status::Voided(hand.void_reason.clone())),
    }
}

/// Returns whether the card at this index is dealt face down, as the first two and the seventh are.
fn is_down_card(index: usize) -> bool {
    !(2..6).contains(&index)
}

fn decode_seat_view(player: &pb::HandPlayer) -> Option<SeatView> {
    let stack = Chips::new(player.stack)?;
    let (standing, showing) = match pb::HandPlayerStatus::try_from(player.status).ok()? {
        pb::HandPlayerStatus::Unspecified => return None,
        pb::HandPlayerStatus::Folded => (Standing::Folded, ShowdownStatus::Waiting),
        pb::HandPlayerStatus::Shown => (Standing::In, ShowdownStatus::Shown),
        pb::HandPlayerStatus::Mucked => (Standing::In, ShowdownStatus::Mucked),
        pb::HandPlayerStatus::In if stack.is_zero() => (Standing::AllIn, ShowdownStatus::Waiting),
        pb::HandPlayerStatus::In => (Standing::In, ShowdownStatus::Waiting),
    };

    let mut board = Vec::new();
    let mut down = Vec::new();
    let mut down_count = 0;
    for (index, card) in player.cards.iter().enumerate() {
        let list = if is_down_card(index) { &mut down } else { &mut board };
        down_count += usize::from(is_down_card(index));
        if card != "??" {
            list.push(card.parse::<Card>().ok()?);
        }
    }

    Some(SeatView {
        seat: decode_seat(player.seat)?,
        player: PlayerId::new(&player.player_id)?,
        name: PlayerName::new(&player.display_name),
        brought: Chips::new(player.starting_stack)?,
        stack,
        wager: Chips::new(player.bet)?,
        put_in: Chips::new(player.paid_in)?,
        standing,
        board,
        down_count,
        down,
        showing,
        last_action: player.last_action.and_then(Coded::of_code),
        has_missed_turns: false,
        best_hand: Some(player.best_hand.clone()).filter(|words| !words.is_empty()),
    })
}

fn decode_pot(pot: &pb::Pot) -> Option<Pot> {
    let seats = pot.seats.iter().map(|&number| decode_seat(number)).collect::<Option<_>>()?;
    Some(Pot { amount: Chips::new(pot.amount)?, seats })
}

fn decode_legal_actions(turn: &pb::Turn) -> Option<Legal> {
    let mut offers = Vec::new();
    for legal in &turn.legal_actions {
        let action = Action::of_code(legal.action)?;
        let to = Chips::new(legal.total_bet)?;
        offers.push(Offer { action, to, all_in: legal.all_in });
    }
    Some(Legal::of(decode_seat(turn.seat), offers.into_iter()))
}

/// Returns the awards in the order that they were made, from the last side pot to the main pot.
fn decode_awards(pots: &[pb::Pot]) -> Option<Vec<Award>> {
    let mut awards = Vec::new();
    for (index, pot) in pots.iter().enumerate().rev().filter(|(_, pot)| !pot.winners.is_empty()) {
        let shares = pot.winners.iter().map(|winner| Some((decode_seat(winner.seat)?, Chips::new(winner.amount)?)));
        awards.push(Award {
            pot: u8::try_from(index).ok()?,
            amount: Chips::new(pot.amount)?,
            rake: Chips::new(pot.rake)?,
            shares: shares.collect::<Option<_>>()?,
        });
    }
    Some(awards)
}
