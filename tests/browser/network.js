// Hosts that boot systemd, on a bridge in private namespaces. This process is at 10.77.0.100,
// with DNS for shop.example and Pebble, the test server of Let's Encrypt. Needs root.

const assert = require("node:assert/strict");
const { execFile, execFileSync, spawn, spawnSync } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const https = require("node:https");
const net = require("node:net");
const { text } = require("node:stream/consumers");
const tls = require("node:tls");
const { until } = require("./cluster");

const { SCRATCH } = process.env;
const OUTSIDE = "10.77.0.100";
const sh = (line) => execFileSync("sh", ["-ec", line], { cwd: SCRATCH, encoding: "utf8", stdio: "pipe" }).trim();
const outsideTls = () => ({ key: fs.readFileSync(`${SCRATCH}/outside.key`), cert: fs.readFileSync(`${SCRATCH}/outside.pem`) });

/** Runs this script again in new namespaces, which end all its processes with it. */
function enterNamespaces() {
  if (process.pid === 1) return;
  const group = `${sh("findmnt -t cgroup2 -fno TARGET")}/firstcome-hosts-${process.pid}`;
  fs.mkdirSync(group);
  const env = { ...process.env, GROUP: group, PATH: `${process.env.PATH}:/usr/sbin`, HOME: SCRATCH };
  const flags = "--net --mount --pid --kill-child --mount-proc".split(" ");
  const { status } = spawnSync("unshare", [...flags, ...process.argv], { env, stdio: "inherit" });
  sh(`find ${group} -depth -type d -exec rmdir {} +`);
  process.exit(status ?? 1);
}

class Host {
  constructor(number) {
    Object.assign(this, { number, address: `10.77.0.${number}`, name: `n${number}` });
  }

  async boot() {
    const { number: n, address } = this;
    sh(`ip netns add h${n}; ip link add port${n} up master switch type veth peer name eth0 netns h${n}
        ip -n h${n} link set lo up; ip -n h${n} link set eth0 up; ip -n h${n} address add ${address}/24 dev eth0`);
    const group = `${process.env.GROUP}/${n}`;
    const unshare = `nsenter --net=/run/netns/h${n} unshare --mount --pid --uts --ipc --cgroup --fork`;
    const { pid } = spawn("sh", ["-ec", `mkdir ${group}; echo 0 >${group}/cgroup.procs; exec ${unshare} bash ${__dirname}/host.sh ${n}`], { stdio: "inherit" });
    this.parent = pid;
    await until("systemd runs", async () => {
      this.init = sh(`pgrep -x -P ${pid} systemd`);
      return (await this.try("systemctl is-active systemd-journald")).code === 0;
    });
  }

  /** Ends the host for good, with all its files. */
  destroy() {
    sh(`ip link delete port${this.number}`);
    for (const pid of [this.parent, this.init]) process.kill(Number(pid), "SIGKILL");
  }

  /** Runs a command line there as root. `seen` gets its output so far. */
  try(line, input = "", seen = () => {}) {
    return new Promise((done) => {
      let out = "";
      const env = { PATH: "/usr/local/bin:/usr/bin:/usr/sbin:/bin", HOME: "/root" };
      const child = execFile("nsenter", ["-t", this.init, "-m", "-n", "-p", "sh", "-c", line], { env }, (error) => done({ code: error?.code ?? 0, out }));
      for (const stream of [child.stdout, child.stderr]) stream.on("data", (more) => seen((out += more)));
      child.stdin.on("error", () => {}).end(input);
    });
  }

  async run(line, ...more) {
    const { code, out } = await this.try(line, ...more);
    assert.equal(code, 0, `${this.name}: ${line}: ${out}`);
    return out.trim();
  }

  /** The standard output of a command that must succeed, without its notes on standard error. */
  read(line) {
    return this.run(`${line} 2>/tmp/notes || { cat /tmp/notes; false; }`);
  }

  /** The command must fail with these words. */
  async refuses(line, words, input) {
    const { code, out } = await this.try(line, input);
    assert(code !== 0 && words.test(out), `${this.name}: ${line}: ${code} ${out}`);
  }

