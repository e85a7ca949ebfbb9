// docs/operate/going-live.md on three bare hosts, and then what may happen to them. It prints the
// seconds that the page publishes. Needs root, and a plain build.
//
//   hosts [SCREENSHOTS]

const assert = require("node:assert/strict");
const { setTimeout: pause } = require("node:timers/promises");
const fs = require("node:fs");
const { ADMIN, PASSWORD, PHONE, run, until } = require("./cluster");
const { codeIn, startRelay } = require("./mail");
const { OUTSIDE, enterNamespaces, expose, sh, startHosts, startPebble } = require("./network");
const { HOSTS, standIn, startStripe } = require("./providers");
const { sees, submit, visitor } = require("./visitor");

const SHOP = { url: "https://shop.example" };
const BUYER = "lena@example.com";
const INIT = `firstcome init --url ${SHOP.url} --address 10.77.0.1 --accept-acme-terms --set tls.acme.url=https://${OUTSIDE}:14000/dir --set beacon.relays=`;
const tokensIn = (text) => text.match(/fcj_[\w-]+(?=\s)/g) ?? [];
const tab = () => visitor(SHOP, { hosts: ["shop.example", ...HOSTS] });
const serving = ({ hosts, pebble }) => Promise.all(hosts.map((host) => until(`${host.name} is ready`, async () => (await host.get("/readyz", pebble.root)).status === 200)));

async function timed(what, work) {
  const since = performance.now();
  await work();
  console.log(`${what}: ${((performance.now() - since) / 1000).toFixed(1)} s`);
}

async function mistakesLeaveNothing({ hosts: [first] }) {
  await first.refuses(INIT.replace("shop.example", "typo.example"), /typo.example has no address: add a DNS record/);
  await first.refuses(INIT.replace("--accept-acme-terms", ""), /add --accept-acme-terms/);
  await first.refuses("firstcome join", /not a token/, "hello");
  await first.refuses("ls /etc/firstcome || id firstcome", /no such user/);
}

async function threeCommands(world) {
  const [first, ...others] = world.hosts;
  let printed = "";
  await timed("three commands and two mistakes, until every host serves HTTPS", async () => {
    const init = first.run(INIT, "", (all) => (printed = all));
    const tokens = await Promise.race([init, until("two tokens", () => tokensIn(printed).length === 2 && tokensIn(printed))]);
    await others[0].run("firstcome join", tokens[0]);
    await until("init names the missing host", () => /Waiting: 10.77.0.3 does not answer on port 80/.test(printed));
    await others[1].refuses("firstcome join", /another host has used this token/, tokens[0]);
    await others[1].refuses("firstcome join --address 10.77.0.100", /cannot reach this host at 10.77.0.100:7410/, tokens[1]);
    await others[1].refuses("ls /etc/firstcome", /No such file/);
    assert.match(await others[1].run("firstcome join", tokens[1]), /The voters are n1, n2, n3/);
    [world.link] = (await init).match(/https:\S+setup\?token=\S+/);
    await serving(world);
  });
  assert.match(printed, /Copy \/etc\/firstcome\/master.key/);
  assert.equal(await first.run("ps -o user:20= -C firstcome"), "firstcome");
  await first.run("systemd-analyze security --threshold=25 firstcome@n1");
  assert.equal(sh("curl -s --noproxy '*' -o /dev/null -w '%{redirect_url}' http://shop.example/a?b"), `${SHOP.url}/a?b`);
  assert.equal((await first.get("/metrics", world.pebble.root)).status, 404);
}

async function ownerConnects(world) {
  const { hosts, pebble, relay, stripe } = world;
  fs.writeFileSync(`${process.env.SCRATCH}/root.pem`, pebble.root);
  sh("mkdir -p .pki/nssdb; certutil -d sql:.pki/nssdb -N --empty-password; certutil -d sql:.pki/nssdb -A -t C,, -n pebble -i root.pem");
  const page = await tab();
  await page.goto(world.link);
  await submit(page, "/setup", { name: "Ida Berg", email: ADMIN, phone: PHONE, password: PASSWORD });
  await hosts[1].run(`firstcome connection set smtp --host ${OUTSIDE} --port ${await expose(relay.port)} --tls implicit --from shop@shop.example`);
  const url = `https://${OUTSIDE}:${await expose(new URL(stripe.url).port)}`;
  await hosts[2].run(`firstcome connection set stripe --client-key pk_live_1 --secret-file - --api-url ${url}`, "sk_live_1\n");
  await until("the admin is told", () => relay.mails.some((mail) => mail.includes("The connection stripe")));
  for (const host of hosts) await host.run(`firstcome login --email ${ADMIN} --password-file -`, PASSWORD);
  for (const name of ["connections", "cluster", "checklist"]) {
    await page.goto(`/console/${name}`);
    if (process.argv[2]) await page.screenshot({ path: `${process.argv[2]}/${name}.png`, fullPage: true });
  }
  await page.close();
}

