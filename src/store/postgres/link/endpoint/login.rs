//! Authenticates a tunnelled connection. Enforces `require_auth` and `channel_binding=require` before any password is
//! sent.

use std::io;

use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, SCRAM_SHA_256_PLUS, ScramSha256};
use rustls_pki_types::CertificateDer;
use sha2::{Digest, Sha224, Sha256, Sha384, Sha512, Sha512_224, Sha512_256};
use stringprep::{saslprep, tables};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use unicode_normalization::UnicodeNormalization;
use x509_cert::der::{AnyRef, Decode, Tagged};
use x509_cert::spki::AlgorithmIdentifierRef;

use crate::network::postgres_url::Parameters;

pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// The authentication methods that `require_auth` accepts.
const METHODS: [&str; 7] = ["none", "password", "md5", "scram-sha-256", "gss", "sspi", "oauth"];

/// The maximum size of a message during login.
const MAX_MESSAGE_BYTES: usize = 64 * 1024;

/// The type bytes of the messages that the server sends during login.
const AUTHENTICATION: u8 = b'R';
const ERROR_RESPONSE: u8 = b'E';
const NOTICE_RESPONSE: u8 = b'N';
/// The type byte of the client's response to any authentication request.
const PASSWORD_MESSAGE: &[u8] = b"p";

/// The type codes of the server's authentication messages.
const OK: u32 = 0;
const CLEARTEXT: u32 = 3;
const MD5: u32 = 5;
const SASL: u32 = 10;
const SASL_CONTINUE: u32 = 11;
const SASL_FINAL: u32 = 12;

const NEEDS_SCRAM: &str = "channel_binding=require needs TLS, and a server that asks for scram-sha-256";
const NEEDS_HASH: &str = "channel_binding=require needs a certificate that is signed with RSA or ECDSA, and SHA-2";

/// The login credentials, and the requirements that the server must meet before it receives them.
pub(super) struct Login {
    allowed: Vec<&'static str>,
    /// Whether channel binding to the server's certificate is required.
    requires_binding: bool,
    role: String,
    password: Vec<u8>,
}

/// The progress of a SCRAM exchange that sqlx takes no part in.
enum ScramState {
    NotStarted,
    InProgress(ScramSha256),
    /// The server has proved that it knows the password.
    ServerVerified,
}

impl Login {
    pub fn new(parameters: &Parameters, role: &str, password: Vec<u8>) -> Result<Login, String> {
        let listed: Vec<&str> = parameters.get("require_auth").map_or_default(|list| list.split(',').collect());
        let is_negated = listed.iter().all(|method| method.starts_with('!'));
        let listed: Vec<&str> = listed.iter().map(|method| &method[usize::from(is_negated)..]).collect();
        if !listed.iter().all(|method| METHODS.contains(method)) {
            return Err(format!("require_auth must list methods from {}, with ! on all or none", METHODS.join(", ")));
        }
        let allowed = METHODS.into_iter().filter(|method| listed.contains(method) != is_negated).collect();
        Ok(Login {
            allowed,
            requires_binding: parameters.has_value("channel_binding", "require"),
            role: role.to_owned(),
            password,
        })
    }

    /// Returns whether sqlx can perform this login without a tunnel.
    pub fn is_supported_by_driver(&self) -> bool {
        self.allowed.len() == METHODS.len() && self.can_driver_authenticate()
    }

    /// Returns whether sqlx can respond to the server's challenges. sqlx is preferred because, unlike `ScramSha256`, it
    /// accepts any iteration count.
    fn can_driver_authenticate(&self) -> bool {
        !self.requires_binding && is_supported_by_driver(&self.role, &self.password)
    }

