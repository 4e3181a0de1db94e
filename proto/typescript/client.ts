// Derives a typed method for each call from the descriptors.

/// <reference lib="esnext.disposable" preserve="true" />

import type { DescMethod, DescMethodStreaming, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { create, fromBinary, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { Caller, type CallOptions, type ClientOptions } from "./calls.js";
import { type CutDecksOptions, type CutDecksRequest, cutDecks, type OpenFile } from "./cutting.js";
import type { Endpoints } from "./endpoints.js";
import { type Methods, methods } from "./gen/api.js";
import type { ItemFields } from "./gen/lists.js";
import { checkCallOptions, type Input, readMessage } from "./input.js";
import { LeaseKeeper } from "./lease.js";

// The types of calls. `Methods` has the descriptor of each call by its name, such as "getTable".
type CallName = keyof Methods;
type RequestOf<Name extends CallName> = Input<MessageInitShape<Methods[Name]["input"]>>;
type ResponseOf<Name extends CallName> = MessageShape<Methods[Name]["output"]>;
type Method<Name extends CallName, Result> = (request?: RequestOf<Name>, options?: CallOptions) => Result;

/** A unary call returns a promise, and a stream returns a generator. */
type ResultOf<Name extends CallName> = Methods[Name]["methodKind"] extends "unary"
  ? Promise<ResponseOf<Name>>
  : AsyncGenerator<ResponseOf<Name>, void>;

/** A method for each call. */
type CallMethods = { readonly [Name in keyof Methods]: Method<Name, ResultOf<Name>> };

/** The name of a call that returns pages. For any other call it is `never`, which removes it from `ListMethods`. */
type ListName<Name extends CallName> = ResponseOf<Name> extends { nextPageToken: string } ? Name : never;

/** The name of the field with a page's items, such as "hands". `ItemFields` has it for each type of page. */
type ItemField<Page> = Page extends { $typeName: keyof ItemFields } ? ItemFields[Page["$typeName"]] : never;

/** The array in that field, and one of its items. */
type ItemArray<Page> = Extract<Page[ItemField<Page> & keyof Page], unknown[]>;
type ItemOf<Name extends CallName> = ItemArray<ResponseOf<Name>>[number];

/** A method for each call that returns pages. It yields the items instead. */
type ListMethods = {
  readonly [Name in keyof Methods as ListName<Name>]: Method<Name, AsyncGenerator<ItemOf<Name>, void>>;
};

/** A client for a dealer, with a typed method for each call of the API. */
export type Client = CallMethods & {
  /**
   * Iterates over the items of all pages of a list, as in `for await (const hand of client.each.listHands())`. If the
   * dealer left anything out, it throws a `RazzError` after the last item.
   */
  readonly each: ListMethods;
  /**
   * Cuts the deck of every hand for a player, and resolves when the table closes. The player need not be seated yet.
   */
  cutDecks(request: CutDecksRequest, options?: CutDecksOptions): Promise<void>;
  /**
   * Renews the lease now, and then each second until the client is closed. Once the renewals stop, all clocks in the
   * room wait. So call this only in a server that relays players' actions, and never in a script that exits. Only the
   * first renewal throws errors. Later ones are logged.
   */
  keepLease(): Promise<void>;
  /** Cancels all calls and streams, and closes the connections. */
  close(): void;
  /** Calls `close` at the end of a `using` block. */
  [Symbol.dispose](): void;
};

/** The methods by name while they are being built. The compiler cannot follow a loop over the descriptors. */
type UntypedMethods = Record<string, (request?: Record<string, unknown>, options?: CallOptions) => unknown>;

/** Checks the arguments of a call, and returns a copy of the request that the library may modify. */
function checkedCopy({ localName, input }: DescMethod, request = {}, options: CallOptions = {}) {
  const fields = readMessage(localName, input, request);
  checkCallOptions(input, options);

  // Copy by encoding, so that a bad value fails immediately. In the transport, the failure would look retryable.
  const encoded = toBinary(input, create(input, fields));
  return fromBinary(input, encoded);
}

function callMethods(caller: Caller): UntypedMethods {
  const calls: UntypedMethods = {};
  for (const method of Object.values<DescMethod>(methods)) {
    if (method.methodKind === "unary") {
      // The method is async, so that a bad argument rejects its promise instead of throwing.
      calls[method.localName] = async (request, options) =>
        caller.call(method as DescMethodUnary, checkedCopy(method, request, options), options);
    } else {
      calls[method.localName] = (request, options) =>
        caller.stream(method as DescMethodStreaming, checkedCopy(method, request, options), options);
    }
  }
  return calls;
}

function listMethods(caller: Caller): UntypedMethods {
  const lists: UntypedMethods = {};
  for (const method of Object.values<DescMethod>(methods)) {
    const returnsPages = method.methodKind === "unary" && "nextPageToken" in method.output.field;
    const itemField = method.output.fields.find((field) => field.fieldKind === "list");
    if (!returnsPages || !itemField) continue;

    lists[method.localName] = (request, options) =>
      caller.items(method as DescMethodUnary, itemField.localName, checkedCopy(method, request, options), options);
  }
  return lists;
}

/** Creates a client for either entry point. Only Node passes `openFile`, which opens a file of receipts. */
export function makeClient(endpoints: Endpoints, clientOptions: ClientOptions, openFile?: OpenFile): Client {
  const caller = new Caller(endpoints, clientOptions);
  const lease = new LeaseKeeper(caller);
  const close = () => {
    lease.stop();
    caller.close();
  };
  return {
    ...callMethods(caller),
    each: listMethods(caller),
    cutDecks: (request, options) => cutDecks(caller, openFile, request, options),
    keepLease: () => lease.start(),
    close,
    [Symbol.dispose]: close,
  } as Client;
}
