// Changes a live shop on three hosts while buyers keep ordering: its program, its name and its members.
// Then a fourth host meets what can go wrong at a first setup. Needs root, a plain build, and a build of the
// previous release.
//
//   live-shop PREVIOUS [SCREENSHOTS]

const assert = require("node:assert/strict");
const { randomUUID } = require("node:crypto");
const { once } = require("node:events");
const fs = require("node:fs");
const http = require("node:http");
const https = require("node:https");
const net = require("node:net");
const { text } = require("node:stream/consumers");
const { setTimeout: pause } = require("node:timers/promises");
const { ADMIN, PASSWORD, PHONE, run, until } = require("./cluster");
const { startRelay, subjectOf, textOf } = require("./mail");
const { OUTSIDE, bootHosts, enterNamespaces, expose, outsideTls, pointNameAt, sh, startHosts, startPebble } = require("./network");
const { logIn, visitor } = require("./visitor");

const [PREVIOUS, SCREENSHOTS] = process.argv.slice(2);
const [OLD, WWW, NEW] = ["shop.example", "www.shop.example", "new.example"];
/** The authority is called through a proxy on this port, which can refuse in its place. */
const PROXY_PORT = 14001;
const ACME = `--accept-acme-terms --set tls.acme.url=https://${OUTSIDE}:${PROXY_PORT}/dir --set beacon.relays=`;
/** One account stands for all buyers. */
const NO_LIMITS = "--set limits.purchase_ip=off --set limits.purchase_account=off";
const UNIT = "/etc/systemd/system/firstcome@.service";
const UPGRADE = "/root/new/firstcome upgrade install";
const ELSEWHERE = [{ address: OUTSIDE }];

const tokensIn = (printed) => printed.match(/fcj_[\w-]+(?=\s)/g) ?? [];
const healthy = (host, voters) => until("doctor finds nothing", async () => new RegExp(`${voters} of ${voters} voters available.*no alarms`, "s").test(await host.run("firstcome doctor")));
const mailWith = ({ relay }, words) => relay.mails.find((mail) => words.test(textOf(mail).replace(/\s+/g, " ")));
const alarmMails = ({ relay }) => relay.mails.filter((mail) => /^Alarm at /.test(subjectOf(mail)));
const certificateOf = async (host, name) => JSON.parse(await host.read("firstcome name list --json")).data.find((it) => it.name === name).certificate;

/** A request over a new connection to one host, whose certificate must be valid for the name. */
async function ask({ pebble }, host, name, path, { body, headers } = {}) {
  const all = { host: name, ...(body && { "content-type": "application/json" }), ...headers };
  const request = https.request({ host: host.address, servername: name, path, method: body ? "POST" : "GET", headers: all, ca: pebble.root, agent: false, timeout: 30_000 });
  request.on("timeout", () => request.destroy(new Error("timeout"))).end(body && JSON.stringify(body));
  const [response] = await once(request, "response");
  return { status: response.statusCode, location: response.headers.location, body: await text(response) };
}

/** Like a browser, tries the next host in DNS if a connection is refused or breaks. */
async function askAny(world, name, path, options) {
  const hosts = world.hosts.filter((host) => !host.isRetired);
  const first = Math.floor(Math.random() * hosts.length);
  for (let tried = 0; ; tried++) {
    try {
      return await ask(world, hosts[(first + tried) % hosts.length], name, path, options);
    } catch (error) {
      if (tried >= hosts.length || !["ECONNREFUSED", "ECONNRESET", "EPIPE"].includes(error.code)) throw error;
    }
  }
}

/** Orders under the old name until `stop` is called, which fails if any order has. */
async function startBuyers(world, product) {
  const login = async () => JSON.parse((await askAny(world, OLD, "/v1/auth/login", { body: { email: ADMIN, password: PASSWORD } })).body).access_token;
  let [token, loggedInAt, placed, isStopped] = [await login(), Date.now(), 0, false];
  const failures = [];
  const buying = (async () => {
    while (!isStopped) {
      if (Date.now() - loggedInAt > 120_000) [token, loggedInAt] = [await login(), Date.now()];
      const headers = { authorization: `Bearer ${token}`, "idempotency-key": randomUUID() };
      const reply = await askAny(world, OLD, "/v1/orders", { headers, body: { lines: [{ product_id: product, quantity: 1 }] } }).catch((error) => ({ body: `${error}` }));
      if (reply.status === 201) placed++;
      else failures.push(`${new Date().toISOString()} ${reply.status} ${reply.body}`);
      await pause(250);
    }
  })();
  const check = () => assert.deepEqual(failures, []);
  const stop = async () => {
    isStopped = true;
    await buying;
    check();
    return placed;
  };
  return { check, stop };
}

