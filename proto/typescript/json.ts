// Converts messages to the format of the dealer's JSON calls. Plain `JSON.stringify` throws on a `bigint`.
//
// Messages have no `toJSON` method, because it would change the output of programs that pass their own replacer.

import type { DescFile, DescMethod, JsonValue, Message, Registry } from "@bufbuild/protobuf";
import { createRegistry, toJson as encode, isMessage } from "@bufbuild/protobuf";
import { methods } from "./gen/api.js";

let registry: Registry | undefined;

function allTypes(): Registry {
  const files = new Set<DescFile>(Object.values<DescMethod>(methods).map(({ parent }) => parent.file));
  // The loop also visits the files that it adds.
  for (const file of files) {
    for (const imported of file.dependencies) files.add(imported);
  }
  return createRegistry(...files);
}

/**
 * Converts any API message to a JSON value, including fields with zero values. 64-bit integers become strings, and enum
 * values become their names.
 */
export function toJson(message: Message): JsonValue {
  registry ??= allTypes();
  const schema = isMessage(message) && registry.getMessage(message.$typeName);
  if (!schema) throw new TypeError("expected one message of the API, as in toJson(hand) or hands.map(toJson)");
  return encode(schema, message, { alwaysEmitImplicit: true });
}

/** Converts any API message to a JSON string, in the same format as `toJson`. */
export function toJsonString(message: Message): string {
  return JSON.stringify(toJson(message));
}
