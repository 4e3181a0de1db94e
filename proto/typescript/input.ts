// Validates arguments from plain JavaScript. Protobuf would silently drop unknown fields and coerce values of the wrong
// type. For example, a deposit could be booked twice if its `request_id` were dropped.

import { type DescField, type DescMessage, type DescOneof, ScalarType } from "@bufbuild/protobuf";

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

/** Checks `value` against a message's schema. A field that is `undefined` or `null` counts as unset. */
export function checkMessage(path: string, { typeName, members }: DescMessage, value: unknown): void {
  const names = members.map(({ localName }) => localName);
  const isTime = typeName === "google.protobuf.Timestamp";
  checkObject(path, value, isTime ? "timestampFromDate(date)" : `{ ${names.join(", ")} }`);

  // A message from the library has two properties of protobuf's own, which a plain object lacks.
  const { $typeName = typeName, $unknown: _, ...fields } = value;
  if ($typeName !== typeName) throw new TypeError(`${path}: expected ${typeName}, got ${$typeName}`);
  checkNames(path, Object.keys(fields), names);

  for (const member of members) {
    const part = value[member.localName];
    if (!isUnset(part)) checkMember(`${path}.${member.localName}`, member, part);
  }
}

function checkMember(path: string, member: DescField | DescOneof, value: unknown): void {
  if (member.kind === "oneof") {
    checkOneof(path, member, value);
  } else if (member.fieldKind === "list") {
    if (!Array.isArray(value)) throw wrong(path, "an array", value);
    for (const [index, item] of value.entries()) checkValue(`${path}[${index}]`, member, item);
  } else if (member.fieldKind === "map") {
    checkObject(path, value);
    for (const [key, item] of Object.entries(value)) checkValue(`${path}[${JSON.stringify(key)}]`, member, item);
  } else {
    checkValue(path, member, value);
  }
}

function checkOneof(path: string, oneof: DescOneof, choice: unknown): void {
  const cases = oneof.fields.map(({ localName }) => `"${localName}"`);
  const expected = `{ case: ${cases.join(" | ")}, value }`;
  checkObject(path, choice, expected);
  checkNames(path, Object.keys(choice), ["case", "value"]);

  const isEmpty = choice.case === undefined && choice.value === undefined;
  if (isEmpty) return;

  const field = oneof.fields.find(({ localName }) => localName === choice.case);
  if (!field) throw wrong(path, expected, choice);
  checkValue(`${path}.value`, field, choice.value);
}

function checkValue(path: string, field: DescField, value: unknown): void {
  const expect = (isRight: boolean, expected: string) => {
    if (!isRight) throw wrong(path, expected, value);
  };
  const { BOOL, BYTES, INT64, STRING, UINT64 } = ScalarType;
  const has64Bits = field.scalar === INT64 || field.scalar === UINT64;

  if (field.message) checkMessage(path, field.message, value);
  else if (field.enum) expect(Number.isInteger(value), `a member of ${field.enum.name}`);
  else if (field.scalar === STRING) expect(typeof value === "string", "a string");
  else if (field.scalar === BOOL) expect(typeof value === "boolean", "true or false");
  else if (field.scalar === BYTES) expect(typeOf(value) === "Uint8Array", "a Uint8Array");
  else if (has64Bits) expect(typeof value === "bigint" || Number.isSafeInteger(value), "a bigint or a safe integer");
  else expect(typeof value === "number", "a number");
}