    /// Relays messages between sqlx and the server until the login is accepted or rejected. A rejection is forwarded to
    /// sqlx, which reports it.
    pub async fn relay_login_messages(
        &self,
        driver: &mut dyn Stream,
        server: &mut dyn Stream,
        certificate: Option<&CertificateDer<'_>>,
    ) -> Result<(), sqlx::Error> {
        // Forward the startup message, which has no type byte.
        write_message(server, &[], &read_body(driver).await?).await?;

        let mut has_chosen_method = false;
        let mut scram = ScramState::NotStarted;
        loop {
            let kind = server.read_u8().await?;
            let body = read_body(server).await?;
            let (code, data) = match (kind, body.split_first_chunk()) {
                (AUTHENTICATION, Some((code, data))) => (u32::from_be_bytes(*code), data),
                (ERROR_RESPONSE, _) => return Ok(write_message(driver, &[kind], &body).await?),
                (NOTICE_RESPONSE, _) => continue,
                _ => return Err(unexpected_message()),
            };

            self.check_request_allowed(code, has_chosen_method)?;
            has_chosen_method = true;

            // If sqlx can respond, forward the request to sqlx and its response to the server.
            if self.can_driver_authenticate() {
                write_message(driver, &[kind], &body).await?;
                match code {
                    OK => return Ok(()),
                    // The last SCRAM message needs no response.
                    SASL_FINAL => {}
                    _ => write_message(server, &[driver.read_u8().await?], &read_body(driver).await?).await?,
                }
                continue;
            }

            // Otherwise respond here, so that sqlx sees only the result.
            if let ScramState::InProgress(exchange) = scram {
                scram = continue_scram(server, exchange, code, data).await?;
                continue;
            }
            let lacks_binding = self.requires_binding && !matches!(scram, ScramState::ServerVerified);
            match code {
                OK if lacks_binding => return Err(login_error(NEEDS_SCRAM)),
                OK => return Ok(write_message(driver, &[kind], &body).await?),
                SASL => scram = ScramState::InProgress(self.start_scram(server, data, certificate).await?),
                _ => self.send_password(server, code, data).await?,
            }
        }
    }

    /// Responds to a request for a cleartext or MD5 password, unless channel binding is required.
    async fn send_password(&self, server: &mut dyn Stream, code: u32, data: &[u8]) -> Result<(), sqlx::Error> {
        if self.requires_binding {
            return Err(login_error(NEEDS_SCRAM));
        }

        let response = match code {
            CLEARTEXT => [&self.password[..], &[0]].concat(),
            MD5 => {
                let salt = data.try_into().map_err(|_| unexpected_message())?;
                let hash = md5_hash(self.role.as_bytes(), &self.password, salt);
                [hash.as_bytes(), &[0]].concat()
            }
            _ => return Err(unexpected_message()),
        };
        Ok(write_message(server, PASSWORD_MESSAGE, &response).await?)
    }

    async fn start_scram(
        &self,
        server: &mut dyn Stream,
        offered: &[u8],
        certificate: Option<&CertificateDer<'_>>,
    ) -> Result<ScramSha256, sqlx::Error> {
        let offers = |mechanism: &str| offered.split(|byte| *byte == 0).any(|one| one == mechanism.as_bytes());
        let (mechanism, binding) = match (self.requires_binding, certificate) {
            (true, Some(certificate)) if offers(SCRAM_SHA_256_PLUS) => {
                let hash = certificate_hash(certificate).ok_or_else(|| login_error(NEEDS_HASH))?;
                (SCRAM_SHA_256_PLUS, ChannelBinding::tls_server_end_point(hash))
            }
            (true, _) => return Err(login_error(NEEDS_SCRAM)),
            _ if offers(SCRAM_SHA_256) => (SCRAM_SHA_256, ChannelBinding::unsupported()),
            _ => return Err(login_error("the server requires an unsupported login method, such as OAuth")),
        };

        let scram = ScramSha256::new(&scram_key(&self.password), binding);
        let length = u32::try_from(scram.message().len()).map_err(io::Error::other)?;
        write_message(
            server,
            PASSWORD_MESSAGE,
            &[mechanism.as_bytes(), &[0], &length.to_be_bytes(), scram.message()].concat(),
        )
        .await?;
        Ok(scram)
    }

    /// Checks that an authentication message asks for a method that is both supported and allowed.
    fn check_request_allowed(&self, code: u32, has_chosen_method: bool) -> Result<(), sqlx::Error> {
        match code {
            OK if !has_chosen_method => self.check_method_allowed("none"),
            CLEARTEXT => self.check_method_allowed("password"),
            MD5 => self.check_method_allowed("md5"),
            SASL => self.check_method_allowed("scram-sha-256"),
            OK | SASL_CONTINUE | SASL_FINAL => Ok(()),
            _ => Err(login_error("the server requires an unsupported login method, such as GSSAPI")),
        }
    }

