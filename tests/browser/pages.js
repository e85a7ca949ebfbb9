// The pages of a shop without a profile, for the tour.

const { tomorrow } = require("./cluster");
const { tour } = require("./tour");
const { reveal, submit } = require("./visitor");

let strangers = 0;
const unfold = (page) => reveal(page.locator("main [popover] form").first());

const shop = (paths) => [
  ["home", "/"],
  ["countdown", paths.scheduled],
  ["sale", paths.sale],
  ["sold-out", paths.soldOut],
  ["refusal", paths.sale, (page) => submit(page, "/orders")],
  ["product", paths.product],
  ["won", paths.unpaid],
  ["checkout", `${paths.unpaid}/checkout`],
  ["order", paths.order],
  ["new-email", "/account/email"],
  ["erasure", "/account/erasure", (page) => submit(page, "/erasure")],
  ["new-password", "/password/token"],
  ["code", "/sign-up", (page) => submit(page, "/sign-up", { email: `lee${++strangers}@example.com` })],
  ...["orders", "wishlist", "account", "login", "sign-up", "password"].map((name) => [name, `/${name}`]),
];
const staff = (paths) => [
  ["today", "/console"],
  ["sales", "/console/sales"],
  ...["products", "api-keys"].map((name) => [name, `/console/${name}`, unfold]),
  ...["orders", "outbox", "webhooks", "users", "audit", "settings", "system-settings", "cluster", "names", "connections"].map((name) => [name, `/console/${name}`]),
  ...["sale", "product", "order"].map((name) => [name, `/console${paths[name]}`]),
  ["ledger", `${paths.drop}/ledger`],
  ["edit", `/console${paths.product}/edit`],
  ["preview", `/console${paths.scheduled}/edit`, (page) => submit(page, "/edit", { price: "79000KRW", waitlist: "true" })],
  ["message", `/console${paths.sale}/messages`],
  ["message-preview", `/console${paths.sale}/messages`, (page) => submit(page, "/messages", { subject: "We ship in June", text: "The kiln broke.\nWe are sorry." })],
  ["call-off", `/console${paths.sale}/cancellations`],
  ["user", paths.user],
  ["webhook", paths.webhook],
  ["secret", paths.webhook, (page) => submit(page, "/secret-rotations")],
  ["member", "/console/cluster/members/2"],
  ["plan", "/console/cluster/members/2/remove"],
];
const manual = ["sell/first-drop", "runbook/restore"].map((name) => [name.replace("/", "-"), `/manual/${name}`]);

async function everyPage({ cluster, sessions, paths }) {
  paths.scheduled = `/sales/${(await cluster.sale("Celadon vase", 30, { opens_at: tomorrow() })).id}`;
  await tour(cluster.nodes[0], [["plain-shop", sessions.buyer, shop(paths)], ["plain-console", sessions.staff, staff(paths)], ["manual", undefined, manual]]);
}

module.exports = { everyPage };
