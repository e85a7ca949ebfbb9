// What one whole visit costs three nodes with TLS: requests, bytes and CPU time. Needs Linux and openssl.
//
//   visit [BUYERS]      2000 by default
//
// A new buyer on a phone opens a sale with four pictures and ten sizes, signs in by code, waits for the
// opening, sees it sell out, and loses their click. Chromium does that once, through a proxy that records
// its requests. Then each buyer repeats those over a connection of their own.

const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { randomUUID } = require("node:crypto");
const { once } = require("node:events");
const fs = require("node:fs");
const http = require("node:http");
const http2 = require("node:http2");
const https = require("node:https");
const { text } = require("node:stream/consumers");
const { setTimeout: pause } = require("node:timers/promises");
const { Cluster, customers, place, run, tomorrow, until } = require("./cluster");
const { codeIn, startRelay } = require("./mail");
const { PHONE_SIZE, submit, visitor } = require("./visitor");

const [BUYERS = 2000] = process.argv.slice(2).map(Number);
/** Buyers who act at the same moment. */
const AT_ONCE = 200;
const PHASES = ["page", "sign-in", "opening"];
const EMAIL = "recorded@example.com";
/** What Chromium prefers, as far as Node has it. */
const CHROMIUM = { ecdhCurve: "X25519", ciphers: "TLS_AES_128_GCM_SHA256", settings: { initialWindowSize: 6 << 20 } };
// The nodes are our own, with a certificate that is made here.
process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";

/** Four photographs of about 48 kB each. */
async function pictures(cluster, page) {
  const ids = [];
  for (const seed of [1, 2, 3, 4]) {
    const url = await page.evaluate((state) => {
      const canvas = Object.assign(document.createElement("canvas"), { width: 800, height: 800 });
      const [pen, next] = [canvas.getContext("2d"), (below) => (state = (state * 48271) % 2147483647) % below];
      for (let blot = 0; blot < 900; blot++) {
        pen.fillStyle = `hsl(${next(360)} 50% ${30 + next(50)}%)`;
        pen.fillRect(next(800) - 40, next(800) - 40, 80, 80);
      }
      return canvas.toDataURL("image/jpeg", 0.7);
    }, seed);
    const headers = { authorization: `Bearer ${cluster.token}`, "content-type": "image/jpeg" };
    const body = Buffer.from(url.split(",")[1], "base64");
    const answer = await fetch(`${cluster.nodes[0].url}/v1/admin/images`, { method: "POST", headers, body });
    assert(answer.ok, answer.statusText);
    ids.push({ id: (await answer.json()).id });
  }
  return ids;
}

/** Two sales of one product: one to record, and one for the crowd. */
async function sales(cluster, images) {
  const product = await cluster.api("POST admin/products", { name: "Runner", price: { amount: 89_000, currency: "KRW" }, stock: 0, images });
  const variants = [];
  for (let size = 36; size < 46; size++) {
    const { id } = await cluster.api("POST admin/products", { parent_id: product.id, options: { Size: `${size}` }, stock: 2 });
    variants.push({ product_id: id, units: 1 });
  }
  const make = async () => {
    const { id } = await cluster.api("POST admin/sales", { product_id: product.id, title: "Drop", opens_at: tomorrow(), variants });
    return cluster.api(`GET sales/${id}`);
  };
  return [await make(), await make()];
}

async function sellOut(cluster, sale) {
  const address = { recipient: "Kim", phone: "010-1234-5678", postcode: "04524", line1: "Sejong 1", country: "KR" };
  const buy = (token, at) => cluster.api("POST orders", { lines: [{ sale_id: sale.variants[at].sale_id, quantity: 1 }], address }, token);
  await Promise.all(customers(10).map(buy));
}

/** Waits for the code that the relay has for an address. */
function inbox({ mails }) {
  const codes = new Map();
  return async (email) => {
    for (const end = Date.now() + 60_000; !codes.has(email); await pause(20)) {
      assert(Date.now() < end, `no code for ${email}`);
      for (const mail of mails.splice(0)) codes.set(mail.match(/^To: (.*)$/m)[1].trim(), codeIn(mail));
    }
    return codes.get(email);
  };
}

