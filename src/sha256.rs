//! SHA-256 for the hashes that every hand needs: its records, its commitment and its leaf in the signed log.

use sha2::Digest;

/// Returns the SHA-256 hash of the concatenation of `parts`.
///
/// `sha2` is faster on short inputs if the processor has SHA instructions. Without them it falls back to portable code,
/// and AWS-LC's vectorised code is much faster.
#[inline]
pub(crate) fn sha256(parts: &[&[u8]]) -> [u8; 32] {
    #[cfg(target_arch = "x86_64")]
    if !is_x86_feature_detected!("sha") {
        return sha256_with_aws_lc(parts);
    }
    let mut hash = sha2::Sha256::new();
    for part in parts {
        hash.update(part);
    }
    hash.finalize().into()
}

#[cfg(any(target_arch = "x86_64", test))]
fn sha256_with_aws_lc(parts: &[&[u8]]) -> [u8; 32] {
    let mut hash = aws_lc_rs::digest::Context::new(&aws_lc_rs::digest::SHA256);
    for part in parts {
        hash.update(part);
    }
    let mut bytes = [0; 32];
    bytes.copy_from_slice(hash.finish().as_ref());
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compares the implementations directly, because other tests exercise only the one chosen for this processor.
    #[test]
    fn sha256_implementations_agree_for_any_input_length_and_chunking() {
        let bytes: Vec<u8> = (0..200).collect();
        for length in 0..bytes.len() {
            let expected: [u8; 32] = sha2::Sha256::digest(&bytes[..length]).into();
            for split in 0..=length {
                let parts = [&bytes[..split], &bytes[split..length]];
                assert_eq!(
                    [sha256(&parts), sha256_with_aws_lc(&parts)],
                    [expected; 2],
                    "{length} bytes, split at {split}"
                );
            }
        }
    }
}
