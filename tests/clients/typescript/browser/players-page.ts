// Tests the players' page in headless Chromium: `tsx browser/players-page.ts ADDRESS_OF_A_DEALER`. RAZZ_DEALER is the
// program. RAZZ_EVIDENCE_CASES is the folder that tests/service/cards/players_page.rs has filled.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium, type Page } from "playwright-core";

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
  const home = url.startsWith(origin) ? `${origin}/` : url.split("#")[0];
  page.on("pageerror", (error) => faults.push(String(error)));
  page.on("console", (message) => message.type() === "error" && faults.push(message.text()));
  page.on("request", (request) => request.url().startsWith(home) || faults.push(request.url()));
  await page.addInitScript(before);
  await page.goto(url);
  return page;
}

/** Drops each file on the page, and returns the verdict and the text of the hand. The loop runs in the browser. */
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
      const word = await new Promise<string>((resolve) => {
        new MutationObserver((_, observer) => {
          const found = document.querySelector("[data-verdict]")?.getAttribute("data-verdict");
          if (!found) return;
          observer.disconnect();
          resolve(found);
        }).observe(document.body, { childList: true, subtree: true });
      });
      answers.push({ name: file.name, word, text: document.querySelector("#hand")?.textContent ?? "" });
    }
    return answers;
  });
}

const served = await open(`${origin}/verify`);
const [download] = await Promise.all([served.waitForEvent("download"), served.click("a[download]")]);
await download.saveAs(join(scratch, "page.html"));
const offline = pathToFileURL(join(scratch, "page.html")).href;

// The offline file agrees with `verify`.
const all = [];
for (const folder of readdirSync(cases).map((name) => join(cases, name))) {
  const key = readFileSync(join(folder, "key"), "utf8");
  const page = await open(`${offline}#key=${encodeURIComponent(key)}`);
  await page.getByText("From the link").waitFor();
  const paths = readdirSync(folder).flatMap((name) => (name === "key" ? [] : join(folder, name)));
  for (const { name, word, text } of await dropAll(page, paths)) {
    const [expected] = name.split(".");
    const allowed = expected === "BETTING" ? ["AGAINST_RULES", "WRONG_PAYMENT", "PROVED"] : [expected];
    if (!allowed.includes(word)) faults.push(`${name}: ${word}`);
    assert.match(text, word === "PROVED" ? /What is not provedThe rules of betting/ : /^$/, name);
    all.push({ path: join(folder, name), key, text });
  }
}
assert.deepEqual(faults, []);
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
  ["#root", "0".repeat(64), "[data-verdict=ROOT_MISMATCH]"],
  ["#root", "0", "#root[aria-invalid]"],
  ["#root", `${/Deck root(\w{64})/.exec(marked.text)?.[1]}`, "[data-verdict=PROVED]"],
  ["#key", `x${marked.key}`, "#key-error:has-text('Copy it again')"],
  ["#key", `PRIVATE+KEY+${marked.key}`, "#key-error:has-text('secret key')"],
]) {
  await served.fill(field, text);
  await served.waitForSelector(shown);
  assert.equal(/proved/i.test(await served.innerText("main")), shown.includes("PROVED"), shown);
}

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
