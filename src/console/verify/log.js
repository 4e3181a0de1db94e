// Parses keys, checkpoints and inclusion proofs, and implements checks 1 and 2. See docs/audit/log-format.md.
import { fromBase64, same, sha256, toHex, utf8 } from "./bytes.js";
import { check, expect, OtherKey } from "./faults.js";
/** @import { Bytes } from "./bytes.js" */

/** @typedef {{ name: string, id: Bytes, publicKey: Bytes }} Key */
/** @typedef {ReturnType<typeof readInclusion>} Inclusion */

/** @param {string} text */
function readHash(text) {
  const hash = fromBase64(text);
  expect(hash.length === 32, "a hash of 32 bytes");
  return hash;
}

/** @param {string} text */
function readNumber(text) {
  expect(/^(0|[1-9]\d{0,19})$/.test(text) && BigInt(text) < 2n ** 64n, "a decimal number below 2^64");
  return BigInt(text);
}

/** @param {string} text */
function readKeyName(text) {
  expect(/^[^\p{White_Space}\p{Cc}+]+$/u.test(text) && utf8(text).length <= 255, "a key name of 1 to 255 bytes");
  return text;
}

/** Extracts the keys from pasted text, ignoring comments, quotation marks and commas. @param {string} text */
export function splitKeys(text) {
  const plain = text.replace(/(^|\s)(#|\/\/).*/g, "").replace(/(\+[A-Za-z0-9+/]{44})[\p{QMark}`,;]+/gu, "$1 ");
  return plain.match(/[^\s\p{QMark}`>,;]\S*/gu) ?? [];
}

/**
 * Parses a verifier key. Errors never quote `text`, because the user may have pasted the secret key.
 * @param {string} text @returns {Promise<Key>}
 */
export async function readKey(text) {
  expect(!text.startsWith("PRIVATE+KEY+"), "the public verifier key. This is a secret key: show it to nobody");
  const parts = /^([^+]+)\+([0-9a-fA-F]{8})\+([A-Za-z0-9+/]{44})$/.exec(text);
  expect(parts, "a key of the form NAME+ID+KEY. Copy the whole line, and nothing else");
  const [name, typed] = [readKeyName(parts[1]), fromBase64(parts[3])];
  const id = (await sha256(name, "\n", typed)).subarray(0, 4);
  const isIntact = typed[0] === 1 && toHex(id) === parts[2].toLowerCase();
  expect(isIntact, "the key exactly as it was published. A character of this one is wrong, so copy it again");
  return { name, id, publicKey: typed.subarray(1) };
}

/** @param {string} line */
function readSignature(line) {
  const parts = line.split(" ");
  expect(parts.length === 3 && parts[0] === "\u2014", "a signature line");
  const signed = fromBase64(parts[2]);
  expect(signed.length > 4, "a signature after the key id");
  return { name: readKeyName(parts[1]), id: signed.subarray(0, 4), value: signed.subarray(4) };
}

/** @param {string} text */
export function readInclusion(text) {
  const head = /^c2sp\.org\/tlog-proof@v1\n(?:extra (.*)\n)?index (.*)\n((?:.+\n){0,65})\n/.exec(text);
  expect(head, 'a tlog-proof in "ended"');
  fromBase64(head[1] ?? "");
  const note = text.slice(head[0].length);
  expect(utf8(note).length <= 128 << 10 && !/[^\n -\uffff]/.test(note), "a note of at most 128 KiB of plain text");
  const parts = /^(([^\n]+)\n(.+)\n(.+)\n(?:[^\n]+\n)*)\n((?:.+\n){1,100})$/.exec(note);
  expect(parts, "a checkpoint with an origin, a size, a root and 1 to 100 signature lines");
  const [, signed, origin, size, root, signatures] = parts;
  return {
    index: readNumber(head[2]),
    path: head[3].split("\n").slice(0, -1).map(readHash),
    signed: utf8(signed),
    origin,
    size: readNumber(size),
    root: readHash(root),
    signatures: signatures.split("\n").slice(0, -1).map(readSignature),
  };
}

/** @param {Bytes} publicKey */
export const importKey = (publicKey) => crypto.subtle.importKey("raw", publicKey, "Ed25519", false, ["verify"]);

/** Returns the distinct labels of the keys, as `NAME+ID`. @param {{ name: string, id: Bytes }[]} keys */
const labelsOf = (keys) => [...new Set(keys.map(({ name, id }) => `${name}+${toHex(id)}`))];

/**
 * Verifies the checkpoint's signatures, and returns the labels of the given keys that signed it.
 * @param {Inclusion} inclusion @param {Key[]} keys
 */
export async function checkSigned({ origin, signed, signatures }, keys) {
  const own = signatures.filter(({ name }) => name === origin);
  check(own.length, "NOT_SIGNED", "It has no signature of the log that it names.");
  const signers = [];
  for (const key of keys.filter(({ name }) => name === origin)) {
    for (const { value } of own.filter(({ id }) => same(id, key.id))) {
      const isValid = await crypto.subtle.verify("Ed25519", await importKey(key.publicKey), value, signed);
      check(isValid, "NOT_SIGNED", `The signature of the key ${labelsOf([key])} does not match.`);
      signers.push(key);
    }
  }
  if (!signers.length) throw new OtherKey(labelsOf(own));
  return labelsOf(signers);
}

/**
 * Computes the log's root hash from a leaf and its inclusion path. Returns `null` if the path has the wrong length.
 * @param {Bytes} leaf @param {bigint} index @param {bigint} size @param {Bytes[]} path
 * @returns {Promise<Bytes | null>}
 */
async function logRoot(leaf, index, size, path) {
  const other = path.at(-1);
  if (size === 1n) return other ? null : sha256([0], leaf);
  if (!other) return null;
  const split = 1n << BigInt((size - 1n).toString(2).length - 1);
  if (index < split) {
    const left = await logRoot(leaf, index, split, path.slice(0, -1));
    return left && sha256([1], left, other);
  }
  const right = await logRoot(leaf, index - split, size - split, path.slice(0, -1));
  return right && sha256([1], other, right);
}

/** @param {Inclusion} inclusion @param {Bytes} leaf */
export async function checkIncluded({ index, size, path, root }, leaf) {
  const found = index < size && (await logRoot(leaf, index, size, path));
  check(found && same(found, root), "NOT_IN_LOG", `These records are not entry ${index} of the log.`);
}
