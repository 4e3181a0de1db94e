// Parses the receipts of a cutting program. See "Receipts" in docs/audit/cut-format.md.
import { toText } from "./bytes.js";
import { expect, Unreadable } from "./faults.js";
import { PLAYER_ID, UUID } from "./file.js";
import { encodingOf, objectOf, stringOf } from "./json.js";
/** @import { Bytes } from "./bytes.js" */

/** @typedef {ReturnType<typeof receiptOf>} Receipt One parsed line. Fields that the line omits are empty. */

export const MAX_RECEIPTS_BYTES = 256 << 20;

/** @param {Record<string, unknown>} line @param {string} name @param {number} most */
function integerIn(line, name, most) {
  const value = line[name];
  const isValid = typeof value === "number" && Number.isInteger(value) && value >= 1 && value <= most;
  expect(isValid, `an integer from 1 to ${most} in "${name}"`);
  return value;
}

/** @param {Record<string, unknown>} line */
function receiptOf(line) {
  const id = (/** @type {string} */ name) => stringOf(line[name], UUID, `a UUID in lower case in "${name}"`);
  const [opening, pledge, otherOpening] = ["opening", "pledge", "other_opening"].map((name) =>
    name in line ? stringOf(line[name], /^[0-9a-f]{64}$/, `64 hex digits in lower case in "${name}"`) : "",
  );
  const [tableId, handId] = [id("table_id"), "hand_id" in line || opening || otherOpening ? id("hand_id") : ""];
  expect(!opening === !pledge, "an opening together with its pledge");
  expect(!opening || !otherOpening, '"other_opening" without "opening" and "pledge"');
  const [number, seat] = [integerIn(line, "hand_number", 2 ** 31 - 1), integerIn(line, "seat", 8)];
  const playerId = stringOf(line.player_id, PLAYER_ID, 'an id without spaces in "player_id"');
  const isRange = "not_counted_from" in line || "not_counted_to" in line;
  if (isRange) integerIn(line, "not_counted_from", integerIn(line, "not_counted_to", 2 ** 31 - 1));
  expect(!isRange || !handId, 'a range of hands without "hand_id"');
  return { tableId, number, handId, playerId, seat, opening: opening || otherOpening, pledge, isRange };
}

/** Parses one receipt. Returns `null` for a torn line, which a crash can leave behind. @param {string} line */
function readLine(line) {
  try {
    JSON.parse(line);
  } catch {
    expect("{\0".includes(line[0]) && line.split('"table_id"').length <= 2, "one JSON object in each line");
    return null;
  }
  // Replace numbers such as 1.0 and 1e0 with the invalid -1, because `JSON.parse` would turn them into integers.
  const exact = line.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[-\d][-+.\w]*/g, (it) => (/^"|^\d+$/.test(it) ? it : "-1"));
  return receiptOf(objectOf(JSON.parse(exact)));
}

/** @param {Bytes} bytes */
export function readReceipts(bytes) {
  expect(bytes.length <= MAX_RECEIPTS_BYTES, "a file of at most 256 MiB");
  const text = toText(bytes, encodingOf(bytes));
  const lines = text.split("\n").flatMap((padded, index) => {
    const line = /[^ \t\r\ufeff](.*[^ \t\r\ufeff])?/s.exec(padded);
    try {
      return line ? [readLine(line[0])] : [];
    } catch (error) {
      throw error instanceof Unreadable ? new Unreadable(`Line ${index + 1} is no receipt. ${error.message}`) : error;
    }
  });
  const receipts = lines.filter((line) => line !== null);
  return { receipts: receipts.filter((line) => !line.isRange), torn: lines.length - receipts.length };
}
