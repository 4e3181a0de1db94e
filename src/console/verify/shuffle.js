// Derives the order and the salts of a deck from its seed. See docs/audit/proof-formats.md.
import { chunks, concat, utf8 } from "./bytes.js";
/** @import { Bytes } from "./bytes.js" */

/** The state indices of ChaCha20's quarter rounds: the four columns, then the four diagonals. */
const QUARTER_ROUNDS = [0, 1].flatMap((slope) =>
  [0, 1, 2, 3].map((column) => [0, 1, 2, 3].map((row) => 4 * row + ((column + slope * row) % 4))),
);

/** @param {Uint32Array} state @param {number} a @param {number} b @param {number} c @param {number} bits */
function addXorRotate(state, a, b, c, bits) {
  state[a] += state[b];
  state[c] ^= state[a];
  state[c] = (state[c] << bits) | (state[c] >>> (32 - bits));
}

/**
 * Generates the key stream of ChaCha20 (RFC 8439), which WebCrypto does not provide.
 * @param {Bytes} key @returns {Generator<number, never>}
 */
function* keyStream(key) {
  const input = new DataView(concat("expand 32-byte k", key, new Uint8Array(16)).buffer);
  const start = new Uint32Array(16).map((_, at) => input.getUint32(4 * at, true));
  for (; ; start[12]++) {
    const state = start.slice();
    for (let round = 0; round < 20; round += 2) {
      for (const [a, b, c, d] of QUARTER_ROUNDS) {
        addXorRotate(state, a, b, d, 16);
        addXorRotate(state, c, d, b, 12);
        addXorRotate(state, a, b, d, 8);
        addXorRotate(state, c, d, b, 7);
      }
    }
    for (let at = 0; at < 64; at++) yield ((state[at >> 2] + start[at >> 2]) >>> (8 * (at % 4))) & 0xff;
  }
}

/** @param {Bytes} seed @param {string} label */
async function hkdf(seed, label) {
  const key = await crypto.subtle.importKey("raw", seed, "HKDF", false, ["deriveBits"]);
  const algorithm = { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(32), info: utf8(label) };
  return new Uint8Array(await crypto.subtle.deriveBits(algorithm, key, 256));
}

/** @param {Bytes} seed */
export async function orderOf(seed) {
  const stream = keyStream(await hkdf(seed, "razz.order.v1"));
  const order = [...Array(52).keys()];
  for (let count = 52; count > 1; count--) {
    let byte = stream.next().value;
    while (byte >= 256 - (256 % count)) byte = stream.next().value;
    [order[count - 1], order[byte % count]] = [order[byte % count], order[count - 1]];
  }
  return order;
}

/** @param {Bytes} secret The seed, or the salts key of a scripted deck. @param {boolean} isScripted */
export async function saltsOf(secret, isScripted) {
  const stream = keyStream(isScripted ? secret : await hkdf(secret, "razz.salts.v1"));
  const salts = new Uint8Array(52 * 16).map(() => stream.next().value);
  return chunks(salts, 16);
}
