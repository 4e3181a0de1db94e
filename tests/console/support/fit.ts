// Whether the whole game fits on the first screen. This is asserted from the positions of the elements.

import { join } from "node:path";
import type { Locator } from "playwright-core";
import type { Tab } from "./browser.js";
import { SCREENSHOTS } from "./inspect.js";

const PHONE = { width: 390, height: 664 };
export const OTHERS = [[360, 640], [740, 340], [1280, 800]].map(([width, height]) => ({ width, height }));

/** Common windows, and the smallest one of each layout in the style sheets. */
const WINDOWS = {
  phones: [[360, 640], [430, 740]],
  phonesOnTheirSide: [[640, 360], [740, 340], [932, 430]],
  phonesLessTheirBrowsersBars: [[360, 560], [375, 553], [360, 639], [640, 280], [844, 300], [640, 331]],
  tablets: [[768, 950], [1024, 690]],
  laptops: [[1280, 600], [1366, 657], [1366, 768], [1440, 790]],
  desktops: [[1920, 950], [1920, 1080], [2560, 1300]],
  smallest: [[700, 501], [701, 501], [701, 590], [701, 781], [701, 901], [1051, 501]],
};

const ALL_SIZES = Object.values(WINDOWS).flat().map(([width, height]) => ({ width, height }));

/** Runs in the page. */
function faultsOfLayout(): string[] {
  const faults: string[] = [];
  const check = (selector: string, fault: string, isGood: (box: DOMRect, element: Element) => boolean) => {
    for (const element of document.querySelectorAll(selector)) {
      if (getComputedStyle(element).visibility === "hidden") continue;
      if (isGood(element.getBoundingClientRect(), element)) continue;
      faults.push(`${element.className} "${element.textContent?.slice(0, 20)}" ${fault}`);
    }
  };
  const reaches = (one: DOMRect, other: DOMRect) => one.right > other.left + 1 && one.bottom > other.top + 1;
  const overlap = (one: DOMRect, other: DOMRect) => reaches(one, other) && reaches(other, one);
  const buttons = ".moves > :not(input), #own-seat :is(button, a)";
  const blocks = `nav, h1, .level, .plate, .cards, .free, .middle > *, #winners, ${buttons}, .controls`;
  const onFelt = ".felt :is(.card, .name, .id, .stack, .wager, .acts, .pot, .why)";
  // The long menu of staff scrolls sideways.
  const menu = "nav:not(:has(> :nth-child(7))) a, nav a:first-child";
  const game = `.level, #how-to-play summary, ${onFelt}, ${buttons}, #caption, .controls > *`;
  // In the lowest windows, the menu follows the game.
  const needed = innerHeight > 330 ? `${menu}, ${game}` : game;
  check("html", "scrolls", (_, it) => scrollY === 0 && it.scrollWidth <= innerWidth);
  check(needed, "is outside", (it) => it.x >= 0 && it.y >= 0 && it.right <= innerWidth && it.bottom <= innerHeight);
  check("#winners", "is outside", (it) => it.x >= 0 && it.right <= innerWidth);
  check(needed, "is covered", ({ x, y, width, height }, it) =>
    [0.2, 0.5, 0.8].every((part) => it.contains(document.elementFromPoint(x + width * part, y + height * part))),
  );
  const boxes = [...document.querySelectorAll(blocks)].map((it) => it.getBoundingClientRect());
  check(blocks, "overlaps", (box) => boxes.filter((other) => overlap(box, other)).length <= 1);
  check(".plate > div, .moves > :not(input)", "overflows", (_, it) => it.scrollWidth <= it.clientWidth + 1);
  const isWhole = (_: DOMRect, it: Element) => it.scrollWidth <= it.clientWidth + 1;
  check(".prompt, .who bdi:not(:has(*))", "is cut off", (box, it) => isWhole(box, it) || it.textContent.length === 64);
  const cards = [...document.querySelectorAll(".felt .card")];
  check(".wager .chips", "lie at another seat", (box, it) => {
    const others = cards.filter((card) => card.closest(".seat") !== it.closest(".seat"));
    return !box.width || others.every((card) => !overlap(box, card.getBoundingClientRect()));
  });
  // Eight seats fit into a low upright window only with smaller cards.
  const [minWidth, minFont] = innerWidth < 560 && innerHeight < 640 ? [21, 12.5] : [26, 15];
  check("#felt .card", "is small", (box) => box.width >= minWidth);
  const large = "#felt .card, .acts [role=timer]";
  check(large, "has small print", (_, it) => Number.parseFloat(getComputedStyle(it).fontSize) >= minFont);
  check(".moves > :not(input), button.free", "is small", (box) => box.width >= 44 && box.height >= 44);
  check("#own-seat :is(button, a)", "is small", (box) => box.width >= 44 && box.height >= 24);
  if (innerWidth >= 1280 && innerHeight >= 780) {
    check("#felt .felt", "is small", (box) => box.width * box.height >= 0.4 * innerWidth * innerHeight);
    check("#felt .own .card", "is small", (box) => box.width >= innerHeight / 20);
  }
  return faults;
}

async function checkSizes(tab: Tab, name: string, sizes: typeof OTHERS): Promise<void> {
  await tab.evaluate(() => Promise.allSettled(document.getAnimations().map((it) => it.finished)).then(() => {}));
  for (const size of sizes) {
    const label = `${name}-${size.width}x${size.height}`;
    await tab.setViewportSize(size);
    tab.faults.push(...(await tab.evaluate(faultsOfLayout)).map((fault) => `${label}: ${fault}`));
    if (!SCREENSHOTS) continue;
    for (const colorScheme of ["dark", "light"] as const) {
      await tab.emulateMedia({ colorScheme });
      await tab.screenshot({ path: join(SCREENSHOTS, `${label}-${colorScheme}.png`), caret: "initial" });
    }
  }
}

/** Adds what does not fit in one of `WINDOWS` to the faults of the tab. */
export function checkAllWindows(tab: Tab, name: string): Promise<void> {
  return checkSizes(tab, name, ALL_SIZES);
}

/** Adds a fault to the tab for each of `WINDOWS` in which the visitor must scroll to see `element`. */
export async function checkOnFirstScreen(tab: Tab, element: Locator): Promise<void> {
  const original = tab.viewportSize();

  for (const size of ALL_SIZES) {
    await tab.setViewportSize(size);
    const bottom = await element.evaluate((it) => it.getBoundingClientRect().bottom + scrollY);
    if (bottom > size.height) tab.faults.push(`${element} ends at ${bottom} in ${size.width}x${size.height}`);
  }

  if (original) await tab.setViewportSize(original);
}

/** Gives the place of the bar on the phone. */
export async function measure(tab: Tab, name: string, others: typeof OTHERS): Promise<string> {
  await checkSizes(tab, name, [...others, PHONE]);
  return tab.evaluate(() => JSON.stringify(document.querySelector("#bar")?.getBoundingClientRect()));
}
