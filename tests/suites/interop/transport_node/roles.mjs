// The usual work of each role; ../roles.py starts it, and looks for permission violations in the server's log.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { Kvm, Objm, nats, streams } from "./client.mjs";
import { collect } from "./stored.mjs";

const [url, credentials] = process.argv.slice(2);
const OBJECT = new Uint8Array(3 << 20);

const work = {
  async consume(js) {
    const consumer = await js.consumers.get("ORDERS", "billing");
    const message = await consumer.next();
    message.working();
    assert(await message.ackAck());
    assert.equal((await consumer.info()).ack_floor.stream_seq, 1);
  },
  async read(js) {
    const stream = await js.streams.get("ORDERS");
    assert.equal((await stream.getMessage({ seq: 1 })).string(), "order");
    const ordered = await js.consumers.get("ORDERS");
    assert.equal((await ordered.next()).string(), "order");
    await ordered.delete();
  },
  async manage(js) {
    const manager = await js.jetstreamManager();
    assert((await collect(manager.consumers.list("ORDERS"))).some((consumer) => consumer.name === "billing"));
    await manager.consumers.pause("ORDERS", "billing", new Date("2100-01-01"));
    await manager.streams.deleteMessage("ORDERS", 1);
    await manager.streams.purge("ORDERS");
    await manager.streams.delete("ORDERS");
  },
  async "kv-write"(js) {
    const bucket = await new Kvm(js).open("CONFIG");
    await bucket.update("a", "2", await bucket.create("a", "1"));
    await bucket.put("b", "1");
    await bucket.delete("b");
    await bucket.purge("b");
  },
  async "kv-read"(js) {
    const bucket = await new Kvm(js).open("CONFIG");
    assert.equal((await bucket.get("a")).string(), "2");
    assert.equal((await bucket.get("a", { revision: 1 })).string(), "1");
    assert.deepEqual(await collect(bucket.keys()), ["a"]);
    assert.equal((await collect(bucket.history({ key: "a" }))).length, 2);
    await bucket.status();
  },
  async "object-write"(js) {
    const bucket = await new Objm(js).open("FILES");
    await bucket.putBlob({ name: "a" }, new Uint8Array(1));
    await bucket.putBlob({ name: "a" }, OBJECT);
    await bucket.putBlob({ name: "b" }, new Uint8Array(1));
    await bucket.delete("b");
  },
  async "object-read"(js) {
    const bucket = await new Objm(js).open("FILES");
    assert.equal((await bucket.getBlob("a")).length, OBJECT.length);
    assert.deepEqual((await bucket.list()).map((info) => info.name), ["a"]);
  },
  async list(js) {
    const manager = await js.jetstreamManager();
    assert.equal((await collect(manager.streams.list())).length, 2);
    assert.equal((await collect(manager.streams.names())).length, 2);
  },
};

for (const [user, run] of Object.entries(work)) {
  const login = credentials
    ? { authenticator: nats.credsAuthenticator(readFileSync(`${credentials}/${user}.creds`)) }
    : { user, pass: "p" };
  const connection = await nats.connect({ servers: url, inboxPrefix: `_INBOX_${user}`, ...login });
  await run(streams.jetstream(connection, { timeout: 20_000 }));
  await connection.flush();
  await connection.close();
}
