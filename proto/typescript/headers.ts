// Checks the option `headers`. No message includes a value or a malformed name, which may contain a secret.

import { typeOf, wrong } from "./input.js";

export type HeaderSource = Record<string, string> | (() => Record<string, string>);

const EXPECTED = "a plain object of names and values, or a synchronous function that returns one";
/** The names that the library, gRPC or HTTP uses. `headers.py` has the same list. */
const RESERVED = [
  /^((grpc|connect|content)-.*|razz-table|x-grpc-web|(x-)?user-agent)$/,
  /^(host|te|(proxy-)?connection|keep-alive|transfer-encoding|upgrade|http2-settings)$/,
];

export function checkHeaderSource(source?: HeaderSource): void {
  if (typeOf(source) === "AsyncFunction") throw wrong("options.headers", EXPECTED, source);
  if (typeof source !== "function") readHeaders(source);
}

/** Returns the caller's headers for one attempt, with their names in lower case. */
export function readHeaders(source?: HeaderSource): Record<string, string> {
  if (source === undefined || source === null) return {};

  const given = typeof source === "function" ? source() : source;
  if (typeOf(given) !== "Object") throw wrong("options.headers", EXPECTED, given);

  const headers = new Map<string, string>();
  for (const [givenName, value] of Object.entries(given)) {
    const name = parseName(givenName);
    if (headers.has(name)) throw invalid(`${name} appears twice. Join its values with a comma`);
    headers.set(name, parseValue(name, value));
  }
  return Object.fromEntries(headers);
}

function parseName(given: string): string {
  if (!/^[\w.-]+$/.test(given)) throw invalid("a name must consist of ASCII letters, digits, '-', '_' and '.'");

  const name = given.toLowerCase();
  if (name === "authorization") throw invalid("authorization is reserved. Use the option token");
  if (RESERVED.some((pattern) => pattern.test(name))) {
    throw invalid(`${name} is reserved for the protocol. Leave it out, or use another name`);
  }
  if (name.endsWith("-bin")) throw invalid(`${name} would be binary. Send text under a name without -bin`);
  return name;
}

function parseValue(name: string, value: unknown): string {
  if (typeof value !== "string") throw wrong(`options.headers: ${name}`, "a string", value);
  if (!/^[ -~]*$/.test(value)) {
    throw invalid(`${name} must be one line of printable ASCII. Percent-encode other characters`);
  }
  return value;
}

function invalid(problem: string): TypeError {
  return new TypeError(`options.headers: ${problem}`);
}
