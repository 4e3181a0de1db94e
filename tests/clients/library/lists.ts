// `each` yields what there is, and then fails if the dealer left anything out. `test_lists.py` does this for Python.
//
// Every list of `incomplete_lists.json` has two items.

import { deepEqual, equal } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import * as razz from "razz-dealer";
import { failure } from "./cases.js";
import { type Entry, serve } from "./serve.js";

type List = { call: string; pages: object[]; reason: string | null; metadata: Record<string, string> };
const LISTS: List[] = JSON.parse(readFileSync(new URL("incomplete_lists.json", import.meta.url), "utf8"));

/** Starts a server that sends these pages, and returns the library's iterator over them. */
async function each(t: TestContext, entry: Entry, call: string, pages: object[]): Promise<AsyncGenerator<unknown>> {
  // The compiler cannot follow a name from a file, so one list stands for all.
  const name = call.replace(/.*\/(.)/, (_, first) => first.toLowerCase()) as "listHands";
  const method = razz.methods[name];
  const answer = ({ pageToken }: razz.ListHandsRequest) => {
    const number = Number(pageToken);
    const nextPageToken = number + 1 < pages.length ? String(number + 1) : "";
    return razz.fromJson(method.output, { ...pages[number], nextPageToken });
  };

  const client = await serve(t, entry, (router) => router.rpc(method, answer));
  return client.each[name]();
}

for (const entry of ["node", "web"] as const) {
  for (const { call, pages, reason, metadata } of LISTS) {
    test(`${entry}: an incomplete ${call} fails after its last item`, async (t) => {
      const items = await each(t, entry, call, pages);

      const ends = [(await items.next()).done, (await items.next()).done];
      const error = await failure(items.next());

      deepEqual([ends, error.reason ?? null, error.metadata], [[false, false], reason, metadata]);
    });
  }

  test(`${entry}: a complete report does not fail`, async (t) => {
    const items = await each(t, entry, "ReportService/ListResults", [{ results: [{}], coverage: { entryCount: "5" } }]);

    await items.next();

    equal((await items.next()).done, true);
  });
}
