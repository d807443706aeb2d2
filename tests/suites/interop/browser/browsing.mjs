// What only a browser does. Every exported function is a scenario.

import { Kvm } from "./client.mjs";
import { Inbox, until, Watch } from "./waiting.mjs";

export async function compression_in_both_directions(server) {
  let socket;
  const wsFactory = async (url) => ({ socket: (socket = new WebSocket(url)), encrypted: false });
  const client = await server.connect({ wsFactory });
  const inbox = new Inbox(client, "text");
  const text = Array.from({ length: 50_000 }, (_, number) => number * 7919).join();
  client.publish("text", text);
  return { agreed: socket.extensions.startsWith("permessage-deflate"), back: (await inbox.texts(1))[0] === text };
}

export async function a_secure_connection(server) {
  const client = await server.connect({ servers: server.url().replace("ws:", "wss:") });
  const inbox = new Inbox(client, "works");
  client.publish("works", "yes");
  return (await inbox.texts(1))[0];
}

export async function a_login_from_cookies(server) {
  const cookies = ["user=ann", "password=a"];
  const without = await server.refusal();
  for (const cookie of cookies) document.cookie = cookie;
  try {
    const client = await server.connect();
    return { without, with: (await client.request("$SYS.REQ.USER.INFO", "", { timeout: 20_000 })).json().data.user };
  } finally {
    for (const cookie of cookies) document.cookie = `${cookie}; max-age=0`;
  }
}

// The page comes from another port.
export function a_foreign_page(server) {
  return server.refusal();
}

export async function watching_a_key_over_a_restart(server) {
  const { client, js } = await server.jetstream({ reconnect: true, reconnectTimeWait: 100, maxReconnectAttempts: -1 });
  const [bucket, events, seen] = [await new Kvm(js).create("settings"), new Watch(client), []];
  const watch = await bucket.watch();
  (async () => {
    for await (const entry of watch) seen.push(entry.string());
  })();
  await bucket.put("key", "before");
  await until(() => seen.length === 1);
  server.do("restart", { clean: true });
  await events.event("reconnect");
  await bucket.put("key", "after");
  await until(() => seen.length === 2);
  watch.stop();
  return seen;
}