async function newSale([host]) {
  await host.run("firstcome shop set --tax 0");
  const product = await host.read("firstcome product create -q --name Lamp --price 25EUR --stock 5 --no-shipping");
  return `/sales/${await host.read(`firstcome sale create -q --product ${product} --title Lamp --units 5 --opens-at now`)}`;
}

async function buyerPays(world) {
  const { hosts, relay, stripe } = world;
  const page = await tab();
  await standIn(page);
  await page.goto("/sign-up");
  await submit(page, "/sign-up", { email: BUYER });
  const mail = await until("a code", () => relay.mails.find((mail) => mail.includes(`To: ${BUYER}`)));
  await submit(page, "/sign-up", { code: codeIn(mail), name: "Lena Vogel", phone: PHONE, password: PASSWORD });
  await page.goto(await newSale(hosts));
  await page.click("[data-buy]");
  await page.click("text=Pay by card");
  await page.click("#checkout button");
  await until("the money is taken", () => stripe.captured.length);
  await sees(page, "Paid");
  assert.deepEqual(stripe.captured, [2500]);
  world.cookies = await page.context().storageState();
  await page.close();
}

async function buy(page) {
  await page.click("[data-buy]");
  await page.getByText("Reserved for you").waitFor({ timeout: 240_000 });
}

/** Opens a new sale at this host, makes the fault, and acts at once. */
async function during(world, host, what, fault, act = buy) {
  await serving(world);
  const [sale, others] = [await newSale(world.hosts), world.hosts.filter((it) => it !== host)];
  const page = await visitor(SHOP, { hosts: ["shop.example"], storageState: world.cookies });
  for (const { address } of others) sh(`ip route add unreachable ${address}`);
  const [stream] = await Promise.all([page.waitForResponse(/\/events/), page.goto(sale)]);
  assert.equal((await stream.serverAddr()).ipAddress, host.address);
  for (const { address } of others) sh(`ip route del unreachable ${address}`);
  const isLeader = JSON.parse(await host.read("firstcome cluster status --json")).leader === host.name;
  await timed(`${host.name}, ${isLeader ? "the leader" : "a follower"}, ${what}`, async () => {
    await fault(others.map((it) => it.address));
    await act(page, sale.split("/").pop());
  });
  world.cookies = await page.context().storageState();
  await page.close();
}

async function hostsFail(world) {
  for (const host of world.hosts) {
    const unit = `firstcome@${host.name}`;
    await during(world, host, "is killed", () => host.run(`systemctl kill --signal KILL ${unit}; systemctl stop ${unit}`));
    await host.run(`systemctl start ${unit}`);
  }
  for (const host of world.hosts) {
    await during(world, host, "is cut off from its peers", (peers) => host.loses(peers));
    await assert.rejects(host.get("/", world.pebble.root), { code: "ECONNREFUSED" });
    host.loses([]);
  }
  const [host, other] = world.hosts;
  await during(world, host, "is drained", () => other.run(`firstcome node drain ${host.name} --yes`));
  await assert.rejects(host.get("/", world.pebble.root), { code: "ECONNREFUSED" });
  await other.run(`firstcome node undrain ${host.name}`);
  const silence = (peers) => host.loses([...peers, OUTSIDE]);
  await during(world, host, "is silent", silence);
  host.loses([]);
  await during(world, host, "is silent, and a page that only watches shows a pause", silence, async (page, sale) => {
    await until("the sale is paused", () => other.run(`firstcome sale pause ${sale}`));
    await page.waitForSelector("[data-state=paused]", { timeout: 240_000 });
  });
  host.loses([]);
}

async function lastHostShowsTheOutage(world) {
  const [last, ...others] = world.hosts;
  await serving(world);
  for (const host of others) await host.run(`systemctl stop firstcome@${host.name}`);
  await last.run(`systemctl stop firstcome@${last.name}; systemctl --no-block start firstcome@${last.name}`);
  await until("the outage shows", async () => (await last.get("/readyz", world.pebble.root)).body.includes("no leader"));
  for (const host of others) await host.run(`systemctl --no-block start firstcome@${host.name}`);
  await serving(world);
}

