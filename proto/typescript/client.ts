// Derives a typed method for each call from the descriptors.

import type { DescMethod, DescMethodStreaming, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { create, fromBinary, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { Caller, type CallOptions, type ClientOptions } from "./calls.js";
import { type CutDecksOptions, type CutDecksRequest, cutDecks, type OpenFile } from "./cutting.js";
import { type Methods, methods } from "./gen/api.js";
import type { ItemFields } from "./gen/lists.js";
import { checkCallOptions, checkMessage } from "./input.js";
import type { Connect } from "./link.js";
import type { Remedies } from "./remedies.js";

type Name = keyof Methods;
type Answer<N extends Name> = MessageShape<Methods[N]["output"]>;
type Method<N extends Name, R> = (request?: MessageInitShape<Methods[N]["input"]>, options?: CallOptions) => R;
type Result<N extends Name> = Methods[N]["methodKind"] extends "unary" ? Promise<Answer<N>> : Items<Answer<N>>;
type Items<T> = AsyncGenerator<T, void>;
type ItemField<Page> = Page extends { $typeName: keyof ItemFields } ? ItemFields[Page["$typeName"]] : never;
type Item<Page> = Extract<Page[ItemField<Page> & keyof Page], unknown[]>[number];
type IfList<N extends Name> = Answer<N> extends { nextPageToken: string } ? N : never;

/** A client for a dealer, with a typed method for each call of the API. */
export type Client = { readonly [N in keyof Methods]: Method<N, Result<N>> } & {
  /** Iterates over the items of all pages of a list, as in `for await (const hand of client.each.listHands())`. */
  readonly each: { readonly [N in keyof Methods as IfList<N>]: Method<N, Items<Item<Answer<N>>>> };
  /**
   * Cuts the deck of every hand for a player, and resolves when the table closes. The player need not be seated yet.
   */
  cutDecks(request: CutDecksRequest, options?: CutDecksOptions): Promise<void>;
  /** Cancels all calls and streams, and closes the connections. */
  close(): void;
};

type Untyped = Record<string, (request?: Record<string, unknown>, options?: CallOptions) => unknown>;

export function makeClient(
  connect: Connect,
  remedies: Remedies,
  clientOptions: ClientOptions,
  openFile?: OpenFile,
): Client {
  const caller = new Caller(connect, remedies, clientOptions);
  const calls: Untyped = {};
  const each: Untyped = {};

  for (const method of Object.values<DescMethod>(methods)) {
    const { input, output, localName } = method;
    // Encode the request here, so that a bad value fails immediately. In the transport, the failure would look
    // retryable.
    const copy = (request = {}, options: CallOptions = {}) => {
      checkMessage(localName, input, request);
      checkCallOptions(input, options);
      return fromBinary(input, toBinary(input, create(input, request)));
    };

    if (method.methodKind !== "unary") {
      const streaming = method as DescMethodStreaming;
      calls[localName] = (request, options) => caller.stream(streaming, copy(request, options), options);
      continue;
    }

    const unary = method as DescMethodUnary;
    calls[localName] = async (request, options) => caller.call(unary, copy(request, options), options);

    const list = output.fields.find((field) => field.fieldKind === "list");
    if (list && "nextPageToken" in output.field) {
      each[localName] = (request, options) => caller.items(unary, list.localName, copy(request, options), options);
    }
  }

  return { ...calls, each, cutDecks: cutDecks.bind(null, caller, openFile), close: () => caller.close() } as Client;
}
