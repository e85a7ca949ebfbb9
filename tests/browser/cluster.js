// Real nodes on free ports, with their files in a scratch directory. They end with this process.

const assert = require("node:assert/strict");
const { execFileSync, spawn } = require("node:child_process");
const { randomInt, randomUUID } = require("node:crypto");
const { once } = require("node:events");
const fs = require("node:fs");
const net = require("node:net");
const { setTimeout: pause } = require("node:timers/promises");
const { codeIn } = require("./mail");

const { PROGRAM, SCRATCH } = process.env;
const [ADMIN, PASSWORD, PHONE] = ["boss@example.com", "correct horse battery", "010-1234-5678"];
const PATIENCE_MS = 60_000;
const env = { ...process.env, FIRSTCOME_MASTER_KEY_FILE: "master.key", FIRSTCOME_SESSION_FILE: "session.json" };
const place = { cwd: SCRATCH, env, encoding: "utf8", maxBuffer: 64 << 20 };

const firstcome = (line, input, more) => execFileSync(PROGRAM, line.split(" "), { ...place, ...more, input, stdio: "pipe" }).trim();
const customers = (count) => firstcome(`token --role customer --count ${count}`).split("\n");

/** Waits until `look` returns something. It may fail meanwhile. */
async function until(what, look) {
  let cause;
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await pause(100)) {
    try {
      const seen = await look();
      if (seen) return seen;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`did not happen: ${what}`, { cause });
}

/** Calls `work` with each item and its position, for 20 at a time, and returns the results. */
async function inGroups(items, work) {
  const results = [];
  for (let first = 0; first < items.length; first += 20) {
    results.push(...(await Promise.all(items.slice(first, first + 20).map((item, at) => work(item, first + at)))));
  }
  return results;
}

// Below the range of outgoing connections, so that none takes the port of a node that is down.
let port = randomInt(15_000, 31_000);

/** The first of so many free ports in a row. */
async function freePorts(count) {
  for (let found = 0; found < count; ) {
    const server = net.createServer().listen(++port, "127.0.0.1");
    found = (await once(server, "listening").catch(() => false)) ? found + 1 : 0;
    if (found) await once(server.close(), "close");
  }
  return port - count + 1;
}

const freeAddress = async () => `127.0.0.1:${await freePorts(1)}`;

/** The URLs of the nodes that a test has made die. */
const doomed = new Set();

class Node {
  static async plan(name, scheme) {
    const [api, peer] = [await freeAddress(), await freeAddress()];
    return Object.assign(new Node(), { name, api, peer, url: `${scheme}://${api}` });
  }

  start(...more) {
    const line = `serve --stop-with-parent --config cluster.toml --node ${this.name} --data-dir ${this.name}`;
    this.process = spawn(PROGRAM, [...line.split(" "), ...more], {
      cwd: SCRATCH,
      env: { ...env, FIRSTCOME_FAULT_SOCKET: `${this.name}.sock` },
      stdio: ["pipe", "ignore", fs.openSync(`${SCRATCH}/${this.name}.log`, "a")],
    });
    process.on("exit", () => this.process.kill("SIGKILL"));
  }

  ready = () => until(`${this.name} is ready`, async () => (await fetch(`${this.url}/readyz`)).ok);
  dead = () => until(`${this.name} dies`, () => this.process.exitCode ?? this.process.signalCode);

  /** Has a fault build panic when it has applied its next entry, before anybody is answered. */
  async doom() {
    doomed.add(this.url);
    const control = net.connect(`${SCRATCH}/${this.name}.sock`);
    control.end(`${JSON.stringify({ do: "failpoint", name: "apply_commit_after", action: "panic" })}\n`);
    await once(control.resume(), "close");
  }
}

class Cluster {
  static async start(settings = "", ...flags) {
    const cluster = Object.assign(new Cluster(), { nodes: [], settings });
    firstcome("keys init master.key");
    cluster.token = firstcome("token --role admin");
    for (const name of ["n1", "n2", "n3"]) await cluster.list(name);
    for (const node of cluster.nodes) node.start("--bootstrap", ...flags);
    for (const node of cluster.nodes) await node.ready();
    await cluster.api("POST admin/bootstrap", { email: ADMIN, name: "Boss", phone: PHONE, password: PASSWORD });
    return cluster;
  }

