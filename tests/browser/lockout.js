// Whether a crowd locks buyers out of one node with default settings.
//
//   lockout [WATCHERS [POLLERS [LOGINS]]]      10000, 6000 and 600 by default
//
// Fails unless 100 buyers get their orders at the first try beside the watchers and the idle connections
// of pollers, and everybody who sends the login form as shop.js does gets in with one password.

const assert = require("node:assert/strict");
const http = require("node:http");
const { text } = require("node:stream/consumers");
const { setTimeout: pause } = require("node:timers/promises");
const { ADMIN, Cluster, PASSWORD, customers, run } = require("./cluster");

const [watchers = 10_000, pollers = 6000, logins = 600] = process.argv.slice(2).map(Number);
const request = (url, options, body) => new Promise((done, fail) => http.request(url, options, done).on("error", fail).end(body));

/** Does something `count` times, 50 at once, and counts the results. */
async function tally(count, once) {
  const results = {};
  let begun = 0;
  const worker = async () => {
    while (begun < count) {
      const result = await once(begun++).catch((error) => error.code);
      results[result] = (results[result] ?? 0) + 1;
    }
  };
  await Promise.all(Array.from({ length: 50 }, worker));
  return results;
}

async function connections(cluster) {
  const [{ url }, sale, tokens] = [cluster.nodes[0], await cluster.sale("Watched", 100), customers(100)];
  const agents = [];
  const open = async (path) => {
    const agent = new http.Agent({ keepAlive: true });
    agents.push(agent);
    return (await request(`${url}${path}?consistency=local`, { agent })).on("error", () => {}).resume().statusCode;
  };
  console.log(`${watchers} watchers:`, await tally(watchers, () => open(`/v1/sales/${sale.id}/events`)));
  console.log(`${pollers} pollers that stay connected:`, await tally(pollers, () => open(`/v1/sales/${sale.id}`)));
  const body = JSON.stringify({ lines: [{ sale_id: sale.id, quantity: 1 }] });
  const orders = await tally(tokens.length, async (n) => {
    const headers = { authorization: `Bearer ${tokens[n]}`, "content-type": "application/json", "idempotency-key": "order" };
    return (await request(`${url}/v1/orders`, { method: "POST", headers, agent: false }, body)).resume().statusCode;
  });
  console.log("100 buyers beside them:", orders, "/readyz:", (await request(`${url}/readyz`, { agent: false })).resume().statusCode);
  for (const agent of agents) agent.destroy();
  return orders[201] === tokens.length;
}

async function logIn({ url }) {
  const began = Date.now();
  let form = { email: ADMIN, password: PASSWORD };
  for (let tries = 1; ; tries++) {
    const answer = await request(`${url}/login`, { method: "POST", agent: false }, String(new URLSearchParams(form)));
    const [, seconds, pending] = (await text(answer)).match(/data-pending="(\d+)".*?value="([\w-]+)"/) ?? [];
    if (!pending) return { isIn: answer.statusCode === 303, tries, ms: Date.now() - began };
    form = { pending };
    const step = Math.min(tries, 5);
    await pause(1000 * (Math.max(seconds, step) + Math.random() * 2 * step));
  }
}

async function rush(cluster) {
  const all = await Promise.all(Array.from({ length: logins }, () => logIn(cluster.nodes[1])));
  const done = all.filter((it) => it.isIn).sort((a, b) => a.ms - b.ms);
  console.log(`${logins} logins at once: ${done.length} got in, ${done.filter((it) => it.tries === 1).length} at the first try`);
  console.log(`  median ${done[done.length >> 1]?.ms} ms, longest ${done.at(-1)?.ms} ms`);
  return done.length === logins;
}

run(async () => {
  const cluster = await Cluster.start();
  const missed = [];
  for (const part of [connections, rush]) if (!(await part(cluster))) missed.push(part.name);
  assert.deepEqual(missed, []);
});
