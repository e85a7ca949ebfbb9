// A host that goes silent closes no connection. Chromium tests a connection only when a request follows
// 10 quiet seconds, and then moves to another address. So while something is overdue, the page asks.

const QUIET_MS = 11_000;
const EVERY_MS = 15_000;
/** What is still missing after this many requests does not come because of them. */
const REQUESTS_MAX = 8;

/**
 * Expects something within this time. Call the result when it has come.
 * @param {number} ms
 * @returns {() => void}
 */
export function expect(ms = QUIET_MS) {
  let left = REQUESTS_MAX;
  let timer = setTimeout(ask, ms);
  function ask() {
    fetch("/v1/time?consistency=local", { cache: "no-store", signal: AbortSignal.timeout(2 * EVERY_MS) }).catch(() => {});
    if (--left > 0) timer = setTimeout(ask, EVERY_MS);
  }
  return () => clearTimeout(timer);
}

/**
 * Like `fetch`, for a request that is not simply repeated after a few seconds.
 * @param {string} url
 * @param {RequestInit} [options]
 */
export const fetchExpecting = (url, options) => fetch(url, options).finally(expect());

// A link or a form is on its way, and this page stays until the next one answers.
let arrived = () => {};
addEventListener("beforeunload", () => {
  arrived();
  arrived = expect();
});
