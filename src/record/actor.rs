//! Identifies who requested a record: the dealer, a player or a platform.

use std::fmt;

/// The actor name for commands that the dealer issues automatically.
pub(crate) const DEALER: &str = "dealer";

/// The prefix of the actor name for a player's own requests. The player's ID follows it.
pub(crate) const PLAYER: &str = "player:";

/// The parsed form of [`Origin::actor`](super::Origin::actor).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Actor<'a> {
    Dealer,
    /// A player, with the unvalidated ID from the record.
    Player(&'a str),
    /// Any other actor name, because a program that embeds the dealer can choose its own.
    Platform,
}

impl Actor<'_> {
    pub(crate) fn parse(actor: &str) -> Actor<'_> {
        if actor == DEALER { Actor::Dealer } else { actor.strip_prefix(PLAYER).map_or(Actor::Platform, Actor::Player) }
    }
}

impl fmt::Display for Actor<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Actor::Dealer => f.write_str("the dealer"),
            Actor::Player(id) => write!(f, "the player {id:.64}"),
            Actor::Platform => f.write_str("a platform"),
        }
    }
}
