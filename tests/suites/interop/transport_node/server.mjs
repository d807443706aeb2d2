// The conversation with the driver, in Node and in the browser.
import { streams } from "./client.mjs";
import { PATIENCE_MS } from "./waiting.mjs";

// How long one scenario may take.
const SCENARIO_MAX_MS = 80_000;

// The server of one scenario, as the driver describes it.
class Server {
  constructor(request, open, exchange) {
    this.open = open;
    this.exchange = exchange;
    this.websocket = request.websocket;
    this.port = request.port;
    this.certificates = request.certificates;
    this.seed = request.seed;
    this.strangerSeed = request.stranger_seed;
    // Only a long run has the full sizes, and checks upper limits on time.
    this.isLong = request.is_long;
    this.isOurs = request.is_ours;
    this.clients = [];
  }

  url() {
    return this.websocket ?? `127.0.0.1:${this.port}`;
  }

  // Connects; what is connected here is closed after the scenario. Doesn't reconnect unless told to.
  async connect(options = {}) {
    const client = await this.open({ servers: this.url(), reconnect: false, timeout: PATIENCE_MS, ...options });
    this.clients.push(client);
    return client;
  }

  // Connects; gives the client, its JetStream and what manages that.
  async jetstream(options = {}) {
    const client = await this.connect(options);
    const patient = { timeout: PATIENCE_MS };
    return { client, js: streams.jetstream(client, patient), jsm: await streams.jetstreamManager(client, patient) };
  }

  // Tries to connect; gives "refused" or "let in".
  async refusal(options = {}) {
    try {
      await this.connect(options);
    } catch {
      return "refused";
    }
    return "let in";
  }

  // Has the driver do something to the server; everything else here stands still meanwhile.
  do(action, details = {}) {
    return this.exchange({ do: action, ...details }).done;
  }

  async close() {
    for (const client of this.clients) await client.close();
  }
}

async function run(scenario, server) {
  let timer;
  const late = new Promise((_, fail) => {
    timer = setTimeout(() => fail(new Error(`it took more than ${SCENARIO_MAX_MS} ms`)), SCENARIO_MAX_MS);
  });
  try {
    return await Promise.race([scenario(server), late]);
  } finally {
    clearTimeout(timer);
    await server.close();
  }
}

// Runs the scenarios that the driver asks for. `open` connects; `exchange` gives the driver a line and returns its next one, or null.
export async function serve(scenarios, open, exchange) {
  let request = exchange({ scenarios: Object.keys(scenarios) });
  while (request !== null) {
    const ran = run(scenarios[request.scenario], new Server(request, open, exchange));
    request = exchange(await ran.then((outcome) => ({ outcome }), (error) => ({ error: error.stack ?? String(error) })));
  }
}
