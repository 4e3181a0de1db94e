//! Replaces connection and authentication errors with messages that tell the user how to fix them.

use std::cell::RefCell;

use tokio_rustls::rustls::CertificateError;

use crate::cli::output::{format_error_chain, replace_error_message, warn};
use crate::client::{Address, Code, Diagnosis, Reason, Tls, as_failed_call, diagnose, is_connection_loss};
use crate::network::trust::{KEY_TYPES, SIGNATURE_ADVICE};
use crate::os::input;
use crate::pb::ErrorReason;
use crate::text::escape_line;

const PORT_HINT: &str = "give --connect the address of the dealer's --listen (port 50051 by default)";
const TOKEN_SOURCE_HINT: &str = "from your identity provider or `razz-dealer tokens issue`";

tokio::task_local! {
    /// The service that the running command calls. It is stored here so that the errors of all calls can be explained
    /// in one place.
    static TARGET: RefCell<Option<Target>>;
}

/// The set of connection options that a command accepts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::cli) enum ConnectionOptionSet {
    Standard,
    /// The options of `health`, which has `--tls` instead of `--ca`.
    Health,
    /// The options of `console`, which has no client certificate.
    Console,
}

/// A service's address, and the settings with which a command connects to it.
#[derive(Clone)]
pub(in crate::cli) struct Target {
    pub address: Address,
    tls: Tls,
    options: ConnectionOptionSet,
}

/// Runs a command. If it fails in a call to the most recently selected [`Target`], adds advice to the error.
pub(in crate::cli) async fn with_error_hints<T>(command: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    let explained = async {
        match command.await {
            Ok(value) => Ok(value),
            Err(error) => Err(add_hint(error).await),
        }
    };
    TARGET.scope(RefCell::new(None), explained).await
}

/// Adds advice to an error's message, keeping its exit code. Call this only within [`with_error_hints`].
pub(in crate::cli) async fn add_hint(error: anyhow::Error) -> anyhow::Error {
    let target = TARGET.try_with(|target| target.borrow().clone()).ok().flatten();
    let Some((target, failed)) = target.zip(error.chain().find_map(as_failed_call)) else { return error };

    let cause = failed.facts.get("cause").map(String::as_str);
    let message = match failed.reason {
        Reason::Stated(ErrorReason::NotAuthenticated) => {
            target.format_message(&target.credentials_hint(cause, &failed.message))
        }
        Reason::Stated(ErrorReason::NotAllowed) if cause == Some("ROLE_MISSING") => {
            format!(
                "{}: give --token-file a token with a suitable role, {TOKEN_SOURCE_HINT}",
                format_error_chain(&error)
            )
        }
        // gRPC maps the HTTP statuses 404 and 403 to `Unimplemented` and `PermissionDenied`.
        Reason::NoAnswer | Reason::Code(Code::Unimplemented | Code::PermissionDenied) => {
            match diagnose(&target.address, &target.tls).await {
                // Keep the original error: the command may have been executed, so do not imply that it never connected.
                Some((Diagnosis::NotListening, _)) if error.chain().any(is_connection_loss) => return error,
                Some((diagnosis, _)) => target.format_message(&target.connection_hint(&diagnosis)),
                None => return error,
            }
        }
        _ => return error,
    };
    replace_error_message(&error, message)
}

/// Tests the connection to each target before a command starts retrying failed calls. Fails if every target has a
/// problem that retries cannot fix. Otherwise prints a warning for each problem.
pub(in crate::cli) async fn check_target_connections(targets: &[Target]) -> anyhow::Result<()> {
    let mut permanent_failures = 0;
    for target in targets {
        let Some((diagnosis, error)) = diagnose(&target.address, &target.tls).await else { continue };
        let message = target.format_message(&target.connection_hint(&diagnosis));
        permanent_failures += usize::from(!diagnosis.may_be_outage());
        if permanent_failures == targets.len() {
            return Err(replace_error_message(&error, message));
        }
        warn(&message);
    }
    Ok(())
}

impl Target {
    /// Applies the TLS settings, if any, and records this service as the one that later errors refer to.
    pub fn configure_as_current(
        address: Address,
        tls: Option<Tls>,
        options: ConnectionOptionSet,
    ) -> anyhow::Result<Target> {
        let address = match &tls {
            None => Ok(address),
            Some(tls) if options == ConnectionOptionSet::Health => address.with_unverified_tls(tls),
            Some(tls) => address.over(tls),
        };
        let tls = tls.unwrap_or_default();
        let address = address.map_err(|error| replace_error_message(&error.into(), tls_files_error_message(&tls)))?;
        let target = Target { address, tls, options };
        _ = TARGET.try_with(|current| current.replace(Some(target.clone())));
        Ok(target)
    }

    fn format_message(&self, text: &str) -> String {
        format!("the service at {} {}", self.address, escape_line(text))
    }

    fn credentials_hint(&self, cause: Option<&str>, why: &str) -> String {
        if cause == Some("TOKENS_NOT_ACCEPTED") {
            "accepts only client certificates: remove --token-file and RAZZ_TOKEN_FILE".to_owned()
        } else if self.address.has_token() {
            format!("needs a valid token in --token-file: {why}. Get one for this service {TOKEN_SOURCE_HINT}")
        } else if self.tls.identity.is_some() {
            format!("needs a different --certificate, or a token in --token-file: {why}")
        } else {
            format!("needs a token: add --token-file FILE, with a token {TOKEN_SOURCE_HINT}. It answered: {why}")
        }
    }

