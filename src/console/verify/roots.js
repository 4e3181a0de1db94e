// Stores the deck roots that this browser saw in the console while their hands were open.

/**
 * A saved deck root. `isLate` is true if a player had already acted when the browser saw the root.
 * @typedef {{ handId: string, root: string, isLate: boolean }} SeenRoot
 */

const ROOTS_KEY = "razz-deck-roots";
const MAX_ROOTS = 2000;

/** @returns {SeenRoot[]} */
function seenRoots() {
  try {
    // Do not trust the storage of the offline page, because any local file can write to it.
    if (location.protocol === "file:") return [];
    /** @type {SeenRoot[]} */
    const roots = JSON.parse(localStorage.getItem(ROOTS_KEY) ?? "[]");
    return roots.filter(({ root }) => /^[0-9a-f]{64}$/.test(root));
  } catch {
    return [];
  }
}

/** @param {string} handId */
export const seenRoot = (handId) => seenRoots().find((seen) => seen.handId === handId);

/** Saves a hand's deck root, unless one is already saved for that hand. @param {SeenRoot} seen */
export function keepRoot(seen) {
  if (seenRoot(seen.handId)) return;
  try {
    localStorage.setItem(ROOTS_KEY, JSON.stringify([...seenRoots(), seen].slice(-MAX_ROOTS)));
  } catch {
    // If storage fails, the hand's page reports that no root was saved.
  }
}
