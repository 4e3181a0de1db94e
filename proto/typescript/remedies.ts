// Adds a remedy to connection errors, for which the transport reports only what its socket or TLS library saw.

import { Code, ConnectError } from "@connectrpc/connect";
import { RazzError } from "./errors.js";

type Platform = "node" | "web";

const CHECK_PORT = "check that the port is the dealer's --listen port, not its console or metrics port";
const CERTIFICATE = "pass one that its --client-ca signed, as in tls: { ca, cert, key }";
const ORIGIN = "allow the page's origin with --grpc-web-origin";
const NO_TLS = /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/;

/** Returns the words to add to advice about the option `tls`. The entry point for browsers lacks it, even in Node. */
function entryPointHint(platform: Platform): string {
  return platform === "node" ? "" : ' with "razz-dealer/node"';
}

/** Patterns for Node's error codes, and their remedies. The first match applies. */
function remediesByCode(platform: Platform): [RegExp, string][] {
  const isNode = platform === "node";
  const entry = entryPointHint(platform);
  return [
    [
      NO_TLS,
      "the server did not respond with TLS. If the dealer has no TLS, begin the address with http://" +
        `${isNode ? ", and remove any tls option" : ""}. Otherwise ${CHECK_PORT}`,
    ],
    [
      /CERT_HAS_EXPIRED|CERT_NOT_YET_VALID/,
      "the server's certificate has expired or is not yet valid. Renew it, or correct this machine's clock",
    ],
    [
      /UNABLE_TO_VERIFY_LEAF|UNABLE_TO_GET_ISSUER|SELF_SIGNED_CERT|CERT_UNTRUSTED|CERT_SIGNATURE_FAILURE/,
      "the server's certificate is not trusted. Pass the CA that signed it, or a self-signed certificate itself, as " +
        `in tls: { ca: readFileSync("ca.pem") }${entry}. If you already do, check that it is the right CA`,
    ],
    [
      /CERT_ALTNAME_INVALID/,
      "the server's certificate is for another host name. Use a name from the certificate in the address, or add " +
        "this host to the certificate",
    ],
    [
      /ALERT_(\w*CERTIFICATE|UNKNOWN_CA|DECRYPT_ERROR)/,
      `the server needs a valid client certificate. For a dealer, ${CERTIFICATE}${entry}`,
    ],
    [
      /ECONNREFUSED/,
      "the connection was refused. Check that the dealer is running, and that the address has its host and its " +
        "--listen port",
    ],
    [/ENOTFOUND|EAI_AGAIN/, "the host name could not be resolved. Check the address"],
  ];
}

// The patterns below apply only until a dealer has responded. After that, a restart is the more likely cause.
const OTHER_SERVER = /^HTTP (30\d|40[0345]|415)|unsupported content type|missing (trailer|status)|NO_APPLICATION_PROTO/;
const UNREACHABLE = /was silent|does not answer|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH/;
const CLOSED = /stream closed|Premature close|ECONNRESET|EPIPE|ERR_(HTTP2|SSL|STREAM)_|HTTPParserError|UND_ERR_SOCKET/;
/** The texts of Chrome, Firefox and Safari, which hide the cause of a network error from the page. */
const HIDDEN = /Failed to fetch|NetworkError|Load failed/;

/** Returns the codes and names of an error's causes. In `fetch`, an error of the HTTP parser has only a name. */
function codesOf(error: Error): string {
  const causes = new Set<unknown>([error]);
  // The loop also visits the causes that it adds. `errors` has a cause for each IP address of the host.
  for (const known of causes) {
    const { cause, errors } = Object(known);
    for (const inner of [cause, errors].flat()) causes.add(inner);
  }
  return Array.from(causes, (cause) => `${Object(cause).code} ${Object(cause).name}`).join(" ");
}

/** Explains one client's connection errors. */
export class Remedies {
  private hasResponse = false;
  /** The description of the last explained failure, until the dealer responds. */
  private lastFailure?: string;

