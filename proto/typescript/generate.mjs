// Generates the messages, and a list of all services, when the package is built.

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";

const API = "razz/dealer/v1";
const OUT = "typescript/gen";

// Stray copies, such as `._hand.proto` or `hand copy.proto`, are no part of the API.
const protos = readdirSync(API)
  .filter((name) => /^\w+\.proto$/.test(name))
  .map((name) => `${API}/${name}`);

for (const folder of ["gen", OUT]) rmSync(folder, { recursive: true, force: true });

// Run buf on a copy of the protos that has no stray files.
const input = mkdtempSync(`${tmpdir()}/razz-protos-`);
try {
  for (const path of ["google", ...protos]) cpSync(path, `${input}/${path}`, { recursive: true });

  // Node runs the tools' scripts, because on Windows their commands are batch files, which need a shell.
  const { resolve } = createRequire(import.meta.url);
  const buf = resolve("@bufbuild/buf/bin/buf");
  const local = [process.execPath, resolve("@bufbuild/protoc-gen-es/bin/protoc-gen-es")];
  const plugins = [{ local, out: OUT, opt: ["target=ts", "import_extension=js"] }];
  const template = JSON.stringify({ version: "v2", plugins });
  execFileSync(process.execPath, [buf, "generate", input, "--template", template], { stdio: "inherit" });
} finally {
  rmSync(input, { recursive: true });
}

// Write api.ts, which exports all messages and methods, and lists.ts, which names the field with each page's items.
const lines = [];
const services = [];
const lists = [];
for (const proto of protos) {
  const module = `./${proto.replace(".proto", "_pb.js")}`;
  lines.push(`export * from "${module}";`);

  const source = readFileSync(proto, "utf8");
  for (const [, service] of source.matchAll(/^service (\w+)/gm)) {
    lines.push(`import { ${service} } from "${module}";`);
    services.push(service);
  }

  // The items of a page are its first repeated field. Types have no order of fields, so they need its name.
  for (const [, name, body] of source.matchAll(/^message (\w+) \{$(.*?)^\}/gms)) {
    const isPage = body.includes("string next_page_token =");
    const firstRepeated = /^ {2}repeated \S+ (\w+)/m.exec(body)?.[1];
    if (!isPage || !firstRepeated) continue;

    const camelCase = firstRepeated.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    lists.push(`"razz.dealer.v1.${name}": "${camelCase}"`);
  }
}

const methodTypes = services.map((service) => `(typeof ${service})["method"]`);
const methodValues = services.map((service) => `...${service}.method`);
lines.push(`export type Methods = ${methodTypes.join(" & ")};`);
lines.push(`export const methods: Methods = { ${methodValues.join(", ")} };`);
writeFileSync(`${OUT}/api.ts`, `${lines.join("\n")}\n`);
writeFileSync(`${OUT}/lists.ts`, `export type ItemFields = { ${lists.join("; ")} };\n`);

// Tell Node that the second build, in gen/cjs, is CommonJS.
mkdirSync("gen/cjs", { recursive: true });
writeFileSync("gen/cjs/package.json", '{ "type": "commonjs", "sideEffects": false }\n');
