// From an empty directory to a branded drop on three nodes in production mode, with `init` and the
// console alone; then a buyer on a phone gets one size. Needs a plain build.
//
//   first-drop SCREENSHOTS

const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const { randomUUID } = require("node:crypto");
const fs = require("node:fs");
const { ADMIN, PASSWORD, firstcome, freePorts, place, run, until } = require("./cluster");
const { codeIn, textOf, startRelay } = require("./mail");
const { artwork, createDrop, saveProfile, tenNextWeek } = require("./nordkick");
const { HOSTS, standIn, startStripe } = require("./providers");
const { secondFactor } = require("./second-factor");
const { record, tour } = require("./tour");
const { complaints, follow, logIn, pathOf, sees, submit, visitor } = require("./visitor");

const BUYER = "lena@example.com";
const BERLIN = { country: "DE", recipient: "Lena Vogel", line1: "Beispielweg 7", postcode: "10437", city: "Berlin", phone: "+493023125001" };
// 129.90 and 4.90 for shipping, of which 19 % are tax.
const [TOTAL, TAX] = ["€134.80", "€21.52"];

async function ownerStartsThreeNodes(world) {
  const { relay, stripe, steps } = world;
  const port = await freePorts(6);
  world.nodes = [0, 1, 2].map((n) => ({ url: `http://127.0.0.1:${port + n}` }));
  fs.writeFileSync(`${place.cwd}/stripe.key`, "sk_live_1", { mode: 0o600 });
  const flags = [
    `--dir shop --nodes 3 --name Nordkick --url ${world.nodes[0].url} --port ${port} --peer-port ${port + 3} --backup-dir backups`,
    `--smtp-host 127.0.0.1 --smtp-port ${relay.port} --smtp-tls none --mail-from shop@nordkick.example`,
    `--provider stripe --provider-secret-file stripe.key --provider-client-key pk_live_1 --set payments.stripe.url=${stripe.url}`,
    // A busy machine should not cause elections of its own.
    "--set raft.election_min=1500ms --set raft.election_max=2500ms",
  ];
  // Without the variables that the other tests have: the directory must be all that it needs.
  const bare = { cwd: place.cwd, env: process.env };
  const { start } = JSON.parse(firstcome(`init --json ${flags.join(" ")}`, undefined, bare));
  steps.push("firstcome init");
  assert.match(fs.readFileSync(`${place.cwd}/shop/cluster.toml`, "utf8"), /production = true/);

  const log = `${place.cwd}/nodes.log`;
  for (const command of start) {
    const file = fs.openSync(log, "a");
    const nodes = spawn("sh", ["-c", `exec ${command}`], { ...bare, stdio: ["ignore", file, file] });
    process.on("exit", () => nodes.kill("SIGKILL"));
    steps.push(command.replace(/^\S+/, "firstcome"));
  }
  [, world.link] = await until("a node prints a link", () => fs.readFileSync(log, "utf8").match(/"url":"([^"]+\/setup\?token=[\w-]+)"/));
  for (const { url } of world.nodes) await until("a node is ready", async () => (await fetch(`${url}/readyz`)).ok);
}

