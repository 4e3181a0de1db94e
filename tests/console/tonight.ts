// Follows "A home game". Commands, files, labels and values come from that page. Only the addresses differ.

import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { click, shows } from "./support/browser.js";
import { all } from "./support/http.js";
import { inspect, SCREENSHOTS } from "./support/inspect.js";
import { assertNoToken, commandsIn, newPhone, scan, section } from "./support/invitations.js";
import { eventually, newFolder, run, Server, test } from "./support/process.js";
import { present } from "./support/room.js";

const PAGE = "a-game-tonight";

/** The numbered steps under a heading. The test must know how many there are, so that it leaves none out. */
function steps(heading: string, count: number): string[] {
  const found = all(section(PAGE, heading), /^\d+\. (.*(?:\n {3}.*)*)/gm);
  assert.equal(found.length, count, heading);
  return found;
}

function label(step: string): string {
  return all(step, /\*\*(.*?)\*\*/g)[0];
}

/** Runs in the page. It costs far less than a click of Playwright, which matters with ten tabs. */
function press(name: string): boolean {
  const controls = [...document.querySelectorAll<HTMLElement>("a, button")];
  const control = controls.find((it) => it.textContent.trim() === name && it.checkVisibility());
  if (control) setTimeout(() => control.click());
  return Boolean(control);
}

async function follow(page: Page, name: string): Promise<void> {
  const hasPressed = async () => assert(await page.evaluate(press, name), `${page.url()} lacks ${name}`);
  await page.waitForLoadState();
  await Promise.all([page.waitForEvent("load"), eventually(hasPressed)]);
}

/** Bold words are a field if a value follows, and otherwise a link or a button. */
async function obey(page: Page, step: string): Promise<void> {
  for (const [, name, value] of step.matchAll(/\*\*(.*?)\*\*(?: to `(.*?)`)?/g)) {
    await (value ? page.getByLabel(name, { exact: true }).fill(value) : follow(page, name));
  }
}

/** Runs in the page. Unless its bar has the goal, it clicks the first of these buttons. */
function move([goal, ...wishes]: string[]): "reached" | "moved" | "waits" {
  if (document.getElementById("actions")?.textContent.includes(goal)) return "reached";
  const button = wishes.map((wish) => document.querySelector<HTMLButtonElement>(`#actions ${wish}`)).find(Boolean);
  const values = new FormData(button?.form ?? undefined);
  const turn = `${values.get("hand_id")} ${values.get("seq")}`;
  // The page ignores a click while the last one is under way. A second click in one turn does nothing.
  button?.click();
  if (!button || document.body.dataset.played === turn) return "waits";
  document.body.dataset.played = turn;
  return "moved";
}

/**
 * Runs in the table's page. The only step that is not in the manual: a longer clock keeps a busy machine from timing a
 * player out, and higher stakes let one hand take a whole stack.
 */
async function adaptTable(): Promise<void> {
  const kept = "settings.rules=RULES_PRESET_FULL_TILT";
  const changed = "settings.stakes.small_bet=50&settings.time_to_act=3600";
  const body = new URLSearchParams(`${kept}&${changed}&stage=confirmed&request_id=adapt`);
  // The ante and the bring-in are emptied, so that they follow the small bet.
  body.set("before", `${kept}&settings.stakes.ante=4&settings.stakes.bring_in=5`);
  body.set("table_id", location.pathname.split("/")[2]);
  const response = await fetch("/do/change-table", { method: "POST", body });
  if (!response.redirected) throw new Error(await response.text());
}

class Night {
  readonly folder = newFolder();
  readonly phones = new Map<string, Page>();
  url = "";
  tableUrl = "";
  /** The two tabs of the laptop. */
  file!: Page;
  host!: Page;

  async type(step: string): Promise<void> {
    const local = step.replace("0.0.0.0:8080", "127.0.0.1:0 --listen 127.0.0.1:0");
    const [words] = commandsIn(local.replace("http://192.168.1.20:8080", this.url));
    assert.doesNotMatch(words.join(" "), /0\.0\.0\.0|192\./);
    if (words[0] !== "serve") run(this.folder, ...words);
    else this.url = (await new Server(this.folder, ...words).consoleUrl()).replace("127.0.0.1", "club.test");
  }

  async open(step: string): Promise<void> {
    await this.file.goto(pathToFileURL(join(this.folder, all(step, /Open the file `(.*?)`/g)[0])).href);
  }

  /** A new phone scans what the laptop shows. */
  async scan(name: string): Promise<Page> {
    assert.equal(await this.file.locator("svg:visible").count(), 1);
    const phone = await newPhone(this.url);
    await phone.goto(present(await scan(this.file)));
    await shows(phone, "h1", `Hello, ${name}`);
    await assertNoToken(phone);
    this.phones.set(name, phone);
    return phone;
  }

  /** Everybody plays until a phone shows this text. Gives its player. */
  async playUntil(goal: string, wishes: string[]): Promise<string> {
    const states = await eventually(async () => {
      const states = await Promise.all([...this.phones.values()].map((it) => it.evaluate(move, [goal, ...wishes])));
      assert(states.some((state) => state !== "waits"), `nobody has a turn, or sees "${goal}"`);
      return states;
    });
    return [...this.phones.keys()][states.indexOf("reached")] ?? this.playUntil(goal, wishes);
  }
}

