// The page in the browser: it runs the scenarios that the driver asks for, over WebSocket.
import * as browsing from "./browsing.mjs";
import { nats } from "./client.mjs";
import * as connecting from "./connecting.mjs";
import * as consuming from "./consuming.mjs";
import * as delivery from "./delivery.mjs";
import * as keyValue from "./key_value.mjs";
import * as lifetime from "./lifetime.mjs";
import * as publishing from "./publishing.mjs";
import * as requesting from "./requesting.mjs";
import { serve } from "./server.mjs";

// Waits without handling events, as the runner for Node does.
function exchange(line) {
  const request = new XMLHttpRequest();
  request.open("POST", "/", false);
  request.send(JSON.stringify(line));
  return JSON.parse(request.responseText);
}

const scenarios = { ...delivery, ...requesting, ...connecting, ...lifetime, ...publishing, ...consuming, ...keyValue, ...browsing };
await serve(scenarios, (options) => nats.wsconnect({ ...options, timeout: 20_000 }), exchange);
