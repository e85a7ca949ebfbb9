// The storefront on a phone: what a new buyer has to do for a paid order, and its pages with a wide
// logo, portrait and square photos, and long names.
//
//   storefront SCREENSHOTS

const assert = require("node:assert/strict");
const { COLOURS, pair, render, side } = require("./artwork");
const { Cluster, PASSWORD, firstcome, run, tomorrow, until } = require("./cluster");
const { record, tour } = require("./tour");
const { complaints, pathOf, sees, submit, visitor } = require("./visitor");

const PHONE_390 = { viewport: { width: 390, height: 664 }, deviceScaleFactor: 3 };
const eur = (amount) => ({ amount, currency: "EUR" });
const ANSWERS = { name: "Lena Vogel", recipient: "Lena Vogel", phone: "+493023125001", password: PASSWORD, line1: "Beispielweg 7", postcode: "10437", city: "Berlin" };
const WORDMARK = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 600 100">
  <text y="82" font-family="sans-serif" font-weight="900" font-size="96" textLength="600" fill="#22304a">NORDKICK</text></svg>`;
/** A part of a picture of 1200 by 900, in another shape. */
const cut = (svg, wide) => svg.replace('viewBox="0 0 1200 900">', `viewBox="0 0 ${wide} 900"><g transform="translate(${(wide - 1200) / 2})">`).replace(/<\/svg>$/, "</g></svg>");

async function setProfile(cluster, change) {
  const { version } = await cluster.api("GET shop?consistency=linearizable");
  const shop = await cluster.api("PATCH admin/shop", change, cluster.token, { "if-match": `"${version}"` });
  await until("the first node has it", async () => (await (await fetch(`${cluster.nodes[0].url}/v1/shop?consistency=local`)).json()).version === shop.version);
}

/** Buys from a link. It fills in what the page requires and has left empty, and clicks what it is told to. */
async function countSteps(cluster, link, email, clicks) {
  const page = await visitor(cluster.nodes[0], PHONE_390);
  const fields = [];
  await page.goto(link);
  for (const { name, role = "button" } of clicks) {
    const target = page.getByRole(role, { name });
    await target.waitFor();
    for (const input of await target.locator("xpath=ancestor::form").locator("input[required]:visible").all()) {
      const field = await input.getAttribute("name");
      if (await input.inputValue()) continue;
      await input.fill(field === "code" ? await until("a code", () => cluster.mailedCode(email)) : { ...ANSWERS, email }[field]);
      fields.push(field);
    }
    await Promise.all([page.waitForEvent("framenavigated"), target.click()]);
    await page.waitForLoadState();
  }
  await page.getByRole("heading", { name: "Paid", exact: true }).waitFor();
  console.log(`${fields.length} fields (${fields.join(", ")}) and ${clicks.length} clicks`);
  return { page, counts: [fields.length, clicks.length] };
}

async function aNewBuyerPays(world) {
  const { cluster } = world;
  const shipping = [{ countries: ["DE"], fee: eur(490), free_from: eur(30_000) }];
  await setProfile(cluster, { name: "Nordkick", currency: "EUR", country: "DE", tax_basis_points: 1900, shipping, pages: { terms: "Be kind.", privacy: "We keep little." } });
  const socks = await cluster.api("POST admin/products", { name: "Socks", price: eur(1200), stock: 9 });
  const [buy, mail, send, pay] = ["Reserve now", "Send me a code", "Continue to payment", "Pay (test"].map((name) => ({ name }));
  const allowCodes = async (isOn) => {
    firstcome(`settings set code_login=${isOn} --url ${cluster.nodes[0].url}`);
    await until("the login follows", async () => (await (await fetch(`${cluster.nodes[0].url}/login`)).text()).includes("/login/code") === isOn);
  };

  // A release without codes gets as far as printing its own numbers.
  if ("code_login" in (await cluster.api("GET shop"))) await allowCodes(false);
  const signUp = [{ name: "I have no account yet", role: "link" }, mail, { name: "Create my account" }];
  const byPassword = await countSteps(cluster, `/products/${socks.id}`, "kim@example.com", [buy, ...signUp, send, pay]);
  assert.deepEqual(byPassword.counts, [7, 6]);
  await byPassword.page.close();
  await allowCodes(true);
  const byCode = await countSteps(cluster, `/products/${socks.id}`, "lena@example.com", [buy, mail, { name: "Continue" }, send, pay]);
  assert.deepEqual(byCode.counts, [6, 5], "docs/sell/shop.md has these numbers");
  world.page = byCode.page;
}

async function theShopGetsRealMaterial(world) {
  const { cluster, page } = world;
  const upload = async (name, svg, width, query = "") => {
    const { mimeType, buffer } = await render(page, name, svg, width);
    const headers = { authorization: `Bearer ${cluster.token}`, "content-type": mimeType };
    return until("an upload", async () => (await (await fetch(`${cluster.nodes[0].url}/v1/admin/images${query}`, { method: "POST", headers, body: buffer })).json()).id);
  };
  const photo = async (svg) => {
    const id = await upload("photo.jpg", svg, 1000);
    await upload("photo.jpg", svg, 600, `?small_of=${id}`);
    return { id };
  };
  const [portrait, square, wide] = [await photo(cut(pair(COLOURS.ember), 675)), await photo(cut(side(COLOURS.fjord), 900)), await photo(side(COLOURS.moss))];
  await setProfile(cluster, {
    logo: await upload("logo.png", WORDMARK, 600),
    intro: "Trail shoes from Berlin, made in small runs.\nA new pair drops on the first Friday of each month.",
    payment_instructions: "Nordkick GmbH\nIBAN DE00 1234 5678 9012 3456 78",
    seller: { legal_name: "Nordkick GmbH", address: "Musterstraße 1\n10119 Berlin", email: "hello@nordkick.example" },
    shipping: [{ countries: ["DE"], fee: eur(490), free_from: eur(30_000) }, { countries: ["CH"], fee: eur(1990), tax_basis_points: 0 }],
  });
  const name = "Fjell Runner GTX Midnight Aurora Anniversary Edition";
  const shoe = await cluster.api("POST admin/products", { name, price: eur(12_990), stock: 0, images: [portrait, square, wide], description: "Made in one run, and never again." });
  const variants = [];
  for (const [Colour, price] of [["Red"], ["Mitternachtsblau"], ["Heathered charcoal with reflective stripes", eur(14_990)], ["미드나이트 네이비"]]) {
    const { id } = await cluster.api("POST admin/products", { parent_id: shoe.id, options: { Colour }, stock: 9, price });
    variants.push({ product_id: id, units: 2 });
  }
  const book = await cluster.api("POST admin/products", { name: "The book of trails", price: eur(2000), stock: 9, images: [wide], tax_basis_points: 700 });
  const sale = await cluster.api("POST admin/sales", { product_id: shoe.id, title: name, variants, opens_at: tomorrow(), opening: { mode: "draw" }, sale_only: false });
  const other = await cluster.sale("Fjord", 5, {}, { price: eur(9900), images: [square], no_shipping: false });
  world.paths = { shoe: `/products/${shoe.id}`, book: `/products/${book.id}`, draw: `/sales/${sale.id}`, sale: `/sales/${other.id}` };
}

async function picturesFillTheirFrameAndOptionsStayWhole({ page, paths }) {
  for (const path of [paths.shoe, paths.draw, paths.sale, paths.book]) {
    await page.goto(path);
    const shown = await page.locator(".slides img").first().evaluate((it) => ({ url: it.currentSrc, bars: it.width / it.height - it.naturalWidth / it.naturalHeight, share: it.height / innerHeight }));
    assert.match(shown.url, /size=small/);
    // A photo gets about half of the screen at most, and then has bars at its sides.
    assert(shown.share < 0.55 && (shown.share > 0.5 || Math.abs(shown.bars) < 0.02), `${path}: ${JSON.stringify(shown)}`);
    assert.equal(await page.innerText(".brand"), "");
    assert.equal(await page.getAttribute(".brand img", "alt"), "Nordkick");
    if (![paths.shoe, paths.draw].includes(path)) continue;
    const lines = await page.getByText("Mitternachtsblau").evaluate((word) => {
      const range = document.createRange();
      range.selectNodeContents(word);
      return range.getClientRects().length;
    });
    assert.equal(lines, 1);
    assert.match(await page.innerText(".size:has-text('charcoal')"), /€149\.90/);
    await page.getByRole("radio", { name: /charcoal/ }).check();
    assert.equal(await page.innerText("[data-price]"), "€149.90");
  }
}

async function theCartBecomesAnOrder({ cluster, page, paths }) {
  const fill = async () => {
    await page.goto(paths.book);
    await page.selectOption("select[name=quantity]", "2");
    await submit(page, "/wishlist");
    await page.goto(paths.shoe);
    await page.getByRole("radio", { name: /charcoal/ }).check();
    await page.getByRole("button", { name: "Add to cart" }).click();
    await sees(page, "Total: €194.80");
  };
  await fill();
  await page.locator("li:has-text('The book')").getByRole("button", { name: "Remove" }).click();
  await sees(page, "Total: €154.80");
  await page.getByRole("button", { name: "Remove" }).click();
  await sees(page, "Your cart is empty");
  await record(page, "real-cart-empty");
  await fill();
  await submit(page, "/wishlist/orders");
  await submit(page, "/payments");
  paths.order = pathOf(page);
  await cluster.api(`POST admin${paths.order}/refunds`, { lines: [{ product_id: paths.book.split("/")[2], quantity: 1 }] });
  await page.goto(`${paths.order}/receipt`);
  await sees(page, "Includes €1.31 tax");
  await fill();
  await page.goto(paths.sale);
  await submit(page, "/orders");
  await page.waitForURL("/orders/*");
  paths.unpaid = pathOf(page);
  await page.goto(paths.draw);
  await page.getByRole("radio", { name: /charcoal/ }).check();
  await submit(page, "/places");
  await page.waitForURL("/places/*");
  paths.room = pathOf(page);
}

async function everyPage({ cluster, page, paths }) {
  let strangers = 0;
  const unfold = (page) => page.click("main summary");
  const toCode = async (page) => {
    await submit(page, "/orders");
    await submit(page, "/login/code", { email: `stranger${++strangers}@example.com` });
  };
  await tour(cluster.nodes[0], [
    ["real", undefined, [
      ["home", "/"],
      ["portrait", paths.shoe],
      ["square", paths.sale, unfold],
      ["login", paths.sale, (page) => submit(page, "/orders")],
      ["code", paths.sale, toCode],
      ["password", "/login", unfold],
    ]],
    ["real", await page.context().storageState(), [
      ["cart", "/wishlist"],
      ["transfer", `${paths.unpaid}/transfer`],
      ["receipt", `${paths.order}/receipt`],
      ["room", paths.room, unfold],
      ["account", "/account"],
      ["new-password", "/account/password", (page) => submit(page, "/account/password")],
    ]],
  ]);
}

run(async () => {
  // A busy machine should not cause elections of its own.
  const world = { cluster: await Cluster.start('raft.election_min = "1500ms"\nraft.election_max = "2500ms"\n') };
  for (const step of [aNewBuyerPays, theShopGetsRealMaterial, picturesFillTheirFrameAndOptionsStayWhole, theCartBecomesAnOrder, everyPage]) {
    console.time(step.name);
    await step(world);
    console.timeEnd(step.name);
  }
  assert.deepEqual([...complaints], []);
});
