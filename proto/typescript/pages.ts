// Remembers what the dealer left out of the pages of a list.

import type { Message } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { RazzError, type Reason } from "./errors.js";
import type { ReportCoverage } from "./gen/api.js";

/** The fields in which a page names what it omits. They are also the keys in the error's metadata. */
const DAMAGE_FIELDS = ["damagedHandIds", "damagedTableIds", "damagedRecords"];

export class Omissions {
  private readonly damaged = new Map<string, Set<string>>();
  private unreadableCount = 0;
  private pendingCount = 0;

  onPage(page: Message & { coverage?: ReportCoverage }): void {
    for (const field of DAMAGE_FIELDS) {
      const omitted: string[] = Reflect.get(page, field) ?? [];
      if (omitted.length > 0) this.damaged.set(field, new Set([...(this.damaged.get(field) ?? []), ...omitted]));
    }

    // Every page of a report repeats its coverage.
    this.unreadableCount = Math.max(this.unreadableCount, Number(page.coverage?.unreadableCount ?? 0));
    this.pendingCount = Math.max(this.pendingCount, Number(page.coverage?.pendingCount ?? 0));
  }

  /** Throws an error if any page was incomplete. Call it after the reader has had every item. */
  requireNone(): void {
    const metadata: Record<string, string> = {};
    for (const [field, omitted] of this.damaged) metadata[field] = [...omitted].join(",");
    if (this.unreadableCount) metadata.unreadableCount = String(this.unreadableCount);
    const isDamaged = Object.keys(metadata).length > 0;
    if (this.pendingCount) metadata.pendingCount = String(this.pendingCount);

    const details = Object.entries(metadata).map(([key, value]) => `${key}: ${value}`).join("; ");
    const incomplete = (code: Code, message: string, reason?: Reason) =>
      new RazzError(new ConnectError(message, code), message, { reason, metadata });

    if (isDamaged) {
      const message = `the list lacks what the dealer cannot read (${details}). Call Reconcile to find the cause`;
      throw incomplete(Code.DataLoss, message, "RECORD_DAMAGED");
    }
    if (this.pendingCount) {
      const message = `the report has not counted all entries yet (${details}). Read it again later`;
      throw incomplete(Code.Unavailable, message);
    }
  }
}
