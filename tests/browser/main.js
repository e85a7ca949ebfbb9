// The test that main.rs runs: needs a fault build, and a folder for screenshots.
// The steps share one cluster, and leave sessions and paths for those that follow.

const assert = require("node:assert/strict");
const buyer = require("./buyer");
const click = require("./click");
const { Cluster, customers, firstcome, run } = require("./cluster");
const { germanSheetsAreMappedAndImported } = require("./imports");
const { everyPage } = require("./pages");
const providers = require("./providers");
const rush = require("./rush");
const staff = require("./staff");
const { fourPhotosAreLightOnAPhone, picturesAreScaledDownAndKeepTheirOrder } = require("./uploads");
const { complaints, visitor } = require("./visitor");

// A busy machine should not cause elections of its own. With few connections, a test can take all streams.
const SETTINGS = `
raft.election_min = "1500ms"
raft.election_max = "2500ms"
webhooks.private_networks = "127.0.0.1"
backup.dir = "backups"
admission.connections = 600
`;

async function apiViewerSendsARequest({ cluster }) {
  const page = await visitor(cluster.nodes[0]);
  await page.goto("/docs");
  await page.click("button.authorize");
  await page.fill(".auth-container input", customers(1)[0]);
  await page.click(".auth-container button[type=submit]");
  await page.click(".btn-done");
  await page.click("#operations-tag-orders");
  const list = page.locator("#operations-orders-list_orders");
  await list.locator("button.opblock-summary-control").click();
  await list.locator("button.execute").click();
  const status = await list.locator("tr.response .response-col_status").first().innerText();
  assert.match(status, /^200/);
  await page.goto("/docs/errors#sold_out");
  assert(await page.isVisible("#sold_out:target"));
  await page.close();
}

run(async () => {
  const screenshots = process.argv[2];
  assert(screenshots, "name a folder for the screenshots");
  const cluster = await Cluster.start(SETTINGS + (await providers.settings()));
  // Several browsers share each session, so none of them should have to renew it.
  firstcome(`settings set access_token_seconds=3600 --url ${cluster.nodes[0].url}`);
  const world = { cluster, sessions: {}, paths: {}, screenshots };
  for (const step of [
    ...buyer,
    ...click,
    ...rush,
    providers.providersSendTheBuyerBack,
    staff.aDropOutlivesItsLeader,
    staff.rolesKeysWebhooksAndSettings,
    picturesAreScaledDownAndKeepTheirOrder,
    fourPhotosAreLightOnAPhone,
    everyPage,
    germanSheetsAreMappedAndImported,
    apiViewerSendsARequest,
    staff.membersChangeAfterTheArithmetic,
  ]) {
    console.time(step.name);
    await step(world);
    console.timeEnd(step.name);
  }
  assert.deepEqual([...complaints], []);
});
