//! Derives a separate key for each use of a secret, and expands a key into a stream of bytes.

use chacha20::ChaCha20Rng;
use chacha20::rand_core::{Rng, SeedableRng};
use hkdf::Hkdf;
use sha2::Sha256;
use zeroize::Zeroizing;

/// Derives a key from `secret` with HKDF-SHA-256, using no salt and `label` as the info. The key for one label reveals
/// nothing about the key for another.
pub(super) fn derive_key(secret: &[u8], label: &[u8]) -> Zeroizing<[u8; 32]> {
    let mut key = Zeroizing::new([0; 32]);
    let expanded = Hkdf::<Sha256>::new(None, secret).expand(label, &mut *key);
    debug_assert!(expanded.is_ok(), "HKDF-SHA-256 gives up to 8160 bytes");
    key
}

/// A `ChaCha20` keystream with a zero nonce and a 64-bit block counter that starts at 0.
pub(super) struct KeyStream {
    cipher: ChaCha20Rng,
    word: Zeroizing<[u8; 4]>,
    used: usize,
}

impl KeyStream {
    pub(super) fn new(key: &[u8; 32]) -> KeyStream {
        KeyStream { cipher: ChaCha20Rng::from_seed(*key), word: Zeroizing::new([0; 4]), used: 4 }
    }

    /// Fills `bytes` with the start of the key's stream.
    pub(super) fn fill_from_start(key: &[u8; 32], bytes: &mut [u8]) {
        KeyStream::new(key).cipher.fill_bytes(bytes);
    }

    pub(super) fn next_byte(&mut self) -> u8 {
        if self.used == self.word.len() {
            // Always read a whole four-byte word. If fewer bytes were read, the generator would decide whether to keep
            // the rest, and its behaviour could change between versions.
            self.cipher.fill_bytes(&mut *self.word);
            self.used = 0;
        }
        let byte = self.word[self.used];
        self.used += 1;
        byte
    }
}
