// The configurations under test, with the manual's addresses and paths. Each is a list of the proxy's files.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const PAGE = readFileSync(new URL("../../../docs/operate/proxies.md", import.meta.url), "utf8");

/** Returns the code blocks in a section of the manual's page. */
export function codeBlocks(heading) {
  const section = PAGE.split(/^## /m).find((text) => text.toLowerCase().startsWith(`${heading.toLowerCase()}\n`));
  assert(section, `the page has no section "${heading}"`);
  return [...section.matchAll(/```\w+\n(.*?)```/gs)].map((match) => match[1]);
}

const nginx = (location, upstream = "") => [
  `events { worker_connections 4096; }
  http {
    upstream dealer { server 10.0.0.1:50051; ${upstream} }
    server {
      listen 443 ssl http2;
      ssl_certificate /etc/ssl/razz/tls.pem;
      ssl_certificate_key /etc/ssl/razz/tls.key;
      location / { ${location} }
    }
  }`,
];

const caddy = (scheme) => [
  `api.poker.example:443 {
    tls /etc/ssl/razz/tls.pem /etc/ssl/razz/tls.key
    reverse_proxy ${scheme}://10.0.0.1:50051
  }`,
];

const traefik = (scheme) => [
  'entryPoints: { api: { address: ":443" } }\nproviders: { file: { filename: /etc/traefik/razz.yaml } }\n',
  JSON.stringify({
    http: {
      routers: { dealer: { rule: "PathPrefix(`/`)", service: "dealer", tls: {} } },
      services: { dealer: { loadBalancer: { servers: [{ url: `${scheme}://10.0.0.1:50051` }] } } },
    },
    tls: { certificates: [{ certFile: "/etc/ssl/razz/tls.pem", keyFile: "/etc/ssl/razz/tls.key" }] },
  }),
];

const haproxy = (options) => [
  `listen dealer
    mode http
    bind :443 ssl crt /etc/ssl/razz/combined.pem alpn h2,http/1.1
    server dealer 10.0.0.1:50051 ${options}\n`,
];

/** A stream in the protocol `json` consists of server-sent events. */
export const ALL_PROTOCOLS = ["grpc", "grpc-web", "json"];
const WITHOUT_GRPC = ["grpc-web", "json"];

export const MINIMAL = {
  nginx: [
    { name: "proxy_pass", files: nginx("proxy_pass http://dealer;"), protocols: WITHOUT_GRPC },
    { name: "grpc_pass", files: nginx("grpc_pass grpc://dealer;"), protocols: ALL_PROTOCOLS },
  ],
  caddy: [
    { name: "HTTP/1.1", files: caddy("http"), protocols: WITHOUT_GRPC },
    { name: "h2c", files: caddy("h2c"), protocols: ALL_PROTOCOLS },
  ],
  traefik: [
    { name: "HTTP/1.1", files: traefik("http"), protocols: WITHOUT_GRPC },
    { name: "h2c", files: traefik("h2c"), protocols: ALL_PROTOCOLS },
  ],
  haproxy: [
    { name: "HTTP/1.1", files: haproxy(""), protocols: WITHOUT_GRPC },
    { name: "h2c", files: haproxy("proto h2"), protocols: ALL_PROTOCOLS },
  ],
};

export const NGINX_KEEPALIVE = [
  {
    name: "proxy_pass and keepalive",
    files: nginx('proxy_pass http://dealer; proxy_http_version 1.1; proxy_set_header Connection "";', "keepalive 32;"),
    protocols: WITHOUT_GRPC,
  },
  {
    name: "grpc_pass and keepalive",
    files: nginx("grpc_pass grpc://dealer;", "keepalive 32;"),
    protocols: ALL_PROTOCOLS,
  },
];
