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
  assert.deepEqual(await measured(page, images[0].url), [1200, 1600, 255]);
  assert.deepEqual(await measured(page, images[1].url), [1600, 400, 0]);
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

async function fourPhotosAreLightOnAPhone({ cluster, sessions }) {
  const [node] = cluster.nodes;
  const staff = await visitor(node, { storageState: sessions.staff });
  await staff.goto("/console/drops/new");
  const shapes = [[1500, 2000], [1800, 1800], [2000, 1500], [1500, 2000]];
  await upload(staff, await Promise.all(shapes.map(([width, height], n) => photograph(staff, width, height, n + 1))));
  await submit(staff, "/console/drops", { name: "Quilt", price: "90000KRW", units: "5" });
  const path = pathOf(staff).replace("/console", "");
  await staff.close();
  await until("the node has the drop", async () => (await fetch(node.url + path)).ok);

  const phone = await visitor(node, { viewport: { width: 390, height: 844 }, deviceScaleFactor: 3, isMobile: true });
  await phone.goto(path);
  // Whatever the browser would have put off counts too.
  const { pictures, bytes } = await phone.evaluate(async () => {
    await Promise.all([...document.images].map((image) => Object.assign(image, { loading: "eager" }).decode()));
    const loaded = ["navigation", "resource"].flatMap((type) => performance.getEntriesByType(type));
    const pictures = new Set([...document.querySelectorAll("main img")].map((image) => image.currentSrc));
    return { pictures: [...pictures], bytes: loaded.reduce((sum, it) => sum + it.transferSize, 0) };
  });
  console.log(`the first view of a sale with four photos: ${bytes} bytes`);
  assert(bytes > 100_000 && bytes < 300_000, `${bytes} bytes`);
  assert.equal(pictures.length, 4);
  for (const url of pictures) {
    const [width] = await measured(phone, url);
    assert(width >= 390 && width <= 800, `${url} is ${width} px wide`);
  }
  await phone.close();
}

module.exports = { fourPhotosAreLightOnAPhone, picturesAreScaledDownAndKeepTheirOrder };
