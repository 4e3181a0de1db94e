// Tests the players' page in headless Chromium: `tsx browser/players-page.ts ADDRESS_OF_A_DEALER FOLDER_OF_CUT_HANDS`.
// RAZZ_DEALER is the program. RAZZ_EVIDENCE_CASES is the folder that tests/support/verifiers.rs has filled.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium, type Page } from "playwright-core";
import { checkCuts } from "./players-cuts.js";

const { RAZZ_DEALER: program, RAZZ_EVIDENCE_CASES: cases, CHROMIUM = "/usr/bin/chromium" } = process.env;
assert(program && cases, "set RAZZ_DEALER and RAZZ_EVIDENCE_CASES");

const scratch = mkdtempSync(join(tmpdir(), "razz-"));
const server = spawn(program, ["console", "--connect", process.argv[2], "--listen", "127.0.0.1:0"], { env: {} });
process.on("exit", () => {
  server.kill();
  rmSync(scratch, { recursive: true });
});
const origin = await new Promise<string>((resolve, reject) => {
  server.stderr.pipe(process.stderr);
  server.on("exit", () => reject(new Error("the console has ended")));
  server.stdout.on("data", (text) => /http:\/\/127\.0\.0\.1:\d+/.exec(text)?.forEach(resolve));
});

// Chromium's own protection does not work as root.
const browser = await chromium.launch({ executablePath: CHROMIUM, chromiumSandbox: process.getuid?.() !== 0 });
const faults: string[] = [];

async function open(url: string, before = ""): Promise<Page> {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  const home = url.startsWith(origin) ? `${origin}/` : url.split("#")[0];
  page.on("pageerror", (error) => faults.push(String(error)));
  page.on("console", (message) => message.type() === "error" && faults.push(message.text()));
  page.on("request", (request) => request.url().startsWith(home) || faults.push(request.url()));
  await page.addInitScript(before);
  await page.goto(url);
  return page;
}

/** Drops each file on the page, and returns what the page says. The loop runs in the browser. */
async function dropAll(page: Page, paths: string[]) {
  await page.evaluate(() => {
    document.body.hidden = true; // Layout would take most of the time.
    document.body.insertAdjacentHTML("beforeend", '<input id="cases" type="file" multiple>');
  });
  await page.setInputFiles("#cases", paths);
  return page.locator("#cases").evaluate(async (input: HTMLInputElement) => {
    const answers = [];
    for (const file of input.files ?? []) {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(file);
      dispatchEvent(new DragEvent("drop", { dataTransfer }));
      const verdict = await new Promise<HTMLElement>((resolve) => {
        new MutationObserver((_, observer) => {
          const found = document.querySelector<HTMLElement>("[data-verdict]");
          if (!found) return;
          observer.disconnect();
          resolve(found);
        }).observe(document.body, { childList: true, subtree: true });
      });
      // Only those that stand right under the headline count.
      const warnings = verdict.querySelectorAll<HTMLElement>(":is(h2, [data-warning]) + [data-warning]");
      answers.push({
        name: file.name,
        word: verdict.dataset.verdict,
        isGreen: verdict.classList.contains("good"),
        title: verdict.querySelector("h2")?.textContent ?? "",
        answer: verdict.textContent,
        warnings: [...warnings].map((it) => ({ name: it.dataset.warning ?? "", line: it.textContent })),
        text: document.querySelector("#hand")?.textContent ?? "",
      });
    }
    return answers;
  });
}

type Answer = Awaited<ReturnType<typeof dropAll>>[number];

