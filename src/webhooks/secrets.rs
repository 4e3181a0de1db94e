//! Loads a webhook's secrets, and signs posts according to Standard Webhooks 1.0. Error messages never quote the file's
//! contents.

use std::ops::RangeInclusive;
use std::path::Path;

use anyhow::{Context, ensure};
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use zeroize::Zeroizing;

use crate::os::input;

/// The secret lengths that Standard Webhooks allows, in bytes.
const SECRET_BYTES: RangeInclusive<usize> = 24..=64;
/// The maximum number of secrets. Each one makes the signature header longer.
const MAX_SECRETS: usize = 8;
const EXPECTED: &str =
    "a secret must be whsec_ plus 24 to 64 bytes in base64. Create one with: echo \"whsec_$(openssl rand -base64 32)\"";

/// A non-empty list of signing secrets.
pub(super) struct Secrets(Vec<hmac::Key>);

impl Secrets {
    /// Reads a file with one secret per line. Lines that begin with `#` are comments.
    pub fn load(path: &Path) -> anyhow::Result<Secrets> {
        let load = || Secrets::parse(&Zeroizing::new(input::read_text(path)?));
        load().with_context(|| format!("secret file {}", path.display()))
    }

    pub fn parse(text: &str) -> anyhow::Result<Secrets> {
        let mut keys = Vec::new();
        for (number, line) in (1_u32..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                keys.push(parse_secret(line).with_context(|| format!("line {number}: {EXPECTED}"))?);
            }
        }
        ensure!(!keys.is_empty(), "the file contains no secret; {EXPECTED}");
        ensure!(
            keys.len() <= MAX_SECRETS,
            "the file contains {} secrets, but at most {MAX_SECRETS} are allowed",
            keys.len()
        );
        Ok(Secrets(keys))
    }

    /// Returns the `webhook-signature` header, with one signature per secret. A receiver needs to know only one of the
    /// secrets.
    pub fn sign(&self, id: &str, seconds: i64, body: &str) -> String {
        let signed = format!("{id}.{seconds}.{body}");
        let signatures = self.0.iter().map(|key| format!("v1,{}", STANDARD.encode(hmac::sign(key, signed.as_bytes()))));
        signatures.collect::<Vec<_>>().join(" ")
    }
}

fn parse_secret(line: &str) -> Option<hmac::Key> {
    let bytes = Zeroizing::new(STANDARD_NO_PAD.decode(line.strip_prefix("whsec_")?.trim_end_matches('=')).ok()?);
    SECRET_BYTES.contains(&bytes.len()).then(|| hmac::Key::new(hmac::HMAC_SHA256, &bytes))
}
