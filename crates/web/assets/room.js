// The waiting room. It follows the one response that a whole sale shares and any cache may keep, and
// asks for the buyer's own page only when the offer has changed, the draw has happened or their turn may
// have come.

import { witness } from "./draw-witness.js";
import { nextInterval, rest } from "./polling.js";

/** @typedef {{ available?: number, held?: number, sold?: number, level?: string, state?: string, revision: number }} Stock */
/** @typedef {{ sale_id: string, draw: string | null, entries: number, cursor: number, waiting: number, stock: Stock }} Line */

const TIMEOUT_MS = 10_000;
const HIDDEN_SECONDS = 10;
/** The speed of the line is measured over this long, and shown after a sixth of it. */
const WINDOW_MS = 60_000;
/** After the draw, a crowd asks for its places at about this rate, within a minute. */
const PAGES_PER_SECOND = 500;
/** A change shows within this time, the wait for the next poll included. */
const CHANGE_SECONDS = 55;
/** The same within this time when the line is gone, and its length with it. */
const WITHDRAWN_MS = 20_000;

/** @type {(selector: string) => HTMLElement[]} */
const all = (selector) => [...document.querySelectorAll(`#room ${selector}`)].filter((it) => it instanceof HTMLElement);
/** @type {(value: number, least: number, most: number) => number} */
const clamp = (value, least, most) => Math.min(Math.max(value, least), most);
/** @param {number} count */
const number = (count) => count.toLocaleString(document.documentElement.lang);
/** @param {number} ms */
const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** @type {(selector: string, text: (data: DOMStringMap) => string | undefined) => void} */
const write = (selector, text) => all(selector).forEach((part) => (part.textContent = text(part.dataset) ?? ""));
/** @type {(name: string, isShown: boolean) => void} */
const toggle = (name, isShown) => all(`[data-when=${name}]`).forEach((part) => (part.hidden = !isShown));

/** When the buyer's own page was last read. */
let readAt = performance.now();
/** @type {{ at: number, cursor: number, waiting: number }[]} */
let samples = [];

/** Of the line, when the buyer's own page was read. */
const revision = () => Number(all("[data-revision]")[0]?.dataset.revision ?? 0);

/** @param {Stock} stock Every sale discloses that nothing is left. */
const available = (stock) => stock.available ?? (stock.level === "none" || stock.state === "sold_out" ? 0 : undefined);

/**
 * The buyer's place, while the cursor has yet to reach it.
 * @param {DOMStringMap} entry
 */
const placeAhead = (entry) => (entry.place === undefined || all("[data-passed]").length ? undefined : Number(entry.place));

/**
 * The most people that can be ahead. That never grows.
 * @type {(entry: DOMStringMap, line: Line) => number}
 */
function ahead(entry, line) {
  const known = Number(all("[data-ahead]")[0]?.dataset.ahead ?? 0);
  const place = placeAhead(entry) ?? Infinity;
  return Math.max(0, Math.min(known, line.waiting - 1, place - line.cursor));
}

/** @type {(entry: DOMStringMap, state: string, line: Line) => void} */
function show(entry, state, line) {
  const [units, people] = [available(line.stock), ahead(entry, line)];
  toggle("paused", state === "paused" || state === "discontinued");
  toggle("collecting", line.draw === "collecting");
  toggle("closed-list", line.draw !== "collecting");
  toggle("frozen", "undrawn" in entry ? line.draw !== "collecting" : line.draw === "frozen");
  const hasLost = !("undrawn" in entry) && line.stock.available === 0 && line.stock.held === 0 && Boolean(line.stock.sold);
  // A place that the cursor has just passed has won, and its own page is about to say so.
  const hasWon = (placeAhead(entry) ?? Infinity) < line.cursor;
  const isNotDrawn = !hasLost && !hasWon && placeAhead(entry) !== undefined && units === 0;
  write("h1", () => (hasLost ? entry.lost : isNotDrawn ? entry.notDrawn : entry.hoping));
  toggle("lost", hasLost);
  toggle("not-drawn", isNotDrawn);
  toggle("none-left", hasLost || isNotDrawn);
  toggle("hoping", !hasLost && !isNotDrawn);
  toggle("short", units !== undefined && people > units);
  toggle("close", people === units);
  toggle("good", units !== undefined && people < units);
  write("[data-entries]", () => number(line.entries));
  write("[data-units]", (texts) => (units === undefined ? texts[line.stock.level ?? "units"] : number(units)));
  write("[data-held]", () => number(line.stock.held ?? 0));
  for (const part of all("[data-ahead]").filter((it) => people < Number(it.dataset.ahead))) {
    part.dataset.ahead = `${people}`;
    part.textContent = people > 0 ? `${part.dataset.atMost}`.replace("{}", number(people)) : "0";
  }
  showSpeed(line);
}