/** For each warning, what the headline and its own line must say. */
const WARNINGS: Record<string, [RegExp, RegExp]> = {
  "scripted deck": [/deck was not random/, /house chose the order.*a test or a demo/],
  "early time-out": [/timed out too early/, /^Seat \d \(\S+\) was timed out \d.*(had \d|no clock).*Version 0\.1\.0/],
  "time bank overcharged": [/time bank/, /^Seat \d \(\S+\) lost \d.*that was \d.*free for \d.*clock was set back/],
  "early settlement": [/settled too early/, /after \d.*had to wait \d.*clock was set back/],
  "cuts not awaited": [/did not wait for all cuts/, /dealt after .*had to wait \d.*clock was set back/],
  "time runs backwards": [/time runs backwards/, /jumps back by \d.*clock was set back/],
  "voided after the win": [/voided after it was won/, /^Seat \d \(\S+\) had won \d.*until it is settled/],
};

const labelOf = (key: string) => key.split("+", 2).join("+");

/** The first word and the warnings of `verify`. */
function expectedOf(folder: string, name: string): string[] {
  const path = join(folder, name.replace(/json$/, "warnings"));
  return [name.split(".")[0], ...(existsSync(path) ? readFileSync(path, "utf8").split("\n").filter(Boolean) : [])];
}

/** What the verdict says of a fold by the dealer, and the label of that seat. A player can be both late and away. */
const FORCED_FOLDS = [
  [/was timed out, [^.]*gave up the hand for them\.(?! The dealer need not wait)/, /timed out/],
  [/was away or leaving the table, [^.]*gave up the hand/, /away or leaving/],
  [/gave up the hand/, /timed out|away or leaving/],
];

function checkWords({ name, word, isGreen, title, answer, warnings, text }: Answer, key: string) {
  const isFlawless = word === "PROVED" && !warnings.length;
  const lacksOwnCards = answer.includes("down cards of your seat");
  assert.equal(isGreen, isFlawless && !lacksOwnCards && !title.includes("Hidden cards were not checked"), name);
  assert.equal(title.includes("your down cards are not proved"), isFlawless && lacksOwnCards, name);
  assert.equal(/paid/.test(title), isFlawless && text.includes("Rake taken"), name);
  assert.match(text, word === "PROVED" ? /What is not provedThat the stakes/ : /^$/, name);
  if (word === "PROVED") assert.match(answer, /bets \d\S+ ante \d\S+ bring-in \d\S+ and (no rake|a rake of \d)/, name);
  const namesSigner = answer.includes(`signed with the key ${labelOf(key)}`);
  if (word !== "UNREADABLE") assert.equal(namesSigner, word !== "NOT_SIGNED", name);
  for (const [verdict, label] of FORCED_FOLDS) if (verdict.test(answer)) assert.match(text, label, name);
  for (const warning of warnings) {
    assert.match(title, WARNINGS[warning.name][0], name);
    assert.match(warning.line, WARNINGS[warning.name][1], name);
  }
}

const served = await open(`${origin}/verify`);
const [download] = await Promise.all([served.waitForEvent("download"), served.click("a[download]")]);
await download.saveAs(join(scratch, "page.html"));
const offline = pathToFileURL(join(scratch, "page.html")).href;

await checkCuts((key) => open(`${offline}#key=${encodeURIComponent(key)}`), process.argv[3]);

// The offline file agrees with `verify`.
const all: (Answer & { path: string; key: string })[] = [];
for (const folder of readdirSync(cases).map((name) => join(cases, name))) {
  const key = readFileSync(join(folder, "key"), "utf8");
  const page = await open(`${offline}#key=${encodeURIComponent(key)}`);
  await page.getByText("From the link").waitFor();
  const paths = readdirSync(folder).flatMap((name) => (name.endsWith(".json") ? join(folder, name) : []));
  for (const answer of await dropAll(page, paths)) {
    const found = [answer.word, ...answer.warnings.map(({ name }) => name)].join();
    const expected = expectedOf(folder, answer.name).join();
    if (found !== expected) faults.push(`${answer.name}: ${found}, not ${expected}: ${answer.answer}`);
    all.push({ ...answer, path: join(folder, answer.name), key });
  }
}
assert.deepEqual(faults, []);
for (const one of all) checkWords(one, one.key);
const warned = new Set(all.flatMap(({ warnings }) => warnings.map(({ name }) => name)));
assert.deepEqual(warned, new Set(Object.keys(WARNINGS)), "each warning has a case");
for (const words of ["Proved: this hand was voided", "gave up the hand", "leaving. That is only the house's word"]) {
  assert(all.some(({ answer }) => answer.includes(words)), words);
}
const marked = all.find(({ text }) => text.includes('<img src=x> "Al"\\u{200f}!'));
assert(marked?.text.includes("</dd>\\u{202e}&amp;") && marked, "names and reasons stay text");
assert(all.some(({ text }) => text.includes("The sealed cards")));

