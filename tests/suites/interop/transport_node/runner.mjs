// The scenarios of @nats-io/transport-node, run one after the other as the driver asks for them.
//
// The driver writes a line of JSON for each scenario on standard input and reads the outcome on standard output. In between a scenario may ask
// the driver to do something to the server; while it waits for that, this process does nothing else, its client included.
import { readSync, writeSync } from "node:fs";

import { nats } from "./client.mjs";
import * as connecting from "./connecting.mjs";
import * as consuming from "./consuming.mjs";
import * as delivery from "./delivery.mjs";
import * as keyValue from "./key_value.mjs";
import * as lifetime from "./lifetime.mjs";
import * as limits from "./limits.mjs";
import * as managing from "./managing.mjs";
import * as objects from "./objects.mjs";
import * as publishing from "./publishing.mjs";
import * as requesting from "./requesting.mjs";
import { serve } from "./server.mjs";

const scenarios = { ...delivery, ...requesting, ...connecting, ...limits, ...lifetime, ...publishing, ...managing, ...consuming, ...keyValue, ...objects };

let unread = "";

// Gives the next line of standard input, or null at its end.
function readLine() {
  const chunk = Buffer.alloc(65536);
  while (!unread.includes("\n")) {
    const length = readSync(0, chunk);
    if (length === 0) return null;
    unread += chunk.toString("utf8", 0, length);
  }
  const end = unread.indexOf("\n");
  const line = unread.slice(0, end);
  unread = unread.slice(end + 1);
  return JSON.parse(line);
}

await serve(scenarios, nats.connect, (line) => {
  writeSync(1, `${JSON.stringify(line)}\n`);
  return readLine();
});
process.exit(0);
