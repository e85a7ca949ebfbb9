// Makes the screenshots of the sellers' manual, in the given folder. It follows docs/sell/first-drop.md
// from an empty shop to a shipped order, and then visits the pages for other tasks. Any build will do.
//
//   manual-pictures docs/pictures

const { ADMIN, Cluster, run, until } = require("./cluster");
const { artwork, saveProfile, tenNextWeek } = require("./nordkick");
const { follow, logIn, pathOf, reveal, sees, submit, upload, visitor } = require("./visitor");

// A busy machine should not cause elections of its own.
const SETTINGS = 'raft.election_min = "1500ms"\nraft.election_max = "2500ms"\npayments.sandbox = false\nbeacon.relays = ""\n';
// Narrow enough that the manual can show a picture without shrinking its text.
const SCREEN = { viewport: { width: 1000, height: 1600 }, timezoneId: "Europe/Berlin" };
const MARGIN = 7;
const BUYER = "lena@example.com";
const BANK = "Nordkick GmbH\nIBAN DE00 1234 5678 9012 3456 78";
const PRODUCTS = "sku,name,price,stock\nCAP-1,Fjell Cap,29.90,40\nSOCK-1,Trail Socks,14.90,120\n";

/** Saves the smallest rectangle that contains the first match of each selector in the main area. */
async function take(page, name, ...selectors) {
  await page.mouse.move(0, 0);
  await page.evaluate(() => {
    document.activeElement.blur();
    scrollTo(0, 0);
    return Promise.all([...document.images].filter((image) => image.checkVisibility() && image.loading !== "lazy").map((image) => image.decode()));
  });
  const boxes = await Promise.all(selectors.map((selector) => page.locator(`main ${selector}`).first().boundingBox()));
  const x = Math.min(...boxes.map((box) => box.x)) - MARGIN;
  const y = Math.min(...boxes.map((box) => box.y)) - MARGIN;
  const width = Math.max(...boxes.map((box) => box.x + box.width)) + MARGIN - x;
  const height = Math.max(...boxes.map((box) => box.y + box.height)) + MARGIN - y;
  // The link to the manual would reach into the corner of the picture.
  await page.evaluate(() => document.querySelector(".help")?.remove());
  await page.screenshot({ path: `${process.argv[2]}/${name}.png`, fullPage: true, clip: { x, y, width, height }, caret: "initial" });
}

/** Fills in the form whose action ends like this, without sending it. */
async function fill(page, action, fields) {
  for (const [name, value] of Object.entries(fields)) {
    const field = page.locator(`main form[action$="${action}"] [name="${name}"]`);
    await reveal(field);
    if (await field.locator("option").count()) await field.selectOption(value);
    else await field.fill(value);
  }
}

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

async function setUpTheShop({ staff, pictures }) {
  await logIn(staff, ADMIN, "/console/shop");
  const more = { look: { name: "Nordkick" }, payment: { payment_instructions: BANK }, delivery: { delivery_time: "2 to 4 working days" }, legal: { withdrawal: "Yes" } };
  await saveProfile(staff, pictures, more);
  await sees(staff, "Saved");
  await follow(staff, "Delivery");
  await take(staff, "shipping", ".tabs", "#shipping");
  await follow(staff, "Payment");
  await take(staff, "profile", ".tabs", "#transfers");
  await staff.goto("/console/checklist");
  await take(staff, "checklist", "h1", ".checklist > :nth-child(5)");
  await staff.goto("/console/connections");
  await take(staff, "connections", "h1", ".checklist");
}

async function publishADrop(world) {
  const { staff, pictures } = world;
  await staff.goto("/console/drops/new");
  await upload(staff, pictures.photographs);
  await fill(staff, "/drops", {
    name: "Fjell Runner", price: "129.90", description: "Our first trail runner, made in one run and never again.",
    "images.0.alt": "The shoe from the side", "images.1.alt": "The pair, toe to toe",
    size0: "41", units0: "8", size1: "42", units1: "12", size2: "43", units2: "10",
    opens_at: tenNextWeek(),
  });
  await take(staff, "drop-product", "section:has([name=price])");
  await take(staff, "drop-sizes", "section:has([name=size0])");
  await take(staff, "drop-options", "section:has([name=opens_at])", "#admission");
  await press(staff, "Save as a draft");
  await staff.waitForURL("/console/sales/sal_*");
  world.sale = pathOf(staff).replace("/console/", "");
  await follow(staff, "Preview");
  await press(staff, "Publish");
  await staff.waitForURL(`/console/${world.sale}`);
}

