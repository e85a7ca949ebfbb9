// Every open waiting room is a witness: it keeps the signed list from before the randomness existed,
// and the buyer's receipt. The check page compares them with what the shop shows later.

/** @typedef {import("./draw-proof.js").Draw} Draw */
/** @typedef {{ at?: number, receipt?: import("./draw-proof.js").Receipt, draw?: Draw, saved_at?: string }} Kept */

const PREFIX = "draw:";
/** Lines of which something is kept, at about 2 KB each. The oldest go first. */
const KEPT_MAX = 50;
/** The round comes 6 to 9 s after the opening. A crowd spreads over 3 s, which leaves time to retry. */
const [DELAY_MS, WINDOW_MS] = [300 + Math.random() * 3000, 9000];

/** @type {(line: string) => Kept} */
export function kept(line) {
  try {
    return JSON.parse(localStorage.getItem(PREFIX + line) ?? "{}") ?? {};
  } catch {
    return {};
  }
}

/** @type {(line: string, more: Kept) => void} */
function keep(line, more) {
  try {
    localStorage.setItem(PREFIX + line, JSON.stringify({ ...kept(line), ...more, at: Date.now() }));
    const lines = Object.keys(localStorage).filter((key) => key.startsWith(PREFIX)).map((key) => key.slice(PREFIX.length));
    for (const old of lines.sort((a, b) => (kept(b).at ?? 0) - (kept(a).at ?? 0)).slice(KEPT_MAX)) localStorage.removeItem(PREFIX + old);
  } catch {
    // Storage is off or full. The buyer still has their place.
  }
}

/** How far the cluster's clock is ahead of this device's, once shop.js has asked. */
const ahead = () => Number(document.documentElement.dataset.ahead ?? 0);
let [timer, opensAt, isDone] = [0, 0, false];

/**
 * Sets the time to save the list. Call it after each poll: a hidden tab delays a chain of timers by
 * up to a minute, but not one that a response has set.
 * @type {(entry: DOMStringMap | undefined, isFixed?: boolean) => void}
 */
export function witness(entry, isFixed = false) {
  if (!entry?.line || !entry.receipt) return;
  const [line, receipt] = [entry.line, JSON.parse(entry.receipt)];
  if (kept(line).receipt?.id !== receipt.id) keep(line, { receipt });
  opensAt = Math.max(opensAt, Date.parse(`${entry.opensAt}`));
  saveIn(line, isFixed ? 0 : opensAt + DELAY_MS - Date.now() - ahead());
}

/** @type {(line: string, ms: number) => void} */
function saveIn(line, ms) {
  clearTimeout(timer);
  if (!isDone && !kept(line).draw) timer = window.setTimeout(save, Math.min(ms, 2 ** 31 - 1), line);
}

/** @param {string} line */
async function save(line) {
  const asked = fetch(`/v1/sales/${line}/draw?consistency=local`, { credentials: "omit", signal: AbortSignal.timeout(WINDOW_MS) });
  /** @type {Draw | undefined} */
  const draw = await asked.then((answer) => (answer.ok ? answer.json() : undefined)).catch(() => undefined);
  // The later of both clocks, so that a slow device does not claim to have been in time.
  const saved_at = new Date(Date.now() + Math.max(0, ahead())).toISOString();
  // Another tab may have been first.
  if (draw?.root && !kept(line).draw) keep(line, { draw, saved_at });
  isDone ||= Boolean(draw?.root || draw?.closed_before_draw);
  // The opening was put off, or a cache still has the list as it was a second ago.
  if (draw) opensAt = Date.parse(draw.opens_at);
  const left = opensAt - Date.now() - ahead();
  if (left > -WINDOW_MS) saveIn(line, Math.max(left + DELAY_MS, 700 + Math.random() * 600));
}
