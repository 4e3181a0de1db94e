//! Who calls, and what they may do. The server finds it out from a token or a client certificate, before it reads the
//! request.

mod certificate;
mod claims;
mod issue;
mod keys;
mod revocations;
mod signatures;
mod token;

pub use certificate::BadCertificate;
pub(crate) use claims::ClaimRules;
pub use issue::SigningKey;
pub use keys::{KeysError, TokenKeys};
pub(crate) use revocations::{Revocations, Revoked, Verified};
pub(crate) use token::Rejected;
pub use token::{TokenRules, Unverified};

use crate::engine::{Micros, PlayerId};
use crate::ledger::HOUSE;

/// The longest name of a caller, in characters.
pub(crate) const NAME_MAX: usize = 200;

/// What a caller may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A poker platform: runs tables, and acts for its players.
    Platform,
    /// A player: acts and looks for themselves only.
    Player,
    /// An auditor: reads everything and opens decks, but changes nothing.
    Auditor,
    /// An operator of the service: voids hands and takes out the rake.
    Operator,
    /// Brings chips in from outside, and takes them out.
    Cashier,
    /// Staff who run tables. They see no hidden card, and cannot act for a player.
    TableManager,
}

impl Role {
    /// The roles but for [`Role::TableManager`], with the names that tokens and certificates use. The length is part of
    /// the type, so it cannot grow.
    pub const ALL: [(Role, &str); 5] = [
        (Role::Platform, "platform"),
        (Role::Player, "player"),
        (Role::Auditor, "auditor"),
        (Role::Operator, "operator"),
        (Role::Cashier, "cashier"),
    ];

    /// Every role, with its name.
    #[doc(hidden)]
    pub fn every() -> impl Iterator<Item = (Role, &'static str)> {
        Role::ALL.into_iter().chain([(Role::TableManager, "table-manager")])
    }

    /// The role with this name.
    pub fn named(name: &str) -> Option<Role> {
        Role::every().find(|(_, known)| *known == name).map(|(role, _)| role)
    }

    /// Its name in tokens and certificates.
    pub fn name(self) -> &'static str {
        Role::every().find(|(role, _)| *role == self).map_or("", |(_, name)| name)
    }
}

/// A caller whose token or certificate was checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The name in the token or certificate. It stands in every record that the caller makes.
    pub name: String,
    /// Never empty. A player has no other role.
    pub roles: Vec<Role>,
    /// Which player the caller is. Only for [`Role::Player`].
    pub player: Option<PlayerId>,
    /// When the token or certificate expires.
    pub expires: Option<Micros>,
}

/// Why a name and roles make no caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotACaller {
    /// No role that this service knows.
    #[error("it has none of the roles platform, player, auditor, operator, cashier and table-manager")]
    NoRole,
    /// A player with another role could look at the cards of others.
    #[error("a player cannot have another role")]
    PlayerAndMore,
    /// The name of a player is the player's id.
    #[error("the name of a player must be the player_id: 1 to 64 printable ASCII characters without spaces")]
    NotAPlayer,
    /// The name is empty, too long or unreadable.
    #[error("the name must have 1 to {NAME_MAX} characters, without control characters")]
    BadName,
}

impl Caller {
    /// A caller with this name and these roles.
    ///
    /// # Errors
    /// If they do not fit together.
    pub fn new(name: &str, roles: Vec<Role>, expires: Option<Micros>) -> Result<Caller, NotACaller> {
        let player = match roles[..] {
            [] => return Err(NotACaller::NoRole),
            [Role::Player] => {
                Some(PlayerId::new(name).filter(|player| player.as_str() != HOUSE).ok_or(NotACaller::NotAPlayer)?)
            }
            _ if roles.contains(&Role::Player) => return Err(NotACaller::PlayerAndMore),
            _ => None,
        };
        if !(1..=NAME_MAX).contains(&name.chars().count()) || name.chars().any(char::is_control) {
            return Err(NotACaller::BadName);
        }
        Ok(Caller { name: name.to_owned(), roles, player, expires })
    }

    /// Every caller of a service that does not check who calls: somebody without a name who may do everything.
    pub fn anybody() -> Caller {
        let roles = vec![Role::Platform, Role::Auditor, Role::Operator, Role::Cashier];
        Caller { name: String::new(), roles, player: None, expires: None }
    }

    /// Whether the caller has this role.
    pub fn is(&self, role: Role) -> bool {
        self.roles.contains(&role)
    }
}
