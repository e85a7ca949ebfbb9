// A shop on three hosts that nobody watches. Each fault must reach the admin in one useful mail. Then
// the hosts are lost, and docs/runbook/restore.md brings the shop back on three others.
// Needs root, a plain build, and SeaweedFS (`weed`).
//
// Three waits of two minutes are real, so the other steps run during them.
//
//   unattended [SCREENSHOTS]

const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const { setTimeout: pause } = require("node:timers/promises");
const { ADMIN, PASSWORD, PHONE, freePorts, run, until } = require("./cluster");
const { codeIn, htmlOf, startRelay, subjectOf, textOf } = require("./mail");
const { OUTSIDE, bootHosts, enterNamespaces, expose, pointNameAt, sh, startHosts, startPebble } = require("./network");
const { HOSTS, standIn, startStripe } = require("./providers");
const { DESK_SIZE, PHONE_SIZE, logIn, sees, submit, visitor } = require("./visitor");

const { SCRATCH } = process.env;
const SCREENSHOTS = process.argv[2];
const SHOP = { url: "https://shop.example" };
const BUYER = "lena@example.com";
const SETTINGS = [`tls.acme.url=https://${OUTSIDE}:14000/dir`, "beacon.relays=", "backup.every=5s", "disk.low=128MiB"];
const INIT = `firstcome init --url ${SHOP.url} --address 10.77.0.1 --accept-acme-terms --set ${SETTINGS.join(" --set ")}`;
const NEW_HOSTS = [4, 5, 6];
const RESTORE = "firstcome init --key-id id --secret-file /root/s3.secret --key-file /root/master.key --address 10.77.0.4 --connections keep";
/** How long an alarm that a restart could raise must last before it is mailed. */
const RESTART_TIME_MS = 120_000;
/** Renewed after 80 s: later than the restore and the change of DNS, and before the last wait ends. */
const SHORT_CERTIFICATE_SECONDS = 120;

const tokensIn = (text) => text.match(/fcj_[\w-]+(?=\s)/g) ?? [];
// The authority changes its root on the way. `serving` checks the certificates.
const tab = () => visitor(SHOP, { hosts: ["shop.example", ...HOSTS], ignoreHTTPSErrors: true });
const serving = ({ hosts, pebble }) => Promise.all(hosts.map((host) => until(`${host.name} is ready`, async () => (await host.get("/readyz", pebble.root)).status === 200)));
const healthy = (host) => until("doctor finds nothing", async () => /3 of 3 voters available.*no alarms/s.test(await host.run("firstcome doctor")));
const logInAt = (host) => host.run(`firstcome login --email ${ADMIN} --password-file -`, PASSWORD);
const pauseUntil = (time) => pause(Math.max(0, time - Date.now()));

/** The leader, and then the followers. */
async function byRole({ hosts }) {
  const { leader } = JSON.parse(await hosts[0].read("firstcome cluster status --json"));
  return [hosts.find((host) => host.name === leader), ...hosts.filter((host) => host.name !== leader)];
}

/** The scheduled backups that a listing names, the newest first. */
function backupsIn(listing) {
  const found = listing.matchAll(/(n\d+)\.([\d-]+)T([\d-]+\.\d+Z)(\.\d+)?\.backup(?=\s|<|$)/g);
  const all = [...found].map(([file, node, day, clock]) => ({ file, node, at: Date.parse(`${day}T${clock.replaceAll("-", ":")}`) }));
  return all.sort((a, b) => b.at - a.at);
}

/** The bucket `shop` on SeaweedFS. It keeps its files and its port across a restart. */
class Bucket {
  static async create() {
    const bucket = Object.assign(new Bucket(), { port: await freePorts(8) });
    const user = { name: "shop", credentials: [{ accessKey: "id", secretKey: "secret" }], actions: ["Admin"] };
    fs.writeFileSync(`${SCRATCH}/s3.json`, JSON.stringify({ identities: [user] }));
    fs.mkdirSync(`${SCRATCH}/weed`);
    bucket.start();
    return bucket;
  }

