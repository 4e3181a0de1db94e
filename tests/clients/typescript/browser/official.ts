// Runs `official-page.ts` in headless Chromium: `tsx browser/official.ts ADDRESS PORT`. The page is served on PORT, and
// the service must allow that origin.

import { equal } from "node:assert/strict";
import { createServer } from "node:http";
import { buildSync } from "esbuild";
import { chromium } from "playwright-core";

const [address, port] = process.argv.slice(2);
const script = buildSync({ entryPoints: [`${import.meta.dirname}/official-page.ts`], bundle: true, write: false });
const server = createServer((_, response) => response.setHeader("content-type", "text/html").end("<body></body>"));
server.listen(Number(port), "127.0.0.1");

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  // Chromium's own protection does not work as root.
  chromiumSandbox: process.getuid?.() !== 0,
});
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  page.on("pageerror", (error) => console.error(error));
  await page.goto(`http://127.0.0.1:${port}/?service=http://${address}`);
  await page.addScriptTag({ content: script.outputFiles[0].text });
  equal(await page.locator("body:not(:empty)").textContent(), "ok");
} finally {
  await browser.close();
  server.close();
}
