// Winners load their order and pay while losers flood the same node with the buy form of a sold-out sale.
// A page here is the requests that a browser makes for it. Needs wrk.
//
//   flood [WINNERS [CONNECTIONS]]      120 and 500 by default
//
// Fails if a winner is refused, except during an election, or if their pages take a second at p99.

const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const http = require("node:http");
const { text } = require("node:stream/consumers");
const { setTimeout: pause } = require("node:timers/promises");
const { Cluster, customers, run, until } = require("./cluster");

const [WINNERS = 120, CONNECTIONS = 500] = process.argv.slice(2).map(Number);
/** The winners come within this time. The leader is killed in the middle of it. */
const ARRIVAL_MS = 4000;
/** A request that overlaps this long after the kill counts as part of the election. */
const ELECTION_MS = 1500;
const FORM = { "content-type": "application/x-www-form-urlencoded" };

/** The hidden fields of the form whose action ends like this. */
function formOf(page, action) {
  const form = page.split(`${action}"`)[1].split("</form>")[0];
  const fields = [...form.matchAll(/type="hidden" name="([^"]+)" value="([^"]*)"/g)];
  return new URLSearchParams(fields.map(([, name, value]) => [name, value])).toString();
}

/** A browser that follows redirects, tries again after a refusal, and notes each try in `log`. */
function browser(node, token, log) {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  async function load(path, body) {
    const options = { agent, method: body ? "POST" : "GET", headers: { cookie: `fc_at=${token}`, ...(body && FORM) } };
    const answer = await new Promise((done, fail) => http.request(node.url + path, options, done).on("error", fail).end(body));
    const page = await text(answer);
    return answer.headers.location ? load(answer.headers.location) : { status: answer.statusCode, path, page };
  }
  return async (path, body) => {
    for (let tries = 0; tries < 5; tries++) {
      const from = Date.now();
      const answer = await load(path, body);
      log.push({ from, to: Date.now(), isRefused: answer.status >= 500 });
      if (answer.status < 500) return answer;
      await pause(1000);
    }
    throw new Error("refused five times");
  };
}

async function startFlood(node, sale) {
  const form = `target=${sale.id}&quantity=1&price=${sale.price.amount}&currency=${sale.price.currency}&next=/sales/${sale.id}&key=k`;
  const script = `${process.env.SCRATCH}/flood.lua`;
  const lines = [
    `local tokens, at = {${customers(CONNECTIONS).map((token) => `"${token}"`)}}, 0`,
    "function request() at = at % #tokens + 1",
    `return wrk.format("POST", "/orders", { ["Content-Type"] = "${FORM["content-type"]}", Cookie = "fc_at=" .. tokens[at] }, "${form}") end`,
  ];
  fs.writeFileSync(script, lines.join("\n"));
  const wrk = spawn("wrk", ["-t1", `-c${CONNECTIONS}`, "-d120", "--timeout", "30s", "-s", script, node.url]);
  process.on("exit", () => wrk.kill("SIGKILL"));
  const [report] = [text(wrk.stdout), await once(wrk, "spawn"), await pause(2000)];
  return async () => (wrk.kill("SIGINT"), Math.round((await report).match(/Requests\/sec:\s*([\d.]+)/)[1]));
}

/** Sells out a sale to the winners. Returns it, and the page on which each of them learns that. */
async function sellOut(cluster, opening, tokens) {
  const draw = { opening: { mode: "draw" }, opens_at: new Date(Date.now() + 6000).toISOString() };
  const sale = await cluster.sale("Lamp", WINNERS, opening === "draw" ? draw : {});
  const enter = async (token) => `/places/${(await cluster.api(`POST sales/${sale.id}/waitlist-entries`, { quantity: 1 }, token)).id}`;
  const buy = async (token) => `/orders/${(await cluster.buy(sale, token)).body.id}`;
  const pages = await Promise.all(tokens.map(opening === "draw" ? enter : buy));
  await until("all units are held", async () => (await cluster.api(`GET sales/${sale.id}/stock`)).held === WINNERS);
  return { sale, pages };
}

async function pay(open, sale, first) {
  await pause(Math.random() * ARRIVAL_MS);
  await open(`/sales/${sale.id}`);
  let order = await open(first);
  if (first.startsWith("/places/")) order = await open(order.page.match(/\/orders\/ord_\w+/)[0]);
  await open(`${order.path}/payments`, formOf(order.page, "/payments"));
  return until("the page says paid", async () => (await open(order.path)).page.includes("<h1>Paid</h1>"));
}

async function round(cluster, opening, where) {
  const [tokens, leader, log] = [customers(WINNERS), await cluster.leader(), []];
  const node = where === "leader" ? leader : cluster.nodes.find((it) => it !== leader);
  const { sale, pages } = await sellOut(cluster, opening, tokens);
  const stopFlood = await startFlood(node, sale);
  const killedAt = where === "leader killed" ? Date.now() + ARRIVAL_MS / 2 : Infinity;
  if (killedAt < Infinity) setTimeout(() => leader.process.kill("SIGKILL"), ARRIVAL_MS / 2);
  const outcomes = await Promise.allSettled(tokens.map((token, n) => pay(browser(node, token, log), sale, pages[n])));
  const forms = await stopFlood();
  if (killedAt < Infinity) await (leader.start(), leader.ready());

  const paid = outcomes.filter((it) => it.status === "fulfilled").length;
  const counted = log.filter(({ from, to }) => to < killedAt || from > killedAt + ELECTION_MS);
  const [refused, retried] = [counted, log].map((tries) => tries.filter((it) => it.isRefused).length);
  const times = counted.map(({ from, to }) => to - from).toSorted((a, b) => a - b);
  const [p50, p99] = [0.5, 0.99].map((share) => times[Math.ceil(times.length * share) - 1]);
  const election = killedAt < Infinity ? ` (${retried - refused} in the election)` : "";
  console.log(`${opening}, ${where}: ${paid} paid, ${refused} of ${times.length} pages refused${election}, p50 ${p50} ms, p99 ${p99} ms, beside ${forms} forms a second`);
  return paid === WINNERS && refused === 0 && p99 < 1000;
}

run(async () => {
  const [cluster, missed] = [await Cluster.start(), []];
  for (const opening of ["first come", "draw"]) {
    for (const where of ["leader", "follower", "leader killed"]) if (!(await round(cluster, opening, where))) missed.push(`${opening}, ${where}`);
  }
  assert.deepEqual(missed, []);
});
