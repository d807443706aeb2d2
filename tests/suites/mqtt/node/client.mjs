// Uses the package "mqtt": client.mjs URL PROTOCOL_LEVEL. Prints what a persistent session receives, as JSON.
import { createRequire } from "node:module";

const mqtt = createRequire(`${process.env.NODE_PACKAGES}/`)("mqtt");
const [url, level] = process.argv.slice(2);
const common = { protocolVersion: Number(level), reconnectPeriod: 0, connectTimeout: 60_000, keepalive: 0 };
const session = { ...common, clientId: "node", clean: false, properties: { sessionExpiryInterval: 3600 } };

const first = await mqtt.connectAsync(url, session);
await first.subscribeAsync("node/#", { qos: 2 });
await first.endAsync();

const publisher = await mqtt.connectAsync(url, common);
const properties = { userProperties: { unit: "°C" } };
await publisher.publishAsync("node/1", "stored", { qos: 1, properties });
await publisher.publishAsync("node/2", "stored", { qos: 2, properties });

const received = [];
const second = mqtt.connect(url, session);
await new Promise((resolve, reject) => {
  second.on("error", reject);
  second.on("message", (topic, payload, packet) => {
    received.push([topic, payload.toString(), packet.qos, packet.properties?.userProperties?.unit ?? null]);
    if (received.length === 2) publisher.publish("node/0", "live", { properties });
    if (received.length === 3) resolve();
  });
});
await Promise.all([second.endAsync(), publisher.endAsync()]);
console.log(JSON.stringify(received.sort()));
