// The checkout, with stand-ins for the scripts of Toss and Stripe at their real addresses, so under the
// real content security policy. api/tests/api/pages/checkout.rs goes on from the confirmation.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const { writeFileSync } = require("node:fs");
const { createServer } = require("node:http");
const { text } = require("node:stream/consumers");
const { visitor } = require("./visitor");

const HOSTS = ["js.tosspayments.com", "js.stripe.com"];
const SCRIPT = `
  window.TossPayments = (key) => ({ payment: () => ({
    requestPayment: async ({ successUrl, orderId, amount }) =>
      location.assign(successUrl + "?" + new URLSearchParams({ paymentKey: key + "-" + amount.value, orderId })),
  }) });
  window.Stripe = (key) => ({
    elements: ({ clientSecret }) => ({ clientSecret, create: () => ({ mount() {}, on: (event, handle) => (window[event] = handle) }) }),
    confirmPayment: ({ elements, confirmParams }) => new Promise(() =>
      ["pk_test_1", "pk_live_1"].includes(key) && elements.clientSecret === "pi_1_secret" && location.assign(confirmParams.return_url)),
  });`;

const standIn = (page) =>
  page.route(({ host }) => HOSTS.includes(host), (route) => route.fulfill({ contentType: "text/javascript", body: SCRIPT }));

/** A Stripe for one payment at a time, whose card is always good. `captured` lists the amounts that it took. */
async function startStripe() {
  const [intent, captured] = [{ id: "pi_1", client_secret: "pi_1_secret" }, []];
  const server = createServer(async (request, response) => {
    const form = new URLSearchParams(await text(request));
    if (form.has("amount")) Object.assign(intent, { status: "requires_payment_method", amount: Number(form.get("amount")), currency: form.get("currency") });
    if (form.has("amount_to_capture") && intent.status !== "succeeded") {
      captured.push(Number(form.get("amount_to_capture")));
      intent.status = "succeeded";
    }
    if (/^\/v1\/payment_intents\/(?!pi_1)/.test(request.url)) {
      return response.writeHead(404).end(JSON.stringify({ error: { type: "invalid_request_error", code: "resource_missing" } }));
    }
    const isList = request.url.match(/^\/v1\/\w+\?/);
    response.end(JSON.stringify(isList ? { data: [], has_more: false } : intent));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, captured };
}

/** Settings for both providers. With Toss, no test gets as far as its server. */
async function settings() {
  const { url } = await startStripe();
  const lines = [["toss", "test_sk_1", "test_ck_1"], ["stripe", "sk_test_1", "pk_test_1"]].map(([name, secret, key]) => {
    writeFileSync(`${process.env.SCRATCH}/${name}.key`, secret, { mode: 0o600 });
    return `payments.${name} = { secret_file = "${name}.key", client_key = "${key}", url = "${url}" }`;
  });
  return lines.join("\n");
}

async function providersSendTheBuyerBack({ cluster, sessions, paths }) {
  const page = await visitor(cluster.nodes[0], { storageState: sessions.buyer, hosts: HOSTS });
  await standIn(page);
  await page.route("**/confirmations", (route) => route.fulfill({ body: route.request().postData() }));
  for (const [label, key] of [["Pay with Toss", "test_ck_1-89000"], ["Pay by card", ""]]) {
    await page.goto(paths.unpaid);
    await page.click(`text=${label}`);
    await page.click("#checkout button");
    await page.waitForURL("**/confirmations");
    assert.equal(new URLSearchParams(await page.innerText("body")).get("payment_key"), key);
  }
  await page.goto(`${paths.unpaid}/checkout`);
  await page.evaluate(() => window.loaderror());
  assert.match(await page.innerText("#checkout"), /could not be loaded/);
  assert(await page.isDisabled("#checkout button"));
  // A link from elsewhere confirms nothing: the button is left to press.
  await page.addInitScript(() => (HTMLFormElement.prototype.requestSubmit = () => (window.wasSent = true)));
  await page.goto(`${paths.unpaid}/confirmations/0123456789abcdef`);
  assert(await page.isVisible("form[data-returned] button"));
  assert(!(await page.evaluate(() => window.wasSent)));
  await page.close();
}

module.exports = { HOSTS, providersSendTheBuyerBack, settings, standIn, startStripe };
