//! A caller and its roles.

use x509_cert::Certificate;
use x509_cert::der::Decode;
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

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

// Identifies a caller by a client certificate. One of its subject alternative names gives the caller's roles and name,
// as in `razz://platform+cashier/lobby`.

const SCHEME: &str = "razz://";

/// Why a certificate does not identify a caller.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum BadCertificate {
    /// The certificate cannot be parsed.
    #[error("the client certificate cannot be read")]
    Unreadable,
    /// The certificate does not have exactly one well-formed `razz://` URI.
    #[error("the client certificate needs exactly one URI such as razz://platform/NAME among its alternative names")]
    NoName,
    /// The URI contains an unknown role.
    #[error("the client certificate has the unknown role {0:?}")]
    UnknownRole(String),
    /// The name and roles in the URI do not form a valid caller.
    #[error("the client certificate does not identify a valid caller: {0}")]
    NotACaller(#[from] InvalidCaller),
}

impl Caller {
    /// Returns the caller that a DER-encoded certificate identifies. Its signature must already have been verified.
    ///
    /// # Errors
    /// If the certificate does not identify a valid caller.
    pub fn of_certificate(der: &[u8]) -> Result<Caller, BadCertificate> {
        let certificate = Certificate::from_der(der).map_err(|_| BadCertificate::Unreadable)?;
        let certificate = certificate.tbs_certificate();
        let names = certificate.get_extension::<SubjectAltName>().map_err(|_| BadCertificate::Unreadable)?;
        let names = names.map_or_default(|(_, SubjectAltName(names))| names);
        let mut uris = names.iter().filter_map(|name| match name {
            GeneralName::UniformResourceIdentifier(uri) => uri.as_str().strip_prefix(SCHEME),
            _ => None,
        });
        let (Some(only), None) = (uris.next(), uris.next()) else { return Err(BadCertificate::NoName) };
        // Percent-encoding is not supported, so a caller whose name would need it must use a token.
        if only.contains('%') {
            return Err(BadCertificate::NoName);
        }

        let (roles, name) = only.split_once('/').ok_or(BadCertificate::NoName)?;
        let roles = roles
            .split('+')
            .map(|role| Role::named(role).ok_or_else(|| BadCertificate::UnknownRole(role.to_owned())))
            .collect::<Result<Vec<Role>, _>>()?;
        let end = certificate.validity().not_after.to_unix_duration().as_micros();
        Ok(Caller::new(name, roles, i64::try_from(end).ok().map(Micros))?)
    }

    /// Returns when a DER-encoded certificate became valid.
    pub(crate) fn certificate_start(der: &[u8]) -> Option<Micros> {
        let start = Certificate::from_der(der).ok()?.tbs_certificate().validity().not_before.to_unix_duration();
        i64::try_from(start.as_micros()).ok().map(Micros)
    }
}
