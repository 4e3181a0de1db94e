// Remembers what the dealer left out of the pages of a list.

import type { Message } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { RazzError } from "./errors.js";
import type { ReportCoverage } from "./gen/api.js";

/** The fields in which a page names what it omits. They are also the keys in the error's metadata. */
const DAMAGE_FIELDS = ["damagedHandIds", "damagedTableIds", "damagedRecords"];

export class Omissions {
  private readonly damaged = new Map<string, Set<string>>();
  private unreadableCount = 0;

  onPage(page: Message & { coverage?: ReportCoverage }): void {
    for (const field of DAMAGE_FIELDS) {
      const omitted: string[] = Reflect.get(page, field) ?? [];
      if (omitted.length > 0) this.damaged.set(field, new Set([...(this.damaged.get(field) ?? []), ...omitted]));
    }

    // Every page of a report repeats its coverage. Pending entries are no damage: a busy room's reports can lag.
    this.unreadableCount = Math.max(this.unreadableCount, Number(page.coverage?.unreadableCount ?? 0));
  }

  /** Throws an error if a page left out anything unreadable. Call it after the reader has had every item. */
  requireNone(): void {
    const metadata: Record<string, string> = {};
    for (const [field, omitted] of this.damaged) metadata[field] = [...omitted].join(",");
    if (this.unreadableCount) metadata.unreadableCount = String(this.unreadableCount);
    if (Object.keys(metadata).length === 0) return;

    const details = Object.entries(metadata).map(([key, value]) => `${key}: ${value}`).join("; ");
    const message = `the list lacks what the dealer cannot read (${details}). Call Reconcile to find the cause`;
    throw new RazzError(new ConnectError(message, Code.DataLoss), message, { reason: "RECORD_DAMAGED", metadata });
  }
}
