// A host name whose DNS lookup hangs must not use up the process's threads for lookups.

import { equal } from "node:assert/strict";
import dns from "node:dns";
import { test } from "node:test";
import { createClient, startSandbox } from "razz-dealer/node";

test("connections to one host share its running lookup, and a later one looks it up again", async (t) => {
  const sandbox = await startSandbox();
  t.after(() => sandbox.close());
  const answers: (() => void)[] = [];
  const { lookup } = dns;
  const waitForAnswer = (_: string, options: dns.LookupOptions, callback: () => void) =>
    answers.push(() => lookup("127.0.0.1", options, callback));
  t.mock.method(dns, "lookup", waitForAnswer);
  const call = () => {
    const client = createClient(sandbox.address.replace("127.0.0.1", "dealer.invalid"), { timeoutMs: 120_000 });
    return client.getServerInfo({}).finally(() => client.close());
  };
  const waitForLookups = (count: number) => t.waitFor(() => equal(answers.length, count), { timeout: 120_000 });

  const calls = [call(), call(), call()];
  await waitForLookups(1);
  answers[0]();
  await Promise.all(calls);
  const later = call();
  await waitForLookups(2);
  answers[1]();
  await later;
});