  /** What it sends to these addresses is lost from now on, and no longer that to any other. */
  loses(addresses) {
    sh(`ip -n h${this.number} neighbour flush dev eth0 nud permanent`);
    for (const address of addresses) sh(`ip -n h${this.number} neighbour replace ${address} lladdr 02:00:00:00:00:99 dev eth0 nud permanent`);
  }

  /** A request over a new connection, whose certificate must come from `root`. */
  async get(path, root) {
    const request = https.get({ host: this.address, servername: "shop.example", path, ca: root, agent: false, timeout: 20_000 });
    const [response] = await once(request.on("timeout", () => request.destroy(new Error("timeout"))), "response");
    const { serialNumber } = response.socket.getPeerCertificate();
    return { status: response.statusCode, serialNumber, body: await text(response) };
  }
}

let dns;

/** Makes these hosts the only addresses of shop.example. `others` has the hosts of further names. */
async function pointNameAt(hosts, others = {}) {
  if (dns?.kill()) await once(dns, "exit");
  const records = Object.entries({ "shop.example": hosts, ...others }).flatMap(([name, all]) => all.map(({ address }) => `--host-record=${name},${address}`));
  dns = spawn("dnsmasq", [..."-k -C /dev/null -R -h -z --pid-file --local=/example/ -a".split(" "), OUTSIDE, ...records], { stdio: "inherit" });
  await until("DNS answers", () => sh("getent hosts shop.example"));
}

/** Boots a bare host at 10.77.0.N for each number N. */
async function bootHosts(numbers) {
  const hosts = numbers.map((number) => new Host(number));
  await Promise.all(hosts.map((host) => host.boot()));
  return hosts;
}

/** Makes the network, and three hosts that shop.example points at. The bridge gets a fixed MAC address, which would otherwise change with its ports. */
async function startHosts() {
  sh(`mount -t tmpfs tmpfs /run; ip link set lo up; ip link add switch up type bridge; ip address add ${OUTSIDE}/24 dev switch
      ip link set switch address 02:00:00:00:01:00
      echo nameserver ${OUTSIDE} >resolv.conf; mount --bind resolv.conf /etc/resolv.conf
      openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=outside -keyout outside.key -out outside.pem \
        -addext basicConstraints=CA:false -addext subjectAltName=IP:${OUTSIDE}`);
  const hosts = await bootHosts([1, 2, 3]);
  await pointNameAt(hosts);
  return hosts;
}

/** Pebble forgets everything when it stops, and has a new `root` at each start. */
async function startPebble(validSeconds) {
  const pebble = { listenAddress: `${OUTSIDE}:14000`, managementListenAddress: `${OUTSIDE}:15000`, certificate: "outside.pem", privateKey: "outside.key", httpPort: 80, tlsPort: 443, certificateValidityPeriod: validSeconds };
  fs.writeFileSync(`${SCRATCH}/pebble.json`, JSON.stringify({ pebble }));
  const log = fs.openSync(`${SCRATCH}/pebble.log`, "a");
  const env = { ...process.env, PEBBLE_VA_NOSLEEP: "1", PEBBLE_AUTHZREUSE: "0" };
  const child = spawn("pebble", ["-config", "pebble.json", "-dnsserver", `${OUTSIDE}:53`], { cwd: SCRATCH, env, stdio: ["ignore", log, log] });
  const root = await until("Pebble runs", () => sh(`curl -sf --noproxy '*' --cacert outside.pem https://${OUTSIDE}:15000/roots/0`));
  return { root, stop: () => child.kill() && once(child, "exit") };
}

/** Makes a port on loopback reachable for the hosts, over TLS. */
async function expose(port) {
  const server = tls.createServer(outsideTls(), (outer) => {
    const inner = net.connect(port, "127.0.0.1");
    for (const side of [outer, inner]) side.on("error", () => [outer, inner].forEach((it) => it.destroy()));
    outer.pipe(inner).pipe(outer);
  });
  await once(server.listen(0, OUTSIDE), "listening");
  return server.address().port;
}

module.exports = { OUTSIDE, bootHosts, enterNamespaces, expose, outsideTls, pointNameAt, sh, startHosts, startPebble };
