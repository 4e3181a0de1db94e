// The errors that verifying a file can throw, and assertions that throw them.

/** The input is malformed, so nothing can be concluded about the hand. */
export class Unreadable extends Error {
  /** What the file seems to be, and what to do. @type {string | undefined} */
  advice;
}

/** The evidence failed a check. */
export class Refused extends Error {
  /** @param {string} word The name of the check. @param {string} reason */
  constructor(word, reason) {
    super(reason);
    this.word = word;
  }
}

/** The file's signatures are from keys that the player has not provided. The file may still be genuine. */
export class OtherKey extends Refused {
  /** @param {string[]} labels */
  constructor(labels) {
    super("NOT_SIGNED", `The file asks for the key ${labels.join(" or ")}, which this page was not given.`);
  }
}

/** @param {unknown} holds @param {string} what @returns {asserts holds} */
export function expect(holds, what) {
  if (!holds) throw new Unreadable(`Expected ${what}.`);
}

/** @param {unknown} holds @param {string} word @param {string} reason @returns {asserts holds} */
export function check(holds, word, reason) {
  if (!holds) throw new Refused(word, reason);
}
