// The state machine for "A cutting program" in docs/audit/cut-format.md. It does no I/O and reads no clock.
//
// A cut is a random secret, and its pledge is its hash. The player pledges before a hand, and sends the cut once the
// hand has opened. Each hand gets a receipt, so that the player can later tell which hands the house has hidden or
// changed.

import { create } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { failure, type RazzError } from "./errors.js";
import type { CutRequest, GameEvent, Hand, PledgeCutRequest, Table, WatchTableResponse } from "./gen/api.js";
import { CutRequestSchema, GameEventType, PledgeCutRequestSchema, TableSchema, TableStatus } from "./gen/api.js";
import { isCount, isPlayerId, isUuid, isValid, type Line, MAX_SEAT, type Receipt } from "./receipts.js";
import { TRANSIENT } from "./retry.js";

const REWATCH_MS = 1000;
const OPENING_BYTES = 32;
/** How many unused cuts are kept. */
const MAX_UNUSED = 8;
/** How many hands one message may skip before cutting stops with an error. */
const MAX_NOT_SHOWN = 10_000;

/** A new random cut, and its pledge. */
export type Fresh = { cut: Uint8Array; pledge: Uint8Array };
/** A call for the client to send: `Cut` with its receipt, or `PledgeCut`. */
export type Call = { request: CutRequest; receipt: Receipt } | { request: PledgeCutRequest; receipt?: undefined };
/** The effects of one message, in the order to apply them. The receipts must be saved before the call starts. */
type Step = { receipts: Receipt[]; notCounted?: Line; error?: RazzError; call?: Call; isLast?: boolean };

const hex = (bytes?: Uint8Array) => Array.from(bytes ?? [], (byte) => byte.toString(16).padStart(2, "0")).join("");

/** Returns whether the cause of an error can pass, so that cutting should continue. */
function canHeal({ code, reason }: RazzError): boolean {
  const isBarred = [Code.PermissionDenied, Code.Unauthenticated, Code.Unimplemented].includes(code);
  return !isBarred && reason !== "TABLE_NOT_FOUND" && reason !== "RECORD_DAMAGED";
}

/** Decides, for one player at one table, which receipts to save and which calls to send. */
export class Cutter {
  /** The saved receipts as "HAND_ID SEAT", by hand number. */
  private readonly noted = new Map<number, Set<string>>();
  /** The numbers of the hands that the player has cut. */
  private readonly cutNumbers = new Set<number>();
  /** The saved receipts that have an opening, by hand ID and then by opening. */
  private readonly openings = new Map<string | undefined, Map<string, Receipt>>();

  /** The file's latest line. The line for a range of uncounted hands repeats its hand number and seat. */
  private lastLine?: Receipt;
  /** The first and last uncounted hand, kept here until there is a line to repeat. */
  private unsavedRange?: [number, number];

  /** The unused cuts by pledge, oldest first. */
  private readonly unused = new Map<string, Uint8Array>();
  /** The pledge of the last cut that was sent. */
  private sentPledge?: string;
  /** The `PledgeCut` call for each hand number since the player sat down. */
  private readonly pledges = new Map<number, Call>();
  /** The `PledgeCut` call that needs a retry. */
  private unanswered?: Call;

  // The state as of the previous message. Seat 0 means that the player is not seated.
  private seat = 0;
  private latestNumber = 0;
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

  /** Indexes the saved receipts of this player and table. */
  remember(receipts: Iterable<Receipt>): void {
    for (const receipt of receipts) {
      if (receipt.table_id !== this.tableId || receipt.player_id !== this.playerId) continue;

      this.lastLine = receipt;
      if (receipt.opening) this.cutNumbers.add(receipt.hand_number);

      const noted = this.noted.get(receipt.hand_number) ?? new Set<string>();
      noted.add(`${receipt.hand_id} ${receipt.seat}`);
      this.noted.set(receipt.hand_number, noted);

      const opening = receipt.opening ?? receipt.other_opening;
      if (opening) {
        const known = this.openings.get(receipt.hand_id) ?? new Map<string, Receipt>();
        known.set(opening, receipt);
        this.openings.set(receipt.hand_id, known);
      }
    }
  }

  /** Returns the milliseconds to wait before reopening a failed stream, or `undefined` to give up. */
  delayAfter(error: RazzError): number | undefined {
    return this.hasWatched && canHeal(error) ? REWATCH_MS : undefined;
  }

