// The field for pictures: uploads each file as soon as it is chosen, and moves and removes pictures with
// buttons. A file that the node would refuse is shrunk or converted first. Without this script, the files
// are sent with the form, as they are.

const BYTES_MAX = 2 * 1024 * 1024;
// The longer side of a file that has to be shrunk, in pixels: more than the largest size that pages show.
const SIDE_MAX = 2000;

/** @type {(selector: string, from: ParentNode) => HTMLInputElement} */
const one = (selector, from) => /** @type {HTMLInputElement} */ (from.querySelector(selector));

/** @type {(canvas: HTMLCanvasElement, type: string) => Promise<Blob>} */
const encode = (canvas, type) => new Promise((done, fail) => canvas.toBlob((blob) => (blob ? done(blob) : fail()), type, 0.9));

/** @param {HTMLCanvasElement} canvas */
const contextOf = (canvas) => /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));

/** @param {ImageBitmap} bitmap @param {number} scale */
function draw(bitmap, scale) {
  const canvas = document.createElement("canvas");
  canvas.width = Math.max(1, Math.round(bitmap.width * scale));
  canvas.height = Math.max(1, Math.round(bitmap.height * scale));
  const context = contextOf(canvas);
  context.imageSmoothingQuality = "high";
  context.drawImage(bitmap, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** @param {HTMLCanvasElement} canvas */
function hasTransparency(canvas) {
  const { data } = contextOf(canvas).getImageData(0, 0, canvas.width, canvas.height);
  for (let alpha = 3; alpha < data.length; alpha += 4) if (data[alpha] < 255) return true;
  return false;
}

// The file itself if the node takes it, or else a copy that fits the upload limit. The node makes the sizes.
/** @param {File} file */
async function uploadable(file) {
  const needsConversion = /^image\/(avif|hei[cf])$/.test(file.type);
  const needsShrinking = /^image\/(jpeg|png|webp)$/.test(file.type) && file.size > BYTES_MAX;
  if (!needsConversion && !needsShrinking) return file;
  const bitmap = await createImageBitmap(file);
  try {
    for (let scale = Math.min(1, SIDE_MAX / Math.max(bitmap.width, bitmap.height)); ; scale *= 0.8) {
      const canvas = draw(bitmap, scale);
      // A browser that cannot write WebP writes PNG.
      const blob = await encode(canvas, hasTransparency(canvas) ? "image/webp" : "image/jpeg");
      if (blob.size <= BYTES_MAX) return blob;
    }
  } finally {
    bitmap.close();
  }
}

/** @param {HTMLFieldSetElement} field */
function enhance(field) {
  const { name, most, uploading, failed, unreadable, tooMany } = /** @type {Record<string, string>} */ (field.dataset);
  const kind = one(`[name="${name}.kind"]`, field).value;
  const [list, input, refusals, status] = ["ol", "[type=file]", ".refusals", "[role=status]"].map((it) => one(it, field));
  /** @type {(text: string, file: File) => string} */
  const about = (text, file) => text.replace("{file}", () => file.name);
  /** @param {string} why */
  const refuse = (why) => refusals.append(Object.assign(document.createElement("p"), { className: "refused", textContent: why }));
  /** @param {Element} row */
  const idOf = (row) => one("[type=hidden]", row).value;

  function renumber() {
    [...list.children].forEach((row, at) => {
      row.querySelector(".without-script")?.remove();
      one(".with-script", row).hidden = false;
      for (const part of row.querySelectorAll("input")) part.name = `${name}.${at}.${part.name.split(".").pop()}`;
    });
  }

  /** @param {File} file */
  async function add(file) {
    if (kind === "list" && list.children.length >= Number(most)) return refuse(about(tooMany, file));
    status.textContent = about(uploading, file);
    const blob = await uploadable(file).catch(() => {});
    if (!blob || blob.size > BYTES_MAX) return refuse(about(unreadable, file));
    const body = new FormData();
    body.set("uploaded.kind", kind);
    body.set("uploaded.files", blob, file.name);
    const answer = await fetch(`/console/pictures/uploads/${kind}`, { method: "POST", body, signal: AbortSignal.timeout(180_000) });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const row = page.querySelector(".pictures li");
    if (!row) return refuse(page.querySelector(".pictures .refused")?.textContent ?? about(failed, file));
    if (kind === "single") list.replaceChildren(row);
    else if (![...list.children].some((other) => idOf(other) === idOf(row))) list.append(row);
    renumber();
  }

  // One file after the other, so that they keep their order. It ends with whether all were added.
  let queue = Promise.resolve(true);

  input.addEventListener("change", () => {
    const files = [...(input.files ?? [])];
    input.value = "";
    if (!field.hasAttribute("aria-busy")) refusals.replaceChildren();
    field.setAttribute("aria-busy", "true");
    /** @type {Promise<boolean>} */
    const own = (queue = queue.then(async () => {
      for (const file of files) await add(file).catch(() => refuse(about(failed, file)));
      if (queue === own) {
        field.removeAttribute("aria-busy");
        status.textContent = "";
      }
      return !refusals.hasChildNodes();
    }));
  });

  // A form that is sent meanwhile waits. If a file is refused, it stays, so that the reason is seen.
  let isHeld = false;
  field.form?.addEventListener("submit", async (event) => {
    if (!field.hasAttribute("aria-busy")) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    if (isHeld) return;
    isHeld = true;
    const areAdded = await queue;
    isHeld = false;
    if (areAdded) field.form?.requestSubmit(event.submitter);
  });

  list.addEventListener("click", ({ target }) => {
    const button = /** @type {Element} */ (target).closest("button");
    const row = button?.closest("li");
    if (!button || !row) return;
    // The neighbour moves, so that the button keeps the focus.
    if (button.value === "up" && row.previousElementSibling) row.after(row.previousElementSibling);
    if (button.value === "down" && row.nextElementSibling) row.before(row.nextElementSibling);
    if (button.value === "remove") {
      row.remove();
      input.focus();
    }
    renumber();
  });

  // The label of a colour's pictures follows the input that names the colour.
  const { namedBy, label = "" } = field.parentElement?.dataset ?? {};
  const colour = namedBy && field.form ? one(`[name="${namedBy}"]`, field.form) : undefined;
  colour?.addEventListener("input", () => (one("legend", field).textContent = label.replace("{}", () => colour.value)));

  renumber();
}

for (const field of document.querySelectorAll("fieldset")) if (field.matches(".pictures")) enhance(field);
