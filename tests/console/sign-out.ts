// Nothing of a visitor stays in any tab once the browser has signed out, or in as somebody else.

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { click, follow, newTab, shows, submit, watch } from "./support/browser.js";
import { drawnCards } from "./support/http.js";
import { eventually, run, test } from "./support/process.js";
import { Room } from "./support/room.js";

const CARDS = ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h"];
const HOLE_CARD_OF_ANN = "Ks";

async function openTab(beside: Page, path: string): Promise<Page> {
  const tab = await beside.context().newPage();
  await tab.goto(path);
  return tab;
}

const cardsOn = async (tab: Page) => drawnCards(await tab.innerHTML("#felt"));

test("signing out clears every tab, and ends its stream", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table();
  const { handId } = await room.script(tableId, CARDS);
  const table = await newTab(await room.visitor("ann"));
  const streams = new Set<unknown>();
  table.context().on("request", (request) => request.url().includes("/events?") && streams.add(request));
  table.context().on("requestfailed", (request) => streams.delete(request));
  await watch(table, tableId);
  const others = [await openTab(table, `/hands/${handId}`), await openTab(table, "/player")];
  assert((await cardsOn(table)).includes(HOLE_CARD_OF_ANN));

  await follow(await openTab(table, "/hands"), "Sign out");

  for (const tab of [table, ...others]) await tab.waitForURL(/\/sign-in\?next=/);
  await eventually(() => assert.equal(streams.size, 0));
});

test("signing in as somebody else, by the form or by a link, replaces the first visitor's cards", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table();
  await room.script(tableId, CARDS);
  const ways = [
    (tab: Page) => submit(tab, { Token: room.token("bob") }, "Sign in"),
    (tab: Page) => tab.goto(`/sign-in#${room.token("bob")}`).then(() => click(tab, "Switch")),
  ];

  for (const signInAsBob of ways) {
    const table = await newTab(await room.visitor("ann"));
    await watch(table, tableId);
    await signInAsBob(await openTab(table, "/sign-in"));

    await shows(table, ".who", "bob");
    await shows(table, "#connection", "Live");
    assert(!(await cardsOn(table)).includes(HOLE_CARD_OF_ANN));
  }
});

test("a tab that missed the sign-out clears itself when it is seen again", async () => {
  const room = await Room.sandbox();
  const wakeUps = [
    () => document.dispatchEvent(new Event("visibilitychange")),
    () => dispatchEvent(new PageTransitionEvent("pageshow", { persisted: true })),
  ];

  for (const wakeUp of wakeUps) {
    const tab = await newTab(await room.visitor("cashier"));
    await tab.goto("/payments");
    await tab.context().clearCookies();
    await tab.evaluate(wakeUp);

    await tab.waitForURL(/\/sign-in\?next=/);
  }
});

test("the sign-in page and a renewed token leave a half-filled form alone", async () => {
  const room = await Room.sandbox();
  const form = await newTab(await room.visitor("cashier"));
  await form.goto("/do/deposit");
  await form.getByLabel("Amount").fill("70");
  const options = ["--key", "tokens.pem", "--role", "cashier", "--name", "cashier", "--days", "2"];

  const [other] = await Promise.all([openTab(form, "/sign-in"), form.waitForResponse("**/visitor")]);
  await submit(other, { Token: run(room.folder, "tokens", "issue", ...options) }, "Sign in");

  await submit(form, { Player: "ann" }, "Continue");
  await shows(form, "main", /Is this right.*ann.*70/s);
});
