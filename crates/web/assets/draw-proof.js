// The arithmetic of a draw, with WebCrypto. docs/reference/draw-formats.md has the formats.

/** @typedef {{ genesis_time: number, period: number }} Beacon */
/**
 * @typedef {{ sale_id: string, state: string, opens_at: string, entries: number, public_key: string,
 *   root: string | null, signature: string | null, commitment: string | null, beacon: Beacon | null,
 *   round: number | null, beacon_signature: string | null, randomness: string | null,
 *   closed_before_draw?: boolean }} Draw
 */
/**
 * @typedef {{ sale_id: string, revision: number, terms: { opens_at: string }, units: Record<string, number>,
 *   reached: number, fates: Record<string, number>, places_root: string, signature: string }} Outcome
 */
/** @typedef {{ place: number, quantity: number, fate: string }} Place */
/** @typedef {{ index: number, leaf: string, salt: string, signature: string, place?: number | null, path?: string[] | null }} Lot */
/** @typedef {{ id: string, sale_id: string, draw: Lot }} Receipt */
/** @typedef {ArrayLike<number>} Bytes */

const ROUNDS = 90;
const BEACON_DELAY_MS = 6000;
/** Leaves are hashed in subtrees of this many, so that no list has to fit in memory. */
const BLOCK = 1024;

/** @param {string} text */
const ascii = (text) => new TextEncoder().encode(text);
/** @param {Bytes} bytes */
const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @param {string | null} text */
function fromHex(text) {
  if (!text || !/^([0-9a-f]{2})+$/.test(text)) throw new RangeError("not hex");
  return Uint8Array.from({ length: text.length / 2 }, (_, at) => parseInt(text.slice(2 * at, 2 * at + 2), 16));
}

/** @type {(value: number, length: number) => number[]} */
const bigEndian = (value, length) => Array.from({ length }, (_, at) => Math.floor(value / 256 ** (length - 1 - at)) % 256);

/** @param {Bytes[]} parts */
function join(parts) {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  parts.reduce((at, part) => (bytes.set(part, at), at + part.length), 0);
  return bytes;
}

/** @param {Bytes[]} parts */
const sha256 = async (...parts) => new Uint8Array(await crypto.subtle.digest("SHA-256", join(parts)));

/** @type {(draw: Draw, signature: string | null, message: Bytes[]) => Promise<boolean>} */
async function isSigned(draw, signature, message) {
  const key = await crypto.subtle.importKey("raw", fromHex(draw.public_key), "Ed25519", false, ["verify"]);
  return crypto.subtle.verify("Ed25519", key, fromHex(signature), join(message));
}

/** @param {Draw} draw */
export function isRootSigned(draw) {
  const commitment = draw.commitment ? fromHex(draw.commitment) : new Uint8Array(32);
  const list = [bigEndian(draw.entries, 4), fromHex(draw.root)];
  return isSigned(draw, draw.signature, [ascii(`firstcome.draw.root.v1${draw.sale_id}`), ...list, bigEndian(draw.round ?? 0, 8), commitment]);
}

/** @type {(draw: Draw, receipt: Receipt) => Promise<boolean>} */
export const isReceiptSigned = (draw, { draw: lot }) =>
  isSigned(draw, lot.signature, [ascii(`firstcome.draw.entry.v1${draw.sale_id}`), bigEndian(lot.index, 4), fromHex(lot.leaf)]);

/** @param {Receipt} receipt */
export const isLeafOwn = async ({ id, draw: lot }) => toHex(await sha256(ascii(id), fromHex(lot.salt))) === lot.leaf;

/** @param {Draw} draw */
export const isCommitted = async (draw) => toHex(await sha256(fromHex(draw.randomness))) === draw.commitment;

/** @param {Draw} draw */
export const isFromBeacon = async (draw) => toHex(await sha256(fromHex(draw.beacon_signature))) === draw.randomness;

/** @param {Draw} draw */
export function isRoundRight({ beacon, opens_at, round }) {
  if (!beacon) return false;
  const since = Math.max(0, Date.parse(opens_at) + BEACON_DELAY_MS - 1000 * beacon.genesis_time);
  return round === 1 + Math.ceil(since / (1000 * beacon.period));
}

/**
 * JSON without white space, and with the members of each object sorted by name.
 * @type {(value: unknown) => string}
 */
