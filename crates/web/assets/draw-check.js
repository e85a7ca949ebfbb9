// Runs the checks of a draw, and marks each on the page. Nothing counts as passed before it was computed.

import * as proof from "./draw-proof.js";
import { kept } from "./draw-witness.js";

/** @typedef {import("./draw-proof.js").Draw} Draw */
/** @typedef {import("./draw-proof.js").Receipt} Receipt */
/** @typedef {{ outcome: import("./draw-proof.js").Outcome, places?: import("./draw-proof.js").Place[] }} Reading */

/** A longer list is downloaded only on request. */
const LEAVES_MAX = 10_000;
const LEAF_BYTES = 65;
/** How often an outcome is read that moves meanwhile. */
const TRIES = 5;

/** @type {(selector: string) => HTMLElement[]} */
const all = (selector) => [...document.querySelectorAll(selector)].filter((it) => it instanceof HTMLElement);
/** @param {number} count */
const number = (count) => count.toLocaleString(document.documentElement.lang);
const texts = all("#check")[0].dataset;
const path = `/v1/sales/${texts.line}/draw`;
const saved = kept(`${texts.line}`);

/** @type {Receipt | undefined} */
let receipt;
/** Whether the visitor has asked for a long list. */
let wantsList = false;

/** @param {string} name */
const showVerdict = (name) => all("[data-verdict]").forEach((it) => (it.hidden = it.dataset.verdict !== name));

const hasFailed = () => all(".checks:not([hidden]) [data-result=failed]").length > 0;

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
  if (!answer.ok || !answer.body) throw new Error(answer.statusText, { cause: answer.status });
  return { answer, body: answer.body };
}

/**
 * One revision of the outcome, with its places unless they are many. `undefined` if it has moved.
 * @returns {Promise<Reading | undefined>}
 */
async function readOutcome() {
  const outcome = await (await load(`${path}/outcome`)).answer.json();
  if (outcome.reached > LEAVES_MAX && !wantsList) return { outcome };
  const places = [];
  for (let cursor = ""; ; ) {
    const query = new URLSearchParams({ limit: "1000", revision: outcome.revision, ...(cursor && { cursor }) });
    const page = await (await load(`${path}/outcome/places?${query}`)).answer.json();
    if (page.revision !== outcome.revision) return undefined;
    places.push(...page.data);
    cursor = page.next_cursor;
    if (!cursor || page.data.length === 0 || places.length > outcome.reached) return { outcome, places };
  }
}

/**
 * Whether the page's words are those of this revision or a later one. It renews them if not.
 * @param {number} revision
 */
async function isShown(revision) {
  const isNew = () => Number(all("#outcome")[0].dataset.revision) >= revision;
  if (isNew()) return true;
  const page = await (await load(`/sales/${texts.line}/draw`)).answer.text();
  const words = new DOMParser().parseFromString(page, "text/html").querySelector("#outcome");
  if (words) all("#outcome")[0].replaceWith(words);
  return isNew();
}

/**
 * Checks the outcome, and says what became of the buyer's place. Returns false if it never held still.
 * @type {(draw: Draw, place: number | undefined) => Promise<boolean>}
 */
async function checkOutcome(draw, place) {
  /** @type {Reading | undefined} */
  let read;
  for (let tries = 0; tries < TRIES; tries++) {
    // Pages and outcomes are cached for a second.
    if (tries > 0) await new Promise((done) => setTimeout(done, 500 + Math.random() * 1000));
    try {
      read ??= await readOutcome();
    } catch (error) {
      // It has none, or does not disclose it yet. The page says which.
      if (error instanceof Error && [404, 409].includes(Number(error.cause)) && !all("#outcome")[0].dataset.revision) return true;
    }
    if (!read) continue;
    const { outcome, places } = read;
    await run("outcome", true, () => proof.isOutcomeSigned(draw, outcome));
    await run("places", places, () => proof.arePlacesRight(outcome, places ?? []));
    if (hasFailed()) return true;
    if (!(await isShown(outcome.revision))) continue;
    if (place === undefined) return true;
    for (const part of all("[data-fate]")) {
      part.hidden = part.dataset.fate !== (place < outcome.reached ? places?.[place].fate : "unreached");
      part.textContent = `${part.dataset.text}`.replace("#", number(place + 1));
    }
    return true;
  }
  return false;
}

