// Handles what people save in place of an evidence file. See "Saved responses" in docs/audit/evidence-format.md.
import { utf8 } from "./bytes.js";
import { encodingOf, readJson } from "./json.js";
/** @import { Bytes } from "./bytes.js" */

const RESPONSE_FIELDS = new Map([["evidence", "string"], ["confidential", "boolean"], ["$typeName", "string"]]);

/** What an unreadable file seems to be, and what to do. The first match counts. @type {[RegExp, string][]} */
const FILE_KINDS = [
  [/^$/, "It is empty. Download the evidence again."],
  [/^(PK\p{Cc}|\p{Cc}\ufffd\p{Cc})/u, "It is a compressed file. Unpack it, and check the evidence inside."],
  [
    /^(%PDF|\{\\rtf|\ufffdPNG|\ufffd{3})/,
    "It is a document or a picture. Download the evidence itself, and do not convert it.",
  ],
  [
    /^(<|From: <Saved by|bplist)/,
    'It is a web page. Sign in, open the hand, and choose "Download the evidence" instead of saving the page.',
  ],
  [/(razz\.evidence\.v1.*){2}/s, "It holds evidence more than once. Save each hand in a file of its own."],
  [/razz\.evidence\.v[2-9]/, "It is evidence in another format. Get a newer copy of this page."],
  [
    /^(?=.*("code"|Code:)).*("message"|Message:)/s,
    "It is an error message from the house. Open it to read the reason, then download the evidence again.",
  ],
  [
    /^(HTTP\/|StatusCode|Resolved method)/,
    "It begins with the headers of a response. Save the response again without them.",
  ],
  [
    /^evidence|evidence(: |=)'/,
    'It is a response as a program prints it. Save only the text of its field "evidence".',
  ],
  [
    /razz\.(evidence|proof)\.v1|tlog-proof/,
    "It seems to be cut off, changed, or mixed with other text. Download it again, and save it unchanged as JSON.",
  ],
  [
    /PokerStars Hand #|hand_id,|variant = |"hand":/,
    "It is a hand history, which is not signed. Download the evidence of that hand instead.",
  ],
  [/^[^\s+]+\+[0-9a-f]{8}\+\S{44}$/m, "It is a verifier key. Paste its text into the field for the key."],
];

/** Parses a file. Of a response of `GetEvidence`, or a JSON string, returns the JSON inside. @param {Bytes} bytes */
export function readDownload(bytes) {
  const value = readJson(bytes);
  if (typeof value === "string") return readJson(utf8(value));

  const fields = Object(value);
  const isResponse = Object.entries(fields).every(
    ([name, field]) => RESPONSE_FIELDS.has(name) && (field === null || typeof field === RESPONSE_FIELDS.get(name)),
  );
  return isResponse && fields.evidence ? readJson(utf8(fields.evidence)) : value;
}

/** Says what an unreadable file seems to be, and what to do. @param {Bytes} bytes */
export function adviceFor(bytes) {
  const head = new TextDecoder(encodingOf(bytes)).decode(bytes.subarray(0, 64 << 10));
  const text = head.replaceAll("\0", "").trim();
  return FILE_KINDS.find(([pattern]) => pattern.test(text))?.[1];
}
