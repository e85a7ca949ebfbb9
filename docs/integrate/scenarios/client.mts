// From an e-mail address to a paid order, with types that are generated from /openapi.json. The compiler
// checks every path, field and status.
//
// In a directory with this file, while `firstcome serve` runs in DIRECTORY:
//
//   npm install openapi-fetch openapi-typescript typescript@5 @types/node
//   npx openapi-typescript http://127.0.0.1:7400/openapi.json --output api.ts
//   npx tsc --strict --module nodenext --target es2022 --types node client.mts
//   STAFF_TOKEN=$(cd DIRECTORY && firstcome token --role operator) MAILS=DIRECTORY/data/mail node client.mjs

import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import createClient from "openapi-fetch";
import type { components, paths } from "./api.js";

const baseUrl = process.env.URL ?? "http://127.0.0.1:7400";
const mails = process.env.MAILS ?? "data/mail";
const email = `kim.${randomUUID()}@example.com`;
const password = "correct horse battery";

type Problem = components["schemas"]["Problem"];

/** The body of a success; an error says what went wrong. */
function body<T>({ data, error }: { data?: T; error?: Problem }): T {
  if (error) throw new Error(`${error.code}: ${error.detail}`);
  if (data === undefined) throw new Error("no body");
  return data;
}

/** A client with a token. */
const as = (token: string) =>
  createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${token}` } });

/** A key for one request, so that a retry has no second effect. */
const once = () => ({ header: { "Idempotency-Key": randomUUID() } });

async function mailedCode(): Promise<string> {
  for (let tries = 0; tries < 300; tries++) {
    for (const file of existsSync(mails) ? readdirSync(mails) : []) {
      if (!file.endsWith(".eml")) continue; // It is still being written.
      const mail = readFileSync(`${mails}/${file}`, "utf8");
      const code = mail.includes(email) && mail.match(/^\d{6}\r?$/m);
      if (code) return code[0].trim();
    }
    await setTimeout(100);
  }
  throw new Error(`no mail to ${email} in ${mails}`);
}

// Staff put lamps on sale.
const staff = as(process.env.STAFF_TOKEN ?? "");
const product = body(
  await staff.POST("/v1/admin/products", {
    body: { name: "Lamp", price: { amount: 15000, currency: "KRW" }, stock: 10, no_shipping: true },
  }),
);
const sale = body(
  await staff.POST("/v1/admin/sales", {
    body: { product_id: product.id, title: "Spring", units: 10, opens_at: new Date().toISOString() },
  }),
);

// Kim signs up and logs in.
const anyone = createClient<paths>({ baseUrl });
await anyone.POST("/v1/auth/email-verifications", { body: { email } });
const code = await mailedCode();
const { verification_token } = body(
  await anyone.POST("/v1/auth/email-verifications/confirm", { body: { email, code } }),
);
body(
  await anyone.POST("/v1/auth/sign-up", {
    body: { email, password, name: "Kim", phone: "010-1234-5678", verification_token },
  }),
);
const { access_token } = body(await anyone.POST("/v1/auth/login", { body: { email, password } }));

// Kim buys a lamp, and pays.
const kim = as(access_token);
const order = body(
  await kim.POST("/v1/orders", {
    params: once(),
    body: { lines: [{ sale_id: sale.id, quantity: 1 }] },
  }),
);
const payment = body(
  await kim.POST("/v1/orders/{id}/payments", {
    params: { path: { id: order.id }, ...once() },
    body: { provider: "sandbox" },
  }),
);
body(
  await kim.POST("/v1/payments/{id}/confirmations", {
    params: { path: { id: payment.id }, ...once() },
    body: { amount: order.total.amount },
  }),
);
const { status } = body(await kim.GET("/v1/orders/{id}", { params: { path: { id: order.id } } }));
console.log(`${order.id} is ${status}`);
if (status !== "paid") process.exit(1);
