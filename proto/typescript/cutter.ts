// The state machine for "A cutting program" in docs/audit/cut-format.md. It does no I/O and reads no clock.

import { create } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { failure, type RazzError } from "./errors.js";
import type { CutRequest, Hand, PledgeCutRequest, Table, WatchTableResponse } from "./gen/api.js";
import { CutRequestSchema, GameEventType, PledgeCutRequestSchema, TableSchema, TableStatus } from "./gen/api.js";
import { isCount, isPlayerId, isUuid, isValid, type Line, type Receipt } from "./receipts.js";
import { TRANSIENT } from "./retry.js";

const REWATCH_MS = 1000;
const MAX_UNUSED = 8;
const MAX_NOT_SHOWN = 10_000;

export type Fresh = { cut: Uint8Array; pledge: Uint8Array };
export type Call = { request: CutRequest; receipt: Receipt } | { request: PledgeCutRequest; receipt?: undefined };
/** The effects of one message, in the order to apply them. The receipts must be saved before the call starts. */
type Step = { receipts: Receipt[]; notCounted?: Line; error?: RazzError; call?: Call; isLast?: boolean };

const hex = (bytes?: Uint8Array) => Array.from(bytes ?? [], (byte) => byte.toString(16).padStart(2, "0")).join("");

function canHeal({ code, reason }: RazzError): boolean {
  const isBarred = [Code.PermissionDenied, Code.Unauthenticated, Code.Unimplemented].includes(code);
  return !isBarred && reason !== "TABLE_NOT_FOUND" && reason !== "RECORD_DAMAGED";
}

export class Cutter {
  // An index of the saved receipts: the hand IDs and seats for each hand number, the hand numbers that were cut, and
  // the openings for each hand ID.
  private readonly noted = new Map<number, Set<string>>();
  private readonly cutNumbers = new Set<number>();
  private readonly openings = new Map<string | undefined, Map<string, Receipt>>();
  /** The latest line. A range of uncounted hands repeats its hand number and seat, so must wait until it is set. */
  private lastLine?: Receipt;
  private range?: [number, number];
  /** The unused cuts by pledge, oldest first. */
  private readonly unused = new Map<string, Uint8Array>();
  private sentPledge?: string;
  /** The `PledgeCut` call for each hand number since the player sat down. */
  private readonly pledges = new Map<number, Call>();
  private unanswered?: Call;
  // The state as of the previous message. Seat 0 means that the player is not seated.
  private seat = 0;
  private latest = 0;
  private isSittingOut = false;
  private hasWatched = false;

  constructor(
    readonly tableId: string,
    readonly playerId: string,
  ) {
    if (!isUuid(tableId)) throw new TypeError("cutDecks.tableId: expected a UUID in lower case");
    if (!isPlayerId(playerId)) {
      throw new TypeError("cutDecks.playerId: expected 1 to 64 printable ASCII characters without spaces");
    }
  }

  remember(receipts: Iterable<Receipt>): void {
    for (const receipt of receipts) {
      if (receipt.table_id !== this.tableId || receipt.player_id !== this.playerId) continue;

      const { hand_number: number, hand_id: id, seat, opening = receipt.other_opening } = receipt;
      this.lastLine = receipt;
      this.noted.set(number, (this.noted.get(number) ?? new Set<string>()).add(`${id} ${seat}`));
      if (receipt.opening) this.cutNumbers.add(number);
      if (opening) this.openings.set(id, (this.openings.get(id) ?? new Map()).set(opening, receipt));
    }
  }

  /** Returns the milliseconds to wait before reopening a failed stream, or `undefined` to give up. */
  delayAfter(error: RazzError): number | undefined {
    return this.hasWatched && canHeal(error) ? REWATCH_MS : undefined;
  }

  /** Throws `error` if it is permanent, or else marks an unanswered pledge for a retry. */
  onFailure(call: Call, error: RazzError): void {
    if (!canHeal(error)) throw error;
    if (!call.receipt && (error.outcomeUnknown || TRANSIENT.includes(error.code))) this.unanswered = call;
  }