    fn connection_hint(&self, diagnosis: &Diagnosis) -> String {
        let host = self.address.host_and_port();
        let fixed = match (diagnosis, self.options) {
            (Diagnosis::UnknownHost, _) => "cannot be found: check the host name in --connect, and your DNS",
            (Diagnosis::NotListening, _) => {
                "is not listening (connection refused): start it with `razz-dealer serve`, or correct \
                 --connect. By default, its --listen accepts connections only from its own machine"
            }
            (Diagnosis::Unreachable(why), _) => {
                return format!("cannot be reached ({why}): check --connect, the network and any firewall");
            }
            (Diagnosis::NeedsTls, ConnectionOptionSet::Health) => "uses TLS: add --tls",
            (Diagnosis::NeedsTls, _) => {
                return format!("uses TLS: use --connect https://{host}, and add --ca FILE for a private CA");
            }
            (Diagnosis::HasNoTls, ConnectionOptionSet::Health) => {
                "does not use TLS: connect without --tls, RAZZ_TLS_CERTIFICATE and https://"
            }
            (Diagnosis::HasNoTls, _) if self.tls.ca.is_none() && !self.address.is_loopback() => {
                return format!(
                    "does not use TLS, which a token needs beyond this machine: start it with --tls-certificate, or, \
                     on a private network, use --connect http://{host}"
                );
            }
            (Diagnosis::HasNoTls, _) => {
                return format!(
                    "does not use TLS: connect without --ca, RAZZ_CA and https://, as in --connect http://{host}, or \
                     start it with --tls-certificate"
                );
            }
            (Diagnosis::ServerCertificate(why), _) => return self.certificate_hint(why),
            (Diagnosis::NeedsClientCertificate, ConnectionOptionSet::Console) => {
                "requires a client certificate, which the console never sends: start the dealer with --token-keys too"
            }
            (Diagnosis::NeedsClientCertificate, _) => {
                "requires a client certificate (mutual TLS): add --certificate FILE and --certificate-key FILE"
            }
            (Diagnosis::ClientCertificateExpired, _) => {
                "refuses the client certificate, which has expired or is not valid yet: renew the --certificate file"
            }
            (Diagnosis::ClientCertificateRefused, _) => {
                "refuses the client certificate: --certificate must be valid for client authentication, and signed by \
                 a CA in the dealer's --client-ca"
            }
            (Diagnosis::WebServer, _) => {
                return format!("serves HTTP but not gRPC, as the console and metrics ports do: {PORT_HINT}");
            }
            (Diagnosis::Postgres, _) => return format!("is Postgres, not a dealer: {PORT_HINT}"),
            (Diagnosis::NoGrpc, _) => return format!("does not answer gRPC calls: check its log, or {PORT_HINT}"),
        };
        fixed.to_owned()
    }

    fn certificate_hint(&self, why: &CertificateError) -> String {
        use CertificateError as Why;
        let problem = match why {
            Why::UnknownIssuer if self.tls.ca.is_some() => {
                "from an unknown CA: give --ca the CA that signed it, and check that the dealer's --tls-certificate \
                 has the whole certificate chain"
            }
            Why::UnknownIssuer => "from an unknown CA: add --ca FILE with the CA that signed it",
            Why::Expired | Why::ExpiredContext { .. } => {
                "that has expired: renew the dealer's --tls-certificate, or correct this machine's clock"
            }
            Why::NotValidYet | Why::NotValidYetContext { .. } => "that is not valid yet: check this machine's clock",
            Why::NotValidForName | Why::NotValidForNameContext { .. } => &format!(
                "for another host name{}: use a name from its subjectAltName in --connect, or reissue it",
                format_host_names(why)
            ),
            Why::BadSignature | Why::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => &format!(
                "whose signature does not match the trusted CA of that name: give --ca the CA that signed it. That \
                 CA's key must be {KEY_TYPES}"
            ),
            Why::UnsupportedSignatureAlgorithmContext { .. } => {
                &format!("with an unsupported signature. {SIGNATURE_ADVICE}")
            }
            _ => {
                "that is not valid for a server: the dealer's --tls-certificate needs X.509 version 3, a \
                 subjectAltName, basicConstraints=CA:FALSE, and serverAuth in any extendedKeyUsage. Reissue it, and \
                 give --ca the CA that signed it"
            }
        };
        format!("has a certificate {problem}")
    }
}

/// Formats a certificate's host names in parentheses. rustls reports each as `DnsName("name")` or `IpAddress(address)`.
fn format_host_names(why: &CertificateError) -> String {
    let CertificateError::NotValidForNameContext { presented, .. } = why else { return String::new() };
    let names = presented.iter().filter_map(|name| name.strip_prefix("DnsName(").or(name.strip_prefix("IpAddress(")));
    let names: Vec<&str> = names.map(|name| name.trim_matches(['"', ')'])).collect();
    if names.is_empty() { String::new() } else { format!(" ({})", names.join(", ")) }
}

fn tls_files_error_message(tls: &Tls) -> String {
    if let Some((_, key)) = &tls.identity
        && let Err(error) = input::reject_encrypted_key(key)
    {
        return format!("--certificate-key: {error}");
    }

    let expected = match (&tls.identity, &tls.ca) {
        (Some(_), _) => &format!(
            "--certificate needs an X.509 version 3 certificate, --certificate-key its unencrypted private key, and \
             any --ca a CA certificate, all as PEM. The key must be {KEY_TYPES}"
        ),
        (None, Some(_)) => "--ca needs CA certificates as PEM",
        (None, None) => {
            "no trusted CA was found on this system: check SSL_CERT_FILE, or add --ca FILE. If the service has no TLS, \
             begin --connect with http://"
        }
    };
    format!("the TLS files cannot be used: {expected}")
}
