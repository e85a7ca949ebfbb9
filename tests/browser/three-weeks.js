// Three weeks of one brand, through the pages alone and on small phones: a drop that sells out, its repeat
// with a new colour and one dearer size, a late transfer, an exchange, two rounds of a pre-order and two
// pick-ups. After each step, every page and mail about the earlier orders must still be true. Only the clock
// is moved through the API. Any build will do.
//
//   three-weeks SCREENSHOTS

const assert = require("node:assert/strict");
const { render } = require("./artwork");
const { ADMIN, Cluster, run, until } = require("./cluster");
const { codeIn, textOf } = require("./mail");
const { inspect } = require("./tour");
const { PHONE_SIZE, complaints, follow, isOnFirstScreen, logIn, pathOf, sees, submit, upload, visitor } = require("./visitor");

// A busy machine should not cause elections of its own.
const SETTINGS = 'raft.election_min = "1500ms"\nraft.election_max = "2500ms"\n';
const PHONE = { viewport: PHONE_SIZE, locale: "en-GB", permissions: ["clipboard-read", "clipboard-write"] };
const COLOURS = [["Green", "#3f6b4a"], ["Black", "#1b1b1d"]];
const SIZES = ["S", "M", "L"];
const ROUNDS = [["2099-03-01", /Mar\b.*2099/], ["2099-06-01", /Jun\b.*2099/]];
const IBAN = "DE89 3704 0044 0532 0130 00";
const PICTURE_BYTES_MAX = 80_000;
const DAY_SECONDS = 86_400;

/** A photo of a garment, 400 wide and this high. */
const photo = (fill, height) => `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 400 ${height}"><rect width="400" height="${height}" fill="#ece8e1"/>
  <path transform="translate(0 ${height / 2 - 250})" d="M160 162Q200 100 240 162L290 182 335 335 303 345 268 240V375H132V240L97 345 65 335 110 182Z" fill="${fill}"/></svg>`;

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
const mainText = (page) => page.locator("main").innerText();
const headingIs = (page, name) => page.getByRole("heading", { level: 1, name, exact: true }).waitFor();

/** Takes a screenshot of the screen as it is, and checks the page. */
async function see(page, name) {
  await page.screenshot({ path: `${process.argv[2]}/three-weeks-${name}.png`, caret: "initial" });
  await inspect(page, name);
}

/** Opens a public page until it shows a text, because a cached copy may be a moment old. */
const opens = (page, path, text) => until(`${path} shows ${text}`, async () => (await page.goto(path)).ok() && (await mainText(page)).includes(text));

async function choose(page, ...options) {
  for (const option of options) await page.getByRole("radio", { name: new RegExp(`^${option}\\b`) }).check();
}

/** Creates a buyer with a phone of their own. */
async function buyer({ cluster }, name) {
  return Object.assign(await visitor(cluster.nodes[0], PHONE), { name, email: `${name.toLowerCase()}@example.com` });
}

const mailsTo = (cluster, page) => cluster.mails().filter((mail) => mail.includes(`To: ${page.email}`));

async function signIn({ cluster }, page) {
  await submit(page, "/login/code", { email: page.email });
  await submit(page, "/login/code-session", { code: await until("a code", () => codeIn(mailsTo(cluster, page)[0])) });
}

const enterAddress = (page) => submit(page, "/address", { recipient: `${page.name} Brandt`, line1: "Hauptstraße 1", postcode: "10119", city: "Berlin" });

/** Reserves what is chosen, and pays for it. A new buyer signs in and enters an address. */
async function buy(world, page, isNew) {
  await press(page, "Reserve now");
  if (isNew) {
    await signIn(world, page);
    await enterAddress(page);
  }
  await submit(page, "/payments");
  await headingIs(page, "Paid");
}

/** Notes what the order on this page must always say, and what it must never say. */
async function promise({ promises }, page, always, never) {
  const [, number] = (await mainText(page)).match(/Order (\w{6,})/);
  promises.set(number, { page, path: pathOf(page), always, never });
  return promises.get(number);
}

