//! Decides who may see which down cards, and when (R32, and promise 3 in `docs/guarantees.md`). This module never reads
//! a card.

use super::{Status, hand_status};
use crate::engine::hand::Hand;
use crate::engine::hand::opening::CardKey;
use crate::engine::hand::player::ShowdownStatus;
use crate::engine::rules::MuckedHands;
use crate::engine::values::player::PlayerId;
use crate::engine::values::seat::Seat;

/// The person for whom a view of a hand is built.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Viewer {
    /// Any viewer without special access.
    Public,
    /// A player, who also sees their own down cards.
    Player(PlayerId),
    /// An auditor who opens the deck, which is allowed only after the hand has ended.
    Auditor,
}

/// The form in which a viewer may see a player's down cards.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CardVisibility {
    /// The viewer may not see the cards.
    Nothing,
    /// The player has shown the cards, so everyone sees them.
    Open,
    /// The player has not shown the cards, but this viewer may see them unencrypted.
    Clear,
    /// The viewer receives the cards encrypted for their card key.
    Sealed(CardKey),
}

impl Hand {
    /// Returns the form in which `viewer` may see the down cards at `seat` (R32). Everyone sees cards that were shown,
    /// and players always see their own. Once play has finished, those who were dealt in also see mucked cards if the
    /// house rules allow it. Folded cards stay hidden from other players, except at a table with `open_decks`, where
    /// all cards become public at settlement.
    ///
    /// A player with a card key receives their own cards encrypted. Such a player cannot see other players' mucked
    /// cards, and other players cannot see theirs.
    pub fn sight(&self, viewer: &Viewer, seat: Seat) -> CardVisibility {
        let Some(player) = self.player(seat) else { return CardVisibility::Nothing };
        if player.showing() == ShowdownStatus::Shown {
            return CardVisibility::Open;
        }

        let status = hand_status(self);
        let is_opened = status == Status::Settled && self.opening().settings.open_decks;
        if is_opened || *viewer == Viewer::Auditor {
            return CardVisibility::Clear;
        }

        let afterwards = matches!(status, Status::PlayedOut | Status::Settled);
        let mucked = afterwards && player.showing() == ShowdownStatus::Mucked;
        let own = if let Viewer::Player(id) = viewer { self.seat_of(id) } else { None };
        let Some(own) = own else { return CardVisibility::Nothing };

        let sees_mucked = mucked && self.rules().mucked_hands == MuckedHands::PlayersOfTheHand;
        match (self.card_key(own), self.card_key(seat)) {
            (Some(key), _) if own == seat => CardVisibility::Sealed(key),
            (None, None) if own == seat || sees_mucked => CardVisibility::Clear,
            _ => CardVisibility::Nothing,
        }
    }

    /// Returns the card key of the player at `seat`, if they have one.
    fn card_key(&self, seat: Seat) -> Option<CardKey> {
        self.opening().dealt_in.iter().find(|dealt| dealt.seat == seat)?.card_key.clone()
    }

    /// Returns the deck positions of all cards that `viewer` may see, in ascending order.
    pub fn visible(&self, viewer: &Viewer) -> Vec<u8> {
        let visible_players = self.players().filter(|(seat, _)| self.sight(viewer, *seat) != CardVisibility::Nothing);
        let mut positions: Vec<u8> =
            self.revealed().chain(visible_players.flat_map(|(_, player)| player.down())).collect();
        positions.sort_unstable();
        positions.dedup();
        positions
    }
}
