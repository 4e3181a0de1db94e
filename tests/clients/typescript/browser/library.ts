// Runs the tests of the npm package in headless Chromium: `stage.py tsx browser/library.ts CASES`.

import { deepEqual } from "node:assert/strict";
import { buildSync } from "esbuild";
import { chromium } from "playwright-core";

const script = buildSync({ entryPoints: [process.argv[2]], bundle: true, globalName: "cases", write: false });
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  // Chromium's own protection does not work as root.
  chromiumSandbox: process.getuid?.() !== 0,
});
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  const uncaught: Error[] = [];
  page.on("console", (message) => console.log(message.text()));
  page.on("pageerror", (error) => uncaught.push(error));
  await page.goto(String(process.env.STAGE));
  await page.addScriptTag({ content: script.outputFiles[0].text });
  await page.evaluate("cases.run(location.origin)");
  deepEqual(uncaught, []);
} finally {
  await browser.close();
}