async function checkPromises({ cluster, promises, staff }) {
  for (const [number, { page, path, always, never }] of promises) {
    await page.goto(path);
    await staff.goto(`/console${path}`);
    const mails = await until(`a mail about ${number}`, () => {
      const found = mailsTo(cluster, page).map(textOf).filter((text) => text.includes(number));
      return found.length > 0 && found.join("\n");
    });
    for (const text of [await mainText(page), await mainText(staff), mails]) {
      for (const pattern of always) assert.match(text, pattern);
      for (const pattern of never) assert.doesNotMatch(text, pattern);
    }
  }
}

async function daysPass({ cluster, staff, lena, max, mia, tom }, days) {
  const people = [staff, lena, max, mia, tom];
  const now = async () => Date.parse((await cluster.api("GET time")).now);
  const then = (await now()) + days * DAY_SECONDS * 1000;
  await cluster.api("POST admin/test-clock/advances", { seconds: days * DAY_SECONDS });
  await until("the days have passed", async () => (await now()) >= then);
  // A visit keeps each session from ending after seven idle days.
  for (const page of people) await page.goto("/orders");
}

/** Publishes the drop in the form, and returns the path of its page. */
async function publish(page) {
  await press(page, "Publish the drop");
  await page.waitForURL("/console/sales/sal_*");
  return pathOf(page).replace("/console", "");
}

async function openNextDrop(page, path) {
  await page.goto(`/console${path}`);
  await follow(page, "Product");
  await follow(page, "New drop");
}

async function staffSetTheShopUp({ cluster, staff: page }) {
  await logIn(page, ADMIN, "/console");
  await follow(page, "Shop");
  await submit(page, "/console/shop", { name: "Nordfaden", url: cluster.nodes[0].url });
  await follow(page, "Delivery");
  await submit(page, "/delivery", { country: "DE", delivery_time: "2 to 4 days", countries0: "DE, US", fee0: "4.90 EUR" });
  await follow(page, "Payment");
  await submit(page, "/payment", { currency: "EUR", payment_instructions: `Nordfaden GmbH\nIBAN ${IBAN}` });
  await sees(page, "Saved");
}

async function staffPublishTheFirstDrop(world) {
  const page = world.staff;
  await follow(page, "Sales");
  await follow(page, "New drop");
  await page.fill("[name=name]", "Harbour Hoodie");
  await page.fill("[name=price]", "119");
  for (const [row, size] of SIZES.entries()) await page.fill(`[name=size${row}]`, size);
  for (const [column, [colour, fill]] of COLOURS.entries()) {
    await page.fill(`[name=colour${column}]`, colour);
    // Each colour has one unit in M, and black also one in L.
    for (const row of SIZES.keys()) await page.getByLabel(`Units: Size ${row + 1}, Colour ${column + 1}`).fill(row === 1 || row + column === 3 ? "1" : "0");
    const field = page.getByRole("group", { name: `Pictures: ${colour}` });
    await field.locator("[type=file]").setInputFiles(await render(page, `${column}.jpg`, photo(fill, 500), 1600));
    await field.locator("li").waitFor();
  }
  await page.fill("[name=per_customer_limit]", "2");
  world.first = await publish(page);
}

async function lenaSeesPhotoPriceAndButton({ lena: page, first, cluster }) {
  await until("the drop is public", async () => (await fetch(cluster.nodes[0].url + first)).ok);
  const sizes = [];
  page.on("response", (response) => response.url().includes("/v1/images/") && sizes.push(Number(response.headers()["content-length"])));
  await page.goto(first);
  const picture = page.locator(".slides img").first();
  await until("the photo is loaded", () => picture.evaluate((it) => it.naturalWidth > 0));
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  assert(bytes > 0 && bytes <= PICTURE_BYTES_MAX, `${bytes} bytes of pictures`);
  await isOnFirstScreen(page, picture, page.getByRole("radio", { name: "Black" }), page.locator("[data-price]"), page.getByRole("button", { name: "Reserve now" }));
  assert.equal(await page.locator(".size").count(), 3, "sizes without units are not offered");
  await see(page, "drop");

  await picture.click();
  const large = page.locator("dialog img");
  await until("the large photo is loaded", () => large.evaluate((it) => it.naturalWidth > 800));
  await page.goBack();
  await large.waitFor({ state: "detached" });
  await picture.click();
  await press(page, "Close");
  await page.waitForFunction(() => history.state !== "zoom");

  await choose(page, "Black");
  await page.reload();
  assert(await page.getByRole("radio", { name: "Black" }).isChecked(), "a colour is kept without a size");
  await press(page, "Reserve now");
  await page.locator("#size-wanted").waitFor();
  await see(page, "size-wanted");
}

