// The exports shared by the Node and browser entry points.

export { fromJson, fromJsonString, type JsonValue } from "@bufbuild/protobuf";
export { timestampDate, timestampFromDate } from "@bufbuild/protobuf/wkt";
export { Code } from "@connectrpc/connect";
export type { CallOptions, ClientOptions } from "./calls.js";
export type { Client } from "./client.js";
export type { CutDecksOptions, CutDecksRequest } from "./cutting.js";
export { RazzError, type Reason } from "./errors.js";
export * from "./gen/api.js";
export { toJson, toJsonString } from "./json.js";
export type { Receipt, ReceiptStore } from "./receipts.js";
