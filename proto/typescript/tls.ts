// Validates the option `tls`, whose mistakes would otherwise look like connection errors and be retried. Only for Node.
//
// Unknown names are allowed, because the object goes to `http2.connect`, which takes many options.

import { type ConnectionOptions, createSecureContext } from "node:tls";
import { typeOf, wrong } from "./input.js";

const CA_USAGE = 'For your own CA, pass tls: { ca: readFileSync("ca.pem") }';

function isPem(value: unknown): boolean {
  const content = ArrayBuffer.isView(value) ? Buffer.from(value.buffer, value.byteOffset, value.byteLength) : value;
  return String(content).includes("-----BEGIN ");
}

export function checkTls(tls: ConnectionOptions): void {
  if (typeOf(tls) !== "Object") {
    throw wrong("options.tls", "{ ca, cert, key }", tls, `${CA_USAGE}. For a public CA, https:// is enough`);
  }

  // With a `secureContext`, Node ignores the options that are checked below.
  if (tls.secureContext) return;

  // Node ignores a `ca` that is not PEM, and then trusts nothing.
  const verifiesServer = tls.rejectUnauthorized !== false && process.env.NODE_TLS_REJECT_UNAUTHORIZED !== "0";
  const reliesOnCa = verifiesServer && tls.ca && !tls.pfx;
  const authorities = [tls.ca].flat();
  if (reliesOnCa && !authorities.some(isPem)) {
    throw new TypeError(`options.tls.ca: expected the content of a PEM file in UTF-8, not a path. ${CA_USAGE}`);
  }

  try {
    createSecureContext(tls);
  } catch (cause) {
    const usage = 'tls: { ca, cert: readFileSync("client.pem"), key: readFileSync("client.key") }';
    const expected = `the content of PEM files, not paths, and a key that matches the certificate, as in ${usage}`;
    throw new TypeError(`options.tls: expected ${expected}. Cause: ${Object(cause).code}`, { cause });
  }
}