/** @param {Line} line */
function showSpeed({ draw, cursor, waiting }) {
  if (draw === "collecting" || draw === "frozen") return;
  const at = performance.now();
  samples = [...samples.filter((it) => at - it.at <= WINDOW_MS), { at, cursor, waiting }];
  const [first] = samples;
  if (at - first.at < WINDOW_MS / 6) return;
  const moved = Math.max(cursor - first.cursor, first.waiting - waiting);
  const perMinute = Math.round((moved * 60_000) / (at - first.at));
  write("[data-speed]", (texts) => (perMinute > 0 ? texts.speed?.replace("{}", number(perMinute)) : texts.still));
}

/**
 * Whether the buyer's own page may have changed.
 * @type {(entry: DOMStringMap, state: string, line: Line) => boolean}
 */
function isDue(entry, state, line) {
  if (state === "closed") return true;
  if ("undrawn" in entry) return line.draw === "drawn";
  const place = placeAhead(entry);
  if (place !== undefined) return line.cursor > place;
  // The cursor says nothing about an entry that it has passed, or that came late. Such an entry asks
  // only if the line has changed, and the less often the further back it is.
  const hasChanged = line.stock.revision > revision();
  const mayBeServed = line.waiting === 0 || performance.now() - readAt > clamp(ahead(entry, line), 5, 300) * 1000;
  return hasChanged && mayBeServed;
}

/** @param {Response} line No node shows the entry as older than this. */
async function readOwnPage(line) {
  const answer = await fetch(`${location.pathname}?revision=${line.headers.get("x-revision") ?? 0}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  // The session has ended, or the entry is gone.
  if (answer.redirected || answer.status === 404) return location.reload();
  const page = new DOMParser().parseFromString(await answer.text(), "text/html");
  const room = page.querySelector("#room");
  if (!room) throw new Error(answer.statusText);
  document.querySelector("#room")?.replaceWith(room);
  readAt = performance.now();
  if (document.title !== page.title) document.querySelector("main")?.focus({ preventScroll: true });
  document.title = page.title;
  dispatchEvent(new Event("replaced"));
}

/** @type {(entry: DOMStringMap, answer: Response) => Promise<void>} */
async function step(entry, answer) {
  // Staff have withdrawn the sale, and the buyer's own page says so. Everybody sees that at once.
  if (answer.status === 404) return pause(Math.random() * WITHDRAWN_MS).then(() => location.reload());
  if (!answer.ok) throw new Error(answer.statusText);
  /** @type {{ state: string, lines: Line[], brief?: { offer_version: string } }} */
  const { state, lines, brief } = await answer.json();
  const line = lines.find((it) => it.sale_id === entry.line);
  // A cache may still have a line from before this page.
  if (!line || line.stock.revision < revision()) return;
  show(entry, state, line);
  witness(entry, line.draw !== "collecting");
  const hasChanged = brief !== undefined && brief.offer_version !== entry.version;
  if (!hasChanged && !isDue(entry, state, line)) return;
  // Everybody in the whole sale sees a change, the draw and the end at the same instant.
  const isCrowd = hasChanged || "undrawn" in entry || state === "closed";
  const most = hasChanged ? Math.max(0, CHANGE_SECONDS - 1.25 * nextInterval(answer, 2)) : 60;
  const people = lines.reduce((sum, it) => sum + Math.max(it.waiting, it.entries), 0);
  if (isCrowd) await pause(Math.random() * Math.min(people / PAGES_PER_SECOND, most) * 1000);
  await readOwnPage(answer);
}

async function follow() {
  let seconds = Number(all("[data-follow]")[0]?.dataset.poll ?? 2);
  for (let failures = 0, entry; (entry = all("[data-follow]")[0]?.dataset); ) {
    await rest(Math.max(seconds, document.hidden ? HIDDEN_SECONDS : 0));
    /** @type {Response | undefined} */
    const answer = await fetch(`${entry.follow}`, { credentials: "omit", signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() => undefined);
    const isRead = answer && (await step(entry, answer).then(() => true, () => false));
    failures = isRead ? 0 : failures + 1;
    seconds = nextInterval(answer, seconds);
    document.querySelector("#offline")?.toggleAttribute("hidden", failures < 2);
  }
}

witness(all("[data-follow]")[0]?.dataset);
follow();