async function begin(night: Night): Promise<void> {
  const [setUp, start, sit] = [steps("On your Wi-Fi", 3), steps("Start the game", 4), steps("Sit down", 2)];
  const names = all(setUp[2], /--host \S+ (.*)/g)[0].split(" ");
  assert.equal(names.length, 6);
  // On a server, configuring nginx is one more step.
  for (const first of [setUp.length, commandsIn(section(PAGE, "On a server with TLS")).length + 1]) {
    assert(first + start.length + names.length * sit.length <= 20);
  }
  const [bigBet, chips] = all(start[2], /([\d,]+)`/g).map((it) => Number(it.replace(",", "")));
  assert(chips >= 50 * bigBet, "the stacks are too short for an evening");
  for (const step of setUp) await night.type(step);
  const file = await newPhone(night.url);
  night.file = file;
  await file.setViewportSize({ width: 900, height: 600 });
  await night.open(start[0]);
  assert.equal(await scan(file), undefined, "a friend can scan the code of the host");
  [night.host] = await Promise.all([file.context().waitForEvent("page"), click(file, label(start[1]))]);
  await shows(night.host, "h1", "New game");
  await assertNoToken(night.host);
  if (SCREENSHOTS) await inspect(Object.assign(night.host, { faults: file.faults }), "new-game");

  // The last friend scans too early.
  await click(file, names[5]);
  await shows(await night.scan(names[5]), "main", "There is no table for you yet");
  await obey(night.host, start[2]);
  await shows(night.host, ".facts", /Deposit for each player\s+3,000/);
  await obey(night.host, start[3]);
  night.tableUrl = night.host.url();
  await night.host.evaluate(adaptTable);
  for (const name of names) {
    await click(file, name);
    const phone = night.phones.get(name) ?? (await night.scan(name));
    await obey(phone, sit[1]);
    await shows(phone, "#connection", "Live");
    assert(!(await phone.evaluate(() => isSecureContext)));
    // The first hand has begun. Its moves are cheaper while few phones draw them.
    if (name === names[1]) await night.playUntil("(all-in)", [".raise", ".stay"]);
  }
}

/** Gives the name of the player. */
async function loseAndRebuy(night: Night): Promise<string> {
  const rebuy = label(section(PAGE, "Rebuy"));
  const name = await night.playUntil(rebuy, [".raise", ".stay"]);
  const phone = present(night.phones.get(name));
  await click(phone, rebuy);
  await phone.getByText(rebuy).waitFor({ state: "detached" });
  return name;
}

async function comeLate(night: Night): Promise<void> {
  const [invite, admit, deposit, open] = steps("A late friend", 4);
  await night.type(invite);
  await obey(night.host, admit + deposit);
  await night.open(open);
  await obey(await night.scan("gus"), steps("Sit down", 2)[1]);
}

async function losePhone(night: Night): Promise<void> {
  const [revoke, invite, open, back] = steps("A lost phone", 4);
  const lost = present(night.phones.get("dan"));
  const [{ value: token }] = await lost.context().cookies();
  await obey(night.host, revoke);
  await shows(lost, "main", "Ask your host for a new invitation");
  await lost.goto(`/sign-in#${token}`);
  await shows(lost, "main", /was revoked\s+Ask your host/);
  await lost.close();
  await night.type(invite);
  await night.open(open);
  const phone = await night.scan("dan");
  await obey(phone, back);
  await shows(phone, "#felt .own", "dan");
}

async function end(night: Night, rebuyer: string): Promise<void> {
  const [{ host }, [close, results]] = [night, steps("The results", 2)];
  await host.goto(night.tableUrl);
  await shows(host, "main", /Hand (?!1\b)\d/);
  await obey(host, close);
  await night.playUntil("The table is closed", [".quit", ".stay"]);
  await host.locator("#title").getByText(label(results), { exact: true }).click();
  await host.waitForURL(/results/);
  const column = (name: string) => host.locator(`td[data-name="${name}"]`).allTextContents();
  const amounts = async (name: string) => (await column(name)).map((it) => +it.replace("−", "-").replace(",", ""));
  await eventually(async () => {
    await host.reload();
    const players = await column("Player");
    const [hands, bought, cashed, won] = await Promise.all(["Hands", "Bought in", "Cashed out", "Result"].map(amounts));
    assert.deepEqual(players.toSorted(), [...night.phones.keys()].sort());
    assert(players.every((name, row) => name === "gus" || hands[row] > 0));
    assert.deepEqual(bought, players.map((name) => (name === rebuyer ? 2000 : 1000)));
    assert.deepEqual(won, cashed.map((chips, row) => chips - bought[row]));
    assert.equal(won.reduce((sum, chips) => sum + chips), 0);
  });
}

test("six friends follow the page of a home game, from the first command to the results", async () => {
  const night = new Night();
  await begin(night);
  const rebuyer = await loseAndRebuy(night);
  await comeLate(night);
  await losePhone(night);
  await end(night, rebuyer);
});