/** The requests of Chromium, each with its phase. */
async function record(cluster, sale, codeOf) {
  const [requests, node] = [[], cluster.nodes[0]];
  let phase = PHASES[0];
  const proxy = http.createServer(async (request, response) => {
    const { method, url: path, headers } = request;
    const entry = { phase, method, path, headers, body: await text(request) };
    requests.push(entry);
    const forwarded = https.request(node.url + path, { method, headers, agent: false }, (answer) => {
      entry.status = answer.statusCode;
      answer.on("error", () => {}).pipe(response.writeHead(answer.statusCode, answer.rawHeaders));
    });
    response.on("close", () => forwarded.destroy());
    forwarded.on("error", () => {}).end(entry.body);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const page = await visitor({ url: `http://127.0.0.1:${proxy.address().port}` }, { viewport: PHONE_SIZE, deviceScaleFactor: 3 });
  const opensAt = await cluster.openIn(sale, 25_000);
  // Requests that a page makes by itself have no event to wait for.
  const settle = () => pause(2500);
  await page.goto(`/sales/${sale.id}`);
  await settle();
  phase = PHASES[1];
  await page.click("[data-step=login] a");
  await submit(page, "/login/code", { email: EMAIL });
  const code = await codeOf(EMAIL);
  await submit(page, "/login/code-session", { code });
  await page.locator(".size input").first().check();
  await pause(opensAt - 2000 - Date.now());
  phase = PHASES[2];
  await page.waitForSelector("[data-buy]:enabled");
  const click = await page.evaluate(() => `${new URLSearchParams(new FormData(document.querySelector(".buy")))}`);
  await sellOut(cluster, sale);
  await page.waitForSelector(".state.is-sold_out");
  await settle();
  await page.evaluate((body) => fetch("/orders", { method: "POST", body: new URLSearchParams(body) }), click);
  await page.context().browser().close();
  return { requests, code };
}

/** A browser that repeats recorded requests with values of its own. */
class Buyer {
  cookies = new Map();

  constructor(node, number, names) {
    [this.node, this.email] = [node, `buyer${number}@example.com`];
    this.names = [...names, [encodeURIComponent(EMAIL), encodeURIComponent(this.email)]];
  }

  own = (recorded) => this.names.reduce((it, [from, to]) => it.replaceAll(from, to), recorded);

  async send({ method, path, headers: recorded, body, status }) {
    this.session ??= http2.connect(this.node.url, CHROMIUM, (it) => it.setLocalWindowSize(15 << 20));
    const kept = Object.entries(recorded).filter(([name]) => !["host", "connection", "content-length", "cookie"].includes(name));
    const cookie = [...this.cookies].map((it) => it.join("=")).join("; ");
    const isStream = path.includes("/events");
    if (isStream || recorded["sec-fetch-mode"] === "navigate") this.events?.close(http2.constants.NGHTTP2_CANCEL);
    const stream = this.session.request({ ...Object.fromEntries(kept), ":method": method, ":path": this.own(path), ...(cookie && { cookie }) });
    if (method === "POST") stream.end(this.own(body).replace(/\bkey=\w+/, `key=${randomUUID()}`));
    const [headers] = await once(stream.resume(), "response");
    for (const line of headers["set-cookie"] ?? []) this.cookies.set(...line.split(";")[0].split("="));
    if (isStream) this.events = stream;
    else if (!stream.readableEnded) await once(stream, "end");
    if (headers[":status"] === 503) return pause(1000).then(() => this.send({ method, path, headers: recorded, body, status }));
    // Nobody here has an `ETag` that is current.
    assert.equal(headers[":status"] === 304 ? 200 : headers[":status"], status === 304 ? 200 : status, `${method} ${path}`);
  }

  /** Sends the files of a page at once, as a browser does, and all else in order. */
  async play(requests, codes) {
    const files = [];
    for (const request of requests) {
      if (/^\/(assets|v1\/images)\//.test(request.path)) {
        files.push(this.send(request));
        continue;
      }
      await Promise.all(files.splice(0));
      if (request.path === "/login/code-session") this.names.push([codes.recorded, await codes.of(this.email)]);
      await this.send(request);
    }
    await Promise.all(files);
  }
}

async function forAll(buyers, work) {
  const next = buyers.values();
  const worker = async () => {
    for (const buyer of next) await work(buyer);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
}

/** Of all nodes together, from their threads' nanoseconds. */
function cpuMs({ nodes }) {
  const threads = nodes.flatMap(({ process: { pid } }) => fs.readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}/schedstat`));
  return threads.reduce((sum, path) => sum + parseInt(fs.readFileSync(path, "utf8")) / 1e6, 0);
}

run(async () => {
  const certificate = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop -keyout tls.key -out tls.pem";
  execFileSync("openssl", [...certificate.split(" "), "-addext", "subjectAltName=IP:127.0.0.1"], { ...place, stdio: "pipe" });
  const relay = await startRelay();
  const mail = `mail.transport = "smtp"\nmail.smtp = { host = "127.0.0.1", port = ${relay.port}, tls = "none" }\n`;
  const cluster = await Cluster.start(`tls.api = { cert = "tls.pem", key = "tls.key" }\n${mail}`);
  const [first, second] = await sales(cluster, await pictures(cluster, await visitor(cluster.nodes[0])));
  const codeOf = inbox(relay);
  const { requests, code } = await record(cluster, first, codeOf);

  const ids = (sale) => [sale.id, ...sale.variants.map((it) => it.sale_id)];
  const names = ids(first).map((id, at) => [id, ids(second)[at]]);
  const buyers = Array.from({ length: BUYERS }, (_, number) => new Buyer(cluster.nodes[number % 3], number, names));
  const received = () => buyers.reduce((sum, it) => sum + (it.session?.socket.bytesRead ?? 0), 0);
  const rows = {};
  for (const phase of PHASES) {
    const [own, cpu, bytes] = [requests.filter((it) => it.phase === phase), cpuMs(cluster), received()];
    if (phase === "opening") {
      await pause((await cluster.openIn(second, 300)) + 500 - Date.now());
      await sellOut(cluster, second);
      await until("it is sold out", async () => (await cluster.api(`GET sales/${second.id}`)).state === "sold_out");
      // Until the cached page is renewed.
      await pause(1000);
    }
    await forAll(buyers, (buyer) => buyer.play(own, { recorded: code, of: codeOf }));
    rows[phase] = [own.length, (received() - bytes) / BUYERS / 1000, (cpuMs(cluster) - cpu) / BUYERS];
  }
  rows.total = [0, 1, 2].map((at) => PHASES.reduce((sum, phase) => sum + rows[phase][at], 0));
  for (const [name, [count, kilobytes, ms]] of Object.entries(rows)) {
    console.log(`${name.padEnd(8)} ${`${count}`.padStart(3)} requests ${kilobytes.toFixed(0).padStart(4)} kB ${ms.toFixed(2).padStart(6)} ms`);
  }
});
