// One click is enough: on a phone it survives the sign-up, and a refused one comes back as the form.

const assert = require("node:assert/strict");
const { PASSWORD, PHONE, tomorrow, until } = require("./cluster");
const { record } = require("./tour");
const { follow, pathOf, sees, submit, visitor } = require("./visitor");

const PHONE_390 = { width: 390, height: 664 };
const TITLE = "Fjell Runner GTX Midnight Aurora Anniversary Edition";

async function saleInSizes(cluster, more) {
  const product = await cluster.api("POST admin/products", { name: TITLE, price: { amount: 89_000, currency: "KRW" }, stock: 0 });
  const variants = [];
  for (const Size of ["41", "42", "43"]) {
    const { id } = await cluster.api("POST admin/products", { parent_id: product.id, options: { Size }, stock: 2 });
    variants.push({ product_id: id, units: Size === "43" ? 2 : 1 });
  }
  return cluster.api("POST admin/sales", { product_id: product.id, title: TITLE, variants, per_customer_limit: 2, ...more });
}

async function oneClickEntersTheDrawThroughTheSignUp({ cluster }) {
  const sale = await saleInSizes(cluster, { opens_at: tomorrow(), opening: { mode: "draw" } });
  const page = await visitor(cluster.nodes[0], { viewport: PHONE_390 });
  await page.goto(`/sales/${sale.id}`);
  await page.check(`[value=${sale.variants[1].sale_id}]`);
  await submit(page, "/places");
  await sees(page, "(Size: 42) × 1");
  await record(page, "click-login", "en");
  await page.click("main summary");
  await follow(page, "I have no account yet");
  await submit(page, "/sign-up", { email: "ann@example.com" });
  const code = await until("a mail with a code", () => cluster.mailedCode("ann@example.com"));
  await submit(page, "/sign-up", { code, name: "Ann", phone: PHONE, password: PASSWORD });
  await sees(page, "You are in the draw");
  await sees(page, "(Size: 42) × 1");
  assert((await page.locator("h1").boundingBox()).y < PHONE_390.height / 2, "it says so at the top");

  const first = pathOf(page);
  await submit(page, "/change", { target: sale.variants[2].sale_id });
  const changed = pathOf(page);
  await page.goto(first);
  assert.equal(pathOf(page), changed);
  await sees(page, "(Size: 43) × 1");
  await page.close();
}

async function aRefusedPurchaseComesBackAsTheFormAfterTheLogin({ cluster }) {
  const sale = await saleInSizes(cluster, { opens_at: new Date().toISOString(), allow_past: true });
  const page = await visitor(cluster.nodes[1], { viewport: PHONE_390 });
  await page.goto(`/sales/${sale.id}`);
  await page.check(`[value=${sale.variants[0].sale_id}]`);
  await submit(page, "/orders", { quantity: "2" });
  await sees(page, "₩89,000 each");
  await submit(page, "/login", { email: "ann@example.com", password: PASSWORD });
  await sees(page, "not enough of this size is left");
  assert.equal(pathOf(page), `/sales/${sale.id}`);
  assert.equal(await page.inputValue("[name=quantity]"), "2");
  await record(page, "click-refused", "en");
  await page.check(`[value=${sale.variants[2].sale_id}]`);
  await submit(page, "/orders");
  await sees(page, "Reserved for you");
  await submit(page, "/cancellations");
  await submit(page, "/cancellations");
  await page.close();
}

// The button of a page that has missed a postponement becomes usable too early.
async function aClickBeforeTheOpeningStillShowsTheBuyerAsLoggedIn({ cluster }) {
  const sale = await saleInSizes(cluster, { opens_at: tomorrow() });
  const page = await visitor(cluster.nodes[0], { viewport: PHONE_390 });
  await page.goto(`/login?next=/sales/${sale.id}`);
  await submit(page, "/login", { email: "ann@example.com", password: PASSWORD });
  await sees(page, "You are logged in");
  await page.check(`[value=${sale.variants[0].sale_id}]`);
  await page.$eval("[data-opens]", (button) => {
    button.disabled = false;
    button.click();
  });
  await sees(page, "The drop has not opened yet");
  await sees(page, "You are logged in");
  await page.close();
}

// A cache can give a buyer the same copy of a page twice, and with it the same key in its form.
async function aSecondPurchaseFromTheSameCachedPageIsANewOrder({ cluster }) {
  const sale = await cluster.sale("Brass bell", 2, { per_customer_limit: 2 });
  const page = await visitor(cluster.nodes[0], { viewport: PHONE_390 });
  await page.goto(`/login?next=/sales/${sale.id}`);
  await submit(page, "/login", { email: "ann@example.com", password: PASSWORD });
  const body = await (await page.goto(`/sales/${sale.id}`)).text();
  await page.route(`**/sales/${sale.id}`, (route) => route.fulfill({ contentType: "text/html; charset=utf-8", body }));
  for (let round = 0; round < 2; round++) {
    await page.goto(`/sales/${sale.id}`);
    await submit(page, "/orders");
    await sees(page, "Reserved for you");
    await cluster.api(`POST admin/orders/${pathOf(page).split("/")[2]}/settlements`, {});
  }
  await page.close();
}

module.exports = [
  oneClickEntersTheDrawThroughTheSignUp,
  aRefusedPurchaseComesBackAsTheFormAfterTheLogin,
  aClickBeforeTheOpeningStillShowsTheBuyerAsLoggedIn,
  aSecondPurchaseFromTheSameCachedPageIsANewOrder,
];