async function lenaOrdersByTransfer(world) {
  const page = world.lena;
  await choose(page, "M");
  await press(page, "Reserve now");
  await page.waitForURL("/login*");
  await isOnFirstScreen(page, page.locator(".intent img"), page.locator("[action='/login/code'] [name=email]"));
  await see(page, "sign-in");
  await signIn(world, page);
  await headingIs(page, "Enter your address");
  await isOnFirstScreen(page, page.locator("[name=country]"), page.locator("[name=recipient]"), page.locator("[name=line1]"));
  await see(page, "address");
  for (const [country, hasRegion] of [["US", true], ["DE", false]]) {
    await page.selectOption("[name=country]", country);
    assert.equal(await page.isVisible("[name=region]"), hasRegion);
  }
  await submit(page, "/address", { recipient: "Lena Brandt", line1: "Hauptstraße", postcode: "1011", city: "Berlin" });
  await sees(page, "Is the house number missing?");
  await enterAddress(page);
  await headingIs(page, "Check and order");
  await isOnFirstScreen(page, page.getByRole("button", { name: /^Pay \(test/ }), page.getByRole("link", { name: "Pay by bank transfer" }));
  assert.equal(await page.locator(".pay").evaluate((it) => getComputedStyle(it, "::before").content), '"Total: €123.90, with €4.90 for shipping"');
  await see(page, "payment");
  await page.getByText("Change the address").click();
  assert(!(await page.isVisible(".pay")), "an address that is being changed is not ordered with");
  await page.getByText("Change the address").click();
  await follow(page, "Pay by bank transfer");
  await isOnFirstScreen(page, page.getByRole("button", { name: "Order and pay" }));
  await see(page, "transfer");
  await submit(page, "/commitments");

  await headingIs(page, "Transfer €123.90");
  assert.equal((await mainText(page)).split(IBAN).length, 2, "the IBAN is shown once");
  assert.equal(await page.locator(".countdown").count(), 0, "five days are not counted down");
  const buttons = await page.locator("[data-copy-text]").all();
  await isOnFirstScreen(page, ...buttons);
  await see(page, "iban");
  const copied = [];
  for (const button of buttons) {
    await button.click();
    await button.getByText("Copied").waitFor();
    copied.push(await page.evaluate(() => navigator.clipboard.readText()));
  }
  world.late = await promise(world, page, [/Black/, /119\.00/], [/129\.00/, /Pre-order/]);
  assert.deepEqual(copied, ["Nordfaden GmbH", IBAN.replaceAll(" ", ""), "123.90", ...world.promises.keys()]);
}

async function theDropSellsOut(world) {
  const { lena, max, mia, first } = world;
  await max.goto(first);
  await choose(max, "Green", "M");
  await buy(world, max, true);
  world.exchanged = await promise(world, max, [/Green/, /119\.00/], [/129\.00/, /Pre-order/]);
  await daysPass(world, 6);
  await opens(lena, world.late.path, "Not paid in time");
  await opens(mia, `${first}?variant=Black`, "2 left");
  await choose(mia, "M");
  await buy(world, mia, true);
  await mia.goto(`${first}?variant=Black`);
  await choose(mia, "L");
  await buy(world, mia, false);
  await promise(world, mia, [/Size: L/, /119\.00/], [/129\.00/, /Pre-order/]);
}

async function tomAsksForTheNextDropAndMaxJoinsTheLine(world) {
  const { tom, max, first } = world;
  await opens(tom, `${first}?variant=Black`, "Tell me of the next drop");
  await choose(tom, "M");
  assert(!(await mainText(tom)).includes("Add to cart"));
  await see(tom, "sold-out");
  await press(tom, "Tell me of the next drop");
  await signIn(world, tom);
  await headingIs(tom, "We will tell you of the next drop");
  await see(tom, "asked");
  await press(tom, "Do not tell me");
  await headingIs(tom, "You will not get a mail");
  await press(tom, "Tell me of the next drop");
  await headingIs(tom, "We will tell you of the next drop");

  await max.goto(`${first}?variant=Green`);
  await choose(max, "M");
  await press(max, "Join the waitlist");
  await sees(max, "You are on the waitlist");
}

async function staffRepeatTheDrop(world) {
  const { cluster, staff: page, tom, first } = world;
  await openNextDrop(page, first);
  await sees(page, "One person still waits");
  await sees(page, "One buyer has asked");
  assert.equal(await page.inputValue("[name=per_customer_limit]"), "2");
  await page.fill("[name=title]", "Harbour Hoodie II");
  await page.fill("[name=new_colour]", "Sand");
  for (const cell of await page.locator(".variants [name^=units], [name=new_units1-999]").all()) await cell.fill("5");
  await page.getByText("Other prices for single sizes").click();
  for (const [colour] of COLOURS) await page.getByLabel(new RegExp(`^Price: .*L ${colour}`)).fill("129");
  await page.screenshot({ path: `${process.argv[2]}/three-weeks-form.png`, fullPage: true });
  await inspect(page, "form");
  await press(page, "Save as a draft");
  await page.waitForURL("/console/sales/sal_*");
  const second = pathOf(page).replace("/console", "");
  await openNextDrop(page, first);
  await sees(page, "already has a draft");
  await follow(page, "Harbour Hoodie II");
  assert.equal(mailsTo(cluster, tom).length, 1, "a draft uses no request");
  await press(page, "Publish");

  await until("Tom hears of it", () => mailsTo(cluster, tom).map(textOf).find((it) => it.includes("Harbour Hoodie II is open now") && it.includes(second)));
  await opens(tom, `${first}?variant=Black`, "In the next drop");
  await choose(tom, "L");
  await tom.locator(".newer:visible").scrollIntoViewIfNeeded();
  await see(tom, "old-page");
  await follow(tom, "Get Black / L in the next drop");
  assert.equal(pathOf(tom), second);
  assert.equal(await tom.locator("[data-price]").innerText(), "€129.00");
  await choose(tom, "Sand", "M");
  assert.equal(await tom.locator("[data-price]").innerText(), "€119.00");

  await openNextDrop(page, second);
  const prices = await page.locator(".prices input").evaluateAll((all) => all.map((it) => it.value).filter(Boolean));
  assert.deepEqual(prices, ["129.00", "129.00"], "a third drop would keep the dearer size");
}

async function lenasTransferArrivesLate(world) {
  const { staff: page, lena, late } = world;
  await page.goto(`/console${late.path}`);
  await submit(page, "/transfers/late", { amount: "123.90", reinstate: "true" });
  await sees(page, "choose “Take units from another drop”");
  await see(page, "late-transfer");
  await submit(page, "/transfers/late", { from_other_sale: "true" });
  await opens(lena, pathOf(page).replace("/console", ""), "Paid");
  await promise(world, lena, late.always, [...late.never, /Hoodie II/]);
}

async function maxWantsAnotherSize({ staff: page, max, exchanged }) {
  await page.goto(`/console${exchanged.path}`);
  await follow(page, "Exchange…");
  await submit(page, "/exchanges", { to: { label: "Colour: Green, Size: L" }, from_other_sale: "true" });
  await opens(max, exchanged.path, "Size: L");
}

async function eachRoundOfAPreOrderKeepsItsDay(world) {
  const { staff: page, lena, max } = world;
  await daysPass(world, 6);
  await page.goto("/console/drops/new");
  await upload(page, [await render(page, "tall.jpg", photo("#c9772f", 1200), 800)]);
  for (const [name, value] of Object.entries({ name: "Storm Jacket", price: "249", units: "1", ships_from: ROUNDS[0][0] })) await page.fill(`[name=${name}]`, value);
  const first = await publish(page);
  await opens(lena, first, "Pre-order");
  await isOnFirstScreen(lena, lena.locator("[data-price]"), lena.getByText(ROUNDS[0][1]).first(), lena.getByRole("button", { name: "Reserve now" }));
  await see(lena, "pre-order");
  await buy(world, lena, false);
  await promise(world, lena, [ROUNDS[0][1]], [ROUNDS[1][1]]);

  await openNextDrop(page, first);
  await page.fill("[name=units]", "5");
  await page.fill("[name=ships_from]", ROUNDS[1][0]);
  await opens(max, await publish(page), "Pre-order");
  await buy(world, max, false);
  await promise(world, max, [ROUNDS[1][1]], [ROUNDS[0][1]]);
}

async function eachPickUpKeepsItsPlace(world) {
  const { staff: page, tom, lena } = world;
  await daysPass(world, 6);
  await page.goto("/console/drops/new");
  await upload(page, [await render(page, "wide.jpg", photo("#22304a", 160), 1200)]);
  await page.selectOption("[name=no_shipping]", "true");
  for (const [name, value] of Object.entries({ name: "Sample sale", price: "30", units: "2", pickup_instructions: "At the harbour, on Saturday" })) await page.fill(`[name=${name}]`, value);
  const first = await publish(page);
  const untrue = [/At the market/, /Hauptstraße/, /Delivery address/];

  await opens(lena, first, "At the harbour");
  await isOnFirstScreen(lena, lena.locator("[data-price]"), lena.getByText("Pick-up, not shipped"));
  await see(lena, "pick-up");
  await buy(world, lena, false);
  await promise(world, lena, [/At the harbour/], untrue);
  await page.goto(`/console${pathOf(lena)}`);
  assert.equal(await page.locator("form[action$='/shipments']").count(), 0, "a pick-up cannot be shipped");

  // Tom has never entered an address, so his account has no name.
  await tom.goto(first);
  await press(tom, "Reserve now");
  await headingIs(tom, "Enter your name");
  assert.equal(await tom.locator("[data-binding], .pay").count(), 0);
  await isOnFirstScreen(tom, tom.locator("[name=name]"));
  await see(tom, "name");
  await submit(tom, "/account/name", { name: "Tom Brandt" });
  await submit(tom, "/payments");
  await promise(world, tom, [/At the harbour/], untrue);

  await openNextDrop(page, first);
  assert.equal(await page.inputValue("[name=pickup_instructions]"), "At the harbour, on Saturday");
  await page.fill("[name=pickup_instructions]", "At the market, on Sunday");
  await page.fill("[name=units]", "5");
  await opens(tom, await publish(page), "At the market");
  await opens(tom, "/", "Pick-up, not shipped");
  assert.equal(await tom.locator("[role=search]").count(), 0);
  await see(tom, "home");
}

const STEPS = [
  staffSetTheShopUp,
  staffPublishTheFirstDrop,
  lenaSeesPhotoPriceAndButton,
  lenaOrdersByTransfer,
  theDropSellsOut,
  tomAsksForTheNextDropAndMaxJoinsTheLine,
  staffRepeatTheDrop,
  lenasTransferArrivesLate,
  maxWantsAnotherSize,
  eachRoundOfAPreOrderKeepsItsDay,
  eachPickUpKeepsItsPlace,
];

run(async () => {
  const cluster = await Cluster.start(SETTINGS, "--test-clock");
  const world = { cluster, promises: new Map(), staff: await visitor(cluster.nodes[0], PHONE) };
  for (const name of ["Lena", "Max", "Mia", "Tom"]) world[name.toLowerCase()] = await buyer(world, name);
  for (const step of STEPS) {
    console.time(step.name);
    await step(world);
    await checkPromises(world);
    console.timeEnd(step.name);
  }
  assert.deepEqual([...complaints], []);
});