  /** Adds a node to the settings. */
  async list(name) {
    this.nodes.push(await Node.plan(name, this.settings.includes("tls.api") ? "https" : "http"));
    const nodes = this.nodes.map((it) => `{ name = "${it.name}", api = "${it.api}", peer = "${it.peer}" }`);
    const text = `cluster.name = "atelier"\nmail.shop_name = "Atelier"\ncluster.nodes = [${nodes}]\n`;
    fs.writeFileSync(`${SCRATCH}/cluster.toml`, text + this.settings);
    return this.nodes.at(-1);
  }

  /** Sends a request such as "GET sales" to any node, until one gives a definite answer. */
  async send(request, body, token = this.token, more = {}) {
    const [method, path] = request.split(" ");
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json", "idempotency-key": randomUUID(), ...more };
    return until(request, async () => {
      const answer = await fetch(`${this.nodes[randomInt(3)].url}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
      const text = await answer.text();
      assert(answer.status < 500, text);
      return { ok: answer.ok, body: text && JSON.parse(text) };
    });
  }

  /** The same for a request that has to succeed. */
  async api(...request) {
    const { ok, body } = await this.send(...request);
    assert(ok, `${request[0]}: ${JSON.stringify(body)}`);
    return body;
  }

  leader = () =>
    until("a leader", async () => {
      const { leader } = await this.api("GET cluster");
      return this.nodes.find((node) => node.name === leader);
    });

  async sale(title, units, sale = {}, product = {}) {
    const price = { amount: 89_000, currency: "KRW" };
    const { id } = await this.api("POST admin/products", { name: title, price, stock: units + 20, no_shipping: true, ...product });
    const now = { opens_at: new Date().toISOString(), allow_past: true };
    const made = await this.api("POST admin/sales", { product_id: id, title, units, per_customer_limit: 1, sale_only: false, ...now, ...sale });
    return this.api(`GET sales/${made.id}`);
  }

  async openIn(sale, ms) {
    const opens_at = new Date(Date.now() + ms).toISOString();
    await this.api(`PATCH admin/sales/${sale.id}`, { opens_at }, this.token, { "if-match": `"${sale.version}"` });
    return Date.parse(opens_at);
  }

  buy = (sale, token = customers(1)[0]) => this.send("POST orders", { lines: [{ sale_id: sale.id, quantity: 1 }] }, token);
  orders = async (sale) => (await this.api(`GET admin/orders?sale_id=${sale.id}&consistency=linearizable`)).data;

  /** The mails that the nodes have written to files. */
  mails() {
    const folders = this.nodes.map((node) => `${SCRATCH}/${node.name}/mail`).filter(fs.existsSync);
    const files = folders.flatMap((folder) => fs.readdirSync(folder).map((file) => `${folder}/${file}`));
    return files.filter((file) => file.endsWith(".eml")).map((file) => fs.readFileSync(file, "utf8"));
  }

  mailedCode = (email) => codeIn(this.mails().find((mail) => mail.includes(email)));
}

/** The tabs that were opened. */
const tabs = [];

/** Runs a script to its end. If it fails, the last words of the nodes and the open pages are shown. */
function run(script) {
  process.setMaxListeners(0);
  script().then(
    () => process.exit(0),
    async (error) => {
      for (const log of fs.readdirSync(SCRATCH).filter((name) => name.endsWith(".log"))) {
        console.error(`${log}: ...${fs.readFileSync(`${SCRATCH}/${log}`, "utf8").slice(-600)}`);
      }
      for (const tab of tabs.filter((tab) => !tab.isClosed())) {
        console.error(`${tab.url()}: ${await tab.innerText("main", { timeout: 2000 }).catch(() => "no page")}`);
      }
      console.error(error);
      process.exit(1);
    },
  );
}

const tomorrow = () => new Date(Date.now() + 86_400_000).toISOString();

module.exports = { ADMIN, PASSWORD, PATIENCE_MS, PHONE, Cluster, customers, doomed, firstcome, freePorts, inGroups, place, run, tabs, tomorrow, until };
