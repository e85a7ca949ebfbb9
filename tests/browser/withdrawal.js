// On a phone, starting signed out: a transfer from the click to paid, and a withdrawal for each of its
// effects. Any build will do.
//
//   withdrawal SCREENSHOTS

const assert = require("node:assert/strict");
const { ADMIN, Cluster, PASSWORD, PHONE, run, until } = require("./cluster");
const { record } = require("./tour");
const { PHONE_SIZE, complaints, follow, logIn, pathOf, sees, submit, visitor } = require("./visitor");

// A busy machine should not cause elections of its own.
const SETTINGS = 'raft.election_min = "1500ms"\nraft.election_max = "2500ms"\npayments.sandbox = false\n';
const [BUYER, BANK] = ["kim@example.com", "IBAN DE02 1203 0000 0000 2020 51"];
const NAME = "Fjell Runner Gore-Tex Jubiläumssondereditionswanderschuh in moss green";
const LINK = "Withdraw from contract here";
const address = { recipient: "Kim Minji", phone: PHONE, line1: "Sejong-daero 110", postcode: "04524", city: "Seoul" };

async function setUp(cluster) {
  const { version } = await cluster.api("GET shop");
  const shipping = [{ countries: ["KR"], fee: { amount: 3000, currency: "KRW" } }];
  const profile = { withdrawal: true, payment_instructions: BANK, country: "KR", currency: "KRW", shipping };
  await cluster.api("PATCH admin/shop", profile, cluster.token, { "if-match": `"${version}"` });
  const terms = { per_customer_limit: 9, pay_within_seconds: 3 * 86_400 };
  return { shoes: await cluster.sale(NAME, 20, terms, { no_shipping: false }), gig: await cluster.sale("Midsummer concert", 20, { per_customer_limit: 9 }, { returnable: false }) };
}

async function aTransferFromClickToPaid({ cluster, buyer, staff, shoes }) {
  await buyer.goto(`/sign-up?next=/sales/${shoes.id}`);
  await submit(buyer, "/sign-up", { email: BUYER });
  const code = await until("a mail with a code", () => cluster.mailedCode(BUYER));
  await submit(buyer, "/sign-up", { code, name: "Kim Minji", phone: PHONE, password: PASSWORD });
  await buyer.click("[data-buy]:visible");
  await sees(buyer, "Enter your address");
  await submit(buyer, "/address", address);
  await record(buyer, "transfer-reserved");
  assert.equal(await buyer.getByText(BANK).count(), 0);
  await submit(buyer, "/commitments");
  for (const text of [BANK, "₩92,000"]) await sees(buyer, text);
  await record(buyer, "transfer-asked");

  await staff.goto(`/console${pathOf(buyer)}`);
  await submit(staff, "/settlements", { amount: "89000" });
  await sees(staff, "That is not the order’s total");
  await record(staff, "transfer-differs");
  await submit(staff, "/settlements", { amount: "89000", accept_difference: "Yes" });
  await until("it is paid", async () => (await cluster.api(`GET admin${pathOf(buyer)}`)).status === "paid");
  await buyer.reload();
  await buyer.waitForSelector("h1:text-is('Paid')");
  await record(buyer, "transfer-paid");
}

/** Places an order for the buyer, and takes it through some steps. */
async function order({ cluster, token }, sales, ...steps) {
  const lines = sales.map(({ id }) => ({ sale_id: id, quantity: 2 }));
  const { id } = await cluster.api("POST orders", { lines, address }, token);
  for (const step of steps) await cluster.api(`POST admin/orders/${id}/${step}`, {});
  return id;
}

async function withdraw({ buyer }, id, effect, fields = {}) {
  await buyer.context().clearCookies();
  await buyer.goto("/");
  await follow(buyer, LINK);
  if (effect === "canceled") await record(buyer, "withdrawal-signed-out");
  await follow(buyer, "Log in to continue");
  await submit(buyer, "/login", { email: BUYER, password: PASSWORD });
  if (effect === "with_staff") await record(buyer, "withdrawal-orders");
  await buyer.click(`a[href="/orders/${id}/withdrawals"]`);
  await sees(buyer, "Confirm withdrawal");
  if (effect === "refunded") await record(buyer, "withdrawal-statement");
  await submit(buyer, "/withdrawals", fields);
  await buyer.waitForSelector(`#withdrawals [data-effect=${effect}]`);
  await record(buyer, `withdrawal-${effect}`);
}

async function eachEffectOfAWithdrawal(world) {
  const { buyer, staff, shoes, gig } = world;
  await withdraw(world, await order(world, [shoes]), "canceled");
  await withdraw(world, await order(world, [shoes], "settlements"), "refunded", { units0: "1" });
  const shipped = await order(world, [shoes], "settlements", "shipments");
  await withdraw(world, shipped, "return_requested");
  const mixed = await order(world, [gig, shoes], "settlements");
  await withdraw(world, mixed, "with_staff");

  await staff.goto("/console");
  await follow(staff, "To look at");
  await sees(staff, "Withdrawal");
  await record(staff, "withdrawal-today");
  await staff.goto(`/console/orders/${mixed}`);
  await record(staff, "withdrawal-console-order");
  await submit(staff, "/rejection", { reason: "Tickets for a fixed date cannot be returned." });
  await until("the buyer sees why", async () => {
    await buyer.reload();
    return (await buyer.content()).includes("Tickets for a fixed date");
  });

  await staff.goto(`/console/orders/${shipped}`);
  await submit(staff, "/return-receipts/lines", { units0: "0", scrapped0: "1" });
  await record(staff, "return-less");
  await submit(staff, "/return-receipts/lines");
  await sees(staff, "Owed to buyers: ₩89,000");
}

async function theOtherPages({ buyer, staff, gig }) {
  await buyer.goto("/account/name");
  await record(buyer, "account-name");
  await submit(buyer, "/account/name", { name: "Kim Min-ji" });
  await sees(buyer, "Kim Min-ji");
  await staff.goto(`/console/sales/${gig.id}`);
  await staff.click("main .menu summary");
  await record(staff, "sale-door-list");
  const [file] = await Promise.all([staff.waitForEvent("download"), staff.getByText("Door list").click()]);
  assert.match(require("node:fs").readFileSync(await file.path(), "utf8"), /Kim Min-ji,kim@example.com/);
  await staff.goto("/console/messages");
  await record(staff, "messages");
}

run(async () => {
  const cluster = await Cluster.start(SETTINGS);
  const [buyer, staff] = [await visitor(cluster.nodes[0], { viewport: PHONE_SIZE }), await visitor(cluster.nodes[1], { viewport: PHONE_SIZE })];
  const world = { cluster, buyer, staff, ...(await setUp(cluster)) };
  await logIn(staff, ADMIN, "/console");
  await aTransferFromClickToPaid(world);
  world.token = (await buyer.context().cookies()).find(({ name }) => name === "fc_at").value;
  await eachEffectOfAWithdrawal(world);
  await theOtherPages(world);
  assert.deepEqual([...complaints], []);
});
