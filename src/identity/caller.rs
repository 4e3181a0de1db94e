//! A caller and its roles.

use std::time::Duration;

use super::TokenRejection;
use crate::engine::{Micros, PlayerId};
use crate::ledger::HOUSE;

/// The maximum length of a caller's name, in characters.
pub(crate) const NAME_MAX: usize = 200;

/// A role, which determines what a caller may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A poker platform: runs tables, and acts for its players.
    Platform,
    /// A player: acts only for themselves, and gets only their own view of the game.
    Player,
    /// An auditor: reads everything and opens decks, but changes nothing.
    Auditor,
    /// An operator of the service: voids hands and withdraws the rake.
    Operator,
    /// A cashier: deposits and withdraws chips.
    Cashier,
    /// Staff who run tables. They cannot see hidden cards or act for a player.
    TableManager,
    /// A platform's ledger or analyst: reads the feed, lists and reports, but no hidden cards or staff records.
    Reader,
}

impl Role {
    /// Returns every role with the name that it has in tokens and certificates.
    pub fn every() -> impl Iterator<Item = (Role, &'static str)> {
        [
            (Role::Platform, "platform"),
            (Role::Player, "player"),
            (Role::Auditor, "auditor"),
            (Role::Operator, "operator"),
            (Role::Cashier, "cashier"),
            (Role::TableManager, "table-manager"),
            (Role::Reader, "reader"),
        ]
        .into_iter()
    }

    /// Looks up a role by name.
    pub fn named(name: &str) -> Option<Role> {
        Role::every().find(|(_, known)| *known == name).map(|(role, _)| role)
    }

    /// Returns the role's name, as used in tokens and certificates.
    pub fn name(self) -> &'static str {
        Role::every().find(|(role, _)| *role == self).map_or("", |(_, name)| name)
    }
}

/// A caller whose token or certificate has been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The name in the token or certificate. It is stored in the records of the caller's commands.
    pub name: String,
    /// The caller's roles. Never empty. A player has no other role.
    pub roles: Vec<Role>,
    /// The caller's player ID. Set only for [`Role::Player`].
    pub player: Option<PlayerId>,
    /// When the token or certificate expires.
    pub expires: Option<Micros>,
}

/// Why a name and a list of roles do not form a valid caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidCaller {
    /// The caller has no role that this service recognises.
    #[error("the caller has none of the roles platform, player, auditor, operator, cashier, table-manager and reader")]
    NoRole,
    /// The role `player` is combined with another role, which could let the player see other players' cards.
    #[error("a caller with the role player cannot have another role")]
    PlayerAndMore,
    /// The caller is a player, but their name is not a valid player ID, or is the reserved ID `house`.
    #[error("a player's name must be the player_id: 1 to 64 printable ASCII characters without spaces")]
    NotAPlayer,
    /// The name is empty, is too long, or contains control characters.
    #[error("the name must have 1 to {NAME_MAX} characters, without control characters")]
    BadName,
}

impl Caller {
    /// Returns how long the credential remains valid, or `None` if it never expires.
    ///
    /// # Errors
    /// If it has expired.
    pub fn time_left(&self, now: Micros) -> Result<Option<Duration>, TokenRejection> {
        let Some(Micros(expires)) = self.expires else { return Ok(None) };
        match expires.saturating_sub(now.0) {
            ..=0 => Err(TokenRejection::Expired),
            micros => Ok(Some(Duration::from_micros(micros.cast_unsigned()))),
        }
    }

    /// Creates a caller with this name and these roles.
    ///
    /// # Errors
    /// If the name is invalid, or the roles are missing or cannot be combined.
    pub fn new(name: &str, roles: Vec<Role>, expires: Option<Micros>) -> Result<Caller, InvalidCaller> {
        let player = match roles[..] {
            [] => return Err(InvalidCaller::NoRole),
            [Role::Player] => {
                Some(PlayerId::new(name).filter(|player| player.as_str() != HOUSE).ok_or(InvalidCaller::NotAPlayer)?)
            }
            _ if roles.contains(&Role::Player) => return Err(InvalidCaller::PlayerAndMore),
            _ => None,
        };
        if !(1..=NAME_MAX).contains(&name.chars().count()) || name.chars().any(char::is_control) {
            return Err(InvalidCaller::BadName);
        }
        Ok(Caller { name: name.to_owned(), roles, player, expires })
    }

    /// Returns the anonymous caller that is used when authentication is off. This caller may do everything.
    pub fn anybody() -> Caller {
        let roles = vec![Role::Platform, Role::Auditor, Role::Operator, Role::Cashier];
        Caller { name: String::new(), roles, player: None, expires: None }
    }

    /// Whether the caller has this role.
    pub fn is(&self, role: Role) -> bool {
        self.roles.contains(&role)
    }
}
