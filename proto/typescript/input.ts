// Validates arguments from plain JavaScript. Protobuf would silently drop unknown fields and coerce values of the wrong
// type. For example, a deposit could be booked twice if its `request_id` were dropped.

import { type DescEnum, type DescField, type DescMessage, type DescOneof, ScalarType } from "@bufbuild/protobuf";
import { type Timestamp, timestampFromDate } from "@bufbuild/protobuf/wkt";

/** A request in which a time may also be a `Date`, and an enum value may also be its name in JSON. */
export type Input<T> = T extends number
  ? `${number}` extends `${T}`
    ? T
    : T | Uppercase<string>
  : T extends Timestamp
    ? T | Date
    : T extends Uint8Array
      ? T
      : T extends object
        ? { [Key in keyof T]: Input<T[Key]> }
        : T;

/** The longest time limit, which is one day. */
const MAX_MS = 86_400_000;

function isUnset(value: unknown): boolean {
  return value === undefined || value === null;
}

/** Returns the type of `value` for an error message. Errors never include the value, which may be a token. */
export function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** Creates the error for a value of the wrong type. `path` names the argument or field, as in "deposit.amount". */
export function wrong(path: string, expected: string, value: unknown, advice?: string): TypeError {
  const message = `${path}: expected ${expected}, got ${typeOf(value)}`;
  return new TypeError(advice ? `${message}. ${advice}` : message);
}

function checkObject(path: string, value: unknown, expected = "an object"): asserts value is Record<string, unknown> {
  if (typeOf(value) !== "Object") throw wrong(path, expected, value);
}

function checkNames(path: string, given: string[], known: string[]): void {
  const unknown = given.find((name) => !known.includes(name));
  if (unknown === undefined) return;

  // Suggest the name that differs only in its style, such as `requestId` for `request_id`, or else list all names.
  const letters = (name: string) => name.replaceAll("_", "").toLowerCase();
  const expected = known.find((name) => letters(name) === letters(unknown)) ?? known.join(", ");
  throw new TypeError(`${path}: ${JSON.stringify(unknown)} is unknown; expected ${expected || "no fields"}`);
}

export function checkFields(path: string, value: unknown, known: string[]): void {
  checkObject(path, value, `an object with any of ${known.join(", ")}`);
  checkNames(path, Object.keys(value), known);
}

/** Returns a time limit as a number. A numeric string, such as an environment variable, is accepted too. */
export function milliseconds(name: string, value: unknown): number {
  const isConvertible = ["number", "bigint", "string", "object"].includes(typeof value);
  const number = isConvertible ? Number(value) : NaN;
  if (number > 0 && number <= MAX_MS) return number;

  if (typeof value !== "number" && Number.isNaN(number)) throw wrong(name, "a number of milliseconds", value);
  throw new RangeError(`${name} must be above 0 and at most ${MAX_MS}, not ${number}`);
}

export function wrongToken(path: string, expected: string, token: unknown): TypeError {
  const isPromise = typeOf(token) === "Promise";
  return wrong(path, expected, token, isPromise ? "Await it" : 'For a file, use readFileSync(path, "utf8")');
}

export function checkToken(token: unknown): void {
  if (isUnset(token) || typeof token === "function" || typeOf(token) === "String") return;
  throw wrongToken("options.token", "a string, or a function that returns one", token);
}

export function checkCallback(name: string, callback: unknown): void {
  if (isUnset(callback) || typeof callback === "function") return;
  throw wrong(`options.${name}`, "a function", callback);
}

export function checkSignal(signal: unknown): void {
  if (isUnset(signal) || typeof Object(signal).addEventListener === "function") return;
  throw wrong("options.signal", "an AbortSignal, such as controller.signal", signal);
}

export function checkClientOptions(options: { token?: unknown; onRetry?: unknown }, ...more: string[]): void {
  checkFields("options", options, ["token", "timeoutMs", "silenceMs", "onRetry", "headers", ...more]);
  checkToken(options.token);
  // A caller may write `onRetry: isVerbose && log`, so false counts as unset.
  checkCallback("onRetry", options.onRetry || undefined);
}

