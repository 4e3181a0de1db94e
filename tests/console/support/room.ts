// A dealer with tokens, its console, and games for them.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { ActionType, type Client, createClient, type GameEvent, type Hand, RulesPreset } from "razz-dealer";
import { Visitor } from "./http.js";
import { defer, newFolder, PATIENCE_MS, run, Server } from "./process.js";

export const STAFF = ["platform", "cashier", "auditor", "operator", "table-manager", "reader"];
/** Checks, calls and shows, so the hand reaches a showdown. */
export const CALM = [ActionType.BRING_IN, ActionType.CHECK, ActionType.CALL, ActionType.SHOW];
export const WILD = [ActionType.RAISE, ActionType.COMPLETE, ActionType.BET, ...CALM];
export const TIMID = [ActionType.FOLD, ...CALM];

type Settings = NonNullable<Parameters<Client["createTable"]>[0]>["settings"] & { $typeName?: undefined };
/** The actions that the player to act prefers. */
export type Style = (hand: Hand) => ActionType[];

export function present<T>(value: T | undefined | null): T {
  return value ?? assert.fail("a value is missing");
}

/** An event with small amounts, as the console writes it. */
export function eventLine({ text, playerId }: GameEvent): string {
  const card = (_: string, rank: string, suit: string) => `${rank}${"♠♥♦♣"["shdc".indexOf(suit)]}\ufe0e`;
  return text.replace(/\b([2-9TJQKA])([shdc])\b/g, card).replace(/\bT\b/g, "10").replace(/^Seat \d /, `${playerId} `);
}

export class Room {
  readonly folder = newFolder();
  verifierKey = "";
  address = "127.0.0.1:0";
  url = "";
  dealer!: Server;
  /** It has all roles of staff. */
  api!: Client;

  /** The console is a process of its own, unless it is built in. */
  static async open({ builtIn = false } = {}): Promise<Room> {
    const room = new Room();
    run(room.folder, "tokens", "new-key", "tokens.pem", "--jwks", "tokens.json");
    await room.startDealer(...(builtIn ? ["--console", "127.0.0.1:0"] : []));
    room.api = createClient(room.address, { token: room.token("owner"), timeoutMs: PATIENCE_MS });
    defer(() => room.api.close());
    [room.verifierKey] = (await room.api.getCheckpoint()).verifierKeys;
    room.url = await (builtIn ? room.dealer.consoleUrl() : room.startConsole("--verifier-key", room.verifierKey));
    return room;
  }

  /** A room in which `script` chooses the cards. */
  static async sandbox(): Promise<Room> {
    const room = new Room();
    run(room.folder, "tokens", "new-key", "tokens.pem", "--jwks", "tokens.json");
    room.dealer = new Server(room.folder, "sandbox", "--token-keys=tokens.json", "--console=127.0.0.1:0");
    [room.address, room.url] = [await room.dealer.prints(/"address": "(.*?)"/), await room.dealer.consoleUrl()];
    room.api = createClient(room.address, { token: room.token("owner"), timeoutMs: PATIENCE_MS });
    defer(() => room.api.close());
    return room;
  }

  /** Deals the next hand with these cards, from seat 1 on. */
  async script(tableId: string, cards: string[], commonCard = ""): Promise<Hand> {
    const handNumber = (await this.api.getTable({ tableId })).table?.nextHandNumber;
    const seats = cards.map((own, index) => ({ seat: index + 1, cards: own.split(" ") }));
    await this.api.scriptHand({ tableId, handNumber, seats, commonCard });
    return this.deal(tableId);
  }

  /** Another verifier key with the name of this log. */
  newLogKey(file: string): string {
    const output = run(this.folder, "tlog", "new-key", file, "--name", this.verifierKey.split("+")[0]);
    return present(/\S+\+[0-9a-f]{8}\+\S+/.exec(output))[0];
  }

  async startDealer(...more: string[]): Promise<void> {
    const options = "--database razz.db --token-keys tokens.json --player-rate 0 --log-json";
    this.dealer = new Server(this.folder, "serve", "--listen", this.address, ...options.split(" "), ...more);
    this.address = await this.dealer.prints(/"serving","address":"(.*?)"/);
  }