  /** `optOut` is the address with http://, if the client uses TLS only because it has a token. */
  constructor(
    private readonly hasTls: boolean,
    private readonly platform: Platform,
    private readonly optOut?: string,
  ) {}

  onResponse(): void {
    this.hasResponse = true;
    this.lastFailure = undefined;
  }

  /** Returns the error that ends the call if the client chose TLS for its token, and the server may have none. */
  missingTls(error: RazzError): TypeError | undefined {
    if (!this.optOut || this.hasResponse || error.reason) return undefined;

    const cause = ConnectError.from(error.cause);
    const need = "TLS, which a token needs beyond this machine";
    const advice = `Start the dealer with --tls-certificate, or, on a private network, use the address ${this.optOut}`;
    if (NO_TLS.test(codesOf(cause))) return new TypeError(`the server does not use ${need}. ${advice}`, { cause });
    if (!HIDDEN.test(cause.rawMessage)) return undefined;

    // A page cannot tell a server without TLS from one that is down.
    const otherwise = `If it has TLS, begin the address with https://, and ${ORIGIN}`;
    return new TypeError(`the browser could not reach the dealer with ${need}. ${advice}. ${otherwise}`, { cause });
  }

  /** Returns `error`, or a copy with a remedy before its message. */
  explain(error: RazzError): RazzError {
    const isFromDealer = Boolean(error.reason);
    if (isFromDealer) {
      this.onResponse();
      return error;
    }

    const cause = ConnectError.from(error.cause);
    const text = cause.rawMessage.trim();
    const isLate = error.code === Code.DeadlineExceeded;
    // The last attempt of a call may have too little time left to fail in the same way as the others.
    if (isLate && this.lastFailure) {
      return new RazzError(cause, `${text}. An earlier attempt failed: ${this.lastFailure}`);
    }

    const remedy = this.find(error.code, text, codesOf(cause));
    if (!remedy) return error;

    const description = `${remedy}. Cause: ${text}`;
    if (!isLate) this.lastFailure = description;
    return new RazzError(cause, description);
  }

  private find(code: Code, message: string, causes: string): string | undefined {
    for (const [pattern, remedy] of remediesByCode(this.platform)) {
      if (pattern.test(causes)) return remedy;
    }
    if (message === "HTTP 431") return "the headers are too large. Keep them under 8 KiB in total, including the token";
    if (this.hasResponse) return undefined;

    const text = `${message} ${causes}`;
    if (HIDDEN.test(text)) {
      const tls = this.hasTls
        ? "uses TLS, with a certificate that the browser trusts for this host"
        : "has no TLS, or else begin the address with https://";
      return (
        "the browser could not reach the dealer, and may show why in its console. Check that the dealer is running " +
        `and ${tls}. Also ${ORIGIN}, and ${CHECK_PORT}`
      );
    }
    if (code === Code.Unimplemented || OTHER_SERVER.test(text)) {
      return this.platform === "node"
        ? `the response is not from a dealer that has this call. Check any proxy, and ${CHECK_PORT}`
        : `the server did not accept this gRPC-Web call. For a dealer, ${ORIGIN}, and ${CHECK_PORT}`;
    }
    if (code === Code.DeadlineExceeded || UNREACHABLE.test(text)) {
      return "no dealer has responded yet. It may be slow or unreachable: check the address and any firewall";
    }

    if (!CLOSED.test(text)) return undefined;
    let guess = this.hasTls
      ? `requires a client certificate, ${CERTIFICATE}${entryPointHint(this.platform)}`
      : "uses TLS, begin the address with https://";
    if (this.optOut) guess += ". If it has no TLS, and the network is private, begin the address with http://";
    return (
      `the connection closed before any response. If the dealer ${guess}. Otherwise it may be restarting, or the ` +
      `port may be wrong: ${CHECK_PORT}`
    );
  }
}