/** Passes calls on to Pebble. Each entry of `refusals` answers one new order instead, as RFC 8555 describes. */
async function startAuthorityProxy() {
  const proxy = { refusals: [], agents: new Set(), accounts: 0 };
  const server = https.createServer(outsideTls(), (request, response) => {
    proxy.agents.add(request.headers["user-agent"]);
    proxy.accounts += request.url === "/sign-me-up";
    const refusal = request.url === "/order-plz" && proxy.refusals.shift();
    if (refusal) {
      response.writeHead(refusal.status, { "content-type": "application/problem+json", ...refusal.headers });
      return response.end(JSON.stringify({ type: `urn:ietf:params:acme:error:${refusal.type}`, detail: "refused by the test" }));
    }
    const { url: path, method, headers } = request;
    const inner = https.request({ host: OUTSIDE, port: 14000, path, method, headers, ca: outsideTls().cert, agent: false }, (reply) => reply.pipe(response.writeHead(reply.statusCode, reply.headers)));
    request.pipe(inner).on("error", () => response.destroy());
  });
  await once(server.listen(PROXY_PORT, OUTSIDE), "listening");
  return proxy;
}

/** Another web server, which acts as a CDN for cdn.example: it redirects HTTP to HTTPS, and passes that on. */
async function startOtherServer(origin) {
  const plain = http.createServer(({ headers, url }, response) => {
    if (headers.host.startsWith("cdn.example")) response.writeHead(301, { location: `https://cdn.example${url}` });
    response.end("Welcome to another server");
  });
  const secure = net.createServer((outer) => {
    const inner = net.connect(443, origin.address);
    for (const side of [outer, inner]) side.on("error", () => [outer, inner].forEach((it) => it.destroy()));
    outer.pipe(inner).pipe(outer);
  });
  await Promise.all([once(plain.listen(80, OUTSIDE), "listening"), once(secure.listen(443, OUTSIDE), "listening")]);
}

/** Leaves a host with no installed program, and with these programs in folders below /root. */
async function givePrograms(host, programs) {
  await host.run("umount /usr/local/bin/firstcome; rm /usr/local/bin/firstcome");
  for (const [folder, program] of Object.entries(programs)) {
    await host.run(`mkdir /root/${folder}`);
    fs.copyFileSync(program, `/proc/${host.init}/root/root/${folder}/firstcome`);
  }
}

const pointNames = ({ hosts }, changes = {}) => pointNameAt(hosts, { [WWW]: hosts, [NEW]: hosts, "elsewhere.example": ELSEWHERE, "cdn.example": ELSEWHERE, ...changes });

async function previousReleaseSetsUp(world) {
  const [first, ...others] = world.hosts;
  for (const host of world.hosts) await givePrograms(host, { build: PREVIOUS, new: process.env.PROGRAM });
  await pointNames(world);
  let printed = "";
  const init = first.run(`/root/build/firstcome init --url https://${OLD} --address ${first.address} ${ACME} ${NO_LIMITS}`, "", (all) => (printed = all));
  const tokens = await Promise.race([init, until("two tokens", () => tokensIn(printed).length === 2 && tokensIn(printed))]);
  for (const [index, host] of others.entries()) await host.run("/root/build/firstcome join", tokens[index]);
  const [, token] = (await init).match(/setup\?token=(\S+)/);
  for (const host of world.hosts) await until("it serves", async () => (await ask(world, host, OLD, "/readyz")).status === 200);
  const admin = await ask(world, first, OLD, "/v1/auth/setup", { body: { token, email: ADMIN, password: PASSWORD, name: "Ida Berg", phone: PHONE } });
  assert.equal(admin.status, 201, admin.body);
  await first.run(`/root/build/firstcome connection set smtp --host ${OUTSIDE} --port ${await expose(world.relay.port)} --tls implicit --from shop@shop.example`);
  await first.run(`/root/build/firstcome login --email ${ADMIN} --password-file -`, PASSWORD);
  const product = await first.read("/root/build/firstcome product create -q --name Sticker --price 0EUR --stock 100000 --no-shipping");
  await first.run("/root/build/firstcome logout");
  world.buyers = await startBuyers(world, product);
}