  /** Throws `error` if it is permanent, or else marks an unanswered pledge for a retry. */
  onFailure(call: Call, error: RazzError): void {
    if (!canHeal(error)) throw error;

    const isPledge = !call.receipt;
    const isUnanswered = error.outcomeUnknown || TRANSIENT.includes(error.code);
    if (isPledge && isUnanswered) this.unanswered = call;
  }

  /** Returns the effects of a message. `fresh` must be a new random cut, in case one is needed. */
  onMessage({ table = create(TableSchema), events }: WatchTableResponse, fresh: Fresh): Step {
    const { hand } = table;
    const isFirstMessage = !this.hasWatched;
    this.hasWatched = true;

    const previousNumber = this.latestNumber;
    this.latestNumber = Math.max(hand?.handNumber ?? 0, table.nextHandNumber - 1, 0);
    const shownHand = hand && this.isShown(hand) ? hand : undefined;

    const step = this.noteHiddenHands(previousNumber, shownHand?.handNumber);
    if (step.error) return step;

    if (shownHand) this.cutOrNote(shownHand, fresh, step);
    this.remember(step.receipts);

    if (!isFirstMessage) {
      this.extendRange(previousNumber, shownHand?.handNumber);
      step.notCounted = this.takeRange();
    }

    const shownPledge = this.followSeat(table, events);
    const needsPledge = this.seat !== 0 && !this.unused.has(shownPledge);
    if (needsPledge && !step.call) step.call = this.pledge(table, fresh);

    return { ...step, isLast: table.status === TableStatus.CLOSED };
  }

  private receipt(number: number, seat: number, hand?: string): Receipt {
    return { table_id: this.tableId, hand_number: number, hand_id: hand, player_id: this.playerId, seat };
  }

  private seatIn(hand: Hand): number | undefined {
    return hand.players.find(({ playerId }) => playerId === this.playerId)?.seat;
  }

  /** Returns whether the hand fits a receipt. The dealer is not trusted, and a malformed hand counts as hidden. */
  private isShown(hand: Hand): boolean {
    // If the player is not dealt in, any valid seat allows the other fields to be checked.
    const seat = this.seatIn(hand) ?? 1;
    const hasValidOpening = !hand.cut || hand.cut.opening.length === OPENING_BYTES;
    return hasValidOpening && isValid(this.receipt(hand.handNumber, seat, hand.handId));
  }

  /** Step 1: makes a receipt for each new hand that the player should have seen, but was not shown. */
  private noteHiddenHands(previousNumber: number, shownNumber?: number): Step {
    const receipts: Receipt[] = [];
    if (!this.seat || this.isSittingOut) return { receipts };

    for (let number = previousNumber + 1; number <= this.latestNumber; number++) {
      if (number === shownNumber || this.noted.has(number)) continue;
      if (receipts.length === MAX_NOT_SHOWN) {
        const jump = `the hand number jumped from ${previousNumber} to ${this.latestNumber}`;
        return { receipts, error: failure(Code.DataLoss, `${jump}: more than ${MAX_NOT_SHOWN} hands were not shown`) };
      }
      receipts.push(this.receipt(number, this.seat));
    }
    return { receipts };
  }

  /** Steps 2 and 3: adds a cut to `step` if the hand awaits one, or else receipts for what is new in the hand. */
  private cutOrNote(hand: Hand, fresh: Fresh, step: Step): void {
    const seat = this.seatIn(hand);
    if (seat) {
      const note = this.receipt(hand.handNumber, seat, hand.handId);
      step.call = this.cut(hand, note, fresh);
      if (step.call?.receipt) {
        step.receipts.push(step.call.receipt);
        return;
      }

      const isNoted = this.noted.get(hand.handNumber)?.has(`${hand.handId} ${seat}`);
      if (!isNoted) step.receipts.push(note);
    }

    step.receipts.push(...this.otherOpening(hand));
  }

  /** Step 4: adds the new hands that have no receipt to the range of uncounted hands. */
  private extendRange(previousNumber: number, shownNumber?: number): void {
    let first = previousNumber + 1;
    let last = this.latestNumber;
    while (first <= last && this.noted.has(first)) first++;
    while (first <= last && this.noted.has(last)) last--;
    if (first > last) return;

    const [low, high] = this.unsavedRange ?? [first, last];
    this.unsavedRange = [Math.min(low, first), Math.max(high, last)];

    // Hands that are hidden from a player who sits out are saved at once, even without a line to repeat.
    const hasHiddenHand = first !== shownNumber || last !== shownNumber;
    if (this.isSittingOut && hasHiddenHand && !this.lastLine) this.lastLine = this.receipt(first, this.seat);
  }