export function checkCallOptions(request: DescMessage, options: unknown): void {
  checkObject("options", options, "an object with any of timeoutMs, signal");

  const field = request.fields.find(({ name, localName }) => name in options || localName in options);
  if (field) throw new TypeError(`options: ${field.localName} belongs in the request, the first argument`);
  checkNames("options", Object.keys(options), ["timeoutMs", "signal"]);
  checkSignal(options.signal);
}

/**
 * Checks `value` against a message's schema, and returns a copy without dates and names of enum values. A field that is
 * `undefined` or `null` counts as unset.
 */
export function readMessage(path: string, { typeName, members }: DescMessage, value: unknown): Record<string, unknown> {
  const names = members.map(({ localName }) => localName);
  const isTime = typeName === "google.protobuf.Timestamp";
  if (isTime && typeOf(value) === "Date") return readDate(path, value as Date);
  checkObject(path, value, isTime ? "a Date" : `{ ${names.join(", ")} }`);

  // A message from the library has two properties of protobuf's own, which a plain object lacks.
  const { $typeName = typeName, $unknown: _, ...fields } = value;
  if ($typeName !== typeName) throw new TypeError(`${path}: expected ${typeName}, got ${$typeName}`);
  checkNames(path, Object.keys(fields), names);

  const copy = { ...value };
  for (const member of members) {
    const part = value[member.localName];
    if (!isUnset(part)) copy[member.localName] = readMember(`${path}.${member.localName}`, member, part);
  }
  return copy;
}

function readDate(path: string, date: Date): Timestamp {
  if (Number.isNaN(date.getTime())) throw new TypeError(`${path}: expected a valid Date, got Invalid Date`);
  return timestampFromDate(date);
}

function readMember(path: string, member: DescField | DescOneof, value: unknown): unknown {
  if (member.kind === "oneof") return readOneof(path, member, value);

  if (member.fieldKind === "list") {
    if (!Array.isArray(value)) throw wrong(path, "an array", value);
    return Array.from(value, (item, index) => readValue(`${path}[${index}]`, member, item));
  }
  if (member.fieldKind === "map") {
    checkObject(path, value);
    const readItem = (key: string, item: unknown) => readValue(`${path}[${JSON.stringify(key)}]`, member, item);
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, readItem(key, item)]));
  }
  return readValue(path, member, value);
}

function readOneof(path: string, oneof: DescOneof, choice: unknown): unknown {
  const cases = oneof.fields.map(({ localName }) => `"${localName}"`);
  const expected = `{ case: ${cases.join(" | ")}, value }`;
  checkObject(path, choice, expected);
  checkNames(path, Object.keys(choice), ["case", "value"]);

  const isEmpty = choice.case === undefined && choice.value === undefined;
  if (isEmpty) return choice;

  const field = oneof.fields.find(({ localName }) => localName === choice.case);
  if (!field) throw wrong(path, expected, choice);
  return { case: choice.case, value: readValue(`${path}.value`, field, choice.value) };
}

function readEnum(path: string, { name, values }: DescEnum, value: unknown): unknown {
  if (Number.isInteger(value)) return value;

  const named = values.find((each) => each.name === value);
  if (!named) throw wrong(path, `a member of ${name}, or its name, such as "${values.at(-1)?.name}"`, value);
  return named.number;
}

function readValue(path: string, field: DescField, value: unknown): unknown {
  if (field.message) return readMessage(path, field.message, value);
  if (field.enum) return readEnum(path, field.enum, value);

  const expect = (isRight: boolean, expected: string) => {
    if (!isRight) throw wrong(path, expected, value);
  };
  const { BOOL, BYTES, INT64, STRING, UINT64 } = ScalarType;
  const has64Bits = field.scalar === INT64 || field.scalar === UINT64;

  if (field.scalar === STRING) expect(typeof value === "string", "a string");
  else if (field.scalar === BOOL) expect(typeof value === "boolean", "true or false");
  else if (field.scalar === BYTES) expect(typeOf(value) === "Uint8Array", "a Uint8Array");
  else if (has64Bits) expect(typeof value === "bigint" || Number.isSafeInteger(value), "a bigint or a safe integer");
  else expect(typeof value === "number", "a number");
  return value;
}
