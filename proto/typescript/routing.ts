// Finds the table of a request, so that the client or a load balancer can send all its calls to the same dealer.

import { isMessage, type Message } from "@bufbuild/protobuf";
import { WatchTableResponseSchema } from "./gen/api.js";

const MAX_HANDS = 10_000;
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

type Ids = Message & { tableId?: string; handId?: string; filter?: { tableId?: string } };

/** Maps recently used hands to their tables, to route requests that specify only a hand. */
export class Routes {
  /** Table IDs by hand ID, least recently used first. */
  private readonly tables = new Map<string, string>();

  tableOf(request: Ids): string | undefined {
    const handId = request.handId?.toLowerCase() ?? "";
    const remembered = this.tables.get(handId);
    // Remembering the hand again marks it as recently used.
    this.remember(handId, remembered);

    const tableId = (request.tableId || request.filter?.tableId || remembered || "").toLowerCase();
    // A malformed ID may be illegal in a header. The dealer then reports the invalid ID.
    return UUID.test(tableId) ? tableId : undefined;
  }

  /** Remembers the table of each hand in a response, at any depth. */
  learn(response: Ids): void {
    this.remember(response.handId, response.tableId);
    if (isMessage(response, WatchTableResponseSchema)) this.remember(response.eventsHandId, response.table?.tableId);
    for (const field of Object.values(response)) this.search(field);
  }

  private search(field: unknown): void {
    if (typeof field !== "object" || field === null) return;

    if (Array.isArray(field)) {
      for (const item of field) this.search(item);
    } else if (isMessage(field)) {
      this.learn(field);
    } else if ("value" in field) {
      // A oneof is `{ case, value }`.
      this.search(field.value);
    }
  }

  private remember(handId?: string, tableId?: string): void {
    if (!handId || !tableId || !UUID.test(handId) || !UUID.test(tableId)) return;

    // A map keeps the order of insertion, so deleting the entry first moves it to the end.
    this.tables.delete(handId);
    this.tables.set(handId, tableId);

    if (this.tables.size <= MAX_HANDS) return;
    const [oldest] = this.tables.keys();
    this.tables.delete(oldest);
  }
}
