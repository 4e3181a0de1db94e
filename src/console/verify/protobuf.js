// A schema-driven protobuf decoder for the subset of the wire format that the records use.
import { toText } from "./bytes.js";
import { expect } from "./faults.js";
/** @import { Bytes } from "./bytes.js" */

/**
 * @typedef {{ type: "number" | "bigint" | "bytes" | "text", allows: (valueOrLength: number) => boolean }} Scalar
 * @typedef {"optional" | "required" | "repeated" | "oneof"} Label A field without a label has a default value.
 * @typedef {[name: string, kind: Scalar | Schema, label?: Label]} Field
 * @typedef {Field[]} Schema Field 1 comes first, and no number is skipped.
 */

const [VARINT, FIXED_64, LENGTH, GROUP, END_OF_GROUP, FIXED_32] = [0, 1, 2, 3, 4, 5];
const MAX_GROUP_DEPTH = 100;
const NO_BYTES = new Uint8Array();

/** @param {Bytes} bytes @param {boolean} isStrict */
function entriesOf(bytes, isStrict) {
  let at = 0;
  const varint = () => {
    for (let value = 0n, shift = 0n; ; shift += 7n) {
      expect(at < bytes.length && (shift < 63n || bytes[at] < 2), "a whole number of at most 64 bits");
      const byte = bytes[at++];
      expect(!isStrict || byte || !shift, "the shortest form of a number");
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  };
  const take = (/** @type {number} */ length) => {
    at += length;
    expect(at <= bytes.length, "a whole field");
    return bytes.subarray(at - length, at);
  };
  const lengthOf = (/** @type {number} */ wire) =>
    wire === LENGTH ? Number(varint()) : ({ [FIXED_64]: 8, [FIXED_32]: 4 }[wire] ?? 0);
  const entries = [];
  // Parse groups although no valid record has one, because such a record is still protobuf and can be in the log.
  const groups = [];
  while (at < bytes.length || groups.length) {
    const tag = Number(varint());
    const [number, wire] = [tag >>> 3, tag & 7];
    expect(tag >= 8 && tag < 2 ** 32 && wire <= FIXED_32, "a tag");
    const value = wire === VARINT ? varint() : take(lengthOf(wire));
    if (!groups.length) entries.push({ number, wire, value });
    if (wire === GROUP) expect(groups.push(number) <= MAX_GROUP_DEPTH, "fewer nested groups");
    if (wire === END_OF_GROUP) expect(groups.pop() === number, "the end of an open group");
  }
  return entries;
}

/** @param {Scalar | Schema} kind */
const isVarint = (kind) => !Array.isArray(kind) && (kind.type === "number" || kind.type === "bigint");

/** @param {bigint | Bytes} value */
const sizeOf = (value) => (typeof value === "bigint" ? Number(value) : value.length);

/** @param {Field} field @param {bigint | Bytes} value @param {boolean} isStrict @param {unknown} [earlier] */
function decodeValue([name, kind], value, isStrict, earlier) {
  if (Array.isArray(kind)) return decode(kind, /** @type {Bytes} */ (value), isStrict, earlier);
  expect(!isStrict || kind.allows(sizeOf(value)), `${name} in its range`);
  if (typeof value === "bigint") return kind.type === "bigint" ? value : Number(isStrict ? value : value % 2n ** 32n);
  return kind.type === "text" ? toText(value) : value;
}

/**
 * @param {Schema} schema @param {Bytes} bytes
 * @param {boolean} isStrict Whether to accept only the canonical encoding, with each value in its range. If false, a
 *   `number` is truncated to 32 bits, as protobuf does when it reads `format`, and the last member of a oneof wins.
 * @param {unknown} [earlier] The earlier value of a message that occurs twice, into which this one is merged.
 * @returns {unknown}
 */
export function decode(schema, bytes, isStrict, earlier = {}) {
  const message = /** @type {Record<string, unknown>} */ (earlier);
  for (const [name, , label] of schema) if (label === "repeated") message[name] ??= [];
  let last = 0;
  for (const { number, wire, value } of entriesOf(bytes, isStrict)) {
    const field = schema.at(number - 1);
    expect(field || !isStrict, "only known fields");
    if (!field) continue;
    const [name, kind, label] = field;
    expect(wire === (isVarint(kind) ? VARINT : LENGTH), `another wire type for ${name}`);
    const isInOrder = label === "repeated" ? number >= last : number > last;
    expect(!isStrict || (isInOrder && (label || sizeOf(value))), "the canonical encoding");
    last = number;
    const before = message[name];
    if (!isStrict && label === "oneof") for (const other of Object.keys(message)) delete message[other];
    if (Array.isArray(before)) before.push(decodeValue(field, value, isStrict));
    else message[name] = decodeValue(field, value, isStrict, before);
  }
  // Checking the first field is enough, because no message in the records mixes a oneof with other fields.
  if (schema[0][2] === "oneof") expect(!isStrict || Object.keys(message).length === 1, "exactly one kind");
  for (const field of schema) {
    const [name, kind, label] = field;
    if (label === "required") expect(!isStrict || name in message, name);
    if (!label) message[name] ??= decodeValue(field, isVarint(kind) ? 0n : NO_BYTES, isStrict);
  }
  return message;
}
