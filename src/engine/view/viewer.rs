//! The viewer rule: who may see which down cards, and when (promise 3, R32). This file never reads a card.

use super::super::hand::Hand;
use super::super::hand::opening::CardKey;
use super::super::hand::player::Showing;
use super::super::rules::MuckedHands;
use super::super::values::player_id::PlayerId;
use super::super::values::seat::Seat;
use super::{Status, status};

/// Who sees a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Viewer {
    /// Anybody.
    Public,
    /// A player. They also see their own down cards.
    Player(PlayerId),
    /// An auditor who opens the deck. The hand must be over.
    Auditor,
}

/// How a viewer sees a player's down cards.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Sight {
    /// Not at all.
    Nothing,
    /// Like everybody, because they were shown.
    Open,
    /// In clear.
    Clear,
    /// Sealed to this key of the viewer.
    Sealed(CardKey),
}

impl Hand {
    /// How this viewer sees a player's down cards (R32). Everybody sees cards that were shown. Players always see their
    /// own. Once the hand is over, the players of the hand see mucked hands too, if the house rules allow it. Folded
    /// hands are shown to no other player. But where decks are opened, everybody sees everything in the end.
    ///
    /// A player who has given a key gets their own cards sealed to it. Mucked hands are not for them: nobody sees
    /// theirs, and they see nobody else's.
    pub fn sight(&self, viewer: &Viewer, seat: Seat) -> Sight {
        let Some(player) = self.player(seat) else { return Sight::Nothing };
        if player.showing() == Showing::Shown {
            return Sight::Open;
        }
        let status = status(self);
        let is_opened = status == Status::Settled && self.opening().settings.open_decks;
        if is_opened || *viewer == Viewer::Auditor {
            return Sight::Clear;
        }
        let afterwards = matches!(status, Status::PlayedOut | Status::Settled);
        let mucked = afterwards && player.showing() == Showing::Mucked;
        let own = if let Viewer::Player(id) = viewer { self.seat_of(id) } else { None };
        let Some(own) = own else { return Sight::Nothing };
        let told = mucked && self.rules().mucked_hands == MuckedHands::PlayersOfTheHand;
        match (self.card_key(own), self.card_key(seat)) {
            (Some(key), _) if own == seat => Sight::Sealed(key),
            (None, None) if own == seat || told => Sight::Clear,
            _ => Sight::Nothing,
        }
    }

    /// The key that the player has given.
    fn card_key(&self, seat: Seat) -> Option<CardKey> {
        self.opening().dealt_in.iter().find(|dealt| dealt.seat == seat)?.card_key.clone()
    }

    /// The positions in the deck of all cards that this viewer may see, in rising order.
    pub fn visible(&self, viewer: &Viewer) -> Vec<u8> {
        let told = self.players().filter(|(seat, _)| self.sight(viewer, *seat) != Sight::Nothing);
        let mut positions: Vec<u8> = self.revealed().chain(told.flat_map(|(_, player)| player.down())).collect();
        positions.sort_unstable();
        positions.dedup();
        positions
    }
}
