// Times the way from `firstcome cluster start` to a sale that is watched in the console. Fails after 60 s.

const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const { ADMIN, PASSWORD, PHONE, firstcome, place, run, until } = require("./cluster");
const { follow, logIn, pathOf, submit, visitor } = require("./visitor");

run(async () => {
  const started = Date.now();
  const done = (what) => console.log(`${((Date.now() - started) / 1000).toFixed(1).padStart(5)} s  ${what}`);
  const nodes = spawn(process.env.PROGRAM, ["cluster", "start", "--dir", "."], { ...place, stdio: ["ignore", "pipe", "inherit"] });
  process.on("exit", () => nodes.kill("SIGINT"));
  let said = "";
  nodes.stdout.on("data", (text) => (said += text));
  const [, url] = await until("the cluster starts", () => said.match(/FIRSTCOME_URL=(\S+) /));
  done("three nodes are ready");

  firstcome(`admin create --url ${url} --email ${ADMIN} --name Boss --phone ${PHONE} --password-file -`, PASSWORD);
  const page = await visitor({ url });
  await logIn(page, ADMIN, "/console");
  done("an admin is logged in");

  await follow(page, "Sales");
  await follow(page, "New drop");
  await submit(page, "/console/drops", { name: "Lamp", price: "15000KRW", units: "100", no_shipping: "true" });
  done("the sale is open");

  firstcome(`order create --url ${url} --sale ${pathOf(page).split("/").pop()}`);
  await page.waitForSelector(".bar[aria-label*='1 held']");
  done("the console shows its first order");
  assert(Date.now() - started < 60_000, "that took more than a minute");
});
