// The players' page.

import type { Page } from "playwright-core";
import { shows } from "./browser.js";

export const FAIR = /Proved: this hand was dealt and paid correctly/;

/** Gives the open page a file, and waits for this verdict. */
export async function verify(page: Page, file: string, verdict: RegExp): Promise<void> {
  await page.setInputFiles("#file", file);
  await shows(page, "#answer", verdict);
}
