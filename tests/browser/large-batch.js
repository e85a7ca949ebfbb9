// Two batches of 5,000 orders. During the first, a buyer of another sale notes how long each order takes.
// During the second, the leader is killed. The times are printed, and not judged. Any build will do.
//
//   large-batch SCREENSHOTS

const assert = require("node:assert/strict");
const { setTimeout: pause } = require("node:timers/promises");
const { ADMIN, Cluster, customers, doomed, inGroups, run, until } = require("./cluster");
const { complaints, logIn, visitor } = require("./visitor");

// A busy machine should not cause elections of its own.
const SETTINGS = 'raft.election_min = "1500ms"\nraft.election_max = "2500ms"\n';
const ORDERS = 5000;
// An unoptimised build beside another browser can take over two minutes.
const BATCH_PATIENCE_MS = 360_000;

/** Orders every 50 ms until `work` has ended, and prints how long the orders took. */
async function buyDuring(cluster, sale, tokens, what, work) {
  const times = [];
  let hasEnded = false;
  const ended = work.finally(() => (hasEnded = true));
  while (!hasEnded && tokens.length > 0) {
    const since = performance.now();
    assert((await cluster.buy(sale, tokens.pop())).ok);
    times.push(performance.now() - since);
    await pause(50);
  }
  await ended;
  times.sort((one, other) => one - other);
  const [p50, p99] = [0.5, 0.99].map((share) => times[Math.floor(times.length * share)].toFixed(0));
  console.log(`${times.length} orders ${what}: p50 ${p50} ms, p99 ${p99} ms`);
}

const press = (page, name) => page.getByRole("button", { name, exact: true }).click({ noWaitAfter: true });
const isDone = (page) => page.getByText("Done for 5000 orders").waitFor({ timeout: BATCH_PATIENCE_MS });

async function selectAll(page, sale) {
  await page.goto(`/console/orders?status=payment_pending&q=${sale.id}`);
  await page.check("[name=all]");
}

run(async () => {
  const cluster = await Cluster.start(SETTINGS);
  const [drop, running] = [await cluster.sale("Cap", ORDERS, { pay_within_seconds: 86_400 }), await cluster.sale("Mug", ORDERS)];
  const tokens = customers(ORDERS);
  await inGroups(tokens, async (token) => assert((await cluster.buy(drop, token)).ok));
  const leader = await cluster.leader();
  const page = await visitor(cluster.nodes.find((node) => node !== leader));
  await logIn(page, ADMIN, "/console");

  await buyDuring(cluster, running, tokens, "without a batch", pause(3000));
  await selectAll(page, drop);
  await page.click(".toolbar summary");
  await press(page, "Give more time to pay…");
  await page.fill("[name=pay_by]", new Date(Date.now() + 5 * 86_400_000).toISOString().slice(0, 16));
  await press(page, "Continue");
  await buyDuring(cluster, running, tokens, "beside a batch", press(page, "Give more time to pay").then(() => isDone(page)));

  await selectAll(page, drop);
  await press(page, "Cancel orders…");
  // A page with the progress sends the next step at once, so it is recognised by that request.
  const nextStep = page.waitForRequest((request) => /name="done"\s+[1-9]/.test(request.postData() ?? ""));
  await press(page, "Cancel orders");
  await nextStep;
  doomed.add(leader.url);
  leader.process.kill("SIGKILL");
  await isDone(page);
  assert.doesNotMatch(await page.innerText("main"), /left out|may match/);
  await until("all units are back", async () => (await cluster.api(`GET sales/${drop.id}`)).stock.available === ORDERS);
  assert.deepEqual([...complaints], []);
});