async function ownerSetsUpTheDrop(world) {
  const { nodes, link, steps } = world;
  const page = await visitor(nodes[0]);
  const pictures = await artwork(page);
  await tour(nodes[0], [["setup", undefined, [["admin", link]]]]);
  const count = (request) => request.method() === "POST" && !request.url().includes("/uploads/") && steps.push(`the form ${new URL(request.url()).pathname}`);
  page.on("request", count);

  await page.goto(link);
  await submit(page, "/setup", { name: "Ida Berg", email: ADMIN, phone: "+49 30 23125 000", password: PASSWORD });
  await page.click("#seller a");
  await page.waitForURL("/console/shop/legal");
  await follow(page, "Look");
  await saveProfile(page, pictures);
  await sees(page, "Saved");
  await follow(page, "Sales");
  await follow(page, "New drop");
  await createDrop(page, pictures, [["41", 8], ["42", 12], ["43", 1]], { opens_at: tenNextWeek(), waitlist: true });
  await page.waitForURL("/console/sales/*");

  page.off("request", count);
  // A busy node has the script send a password again, which is no step of the owner's.
  const taken = steps.filter((step, n) => step !== steps[n - 1]);
  console.log(`${taken.length} steps, each a command or a form:\n  ${taken.join("\n  ")}`);
  assert.equal(taken.length, 8, "two commands, the first admin, the four pages of the shop, and the drop");
  Object.assign(world, { owner: page, sale: pathOf(page).replace("/console", "") });

  // The browsers of a tour share this login, and could not both renew it.
  firstcome(`login --email ${ADMIN} --password-file - --url ${nodes[0].url}`, PASSWORD);
  firstcome(`settings set access_token_seconds=3600 --url ${nodes[0].url}`);
  await page.context().clearCookies();
  await logIn(page, ADMIN, `/console${world.sale}`);
}

async function everyNodeHasTheDrop(world) {
  for (const { url } of world.nodes) {
    const read = (path) => until(path, async () => {
      const answer = await fetch(`${url}/v1${path}?consistency=linearizable`);
      return answer.ok && answer;
    });
    const sale = await (await read(world.sale)).json();
    assert.equal(new Date(sale.opens_at).toLocaleTimeString("en-GB", { timeZone: "Europe/Berlin" }), "10:00:00");
    assert.deepEqual(sale.variants.map(({ options, stock }) => [options.Size, stock.available]), [["41", 8], ["42", 12], ["43", 1]]);
    world.product = `/products/${sale.product_id}`;
    const { images } = await (await read(world.product)).json();
    assert.equal(images.length, 2);
    for (const image of images) assert.equal((await fetch(url + image.url)).headers.get("content-type"), "image/jpeg");
  }
}

async function ownerSendsATestMail({ owner, relay }) {
  await owner.goto("/console/checklist");
  await submit(owner, "/console/checklist");
  await until("the test mail", () => relay.mails.find((mail) => mail.includes(`To: ${ADMIN}`)));
  // Only the owner can say that the DNS records are there, and what the relay's quota is.
  assert.match((await owner.locator("#mail li").allInnerTexts()).join("\n"), /^Set up SPF, DKIM and DMARC.*\nOne message to buyers.*$/);
  for (const item of ["backups", "shop", "seller", "legal_pages", "timers"]) await owner.waitForSelector(`#${item} .is-succeeded`);
  await record(owner, "console-test-mail");
}

async function buyerGetsReady(world) {
  const { nodes, relay, sale } = world;
  const page = (world.buyer = await visitor(nodes[1], { viewport: { width: 390, height: 664 }, timezoneId: "Europe/Berlin", hosts: HOSTS }));
  await standIn(page);
  await page.goto("/");
  await page.click(`a[href="${sale}"]`);
  for (const text of [/10:00 CES?T/, TOTAL, "1 per customer"]) await sees(page, text);
  await page.waitForFunction(() => document.querySelector(".slides img").naturalWidth > 0);
  await page.getByRole("radio", { name: /^42/ }).check();
  await page.getByRole("button", { name: "Remind me" }).waitFor();
  await page.click("[data-step=login] a");
  await page.click("main summary");
  await follow(page, "I have no account yet");
  await submit(page, "/sign-up", { email: BUYER });
  const mail = await until("a mail with a code", () => relay.mails.find((mail) => mail.includes(`To: ${BUYER}`)));
  await submit(page, "/sign-up", { code: codeIn(mail), name: BERLIN.recipient, phone: BERLIN.phone, password: PASSWORD });
  await page.click("[data-step=address] a");
  await submit(page, "/addresses", BERLIN);
  await until("nothing is missing", async () => (await page.locator("#ready li.done").count()) === 3);
  await record(page, "shop-ready");
}

