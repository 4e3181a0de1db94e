// Strict JSON parsing, which rejects input that different parsers could interpret differently.
import { toText } from "./bytes.js";
import { expect, Unreadable } from "./faults.js";
/** @import { Bytes } from "./bytes.js" */

export const MAX_FILE_BYTES = 16 << 20;
const MAX_VALUES = 500_000;

/** @param {Bytes} bytes */
export function encodingOf(bytes) {
  const mark = 256 * bytes[0] + bytes[1];
  return mark === 0xfffe ? "UTF-16LE" : mark === 0xfeff ? "UTF-16BE" : "UTF-8";
}

/**
 * Rejects input that `JSON.parse` silently accepts: duplicate fields, invalid Unicode, and numbers with non-digits.
 * @param {string} text Valid JSON.
 */
function expectOneMeaning(text) {
  /** @type {Set<string>[]} */
  const objects = [];
  let string = "";
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}:]|[-\d][-+.\w]*/g)) {
    if (token === "{") objects.push(new Set());
    else if (token === "}") objects.pop();
    else if (token === ":") {
      expect(!objects.at(-1)?.has(string), "each field only once");
      objects.at(-1)?.add(string);
    } else if (token[0] === '"') {
      string = JSON.parse(token);
      expect(!/\p{Cs}/u.test(string), "valid Unicode");
    } else expect(/^\d+$/.test(token), "numbers with only digits");
  }
}

/** @param {Bytes} bytes @returns {unknown} */
export function readJson(bytes) {
  expect(bytes.length <= MAX_FILE_BYTES, "a file of at most 16 MiB");
  const text = toText(bytes, encodingOf(bytes)).replace(/^\ufeff/, "");
  expect(text.split(/[,[{]/, MAX_VALUES + 2).length - 1 <= MAX_VALUES, `at most ${MAX_VALUES} values`);
  try {
    const value = JSON.parse(text);
    expectOneMeaning(text);
    return value;
  } catch (error) {
    throw error instanceof Unreadable ? error : new Unreadable("It is not JSON, or it is cut off.");
  }
}

/** @param {unknown} value */
export function objectOf(value) {
  expect(typeof value === "object" && value && !Array.isArray(value), "a JSON object");
  return /** @type {Record<string, unknown>} */ (value);
}

/** @param {object} object @param {string[]} required @param {string[]} optional */
export function expectFields(object, required, optional = []) {
  for (const name of required) expect(name in object, `the field "${name}"`);
  for (const name of Object.keys(object)) {
    expect(required.includes(name) || optional.includes(name), `no field "${name.slice(0, 40)}"`);
  }
}

/** @param {unknown} value @param {string} what @returns {unknown[]} */
export function listOf(value, what, least = 0, most = MAX_VALUES) {
  expect(Array.isArray(value) && value.length >= least && value.length <= most, `a list of ${what}`);
  return value;
}

/** @param {unknown} value @param {RegExp} pattern @param {string} what */
export function stringOf(value, pattern, what) {
  expect(typeof value === "string" && pattern.test(value), what);
  return value;
}