  start() {
    const flags = `server -dir=weed -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=256 -volume.max=32
      -volume.minFreeSpace=0 -filer.localSocket=filer.sock -s3 -s3.config=s3.json -s3.localSocket=s3.sock -s3.port.iceberg=0`.split(/\s+/);
    for (const [index, server] of ["s3", "master", "volume", "filer"].entries()) {
      const port = this.port + 2 * index;
      flags.push(`-${server}.port=${port}`, `-${server}.port.grpc=${port + 1}`);
      // SeaweedFS always makes these sockets in /tmp.
      process.on("exit", () => fs.rmSync(`/tmp/seaweedfs-${server}-grpc-${port + 1}.sock`, { force: true }));
    }
    const log = fs.openSync(`${SCRATCH}/weed.log`, "a");
    this.process = spawn("weed", flags, { cwd: SCRATCH, stdio: ["ignore", log, log] });
  }

  stop = () => this.process.kill("SIGKILL") && once(this.process, "exit");

  request(path, flags = "") {
    const signed = "--aws-sigv4 aws:amz:us-east-1:s3 --user id:secret -H x-amz-content-sha256:UNSIGNED-PAYLOAD";
    return sh(`curl -sSf --max-time 5 --noproxy '*' ${signed} ${flags} http://127.0.0.1:${this.port}/shop${path}`);
  }

  backups = () => backupsIn(this.request(""));
}

/** Waits until one of these hosts has a backup from after `since`, both locally and in the bucket. Returns the latter. */
async function nextBackup({ bucket }, hosts, since = Date.now()) {
  const isNew = ({ node, at }) => at > since && hosts.some((host) => host.name === node);
  const listings = () => Promise.all(hosts.map((host) => host.run("ls /var/backups/firstcome")));
  await until("a local backup", async () => backupsIn((await listings()).join("\n")).some(isNew));
  return until("a backup in the bucket", () => bucket.backups().find(isNew));
}