  /** Returns the effects of a message. `fresh` must be a new random cut, in case one is needed. */
  onMessage({ table = create(TableSchema), events }: WatchTableResponse, fresh: Fresh): Step {
    const before = this.hasWatched ? this.latest : undefined;
    this.hasWatched = true;

    const isOurs = ({ playerId }: { playerId: string }) => playerId === this.playerId;
    const { hand } = table;
    const dealt = hand?.players.find(isOurs);
    const note = this.receipt(hand?.handNumber ?? 0, dealt?.seat ?? 1, hand?.handId);
    const isShown = hand && isValid(note) && (!hand.cut || hand.cut.opening.length === 32);
    const shown = isShown ? hand.handNumber : undefined;

    const step = this.notShown(table, shown);
    if (step.error) return step;

    if (isShown && dealt) step.call = this.cut(hand, note, fresh);
    if (step.call?.receipt) step.receipts.push(step.call.receipt);
    else if (isShown) {
      if (dealt && !this.noted.get(hand.handNumber)?.has(`${hand.handId} ${dealt.seat}`)) step.receipts.push(note);
      step.receipts.push(...this.otherOpening(hand));
    }
    this.remember(step.receipts);

    if (before !== undefined) step.notCounted = this.notCounted(before, shown);

    const player = table.players.find(isOurs);
    const seat = player && isCount(player.seat, 8) ? player.seat : 0;
    // A single message can cover the player both leaving and sitting down again.
    const hasArrived = events.some((event) => event.type === GameEventType.SEAT_TAKEN && isOurs(event));
    if (seat !== this.seat || hasArrived) this.pledges.clear();
    this.seat = seat;
    // Sitting out counts only at cash tables, because a tournament deals in every player.
    this.isSittingOut = Boolean(seat && player?.sittingOut && !table.level && !table.settings?.tournament);

    if (seat && !this.unused.has(hex(player?.cutPledge))) step.call ??= this.pledge(table, fresh);
    return { ...step, isLast: table.status === TableStatus.CLOSED };
  }

  private receipt(number: number, seat: number, hand?: string): Receipt {
    return { table_id: this.tableId, hand_number: number, hand_id: hand, player_id: this.playerId, seat };
  }

  private notShown({ hand, nextHandNumber }: Table, shown?: number): Step {
    const before = this.latest;
    const receipts: Receipt[] = [];
    this.latest = Math.max(hand?.handNumber ?? 0, nextHandNumber - 1, 0);

    for (let number = before + 1; this.seat && !this.isSittingOut && number <= this.latest; number++) {
      if (number === shown || this.noted.has(number)) continue;
      if (receipts.length === MAX_NOT_SHOWN) {
        const jump = `the hand number jumped from ${before} to ${this.latest}`;
        return { receipts, error: failure(Code.DataLoss, `${jump}: more than ${MAX_NOT_SHOWN} hands were not shown`) };
      }
      receipts.push(this.receipt(number, this.seat));
    }
    return { receipts };
  }

  private notCounted(before: number, shown?: number): Line | undefined {
    let [first, last] = [before + 1, this.latest];
    while (first <= last && this.noted.has(first)) first++;
    while (first <= last && this.noted.has(last)) last--;

    if (first <= last) {
      const [low, high] = this.range ?? [first, last];
      this.range = [Math.min(low, first), Math.max(high, last)];
      if (this.isSittingOut && (first !== shown || last !== shown)) this.lastLine ??= this.receipt(first, this.seat);
    }

    if (!this.lastLine || !this.range) return undefined;
    const [not_counted_from, not_counted_to] = this.range;
    this.range = undefined;
    return { ...this.receipt(this.lastLine.hand_number, this.lastLine.seat), not_counted_from, not_counted_to };
  }

  private cut({ handId, handNumber, cut: wait }: Hand, note: Receipt, fresh: Fresh): Call | undefined {
    const pledge = hex(wait?.awaited.find(({ seat }) => seat === note.seat)?.pledge);
    const cut = this.unused.get(pledge);
    if (!cut || this.cutNumbers.has(handNumber)) return undefined;

    this.unused.delete(pledge);
    this.sentPledge = pledge;
    const request = create(CutRequestSchema, { handId, playerId: this.playerId, cut, nextPledge: this.keep(fresh) });
    return { request, receipt: { ...note, opening: hex(wait?.opening), pledge } };
  }

  private otherOpening({ handId, cut }: Hand): Receipt[] {
    const [known, opening] = [this.openings.get(handId), hex(cut?.opening)];
    if (!known || !opening || known.has(opening)) return [];

    // Use the seat from the cut's receipt, because the second opening may omit the player.
    const [first] = known.values();
    return [{ ...this.receipt(first.hand_number, first.seat, handId), other_opening: opening }];
  }

  private pledge({ nextHandNumber: number, settings, status, hand }: Table, fresh: Fresh): Call | undefined {
    const time = settings?.cutTime;
    const takesCuts = status === TableStatus.OPEN && time && (time.seconds > 0 || time.nanos > 0);
    const isCutting = hand?.cut?.awaited.some(({ pledge }) => hex(pledge) === this.sentPledge);
    if (!takesCuts || isCutting || this.cutNumbers.has(number)) return undefined;

    if (!this.pledges.has(number)) {
      const fields = { tableId: this.tableId, playerId: this.playerId, pledge: this.keep(fresh) };
      this.pledges.set(number, { request: create(PledgeCutRequestSchema, fields) });
    } else if (this.pledges.get(number) !== this.unanswered) return undefined;

    this.unanswered = undefined;
    return this.pledges.get(number);
  }

  /** Stores an unused cut, and returns its pledge. */
  private keep({ cut, pledge }: Fresh): Uint8Array {
    const [oldest] = this.unused.set(hex(pledge), cut).keys();
    if (this.unused.size > MAX_UNUSED) this.unused.delete(oldest);
    return pledge;
  }
}
