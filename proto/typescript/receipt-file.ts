// The store of receipts in Node.

import { open, readFile, realpath, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import type { ReceiptStore } from "./receipts.js";

/** Verifiers read no more. */
const MAX_BYTES = 256 * 1024 * 1024;

async function read(path: string): Promise<string> {
  const status = await stat(path).catch((error) => {
    if (error.code !== "ENOENT") throw error;
  });
  if (!status) return "";
  if (status.isFile() && status.size <= MAX_BYTES) return readFile(path, "utf8");
  throw new Error(`${path}: expected a regular file of at most 256 MiB. Name a new file for the receipts`);
}

/** It is one write, so the lines of several programs do not mix. */
async function append(path: string, text: string): Promise<void> {
  const file = await open(path, "a+");
  try {
    const [{ size }, last] = [await file.stat(), Buffer.from("\n")];
    // Another program on this file can have crashed since the last append.
    if (size > 0 && text !== "\n") await file.read(last, 0, 1, size - 1);
    const data = Buffer.from(last.toString() === "\n" ? text : `\n${text}`);
    if ((await file.write(data)).bytesWritten !== data.length) {
      throw new Error(`${path}: only a part of a receipt was written. The disk may be full`);
    }
    await file.sync();
    // Windows cannot sync a folder.
    if (size > 0 || process.platform === "win32") return;
    const folder = await open(dirname(await realpath(path)));
    await folder.sync().finally(() => folder.close());
  } finally {
    await file.close();
  }
}

export function receiptFile(name: string): ReceiptStore {
  const path = resolve(name);
  return { read: () => read(path), append: (text) => append(path, text) };
}
