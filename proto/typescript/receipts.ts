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

const matches = (pattern: RegExp) => (value: unknown) => typeof value === "string" && pattern.test(value);
const isHash = matches(/^[0-9a-f]{64}$/);
export const isUuid = matches(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
export const isPlayerId = matches(/^[!-~]{1,64}$/);
export const isCount = (value: number, most: number) => Number.isInteger(value) && value >= 1 && value <= most;

export function isValid(receipt: Receipt): boolean {
  const { table_id, hand_number, hand_id, player_id, seat, opening, pledge, other_opening } = receipt;
  if (!(isUuid(table_id) && isCount(hand_number, 2 ** 31 - 1) && isPlayerId(player_id) && isCount(seat, 8))) {
    return false;
  }

  const hashes = [opening, pledge, other_opening].filter((value) => value !== undefined).length;
  if (hashes === 0) return hand_id === undefined || isUuid(hand_id);
  return isUuid(hand_id) && (hashes === 1 ? isHash(other_opening) : hashes === 2 && isHash(opening) && isHash(pledge));
}

function hasValidRange({ hand_id, not_counted_from: first, not_counted_to: last }: Line): boolean {
  if (first === undefined || last === undefined) return first === last;
  return isCount(last, 2 ** 31 - 1) && isCount(first, last) && !hand_id;
}

/** Yields the receipts in `text`, skipping torn lines and ranges. `name` identifies the file in errors. */
export function* parse(name: string, text: string): Generator<Receipt> {
  for (const [index, padded] of text.split("\n").entries()) {
    const line = /[^ \t\r\ufeff](.*[^ \t\r\ufeff])?/s.exec(padded)?.[0];
    if (!line) continue;

    let receipt: Line | undefined;
    try {
      receipt = JSON.parse(line);
    } catch {
      if ("{\0".includes(line[0]) && line.split('"table_id"').length <= 2) continue;
    }

    if (!receipt || !isValid(receipt) || !hasValidRange(receipt)) {
      throw new Error(`${name}: line ${index + 1} is not a receipt. Name a file of receipts, or a new file`);
    }
    if (!receipt.not_counted_from) yield receipt;
  }
}
