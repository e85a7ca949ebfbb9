// The console's field for pictures, with script.

const assert = require("node:assert/strict");
const { ADMIN, until } = require("./cluster");
const { logIn, pathOf, sees, submit, upload, visitor } = require("./visitor");

// An EXIF segment that says "turn it a quarter clockwise", as a phone that is held upright writes it.
const QUARTER_TURN = Buffer.from("ffe10022457869660000" + "4d4d002a00000008" + "0001" + "011200030000000100060000" + "00000000", "hex");

/** A file whose left half is red. The right half is transparent, or black in a JPEG. */
async function drawn(page, name, mimeType, width, height) {
  const url = await page.evaluate(
    ([type, width, height]) => {
      const canvas = Object.assign(document.createElement("canvas"), { width, height });
      Object.assign(canvas.getContext("2d"), { fillStyle: "red" }).fillRect(0, 0, width / 2, height);
      return canvas.toDataURL(type);
    },
    [mimeType, width, height],
  );
  return { name, mimeType, buffer: Buffer.from(url.split(",")[1], "base64") };
}

/** The size of a stored picture, and how opaque its last pixel is. */
const measured = (page, url) =>
  page.evaluate(async (url) => {
    const bitmap = await createImageBitmap(await (await fetch(url)).blob());
    const context = new OffscreenCanvas(bitmap.width, bitmap.height).getContext("2d");
    context.drawImage(bitmap, 0, 0);
    return [bitmap.width, bitmap.height, context.getImageData(bitmap.width - 1, bitmap.height - 1, 1, 1).data[3]];
  }, url);

/** Waits until the node has the sizes of these pictures. */
async function sized(node, images) {
  const isFinal = async (url) => (await fetch(`${node.url}${url}?size=thumbnail`, { method: "HEAD" })).headers.get("cache-control") !== "public, max-age=1";
  for (const { url } of images) await until(`the sizes of ${url}`, () => isFinal(url));
}

async function picturesAreScaledDownAndKeepTheirOrder({ cluster, screenshots }) {
  const { id } = await cluster.api("POST admin/products", { name: "Vase", price: { amount: 9000, currency: "KRW" }, stock: 1 });
  const page = await visitor(cluster.nodes[0]);
  await logIn(page, ADMIN, `/console/products/${id}/edit`);
  const photo = await drawn(page, "photo.jpg", "image/jpeg", 3200, 2400);
  photo.buffer = Buffer.concat([photo.buffer.subarray(0, 2), QUARTER_TURN, photo.buffer.subarray(2)]);
  const files = [
    await drawn(page, "extra.png", "image/png", 20, 10),
    await drawn(page, "cutout.png", "image/png", 3200, 800),
    { name: "<notes>.png", mimeType: "image/png", buffer: Buffer.from("no picture") },
    photo,
  ];
  await page.setInputFiles('[name="images.files"]', files);
  await page.locator(".pictures:not([aria-busy]) li").nth(2).waitFor();
  await sees(page, "<notes>.png is not a JPEG, PNG or WebP picture");

  await page.fill('[name="images.2.alt"]', "The <vase>");
  await page.locator(".pictures [value=up]").last().click();
  await page.locator(".pictures [value=remove]").first().click();
  if (screenshots) await page.locator(".pictures").screenshot({ path: `${screenshots}/console-pictures-field.png` });
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.waitForURL(`**/products/${id}`);

  const { images } = await cluster.api(`GET products/${id}?consistency=linearizable`);
  assert.deepEqual(images.map((image) => image.alt ?? null), ["The <vase>", null]);
  await sized(cluster.nodes[0], images);
  assert.deepEqual(await measured(page, images[0].url), [2400, 3200, 255], "a file that fits is stored as it is");
  assert.deepEqual(await measured(page, `${images[0].url}?size=thumbnail`), [160, 213, 255]);
  // A flat drawing is light enough for a thumbnail at a larger size too.
  const [width, height, alpha] = await measured(page, `${images[1].url}?size=thumbnail`);
  assert.deepEqual([width <= 800, width / height, alpha], [true, 4, 0]);
  await page.close();
}

/** A JPEG with detail at every scale, which compresses badly, as a photograph of a forest does. */
async function photograph(page, width, height, seed) {
  const paint = ([width, height, seed]) => {
    const random = (most) => ((seed = (seed * 48271) % 2147483647) / 2147483647) * most;
    const canvas = Object.assign(document.createElement("canvas"), { width, height });
    const context = canvas.getContext("2d");
    for (let n = 1; n < 30_000; n++) {
      context.fillStyle = `hsl(${random(360)} 40% ${random(100)}% / .6)`;
      context.fillRect(random(width), random(height), width / n ** 0.5, height / n ** 0.5);
    }
    return canvas.toDataURL("image/jpeg").split(",")[1];
  };
  return { name: `${seed}.jpg`, mimeType: "image/jpeg", buffer: Buffer.from(await page.evaluate(paint, [width, height, seed]), "base64") };
}

async function fourPhotosAreLightOnAPhone({ cluster, sessions, screenshots }) {
  const [node] = cluster.nodes;
  const staff = await visitor(node, { storageState: sessions.staff });
  await staff.goto("/console/drops/new");
  const shapes = [[1500, 2000], [1800, 1800], [2000, 1500], [1500, 2000]];
  await upload(staff, await Promise.all(shapes.map(([width, height], n) => photograph(staff, width, height, n + 1))));
  await submit(staff, "/console/drops", { name: "Quilt", price: "90000KRW", units: "5" });
  const path = pathOf(staff).replace("/console", "");
  await staff.close();
  await until("the node has the drop", async () => (await fetch(node.url + path)).ok);
  const sale = await cluster.api(`GET ${path.slice(1)}`);
  await sized(node, (await cluster.api(`GET products/${sale.product_id}`)).images);

  const phone = await visitor(node, { viewport: { width: 390, height: 664 }, deviceScaleFactor: 3, isMobile: true });
  await phone.goto(path);
  const loaded = () =>
    phone.evaluate(async () => {
      const shown = [...document.images].filter((image) => image.checkVisibility());
      await Promise.all(shown.map((image) => Object.assign(image, { loading: "eager" }).decode()));
      const pictures = performance.getEntriesByType("resource").filter((it) => it.name.includes("/v1/images/"));
      return { urls: pictures.map((it) => it.name), bytes: pictures.reduce((sum, it) => sum + it.transferSize, 0) };
    });
  const slides = (urls) => urls.filter((url) => url.endsWith("size=small"));
  const { urls, bytes } = await loaded();
  console.log(`the pictures of the first view of a sale with four photos: ${bytes} bytes`);
  assert(bytes > 30_000 && bytes <= 80_000, `${bytes} bytes`);
  assert.deepEqual([urls.length, slides(urls).length], [5, 1], `${urls}`);
  if (screenshots) await phone.screenshot({ path: `${screenshots}/phone-first-view.png` });

  await phone.locator(".thumbnails a").last().click();
  await phone.locator(".slides img").last().waitFor();
  const later = slides((await loaded()).urls);
  assert.equal(later.length, 2, "only the slide that was asked for is loaded");
  for (const url of later) {
    const [width] = await measured(phone, url);
    assert(width >= 390 && width <= 800, `${url} is ${width} px wide`);
  }
  await phone.close();
}

module.exports = { fourPhotosAreLightOnAPhone, picturesAreScaledDownAndKeepTheirOrder };
