// The first minutes of a new user.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { download, follow, newTab, shows } from "./support/browser.js";
import { checkOnFirstScreen } from "./support/fit.js";
import { Visitor } from "./support/http.js";
import { inspect, SCREENSHOTS } from "./support/inspect.js";
import { newFolder, Server, test } from "./support/process.js";
import { FAIR, verify } from "./support/verify.js";

test("demo --web leads from a seat to a verified hand, shows its cheaters, and leaves nothing behind", async () => {
  const folder = newFolder();
  const demo = new Server(folder, "demo", "--web");
  const tab = await newTab(new Visitor(await demo.consoleUrl()));
  await tab.goto("/");
  await shows(tab, ".welcome", "the house could still have picked the deal");
  await inspect(tab, "room-demo");
  const sitDown = tab.getByRole("button", { name: /^Sit down with [\d,]+$/ });
  await checkOnFirstScreen(tab, sitDown);
  await sitDown.click();
  await shows(tab, ".seat.own", "Guest");

  // The first button folds where it can. The bots take their time with the rest of the hand.
  const played = await tab.waitForFunction(
    () => {
      if (document.querySelector(".own .back")) throw new Error("the visitor does not see their own cards");
      document.querySelector<HTMLElement>("#actions [value^=ACTION_TYPE]")?.click();
      return document.querySelector("#last a")?.getAttribute("href");
    },
    undefined,
    { polling: 200, timeout: 300_000 },
  );
  if (SCREENSHOTS) await inspect(tab, "table-demo");
  await tab.goto(String(await played.jsonValue()));
  await tab.keyboard.press("End");
  await shows(tab, "#frame", /(settled|showdown).*Guest/s);
  await shows(tab, "#verdict", "The evidence verifies");
  if (SCREENSHOTS) await inspect(tab, "hand-demo");
  const evidence = await download(tab, "Download the evidence");
  await follow(tab, "check it yourself");
  await verify(tab, evidence, FAIR);

  await tab.goto("/");
  await follow(tab, "see who");
  assert.equal(await tab.locator("#pairs h2").count(), 1);
  const pair = await tab.locator("#pairs h2 a").allInnerTexts();
  await inspect(tab, "suspicious-demo");
  const example = await tab.getAttribute(".suspicion a", "href");
  await follow(tab, "All their hands");
  await follow(tab, "Next page");
  await shows(tab, "#hands tbody", /Hand \d/);
  if (SCREENSHOTS) await inspect(tab, "pair-demo");
  await follow(tab, pair[0]);
  await inspect(tab, "player-demo");
  await tab.goto(String(example));
  for (const player of pair) await shows(tab, "#result", player);

  await tab.close();
  assert.equal(await demo.stop("SIGINT"), 130);
  assert.deepEqual(readdirSync(folder), []);
});
