// Stripe with a method that redirects, such as PayPal. The buyer returns in time, in the grace period, too
// late, in another browser, or never. Any build will do.
//
//   wallet SCREENSHOTS

const assert = require("node:assert/strict");
const { once } = require("node:events");
const { writeFileSync } = require("node:fs");
const { createServer } = require("node:http");
const { text } = require("node:stream/consumers");
const { ADMIN, Cluster, PASSWORD, PHONE, run, until } = require("./cluster");
const { record } = require("./tour");
const { PHONE_SIZE, complaints, logIn, pathOf, sees, submit, visitor } = require("./visitor");

const [HOLD, GRACE] = [900, 120];
const BUYER = "anna@example.com";
// The URL of the wallet's page stands in for the intent's `next_action`. Without it, a dialog opens in the page.
const stripeJs = (api) => `
  window.Stripe = () => ({
    elements: ({ clientSecret }) => ({ clientSecret, create: () => ({ mount() {} }) }),
    confirmPayment: ({ elements, confirmParams }) => new Promise(() => window.opensDialog ||
      location.assign("${api}/wallet?" + new URLSearchParams({ secret: elements.clientSecret, back: confirmParams.return_url }))),
  });`;

/** Starts a Stripe with manual capture, and a wallet whose page links back to the shop. `onCapture` is awaited before money is taken. */
async function startStripe(onCapture) {
  const intents = new Map();
  const api = async (method, [resource, id, verb], form) => {
    if (resource !== "payment_intents") return method === "GET" ? [200, { data: [], has_more: false }] : [400, { error: {} }];
    if (!id && method === "GET") return [200, { data: [], has_more: false }];
    if (!id) {
      assert.deepEqual([form.get("capture_method"), form.get("automatic_payment_methods[enabled]")], ["manual", "true"]);
      id = `pi_${intents.size + 1}`;
      const [amount, order] = [Number(form.get("amount")), form.get("metadata[order_id]")];
      intents.set(id, { id, order, amount, currency: form.get("currency"), client_secret: `${id}_secret_1`, status: "requires_payment_method" });
    }
    const intent = intents.get(id);
    if (!intent) return [404, { error: { code: "resource_missing" } }];
    const isAllowed = verb === "capture" ? intent.status === "requires_capture" : !verb || !["succeeded", "canceled"].includes(intent.status);
    if (!isAllowed) return [400, { error: { code: "payment_intent_unexpected_state" } }];
    if (verb === "capture") await onCapture(intent);
    if (verb) intent.status = verb === "capture" ? "succeeded" : "canceled";
    return [200, intent];
  };
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://stripe");
    if (pathname === "/wallet") {
      intents.get(searchParams.get("secret").split("_secret_")[0]).status = "requires_action";
      return response.writeHead(200, { "content-type": "text/html" }).end('<link rel="icon" href="data:,"><h1>Wallet</h1>');
    }
    const [status, body] = await api(request.method, pathname.split("/").slice(2), new URLSearchParams(await text(request)));
    response.writeHead(status).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, intents };
}

