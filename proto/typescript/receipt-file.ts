// A file-backed `ReceiptStore` for Node.

import { type FileHandle, open, readFile, realpath, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import type { ReceiptStore } from "./receipts.js";

/** The largest receipts file that verifiers read. */
const MAX_BYTES = 256 * 1024 * 1024;

// The byte order marks of UTF-16.
const LITTLE_ENDIAN = "fffe";
const BIG_ENDIAN = "feff";

function decode(path: string, bytes: Buffer): string {
  const mark = bytes.toString("hex", 0, 2);
  if (mark !== LITTLE_ENDIAN && mark !== BIG_ENDIAN) return bytes.toString();
  if (bytes.length % 2) throw new Error(`${path}: expected text in UTF-8, or in UTF-16 with a byte order mark`);

  // Node decodes only little-endian UTF-16.
  if (mark === BIG_ENDIAN) bytes.swap16();
  return bytes.toString("utf16le");
}

/** Encodes `text` in the file's encoding, which is detected from its first two bytes, `start`. */
function encode(start: Buffer, text: string): Buffer {
  const mark = start.toString("hex");
  if (mark === BIG_ENDIAN) return Buffer.from(text, "utf16le").swap16();
  return Buffer.from(text, mark === LITTLE_ENDIAN ? "utf16le" : "utf8");
}

/** Returns the text of a file. A missing file counts as empty. */
async function read(path: string): Promise<string> {
  const status = await stat(path).catch((error) => {
    if (error.code !== "ENOENT") throw error;
  });
  if (!status) return "";

  if (status.isFile() && status.size <= MAX_BYTES) return decode(path, await readFile(path));
  throw new Error(`${path}: expected a regular file of at most 256 MiB. Name a new file for the receipts`);
}

async function endsWith(file: FileHandle, size: number, suffix: Buffer): Promise<boolean> {
  const { buffer } = await file.read(Buffer.from(suffix), 0, suffix.length, size - suffix.length);
  return buffer.equals(suffix);
}

/** Appends `text` and syncs it to disk. Uses a single write, so that concurrent programs do not interleave. */
async function append(path: string, text: string): Promise<void> {
  const file = await open(path, "a+");
  try {
    const { size } = await file.stat();
    const { buffer: start } = await file.read(Buffer.alloc(2), 0, 2, 0);
    const newline = encode(start, "\n");

    // Terminate a torn last line. Another program that shares this file may have crashed since the last append, even in
    // the middle of a UTF-16 code unit.
    const padding = Buffer.alloc(size % newline.length);
    const endsInCodeUnit = padding.length > 0;
    const endsInLine = size > 0 && !(await endsWith(file, size, newline));
    const needsNewline = endsInCodeUnit || (endsInLine && text !== "\n");
    const data = Buffer.concat([padding, encode(start, needsNewline ? `\n${text}` : text)]);

    const { bytesWritten } = await file.write(data);
    if (bytesWritten !== data.length) {
      throw new Error(`${path}: only a part of a receipt was written. The disk may be full`);
    }
    await file.sync();

    // Sync the directory of a new file, except on Windows, which cannot sync directories.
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