async function refusedUpgradesChangeNothing({ hosts: [first, , third] }) {
  const unit = await first.run(`cat ${UNIT}`);
  await third.run("systemctl stop firstcome@n3");
  await first.refuses(`${UPGRADE} --yes`, /cannot spare n1 now, so nothing was changed: n3 does not answer/);
  await third.run("systemctl start firstcome@n3");

  await first.run("cp /var/lib/dpkg/info/sed.list /root; echo /usr/local/bin/firstcome >>/var/lib/dpkg/info/sed.list");
  await first.refuses(UPGRADE, /belongs to a package, so nothing was changed/);
  await first.run("cp /root/sed.list /var/lib/dpkg/info");
  await first.run("cmp /root/build/firstcome /usr/local/bin/firstcome");
  assert.equal(await first.run(`cat ${UNIT}`), unit);
}

async function failedStartIsRolledBack(world) {
  const [first] = world.hosts;
  const [unit, version] = [await first.run(`cat ${UNIT}`), await first.run("/root/build/firstcome --version")];
  // Makes every start of the new program fail, and no start of the old one.
  const dropIn = `[Service]\nExecStartPre=/bin/sh -c '/usr/local/bin/firstcome --version | grep -qF "${version}" || { echo no such luck; exit 70; }'\n`;
  await first.run(`mkdir ${UNIT}.d; cat >${UNIT}.d/fail.conf`, dropIn);
  await first.refuses(UPGRADE, /has stopped on n1. The earlier program and unit are back, and the node is ready.*no such luck/s);
  await first.run(`rm -r ${UNIT}.d`);
  assert.deepEqual([await first.run(`cat ${UNIT}`), await first.run("firstcome --version")], [unit, version]);
  assert.equal((await ask(world, first, OLD, "/readyz")).status, 200);
}

async function allHostsGoForwardAndBack({ hosts }) {
  for (const host of hosts) await host.run(UPGRADE);
  for (const host of hosts) {
    await host.run("/usr/local/lib/firstcome/previous/firstcome upgrade install --allow-downgrade");
    await host.run("cmp /root/build/firstcome /usr/local/bin/firstcome");
  }
}

async function oneCommandOnEachHostUpgrades(world) {
  const [first, second, third] = world.hosts;
  assert.match(await first.run(UPGRADE), /n1 now runs .* Next, run this command on n2, and then on n3/);
  // Given the command at the same moment, the hosts take turns, or the later one refuses.
  const both = await Promise.all([second.try(UPGRADE), third.try(UPGRADE)]);
  for (const { code, out } of both) assert(code === 0 || /cannot spare/.test(out), out);
  await second.run(UPGRADE);
  const advice = await third.run(UPGRADE);
  const { feature_level: level, feature_level_max: newest } = JSON.parse(await third.read("firstcome upgrade status --json"));
  assert.match(advice, level < newest ? /run `sudo firstcome upgrade finalize`/ : /nothing to finalize/);
  assert.match(await third.run(UPGRADE), /n3 already runs/);
  for (const host of world.hosts) {
    await host.run("rm -r /root/build /root/new");
    assert.match(await host.run(`systemctl show --value -p After firstcome@${host.name}`), /multi-user.target/);
  }
  for (const host of world.hosts) await host.run(`systemctl restart firstcome@${host.name}`);
  await second.run("firstcome upgrade finalize");
  for (const host of world.hosts) {
    assert.equal(await until("www has a certificate", async () => (await ask(world, host, WWW, "/sales?a=b")).location), `https://${OLD}/sales?a=b`);
  }
  await healthy(first, 3);
}

