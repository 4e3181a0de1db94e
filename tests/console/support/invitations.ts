// The file of `tokens invite`, and the blocks of the manual that lead to it.

import assert from "node:assert/strict";
import { createPrivateKey, sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import jsqr from "jsqr";
import type { Page } from "playwright-core";
import { newTab, type Tab } from "./browser.js";
import { all, Visitor } from "./http.js";

export const TOKEN = /eyJ[\w-]+\.eyJ/;

/** The text under a heading of a page in docs/operate. */
export function section(page: string, heading: string): string {
  const sections = readFileSync(`docs/operate/${page}.md`, "utf8").split(/^#+ /m);
  return sections.find((it) => it.startsWith(`${heading}\n`)) ?? assert.fail(`${page} lacks "${heading}"`);
}

/** The arguments of each call of the program in a text. */
export function commandsIn(text: string): string[][] {
  return all(text, /^ *razz-dealer (.*)$/gm).map((line) => line.split(" "));
}

/** The links in a file, in the order of the names. That of the host is the first. */
export function linksIn(folder: string, file = "invitations.html"): string[] {
  return all(readFileSync(join(folder, file), "utf8"), /<code>(.*?)<\/code>/g).reverse();
}

/** The token of a link with other claims, signed with the key in the folder. */
export function withClaims(folder: string, link: string, changes: object): string {
  const [header, claims] = link.split("#")[1].split(".");
  const changed = JSON.stringify({ ...JSON.parse(Buffer.from(claims, "base64url").toString()), ...changes });
  const signed = `${header}.${Buffer.from(changed).toString("base64url")}`;
  const key = createPrivateKey(readFileSync(join(folder, "tokens.pem")));
  return `${signed}.${sign(null, Buffer.from(signed), key).toString("base64url")}`;
}

/** A browser that nobody has signed in to. A token in a URL that it sends, or in a Referer, fails the test. */
export async function newPhone(url: string): Promise<Tab> {
  const phone = await newTab(new Visitor(url));
  await phone.setViewportSize({ width: 390, height: 664 });
  phone.context().on("request", (request) => {
    const sent = `${request.url().split("#")[0]} ${request.headers().referer}`;
    if (TOKEN.test(sent)) phone.faults.push(`a token is in ${sent}`);
  });
  return phone;
}

/** Neither the address bar nor "Back" nor the page has a token. */
export async function assertNoToken(page: Page): Promise<void> {
  const { entries } = await (await page.context().newCDPSession(page)).send("Page.getNavigationHistory");
  assert.doesNotMatch([...entries.map(({ url }) => url), await page.content()].join(" "), TOKEN);
}

/** Reads the QR code in a picture of the screen, if it has one. */
export async function scan(screen: Page): Promise<string | undefined> {
  const png = (await screen.screenshot({ caret: "initial" })).toString("base64");
  const { width, height, grey } = await screen.evaluate(async (encoded) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(encoded), (it) => it.charCodeAt(0))]));
    const canvas = new OffscreenCanvas(image.width, image.height).getContext("2d");
    canvas?.drawImage(image, 0, 0);
    const colours = canvas?.getImageData(0, 0, image.width, image.height).data ?? [];
    // Printable characters leave the browser much faster than numbers.
    const shades = new Uint8Array(colours.length / 4).map((_, index) => 48 + (colours[4 * index + 1] >> 3));
    return { width: image.width, height: image.height, grey: new TextDecoder().decode(shades) };
  }, png);
  const pixels = new Uint32Array(grey.length).map((_, index) => (grey.charCodeAt(index) - 48) * 0x080808);
  return jsqr.default(new Uint8ClampedArray(pixels.buffer), width, height, { inversionAttempts: "dontInvert" })?.data;
}
