// The header: what a cached page cannot know about its reader, and a logo that must show on any page.

/** Shows the count of the cart and the link to an unfinished order, as the cookies have them. */
export function showOwnHeader() {
  const link = document.querySelector("#unfinished");
  if (!link) return;
  const orders = [...document.cookie.matchAll(/(?:^|; )(?:__Host-)?fc_un_(\w+)=/g)].map(([, id]) => `/orders/${id}`);
  const order = orders.sort().reverse().find((it) => !location.pathname.startsWith(it) && !document.querySelector(`main [href="${it}"]`));
  link.toggleAttribute("hidden", !order);
  if (order) link.setAttribute("href", order);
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

// `navigator.cookieEnabled` is true in some browsers that block cookies.
function keepsCookies() {
  document.cookie = "probe=1; SameSite=Lax";
  const isKept = document.cookie.includes("probe=1");
  document.cookie = "probe=; SameSite=Lax; Max-Age=0";
  return isKept;
}

document.querySelector("#no-cookies")?.toggleAttribute("hidden", keepsCookies());
// Another tab may have placed or paid an order.
addEventListener("visibilitychange", showOwnHeader);

const logo = document.querySelector(".brand img");
if (logo instanceof HTMLImageElement) markTone(logo).catch(() => {});
