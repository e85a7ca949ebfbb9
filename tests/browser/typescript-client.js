// What the TypeScript client promises, one case each. Faults are injected around its `fetch`.

const assert = require("node:assert/strict");
const { ADMIN, PASSWORD, customers, until } = require("./cluster");

function problem(status, code, more = {}, headers = {}) {
  const body = JSON.stringify({ status, code, detail: code, executed: "no", retryable: status !== 401, ...more });
  return new Response(body, { status, headers: { "content-type": "application/problem+json", ...headers } });
}

const order = (shop, sale, params) => shop.POST("/v1/orders", { params, body: { lines: [{ sale_id: sale.id, quantity: 1 }] } });

const CASES = {
  async "a lost response orders once"({ ok, connect, cluster }) {
    const sale = await cluster.sale("Lost", 5, { per_customer_limit: 5 });
    const losses = [
      () => Promise.reject(new TypeError("fetch failed")),
      () => new Response("Bad Gateway", { status: 502 }),
      () => problem(502, "upstream", { executed: undefined }),
      () => Response.json({ message: "maintenance" }),
      () => new Response('{"id":', { status: 201, headers: { "content-type": "application/json", "request-id": "1" } }),
      () => new Response(new ReadableStream({ pull: (it) => it.error(new Error("cut")) }), { status: 201, headers: { "content-type": "application/json" } }),
      () => problem(504, "outcome_unknown", { executed: "maybe" }),
    ];
    const shop = connect(async (url, init) => {
      const response = await fetch(url, init);
      return losses.length > 0 ? losses.shift()() : response;
    });
    const placed = await ok(order(shop, sale));
    assert.deepEqual((await cluster.orders(sale)).map((it) => it.id), [placed.id]);
  },

  async "an outcome that stays unknown can be asked for with its key"({ ok, connect, cluster, Unavailable }) {
    const sale = await cluster.sale("Unknown", 5, { per_customer_limit: 5 });
    const token = customers(1)[0];
    let attempts = 0;
    // The later refusals say nothing of the first attempt.
    const lose = async (url, init) => (attempts++ > 0 ? problem(503, "no_quorum") : fetch(url, init).then(() => Promise.reject(new Error("lost"))));
    const error = await order(connect(lose, { token, retryForMs: 500 }), sale).catch((thrown) => thrown);
    assert(error instanceof Unavailable && error.executed === "maybe", error);
    await ok(order(connect(fetch, { token }), sale, { header: { "Idempotency-Key": error.idempotencyKey } }));
    assert.equal((await cluster.orders(sale)).length, 1);
  },

  async "a proxy's refusal, an abort and another user do not hide a lost response"({ ok, connect, cluster, Unavailable }) {
    const sale = await cluster.sale("Hidden", 9, { per_customer_limit: 5 });
    const page = (status) => new Response("<p>", { status, headers: { "content-type": "text/html" } });
    const afterLoss = (...replies) => {
      const all = [() => Promise.reject(new TypeError("lost")), ...replies];
      return async (url, init) => {
        const response = await fetch(url, init);
        return all.length > 0 ? all.shift()() : response;
      };
    };
    const isMaybe = (error) => error instanceof Unavailable && error.executed === "maybe" && !!error.idempotencyKey;
    await ok(order(connect(afterLoss(() => page(429), () => page(200))), sale));
    await assert.rejects(order(connect(afterLoss(() => page(403))), sale), isMaybe);

    const stop = new AbortController();
    const aborting = connect(afterLoss(() => Promise.reject(stop.abort())));
    await assert.rejects(aborting.POST("/v1/orders", { signal: stop.signal, body: { lines: [{ sale_id: sale.id, quantity: 1 }] } }), isMaybe);

    const [first, second] = customers(2).map((access_token, user_id) => ({ access_token, user_id: `usr_${user_id}` }));
    const shared = connect(afterLoss(() => Promise.reject((shared.session.tokens = second))), { token: undefined });
    shared.session.tokens = first;
    await assert.rejects(order(shared, sale), isMaybe);
    assert.equal((await cluster.orders(sale)).length, 4);
  },

  async "a session belongs to one shop, and is forgotten even if the logout fails"({ createShop, Unavailable }) {
    const stored = new Map();
    const storage = { getItem: (key) => stored.get(key) ?? null, setItem: stored.set.bind(stored), removeItem: stored.delete.bind(stored) };
    const offline = () => Promise.reject(new TypeError("offline"));
    const [one, other] = ["/one", "/other"].map((url) => createShop({ nodes: [url], storage, fetch: offline, retryForMs: 0 }));
    one.session.tokens = { access_token: "a" };
    assert.equal(other.session.tokens, undefined);
    await assert.rejects(one.POST("/v1/auth/logout"), Unavailable);
    assert.equal(stored.size, 0);
    assert.throws(() => createShop({ nodes: ["127.0.0.1:1"] }), TypeError);
  },

  async "files go up and down as they are"({ ok, connect, cluster }) {
    const shop = connect(fetch, { token: cluster.token });
    const png = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==";
    assert.equal((await ok(shop.POST("/v1/admin/images", { body: new Blob([Buffer.from(png, "base64")]) }))).width, 1);
    await ok(shop.POST("/v1/admin/imports/products", { body: "name,price,stock\nUploaded,10KRW,1\n" }));
    assert.match(await ok(shop.GET("/v1/admin/exports/products", { parseAs: "text" })), /Uploaded/);
  },

  async "a sale is polled while its stream is refused, and beyond three streams"({ connect, cluster }) {
    const sale = await cluster.sale("Polled", 5);
    let streams = 0;
    const refuseFirst = (url, init) =>
      url.endsWith("/events") && streams++ === 0 ? problem(429, "rate_limited", {}, { "retry-after": "60" }) : fetch(url, init);
    const shop = connect(refuseFirst);
    const watchers = [1, 2, 3, 4, 5].map(() => shop.watchSale(sale.id));
    for (const watcher of watchers) assert.equal((await watcher.next()).value.stock.available, 5);
    assert.equal(streams, 3);
    await Promise.all(watchers.map((watcher) => watcher.return()));
  },

  async "a rate limit is waited for, and a refusal is not retried"({ ok, connect, cluster, Refusal }) {
    const sale = await cluster.sale("Gone", 1);
    await cluster.buy(sale);
    const times = [];
    const shop = connect(async (url, init) => {
      times.push(performance.now());
      return times.length === 1 ? problem(429, "rate_limited", {}, { "retry-after": "1" }) : fetch(url, init);
    });
    await assert.rejects(ok(order(shop, sale)), (error) => error instanceof Refusal && error.problem.code === "sold_out");
    assert(times.length === 2 && times[1] - times[0] >= 990, `${times}`);
  },

  async "a proxy's error is not thrown as a refusal of the shop"({ ok, connect, Refusal }) {
    const replies = [
      () => new Response("Bad Gateway", { status: 502 }),
      () => Response.json({ message: "blocked" }, { status: 403 }),
      () => problem(502, "upstream", { executed: undefined }),
    ];
    const isForeign = (error) => !(error instanceof Refusal) && error.message.includes("not from the shop");
    for (const reply of replies) await assert.rejects(ok(connect(reply, { retryForMs: 0 }).GET("/v1/time")), isForeign);
  },

  async "a silent node is left, and the caller can abort"({ ok, connect }) {
    const hang = (init) => new Promise((_, reject) => init.signal.addEventListener("abort", () => reject(init.signal.reason)));
    let silent;
    const shop = connect((url, init) => (url === (silent ??= url) ? hang(init) : fetch(url, init)), { timeoutMs: 2_000 });
    await ok(shop.GET("/v1/time"));
    const hung = connect((_, init) => hang(init));
    await assert.rejects(hung.GET("/v1/time", { signal: AbortSignal.timeout(50) }), { name: "TimeoutError" });
  },

  async "many requests with an expired token share one refresh"({ ok, connect }) {
    let [expired, refreshes] = [undefined, 0];
    const expire = async (url, init) => {
      refreshes += url.endsWith("/refresh");
      return init.headers.get("authorization") === `Bearer ${expired}` ? problem(401, "token_expired") : fetch(url, init);
    };
    const shop = connect(expire, { token: undefined });
    await ok(shop.POST("/v1/auth/login", { body: { email: ADMIN, password: PASSWORD } }));
    shop.session.tokens = { ...shop.session.tokens, access_token: (expired = "old") };
    await Promise.all([1, 2, 3, 4, 5].map(() => ok(shop.GET("/v1/me"))));
    assert.equal(refreshes, 1);

    // After the end of a session, public reads go on.
    shop.session.tokens = { ...shop.session.tokens, access_token: expired, refresh_token: "fcref_ended" };
    await ok(shop.GET("/v1/products"));
    assert.equal(shop.session.tokens, undefined);
    assert.equal((await shop.GET("/v1/me")).error.code, "token_missing");
  },

  async "a read names the last write, and a list is paged"({ ok, items, connect, cluster }) {
    let sent;
    const shop = connect((url, init) => fetch(url, (sent = init)), { token: cluster.token });
    const body = { name: "Paged", price: { amount: 1, currency: "KRW" }, stock: 1 };
    await ok(shop.POST("/v1/admin/products", { body }));
    const { response } = await shop.POST("/v1/admin/products", { body });
    const names = [];
    for await (const it of items((cursor) => shop.GET("/v1/products", { params: { query: { cursor, limit: 1 } } }))) names.push(it.name);
    assert.equal(names.filter((name) => name === "Paged").length, 2);
    assert.equal(sent.headers.get("min-revision"), response.headers.get("x-revision"));
  },

  async "a stream reopens after a 503 and a break, without a gap"({ connect, cluster, Refusal }) {
    const sale = await cluster.sale("Streamed", 5);
    const cuts = [];
    const shop = connect(
      async (url, init) => {
        cuts.push(new AbortController());
        return cuts.length === 1 ? problem(503, "not_ready") : fetch(url, { ...init, signal: AbortSignal.any([init.signal, cuts.at(-1).signal]) });
      },
      { token: cluster.token },
    );
    const [seen, stop] = [[], new AbortController()];
    const after = String((await cluster.api("GET time")).revision);
    const watching = (async () => {
      for await (const { event, data } of shop.watchEvents({ after, signal: stop.signal })) {
        if (event === "order.created") seen.push(data.id);
      }
    })();
    for (const count of [1, 2, 3]) {
      await cluster.buy(sale);
      await until("the event arrives", () => seen.length >= count);
      cuts.at(-1).abort();
    }
    stop.abort();
    await watching;
    assert.equal(new Set(seen).size, 3);
    assert.equal(seen.length, 3);
    await assert.rejects(shop.watchSale("sal_01JD9XK3VQZ6T8M2N4P5R7S9WA").next(), Refusal);
  },

  async "the clock is the shop's"({ connect }) {
    const hourAhead = async () => Response.json({ now: new Date(Date.now() + 3_600_000).toISOString() });
    const now = await connect(hourAhead).clock();
    assert(Math.abs(now() - Date.now() - 3_600_000) < 1_000);
  },
};

/** Runs every case with the installed package `client`. */
module.exports = async function checkClient(client, cluster) {
  const nodes = cluster.nodes.map((node) => node.url);
  const connect = (fetch, options) => client.createShop({ nodes, fetch, token: customers(1)[0], ...options });
  for (const [name, check] of Object.entries(CASES)) {
    await check({ ...client, connect, cluster }).catch((cause) => Promise.reject(new Error(name, { cause })));
  }
};