async function pagesBeforeTheOpening({ nodes, owner, sale, product }) {
  const mistakes = (page) => submit(page, "/console/drops", { name: "Fjell Runner Moss", price: "12.345", units: "5", opens_at: "2029-03-25T02:30" });
  await tour(nodes[0], [
    ["shop", undefined, [
      ["home", "/"],
      ["countdown", sale],
      ["sign-up", "/sign-up", (page) => submit(page, "/sign-up", { email: `${randomUUID()}@example.com` })],
      ["terms", "/legal/terms"],
      ["seller", "/legal/seller"],
      ["not-found", "/nowhere", undefined, 404],
    ]],
    ["console", await owner.context().storageState(), [
      ["today", "/console"],
      ["shop", "/console/shop"],
      ...["payment", "delivery", "legal"].map((name) => [`shop-${name}`, `/console/shop/${name}`]),
      ["new-drop", "/console/drops/new"],
      ["new-drop-refused", "/console/drops/new", mistakes],
      ["variants", `/console${product}`],
      ["edit", `/console${product}/edit`],
      ["new-sale", `/console/sales/new?product_id=${product.split("/").pop()}`],
      ["pictures", "/console/pictures"],
      ["checklist", "/console/checklist"],
    ]],
  ]);
}

async function secondSizeIsRefused(page, code = "limit_reached") {
  await page.getByRole("radio", { name: /^41/ }).check();
  await page.click("[data-buy]");
  await page.waitForSelector(`[data-code=${code}]`);
}

async function buyerGetsOneSize(world) {
  const { nodes, relay, stripe, sale, buyer: page } = world;
  // A week passes: production has no test clock.
  firstcome(`sale update ${sale.split("/").pop()} --opens-at now --url ${nodes[0].url}`);
  await page.click("[data-buy]");
  for (const text of ["Reserved for you", "Size: 42", TOTAL]) await sees(page, text);
  world.order = pathOf(page);
  await record(page, "shop-won");
  await page.goto(sale);
  await secondSizeIsRefused(page, "already_holding");

  await page.goto(world.order);
  await page.click("text=Pay by card");
  await page.click("#checkout button");
  await page.waitForSelector("h1:text-is('Paid')");
  assert.deepEqual(stripe.captured, [13_480]);
  await page.goto(sale);
  await secondSizeIsRefused(page);

  const mail = await until("the confirmation", () => relay.mails.find((mail) => /^Subject: .*is paid/m.test(mail)));
  assert(mail.includes(`To: ${BUYER}`));
  const text = textOf(mail);
  for (const line of [/Size: 42/, /Shipping.*€4\.90/, `Total.*${TOTAL}`, TAX, /10437 Berlin/, /Nordkick GmbH/, /\/legal\/returns/]) assert.match(text, new RegExp(line));
}

async function pagesAfterTheOpening({ nodes, owner, buyer, sale, order }) {
  // The buyer's node has seen the payment; another may lag.
  await tour(nodes[1], [
    ["shop", await buyer.context().storageState(), [
      ["sale", sale],
      ["second-size", sale, secondSizeIsRefused],
      ["order", order],
      ["receipt", `${order}/receipt`],
      ["address", "/account", (page) => page.click("main summary")],
    ]],
    ["console", await owner.context().storageState(), [["sale", `/console${sale}`], ["order", `/console${order}`]]],
  ]);
}

run(async () => {
  const world = { relay: await startRelay(), stripe: await startStripe(), steps: [] };
  for (const step of [
    ownerStartsThreeNodes,
    ownerSetsUpTheDrop,
    everyNodeHasTheDrop,
    ownerSendsATestMail,
    pagesBeforeTheOpening,
    buyerGetsReady,
    buyerGetsOneSize,
    pagesAfterTheOpening,
    secondFactor,
  ]) {
    console.time(step.name);
    await step(world);
    console.timeEnd(step.name);
  }
  assert.deepEqual([...complaints], []);
});