async function oneCommandRenames(world) {
  const [first, second] = world.hosts;
  for (const host of world.hosts) await host.run(`echo 127.0.1.1 ${OLD} ${NEW} >>/etc/hosts`);
  await second.refuses("firstcome name use nwe.example", /nwe.example has no address/);
  await second.refuses("firstcome name use elsewhere.example", /10.77.0.100 is not a node of this shop on port 80/);
  await second.refuses("firstcome name add localhost", /cannot be a name of a public shop/);
  await second.refuses(`firstcome name remove ${OLD}`, /is the shop's address/);
  assert.match(await second.run(`firstcome name use ${NEW}`), /sign in again.*address is https:\/\/new.example. Links in new mails lead there/s);
  assert.match(await first.run("firstcome name list"), /new.example +address +3 of 3 answer +until .*\nshop.example +redirect .*\nwww.shop.example +redirect/);

  for (const host of world.hosts) {
    await until("old links lead on", async () => (await ask(world, host, OLD, "/products/a?b=c")).location === `https://${NEW}/products/a?b=c`);
    assert.equal((await ask(world, host, NEW, "/")).status, 200);
    const [callback, returned] = ["/v1/webhooks/stripe", "/orders/ord_1/confirmations/key"];
    for (const [path, options] of [[callback, { body: {} }], [returned], ["/v1/sales"]]) {
      const [before, now] = [await ask(world, host, OLD, path, options), await ask(world, host, NEW, path, options)];
      assert.deepEqual([before.status, before.location], [now.status, now.location], path);
    }
  }
  assert.equal(sh(`curl -s --noproxy '*' -o /dev/null -w '%{redirect_url}' http://${WWW}/a?b`), `https://${NEW}/a?b`);
  await until("the admin is told", () => mailWith(world, /is now new.example/));
  await askAny(world, OLD, "/v1/auth/password-resets", { body: { email: ADMIN } });
  await until("a link with the new name", () => mailWith(world, /https:\/\/new.example\/password\/\S/));

  const orders = sh("grep -c 'Added order' pebble.log");
  for (const name of [OLD, NEW]) assert.match(await first.run(`firstcome init --url https://${name} --address ${first.address} ${ACME}`), /The shop is at https:\/\/new.example/);
  assert.equal(sh("grep -c 'Added order' pebble.log"), orders);
  assert.match(await first.run("firstcome doctor"), /address is new.example, but .*tls.acme.name has shop.example on n1, n2, n3/);
}

async function authorityRefuses(world) {
  const { hosts, proxy } = world;
  const [host] = hosts;
  // The authority reaches this name only through a redirect to HTTPS.
  proxy.refusals.push({ status: 503, type: "serverInternal", headers: { "retry-after": "2" } });
  assert.match(await host.run("firstcome name add cdn.example"), /has its certificate/);
  await host.run("firstcome name remove cdn.example");
  assert(proxy.agents.has(`firstcome/${(await host.run("firstcome --version")).split(" ")[1]}`), [...proxy.agents].join());

  const { accounts } = proxy;
  proxy.refusals.push({ status: 403, type: "unauthorized" });
  await host.run("firstcome name add cdn.example");
  assert(proxy.accounts > accounts && !proxy.refusals.length);
  await host.run("firstcome name remove cdn.example");
  assert.deepEqual(alarmMails(world).map(subjectOf), []);
}

async function wrongRecordIsMailed(world) {
  const [first] = world.hosts;
  await pointNames(world, { [WWW]: [...world.hosts, ...ELSEWHERE], [NEW]: [...world.hosts, { address: "10.77.0.99" }] });
  // Nobody asks: the leader's next regular probe comes within two minutes.
  const isMailed = () => alarmMails(world).length;
  for (const end = Date.now() + 120_000; Date.now() < end && !isMailed(); ) await pause(500);
  await until("a mail", isMailed);
  assert(mailWith(world, /name_unreachable.*www.shop.example: 10.77.0.100 is not a node of this shop on port 80.*runbook\/https/));
  assert.equal((await certificateOf(first, WWW)).failures, 0);
  await first.refuses("firstcome doctor", /alarm name_unreachable: www[^\n;]*\n.*advice: new.example: 10.77.0.99 does not answer/s);
  if (SCREENSHOTS) {
    await first.run("firstcome cluster invite");
    const page = await visitor({ url: `https://${NEW}` }, { hosts: [NEW], ignoreHTTPSErrors: true });
    await logIn(page, ADMIN, "/console");
    for (const name of ["names", "cluster"]) {
      await page.goto(`/console/${name}`);
      await page.screenshot({ path: `${SCREENSHOTS}/${name}.png`, fullPage: true });
    }
    await page.close();
  }
  await pointNames(world);
  await healthy(first, 3);
}

async function hostLeavesAndJoinsAgain(world) {
  const [first, second, third] = world.hosts;
  await third.refuses("firstcome uninstall", /n3 leaves the shop, which continues on n1, n2.*pass --yes/s);
  await third.run("firstcome uninstall --yes");
  await third.refuses(`id firstcome || ls ${UNIT} || ls /etc/firstcome/cluster.toml || pgrep -x firstcome`, /no such user/);
  assert.equal(await third.run("stat -c %U /etc/firstcome/master.key /var/lib/firstcome/n3/state.redb"), "root\nroot");
  await first.refuses("firstcome doctor", /2 of 2 voters.*alarm name_unreachable: new.example: 10.77.0.3 does not answer/s);
  third.isRetired = true;
  await pointNames({ hosts: [first, second] });
  await healthy(first, 2);

  const revoked = JSON.parse(await first.read("firstcome cluster invite --json"));
  await second.run(`firstcome invitation revoke ${revoked.id}`);
  await third.refuses("firstcome join", /was revoked/, revoked.token);
  const join = async () => third.run("firstcome join", JSON.parse(await first.read("firstcome cluster invite --json")).token);
  assert.match(await join(), /joined as n4. The voters are n1, n2, n4/);
  assert.match(await third.run("cat /etc/firstcome/cluster.toml"), /tls.acme.name = "new.example"/);

  // A host that was removed from elsewhere joins again without any other step.
  await first.run(`firstcome login --email ${ADMIN} --password-file -`, PASSWORD);
  await first.run("firstcome cluster remove n4 --yes; firstcome logout");
  await until("it says what to do", async () => (await third.run("journalctl -u firstcome@n4")).includes("run `sudo firstcome join`"));
  await until("it has stopped", async () => (await third.try("systemctl is-failed firstcome@n4")).code === 0);
  assert.match(await join(), /joined as n5/);
  Object.assign(third, { name: "n5", isRetired: false });
  await pointNames(world);
  await healthy(first, 3);

  await third.run("systemctl stop firstcome@n5; chown root: /etc/firstcome/master.key");
  await third.refuses("systemctl start firstcome@n5 || { journalctl -u firstcome@n5; false; }", /sudo chown firstcome: \/etc\/firstcome\/master.key/);
  await third.run("chown firstcome: /etc/firstcome/master.key; systemctl start firstcome@n5");
  await healthy(first, 3);
}

async function longWaitIsObeyed(world) {
  const [host] = world.hosts;
  world.proxy.refusals.push({ status: 429, type: "rateLimited", headers: { "retry-after": new Date(Date.now() + 34 * 3_600_000).toUTCString() } });
  await host.refuses("firstcome name use cdn.example", /cdn.example has no certificate.*rateLimited/);
  const hours = (Date.parse((await certificateOf(host, "cdn.example")).next_order_at) - Date.now()) / 3_600_000;
  assert.equal(Math.round(hours), 34);
  assert.equal((await ask(world, host, NEW, "/")).status, 200);
  await host.run("firstcome name remove cdn.example");
}

async function buyersNoticedNothing(world) {
  const placed = await world.buyers.stop();
  assert(placed > 100, `${placed}`);
  console.log(`${placed} orders, none failed`);
  for (const host of world.hosts) host.destroy();
}

async function singleHost(world) {
  const [host] = (world.hosts = await bootHosts([4]));
  await givePrograms(host, { new: process.env.PROGRAM });
  await pointNameAt([host], { [WWW]: [host] });
  await world.pebble.stop();
  world.pebble = await startPebble(45);
  const firewall = (verb) => sh(`ip -n h4 rule ${verb} pref 0 ipproto tcp dport 443 prohibit`);
  sh("ip -n h4 rule add pref 1 lookup local; ip -n h4 rule del pref 0");
  firewall("add");
  await host.run(`echo 127.0.1.1 ${OLD} >>/etc/hosts`);
  const init = `/root/new/firstcome init --url https://${OLD} --address ${host.address} ${ACME}`;
  const { code, out } = await host.try(init);
  assert(code === 1 && /browsers cannot reach shop.example: 10.77.0.4 does not answer on port 443/.test(out) && !out.includes("127.0.1.1"), out);
  firewall("del");
  assert.match(await host.run(init), /www.shop.example redirects to the shop.*setup\?token/s);
  assert.match(await host.run(`cat ${UNIT}`), /^ExecStart=\/usr\/local\/bin\/firstcome /m);

  // The host is off until its certificate has expired, and its network comes late.
  const { expires_at: end } = await certificateOf(host, OLD);
  await host.run("systemctl stop firstcome@n1");
  await pause(Date.parse(end) + 1000 - Date.now());
  sh("ip link set port4 nomaster");
  await host.run("systemctl start firstcome@n1");
  await pause(5000);
  sh("ip link set port4 master switch");
  await until("a valid certificate", () => ask(world, host, OLD, "/readyz"));

  await host.run("echo >>/root/new/firstcome");
  await host.refuses(UPGRADE, /stops selling until this node has restarted.*pass --yes/s);
  assert.match(await host.run(`${UPGRADE} --yes`), /nothing to finalize/);
  // The data is moved to another disk, which neither `init` nor `--purge` may forget.
  await host.run(`firstcome name remove ${WWW}; systemctl stop firstcome@n1; mv /var/lib/firstcome/n1 /srv
    sed -i s,/var/lib/firstcome/,/srv/, /etc/firstcome/cluster.toml
    mkdir ${UNIT}.d; printf '[Service]\\nReadWritePaths=/srv\\n' >${UNIT}.d/srv.conf; firstcome uninstall --yes`);
  await host.refuses(`mv /etc/firstcome/master.key /root; ${init}`, /its master key is missing: put it back/);
  await host.run("mv /root/master.key /etc/firstcome");
  assert.match(await host.run(init), /continues with the data of n1/);
  assert.doesNotMatch(await host.run("firstcome name list"), /www/);
  await host.run("mkdir /root/nas /var/backups/firstcome/nas; touch /root/nas/file; mount --bind /root/nas /var/backups/firstcome/nas");
  await host.refuses("firstcome uninstall --purge --yes", /unmount it first/);
  assert.match(await host.run("umount /var/backups/firstcome/nas; firstcome uninstall --yes"), /the shop closes/);
  await host.run("firstcome uninstall --purge --yes; ls /root/nas/file");
  assert.equal(await host.run("ls -d /srv/n1 /etc/firstcome /var/lib/firstcome /var/backups/firstcome /usr/local/lib/firstcome 2>/dev/null || true"), "");
}

enterNamespaces();
run(async () => {
  const world = { hosts: await startHosts(), pebble: await startPebble(90 * 86_400), proxy: await startAuthorityProxy(), relay: await startRelay() };
  await startOtherServer(world.hosts[0]);
  const upgrade = [previousReleaseSetsUp, refusedUpgradesChangeNothing, failedStartIsRolledBack, allHostsGoForwardAndBack, oneCommandOnEachHostUpgrades];
  const changes = [oneCommandRenames, authorityRefuses, wrongRecordIsMailed, hostLeavesAndJoinsAgain, longWaitIsObeyed];
  try {
    for (const step of [...upgrade, ...changes, buyersNoticedNothing, singleHost]) {
      const since = performance.now();
      await step(world);
      world.buyers.check();
      console.log(`${step.name}: ${((performance.now() - since) / 1000).toFixed(0)} s`);
    }
  } catch (error) {
    for (const host of world.hosts) console.error((await host.try("journalctl -n 25 -o cat")).out);
    throw error;
  }
});
