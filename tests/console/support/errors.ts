// A proxy between a console and its dealer that edits the dealer's errors.

import { once } from "node:events";
import { connect, createServer } from "node:http2";
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type { Values } from "./http.js";
import { defer, Server } from "./process.js";
import type { Room } from "./room.js";

type Violation = { field: string; description: string; reason: string };
export type ApiError = { message: string; reason: string; metadata: Values; violations: Violation[] };
export type Edit = (error: ApiError) => ApiError;

const DETAILS = "grpc-status-details-bin";

/** A dealer with other wording. A description without a reason stays, because the console has to show it. */
export const reworded: Edit = (error) => ({
  ...error,
  message: "error 42",
  violations: error.violations.map((it) => (it.reason ? { ...it, description: "error 42" } : it)),
});

/** The values of a length-delimited protobuf field. The library does not export the schemas of google.rpc. */
function read(message: Uint8Array | undefined, field: number): Uint8Array[] {
  const [reader, values] = [new BinaryReader(message ?? new Uint8Array()), [] as Uint8Array[]];
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    if (number === field) values.push(reader.bytes());
    else reader.skip(type);
  }
  return values;
}

function text(message: Uint8Array | undefined, field: number): string {
  return new TextDecoder().decode(read(message, field)[0]);
}

/** Encodes the arguments as fields 1, 2 and so on. */
function write(...fields: (string | Uint8Array[])[]): Uint8Array {
  const writer = new BinaryWriter();
  for (const [index, field] of fields.entries()) {
    const values = typeof field === "string" ? [Buffer.from(field)] : field;
    for (const value of values) writer.tag(index + 1, WireType.LengthDelimited).bytes(value);
  }
  return writer.finish();
}

function edited(headers: IncomingHttpHeaders, edit: Edit): OutgoingHttpHeaders {
  if (!headers[DETAILS]) return headers;
  const status = Buffer.from(String(headers[DETAILS]), "base64");
  const types = ["ErrorInfo", "BadRequest"].map((name) => `type.googleapis.com/google.rpc.${name}`);
  const [info, bad] = types.map((type) => read(read(status, 3).find((any) => text(any, 1) === type), 2)[0]);
  const { message, reason, metadata, violations } = edit({
    message: text(status, 2),
    reason: text(info, 1),
    metadata: Object.fromEntries(read(info, 3).map((entry) => [text(entry, 1), text(entry, 2)])),
    violations: read(bad, 1).map((it) => ({ field: text(it, 1), description: text(it, 2), reason: text(it, 3) })),
  });
  const details = [
    write(reason, text(info, 2), Object.entries(metadata).map((entry) => write(...entry))),
    write(violations.map((it) => write(it.field, it.description, it.reason))),
  ];
  const encoded = Buffer.from(write([], message, details.map((detail, index) => write(types[index], [detail]))));
  return { ...headers, "grpc-message": encodeURIComponent(message), [DETAILS]: encoded.toString("base64") };
}

/** Starts another console of the room behind such a proxy, and returns its URL. Each call first awaits `before`. */
export async function consoleWith(room: Room, edit: Edit, before?: (path: string) => unknown): Promise<string> {
  const dealer = connect(`http://${room.address}`);
  const proxy = createServer().on("stream", async (stream: ServerHttp2Stream, headers) => {
    await before?.(String(headers[":path"]));
    const call = stream.pipe(dealer.request(headers));
    call.on("error", () => stream.destroy());
    stream.on("error", () => call.close());
    let trailers: OutgoingHttpHeaders = {};
    call.on("trailers", (received) => {
      trailers = edited(received, edit);
    });
    stream.on("wantTrailers", () => stream.sendTrailers(trailers));
    call.on("response", (response) => {
      if (stream.closed) return;
      const endStream = "grpc-status" in response;
      stream.respond(edited(response, edit), { endStream, waitForTrailers: !endStream });
      if (endStream) call.resume();
      else call.pipe(stream);
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  defer(() => [proxy.close(), dealer.destroy()]);
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  return new Server(room.folder, "console", "--connect", address, "--listen", "127.0.0.1:0").consoleUrl();
}
