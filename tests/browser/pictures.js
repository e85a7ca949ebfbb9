// Makes the pictures of the README and the docs, in the given folder: a real drop on three nodes,
// whose leader is killed halfway.

const { setTimeout: pause } = require("node:timers/promises");
const { ADMIN, Cluster, customers, run } = require("./cluster");
const { follow, logIn, sees, visitor } = require("./visitor");

const [UNITS, BUYERS, DROP_MS] = [600, 900, 40_000];
const take = (page, name) => page.screenshot({ path: `${process.argv[2]}/${name}.png`, caret: "initial" });

run(async () => {
  const cluster = await Cluster.start('backup.dir = "backups"');
  const leader = await cluster.leader();
  const page = await visitor(cluster.nodes.find((node) => node !== leader));
  await logIn(page, ADMIN, "/console");
  const opening = Date.now() + 10_000;
  const description = "Solid walnut and hand-blown glass. Each one is numbered.";
  const sale = await cluster.sale("Walnut lamp", UNITS, { opens_at: new Date(opening), waitlist: true }, { description });
  await page.goto(`/sales/${sale.id}`);
  await page.setViewportSize({ width: 1200, height: 620 });
  await take(page, "sale");

  await page.setViewportSize({ width: 1200, height: 820 });
  await pause(opening - Date.now() - 3000);
  await page.goto(`/console/sales/${sale.id}`);
  setTimeout(() => leader.process.kill("SIGKILL"), DROP_MS / 3);
  setTimeout(() => leader.start(), DROP_MS / 2);
  customers(BUYERS).forEach(async (token, n) => {
    await pause(opening - Date.now() + DROP_MS * Math.random() ** 1.3);
    const { ok, body } = await cluster.buy(sale, token);
    if (!ok) return n % 3 || cluster.send(`POST sales/${sale.id}/waitlist-entries`, { quantity: 1 }, token);
    await pause(2000 + Math.random() * DROP_MS * 0.8);
    await cluster.send(`POST admin/orders/${body.id}/settlements`, {});
  });
  await pause(DROP_MS - 2000);
  await take(page, "console");
  await page.setViewportSize({ width: 1200, height: 720 });
  await follow(page, "Cluster");
  await sees(page, "Backups and certificates");
  await take(page, "cluster");
});
