// A visitor without a browser, and readers for the console's HTML.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { defer, eventually, PATIENCE_MS } from "./process.js";

export type Values = Record<string, string>;
export type Answer = { status: number; headers: IncomingHttpHeaders; body: string };
export type Update = { regions: Values; events: string; resume: string; runout?: string[]; streetMs?: number };

export const FILES = ["evidence.json", "hand.phhs", "hand.txt", "hand.jsonl", "hand.csv"];

export function withQuery(path: string, values: Values): string {
  return `${path}${path.includes("?") ? "&" : "?"}${new URLSearchParams(values)}`;
}

export class Visitor {
  cookie = "";

  constructor(readonly url: string) {}

  async signIn(token: string): Promise<this> {
    const { headers, body } = await this.post("/sign-in", { token });
    this.cookie = headers["set-cookie"]?.[0].split(";")[0] ?? assert.fail(body);
    return this;
  }

  /** An empty header is left out. No redirect is followed. */
  private send(path: string, more: Values, form?: Values): Promise<IncomingMessage> {
    const headers = Object.fromEntries(Object.entries({ cookie: this.cookie, ...more }).filter(([, value]) => value));
    return new Promise((resolve, reject) => {
      const options = { path, method: form ? "POST" : "GET", headers, agent: false, timeout: PATIENCE_MS };
      const sent = request(this.url, options, resolve).on("error", reject);
      sent.on("timeout", () => sent.destroy(new Error(`${path} is silent`)));
      sent.end(form && String(new URLSearchParams(form)));
    });
  }

  /** Of an event stream, it reads the first event. Of the shared one, it reads up to the first of a page. */
  async get(path: string, headers: Values = {}): Promise<Answer> {
    return read(await this.send(path, headers), path.includes("watch=") ? /"update":.*\n\n/ : undefined);
  }

  async post(path: string, form: Values, headers: Values = {}): Promise<Answer> {
    const usual = { origin: this.url, "content-type": "application/x-www-form-urlencoded" };
    return read(await this.send(path, { ...usual, ...headers }, form));
  }

  /** Sends a form as its last button does. */
  confirm(path: string, form: Values, headers: Values = {}): Promise<Answer> {
    return this.post(path, { request_id: randomUUID(), stage: "confirmed", ...form }, headers);
  }

  async page(path: string): Promise<string> {
    const { status, body } = await this.get(path);
    assert.equal(status, 200, `${path}: ${status} ${words(body)}`);
    return body;
  }

  /** Gives a list that grows. Unless the stream is resumed, it has the first update. */
  async watch(tableId: string, query: Values = {}): Promise<Update[]> {
    const response = await this.send(withQuery(`/tables/${tableId}/events`, query), {});
    defer(() => response.destroy());
    assert.equal(response.statusCode, 200);
    const updates: Update[] = [];
    const lines = createInterface(response).on("error", () => lines.close());
    lines.on("line", (line) => line && updates.push(JSON.parse(line.slice("data: ".length))));
    if (!query.resume) await eventually(() => assert.notEqual(updates.length, 0));
    return updates;
  }

  /** Adds all that the shared stream sends for a page of this table to a list. */
  async share(tableId: string, updates: unknown[]): Promise<void> {
    const response = await this.send(`/events?watch=${randomUUID()}.${tableId}.&as_player=bob`, {});
    defer(() => response.destroy());
    const lines = createInterface(response).on("error", () => lines.close());
    lines.on("line", (line) => line && updates.push(JSON.parse(line.slice("data: ".length))));
    await eventually(() => assert.match(JSON.stringify(updates), /"update":/));
  }

  /** All drawings of the replayer. */
  async frames(handId: string, query: Values = {}): Promise<string[]> {
    const frames: string[] = [];
    for (let step = -1; step < frames.length; ) {
      step = frames.length;
      const part = await this.page(withQuery(`/hands/${handId}/steps?step=${step}`, query));
      for (const [index, html] of JSON.parse(part)) frames[index] = html;
    }
    return frames;
  }
}

async function read(response: IncomingMessage, end = /\n\n/): Promise<Answer> {
  const answer = { status: response.statusCode ?? 0, headers: response.headers, body: "" };
  if (response.headers["content-type"] !== "text/event-stream") return { ...answer, body: await text(response) };
  for await (const part of response.setEncoding("utf8")) {
    answer.body += part;
    if (end.test(answer.body)) break;
  }
  return answer;
}

/** The first group of each match. */
export function all(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map((match) => match[1]);
}

export function words(html: string): string {
  return html.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ").trim();
}

/** The cards that are drawn, as the API writes them. */
export function drawnCards(html: string): string[] {
  return [...html.matchAll(/hidden card"|(\w)\w* of (spades|hearts|diamonds|clubs)/g)].map(([, rank, suit]) =>
    rank ? rank.replace("1", "T").toUpperCase() + suit[0] : "??",
  );
}
