// The packages that are tested in the browser. The runner bundles them, and serves them in place of transport_node/client.mjs.
export * as nats from "@nats-io/nats-core";
export { ServiceError, Svcm } from "@nats-io/services";
export * as streams from "@nats-io/jetstream";
export { Kvm } from "@nats-io/kv";
