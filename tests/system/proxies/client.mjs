// A client with one connection, for gRPC, gRPC-Web and JSON. It never retries, so that the tests see every failure.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import http2 from "node:http2";
import { createRequire } from "node:module";
import net from "node:net";
import { text } from "node:stream/consumers";
import tls from "node:tls";

// Unlike `import`, `require` searches NODE_PATH.
const require = createRequire(import.meta.url);
const { createFileRegistry, fromBinary, fromJson, fromJsonString, toBinary } = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");

const API = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync("api.binpb")));
const HOST = "api.poker.example";
const TRUST = { servername: HOST, secureContext: tls.createSecureContext({ ca: readFileSync("tls.pem") }) };
const PLATFORM_TOKEN = readFileSync("platform.token", "utf8").trim();
const FRAME_HEADER_BYTES = 5;
const TRAILERS_FLAG = 0x80;

export const ORIGIN = "https://poker.example";

export function enumNumber(type, name) {
  return API.getEnum(`razz.dealer.v1.${type}`).values.find((value) => value.localName === name).number;
}

function encodeFrame(schema, request) {
  const message = toBinary(schema, fromJson(schema, request));
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

async function* readFrames(schema, { headers, body }) {
  let buffer = Buffer.alloc(0);
  for await (const chunk of body) {
    buffer = Buffer.concat([buffer, chunk]);
    while (buffer.length >= FRAME_HEADER_BYTES) {
      const end = FRAME_HEADER_BYTES + buffer.readUInt32BE(1);
      if (buffer.length < end) break;

      const payload = buffer.subarray(FRAME_HEADER_BYTES, end);
      if (buffer[0] === TRAILERS_FLAG) {
        for (const [, name, value] of payload.toString().matchAll(/(.+?): ?(.*)/g)) headers[name] = value;
      } else {
        yield fromBinary(schema, payload);
      }
      buffer = buffer.subarray(end);
    }
  }

  const status = headers["grpc-status"] ?? "missing";
  const message = decodeURIComponent(headers["grpc-message"] ?? "");
  assert(status === "0", `gRPC status ${status} ${headers["razz-reason"] ?? ""} ${message}`);
}

async function* readEvents(schema, { body }) {
  let rest = "";
  for await (const chunk of body.setEncoding("utf8")) {
    const events = (rest + chunk).split("\n\n");
    rest = events.pop();
    for (const event of events) {
      assert(!/^event:/m.test(event), event);
      const data = event.match(/^data: (.*)/m);
      if (data) yield fromJsonString(schema, data[1]);
    }
  }
}

export class Client {
  static #open = [];

  /**
   * Over HTTP/1.1, a client can make only one call, and connects then. Node.js refuses an open socket that has unread
   * bytes, such as a proxy's TLS session tickets.
   */
  static async connect(address, { token = PLATFORM_TOKEN, protocol = "json", isHttp1 = false } = {}) {
    const client = Object.assign(new Client(), { address, token, protocol });
    if (isHttp1) return client;

    await once(client.#openSocket("h2"), address.hasTls ? "secureConnect" : "connect");
    const url = `${address.hasTls ? "https" : "http"}://${HOST}`;
    client.session = http2.connect(url, { createConnection: () => client.socket });
    // The calls report a connection's errors.
    Client.#open.push(client.session.on("error", () => {}));
    return client;
  }

  #openSocket(version) {
    const target = { host: "127.0.0.1", port: this.address.port, ALPNProtocols: [version] };
    this.socket = this.address.hasTls ? tls.connect({ ...target, ...TRUST }) : net.connect(target);
    if (version !== "h2") Client.#open.push(this.socket);
    return this.socket;
  }

  static closeAll() {
    for (const connection of Client.#open.splice(0)) connection.destroy();
  }

  /** Returns a client for another caller on the same connection. */
  share({ token, protocol }) {
    return Object.assign(new Client(), this, { token, protocol });
  }

  /** Sends an HTTP request. The response's trailers are later added to its headers. */
  send(method, path, headers, payload) {
    return new Promise((resolve, reject) => {
      assert(!this.socket?.destroyed, "the connection is closed");
      const createConnection = () => this.#openSocket("http/1.1");
      const request = this.session
        ? this.session.request({ ":method": method, ":path": path, ...headers })
        : http.request({ method, path, headers: { host: HOST, ...headers }, createConnection });

      request.on("error", reject).on("close", () => reject(new Error("closed without a response")));
      request.on("response", (response) => {
        if (!this.session) return resolve({ status: response.statusCode, headers: response.headers, body: response });
        request.on("trailers", (trailers) => Object.assign(response, trailers));
        resolve({ status: response[":status"], headers: response, body: request });
      });
      request.end(payload);
    });
  }

  /** Yields the messages of a call such as "WatchService/WatchTable". It reads only as fast as they are taken. */
  async *stream(name, request, tableId = request.tableId) {
    const [service, methodName] = `razz.dealer.v1.${name}`.split("/");
    const method = API.getService(service).methods.find((it) => it.name === methodName);
    const payload = this.protocol === "json" ? JSON.stringify(request) : encodeFrame(method.input, request);
    const browserHeaders = { origin: ORIGIN, "content-length": Buffer.byteLength(payload) };
    const headers = {
      "content-type": `application/${this.protocol}`,
      authorization: `Bearer ${this.token}`,
      ...(this.protocol === "grpc" ? { te: "trailers" } : browserHeaders),
      ...(tableId && { "razz-table": tableId }),
    };

    const response = await this.send("POST", `/${service}/${methodName}`, headers, payload);
    if (response.status !== 200) {
      assert.fail(`HTTP status ${response.status} ${response.headers["razz-reason"] ?? (await text(response.body))}`);
    }

    if (this.protocol !== "json") yield* readFrames(method.output, response);
    else if (method.methodKind !== "unary") yield* readEvents(method.output, response);
    else yield fromJsonString(method.output, await text(response.body));
  }

  async call(name, request, tableId) {
    const messages = [];
    for await (const message of this.stream(name, request, tableId)) messages.push(message);
    assert.equal(messages.length, 1);
    return messages[0];
  }

  command(name, request, tableId) {
    return this.call(name, { ...request, requestId: crypto.randomUUID() }, tableId);
  }
}