run(async () => {
  const captured = [];
  const stripe = await startStripe(async ({ order }) => captured.push([order, (await cluster.api(`GET admin/orders/${order}`)).status]));
  writeFileSync(`${process.env.SCRATCH}/stripe.key`, "sk_test_1", { mode: 0o600 });
  const settings = `
    raft.election_min = "1500ms"
    raft.election_max = "2500ms"
    payments.sandbox = false
    payments.stripe = { secret_file = "stripe.key", client_key = "pk_test_1", methods = "automatic", url = "${stripe.url}" }`;
  const cluster = await Cluster.start(settings, "--test-clock");
  const sale = await cluster.sale("Void Cap", 9, { per_customer_limit: 9, pay_within_seconds: HOLD });
  const buyer = await visitor(cluster.nodes[0], { viewport: PHONE_SIZE, hosts: ["js.stripe.com"] });
  await buyer.route("https://js.stripe.com/**", (route) => route.fulfill({ contentType: "text/javascript", body: stripeJs(stripe.url) }));
  await buyer.goto("/sign-up");
  await submit(buyer, "/sign-up", { email: BUYER });
  const code = await until("a mail with a code", () => cluster.mailedCode(BUYER));
  await submit(buyer, "/sign-up", { code, name: "Anna Müller", phone: PHONE, password: PASSWORD });

  const advance = (seconds) => cluster.api("POST admin/test-clock/advances", { seconds });
  const payment = async (order) => cluster.api(`GET admin/payments/${(await cluster.api(`GET admin/orders/${order}`)).payment.id}`);
  const becomes = (order, status) =>
    until(`the order is ${status}`, async () => {
      const { order_status, next_call } = await payment(order);
      return order_status === status && !next_call;
    });
  const toTheForm = async () => {
    await buyer.goto(`/sales/${sale.id}`);
    await buyer.click("[data-buy]:visible");
    await sees(buyer, "Pay online");
    assert.doesNotMatch(await buyer.innerText("main"), /card/i);
    await record(buyer, "wallet-order");
    const order = pathOf(buyer).split("/")[2];
    await submit(buyer, "/payments");
    return order;
  };
  /** Buys up to the wallet's page. `approve` lets the wallet hold the money, and returns the way back to the shop. */
  const toTheWallet = async () => {
    const order = await toTheForm();
    await buyer.click("#checkout button");
    await sees(buyer, "Wallet");
    const [intent, back] = [[...stripe.intents.values()].at(-1), new URL(buyer.url()).searchParams.get("back")];
    const approve = () => {
      if (intent.status === "requires_action") intent.status = "requires_capture";
      return `${back}?payment_intent=${intent.id}&redirect_status=${intent.status === "canceled" ? "failed" : "succeeded"}`;
    };
    return { order, intent, back, approve };
  };
  const passDeadline = async (order) => {
    const before = (await payment(order)).pay_by;
    await advance(HOLD);
    await until("the deadline has moved", async () => (await payment(order)).pay_by !== before);
    await becomes(order, "payment_pending");
  };

  const inTime = await toTheWallet();
  await buyer.goto(inTime.approve());
  await becomes(inTime.order, "paid");

  const inGrace = await toTheWallet();
  await passDeadline(inGrace.order);
  await buyer.goto(inGrace.approve());
  await becomes(inGrace.order, "paid");

  const elsewhere = await toTheWallet();
  const otherBrowser = await visitor(cluster.nodes[1], { viewport: PHONE_SIZE });
  await otherBrowser.goto(elsewhere.approve());
  await becomes(elsewhere.order, "paid");
  await sees(otherBrowser, "go back to the browser");
  await record(otherBrowser, "wallet-other-browser");

  const never = await toTheWallet();
  never.approve();
  await advance(HOLD);
  await becomes(never.order, "paid");

  const refused = await toTheWallet();
  refused.intent.status = "requires_payment_method";
  await buyer.goto(`${refused.back}?redirect_status=failed`);
  await sees(buyer, "It was not authorised");
  assert.doesNotMatch(await buyer.innerText("main"), /card/i);
  await record(buyer, "wallet-refused");
  await advance(HOLD);
  await becomes(refused.order, "expired");

  const late = await toTheWallet();
  await passDeadline(late.order);
  await advance(GRACE);
  await becomes(late.order, "expired");
  await buyer.goto(late.approve());
  await sees(buyer, "expired");
  await record(buyer, "wallet-late");
  assert.deepEqual([late.intent.status, refused.intent.status], ["canceled", "canceled"]);
  assert.deepEqual(captured, [inTime, inGrace, elsewhere, never].map(({ order }) => [order, "payment_pending"]));
  assert.doesNotMatch(cluster.mails().join("").replace(/=\r?\n/g, ""), /\bcard\b/i);

  // A bank's dialog in the page stays open when the countdown ends.
  await buyer.clock.install();
  await toTheForm();
  await buyer.waitForSelector("html[data-ahead]");
  await buyer.evaluate(() => (window.opensDialog = true));
  await buyer.click("#checkout button");
  await buyer.clock.fastForward((HOLD + 30) * 1000);
  await buyer.clock.runFor(3000);
  await sees(buyer, "00:00:00");
  assert(await buyer.evaluate(() => window.opensDialog));

  const staff = await visitor(cluster.nodes[2]);
  await logIn(staff, ADMIN, "/console/connections");
  await sees(staff, "PayPal");
  await record(staff, "wallet-connections");
  assert.deepEqual([...complaints], []);
});
