// Implements `cutDecks` by running the state machine in `cutter.ts`.

import { create } from "@bufbuild/protobuf";
import type { Caller } from "./calls.js";
import { type Call, Cutter, type Fresh } from "./cutter.js";
import { RazzError } from "./errors.js";
import { methods, WatchTableRequestSchema, type WatchTableResponse } from "./gen/api.js";
import { checkCallback, checkFields, checkSignal, wrong } from "./input.js";
import { parse, type Receipt, type ReceiptStore } from "./receipts.js";

/** The timeout for `Cut` and `PledgeCut`. No hand waits longer than this for a cut. */
const CALL_MS = 10_000;
const CUT_BYTES = 32;

export interface CutDecksRequest {
  tableId: string;
  playerId: string;
  /**
   * Where to append the receipts: a store or, in Node, a file path. Check them with `razz-dealer verify --receipts`.
   */
  receipts: string | ReceiptStore;
}

/**
 * Options for `cutDecks`. The callbacks may be async, run one at a time, and never delay a cut. Throw from a callback
 * to abort the call.
 */
export interface CutDecksOptions {
  /** Called with each receipt once it is saved. */
  onReceipt?: (receipt: Receipt) => unknown;
  /** Called with each receipt that has no cut, and with the receipt and error of each failed `Cut` call. */
  onMiss?: (receipt: Receipt, error?: RazzError) => unknown;
  /** Abort this signal to cancel the call, which then fails with the code `Canceled`. */
  signal?: AbortSignal;
}

export type OpenFile = (path: string) => ReceiptStore;

async function drawCut(): Promise<Fresh> {
  const cut = crypto.getRandomValues(new Uint8Array(CUT_BYTES));
  const text = Uint8Array.of(...new TextEncoder().encode("razz.pledge.v1"), ...cut);
  return { cut, pledge: new Uint8Array(await crypto.subtle.digest("SHA-256", text)) };
}

/** One run of `cutDecks`. */
class Cutting {
  /** Cancels the stream and the calls, at the user's signal or at the first error. */
  private readonly ending = new AbortController();
  /** The calls in flight. They run in the background, so that a hanging call does not block the stream. */
  private readonly calls = new Set<Promise<unknown>>();
  /** The user's callbacks, chained so that they run one at a time. */
  private reports: Promise<unknown> = Promise.resolve();
  /** The errors so far. Only the first is thrown, because it caused the others. */
  private readonly errors: unknown[] = [];

  constructor(
    private readonly caller: Caller,
    private readonly cutter: Cutter,
    private readonly options: CutDecksOptions,
  ) {}

  async run(store: ReceiptStore): Promise<void> {
    const { signal } = this.options;
    const abort = () => this.ending.abort();
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);

    await this.cutAll(store).catch(this.fail);
    await Promise.all(this.calls);
    await this.reports.catch(this.fail);

    signal?.removeEventListener("abort", abort);
    if (this.errors.length > 0) throw this.errors[0];
  }

  private readonly fail = (error: unknown): void => {
    this.errors.push(error);
    this.ending.abort();
  };

  /** Watches the table until it closes. For each message, saves the receipts and then starts the call. */
  private async cutAll(store: ReceiptStore): Promise<void> {
    for await (const message of this.watch()) {
      const { receipts, notCounted, error, call, isLast } = this.cutter.onMessage(message, await drawCut());
      const lines = notCounted ? [...receipts, notCounted] : receipts;
      if (lines.length > 0) await store.append(lines.map((line) => `${JSON.stringify(line)}\n`).join(""));

      if (call) {
        const sent = this.send(call).catch(this.fail);
        this.calls.add(sent);
        sent.then(() => this.calls.delete(sent));
      }

      for (const receipt of receipts) {
        this.report(() => this.options.onReceipt?.({ ...receipt }));
        if (!receipt.opening) this.report(() => this.options.onMiss?.({ ...receipt }));
      }

      if (error) throw error;
      if (isLast) return;
    }
  }

  /** Yields the table's messages, and opens a new stream after each error that the cutter allows. */
  private async *watch(): AsyncGenerator<WatchTableResponse> {
    const { tableId, playerId } = this.cutter;
    const { signal } = this.ending;
    for (;;) {
      try {
        const request = create(WatchTableRequestSchema, { tableId, asPlayer: playerId });
        yield* this.caller.stream(methods.watchTable, request, { signal }) as AsyncGenerator<WatchTableResponse>;
      } catch (error) {
        if (!(error instanceof RazzError)) throw error;
        await this.caller.pauseBetween(error, this.cutter.delayAfter(error), { signal });
      }
    }
  }

  private async send(call: Call): Promise<void> {
    const { request, receipt } = call;
    const method = receipt ? methods.cut : methods.pledgeCut;
    try {
      await this.caller.call(method, request, { timeoutMs: CALL_MS, signal: this.ending.signal });
    } catch (error) {
      if (!(error instanceof RazzError)) throw error;
      if (receipt) this.report(() => this.options.onMiss?.({ ...receipt }, error));
      this.cutter.onFailure(call, error);
    }
  }

  /** Queues one of the user's callbacks, without waiting for it. */
  private report(callback: () => unknown): void {
    this.reports = this.reports.then(callback);
    this.reports.catch(this.fail);
  }
}

export async function cutDecks(
  caller: Caller,
  openFile: OpenFile | undefined,
  request: CutDecksRequest,
  options: CutDecksOptions = {},
): Promise<void> {
  checkFields("cutDecks", request, ["tableId", "playerId", "receipts"]);
  checkFields("options", options, ["onReceipt", "onMiss", "signal"]);
  checkCallback("onReceipt", options.onReceipt);
  checkCallback("onMiss", options.onMiss);
  checkSignal(options.signal);
  if (!crypto.subtle) throw new Error("cutDecks needs crypto.subtle: serve the page with HTTPS, or from localhost");

  const { tableId, playerId, receipts } = request;
  const cutter = new Cutter(tableId, playerId);
  const store = typeof receipts === "string" ? openFile?.(receipts) : receipts;
  if (typeof store?.read !== "function" || typeof store.append !== "function") {
    const expected = '{ read, append }, or with "razz-dealer/node" the path of a file as a string';
    throw wrong("cutDecks.receipts", expected, receipts);
  }

  const text = await store.read();
  if (typeof text !== "string") throw new TypeError('cutDecks.receipts: expected read() to give a string, or ""');
  const storeName = typeof receipts === "string" ? receipts : "receipts";
  cutter.remember(parse(storeName, text));

  // Append even an empty string, so that an unwritable file fails before the first pledge.
  const lacksNewline = text !== "" && !text.endsWith("\n");
  await store.append(lacksNewline ? "\n" : "");

  return new Cutting(caller, cutter, options).run(store);
}