  /** Returns the line for the range of uncounted hands and clears the range, if it can be saved yet. */
  private takeRange(): Line | undefined {
    if (!this.lastLine || !this.unsavedRange) return undefined;

    const [not_counted_from, not_counted_to] = this.unsavedRange;
    this.unsavedRange = undefined;
    return { ...this.receipt(this.lastLine.hand_number, this.lastLine.seat), not_counted_from, not_counted_to };
  }

  /** Returns a `Cut` call if the hand awaits one of the unused cuts. No hand number is cut twice. */
  private cut(hand: Hand, note: Receipt, fresh: Fresh): Call | undefined {
    const { handId, handNumber } = hand;
    const awaited = hand.cut?.awaited.find(({ seat }) => seat === note.seat);
    const pledge = hex(awaited?.pledge);
    const cut = this.unused.get(pledge);
    if (!cut || this.cutNumbers.has(handNumber)) return undefined;

    this.unused.delete(pledge);
    this.sentPledge = pledge;
    const request = create(CutRequestSchema, { handId, playerId: this.playerId, cut, nextPledge: this.keep(fresh) });
    return { request, receipt: { ...note, opening: hex(hand.cut?.opening), pledge } };
  }

  /** Returns a receipt if the dealer shows a new opening for a hand that the player has already cut. */
  private otherOpening({ handId, cut }: Hand): Receipt[] {
    const known = this.openings.get(handId);
    const opening = hex(cut?.opening);
    if (!known || !opening || known.has(opening)) return [];

    // Use the seat from the cut's receipt, because the second opening may omit the player.
    const [first] = known.values();
    return [{ ...this.receipt(first.hand_number, first.seat, handId), other_opening: opening }];
  }

  /** Updates the player's seat and whether they sit out. Returns the pledge that the table shows for them. */
  private followSeat(table: Table, events: GameEvent[]): string {
    const isOurs = ({ playerId }: { playerId: string }) => playerId === this.playerId;
    const player = table.players.find(isOurs);
    const seat = player && isCount(player.seat, MAX_SEAT) ? player.seat : 0;

    // A single message can cover the player both leaving and sitting down again.
    const hasArrived = events.some((event) => event.type === GameEventType.SEAT_TAKEN && isOurs(event));
    if (seat !== this.seat || hasArrived) this.pledges.clear();
    this.seat = seat;

    // Sitting out counts only at cash tables, because a tournament deals in every player.
    const isTournament = table.level || table.settings?.tournament;
    this.isSittingOut = Boolean(seat && player?.sittingOut && !isTournament);
    return hex(player?.cutPledge);
  }

  /** Step 5: returns the `PledgeCut` call for the next hand, if it is new or needs a retry. */
  private pledge({ nextHandNumber: number, settings, status, hand }: Table, fresh: Fresh): Call | undefined {
    const time = settings?.cutTime;
    const takesCuts = status === TableStatus.OPEN && time && (time.seconds > 0 || time.nanos > 0);
    // A `Cut` call that is still under way carries the next pledge itself.
    const isCutting = hand?.cut?.awaited.some(({ pledge }) => hex(pledge) === this.sentPledge);
    if (!takesCuts || isCutting || this.cutNumbers.has(number)) return undefined;

    if (!this.pledges.has(number)) {
      const fields = { tableId: this.tableId, playerId: this.playerId, pledge: this.keep(fresh) };
      this.pledges.set(number, { request: create(PledgeCutRequestSchema, fields) });
    } else if (this.pledges.get(number) !== this.unanswered) {
      return undefined;
    }

    this.unanswered = undefined;
    return this.pledges.get(number);
  }

  /** Stores an unused cut, and returns its pledge. */
  private keep({ cut, pledge }: Fresh): Uint8Array {
    this.unused.set(hex(pledge), cut);
    if (this.unused.size > MAX_UNUSED) {
      const [oldest] = this.unused.keys();
      this.unused.delete(oldest);
    }
    return pledge;
  }
}
