// A client of nats.js that reads its token from a file at each login, and prints a line when it is connected.
// It ends when it gives up, or when its input is closed.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const { connect, tokenAuthenticator } = createRequire(`${process.env.NODE_PACKAGES}/`)("@nats-io/transport-node");
const [servers, tokenFile] = process.argv.slice(2);

process.stdin.on("end", () => process.exit(0)).resume();
const authenticator = tokenAuthenticator(() => readFileSync(tokenFile, "utf8"));
// After an error that it does not know, nats.js waits for `timeout` before its next attempt.
const attempts = { timeout: 1500, waitOnFirstConnect: true, reconnectTimeWait: 100, maxReconnectAttempts: -1 };
const client = await connect({ servers, authenticator, ...attempts });
client.closed().then(() => process.exit(1));
console.log("connected");
for await (const status of client.status()) {
  if (status.type === "reconnect") console.log("connected");
}
