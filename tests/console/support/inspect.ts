// What every page must do: pass axe, be small, and fit a phone.

import { join } from "node:path";
import axe from "axe-core";
import type { Tab } from "./browser.js";

const MAX_BYTES = 200_000;
export const SCREENSHOTS = process.env.RAZZ_SCREENSHOTS;

/** Runs in the page. */
async function violations(options: axe.RunOptions): Promise<string[]> {
  // With `preload`, axe would fetch style sheets.
  const found = await axe.run({ ...options, resultTypes: ["violations"], preload: false });
  return found.violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes }) => `${id} at ${nodes[0].target}: ${nodes[0].failureSummary}`);
}

/** Runs in the page. */
function loadedBytes(): number {
  const sizes = performance.getEntries().map((it) => (it instanceof PerformanceResourceTiming ? it.transferSize : 0));
  return sizes.reduce((sum, size) => sum + size);
}

/** Runs in the page. */
function seatsOverlap(): boolean {
  const boxes = [...document.querySelectorAll(".felt > *")].map((element) => element.getBoundingClientRect());
  const reaches = (one: DOMRect, other: DOMRect) => one.right > other.left + 1 && one.bottom > other.top + 1;
  return boxes.some((one) => boxes.some((other) => one !== other && reaches(one, other) && reaches(other, one)));
}

/** Adds what is wrong with the open page to the faults of its tab, so that one run lists all of them. */
export async function inspect(tab: Tab, name: string): Promise<void> {
  const faults: string[] = [];
  const look = async (width: number, colorScheme: "light" | "dark") => {
    await Promise.all([tab.setViewportSize({ width, height: 900 }), tab.emulateMedia({ colorScheme })]);
    const needed = await tab.evaluate(() => document.documentElement.scrollWidth);
    if (needed > width) faults.push(`it needs ${needed} of ${width} pixels`);
    if (await tab.evaluate(seatsOverlap)) faults.push(`seats overlap at ${width} pixels`);
    if (!SCREENSHOTS) return;
    const path = join(SCREENSHOTS, `${name}-${width}-${colorScheme}.png`);
    await tab.screenshot({ path, fullPage: true, caret: "initial" });
  };
  // Text that is still fading has too little contrast.
  await tab.emulateMedia({ reducedMotion: "reduce" });
  const bytes = await tab.evaluate(loadedBytes);
  if (bytes === 0 || bytes > MAX_BYTES) faults.push(`it loads ${bytes} bytes`);
  await tab.evaluate(`if (!window.axe) { ${axe.source} }`);
  if (SCREENSHOTS) {
    await look(1280, "dark");
    await look(390, "light");
  }
  await look(390, "dark");
  faults.push(...(await tab.evaluate(violations, {})));
  await look(1280, "light");
  // Only these rules depend on the width or the colours.
  const runOnly = ["color-contrast", "link-in-text-block", "scrollable-region-focusable"];
  faults.push(...(await tab.evaluate(violations, { runOnly })));
  await tab.emulateMedia({ reducedMotion: null });
  tab.faults.push(...new Set(faults.map((fault) => `${name}: ${fault}`)));
}
