// Countdowns, live stock and retries. Without this script, the pages are links and forms that work all
// the same.

import { showOwnHeader } from "./header.js";
import { USUAL_SECONDS_MAX, nextInterval, rest } from "./polling.js";
import { choice, prepareProduct, showOwnCopy, showSize } from "./product.js";
import { openSale, showSale } from "./sale.js";
import { expect, fetchExpecting } from "./silence.js";

const all = (selector, from = document) => [...from.querySelectorAll(selector)];
const pause = (ms) => new Promise((done) => setTimeout(done, ms));
const parse = async (answer) => new DOMParser().parseFromString(await answer.text(), "text/html");
const setOffline = (isOffline) => document.querySelector("#offline")?.toggleAttribute("hidden", !isOffline);

// What this tab remembers across pages. Where storage is turned off or full, it lasts for one page.
const memory = (() => {
  try {
    sessionStorage.works = true;
    return sessionStorage;
  } catch {
    return {};
  }
})();

// A form is on its way: the page must not load anything that would cut it off.
let isSending = false;
const loadAgain = () => isSending || location.reload();

// The cluster decides when a sale opens, so its clock counts and not that of this device.
let ahead = 0;
let isClockSet = false;

// What an earlier page of this tab has measured holds for a few minutes.
function recallClock() {
  try {
    const [at, measured] = JSON.parse(memory.clock);
    return Math.abs(Date.now() - at) < 300_000 ? measured : undefined;
  } catch {
    return undefined;
  }
}

async function setClock() {
  ahead = recallClock() ?? (await measureClock());
  isClockSet = true;
  document.documentElement.dataset.ahead = ahead;
  show();
}

async function measureClock() {
  const sent = Date.now();
  const answer = await fetch("/v1/time?consistency=local");
  if (!answer.ok) {
    // A refusal has the time too, rounded down to a second. That must do until the node answers.
    const rough = Date.parse(answer.headers.get("date")) - Date.now();
    if (!Number.isNaN(rough)) [ahead, isClockSet] = [rough, true];
    throw new Error(answer.statusText);
  }
  const { now, test_clock } = await answer.json();
  const measured = Date.parse(now) - (sent + Date.now()) / 2;
  // A slow response says little, and a test clock jumps.
  if (Date.now() - sent < 500 && !test_clock) memory.clock = JSON.stringify([sent, measured]);
  return measured;
}

const keepClock = () => setClock().catch(() => pause(1000 + Math.random() * 2000).then(keepClock));

