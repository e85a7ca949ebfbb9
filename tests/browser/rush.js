// A buyer in a crowd: too many logins at once, and no stream left for the page.

const assert = require("node:assert/strict");
const { randomUUID } = require("node:crypto");
const { once } = require("node:events");
const http = require("node:http");
const { setTimeout: pause } = require("node:timers/promises");
const { ADMIN, PASSWORD, PHONE, until } = require("./cluster");
const { inspect } = require("./tour");
const { PHONE_SIZE, pathOf, sees, submit, visitor } = require("./visitor");

/** Keeps more logins at a node than it can hash, until `work` is done. */
async function duringRush(node, work) {
  let [isOver, isBusy] = [false, false];
  const stranger = async () => {
    while (!isOver) {
      const body = JSON.stringify({ email: `${randomUUID()}@example.com`, password: PASSWORD });
      const answer = await fetch(`${node.url}/v1/auth/login`, { method: "POST", headers: { "content-type": "application/json" }, body });
      if ((await answer.json()).code === "auth_busy") isBusy = true;
      await pause(Math.random() * 400);
    }
  };
  const strangers = [];
  await until("the node is busy", () => strangers.push(...Array.from({ length: 50 }, stranger)) >= 200 && isBusy);
  return work().finally(() => ((isOver = true), Promise.all(strangers)));
}

/** Logs in until a login has to wait: now and then, one is lucky. */
const waitingLogin = (page, next) =>
  until("a login has to wait", async () => {
    await page.goto(`/login?next=${next}`);
    if (next !== "/console") await page.click("main summary");
    await page.fill("[action='/login'] [name=email]", ADMIN);
    await page.fill("[name=password]", PASSWORD);
    await page.click("[action='/login'] button");
    // The page after the login may have such a notice too.
    const isWaiting = async () => (await page.locator(".waiting").count()) > 0 && pathOf(page) !== next;
    await until("an answer to the login", async () => pathOf(page) === next || (await isWaiting()));
    return isWaiting();
  });

async function loginKeepsTryingInARush({ cluster, screenshots }) {
  const [node] = cluster.nodes;
  const page = await visitor(node, { viewport: PHONE_SIZE });
  const plain = await visitor(node, { viewport: PHONE_SIZE, locale: "ko-KR", javaScriptEnabled: false });
  // The next try is held back, so that there is time to look at the page. Then its connection breaks.
  let [release, resent] = [undefined, 0];
  const looked = new Promise((done) => (release = done));
  await page.route("/login", (route) => {
    const isFirstResend = route.request().postData()?.startsWith("pending=") && ++resent === 1;
    return isFirstResend ? looked.then(() => route.abort("connectionreset")) : route.continue();
  });
  await duringRush(node, () => Promise.all([waitingLogin(page, "/console"), waitingLogin(plain, "/account")]));
  await sees(page, "We keep trying for you");
  await page.screenshot({ path: `${screenshots}/shop-login-busy.en-light.jpg` });
  await inspect(page, "shop-login-busy.en");
  release();
  await page.waitForURL("/console");

  await plain.waitForSelector("form[data-pending]");
  await plain.screenshot({ path: `${screenshots}/shop-login-busy-without-script.ko-light.jpg` });
  assert(!(await plain.content()).includes(PASSWORD));
  await until("the button logs in", async () => (await submit(plain, "/login"), pathOf(plain) === "/account"));

  // A wrong password is an answer: it is not sent again.
  await page.goto("/login");
  await submit(page, "/login", { email: ADMIN, password: "not the password" });
  await page.waitForSelector(".refused");
  await submit(page, "/login", { password: PASSWORD });
  await page.waitForURL("/");
  await Promise.all([page.close(), plain.close()]);
}

async function signUpSurvivesAFullNode({ cluster }) {
  const page = await visitor(cluster.nodes[2], { locale: "ko-KR" });
  await page.goto("/sign-up?next=/account");
  await submit(page, "/sign-up", { email: "park@example.com" });
  const code = await until("a mail with a code", () => cluster.mailedCode("park@example.com"));
  await submit(page, "/sign-up", { code, name: "박서준", phone: PHONE, password: "short" });
  await page.waitForSelector(".refused");
  // What a node without connections responds is no page.
  await page.route("/sign-up", (route) => route.fulfill({ status: 503, json: { code: "overloaded" } }), { times: 1 });
  await submit(page, "/sign-up", { password: PASSWORD });
  await sees(page, /박서준\s*park@example.com/);
  await page.close();
}

async function aPageWithoutAStreamPolls({ cluster }) {
  const [node, sale] = [cluster.nodes[1], await cluster.sale("Brass bell", 2)];
  const watchers = [];
  await until("the share of watchers is taken", async () => {
    const asked = Array.from({ length: 50 }, () => http.get(`${node.url}/v1/sales/${sale.id}/events?consistency=local`, { agent: false }));
    watchers.push(...asked);
    const answers = await Promise.all(asked.map((request) => once(request, "response")));
    return answers.some(([answer]) => answer.headers["retry-after"] >= 30);
  });
  const page = await visitor(node);
  const [refusal] = await Promise.all([page.waitForResponse(/\/events/), page.goto(`/sales/${sale.id}`)]);
  assert.equal(refusal.status(), 503);
  await cluster.buy(sale);
  await sees(page, "1 left");
  await cluster.buy(sale);
  await sees(page, "Sold out");
  await page.close();
  for (const watcher of watchers) watcher.destroy();
}

async function theCountdownOpensAPageWhoseRequestsAreAllRefused({ cluster }) {
  const sale = await cluster.sale("Tin drum", 2, { opens_at: new Date(Date.now() + 5000).toISOString() });
  const page = await visitor(cluster.nodes[0]);
  await page.route("**/v1/**", (route) => route.fulfill({ status: 503, headers: { date: new Date().toUTCString() }, json: { code: "overloaded" } }));
  await page.goto(`/sales/${sale.id}`);
  await page.waitForSelector("[data-buy]:enabled");
  await page.close();
}

module.exports = [loginKeepsTryingInARush, signUpSurvivesAFullNode, aPageWithoutAStreamPolls, theCountdownOpensAPageWhoseRequestsAreAllRefused];