    fn check_method_allowed(&self, method: &str) -> Result<(), sqlx::Error> {
        if self.allowed.contains(&method) {
            return Ok(());
        }
        Err(login_error(&format!("require_auth does not allow the server's authentication method, which is {method}")))
    }
}

/// Handles the server's next message in a SCRAM exchange.
async fn continue_scram(
    server: &mut dyn Stream,
    mut exchange: ScramSha256,
    code: u32,
    data: &[u8],
) -> Result<ScramState, sqlx::Error> {
    if code == SASL_CONTINUE {
        let responded = respond_to_challenge(exchange, data.to_vec()).await?;
        write_message(server, PASSWORD_MESSAGE, responded.message()).await?;
        return Ok(ScramState::InProgress(responded));
    }

    // An exchange must end with the server's proof. Anything else, even `OK`, fails the login.
    if code == SASL_FINAL && exchange.finish(data).is_ok() {
        Ok(ScramState::ServerVerified)
    } else {
        Err(login_error("the server has not proved that it knows the password"))
    }
}

async fn respond_to_challenge(mut scram: ScramSha256, challenge: Vec<u8>) -> Result<ScramSha256, sqlx::Error> {
    let responded = tokio::task::spawn_blocking(move || scram.update(&challenge).map(|()| scram));
    responded.await.map_err(io::Error::other)?.map_err(|error| {
        login_error(&format!("{error}: expected a valid SCRAM challenge, with scram_iterations of at most 100000"))
    })
}

fn login_error(why: &str) -> sqlx::Error {
    sqlx::Error::Configuration(why.into())
}

fn unexpected_message() -> sqlx::Error {
    sqlx::Error::Protocol("received an unexpected message during login".to_owned())
}

/// Reads a message's length prefix and returns its body.
async fn read_body(from: &mut dyn Stream) -> Result<Vec<u8>, sqlx::Error> {
    let length = (from.read_u32().await? as usize).checked_sub(4).filter(|length| *length <= MAX_MESSAGE_BYTES);
    let mut body = vec![0; length.ok_or_else(unexpected_message)?];
    from.read_exact(&mut body).await?;
    Ok(body)
}

/// Writes a message. `kind` is empty for the startup message, which has no type byte.
async fn write_message(to: &mut dyn Stream, kind: &[u8], body: &[u8]) -> io::Result<()> {
    let length = u32::try_from(body.len() + 4).map_err(io::Error::other)?;
    to.write_all(&[kind, &length.to_be_bytes(), body].concat()).await?;
    to.flush().await
}

// Channel binding, which ties a login to the server's certificate (`tls-server-end-point`, RFC 5929).
//
// A man in the middle has a different certificate, so the real server rejects any login that the attacker relays.

const RSA: &str = "1.2.840.113549.1.1";
const RSA_PSS: &str = "1.2.840.113549.1.1.10";
const ECDSA: &str = "1.2.840.10045.4.3";
const DSA: &str = "2.16.840.1.101.3.4.3";
const HASH: &str = "2.16.840.1.101.3.4.2";
const SHA1: &str = "1.3.14.3.2.26";

