// The header: the count of the cart, which a cached page cannot have, and a logo that must show on any page.

/** Shows what the cookie says. */
export function showCount() {
  const count = /(?:^|; )(?:__Host-)?fc_ct=([1-9]\d*)/.exec(document.cookie)?.[1] ?? "";
  for (const part of document.querySelectorAll(".count")) Object.assign(part, { textContent: count, hidden: !count });
}

/**
 * Finds out whether a logo without a background is light or dark. Until then the stylesheet outlines it.
 * @param {HTMLImageElement} logo
 */
async function markTone(logo) {
  await logo.decode();
  const canvas = new OffscreenCanvas(32, 32).getContext("2d");
  canvas?.drawImage(logo, 0, 0, 32, 32);
  const data = canvas?.getImageData(0, 0, 32, 32).data ?? [];
  let [light, cover] = [0, 0];
  for (let at = 0; at < data.length; at += 4) {
    light += ((0.3 * data[at] + 0.6 * data[at + 1] + 0.1 * data[at + 2]) * data[at + 3]) / 255;
    cover += data[at + 3];
  }
  logo.dataset.tone = cover > 250 * 32 * 32 ? "own" : light > 0.6 * cover ? "light" : "dark";
}

const logo = document.querySelector(".brand img");
if (logo instanceof HTMLImageElement) markTone(logo).catch(() => {});
