// The way of staff through the console.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const net = require("node:net");
const { ADMIN, PASSWORD, customers, until } = require("./cluster");
const { follow, logIn, pathOf, sees, submit, visitor } = require("./visitor");

async function edit(page, fields) {
  const action = pathOf(page);
  await submit(page, action, fields);
  assert.equal(await page.locator("ins").count(), Object.keys(fields).length, await page.innerText("main"));
  await submit(page, action);
  assert.equal(await page.locator(".notice").count(), 0, await page.innerText("main"));
}

async function aDropOutlivesItsLeader({ cluster, sessions, paths }) {
  const leader = await cluster.leader();
  const page = await visitor(cluster.nodes.find((node) => node !== leader));
  await logIn(page, ADMIN, "/console/products");
  await submit(page, "/products", { name: "Tea set", price: "49.50EUR", stock: "50", no_shipping: "true" });
  await follow(page, "Tea set");
  await follow(page, "New drop");
  await submit(page, "/sales", { title: "Spring drop", units: "3" });
  paths.drop = pathOf(page);
  const sale = { id: paths.drop.split("/").pop() };
  for (const token of customers(3)) await cluster.buy(sale, token);
  await page.waitForSelector(".bar[aria-label='0 paid, 3 held, 0 left']");
  const [late] = customers(1);
  await page.click("#traffic summary");
  for (const { name } of cluster.nodes) {
    await until(`refusals of ${name} show`, async () => {
      await cluster.buy(sale, late);
      return (await page.innerText(`[data-node=${name}][data-rate=refusals]`)) > 0;
    });
  }

  await page.route("**/allotments", (route) => leader.doom().then(() => route.continue()), { times: 1 });
  await submit(page, "/allotments", { delta: "10" });
  await leader.dead();
  await page.waitForSelector(".bar[aria-label='0 paid, 3 held, 10 left']");
  await sees(page, /n\d leads/);
  leader.start();
  await leader.ready();

  await submit(page, "/stock-adjustments", { delta: "-1", reason: "broken in the kiln" });
  await follow(page, "Edit");
  await edit(page, { per_customer_limit: "2" });
  for (const step of ["/pauses", "/resumptions"]) await submit(page, step);
  // The page reads locally. When it catches up, its buttons are replaced, and an unfolded form folds.
  await page.waitForSelector("form[action$='/pauses']", { state: "attached" });
  await submit(page, "/closures");
  await sees(page, "Closed");
  await page.goto(await page.getAttribute(".records a[href^='/console/orders/']", "href"));
  await submit(page, "/settlements");
  await sees(page, "Order paid");
  sessions.staff = await page.context().storageState();
  await page.close();
}

async function rolesKeysWebhooksAndSettings({ cluster, sessions, paths }) {
  const page = await visitor(cluster.nodes[0], { storageState: sessions.staff });
  await page.goto("/console/users?email=kim@example.com");
  await page.goto((paths.user = await page.getAttribute(".records a", "href")));
  await submit(page, "/reveals", { reason: "joins the support team" });
  await sees(page, "김민지");
  await page.goto(`${paths.user}/edit`);
  await edit(page, { role: "support" });

  await follow(page, "API keys");
  await submit(page, "/api-keys", { name: "Warehouse", current_password: PASSWORD, "orders:read": true });
  const key = await page.innerText(".secret");
  const works = async () => (await cluster.send("GET admin/orders", undefined, key)).ok;
  await until("the key works", works);
  await follow(page, "Done");
  await submit(page, "/removal");
  await until("the key is revoked", async () => !(await works()));
  await submit(page, "/api-keys", { name: "Accounting", current_password: PASSWORD, "export:run": true });

  await follow(page, "Webhooks");
  // A receiver that has stopped.
  const receiver = net.createServer().listen(0, "127.0.0.1");
  await once(receiver, "listening");
  const origin = `https://127.0.0.1:${receiver.address().port}`;
  await once(receiver.close(), "close");
  await submit(page, "/webhooks", { url: `${origin}/events` });
  await follow(page, "Done");
  await page.goto((paths.webhook = await page.getAttribute(".records a", "href")));
  await submit(page, "/tests");
  await sees(page, "not_reachable");
  await page.goto(`${paths.webhook}/edit`);
  await edit(page, { url: `${origin}/hooks` });
  await page.goto(`/console${paths.product}/edit`);
  await edit(page, { price: "99000KRW", price_applies_to: "product" });

  await follow(page, "System settings");
  await edit(page, { pay_attempts: "4" });
  assert.equal((await cluster.api("GET admin/settings")).pay_attempts, 4);
  await follow(page, "Audit log");
  await sees(page, "Chain verified: entries 1–");
  await page.close();
}

async function membersChangeAfterTheArithmetic({ cluster, sessions }) {
  const page = await visitor(cluster.nodes[0], { storageState: sessions.staff });
  // Returns the last row of the arithmetic. A node that is still catching up is refused for now.
  const change = (name, label) =>
    until(`${label} ${name}`, async () => {
      await page.goto("/console/cluster");
      await follow(page, name);
      await follow(page, `${label}…`);
      assert(await page.isVisible("main button"), await page.innerText("main"));
      const after = await page.locator("tr:last-child td + td").allInnerTexts();
      await submit(page, pathOf(page));
      assert.equal(pathOf(page), "/console/cluster", await page.innerText("main"));
      return after.map(Number);
    });
  const spare = await cluster.list("n4");
  spare.start();
  await until("n4 listens", () => fetch(`${spare.url}/livez`));
  await page.goto("/console/cluster");
  await submit(page, "/members", { name: spare.name, api: spare.api, peer: spare.peer });
  await spare.ready();
  const next = (await cluster.leader()).name === "n1" ? "n2" : "n1";
  await change(next, "Make leader");
  // Each node names the leader that it last heard of.
  await until(`${next} leads`, async () => (await cluster.leader()).name === next);
  assert.deepEqual(await change("n4", "Promote"), [4, 4, 3, 1]);
  await change("n4", "Demote");
  assert.deepEqual(await change("n3", "Replace → n4"), [3, 3, 2, 1]);
  assert.deepEqual(await change("n4", "Remove"), [2, 2, 2, 0]);
  await until("two members", async () => (await page.locator(".records a").allInnerTexts()).join() === "n1,n2");
  await page.close();
}

module.exports = { aDropOutlivesItsLeader, membersChangeAfterTheArithmetic, rolesKeysWebhooksAndSettings };