/// The OIDs of algorithms whose weak hash function is replaced by SHA-256. In order, they are MD5-RSA, SHA1-RSA,
/// SHA1-ECDSA, SHA1-DSA and plain SHA-1.
const WEAK_ALGORITHMS: [&str; 5] =
    ["1.2.840.113549.1.1.4", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1", "1.2.840.10040.4.3", SHA1];

/// Hashes a certificate with the hash function that its signature uses. Returns `None` if that function is unknown, or
/// if the algorithm specifies none, as with Ed25519.
fn certificate_hash(certificate: &[u8]) -> Option<Vec<u8>> {
    let algorithm = signature_algorithm(certificate)?;
    let algorithm =
        if WEAK_ALGORITHMS.contains(&algorithm.as_str()) { (HASH, "1") } else { algorithm.rsplit_once('.')? };
    Some(match algorithm {
        (RSA, "14") | (ECDSA | DSA, "1") | (HASH, "4") => Sha224::digest(certificate).to_vec(),
        (RSA, "11") | (ECDSA | DSA, "2") | (HASH, "1") => Sha256::digest(certificate).to_vec(),
        (RSA, "12") | (ECDSA | DSA, "3") | (HASH, "2") => Sha384::digest(certificate).to_vec(),
        (RSA, "13") | (ECDSA | DSA, "4") | (HASH, "3") => Sha512::digest(certificate).to_vec(),
        (RSA, "15") | (HASH, "5") => Sha512_224::digest(certificate).to_vec(),
        (RSA, "16") | (HASH, "6") => Sha512_256::digest(certificate).to_vec(),
        _ => return None,
    })
}

/// Returns the OID of the certificate's signature algorithm. For RSA-PSS, returns the OID of the hash function in its
/// parameters (RFC 4055).
fn signature_algorithm(certificate: &[u8]) -> Option<String> {
    let fields = Vec::<AnyRef<'_>>::from_der(certificate).ok()?;
    let signature: AlgorithmIdentifierRef<'_> = fields.get(1)?.decode_as().ok()?;
    let identifier = signature.oid.to_string();
    if identifier != RSA_PSS {
        return Some(identifier);
    }
    let parameters: Vec<AnyRef<'_>> = signature.parameters?.decode_as().ok()?;
    match parameters.first().filter(|first| first.tag().number().value() == 0) {
        Some(hash) => Some(AlgorithmIdentifierRef::from_der(hash.value()).ok()?.oid.to_string()),
        None => Some(SHA1.to_owned()),
    }
}

// Normalises a password for SCRAM in the same way as Postgres. Unlike RFC 4013, Postgres checks for prohibited
// characters before normalising. If it finds any, it uses the password unchanged.

const HMAC_BLOCK_BYTES: usize = 64;

const PROHIBITED_CHARACTERS: [fn(char) -> bool; 9] = [
    tables::ascii_control_character,
    tables::non_ascii_control_character,
    tables::private_use,
    tables::non_character_code_point,
    tables::inappropriate_for_plain_text,
    tables::inappropriate_for_canonical_representation,
    tables::change_display_properties_or_deprecated,
    tables::tagging_character,
    tables::unassigned_code_point,
];

/// Returns whether the SCRAM implementation in sqlx can log in with these credentials. Unlike Postgres, sqlx normalises
/// both the password and the role name by RFC 4013. sqlx also does not escape commas in the role name.
pub(super) fn is_supported_by_driver(role: &str, password: &[u8]) -> bool {
    let by_driver = str::from_utf8(password).ok().and_then(|password| saslprep(password).ok());
    by_driver.is_some_and(|by_driver| by_driver.as_bytes() == normalise_password(password))
        && saslprep(&format!("n={role}")).is_ok_and(|role| !role.contains(','))
}

/// Returns the password to pass to `ScramSha256`, padded with zeros to one HMAC block. `ScramSha256` normalises a
/// password by RFC 4013 unless it contains a zero byte. A password longer than a block is hashed first. Neither hashing
/// nor padding changes the HMAC key, because HMAC treats its key in the same way.
fn scram_key(password: &[u8]) -> Vec<u8> {
    let mut key = normalise_password(password);
    if key.len() > HMAC_BLOCK_BYTES {
        key = Sha256::digest(&key).to_vec();
    }
    key.resize(HMAC_BLOCK_BYTES, 0);
    key
}

fn normalise_password(password: &[u8]) -> Vec<u8> {
    let Ok(text) = str::from_utf8(password) else { return password.to_vec() };
    let text = text.replace(tables::non_ascii_space_character, " ").replace(tables::commonly_mapped_to_nothing, "");
    let is_right_to_left = text.starts_with(tables::bidi_r_or_al)
        && text.ends_with(tables::bidi_r_or_al)
        && !text.contains(tables::bidi_l);
    let mixes_directions = text.contains(tables::bidi_r_or_al) && !is_right_to_left;
    if text.is_empty()
        || mixes_directions
        || PROHIBITED_CHARACTERS.into_iter().any(|forbidden| text.contains(forbidden))
    {
        return password.to_vec();
    }
    text.nfkc().collect::<String>().into_bytes()
}
