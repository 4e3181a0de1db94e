//! Whose request a record comes from.

use std::fmt;

/// The actor of commands that nobody requested.
pub(crate) const DEALER: &str = "dealer";

/// The actor of a player's own requests begins with this. The player's id follows.
pub(crate) const PLAYER: &str = "player:";

/// The meaning of [`Origin::actor`](super::Origin::actor).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Actor<'a> {
    Dealer,
    /// With the id as it is stored.
    Player(&'a str),
    /// A program that embeds the dealer can use any other name for itself.
    Platform,
}

impl Actor<'_> {
    pub(crate) fn of(actor: &str) -> Actor<'_> {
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
