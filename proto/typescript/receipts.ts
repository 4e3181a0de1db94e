// Parses and validates receipts, as specified in docs/audit/cut-format.md.

/** What the cutting program saw of one hand. It contains no secrets. The field names match the receipts file. */
export interface Receipt {
  readonly table_id: string;
  readonly hand_number: number;
  /** The ID of the hand. Absent if the program was not shown the hand. */
  readonly hand_id?: string;
  readonly player_id: string;
  readonly seat: number;
  /** The hash of the hand's first record. Both `opening` and `pledge` are absent if the program did not cut. */
  readonly opening?: string;
  readonly pledge?: string;
  /** A different opening that the dealer showed for a hand after the cut. An honest dealer never does this. */
  readonly other_opening?: string;
}

/**
 * A line of the receipts file: a receipt, or a range of hands in which the house showed the player as not playing. A
 * range copies its hand number from an earlier line, so that a verifier without support for ranges does not count an
 * extra hand.
 */
export type Line = Receipt & { readonly not_counted_from?: number; readonly not_counted_to?: number };

/** Storage for the text of a receipts file. */
export interface ReceiptStore {
  /** Returns all text stored so far. Called once, when `cutDecks` starts. */
  read(): string | Promise<string>;
  /** Appends `text`. Must not return or resolve until the text is saved, and must throw if saving fails. */
  append(text: string): void | Promise<void>;
}

const MAX_HAND_NUMBER = 2 ** 31 - 1;
export const MAX_SEAT = 8;
/** Matches a line without the spaces, tabs, carriage returns and byte order marks around it. */
const TRIMMED = /[^ \t\r\ufeff](.*[^ \t\r\ufeff])?/s;

const matches = (pattern: RegExp, value: unknown) => typeof value === "string" && pattern.test(value);
const isHash = (value: unknown) => matches(/^[0-9a-f]{64}$/, value);
export const isUuid = (value: unknown) => matches(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, value);
export const isPlayerId = (value: unknown) => matches(/^[!-~]{1,64}$/, value);
export const isCount = (value: number, most: number) => Number.isInteger(value) && value >= 1 && value <= most;

export function isValid(receipt: Receipt): boolean {
  const { table_id, hand_number, hand_id, player_id, seat, opening, pledge, other_opening } = receipt;
  const hasRequiredFields =
    isUuid(table_id) && isCount(hand_number, MAX_HAND_NUMBER) && isPlayerId(player_id) && isCount(seat, MAX_SEAT);
  if (!hasRequiredFields) return false;

  const isCut = opening !== undefined || pledge !== undefined;
  if (other_opening !== undefined) return isUuid(hand_id) && !isCut && isHash(other_opening);
  if (isCut) return isUuid(hand_id) && isHash(opening) && isHash(pledge);
  return isUuid(hand_id) || hand_id === undefined;
}

/** Returns whether a line has either no range, or a complete one and no hand ID. */
function hasValidRange({ hand_id, not_counted_from: first, not_counted_to: last }: Line): boolean {
  if (first === undefined && last === undefined) return true;
  if (first === undefined || last === undefined) return false;
  return isCount(last, MAX_HAND_NUMBER) && isCount(first, last) && !hand_id;
}

/** Returns whether a line that is not JSON can be left by an interrupted write: part of one receipt, or zeros. */
function isTorn(line: string): boolean {
  const hasExpectedStart = line.startsWith("{") || line.startsWith("\0");
  const receiptCount = line.match(/"table_id"/g)?.length ?? 0;
  return hasExpectedStart && receiptCount <= 1;
}

/** Yields the receipts in `text`, skipping torn lines and ranges. `name` identifies the file in errors. */
export function* parse(name: string, text: string): Generator<Receipt> {
  for (const [index, padded] of text.split("\n").entries()) {
    const line = TRIMMED.exec(padded)?.[0];
    if (!line) continue;

    let receipt: Line | undefined;
    try {
      receipt = JSON.parse(line);
    } catch {
      if (isTorn(line)) continue;
    }

    if (!receipt || !isValid(receipt) || !hasValidRange(receipt)) {
      throw new Error(`${name}: line ${index + 1} is not a receipt. Name a file of receipts, or a new file`);
    }
    const isRange = receipt.not_counted_from !== undefined;
    if (!isRange) yield receipt;
  }
}
