// Chooses the dealer for each attempt, following docs/api/libraries.md#several-dealers.

import type { DescMethodUnary } from "@bufbuild/protobuf";
import { Int32ValueSchema, StringValueSchema } from "@bufbuild/protobuf/wkt";
import { Code, type Transport } from "@connectrpc/connect";
import { type Address, hostAndPort } from "./address.js";
import { failure } from "./errors.js";
import { DealerService, type GetServerInfoResponse, methods } from "./gen/api.js";
import type { Remedies } from "./remedies.js";
import { Room } from "./room.js";
import { Scope } from "./scope.js";

/** If another dealer can take over, a dead one must be noticed within a player's turn. */
export const FAILOVER_MS = 2000;
const PROBE_INTERVAL_MS = 1000;
/** How long a dealer of another room gets no calls before it is asked again. Its operator may correct it. */
const EXCLUSION_MS = 30_000;

/** The standard health check. On the wire, its request and its response equal these two wrappers. */
const HEALTH_CHECK = {
  ...methods.getServerInfo,
  parent: { ...methods.getServerInfo.parent, typeName: "grpc.health.v1.Health" },
  name: "Check",
  input: StringValueSchema,
  output: Int32ValueSchema,
} as DescMethodUnary<typeof StringValueSchema, typeof Int32ValueSchema>;
const SERVING = 1;

/** The way to one dealer. */
export interface Endpoint {
  readonly target: string;
  readonly connect: () => { transport: Transport; close?: () => void };
  readonly remedies: Remedies;
}

/** All dealers of a client. Every client with the same addresses chooses the same dealer for a table. */
export class Endpoints {
  private readonly all: Endpoint[];
  private readonly down = new Set<Endpoint>();
  private readonly probes = new Map<Endpoint, Scope>();
  private readonly room = new Room();
  private readonly excludedUntil = new Map<Endpoint, number>();
  private isClosed = false;

  constructor(addresses: Address[], create: (address: Address, hasAlternative: boolean) => Omit<Endpoint, "target">) {
    const byName = [...new Map(addresses.map((address) => [hostAndPort(address), address]))];
    byName.sort(([one], [other]) => (one < other ? -1 : 1));
    this.all = byName.map(([target, address]) => ({ target, ...create(address, byName.length > 1) }));
  }

  get hasSeveral(): boolean {
    return this.all.length > 1;
  }

  /** Returns the dealer for a call that has already failed `failures` times. */
  choose(tableId: string | undefined, failures: number): Endpoint {
    const first = tableId ? Number.parseInt(tableId.slice(-8), 16) % this.all.length : 0;
    const rotated = [...this.all.slice(first), ...this.all.slice(0, first)];
    const included = rotated.filter((endpoint) => !this.isExcluded(endpoint));
    const inOrder = included.length > 0 ? included : rotated;

    // One failure does not move a table, but a dealer can be ready and still be too busy for this call.
    const ready = inOrder.filter((endpoint) => !this.down.has(endpoint));
    return ready.length > 0 ? ready[Math.floor(failures / 2) % ready.length] : inOrder[failures % inOrder.length];
  }

  /** If the dealer serves another room, excludes it, and throws an error after which the call is retried. */
  requireSameRoom(endpoint: Endpoint, info: GetServerInfoResponse): void {
    if (this.room.admit(endpoint.target, info)) return;

    const problem =
      `the dealer at ${endpoint.target} serves another room than this client's first dealer, so it gets no calls. ` +
      "All addresses of a client must lead to dealers of one Postgres database";
    if (!this.isExcluded(endpoint)) console.warn(`razz-dealer: ${problem}`);
    this.excludedUntil.set(endpoint, performance.now() + EXCLUSION_MS);
    throw failure(Code.Unavailable, problem);
  }

  /** Probes a dealer until it is ready. No call waits for a dealer that may be dead. */
  suspect(endpoint: Endpoint, isDown: boolean): void {
    if (!this.hasSeveral || this.isClosed) return;

    if (isDown) this.down.add(endpoint);
    if (this.probes.has(endpoint)) return;
    const scope = new Scope(new Set());
    this.probes.set(endpoint, scope);
    void this.probe(endpoint, scope);
  }

  close(): void {
    this.isClosed = true;
    for (const scope of this.probes.values()) scope.cancel();
  }

  private isExcluded(endpoint: Endpoint): boolean {
    const until = this.excludedUntil.get(endpoint);
    return until !== undefined && performance.now() < until;
  }

  private async probe(endpoint: Endpoint, scope: Scope): Promise<void> {
    // A dealer that has just lost its database still says that it is ready, so calls must not return at once.
    if (this.down.has(endpoint)) await pauseInBackground(PROBE_INTERVAL_MS);

    while (!scope.isCancelled) {
      if (await isReady(endpoint, scope)) this.down.delete(endpoint);
      else this.down.add(endpoint);
      await pauseInBackground(PROBE_INTERVAL_MS);
      if (!this.down.has(endpoint)) break;
    }
    this.probes.delete(endpoint);
  }
}

/** Runs a health check on a new connection. */
async function isReady(endpoint: Endpoint, scope: Scope): Promise<boolean> {
  const { transport, close } = endpoint.connect();
  const check = async () => {
    const request = { value: DealerService.typeName };
    return (await transport.unary(HEALTH_CHECK, undefined, FAILOVER_MS, undefined, request)).message.value === SERVING;
  };

  try {
    return await scope.wait(check, FAILOVER_MS, async () => false);
  } catch {
    return false;
  } finally {
    close?.();
  }
}

/** Waits without keeping Node's process alive. In a browser, a timer is only a number. */
function pauseInBackground(ms: number): Promise<void> {
  return new Promise((resolve) => Object(setTimeout(resolve, ms)).unref?.());
}
