// Helpers for byte arrays: encoding, decoding and hashing.
import { expect, Unreadable } from "./faults.js";

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const ENCODER = new TextEncoder();

/** @param {string} text */
export const utf8 = (text) => ENCODER.encode(text);

/** @param {Bytes} bytes */
export const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @param {ArrayLike<number>} one @param {Bytes | number[]} other */
export const same = (one, other) => one.length === other.length && other.every((value, at) => value === one[at]);

/** @param {unknown[]} values */
export const areDistinct = (values) => new Set(values).size === values.length;

/** Encodes a number as 8 big-endian bytes. @param {bigint | number} number */
export const u64 = (number) => fromHex(number.toString(16).padStart(16, "0"), 8);

/** @param {Bytes} bytes @param {number} size */
export function chunks(bytes, size) {
  return Array.from({ length: bytes.length / size }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
}

/** @param {unknown} text @param {number} length */
export function fromHex(text, length) {
  const digits = 2 * length;
  expect(typeof text === "string" && text.length === digits && /^[0-9a-f]*$/.test(text), `${digits} hex digits`);
  return new Uint8Array(length).map((_, at) => Number.parseInt(text.slice(2 * at, 2 * at + 2), 16));
}

/** Decodes base64, and accepts only the canonical encoding. @param {unknown} text */
export function fromBase64(text) {
  expect(typeof text === "string" && text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text), "standard base64");
  const binary = atob(text);
  expect(btoa(binary) === text, "base64 with zeros in the unused bits");
  return new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));
}

/** Decodes text without stripping a byte order mark. @param {Bytes} bytes */
export function toText(bytes, encoding = "UTF-8") {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new Unreadable(`Expected text in ${encoding}.`);
  }
}

/** @param {...(string | ArrayLike<number>)} parts */
export function concat(...parts) {
  const arrays = parts.map((part) => (typeof part === "string" ? utf8(part) : part));
  const all = new Uint8Array(arrays.reduce((length, array) => length + array.length, 0));
  let at = 0;
  for (const array of arrays) {
    all.set(array, at);
    at += array.length;
  }
  return all;
}

/** @param {...(string | ArrayLike<number>)} parts */
export async function sha256(...parts) {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", concat(...parts)));
}