  startConsole(...more: string[]): Promise<string> {
    const options = ["--connect", this.address, "--listen", "127.0.0.1:0", ...more];
    return new Server(this.folder, "console", ...options).consoleUrl();
  }

  /** Staff are named after their role. "owner" has all rights, and "host" all but a platform's. Others are players. */
  token(name: string): string {
    const all = STAFF.filter((role) => role !== "reader");
    const roles = { owner: all, host: all.slice(1) }[name] ?? [STAFF.includes(name) ? name : "player"];
    const options = [...roles.flatMap((role) => ["--role", role]), "--name", name, "--days", "1"];
    return run(this.folder, "tokens", "issue", "--key", "tokens.pem", ...options);
  }

  visitor(name: string, url = this.url): Promise<Visitor> {
    return new Visitor(url).signIn(this.token(name));
  }

  /** Each player keeps 1,000 chips in their wallet. */
  async table(stacks: Record<string, number> = { ann: 500, bob: 500 }, more: Settings = {}): Promise<string> {
    const tableId = randomUUID();
    const usual = { stakes: { smallBet: 20n }, rules: { preset: RulesPreset.FULL_TILT } };
    // A self-service table needs a clock.
    const timeToAct = more.selfService ? { seconds: 3000n } : undefined;
    const settings = { displayName: "Friday night", rake: { amount: 1n, step: 10n }, timeToAct, ...usual, ...more };
    await this.api.createTable({ tableId, settings });
    for (const [playerId, chips] of Object.entries(stacks)) {
      await this.api.deposit({ playerId, amount: BigInt(chips + 1000), currency: more.currency });
      await this.api.takeSeat({ tableId, playerId, buyIn: BigInt(chips) });
    }
    return tableId;
  }

  /** A table of ann and bob, a minute into the first of two levels of an hour. */
  tournament(currency: string): Promise<string> {
    const [duration, startTime] = [{ seconds: 3600n }, { seconds: BigInt(Date.now()) / 1000n - 60n }];
    const levels = [20n, 40n].map((smallBet) => ({ stakes: { smallBet }, duration }));
    const tournament = { startTime, levels, stopsInOutage: true };
    return this.table(undefined, { currency, tournament, timeToAct: duration, stakes: undefined, rake: undefined });
  }

  async deal(tableId: string): Promise<Hand> {
    const handNumber = (await this.api.getTable({ tableId })).table?.nextHandNumber;
    return present((await this.api.deal({ tableId, handNumber })).hand);
  }

  async hand(handId: string, asPlayer = ""): Promise<Hand> {
    return present((await this.api.getHand({ handId, asPlayer })).hand);
  }

  async act(hand: Hand, wishes = CALM): Promise<Hand> {
    const { playerId, legalActions } = present(hand.turn);
    const action = wishes.find((wish) => legalActions.some((legal) => legal.action === wish));
    return present((await this.api.act({ handId: hand.handId, playerId, action, expectedSeq: hand.seq })).hand);
  }

  /** Deals, and plays until it is this player's first turn. */
  async turnOf(player: string, tableId: string): Promise<Hand> {
    let hand = await this.deal(tableId);
    while (hand.turn?.playerId !== player) hand = await this.act(hand);
    return hand;
  }

  async finish(hand: Hand, style: Style = () => CALM): Promise<Hand> {
    return hand.turn ? this.finish(await this.act(hand, style(hand)), style) : hand;
  }

  async play(tableId: string, style?: Style): Promise<Hand> {
    return this.finish(await this.deal(tableId), style);
  }

  async balance(playerId: string): Promise<number> {
    return Number((await this.api.getWallet({ playerId })).wallet?.balance);
  }

  /** Every command changes it. */
  async state(): Promise<string[]> {
    const state = (await this.api.listWallets({ allCurrencies: true })).wallets.map((it) => `${it.playerId} ${it.seq}`);
    for await (const { tableId } of this.api.each.listTables({ includeClosed: true, allCurrencies: true })) {
      const { table } = await this.api.getTable({ tableId });
      state.push(`${tableId} ${table?.seq} ${table?.hand?.handNumber} ${table?.hand?.seq}`);
    }
    state.push(`lease renewed at ${(await this.api.getServerInfo()).leaseRenewTime?.seconds}`);
    return [...state, `${(await this.api.listStaffRecords()).records[0]?.number} staff records`];
  }
}
