// The checkout, with stand-ins for the scripts of Toss and Stripe at their real addresses, so under the
// real content security policy. api/tests/api/pages/checkout.rs goes on from the confirmation.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const { writeFileSync } = require("node:fs");
const { createServer } = require("node:http");
const { visitor } = require("./visitor");

const HOSTS = ["js.tosspayments.com", "js.stripe.com"];
const SCRIPT = `
  window.TossPayments = (key) => ({ payment: () => ({
    requestPayment: async ({ successUrl, orderId, amount }) =>
      location.assign(successUrl + "?" + new URLSearchParams({ paymentKey: key + "-" + amount.value, orderId })),
  }) });
  window.Stripe = (key) => ({
    elements: ({ clientSecret }) => ({ clientSecret, create: () => ({ mount() {} }) }),
    confirmPayment: ({ elements, confirmParams }) => new Promise(() =>
      key === "pk_test_1" && elements.clientSecret === "pi_1_secret" && location.assign(confirmParams.return_url)),
  });`;

const standIn = (page) =>
  page.route(({ host }) => HOSTS.includes(host), (route) => route.fulfill({ contentType: "text/javascript", body: SCRIPT }));

/** Settings for both providers, at a server that can only create a payment. */
async function settings() {
  const intent = JSON.stringify({ id: "pi_1", status: "requires_payment_method", client_secret: "pi_1_secret" });
  const server = createServer((_, response) => response.end(intent)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const lines = [["toss", "test_sk_1", "test_ck_1"], ["stripe", "sk_test_1", "pk_test_1"]].map(([name, secret, key]) => {
    writeFileSync(`${process.env.SCRATCH}/${name}.key`, secret, { mode: 0o600 });
    return `payments.${name} = { secret_file = "${name}.key", client_key = "${key}", url = "http://127.0.0.1:${server.address().port}" }`;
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
  // A link from elsewhere confirms nothing: the button is left to press.
  await page.addInitScript(() => (HTMLFormElement.prototype.requestSubmit = () => (window.wasSent = true)));
  await page.goto(`${paths.unpaid}/confirmations/0123456789abcdef`);
  assert(await page.isVisible("form[data-returned] button"));
  assert(!(await page.evaluate(() => window.wasSent)));
  await page.close();
}

module.exports = { HOSTS, providersSendTheBuyerBack, settings, standIn };
