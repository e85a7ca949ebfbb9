// Runs the checks of a draw, and marks each on the page. Nothing counts as passed before it was computed.

import * as proof from "./draw-proof.js";

/** @typedef {import("./draw-proof.js").Draw} Draw */
/** @typedef {import("./draw-proof.js").Receipt} Receipt */

/** A longer list is downloaded only on request. */
const LEAVES_MAX = 10_000;
const LEAF_BYTES = 65;

/** @type {(selector: string) => HTMLElement[]} */
const all = (selector) => [...document.querySelectorAll(selector)].filter((it) => it instanceof HTMLElement);
/** @param {number} count */
const number = (count) => count.toLocaleString(document.documentElement.lang);
const texts = all("#check")[0].dataset;
const path = `/v1/sales/${texts.line}/draw`;

/** @type {Receipt | undefined} */
let receipt;
/** Whether the visitor has asked for a long list. */
let wantsList = false;

/** @param {string} name */
const showVerdict = (name) => all("[data-verdict]").forEach((it) => (it.hidden = it.dataset.verdict !== name));

/** @type {(name: string, result: string) => void} */
function mark(name, result) {
  for (const step of all(`[data-step=${name}]`)) {
    step.dataset.result = result;
    step.querySelector(".state")?.replaceChildren(`${texts[result]}`);
  }
}

/**
 * Runs a step that the page has, if what it needs is there. Malformed data fails it.
 * @type {(name: string, isPossible: unknown, check: () => boolean | Promise<boolean>) => Promise<void>}
 */
async function run(name, isPossible, check) {
  if (!isPossible || all(`[data-step=${name}]`).length === 0) return mark(name, "skipped");
  mark(name, "running");
  try {
    mark(name, (await check()) ? "passed" : "failed");
  } catch (error) {
    // Older browsers have no Ed25519.
    const isUnsupported = error instanceof DOMException && error.name === "NotSupportedError";
    if (!isUnsupported && !(error instanceof RangeError) && !(error instanceof DOMException)) {
      mark(name, "skipped");
      throw error;
    }
    mark(name, isUnsupported ? "unsupported" : "failed");
  }
}

/** @param {string} address */
async function load(address) {
  // Data from before the draw must not be mistaken for a list that differs.
  const answer = await fetch(address, { credentials: "omit", cache: "no-cache" });
  if (!answer.ok || !answer.body) throw new Error(answer.statusText);
  return { answer, body: answer.body };
}

/** @param {Draw} draw */
async function checkEverything(draw) {
  const [own, isDrawn] = [receipt, draw.state === "drawn"];
  const isFixed = draw.state !== "collecting";
  const isLong = draw.entries > LEAVES_MAX && !wantsList;
  for (const button of all("[data-run]")) {
    const megabytes = number(Math.ceil((draw.entries * LEAF_BYTES) / 1e6));
    button.textContent = `${button.dataset.run}`.replace("{count}", number(draw.entries)).replace("{megabytes}", megabytes);
    button.hidden = !isFixed || !isLong;
  }
  await run("signature", isFixed, () => proof.isRootSigned(draw));
  await run("round", true, () => proof.isRoundRight(draw));
  await run("randomness", isDrawn, () => proof.isFromBeacon(draw));
  await run("commitment", isDrawn, () => proof.isCommitted(draw));
  if (own) await checkReceipt(draw, own);
  let listed = "";
  await run("list", isFixed && !isLong, async () => {
    const { body } = await load(`${path}/leaves.txt`);
    const { isRight, leaf } = await proof.readList(draw, body.pipeThrough(new TextDecoderStream()).getReader(), own?.draw.index);
    listed = isRight ? leaf : "";
    return isRight;
  });
  // A receipt from before the draw has no proof, so the list itself has to show its leaf.
  if (own && !own.draw.path) await run("included", isFixed && !isLong, () => listed === own.draw.leaf);
}

/** @type {(draw: Draw, own: Receipt) => Promise<void>} */
async function checkReceipt(draw, own) {
  const isDrawn = draw.state === "drawn";
  await run("leaf", true, () => proof.isLeafOwn(own));
  await run("receipt", true, () => proof.isReceiptSigned(draw, own));
  await run("included", own.draw.path && isDrawn, () => proof.isIncluded(draw, own));
  all("[data-found]")[0].textContent = "";
  await run("place", isDrawn, async () => {
    const place = await proof.placeOf(draw, own.draw.index);
    for (const part of all("[data-found]")) part.textContent = `${part.dataset.found}`.replace("{}", number(place + 1));
    return place === (own.draw.place ?? place);
  });
}

async function check() {
  showVerdict("");
  all("#own")[0].hidden = !receipt;
  let verdict = "unreachable";
  try {
    /** @type {Draw} */
    const draw = await (await load(path)).answer.json();
    if (draw.sale_id !== texts.line) return showVerdict("failed");
    await checkEverything(draw);
    const isComplete = all(".checks:not([hidden]) li").every((step) => step.dataset.result === "passed");
    verdict = draw.state === "drawn" ? (isComplete ? "passed" : "partial") : "early";
  } catch {
    // The network failed, which says nothing about the draw.
  }
  showVerdict(all(".checks:not([hidden]) [data-result=failed]").length ? "failed" : verdict);
}

/**
 * The receipt in a text, if it is one for this draw.
 * @type {(text: string) => Receipt | undefined}
 */
function readReceipt(text) {
  try {
    const found = JSON.parse(text);
    const { index, leaf, salt, signature, path: hashes } = found.draw;
    const areTexts = [found.id, leaf, salt, signature, ...(hashes ?? [])].every((it) => typeof it === "string");
    return areTexts && Number.isInteger(index) && index >= 0 && found.sale_id === texts.line ? found : undefined;
  } catch {
    return undefined;
  }
}

for (const part of all("[data-origin]")) part.textContent = location.origin;
if (globalThis.crypto?.subtle) {
  receipt = readReceipt(texts.receipt ?? "");
  // One run at a time, so that an earlier one cannot mark the steps of a later one.
  let running = check();
  addEventListener("click", ({ target }) => {
    if (!(target instanceof HTMLElement && target.matches("[data-run]"))) return;
    target.hidden = wantsList = true;
    running = running.then(check);
  });
  addEventListener("change", ({ target }) => {
    const file = target instanceof HTMLInputElement && target.files?.[0];
    if (!file) return;
    running = running.then(async () => {
      receipt = readReceipt(await file.slice(0, 1e6).text().catch(() => ""));
      all("#check .error")[0].hidden = Boolean(receipt);
      await check();
    });
  });
} else {
  showVerdict("no-crypto");
}
