// Tests the packed npm package against the dealer of `stage.py`, in Node and in a browser.

import * as razz from "razz-dealer";
import { Code, RazzError } from "razz-dealer";

/** Only a test that fails waits this long. */
const PATIENCE_MS = 120_000;

export async function eventually(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`waited ${PATIENCE_MS} ms for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

export function same(actual: unknown, expected: unknown): void {
  const text = (value: unknown) => JSON.stringify(value, (_, part) => (typeof part === "bigint" ? `${part}n` : part));
  if (text(actual) !== text(expected)) throw new Error(`expected ${text(expected)}, got ${text(actual)}`);
}

function some<T>(value: T | undefined): T {
  if (value === undefined) throw new Error("a value is missing");
  return value;
}

export async function failure(call: Promise<unknown>): Promise<RazzError> {
  const result = await call.catch((error) => error);
  if (result instanceof RazzError) return result;
  throw new Error(`expected a RazzError, got ${result}`);
}

export function rethrow(error: RazzError): never {
  throw error;
}

async function all<T>(items: AsyncIterable<T>, found: T[] = []): Promise<T[]> {
  for await (const item of items) found.push(item);
  return found;
}

async function* flatMap<T, U>(items: AsyncIterable<T>, parts: (item: T) => U[]): AsyncGenerator<U> {
  for await (const item of items) yield* parts(item);
}

function nextAction({ handId, seq, turn }: razz.Hand) {
  return { handId, expectedSeq: seq, playerId: turn?.playerId, action: turn?.legalActions.at(-1)?.action };
}

async function makeScene(url: string) {
  const stage = async (path: string): Promise<Record<string, string>> => (await fetch(`${url}/${path}`)).json();
  const setup = await stage("setup");
  const retries: RazzError[] = [];
  const clients: razz.Client[] = [];
  const connect = (route: string, options?: razz.NodeOptions) => {
    clients.push(razz.createClient(setup[route], { token: setup.staff, onRetry: (e) => retries.push(e), ...options }));
    return some(clients.at(-1));
  };
  const direct = connect("direct", { onRetry: undefined });
  const seat = async (tableId: string, playerId: string) => {
    await direct.deposit({ playerId, amount: 1000n });
    await direct.takeSeat({ tableId, playerId, buyIn: 1000n });
  };
  const table = async (...players: string[]) => {
    const tableId = crypto.randomUUID();
    const rules = { preset: razz.RulesPreset.FULL_TILT };
    await direct.createTable({ tableId, settings: { stakes: { smallBet: 20n }, rake: { none: true }, rules } });
    for (const player of ["ann", "bob", ...players]) await seat(tableId, player);
    return tableId;
  };
  const deal = async (tableId: string, handNumber = 1) => some((await direct.deal({ tableId, handNumber })).hand);
  const voided = async (tableId: string, handNumber = 1) => {
    const { handId } = await deal(tableId, handNumber);
    await direct.voidHand({ handId, reason: "a test" });
    return handId;
  };
  return { stage, setup, retries, clients, connect, direct, seat, table, deal, voided, playerId: crypto.randomUUID() };
}

type Cases = Record<string, (scene: Awaited<ReturnType<typeof makeScene>>) => Promise<void>>;

const cases: Cases = {
  async "cutDecks fills a store beside a slow caller, until it is ended"({ connect, direct, seat, deal }) {
    const [tableId, rules] = [crypto.randomUUID(), { preset: razz.RulesPreset.FULL_TILT }];
    const clocks = { cutTime: { seconds: 10n }, timeToAct: { seconds: 120n } };
    const settings = { stakes: { smallBet: 20n }, rake: { none: true }, rules, ...clocks };
    await direct.createTable({ tableId, settings });
    for (const player of ["ann", "bob"]) await seat(tableId, player);
    const look = async () => some((await direct.getTable({ tableId })).table);
    const pledges = async () => (await look()).players.map(({ cutPledge }) => cutPledge).join();
    const parts = ['{"torn'];
    const receipts = { read: () => parts.join(""), append: (text: string) => void parts.push(text) };
    const hands: string[] = [];
    for (const end of ["abort", "close", "throw"]) {
      const [client, controller, lost] = [connect("direct"), new AbortController(), await pledges()];
      let isBusy = true;
      const onReceipt = async () => {
        await eventually("the end", () => !isBusy);
        if (end === "throw") throw new RangeError();
      };
      const call = client.cutDecks({ tableId, playerId: "ann", receipts }, { onReceipt, signal: controller.signal });
      await eventually("a new pledge", async () => (await pledges()) !== lost);
      for (const number of [hands.length + 1, hands.length + 2]) {
        hands.push((await deal(tableId, number)).handId);
        await eventually("the cut", async () => !(await look()).hand?.cut);
        await direct.voidHand({ handId: hands.at(-1), reason: "a test" });
      }
      isBusy = false;
      if (end === "abort") controller.abort();
      if (end === "close") client.close();
      same(await call.catch((error) => error.code ?? error.name), end === "throw" ? "RangeError" : Code.Canceled);
    }
    const lines = receipts.read().split("\n").slice(1, -1);
    same(lines.map((line): razz.Receipt => JSON.parse(line)).map((line) => line.opening && line.hand_id), hands);
  },

  async "the dealer allows trace headers, also from a page"({ connect, retries, table }) {
    const headers = { traceparent: `00-${"a".repeat(32)}-${"b".repeat(16)}-01`, tracestate: "a=b", baggage: "c=d" };
    const [client, tableId] = [connect("direct", { headers }), await table()];

    await client.getTable({ tableId });
    await client.watchTable({ tableId }).next();

    same(retries, []);
  },

  async "a stop is not retried, and the same request works after it"({ connect, retries, table }) {
    const [client, request] = [connect("direct"), { tableId: await table(), handNumber: 1, requestId: "deal" }];

    same((await client.stopPlay({ reason: "a test" })).playStopped, true);
    const error = await failure(client.deal(request)).finally(() => client.resumePlay());

    same([error.reason, error.outcomeUnknown, retries], ["PLAY_STOPPED" satisfies razz.Reason, false, []]);
    same((await client.deal(request)).hand?.handNumber, 1);
  },

  async "wrong input fails at once"({ connect, retries }) {
    const client = connect("direct");
    const errors = await Promise.all([
      // @ts-expect-error: chips are whole numbers.
      client.deposit({ amount: 1.5 }).catch((error) => error.name),
      client.getServerInfo({}, { timeoutMs: 0 }).catch((error) => error.name),
      connect("direct", { token: "Bearer a" }).getServerInfo().catch((error) => error.name),
    ]);
    same([errors, retries], [["TypeError", "RangeError", "TypeError"], []]);
    // @ts-expect-error: it has no pages.
    same(client.each.getTable, undefined);
  },

  async "mistakes of plain JavaScript are refused"({ connect, direct, playerId }) {
    const deposit = (fields: object, options?: object) => direct.deposit({ playerId, amount: 1n, ...fields }, options);
    const create = (settings: unknown) => direct.createTable({ settings } as object);
    const mistakes: [() => unknown, string][] = [
      [() => deposit({ request_id: "a" }), '"request_id" is unknown; expected requestId'],
      [() => deposit({ curency: "eur" }), "currency"],
      [() => deposit({}, { requestId: "a" }), "requestId belongs in the request"],
      [() => deposit({}, { timeout: 5 }), "expected timeoutMs, signal"],
      [() => deposit({ requestId: {} }), "requestId: expected a string"],
      [() => deposit({ amount: 2 ** 53 }), "amount: expected a bigint"],
      [() => deposit({ $typeName: "razz.dealer.v1.WithdrawRequest" }), "expected razz.dealer.v1.DepositRequest"],
      [() => create({ stakes: { small_bet: 2n } }), 'settings.stakes: "small_bet" is unknown'],
      [() => create({ stakes: 20 }), "settings.stakes: expected {"],
      [() => create({ rake: { none: "false" } }), "expected true or false"],
      [() => create({ rules: { preset: "FULL_HOUSE" } }), "a member of RulesPreset"],
      [() => create({ tournament: { levels: [{ typo: 1 }] } }), 'levels[0]: "typo"'],
      [() => direct.each.listHands({ filter: { startTime: "today" } } as object), "filter.startTime"],
      [() => direct.watchLog({}, { resumeToken: "a" } as object), "resumeToken belongs in the request"],
      [() => connect("direct", { timeout: 5 } as object), '"timeout" is unknown'],
    ];
    for (const [call, words] of mistakes) {
      const error = await (async () => call())().catch((error) => error);
      if (!(error instanceof TypeError && error.message.includes(words))) throw new Error(`${words}: got ${error}`);
    }
    same((await deposit({ amount: 7, currency: null })).wallet?.balance, 7n);
  },

  async "a report has pages and a period"({ direct, table, playerId }) {
    const tables = [await table(playerId), await table(playerId), await table(playerId)];
    await eventually("the reports", async () => !(await direct.listSessions({ playerId })).coverage?.pendingCount);
    const until = (time: number) =>
      all(direct.each.listSessions({ playerId, pageSize: 2, endTime: razz.timestampFromDate(new Date(time)) }));
    same((await until(Date.now() + 86_400_000)).map(({ tableId }) => tableId).sort(), tables.sort());
    same(await until(Date.now() - 86_400_000), []);
  },

  async "commands happen once although answers are lost"({ connect, stage, retries, playerId }) {
    const client = connect("lossy");
    const request = Object.freeze({ playerId, amount: 1n });
    for (let round = 0; round < 20; round++) await Promise.all([client.deposit(request), client.deposit(request)]);
    await stage(`lose/${playerId}`);
    await connect("faulty").deposit({ playerId, amount: 2n, requestId: "mine" });
    same(retries.at(-1)?.requestId, "mine");
    const found = await all(client.each.listTransfers({ playerId, pageSize: 7 }));
    same([found[0].requestId, ...found.map(({ amount }) => amount)], ["mine", 2n, ...Array(40).fill(1n)]);
  },

  async "a command that ran out of time can be repeated"({ connect, direct, stage, playerId }) {
    const client = connect("faulty");
    await client.deposit({ playerId, amount: 1n });
    await stage("mute");
    const error = await failure(client.deposit({ playerId, amount: 5n }, { timeoutMs: 300 }));
    same([error.code, error.outcomeUnknown], [Code.DeadlineExceeded, true]);
    same((await direct.deposit({ playerId, amount: 5n, requestId: error.requestId })).wallet?.balance, 6n);
  },

  async "refusals have details and are not retried"({ connect, retries, table, deal }) {
    const client = connect("direct");
    const invalid = await failure(client.deposit());
    same([invalid.outcomeUnknown, ...invalid.violations.map(({ field }) => field)], [false, "player_id", "amount"]);
    // @ts-expect-error: there is no such reason.
    same(invalid.reason === "MISSPELT", false);
    const act = nextAction(await deal(await table()));
    const { seq, turn } = some((await client.act(act)).hand);
    const late = await failure(client.act({ ...act, playerId: turn?.playerId }));
    same([late.reason, late.metadata.seq, late.turn, retries], ["HAND_CHANGED", `${seq}`, turn, []]);
    const json = JSON.parse(JSON.stringify(late));
    same([json.message, json.reason, json.code], [late.message, late.reason, late.code]);
    same(json.turn.legalActions.at(-1).chips, `${turn?.legalActions.at(-1)?.chips}`);
    same(structuredClone(late).message, late.message);
  },

  async "an expectedSeq of zero is sent, and a changed wallet is not retried"({ connect, retries, playerId }) {
    const client = connect("direct");
    await client.deposit({ playerId, amount: 5n, expectedSeq: 0 });
    const request = { playerId, amount: 2n, expectedSeq: 0, requestId: "pay" };
    for (const pay of [client.deposit, client.withdraw]) {
      const { reason, metadata, outcomeUnknown } = await failure(pay(request));
      same([reason, metadata.seq, metadata.balance, outcomeUnknown, retries], ["WALLET_CHANGED", "1", "5", false, []]);
    }
    same((await client.withdraw({ ...request, expectedSeq: 1 })).wallet?.balance, 3n);
  },

  async "the requestId of a list is a filter, and is never generated"({ direct, playerId }) {
    const { transfer } = await direct.deposit({ playerId, amount: 517n, requestId: "pay-1" });
    await direct.deposit({ playerId, amount: 7000n });
    same((await direct.listTransfers({ playerId })).transfers.length, 2);
    const found = await all(direct.each.listTransfers({ playerId, requestId: "pay-1" }));
    same(found.map(({ amount, seq }) => [amount, seq]), [[517n, transfer?.seq]]);
    same((await failure(direct.listTransfers({ requestId: "pay-1" }))).requestId, undefined);
  },

  async "a forgotten https:// is explained"({ setup, clients }) {
    const client = razz.createClient(setup.tls.replace("https://", ""), { timeoutMs: PATIENCE_MS, onRetry: rethrow });
    clients.push(client);
    for (const call of [() => client.getServerInfo(), () => client.watchLog().next()]) {
      same((await failure(call())).message.includes("begin the address with https://"), true);
    }
  },

  async "a nested command gets an id"({ connect, setup, table, voided }) {
    const $typeName = "razz.dealer.v1.OpenDeckOptions";
    const openDeck = { $typeName, openedBy: "an auditor", reason: "a test", requestId: "", quiet: false } as const;
    await connect("direct", { token: setup.auditor }).getEvidence({ handId: await voided(await table()), openDeck });
    same(openDeck.requestId, "");
  },

  async "a refused token is renewed once"({ connect, setup }) {
    const supply = (...tokens: string[]) => async () => some(tokens.shift());
    const client = connect("direct", { token: supply("old", setup.staff) });
    const [info] = await Promise.all([client.getServerInfo(), client.watchLog().next()]);
    same(info.callerName, "staff");
    for (const token of ["old", supply("old", "wrong")]) {
      same((await failure(connect("direct", { token }).getServerInfo())).reason, "NOT_AUTHENTICATED");
    }
    const stuck = connect("direct", { token: () => new Promise(() => {}), timeoutMs: 20 });
    same((await failure(stuck.getServerInfo())).code, Code.DeadlineExceeded);
  },

  async "staff suspend and revoke"({ connect, direct, setup, retries, table, seat, playerId }) {
    const tableId = await table(playerId);
    const first = await direct.suspendPlayer({ playerId, reason: "a test" });
    same((await failure(seat(tableId, playerId))).reason, "PLAYER_SUSPENDED");
    const second = await direct.reinstatePlayer({ playerId });
    await seat(tableId, playerId);
    same(await all(direct.each.listStaffRecords({ subject: playerId, pageSize: 1 })), [second.record, first.record]);

    const tokens = [setup.leaked, () => setup.leaked];
    const streams = tokens.map((token) => connect("direct", { token }).watchTable({ tableId }));
    for (const stream of streams) await stream.next();
    await direct.revokeTokens({ name: "leaked", reason: "a test" });
    for (const stream of streams) same((await failure(all(stream))).reason, "NOT_AUTHENTICATED");
    // Only the function is asked for another token, once.
    same(retries.map(({ reason }) => reason), ["NOT_AUTHENTICATED"]);
  },

  async "a retry waits as long as the dealer asks"({ connect, setup, retries }) {
    const client = connect("direct", { token: setup.player });
    await eventually("a retry", () => client.listTables().then(() => retries.length > 0));
    same(retries.map((error) => [error.reason, some(error.retryAfterMs) > 0]), [["RATE_LIMITED", true]]);
  },

  async "a list goes on after an empty page"({ direct, table, deal, voided, seat, playerId }) {
    const [played, other] = [await voided(await table(playerId)), await table()];
    await deal(other);
    await seat(other, playerId);
    const request = { filter: { playerId }, pageSize: 1 };
    same((await direct.listHands(request)).hands, []);
    same((await all(direct.each.listHands(request))).map(({ handId }) => handId), [played]);
  },

  async "watchers miss nothing"({ connect, direct, stage, retries, table, deal, playerId }) {
    const client = connect("faulty", { silenceMs: 500 });
    let hand = await deal(await table());
    const { tableId, handId } = hand;
    const [tables, hands] = [client.watchTable({ tableId }), client.watchHand({ handId })];
    const log = client.watchLog({ fromNow: true });
    await Promise.all([tables.next(), hands.next(), log.next()]);
    const actions = ({ events }: { events: razz.GameEvent[] }) =>
      events.filter(({ type }) => type === razz.GameEventType.ACTED).map(({ text }) => text);
    const amounts = ({ entries }: razz.WatchLogResponse) =>
      entries.flatMap(({ kind: { case: kind, value } }) =>
        kind === "transfer" && value.playerId === playerId ? [`${value.amount}`] : [],
      );
    const streams = [flatMap(tables, actions), flatMap(hands, actions), flatMap(log, amounts)];
    for (const [index, fault] of ["setup", "mute", "restart", `lose/${playerId}`].entries()) {
      await stage(fault);
      hand = some((await direct.act(nextAction(hand))).hand);
      await direct.deposit({ playerId, amount: BigInt(index + 1) });
      const last = actions(await direct.getHandHistory({ handId })).at(-1);
      same(await Promise.all(streams.map(async (each) => (await each.next()).value)), [last, last, `${index + 1}`]);
    }
    same(retries.some(({ message }) => message.includes("silent")), true);
    await direct.voidHand({ handId, reason: "a test" });
    same(await all(streams[1]), []);
  },

  async "a table starts over after a wrong token, but the feed does not"({ direct, table }) {
    const tableId = await table();
    same((await direct.watchTable({ tableId, resumeToken: "wrong" }).next()).value?.table?.tableId, tableId);
    same((await failure(direct.watchLog({ resumeToken: "wrong" }).next())).reason, "RESUME_TOKEN_INVALID");
  },

  async "streams can be left and cancelled"({ connect, retries }) {
    const client = connect("direct");
    // If these stayed open, a browser would run out of connections.
    for (let round = 0; round < 8; round++) for await (const _ of client.watchLog()) break;
    same((await failure(all(client.watchLog({}, { signal: AbortSignal.timeout(50) })))).code, Code.Canceled);
    setTimeout(client.close, 50);
    same((await failure(all(client.watchLog()))).code, Code.Canceled);
    same([(await failure(client.getServerInfo())).code, retries], [Code.Canceled, []]);
  },

  async "breaks hide no hand and no damage"({ connect, stage, retries, table, voided }) {
    const [client, tableId] = [connect("faulty"), await table()];
    const damaged = await voided(tableId);
    const hands: string[] = [];
    for (let number = 2; number < 44; number++) hands.push(await voided(tableId, number));
    await stage(`damage/${damaged}`);
    // Only gRPC-Web has the status as plain text, so that it can be lost after the last part.
    for (const lost of [hands.at(-1), ...("document" in globalThis ? ["grpc-status:15"] : [])]) {
      await stage(`lose/${lost}`);
      const parts = client.exportHands({ format: razz.ExportFormat.JSON_LINES, filter: { tableId } });
      const lines: string[] = [];
      const error = await failure(all(flatMap(parts, ({ text }) => text.split("\n").filter(Boolean)), lines));
      same(lines.map((line) => JSON.parse(line).hand.handId), hands);
      same([error.code, error.metadata.hand_ids, retries.splice(0).length > 0], [Code.DataLoss, damaged, true]);
    }
    await stage(`lose/${damaged}`);
    const check = await all(client.reconcile({ tableId }));
    same(BigInt(check.flatMap(({ findings }) => findings).length), check.at(-1)?.summary?.findingCount);
    same(retries.length > 0, true);
  },
};

export async function run(url: string, more: Cases = {}): Promise<void> {
  for (const [name, test] of Object.entries({ ...cases, ...more })) {
    console.log(name);
    const scene = await makeScene(url);
    await new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`"${name}" does not end`)), 2 * PATIENCE_MS);
      test(scene).finally(() => clearTimeout(timer)).then(resolve, reject);
    });
    for (const client of scene.clients) client.close();
  }
}
