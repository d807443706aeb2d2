// An OIDC provider with HTTPS on loopback: provider.mjs PORT PEM_FILE
//
// Each line of input names an algorithm. The provider then replaces its key, and prints a line. Services get tokens with their
// client credentials. GET /fetches returns how often the keys were requested.
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const { default: Provider } = await import(createRequire(`${process.env.NODE_PACKAGES}/`).resolve("oidc-provider"));
const [port, pemFile] = process.argv.slice(2);
const KEY_TYPES = { RS256: ["rsa", { modulusLength: 2048 }], ES256: ["ec", { namedCurve: "P-256" }] };
const CLAIMS = { ann: { groups: ["staff"], team: "red" }, guest: { groups: [] } };

function newProvider(alg) {
  const key = generateKeyPairSync(...KEY_TYPES[alg]).privateKey.export({ format: "jwk" });
  return new Provider(`https://127.0.0.1:${port}`, {
    jwks: { keys: [{ ...key, kid: randomUUID() }] },
    clients: Object.keys(CLAIMS).map((client_id) => ({
      client_id,
      client_secret: "secret",
      grant_types: ["client_credentials"],
      response_types: [],
      id_token_signed_response_alg: alg,
    })),
    features: {
      clientCredentials: { enabled: true },
      devInteractions: { enabled: false },
      resourceIndicators: {
        getResourceServerInfo: (_, audience) => ({ audience, scope: "", accessTokenFormat: "jwt", jwt: { sign: { alg } } }),
      },
    },
    extraTokenClaims: (_, token) => CLAIMS[token.clientId],
    ttl: { ClientCredentials: 3600 },
  }).callback();
}

let provider;
let fetches = 0;
const pem = readFileSync(pemFile);
const server = createServer({ key: pem, cert: pem }, (request, response) => {
  if (request.url === "/fetches") return response.end(`${fetches}`);
  if (request.url === "/jwks") fetches += 1;
  provider(request, response);
});
for await (const alg of createInterface({ input: process.stdin })) {
  provider = newProvider(alg);
  if (!server.listening) await once(server.listen(port, "127.0.0.1"), "listening");
  console.log("ready");
}
process.exit();