/** @param {Draw} draw */
async function checkWitness(draw) {
  const before = saved.draw;
  if (!before) return;
  const { beacon, round, state } = before;
  const roundAt = beacon && round ? 1000 * (beacon.genesis_time + (round - 1) * beacon.period) : 0;
  const when = state === "frozen" && Date.parse(`${saved.saved_at}`) < roundAt ? "before" : "after";
  all("#witness")[0].hidden = all(`[data-saved=${when}]`)[0].hidden = false;
  await run("witness", true, () => proof.isUnchanged(draw, before));
}

/**
 * Returns false if the outcome could not be read.
 * @param {Draw} draw
 */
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
  await checkWitness(draw);
  const place = own && (await checkReceipt(draw, own));
  let listed = "";
  await run("list", isFixed && !isLong, async () => {
    const { body } = await load(`${path}/leaves.txt`);
    const { isRight, leaf } = await proof.readList(draw, body.pipeThrough(new TextDecoderStream()).getReader(), own?.draw.index);
    listed = isRight ? leaf : "";
    return isRight;
  });
  // A receipt from before the draw has no proof, so the list itself has to show its leaf.
  if (own && !own.draw.path) await run("included", isFixed && !isLong, () => listed === own.draw.leaf);
  return !isDrawn || checkOutcome(draw, place);
}

/**
 * Returns its place, once there is one.
 * @type {(draw: Draw, own: Receipt) => Promise<number | undefined>}
 */
async function checkReceipt(draw, own) {
  const isDrawn = draw.state === "drawn";
  const first = saved.receipt?.id === own.id ? saved.receipt : own;
  await run("leaf", true, () => first.draw?.index === own.draw.index && first.draw.leaf === own.draw.leaf && proof.isLeafOwn(own));
  await run("receipt", true, () => proof.isReceiptSigned(draw, own));
  await run("included", own.draw.path && isDrawn, () => proof.isIncluded(draw, own));
  all("[data-found]")[0].textContent = "";
  let found;
  await run("place", isDrawn, async () => {
    const place = (found = await proof.placeOf(draw, own.draw.index));
    for (const part of all("[data-found]")) part.textContent = `${part.dataset.found}`.replace("{}", number(place + 1));
    return place === (own.draw.place ?? place);
  });
  return found;
}

async function check() {
  showVerdict("");
  all("#own")[0].hidden = !receipt;
  for (const part of all("[data-fate]")) part.hidden = true;
  let verdict = "unreachable";
  try {
    /** @type {Draw} */
    const draw = await (await load(path)).answer.json();
    if (draw.sale_id !== texts.line) return showVerdict("failed");
    const isRead = await checkEverything(draw);
    const isComplete = all(".checks:not([hidden]) li").every((step) => step.dataset.result === "passed");
    if (draw.state === "drawn") verdict = isRead ? (isComplete ? "passed" : "partial") : "no-outcome";
    else verdict = draw.closed_before_draw ? "" : "early";
    // A page from the cache may not say yet that the sale was closed.
    if (draw.closed_before_draw) await isShown(Infinity);
  } catch {
    // The network failed, which says nothing about the draw.
  }
  showVerdict(hasFailed() ? "failed" : verdict);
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
for (const link of all("[data-kept]")) {
  const file = link.dataset.kept === "draw" ? saved.draw && { ...saved.draw, saved_at: saved.saved_at } : saved.receipt;
  link.hidden = !file;
  if (file) link.setAttribute("href", URL.createObjectURL(new Blob([JSON.stringify(file, null, 2)], { type: "application/json" })));
}
if (globalThis.crypto?.subtle) {
  receipt = readReceipt(texts.receipt ?? JSON.stringify(saved.receipt ?? ""));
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
