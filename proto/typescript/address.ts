// Parses the dealers' addresses, and decides whether a token may go there without TLS.

import { typeOf, wrong } from "./input.js";

const HOST_AND_PORT = /^([\w.-]+|\[[\w:.]+\]):\d+\/?$/;
/** The hosts of this machine, as `URL` writes them. Any name but `localhost` could resolve to another machine. */
const LOOPBACK = /^(localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\]|\[::ffff:(7f[\da-f]{2}:[\da-f]+|0:0)\])$/;

export interface Address {
  url: string;
  hasTls: boolean;
  /** If the address has TLS only because of the token, the same address with `http://`. */
  optOut?: string;
}

/** One address, or several in an array or with commas between them. */
export type Addresses = string | URL | readonly (string | URL)[];

export function parseAddresses(addresses: unknown, token: unknown): Address[] {
  const list: unknown[] = typeof addresses === "string" ? addresses.split(",") : [addresses].flat();
  if (list.length > 0) return list.map((address) => parseAddress(address, token));
  throw new TypeError("the list of addresses is empty. Give it each dealer's HOST:PORT, such as 127.0.0.1:50051");
}

/** Returns the HOST:PORT by which all clients sort their dealers. */
export function hostAndPort({ url, hasTls }: Address): string {
  const { hostname, port } = new URL(url);
  return `${hostname}:${port || (hasTls ? 443 : 80)}`;
}

/** Parses an address. Its errors leave out the address, because a token may be passed in its place. */
function parseAddress(address: unknown, token: unknown): Address {
  const form = "HOST:PORT or https://HOST:PORT";
  // Any object with a suitable `toString` works, such as a URL.
  const text = String(address).trim();
  try {
    if (HOST_AND_PORT.test(text)) return bareAddress(text, token !== undefined && token !== null);
    if (/^https?:\/\//.test(text)) return { url: new URL(text).href, hasTls: text.startsWith("https:") };
  } catch {
    // The URL is invalid, which is reported below.
  }

  if (["String", "URL"].includes(typeOf(address))) {
    throw new TypeError(`the address must be ${form}, such as 127.0.0.1:50051`);
  }
  throw wrong("address", `a string with ${form}`, address, "Options are the second argument");
}

function bareAddress(text: string, hasToken: boolean): Address {
  const plain = new URL(`http://${text}`);
  if (!hasToken || LOOPBACK.test(plain.hostname)) return { url: plain.href, hasTls: false };
  return { url: new URL(`https://${text}`).href, hasTls: true, optOut: `http://${text}` };
}
