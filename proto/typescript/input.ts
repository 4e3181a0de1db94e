// Validates arguments from plain JavaScript. Protobuf would silently drop unknown fields and coerce values of the wrong
// type. For example, a deposit could be booked twice if its `request_id` were dropped.

import { type DescField, type DescMessage, type DescOneof, ScalarType } from "@bufbuild/protobuf";

/** Returns the type of `value` for an error message. Errors never include the value, which may be a token. */
export function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

export function wrong(path: string, expected: string, value: unknown, advice?: string): TypeError {
  return new TypeError(`${path}: expected ${expected}, got ${typeOf(value)}${advice ? `. ${advice}` : ""}`);
}

function checkObject(path: string, value: unknown, expected = "an object"): asserts value is Record<string, unknown> {
  if (typeOf(value) !== "Object") throw wrong(path, expected, value);
}

function checkNames(path: string, given: string[], known: string[]): void {
  const unknown = given.find((name) => !known.includes(name));
  if (unknown === undefined) return;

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
  const isNumeric = ["number", "bigint", "string", "object"].includes(typeof value);
  const number = isNumeric ? Number(value) : NaN;
  if (number > 0 && number <= 86_400_000) return number;

  if (typeof value !== "number" && Number.isNaN(number)) throw wrong(name, "a number of milliseconds", value);
  throw new RangeError(`${name} must be above 0 and at most 86400000, not ${number}`);
}

export function wrongToken(path: string, expected: string, token: unknown): TypeError {
  const isPromise = typeOf(token) === "Promise";
  return wrong(path, expected, token, isPromise ? "Await it" : 'For a file, use readFileSync(path, "utf8")');
}

export function checkToken(token: unknown): void {
  if (token === undefined || token === null || typeof token === "function" || typeOf(token) === "String") return;
  throw wrongToken("options.token", "a string, or a function that returns one", token);
}

export function checkCallback(name: string, callback: unknown): void {
  if (callback === undefined || callback === null || typeof callback === "function") return;
  throw wrong(`options.${name}`, "a function", callback);
}

export function checkSignal(signal: unknown): void {
  if (signal === undefined || signal === null || typeof Object(signal).addEventListener === "function") return;
  throw wrong("options.signal", "an AbortSignal, such as controller.signal", signal);
}

export function checkClientOptions(options: { token?: unknown; onRetry?: unknown }, ...more: string[]): void {
  checkFields("options", options, ["token", "timeoutMs", "silenceMs", "onRetry", ...more]);
  checkToken(options.token);
  // `isVerbose && log` gives false, which counts as unset.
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

  const { $typeName = typeName, $unknown: _, ...fields } = value;
  if ($typeName !== typeName) throw new TypeError(`${path}: expected ${typeName}, got ${$typeName}`);
  checkNames(path, Object.keys(fields), names);

  for (const member of members) {
    const part = value[member.localName];
    if (part !== undefined && part !== null) checkMember(`${path}.${member.localName}`, member, part);
  }
}

function checkMember(path: string, member: DescField | DescOneof, value: unknown): void {
  if (member.kind === "oneof") {
    const expected = `{ case: ${member.fields.map(({ localName }) => `"${localName}"`).join(" | ")}, value }`;
    checkObject(path, value, expected);
    checkNames(path, Object.keys(value), ["case", "value"]);

    const field = member.fields.find(({ localName }) => localName === value.case);
    if (field) checkValue(`${path}.value`, field, value.value);
    else if (value.case !== undefined || value.value !== undefined) throw wrong(path, expected, value);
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

function checkValue(path: string, field: DescField, value: unknown): void {
  const expect = (isRight: boolean, expected: string) => {
    if (!isRight) throw wrong(path, expected, value);
  };
  const { BOOL, BYTES, INT64, STRING, UINT64 } = ScalarType;
  if (field.message) checkMessage(path, field.message, value);
  else if (field.enum) expect(Number.isInteger(value), `a member of ${field.enum.name}`);
  else if (field.scalar === STRING) expect(typeof value === "string", "a string");
  else if (field.scalar === BOOL) expect(typeof value === "boolean", "true or false");
  else if (field.scalar === BYTES) expect(typeOf(value) === "Uint8Array", "a Uint8Array");
  else if (field.scalar !== INT64 && field.scalar !== UINT64) expect(typeof value === "number", "a number");
  else expect(typeof value === "bigint" || Number.isSafeInteger(value), "a bigint or a safe integer");
}
