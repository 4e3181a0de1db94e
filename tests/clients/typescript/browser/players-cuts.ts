// The part of players-page.ts about cuts. It runs the cases of tests/clients/python/cut_cases.py.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";

type Case = { name: string; evidence: string; receipts: string[]; answer: string };

/** How the page words each cause. */
const CAUSES = {
  voided: "it was voided",
  replaced: "another hand under its number",
  "timed out": "you were timed out",
  "down cards not proved": "your down cards are not proved",
};

/** What the page must say in these cases. */
const WORDS: Record<string, RegExp> = {
  partial: /up to 4 deals.*Seat 5 \(cutter-5\) had pledged.*missing cut was really late/s,
  "voided before": /No cards were dealt.*before its first card/s,
  "Ann is late": /dealt without your cut/,
  "the file of another seat": /Your receipts are for seat 5.*Seat 2 ·.*Your seat 5/s,
  "no file": /no receipt of yours/,
  sealed: /until razz-dealer verify --card-key/,
  "torn lines": /1 receipt, and 4 damaged lines/,
  "a title": /cannot be read as receiptsLine 1 is no receipt/,
};

/** Removes all receipts, and drops these files on their panel. */
async function drop(page: Page, paths: string[]) {
  const contents = paths.map((path) => readFileSync(path, "latin1"));
  await page.evaluate((contents) => {
    for (const button of document.querySelectorAll<HTMLElement>("#kept button")) button.click();
    const dataTransfer = new DataTransfer();
    for (const it of contents) dataTransfer.items.add(new File([Uint8Array.from(it, (c) => c.charCodeAt(0))], "<i>"));
    document.querySelector("#cuts")?.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
  }, contents);
}

async function answerOn(page: Page) {
  const { word, title, ...rest } = await page.evaluate(async () => {
    const end = Date.now() + 60_000;
    while (!document.querySelector("[data-verdict]") && Date.now() < end) await new Promise((go) => setTimeout(go));
    const cut = document.querySelector<HTMLElement>("[data-cut]");
    return {
      word: cut?.dataset.cut ?? document.querySelector<HTMLElement>("[data-verdict]")?.dataset.verdict,
      title: cut?.querySelector("h2")?.textContent ?? "",
      isGreen: Boolean(cut?.classList.contains("good")),
      text: document.querySelector("main")?.textContent ?? "",
    };
  });
  const causes = Object.entries(CAUSES).flatMap(([cause, words]) => (title.includes(words) ? cause : []));
  return { answer: [word, ...causes].join(", "), ...rest };
}

async function checkCase(page: Page, { name, evidence, receipts, answer: expected }: Case) {
  await drop(page, [evidence, ...receipts]);
  const { answer, isGreen, text } = await answerOn(page);
  assert.equal(answer, expected, name);
  assert.equal(isGreen, answer === "full", name);
  assert.equal(text.includes("from the top"), name.startsWith("no pledge"), name);
  assert.equal(text.includes("did not choose the order"), ["none", "PROVED"].includes(answer), name);
  assert.equal(text.includes("razz-dealer verify FOLDER"), /^[a-z]/.test(answer), name);
  assert.equal(text.split("<i>: ").length - 1, receipts.length, name);
  assert.doesNotMatch(text, /without its key/, name);
  if (/^(full|partial)/.test(answer)) assert.doesNotMatch(text, /deck stayed the same/, name);
  if (name in WORDS) assert.match(text, WORDS[name]);
}

/** `folder` has the hands of tests/clients/python/cut_hands.py. */
export async function checkCuts(open: (key: string) => Promise<Page>, folder: string) {
  const printed = execFileSync("python3", ["tests/clients/python/cut_cases.py", folder], { encoding: "utf8" });
  const cases: Case[] = JSON.parse(printed);
  const page = await open(readFileSync(join(folder, "key"), "utf8"));
  await page.getByText("From the link").waitFor();

  // The receipts come first, and each file goes into the field of the other.
  const [{ evidence, receipts }] = cases;
  await page.setInputFiles("#file", receipts);
  await page.getByText("Now add the evidence").waitFor();
  await page.setInputFiles("#receipts", evidence);
  await page.waitForSelector("[data-cut=full]");
  // Then they come last.
  await page.getByRole("button", { name: "Remove" }).press("Enter");
  await page.waitForSelector("[data-cut=none]");
  await page.setInputFiles("#receipts:focus", receipts);
  await page.waitForSelector("[data-cut=full]");

  await page.evaluate(() => document.body.setAttribute("hidden", "")); // Layout would take most of the time.
  for (const one of cases) await checkCase(page, one);
}