const alarmMails = ({ relay }) => relay.mails.filter((mail) => /^(Alarm|All clear) at /.test(subjectOf(mail)));
/** The alarm and the node that a mail is about, such as "disk_low, n2". */
const labelOf = (mail) => subjectOf(mail).match(/\(([^(]+)\)$/)[1];

/** Waits for the mail about an alarm, which must give this cause, remedy and page of the runbook. */
async function mailed(world, label, { cause, remedy, page }) {
  const mail = await until(`a mail about ${label}`, () => alarmMails(world).find((mail) => labelOf(mail) === label));
  assert(mail.includes(`To: ${ADMIN}`), mail);
  assert.match(textOf(mail), new RegExp(`\\(${label}\\)\\s+.*Cause: .*${cause}.*\\s+.*What to do: ${remedy}.*\\s+.*Manual: \\S*/manual/runbook/${page}`));
  assert(fs.existsSync(`${__dirname}/../../docs/runbook/${page}.md`), page);
  world.expected.push(label);
  return mail;
}

/** No alarm was mailed twice, and none but those that `mailed` has waited for. */
function noOtherMail(world) {
  const mails = alarmMails(world);
  assert.deepEqual(mails.map(labelOf).sort(), world.expected.toSorted(), mails.map(textOf).join("\n"));
}

/** Waits until the mails about a fault that began at `since` are almost due. None may come earlier. */
async function quietUntilDue(world, since) {
  const early = since + RESTART_TIME_MS - 5000;
  if (Date.now() > early) return;
  await pauseUntil(early);
  noOtherMail(world);
}

async function threeCommands(world) {
  const [first, ...others] = world.hosts;
  // The data has a small disk of its own, which can be filled without breaking the backups.
  for (const host of world.hosts) await host.run("mkdir /var/lib/firstcome; mount -t tmpfs -o size=512m,mode=755 tmpfs /var/lib/firstcome");
  let printed = "";
  const init = first.run(INIT, "", (all) => (printed = all));
  const tokens = await Promise.race([init, until("two tokens", () => tokensIn(printed).length === 2 && tokensIn(printed))]);
  // Both join at once, so either may become n2.
  const join = async (host, index) => (host.name = (await host.run("firstcome join", tokens[index])).match(/joined as (n\d)/)[1]);
  await Promise.all(others.map(join));
  [world.link] = (await init).match(/https:\S+setup\?token=\S+/);
  world.savedKey = await first.run("base64 /etc/firstcome/master.key");
  await serving(world);
}

async function doctorNeedsNoLogin(world) {
  await Promise.all(world.hosts.map(healthy));
}

async function ownerConnects(world) {
  const { hosts, relay, stripe, bucket } = world;
  world.admin = await tab();
  await world.admin.goto(world.link);
  await submit(world.admin, "/setup", { name: "Ida Berg", email: ADMIN, phone: PHONE, password: PASSWORD });
  await world.admin.goto("about:blank");
  // Root still needs no login once there is an admin.
  await doctorNeedsNoLogin(world);
  await hosts[0].run(`firstcome connection set smtp --host ${OUTSIDE} --port ${await expose(relay.port)} --tls implicit --from shop@shop.example`);
  const stripeUrl = `https://${OUTSIDE}:${await expose(new URL(stripe.url).port)}`;
  await hosts[1].run(`firstcome connection set stripe --client-key pk_live_1 --secret-file - --api-url ${stripeUrl}`, "sk_live_1\n");
  await until("the bucket is created", () => bucket.request("", "-X PUT -w %{http_code}"));
  world.bucketUrl = `https://${OUTSIDE}:${await expose(bucket.port)}/shop/eu`;
  await hosts[2].run(`firstcome connection set backup --bucket-url ${world.bucketUrl} --key-id id --secret-file -`, "secret\n");
  await Promise.all([nextBackup(world, hosts, 0), ...hosts.map(logInAt)]);
  await until("the admin is told", () => relay.mails.some((mail) => mail.includes("The connection backup")));
}

/** As in docs/runbook/maintenance.md. A late mail would show during the next wait. */
async function rollingRestartSendsNoMail(world) {
  const before = world.relay.mails.length;
  for (const host of world.hosts) {
    await host.run(`firstcome node drain ${host.name} --yes && systemctl restart firstcome@${host.name}`);
    await healthy(host);
  }
  assert.deepEqual(world.relay.mails.slice(before).map(subjectOf), []);
  noOtherMail(world);
}

async function newSale(host, title) {
  await host.run("firstcome shop set --tax 0");
  const product = await host.read(`firstcome product create -q --name ${title} --price 25EUR --stock 9 --no-shipping`);
  return { product, id: await host.read(`firstcome sale create -q --product ${product} --title ${title} --units 5 --opens-at now`) };
}

async function buyerOrders({ relay }, host) {
  const page = await tab();
  await page.goto("/sign-up");
  await submit(page, "/sign-up", { email: BUYER });
  const mail = await until("a code", () => relay.mails.find((mail) => mail.includes(`To: ${BUYER}`)));
  await submit(page, "/sign-up", { code: codeIn(mail), name: "Lena Vogel", phone: PHONE, password: PASSWORD });
  await page.goto(`/sales/${(await newSale(host, "Lamp")).id}`);
  await page.click("[data-buy]");
  await sees(page, "Reserved for you");
  await page.close();
}

async function takeScreenshots({ admin }, mail) {
  fs.mkdirSync(SCREENSHOTS, { recursive: true });
  const reader = await tab();
  await reader.setContent(htmlOf(mail));
  for (const [width, size] of Object.entries({ desktop: DESK_SIZE, phone: PHONE_SIZE })) {
    const shoot = (page, name) => page.screenshot({ path: `${SCREENSHOTS}/${name}-${width}.png`, fullPage: true });
    for (const page of [admin, reader]) await page.setViewportSize(size);
    await shoot(reader, "alarm-mail");
    for (const path of ["console", "console/orders", "console/connections", "console/checklist"]) {
      await admin.goto(`/${path}`);
      await admin.waitForSelector("aside.alarms");
      await shoot(admin, path.replace("/", "-"));
    }
  }
  await reader.close();
}

/** Three more faults happen during the wait. The full disk is a follower's, because a leader would hand over, and the wait would start again. */
async function hostIsKilled(world) {
  const [leader, follower, killed] = await byRole(world);
  const [unit, since] = [`firstcome@${killed.name}`, Date.now()];
  await killed.run(`systemctl kill --signal KILL ${unit}; systemctl stop ${unit}`);
  await buyerOrders(world, leader);

  await follower.run("fallocate --length $(($(df --output=avail -k /var/lib/firstcome | tail -1) - 65536))K /var/lib/firstcome/ballast");
  const mail = await mailed(world, `disk_low, ${follower.name}`, { cause: "\\d+ MiB are free", remedy: "Make room", page: "disk-low" });

  await world.bucket.stop();
  await mailed(world, "backup_stale", { cause: `${follower.name} cannot make a backup in .*${OUTSIDE}`, remedy: "Repair the directory or the bucket", page: "backups-fail" });

  await world.pebble.stop();
  for (let failures = 0; failures < 3; failures++) await leader.refuses("firstcome certs renew", /cannot call 10.77.0.100/);
  await mailed(world, "cert_renewal", { cause: `cannot call ${OUTSIDE}`, remedy: "Repair the cause", page: "https" });

  await world.admin.goto("/console");
  await sees(world.admin, "A node is down");
  if (SCREENSHOTS) await takeScreenshots(world, mail);
  await world.admin.close();
  await follower.run("rm /var/lib/firstcome/ballast");
  world.bucket.start();

  await quietUntilDue(world, since);
  await mailed(world, `member_down, ${killed.name}`, { cause: killed.address, remedy: "Start it", page: "node-down" });
  noOtherMail(world);
  await killed.run(`systemctl start ${unit}`);
  await serving(world);
  world.killed = killed;
}

/** Waits for the next backup of these hosts, and puts the two saved keys on the first new host. */
async function prepareRestore(world, hosts) {
  await nextBackup(world, hosts);
  await world.newHosts[0].run("umask 077; cat >/root/s3.secret", "secret\n");
  await world.newHosts[0].run("umask 077; base64 -d >/root/master.key", world.savedKey);
}

async function keepIsRefused(world, hosts) {
  const [host] = world.newHosts;
  await prepareRestore(world, hosts);
  await host.refuses(`${RESTORE} --from ${world.bucketUrl}`, /this shop still answers: .*10\.77\.0\.[123]/);
  await host.run("test ! -e /etc/firstcome && test ! -e /var/lib/firstcome");
}

async function leaderIsCutOff(world) {
  const [leader, ...others] = await byRole(world);
  assert.notEqual(leader, world.killed, "its member_down was mailed today");
  const since = Date.now();
  leader.loses([...others.map((host) => host.address), ...NEW_HOSTS.map((number) => `10.77.0.${number}`)]);
  Object.assign(world, { isolated: leader, hosts: others });
  await until("a new leader", async () => (await byRole(world))[0]);
  world.sale = await newSale(others[0], "Chair");
  world.changedAt = Date.now();
  world.newHosts = await bootHosts(NEW_HOSTS);
  await keepIsRefused(world, others);

  await quietUntilDue(world, since);
  await mailed(world, "no_quorum", { cause: "leader", remedy: "Start the missing nodes, or repair the network", page: "no-leader" });
  await mailed(world, `member_down, ${leader.name}`, { cause: leader.address, remedy: "Start it", page: "node-down" });
  noOtherMail(world);
  await leader.run(`systemctl stop firstcome@${leader.name}; systemctl --no-block start firstcome@${leader.name}`);
  await until("it runs again", async () => (await leader.try("firstcome doctor")).out.includes("alarm no_quorum"));
  world.restartedAt = Date.now();
}

/** The new certificate is short-lived, so that the restored shop has to renew it unasked. */
async function authorityIsBack(world) {
  await pointNameAt(world.hosts);
  world.pebble = await startPebble(SHORT_CERTIFICATE_SECONDS);
  // The new authority does not know the account, so the same order has to replace it.
  await world.hosts[0].run("firstcome certs renew");
  await serving(world);
  world.serialNumber = (await world.hosts[0].get("/livez", world.pebble.root)).serialNumber;
}

/** Two hosts are destroyed. The third stays cut off from all others, old and new, until its wait is over. */
async function allHostsAreLost(world) {
  await prepareRestore(world, world.hosts);
  noOtherMail(world);
  for (const host of world.hosts) host.destroy();
  world.hosts = world.newHosts;
}

async function threeCommandsRestore(world) {
  const [first, ...others] = world.hosts;
  const printed = await first.run(`${RESTORE} --from ${world.bucketUrl}`);
  assert.match(printed, /This host's node is n4.*The shop is closed/s);
  const tokens = tokensIn(printed);
  await others[0].run("firstcome join", tokens[0]);
  assert.match(await others[1].run("firstcome join", tokens[1]), /The voters are n4, n5, n6/);
  await pointNameAt(world.hosts);
  await first.refuses("firstcome doctor", /3 of 3 voters available.*alarm restored/s);
  await mailed(world, "restored", { cause: "may be missing", remedy: "Reconcile", page: "restore" });
}

async function ownerReopens({ hosts: [host], sale }) {
  await logInAt(host);
  assert.match(await host.run("firstcome reopen --yes"), new RegExp(`The bucket has nothing later.*to resume: ${sale.id}.*The shop is open`, "s"));
  await healthy(host);
}

async function restoredShopSells({ sale, stripe }) {
  const page = await tab();
  await standIn(page);
  await logIn(page, BUYER, `/sales/${sale.id}`);
  await page.click("[data-buy]");
  await page.click("text=Pay by card");
  await page.click("#checkout button");
  await until("the money is taken", () => stripe.captured.length);
  await sees(page, "Paid");
  assert.deepEqual(stripe.captured, [2500]);
  await page.close();
}

async function restoredShopMakesBackups(world) {
  await nextBackup(world, world.hosts);
}

async function restoredShopRenews({ hosts, pebble, serialNumber }) {
  for (const host of hosts) await until(`${host.name} has a new certificate`, async () => (await host.get("/livez", pebble.root)).serialNumber !== serialNumber);
  await healthy(hosts[0]);
}

async function restartRepeatsNoMail(world) {
  await pauseUntil(world.restartedAt + RESTART_TIME_MS + 4000);
  await world.isolated.refuses("firstcome doctor", /alarm no_quorum/);
  noOtherMail(world);
}

/** The manual says to take the newest backup, so none may look newer than a change that it lacks. */
async function noStaleBackupLooksNew({ bucket, isolated, changedAt }) {
  const stale = bucket.backups().filter(({ node, at }) => node === isolated.name && at > changedAt);
  assert.deepEqual(stale.map(({ file }) => file), []);
}

const STEPS = [
  [threeCommands, doctorNeedsNoLogin, ownerConnects, rollingRestartSendsNoMail, hostIsKilled, leaderIsCutOff],
  [authorityIsBack, allHostsAreLost, threeCommandsRestore, ownerReopens, restoredShopSells, restoredShopMakesBackups, restoredShopRenews],
  [restartRepeatsNoMail, noStaleBackupLooksNew],
].flat();

enterNamespaces();
run(async () => {
  const world = { hosts: await startHosts(), bucket: await Bucket.create(), pebble: await startPebble(90 * 86_400), relay: await startRelay(), stripe: await startStripe(), expected: [] };
  try {
    for (const step of STEPS) {
      await step(world);
      console.log(`${process.uptime().toFixed(0).padStart(3)} s  ${step.name}`);
    }
  } catch (error) {
    for (const host of world.hosts) console.error((await host.try("journalctl -o cat | grep -v 'a backup is in' | tail -n 15; firstcome doctor | grep -v ^advice")).out);
    console.error(world.relay.mails.map(subjectOf));
    throw error;
  }
});
