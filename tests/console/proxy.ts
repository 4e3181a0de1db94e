// The console behind a real nginx, with the block and the commands of the manual.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { click, expectFault, follow, shows, submit } from "./support/browser.js";
import { all, Visitor } from "./support/http.js";
import { commandsIn, linksIn, newPhone, section, TOKEN, withClaims } from "./support/invitations.js";
import { defer, eventually, newFolder, run, Server, test } from "./support/process.js";

const NGINX = process.env.NGINX ?? "";

/** nginx takes no port 0. */
async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** Gives its URL. Only the addresses and the folder of the certificate differ from the manual. */
async function startNginx(upstream: string, host: string): Promise<string> {
  const folder = newFolder();
  const certificate = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=club.test";
  const files = "-keyout privkey.pem -out fullchain.pem";
  execFileSync("openssl", `${certificate} ${files}`.split(" "), { cwd: folder, stdio: "pipe" });
  const port = await freePort();
  const block = all(section("proxies", "The console"), /```nginx\n(.*?)```/gs)[0]
    .replace("listen 443", `listen 127.0.0.1:${port}`)
    .replace("http://127.0.0.1:8080", upstream)
    .replaceAll("/etc/letsencrypt/live/poker.example", folder);
  assert.deepEqual(all(block, /(?:listen|proxy_pass) ([^ ;]+)/g), [`127.0.0.1:${port}`, upstream]);
  assert.doesNotMatch(block, /\$http_host/, "it is empty with HTTP/3");
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((it) => `${it}_temp_path ${it};`).join(" ");
  const frame = "daemon off; master_process off; pid pid; error_log log info; events {}";
  writeFileSync(join(folder, "nginx.conf"), `${frame} http { access_log log; ${paths}\n${block} }`);
  const nginx = spawn(NGINX, ["-p", folder, "-c", "nginx.conf"], { env: {}, stdio: ["ignore", "ignore", "inherit"] });
  const closed = once(nginx, "close");
  defer(async () => {
    nginx.kill("SIGKILL");
    await closed;
    assert.doesNotMatch(readFileSync(join(folder, "log"), "utf8"), TOKEN);
  });
  // It writes this file once it listens.
  await eventually(() => readFileSync(join(folder, "pid")));
  return `https://${host}:${port}`;
}

async function onAServer(): Promise<void> {
  const folder = newFolder();
  const [newKey, serve, invite] = commandsIn(section("a-game-tonight", "On a server with TLS"));
  run(folder, ...newKey);
  const dealer = new Server(folder, ...serve.map((it) => it.replace(":8080", ":0")), "--listen", "127.0.0.1:0");
  const url = await startNginx(await dealer.consoleUrl(), "club.test");
  run(folder, ...invite.map((it) => it.replace("https://poker.example", url)));
  const [[host, ann], laptop, phone] = [linksIn(folder), await newPhone(url), await newPhone(url)];
  await laptop.goto(host);
  await laptop.waitForURL(/new-game/);
  await follow(laptop, "Continue");
  await follow(laptop, "Start the game");
  await shows(laptop, "#connection", "Live");
  const protocol = () => (performance.getEntriesByType("navigation")[0] as PerformanceResourceTiming).nextHopProtocol;
  assert.equal(await laptop.evaluate(protocol), "h2");

  const room = Math.floor(((4000 - withClaims(folder, ann, { padding: "" }).length) * 3) / 4);
  const tokens = [-1, 0, 1].map((more) => withClaims(folder, ann, { padding: "x".repeat(room + more) }));
  const longest = tokens.find(({ length }) => length === 4000) ?? assert.fail(`${tokens.map((it) => it.length)}`);
  await phone.goto("/hands");
  await submit(phone, { Token: longest }, "Sign in");
  await follow(phone, "Sign out");
  await phone.goto(`/sign-in#${longest}`);
  await click(phone, "Sit down with 1,000");
  await shows(laptop, "#felt", "ann");
  assert((await phone.context().cookies())[0].secure);

  // On port 443, the block names a port that the browser leaves out.
  const direct = new Visitor(await dealer.consoleUrl());
  for (const [origin, host, status] of [
    ["https://club.test", "club.test:443", 303],
    ["http://club.test", "club.test:80", 303],
    ["http://club.test", "club.test:443", 403],
    ["https://club.test", "club.test:8443", 403],
    ["https://club.test:8443", "club.test:443", 403],
  ] as const) {
    assert.equal((await direct.post("/sign-out", {}, { origin, host })).status, status, `${origin} at ${host}`);
  }
}

async function withoutAccessControl(): Promise<void> {
  const dealer = new Server(newFolder(), "serve", "--listen", "127.0.0.1:0", "--console", "127.0.0.1:0");
  const phone = await newPhone(await startNginx(await dealer.consoleUrl(), "127.0.0.1"));
  await phone.goto("/players");
  await shows(phone, "main", "to no proxy");
  await phone.close();
  await expectFault(phone, /403|Refused to apply style/);
}

if (NGINX) {
  test("behind nginx, a game starts over HTTP/2, and a token can have 4,000 characters", onAServer);
  test("behind nginx, a console without access control shows nothing", withoutAccessControl);
} else {
  console.log("NOT RUN: the console behind a proxy, because nginx is not installed");
}
