// Compiles and runs a program in each kind of project: `node projects.mjs FOLDER TOOLS ADDRESS`.
//
// FOLDER has the packed package, its lowest dependencies, and TypeScript 5, which still has node10 resolution.
// TOOLS is the node_modules with the present TypeScript and esbuild.

import { equal } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";

const [folder, tools, address] = process.argv.slice(2);
const [OLD, NEW] = [`${folder}/node_modules/.bin/tsc`, `${tools}/.bin/tsc`];
const NODE = "--types node";
// Without the DOM, the declarations of Connect lack `HeadersInit`.
const NO_DOM = `${NODE} --lib es2022 --skipLibCheck`;
const BUNDLER = "--module preserve --moduleResolution bundler";

// `types` and `runs` say which entry point "razz-dealer" must be. The default is "node".
const PROJECTS = [
  { tsc: OLD, files: ["ts"], options: `--module commonjs ${NO_DOM}` },
  { tsc: NEW, files: ["ts"], options: `--module commonjs ${NODE}` },
  { tsc: NEW, files: ["cts", "mts"], options: `--module node16 ${NODE}` },
  { tsc: NEW, files: ["cts", "mts"], options: `--module nodenext ${NO_DOM}` },
  { tsc: NEW, files: ["mts"], options: `${BUNDLER} ${NO_DOM}` },
  { tsc: NEW, files: ["mts"], options: BUNDLER, runs: "web" },
  { tsc: NEW, files: ["mts"], options: `${BUNDLER} --customConditions browser`, types: "web", runs: "web" },
];

const program = (types, runs) => `
import * as razz from "razz-dealer";
import * as web from "razz-dealer/web";
${runs === "node" ? 'import * as node from "razz-dealer/node";' : ""}

type Entry<F extends (...all: never) => unknown> = "tls" extends keyof NonNullable<Parameters<F>[1]> ? "node" : "web";
const entries: [Entry<typeof razz.createClient>, Entry<typeof web.createClient>] = ["${types}", "web"];
${runs === "node" ? "// @ts-expect-error\n() => node.createClient('', { tls: { ca: 5 } });" : ""}
// @ts-expect-error
() => razz.createClient().deposit({ amount: 5 });
(client: razz.Client): AsyncGenerator<razz.HandSummary> => client.each.listHands();

for (const library of [razz, web]) {
  library.createClient("${address}").getTable({ tableId: "${crypto.randomUUID()}" }).catch((error) => {
    console.log(error instanceof razz.RazzError && error.reason, razz.createClient === ${runs}.createClient);
  });
}`;

const run = (command, ...rest) => execFileSync(command, rest, { cwd: folder, encoding: "utf8" });
const check = (...rest) => equal(run("node", ...rest), "TABLE_NOT_FOUND true\n".repeat(2));

for (const { tsc, files, options, types = "node", runs = "node" } of PROJECTS) {
  console.log(tsc, options);
  const sources = files.map((extension) => `program.${extension}`);
  for (const source of sources) writeFileSync(`${folder}/${source}`, program(types, runs));
  const flags = `--strict --target es2022 --skipDefaultLibCheck ${options}`.split(" ");
  run(tsc, ...sources, ...flags, "--typeRoots", `${tools}/@types`);
  for (const file of sources.map((source) => source.replace(/ts$/, "js"))) {
    if (runs === "node") check(file);
    // A loader that cannot `require` an ES module gets the CommonJS copy.
    if (!file.endsWith(".mjs")) check("--no-require-module", file);
    if (!options.startsWith(BUNDLER)) continue;
    const platform = `--platform=${runs === "node" ? "node" : "browser"}`;
    run(`${tools}/.bin/esbuild`, file, "--bundle", platform, "--outfile=bundle.js", "--log-level=warning");
    check("bundle.js");
  }
}

// Only the entry point for Node takes a path, also in its CommonJS copy.
for (const [entry, expected] of Object.entries({ node: "TABLE_NOT_FOUND\n", web: "TypeError\n" })) {
  const cut = `require("./node_modules/razz-dealer/gen/cjs/${entry}.js").createClient("${address}")
    .cutDecks({ tableId: "${crypto.randomUUID()}", playerId: "ann", receipts: "receipts.jsonl" })
    .catch((error) => console.log(error.reason ?? error.name))`;
  equal(run("node", "--eval", cut), expected);
}

// With two copies, `instanceof RazzError` would fail in a program that has both kinds of module.
const both = 'import("razz-dealer").then((esm) => console.log(esm.RazzError === require("razz-dealer").RazzError))';
equal(run("node", "--eval", both), "true\n");