function canonical(value) {
  if (Array.isArray(value)) return `[${value.map(canonical)}]`;
  if (typeof value !== "object" || !value) return JSON.stringify(value);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, inner]) => `${JSON.stringify(name)}:${canonical(inner)}`)}}`;
}

/**
 * Whether a draw still has each value of a document that was saved after its freeze.
 * @type {(draw: Draw, saved: Draw) => boolean}
 */
export const isUnchanged = (draw, saved) =>
  Object.entries(saved).every(([name, value]) => {
    const mayMove = value === null || name === "state" || (name === "closed_before_draw" && !value);
    return mayMove || canonical(value) === canonical(Reflect.get(draw, name));
  });

/** @param {number[]} counts */
const sum = (counts) => counts.reduce((total, count) => total + count, 0);

/**
 * Whether the shop signed this outcome for this draw, and its sums are right.
 * @type {(draw: Draw, outcome: Outcome) => Promise<boolean>}
 */
export async function isOutcomeSigned(draw, { signature, ...signed }) {
  if (!(await isSigned(draw, signature, [ascii("firstcome.draw.outcome.v1"), fromHex(draw.root), ascii(canonical(signed))]))) return false;
  const { sale_id, terms, reached, fates, units } = signed;
  const isOfDraw = sale_id === draw.sale_id && terms?.opens_at === draw.opens_at && reached <= draw.entries;
  const areCounts = [reached, ...Object.values(fates ?? [NaN]), ...Object.values(units ?? [NaN])].every((it) => Number.isInteger(it) && it >= 0);
  if (!isOfDraw || !areCounts || sum(Object.values(fates)) !== reached) return false;
  return units.at_freeze + units.added - units.withdrawn === units.to_the_draw + units.to_others + units.free;
}

/**
 * Whether these are the places of an outcome, and it counts them right.
 * @type {(outcome: Outcome, places: Place[]) => Promise<boolean>}
 */
export async function arePlacesRight({ reached, fates, units, places_root }, places) {
  if (places.length !== reached || places.some((it, at) => it?.place !== at)) return false;
  /** @param {Place} it */
  const hash = async (it) => sha256([0], await sha256(bigEndian(it.place, 4), bigEndian(it.quantity, 4), ascii(it.fate)));
  const blocks = [];
  for (let at = 0; at < reached; at += BLOCK) blocks.push(await fold(await Promise.all(places.slice(at, at + BLOCK).map(hash))));
  const isCounted = Object.entries(fates).every(([fate, count]) => places.filter((it) => it.fate === fate).length === count);
  const [least, most] = [places.filter((it) => it.fate === "holding"), places].map((some) => sum(some.map((it) => it.quantity)));
  return toHex(await fold(blocks)) === places_root && isCounted && least <= units.to_the_draw && units.to_the_draw <= most;
}

/**
 * Pairing neighbours, and carrying a last odd one up, gives the tree of RFC 9162.
 * @type {(level: Bytes[]) => Promise<Bytes>}
 */
async function fold(level) {
  if (level.length <= 1) return level[0] ?? sha256();
  const pairs = Array.from({ length: Math.ceil(level.length / 2) }, (_, at) => level.slice(2 * at, 2 * at + 2));
  return fold(await Promise.all(pairs.map((pair) => (pair.length === 2 ? sha256([1], ...pair) : pair[0]))));
}

/**
 * Whether a file of leaves is the list of the draw, and which leaf it has at `index`.
 * @param {Draw} draw
 * @param {ReadableStreamDefaultReader<string>} file
 * @param {number | undefined} index
 */
export async function readList(draw, file, index) {
  /** @type {Bytes[]} */
  const blocks = [];
  /** @type {string[]} */
  let lines = [];
  let [rest, count, leaf] = ["", 0, ""];
  for (let isDone = false; !isDone; ) {
    const { done, value = "" } = await file.read();
    lines = lines.concat((rest + value).split("\n"));
    [rest, isDone] = [lines.pop() ?? "", done];
    while (lines.length >= (done ? 1 : BLOCK)) {
      const block = lines.splice(0, BLOCK);
      leaf = block[(index ?? -1) - count] ?? leaf;
      count += block.length;
      blocks.push(await fold(await Promise.all(block.map((line) => sha256([0], fromHex(line))))));
    }
  }
  return { isRight: rest === "" && count === draw.entries && toHex(await fold(blocks)) === draw.root, leaf };
}

/** @type {(draw: Draw, receipt: Receipt) => Promise<boolean>} */
export async function isIncluded(draw, { draw: lot }) {
  const path = (lot.path ?? []).map(fromHex);
  let hash = await sha256([0], fromHex(lot.leaf));
  for (let at = lot.index, width = draw.entries; width > 1; at >>>= 1, width = Math.ceil(width / 2)) {
    // A last odd node has no sibling.
    if ((at ^ 1) >= width) continue;
    const sibling = path.shift();
    if (!sibling) return false;
    hash = await (at % 2 ? sha256([1], sibling, hash) : sha256([1], hash, sibling));
  }
  return lot.index < draw.entries && path.length === 0 && toHex(hash) === draw.root;
}

/**
 * The place of an index; 0 is served first.
 * @type {(draw: Draw, index: number) => Promise<number>}
 */
export async function placeOf(draw, index) {
  if (index >= draw.entries) throw new RangeError("not in the list");
  const seed = await sha256(ascii(`firstcome.draw.v1${draw.sale_id}`), fromHex(draw.root), fromHex(draw.randomness));
  let place = index;
  for (let round = 0; round < ROUNDS; round++) {
    const pivot = new DataView((await sha256(seed, [round])).buffer).getBigUint64(0, true) % BigInt(draw.entries);
    const flip = (Number(pivot) + draw.entries - place) % draw.entries;
    const position = Math.max(place, flip);
    const bits = await sha256(seed, [round], bigEndian(position >>> 8, 4).reverse());
    if ((bits[(position % 256) >>> 3] >> position % 8) & 1) place = flip;
  }
  return place;
}