// The served page takes a file by keyboard, and follows each change of the key and the root.
await served.focus("summary");
await served.keyboard.press("Tab");
const choosing = served.waitForEvent("filechooser");
await served.locator("#file:focus").press("Enter");
await (await choosing).setFiles({ name: "hand.json", mimeType: "application/json", buffer: readFileSync(marked.path) });
await served.press("summary", "Enter");
const stranger = all.find(({ key }) => key !== marked.key)?.key;
for (const [field, text, shown] of [
  ["#key", "", "[data-verdict=UNCHECKED]"],
  ["#key", `${stranger}`, "[data-verdict=NOT_SIGNED]"],
  ["#key", `${stranger}\n ${marked.key} `, "[data-verdict=PROVED]:has-text('from you')"],
  ["#key", `# Old: ${marked.key}\n${stranger}`, "[data-verdict=NOT_SIGNED]"],
  ["#key", `# Our keys\n\t"${stranger}", // new\n> “${marked.key}” # old`, "[data-verdict=PROVED]"],
  ["#key", `'${stranger}','${marked.key}'`, "[data-verdict=PROVED]"],
  ["#root", "0".repeat(64), "[data-verdict=ROOT_MISMATCH]"],
  ["#root", "0", "#root[aria-invalid]"],
  ["#root", `${/Deck root(\w{64})/.exec(marked.text)?.[1]}`, "[data-verdict=PROVED]"],
  ["#key", `x${marked.key}`, "#key-error:has-text('Copy it again')"],
  ["#key", `PRIVATE+KEY+${marked.key}`, "#key-error:has-text('secret key')"],
]) {
  await served.fill(field, text);
  await served.waitForSelector(shown);
  assert.equal(/(?<!Nothing is )proved/i.test(await served.innerText("main")), shown.includes("PROVED"), shown);
}

// A file of another key may be honest.
await served.fill("#key", `${stranger}`);
const ofOtherKey = await served.innerText("[data-verdict=NOT_SIGNED]");
assert(ofOtherKey.includes(`asks for the key ${labelOf(marked.key)}`), ofOtherKey);
assert.match(ofOtherKey, /Nothing is proved.*restored a backup.*older published key/s);
assert.doesNotMatch(ofOtherKey, /forge/);

// Of several files, none is skipped in silence.
await served.evaluate(() => {
  const dataTransfer = new DataTransfer();
  for (const name of ["1.json", "2.json"]) dataTransfer.items.add(new File(["{}"], name));
  dispatchEvent(new DragEvent("drop", { dataTransfer }));
});
const ofSeveral = await served.innerText("[data-verdict=UNREADABLE]");
assert.match(ofSeveral, /one file at a time.*None of these 2 files.*razz-dealer verify.*compares/s);

await (await open(offline, "delete Crypto.prototype.subtle")).waitForSelector("#unsupported");
const insecure = await open(offline, "Object.defineProperty(self, 'isSecureContext', { value: 0 })");
await insecure.waitForSelector("#insecure");
assert.deepEqual(faults, []);

// The policy of the offline file forbids even a request to its own console.
const request = (await open(offline)).evaluate((url) => fetch(url, { mode: "no-cors" }), `${origin}/healthz`);
await assert.rejects(request);
assert.match(faults.join(), /Content Security Policy/);

console.log(`The players' page gave the expected answer for ${all.length} files.`);
await browser.close();
server.kill();
