// Starts dealers and proxies on loopback. The working directory has the files of `init`, and a certificate.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "./client.mjs";

const PATIENCE_MS = 240_000;
/** Warnings that the test setup itself causes. */
const EXPECTED_WARNINGS = /owns the schema|is not formatted|admin endpoint disabled|missing timeouts|slow statement/;

export async function eventually(what, condition) {
  const deadline = performance.now() + PATIENCE_MS;
  while (!(await condition())) {
    assert(performance.now() < deadline, `timed out waiting until ${what}`);
    await sleep(250);
  }
}

/** Runs a program until the test ends, and then prints its last warnings. */
function startProgram(t, command, args, stopSignal) {
  const env = { PATH: process.env.PATH, HOME: process.cwd() };
  const child = spawn(command, args, { env, stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(child, "close");
  const program = {
    output: "",
    assertRunning: () => assert.equal(child.exitCode, null, program.output),
    stop(signal = stopSignal) {
      child.kill(signal);
      return closed;
    },
  };

  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (text) => {
      program.output += text;
    });
  }
  t.after(() => {
    const warnings = program.output.split("\n").filter((line) => /warn|err|alert|crit/i.test(line));
    for (const line of warnings.filter((it) => !EXPECTED_WARNINGS.test(it)).slice(-5)) t.diagnostic(line.slice(0, 400));
    // Not awaited, so that the other programs' warnings are printed before they notice this stop.
    program.stop();
  });
  return program;
}

/** Starts a dealer with the keys from `init`, and with these lines added to its configuration file. */
export async function startDealer(t, options, database = process.env.RAZZ_TEST_POSTGRES_URL, port = 0) {
  writeFileSync("dealer.toml", `${options}\n${readFileSync("razz.toml", "utf8").replace(/^listen = .*/m, "")}`);
  const args = ["serve", "--config", "dealer.toml", "--listen", `127.0.0.1:${port}`, "--database", database];
  const dealer = startProgram(t, process.env.RAZZ_DEALER, args, "SIGKILL");

  await eventually("the dealer listens", () => {
    dealer.assertRunning();
    dealer.port = Number(dealer.output.match(/serving address=127\.0\.0\.1:(\d+)/)?.[1]);
    return dealer.port;
  });
  return dealer;
}

/** Starts a relay to Postgres, with which a test can take the database from one dealer. */
export async function startDatabaseRelay(t) {
  const url = new URL(process.env.RAZZ_TEST_POSTGRES_URL);
  const target = { host: url.hostname, port: url.port, noDelay: true };
  const sockets = [];
  let isCut = false;

  const server = createServer({ noDelay: true }, (socket) => {
    if (isCut) return socket.destroy();
    sockets.push(socket);
    pipeline(socket, connect(target), socket, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());

  url.port = server.address().port;
  return {
    url: url.href,
    cut() {
      isCut = true;
      for (const socket of sockets.splice(0)) socket.destroy();
    },
    restore() {
      isCut = false;
    },
  };
}

/** The proxies take no port 0. */
async function findFreePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

/**
 * Each function writes a proxy's files, and returns its arguments. The additions only keep the proxy on loopback and in
 * the working directory, and make it log its errors.
 */
const CONFIGURE = {
  nginx(port, [text]) {
    const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path temp;`);
    const local = text
      .replace("listen 443", `listen 127.0.0.1:${port}`)
      .replace("http {", `http { access_log off; ${paths.join(" ")}`);
    writeFileSync("nginx.conf", `daemon off; pid nginx-${port}.pid; error_log stderr;\n${local}`);
    return ["-p", process.cwd(), "-c", "nginx.conf", "-e", "stderr"];
  },
  caddy(port, [text]) {
    const options = ["admin off", "auto_https off", "ocsp_stapling off", "default_bind 127.0.0.1"];
    writeFileSync("Caddyfile", `{\n${options.join("\n")}\n}\n${text.replace(":443 ", `:${port} `)}`);
    return ["run", "--config", "Caddyfile"];
  },
  traefik(port, [text, routes]) {
    const options = "global: { checkNewVersion: false, sendAnonymousUsage: false }\n";
    writeFileSync("traefik.yaml", options + text.replace('":443"', `"127.0.0.1:${port}"`));
    writeFileSync("razz.yaml", routes);
    return ["--configFile", "traefik.yaml"];
  },
  haproxy(port, [text]) {
    writeFileSync("haproxy.cfg", text.replace("bind :443", `bind 127.0.0.1:${port}`));
    return ["-db", "-f", "haproxy.cfg"];
  },
};

export async function startProxy(t, name, files, dealers) {
  const address = { port: await findFreePort(), hasTls: true };
  const localFiles = files.map((text) =>
    text
      .replace(/[\d.]+\.(\d+):50051/g, (_, number) => `127.0.0.1:${dealers[number - 1].port}`)
      .replace(/\/etc\/(ssl\/razz|traefik)/g, process.cwd()),
  );
  // nginx has to stop its workers. Caddy and Traefik would wait for their streams.
  const stopSignal = name === "nginx" ? "SIGTERM" : "SIGKILL";
  const proxy = startProgram(t, name, CONFIGURE[name](address.port, localFiles), stopSignal);

  await eventually(`${name} reaches a dealer`, () => {
    proxy.assertRunning();
    return Client.connect(address)
      .then((client) => client.call("ServerService/GetServerInfo", {}))
      .catch(() => false);
  });
  return address;
}