async function renewalUnderLoad({ hosts, pebble }) {
  const seen = new Map(hosts.map((host) => [host, new Set()]));
  let requests = 0;
  const load = async (host) => {
    while (seen.get(host).size < 3) {
      const { status, serialNumber, body } = await host.get("/v1/sales", pebble.root);
      assert.equal(status, 200, body);
      seen.get(host).add(serialNumber);
      requests++;
      // Two of these loops stay below a host's limit of 50 reads a second.
      await pause(50);
    }
  };
  const renew = async () => {
    await until("all show the first one", () => hosts.every((host) => seen.get(host).size));
    await hosts[0].run("firstcome certs renew");
    await until("all show the second one", () => hosts.every((host) => seen.get(host).size === 2));
    const orders = () => sh("grep -c 'Added order' pebble.log");
    const [before, renewed] = [orders(), hosts[1].run("firstcome certs renew")];
    await until("the order has begun", () => orders() !== before);
    await Promise.all([renewed, hosts[2].run("firstcome cluster transfer-leader")]);
  };
  await Promise.all([renew(), ...hosts.map(load), ...hosts.map(load)]);
  console.log(`two renewals, one across a change of leader: ${requests} requests, none failed`);
}

async function firstHostIsWiped(world) {
  const [first, second] = world.hosts;
  await first.run("systemctl stop firstcome@n1; rm -r /var/lib/firstcome; systemctl --no-block start firstcome@n1");
  await until("it forms no cluster", async () => (await first.run("journalctl -u firstcome@n1")).includes("forms no cluster"));
  await first.refuses(INIT, /does not found a second shop/);
  const [token] = tokensIn(`${await second.run("firstcome cluster invite")}\n`);
  assert.match(await first.run("firstcome join", token), /n1 had this address.*joined as n4. The voters are n2, n3, n4/s);
  first.name = "n4";
  await serving(world);
  await until("the admin is told", () => world.relay.mails.some((mail) => mail.includes("A host has joined")));
  for (const host of world.hosts) assert.doesNotMatch(await host.run("journalctl"), /fcj_|sk_live|PRIVATE KEY/);
}

async function damagedHostRepairsItself(world) {
  const [, second, third] = world.hosts;
  const pid = () => third.run("systemctl show --property MainPID firstcome@n3");
  const before = await pid();
  await third.run("truncate --size 8192 /var/lib/firstcome/n3/state.redb");
  await until("it has rejoined", async () => /disk: n3 .*repaired itself/.test(await second.run("firstcome doctor || true")));
  await until("it votes again", async () => /3 of 3 voters available/.test(await second.run("firstcome doctor || true")));
  await serving(world);
  await until("the admin is told", () => world.relay.mails.some((mail) => mail.includes("data_damaged")));
  assert.equal(await pid(), before);
}

async function authorityIsDown(world) {
  const [, host] = world.hosts;
  const hasAlarm = async () => (await host.try("firstcome alarm list")).out.includes("cert_renewal");
  await world.pebble.stop();
  for (let failures = 1; failures <= 3; failures++) {
    await host.refuses("firstcome certs renew", /cannot call 10.77.0.100/);
    assert.equal(await hasAlarm(), failures === 3);
  }
  await serving(world);

  // The new authority does not know the account, so the shop makes another.
  // Certificates that last 30 s are renewed unasked, and a failure then raises the alarm at once.
  world.pebble = await startPebble(30);
  await host.run("firstcome certs renew");
  const serial = async () => (await host.get("/livez", world.pebble.root)).serialNumber;
  const first = await until("the new certificate", serial);
  assert(!(await hasAlarm()));
  await until("its renewal", async () => (await serial()) !== first);
  await world.pebble.stop();
  await until("the alarm", hasAlarm);
  await serial();
}

enterNamespaces();
run(async () => {
  const world = { hosts: await startHosts(), pebble: await startPebble(90 * 86_400), relay: await startRelay(), stripe: await startStripe() };
  try {
    for (const step of [mistakesLeaveNothing, threeCommands, ownerConnects, buyerPays, renewalUnderLoad, hostsFail, lastHostShowsTheOutage, firstHostIsWiped, damagedHostRepairsItself, authorityIsDown]) await step(world);
  } catch (error) {
    for (const host of world.hosts) console.error((await host.try("journalctl -n 25 -o cat")).out);
    throw error;
  }
});