async function placeAnOrder(world) {
  const { cluster, buyer, staff, sale } = world;
  await until("the drop is public", async () => (await buyer.goto(`/${sale}`)).ok());
  await buyer.getByRole("radio", { name: /^42/ }).check();
  await take(buyer, "remind-me", "h1", "button:has-text('Remind me')");

  await cluster.openIn(await cluster.api(`GET ${sale}?consistency=linearizable`), 3000);
  await until("the sale is open", async () => (await (await buyer.reload()).text()).includes('data-state="open"'));
  await press(buyer, "Reserve now");
  await submit(buyer, "/login/code", { email: BUYER });
  await submit(buyer, "/login/code-session", { code: await until("a code", () => cluster.mailedCode(BUYER)) });
  await submit(buyer, "/address", { recipient: "Lena Vogel", line1: "Beispielweg 7", postcode: "10437", city: "Berlin" });
  await take(buyer, "order-and-pay", ".lines", "form[action$='/commitments']");
  await submit(buyer, "/commitments");
  await take(buyer, "transfer-details", "h2:text('Pay by bank transfer')", "section.transfer");
  world.order = `/console${pathOf(buyer)}`;
  await staff.reload();
  await take(staff, "running-sale", ".head", "table");
}

async function checkAStatement({ cluster, staff, order }) {
  const { number } = await cluster.api(`GET ${order.replace("/console", "admin")}`);
  const day = new Date().toISOString().slice(0, 10);
  const text = `date,payer,text,amount\n${day},Lena Vogel,Order ${number},134.80\n${day},Ida Berg,Green hoodie,64.80\n${day},Weberei Nord,Invoice 77,-1250.00\n`;
  await staff.goto("/console");
  const file = staff.locator("form[action$='/imports/statements'] [type=file]");
  await reveal(file);
  await file.setInputFiles({ name: "statement.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
  await sees(staff, "Green hoodie");
  await take(staff, "statement", "h1", ".statement");
}

async function recordTransfers({ staff, order }) {
  await staff.goto(order);
  await fill(staff, "/transfers", { amount: "134.80", reference: "Statement 12, line 4" });
  await take(staff, "transfer-record", ":popover-open h2", ":popover-open form");
  await submit(staff, "/transfers", { amount: "130.00" });
  await take(staff, "transfer-short", ".head", "[aria-label=Payment]");
  await submit(staff, "/transfers", { amount: "10.00", reference: "Statement 13, line 2" });
  await staff.goto("/console/payments");
  await follow(staff, "Owed to buyers");
  await take(staff, "payments", "h1", "table");
  await staff.goto(order);
  await submit(staff, "/resolutions", { reason: "Paid back by transfer" });
}

async function shipAndRefund({ staff, order }) {
  await staff.goto("/console");
  await take(staff, "today", ".head", "form[action$='/batches']");
  await staff.goto(order);
  await fill(staff, "/shipments", { tracking_no: "00340434161094042557", carrier: "DHL" });
  await take(staff, "ship", ":popover-open h2", ":popover-open form");
  await submit(staff, "/shipments");
  await fill(staff, "/refunds", { amount: "5.00", reason: "The box was dented." });
  await take(staff, "refund", ":popover-open h2", ":popover-open form");
}

async function checkAnImport({ staff }) {
  await staff.goto("/console/files");
  const file = staff.locator("form[action$='/imports/products'] [type=file]");
  await reveal(file);
  await file.setInputFiles({ name: "products.csv", mimeType: "text/csv", buffer: Buffer.from(PRODUCTS) });
  await press(staff, "Check the file");
  await sees(staff, "Trail Socks");
  await take(staff, "import", "h1", "table", "button:text-is('Import')");
}

run(async () => {
  const cluster = await Cluster.start(SETTINGS);
  const leader = await cluster.leader();
  const [staff, buyer] = [await visitor(leader, SCREEN), await visitor(leader, SCREEN)];
  const world = { cluster, staff, buyer, pictures: await artwork(staff) };
  for (const step of [setUpTheShop, publishADrop, placeAnOrder, checkAStatement, recordTransfers, shipAndRefund, checkAnImport]) await step(world);
});
