//! Identifies a caller by a client certificate. One of its subject alternative names gives the caller's roles and name,
//! as in `razz://platform+cashier/lobby`.

use x509_cert::Certificate;
use x509_cert::der::Decode;
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

use super::{Caller, InvalidCaller, Role};
use crate::engine::Micros;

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