function left(ms) {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const two = (n) => String(n).padStart(2, "0");
  const days = Math.floor(seconds / 86400);
  const clock = `${two(Math.floor(seconds / 3600) % 24)}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
  return days > 0 ? document.body.dataset.days.replace("{days}", days).replace("{clock}", clock) : clock;
}

const msUntil = (clock) => Date.parse(clock.dataset.until) - Date.now() - ahead;

function show() {
  for (const part of all("main noscript")) part.remove();
  for (const part of all("[data-scripted]")) part.hidden = false;
  for (const clock of all("[data-until]")) clock.textContent = left(msUntil(clock));
}

let isAnonymous = false;

// The cached page does not know who reads it. In the last seconds nobody asks: it is too late to prepare.
async function showReadiness() {
  const link = document.querySelector("[data-step=login] a") ?? document.querySelector("[data-own]");
  if (!link || link.closest("[data-preview]")) return;
  if (msUntil(document.querySelector(":is(.opening, .timing) [data-until]")) < 10_000) return document.querySelector("#ready")?.remove();
  const answer = await fetch(link.dataset.own ?? link.href, { redirect: "manual", signal: AbortSignal.timeout(10_000) }).catch(() => {});
  // Somebody who logs in later gets a new session, which needs no renewal.
  isAnonymous = answer?.type === "opaqueredirect";
  const page = answer?.ok && (await parse(answer).catch(() => {}));
  if (page && link.isConnected) showOwnCopy(page);
}

function tick() {
  show();
  const clock = document.querySelector(".opening [data-until]");
  const ms = clock ? msUntil(clock) : 1000;
  // In the last seconds, a finger that waits for the buy button must not hit another one.
  if (clock && ms < 10_000 && isClockSet) for (const step of all("[data-prepare]")) step.remove();
  if (ms <= 0 && isClockSet && !clock?.closest("[hidden].opening")) openSale(isSending);
  // An order whose time is up no longer says that it is held. While the buyer is paying, a reload would close
  // their bank's dialog, and the order has a grace period.
  const isOver = all(".won [data-until]").some((clock) => msUntil(clock) < -2000) && !document.querySelector("[data-paying]");
  if (isOver && isClockSet && performance.now() > 5000) return loadAgain();
  setTimeout(tick, ms > 0 ? ms % 1000 || 1000 : 1000);
}

// Sessions are renewed within the last two minutes before the opening, and not by everyone at once. One
// that lasts well beyond the opening is left alone.
function renewBefore(clock) {
  if (isAnonymous || document.querySelector("#ready")?.dataset.loginEnds - Date.parse(clock.dataset.until) > 300_000) return;
  const at = msUntil(clock) - 5000 - Math.random() * 115000;
  const renew = () => fetch("/login/renewal", { method: "POST", redirect: "manual", keepalive: true }).catch(() => {});
  if (at < 2 ** 31) setTimeout(renew, Math.max(0, at));
}

// How a sale is doing. A browser has few connections for all its tabs, so only the one that is looked
// at listens.
let events;
let stopExpecting = () => {};

function stopWatching() {
  stopExpecting();
  events?.close();
  events = undefined;
}

// A quiet stream has a heartbeat every 15 s. One that stays silent for much longer is opened again.
function expectHeartbeat() {
  stopExpecting();
  const [came, timer] = [expect(20_000), setTimeout(watch, 50_000 + Math.random() * 10_000)];
  stopExpecting = () => {
    came();
    clearTimeout(timer);
  };
}

function watch() {
  const page = document.querySelector("[data-sale]");
  stopWatching();
  if (!page || page.closest("[data-preview]") || document.hidden || isSending) return;
  const own = (events = new EventSource(`/v1/sales/${page.dataset.sale}/events?consistency=local&view=brief`));
  own.addEventListener("brief", expectHeartbeat);
  own.addEventListener("brief", ({ data }) => showOrRenew(page, JSON.parse(data)));
  own.addEventListener("heartbeat", expectHeartbeat);
  own.onerror = () => own.readyState === EventSource.CLOSED && poll(page, own);
  expectHeartbeat();
}

function showOrRenew(page, brief) {
  if (brief && showSale(page, brief, isSending)) return;
  stopWatching();
  renewSale(page);
}

// A page that was refused a stream reads the sale's line, which any cache may keep for a second. After 5 to
// 10 minutes it asks for a stream again, unless the node is short of connections.
async function poll(page, refused) {
  stopExpecting();
  const isCurrent = () => events === refused && !isSending;
  let seconds = Number(page.dataset.poll);
  for (const end = performance.now() + 300_000 * (1 + Math.random()); performance.now() < end || seconds > USUAL_SECONDS_MAX; ) {
    await rest(seconds);
    if (!isCurrent()) return;
    const answer = await fetch(`/v1/sales/${page.dataset.sale}/line?consistency=local`, { signal: AbortSignal.timeout(10_000) }).catch(() => {});
    const line = answer?.ok && (await answer.json().catch(() => {}));
    seconds = nextInterval(answer, seconds);
    // The sale is withdrawn.
    const isMissing = answer?.status === 404;
    if ((line || isMissing) && isCurrent()) showOrRenew(page, line?.brief);
  }
  if (isCurrent()) watch();
}

// A new stream begins with the state of the sale, so a page that came from a cache is renewed once more.
async function renewSale(page) {
  // Everybody sees a change at the same instant.
  await pause(300 + Math.random() * 1500);
  const answer = await fetchExpecting(`/sales/${page.dataset.sale}`).catch(() => {});
  const fetched = answer && (await parse(answer).catch(() => {}));
  // Staff have withdrawn it, or made it a draw, which has another kind of page.
  if (answer?.status === 404 || fetched?.querySelector(".offer[data-live]")) return loadAgain();
  const now = fetched?.querySelector("[data-sale]");
  const size = choice();
  if (now && !isSending) page.replaceWith(now);
  show();
  prepareProduct(size);
  watch();
  showReadiness();
}

// A page with `data-live` parts asks for itself, and takes over those that have changed. A part with
// forms in it has a value there, and is left alone while that stays the same.
const versionOf = (part) => part.dataset.live || part.outerHTML;
let versions;

function takeOver(page) {
  // A first-come sale has taken its place, which has another kind of page.
  if (page.querySelector("[data-sale]")) return loadAgain();
  const parts = all("[data-live]", page);
  all("[data-live]").forEach((part, at) => {
    const now = parts[at];
    if (!now || !part.isConnected || versions[at] === versionOf(now)) return;
    versions[at] = versionOf(now);
    const [focused, size] = [part.querySelector("a:focus"), choice()];
    part.replaceWith(now);
    if (now.matches(".offer")) prepareProduct(size);
    all("a", now).find((link) => link.href === focused?.href)?.focus({ preventScroll: true });
  });
  show();
  showSize();
  dispatchEvent(new Event("refreshed"));
}

async function follow() {
  const own = (versions = all("[data-live]").map(versionOf));
  while (document.querySelector("[data-live]")) {
    await rest(Number(document.querySelector("[data-every]")?.dataset.every ?? 1));
    // The outcome of a form has replaced the page.
    if (own !== versions) return;
    if (document.hidden || isSending) continue;
    try {
      const answer = await fetch(location.href, { signal: AbortSignal.timeout(10_000) });
      if (answer.redirected || answer.status === 404) return loadAgain();
      setOffline(!answer.ok);
      if (answer.ok && own === versions) takeOver(await parse(answer));
    } catch {
      setOffline(true);
    }
  }
}

// Sends an order until the outcome is known. It has the same key each time, so it counts once.
async function order(form) {
  const body = new URLSearchParams(new FormData(form));
  // A reload meanwhile brings a form with a new key.
  const pending = `key:${body.get("target")}`;
  // A cached page has the same key each time it is loaded.
  body.set("key", (memory[pending] ??= `${body.get("key")}-${Math.round(performance.timeOrigin)}`));
  for (let tries = 1; ; tries++) {
    try {
      // A busy node answers clicks in order of arrival, and one that is sent again loses its place.
      const answer = await fetchExpecting(form.action, { method: "POST", body, signal: AbortSignal.timeout(120_000) });
      if (answer.status < 500 && answer.status !== 429) {
        const page = await parse(answer);
        delete memory[pending];
        return showOutcome(answer, page);
      }
    } catch {
      // The connection broke, before or after the decision.
    }
    setOffline(true);
    await pause(Math.min(tries, 4) * (500 + Math.random() * 500));
  }
}

// Sends a form with a password until a node has had time for it. A busy node responds with the form to
// send next. The pauses grow to 5 to 15 s, and differ, so that a crowd does not come back at once.
async function sendPassword(form) {
  for (const input of all("input", form)) input.readOnly = true;
  const headers = { "x-manual-redirect": "true" };
  let next = form;
  for (let tries = 1; ; tries++) {
    try {
      const body = new URLSearchParams(new FormData(next));
      const answer = await fetchExpecting(next.getAttribute("action"), { method: "POST", body, headers, redirect: "manual", signal: AbortSignal.timeout(30_000) });
      // Scripts cannot see where a redirect leads, so the node responds with the address instead.
      if (answer.status === 204) return location.assign(answer.headers.get("location"));
      if (answer.type === "opaqueredirect") return location.assign(form.elements.next.value);
      const page = await parse(answer);
      const pending = page.querySelector("form[data-pending]");
      // A full node and a proxy refuse without a page.
      const isTurnedAway = !page.querySelector("main") && (answer.status >= 500 || answer.status === 429);
      if (!pending && !isTurnedAway) return showOutcome(answer, page);
      next = pending ?? next;
      if (pending && !document.querySelector(".waiting")) form.before(page.querySelector(".waiting"));
      setOffline(!pending);
    } catch {
      setOffline(true);
    }
    await waitToResend(next, tries);
  }
}

function waitToResend(form, tries) {
  for (const notice of all(".waiting")) notice.hidden = false;
  const seconds = Math.max(form.dataset.pending ?? 0, Math.min(tries, 5));
  return pause(1000 * (seconds + Math.random() * 2 * Math.min(tries, 5)));
}

function showOutcome(answer, page) {
  const main = page.querySelector("main");
  if (!main) return location.reload();
  history.replaceState("swapped", "");
  history.pushState("swapped", "", answer.redirected ? answer.url : location.href);
  document.title = page.title;
  document.querySelector("main").replaceWith(main);
  // Its language buttons lead back to the page that it came with.
  document.querySelector(".bottom")?.replaceWith(...all(".bottom", page));
  main.focus();
  scrollTo(0, 0);
  isSending = false;
  setOffline(false);
  start();
  show();
  if (main.querySelector("[data-until]")) Promise.resolve(isClockSet || keepClock()).then(showReadiness);
}

function loadLater() {
  for (const text of all("p[data-again]")) setTimeout(loadAgain, text.dataset.again * (750 + Math.random() * 500));
}

// What a page does by itself, also one that came as the outcome of a form.
function start() {
  // A reload must not send a refused form again.
  for (const part of all("[data-address]")) history.replaceState(history.state, "", part.dataset.address);
  for (const form of all("form[data-again]")) setTimeout(() => form.requestSubmit(), form.dataset.again * (750 + Math.random() * 500));
  loadLater();
  for (const picture of all("img[src^='/v1/images/']")) keepLoading(picture);
  prepareProduct();
  showOwnHeader();
  watch();
  follow();
}

// A busy node refuses the pictures of those who only watch.
function keepLoading(picture) {
  let seconds = 2;
  picture.onerror = () => (seconds *= 2) < 64 && rest(seconds).then(() => picture.setAttribute("src", picture.getAttribute("src")));
  if (picture.complete && !picture.naturalWidth) picture.onerror();
}

// A change of language keeps the size and the access code, which the cached page does not know.
function keepChoices(form) {
  const next = new URL(new URL(form.action).searchParams.get("next"), location.href);
  const choices = { variant: choice(), code: document.querySelector(".offer [name=access_code]")?.value };
  for (const [name, value] of Object.entries(choices)) if (value) next.searchParams.set(name, value);
  form.action = `/language?${new URLSearchParams({ next: next.pathname + next.search })}`;
}

// A second click would do no harm, but nobody should wonder whether it did.
addEventListener("submit", (event) => {
  const form = event.target;
  // A download leaves the page as it is.
  if (form.matches("[data-download]") || event.submitter?.matches("[data-download]")) return;
  if (form.matches(".languages")) keepChoices(form);
  if (form.matches(".buy[action='/orders']") && !event.submitter?.hasAttribute("formaction")) {
    event.preventDefault();
    if (!isSending) order(form);
  } else if (form.matches("[data-pending]") || form.querySelector("[type=password]")) {
    event.preventDefault();
    if (!isSending) sendPassword(form);
  }
  isSending = form.method === "post";
  stopWatching();
  setTimeout(() => all("button", form).forEach((button) => (button.disabled = true)));
});
addEventListener("click", ({ target }) => target.closest("[data-print]") && print());
addEventListener("click", async ({ target }) => {
  const { copy, copyText } = target.dataset ?? {};
  if (!copy && !copyText) return;
  const text = copyText ?? new URL(copy, location.href).href;
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // Only a secure page has a clipboard, and the browser inside an app may refuse it.
    return prompt(target.textContent, text);
  }
  target.textContent = target.dataset.done;
});
// The waiting room has replaced its content.
addEventListener("replaced", () => {
  show();
  loadLater();
  if (!isClockSet && document.querySelector("[data-until]")) keepClock();
});
addEventListener("popstate", ({ state }) => state === "swapped" && location.reload());
// A page that the browser kept shows an old sale, and has the form of an old order.
addEventListener("pageshow", ({ persisted }) => {
  const [{ type } = {}] = performance.getEntriesByType("navigation");
  if (persisted || type === "back_forward") location.reload();
});

for (const form of all("form[data-pending]")) waitToResend(form, 1).then(() => form.requestSubmit());
for (const form of all("form[data-at-once]")) form.requestSubmit();
// A reload must not make another secret.
if (document.querySelector(".secret")) history.replaceState(null, "", document.querySelector("main a.button").href);

start();
tick();
// One after the other: both may renew the session, and a refresh token is good for one use.
if (document.querySelector("[data-until]")) keepClock().then(showReadiness).then(() => all(".opening [data-until]").forEach(renewBefore));
addEventListener("visibilitychange", watch);
