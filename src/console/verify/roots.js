// The deck roots that this browser saw in the console, while their hands were open.

/** @typedef {{ handId: string, root: string, isLate: boolean }} SeenRoot It is late if a player had acted by then. */

const ROOTS_KEY = "razz-deck-roots";
const MAX_ROOTS = 2000;

/** @returns {SeenRoot[]} */
function seenRoots() {
  try {
    // Any local file can write to the storage of the offline page.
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

/** The first root of a hand stays. @param {SeenRoot} seen */
export function keepRoot(seen) {
  if (seenRoot(seen.handId)) return;
  try {
    localStorage.setItem(ROOTS_KEY, JSON.stringify([...seenRoots(), seen].slice(-MAX_ROOTS)));
  } catch {
    // The page of the hand then says that no root was kept.
  }
}
