//! Uploading, serving and removing pictures.

use firstcome_api::ApiOptions;
use firstcome_domain::command::{ImageAdd, ImageChunkPut};
use firstcome_domain::image::{ChunkBytes, IMAGE_BYTES_MAX, ImageChunk, ImageFormat};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Action, Actor, Command, ImageId, Role, UserId, View as _};
use firstcome_services::picture_sizes::make_picture_sizes;
use serde_json::{Value, json};

use crate::site::{Ask, Reply, Site};
use crate::support::shop::eventually;

const IMAGES: &str = "/v1/admin/images";

/// Returns a structurally valid 3 by 2 PNG of `bytes` bytes, with filler data derived from `seed`.
pub(crate) fn png(seed: u8, bytes: usize) -> Vec<u8> {
    let chunk = |kind: &[u8], data: &[u8]| {
        [&u32::try_from(data.len()).unwrap().to_be_bytes(), kind, data, &[0; 4]].concat()
    };
    let filling: Vec<u8> = (0..251).cycle().map(|it| it ^ seed).take(bytes - 57).collect();
    let head = chunk(b"IHDR", &[0, 0, 0, 3, 0, 0, 0, 2, 8, 6, 0, 0, 0]);
    [b"\x89PNG\r\n\x1a\n".to_vec(), head, chunk(b"IDAT", &filling), chunk(b"IEND", &[])].concat()
}

/// A 3 by 2 JPEG whose first segment contains a thumbnail's end-of-image marker.
const JPEG: &[u8] = b"\xff\xd8\xff\xdb\0\x04\xff\xd9\xff\xc0\0\x0b\x08\0\x02\0\x03\x01\x01\x11\0\
                      \xff\xda\0\x08\x01\x01\0\0\x3f\0\x7f\xff\xd9";
const WEBP: &[u8] = b"RIFF\x12\0\0\0WEBPVP8L\x05\0\0\0\x2f\x02\x40\0\0\0";

fn upload<'s>(site: &'s Site, file: &[u8]) -> Ask<'s> {
    // `curl --data-binary` sends this content type by default.
    site.post(IMAGES).token(&site.operator()).raw("application/x-www-form-urlencoded", file.into())
}

/// Polls an image URL until the leader has resized the image or given up, and returns the response.
async fn settled(site: &Site, url: &str) -> Reply {
    eventually(async || {
        let reply = site.get(url).send().await;
        let is_pending = reply.header("cache-control") == Some("public, max-age=1");
        if is_pending { Err(format!("{url} is pending")) } else { Ok(reply) }
    })
    .await
}

/// Generates a valid PNG of 900 by 600 pixels with fine detail.
fn photo() -> Vec<u8> {
    let pixel = |x: u32, y: u32| {
        let grain = (x * 900 + y).wrapping_pow(3).wrapping_mul(2_654_435_761) >> 27;
        image::Rgb([x / 5, y / 4, 90].map(|it| (it + grain).to_le_bytes()[0]))
    };
    let mut file = std::io::Cursor::new(Vec::new());
    image::RgbImage::from_fn(900, 600, pixel).write_to(&mut file, image::ImageFormat::Png).unwrap();
    file.into_inner()
}

async fn listed(site: &Site, path: &str) -> Vec<Value> {
    site.get(path).token(&site.admin()).send().await.is(200)["data"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_uploaded_picture_is_served_unchanged_and_a_duplicate_upload_is_stored_only_once() {
    let site = Site::start().await;
    let largest = png(1, IMAGE_BYTES_MAX);
    for (file, media) in [(&largest[..], "image/png"), (JPEG, "image/jpeg"), (WEBP, "image/webp")] {
        let (first, twin) = tokio::join!(upload(&site, file).send(), upload(&site, file).send());
        let image = first.is(201);
        assert_eq!(twin.is(201), image);
        let facts = ["content_type", "bytes", "width", "height"].map(|name| &image[name]);
        assert_eq!(json!(facts), json!([media, file.len(), 3, 2]));

        let url = image["url"].as_str().unwrap();
        let served = site.get(url).token("stale").header("accept-encoding", "gzip").send().await;
        assert!(served.body == file, "{media}");
        for (name, value) in [
            ("content-type", media),
            ("content-length", &file.len().to_string()),
            ("cache-control", "public, max-age=31536000, immutable"),
            ("x-content-type-options", "nosniff"),
        ] {
            assert_eq!(served.header(name), Some(value));
        }
        let kept = site.get(url).header("if-none-match", served.header("etag").unwrap());
        let kept = kept.send().await;
        assert_eq!((kept.status, kept.body.len()), (304, 0));
    }
    assert_eq!(listed(&site, IMAGES).await.len(), 3);
    let audit = listed(&site, "/v1/admin/audit-log").await;
    let actions = audit.iter().map(|entry| entry["action"].as_str().unwrap());
    assert_eq!(actions.filter(|it| it.starts_with("Image")).collect::<Vec<_>>(), ["ImageAdd"; 6]);

    let keyed = async |file: &[u8]| upload(&site, file).key("k").send().await;
    keyed(&png(2, 100)).await.is(201);
    assert_eq!(keyed(&png(2, 100)).await.header("idempotency-replayed"), Some("true"));
    assert_eq!(keyed(JPEG).await.json()["code"], "idempotency_key_reused");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unsupported_truncated_and_oversized_images_are_refused() {
    let site = Site::start().await;
    let whole = png(1, 100);
    let others: [&[u8]; 5] = [
        b"",
        b"<svg xmlns='http://www.w3.org/2000/svg'><script>alert(1)</script></svg>",
        b"<!doctype html>",
        b"GIF89a\x01\0\x01\0\0\0\0;",
        b"\0\0\0\x18ftypheic\0\0\0\0mif1heic",
    ];
    let cut = [&whole[..], JPEG, WEBP].map(|file| [&file[..14], &file[..file.len() - 1]]);
    for file in others.into_iter().chain(cut.into_iter().flatten()) {
        let ask = site.post(IMAGES).token(&site.operator()).raw("image/png", file.into());
        ask.send().await.is_problem(415, "unsupported_media_type");
    }
    let mut huge = whole.clone();
    (huge[17], huge[21]) = (1, 1);
    for file in [huge, png(1, IMAGE_BYTES_MAX + 1)] {
        upload(&site, &file).send().await.is_problem(413, "body_too_large");
    }
    let mut long = Vec::new();
    let mut writer = png::Encoder::new(&mut long, 30_000_000, 1).write_header().unwrap();
    writer.write_chunk(png::chunk::IDAT, &[0x78, 0x9c]).unwrap();
    drop(writer);
    let refused = upload(&site, &long).send().await.is_problem(413, "body_too_large");
    assert!(refused["detail"].as_str().unwrap().contains("65535 pixels on a side"), "{refused}");
    let by_customer = site.post(IMAGES).token(&site.customer(1)).raw("image/png", whole);
    by_customer.send().await.is_problem(403, "permission_denied");
    assert_eq!(listed(&site, IMAGES).await.len(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_picture_can_be_deleted_only_if_it_is_not_in_use() {
    let site = Site::start().await;
    let mut ids = Vec::new();
    for seed in 0..3 {
        let image = upload(&site, &png(seed, 100_000)).send().await.is(201);
        ids.push(image["id"].as_str().unwrap().to_owned());
    }
    let product = site.product_of("Lamp", 1, &json!({ "images": [{ "id": ids[0] }] })).await;
    let change = site.ask("PATCH", "/v1/admin/shop").token(&site.admin()).header("if-match", "0");
    change.json(&json!({ "logo": ids[1] })).send().await.is(200);
    let used: Vec<_> = listed(&site, IMAGES).await.iter().map(|it| it["in_use"].clone()).collect();
    assert_eq!(used, [false, true, true]);

    let remove = async |id: &str| {
        site.ask("DELETE", &format!("{IMAGES}/{id}")).token(&site.operator()).send().await
    };
    assert_eq!(remove(&ids[0]).await.is_problem(409, "image_in_use")["product_id"], product["id"]);
    remove(&ids[1]).await.is_problem(409, "image_in_use");
    assert_eq!(remove(&ids[2]).await.status, 204);
    remove(&ids[2]).await.is_problem(404, "not_found");
    let url = format!("/v1/images/{}", ids[2]);
    let gone = site.get(&url).send().await;
    assert_eq!((gone.status, gone.header("cache-control")), (404, Some("no-store")));

    upload(&site, &png(2, 100_000)).send().await.is(201);
    assert!(site.get(&url).send().await.body == png(2, 100_000));
}

#[tokio::test]
async fn a_pictures_thumbnail_is_served_on_request_until_the_picture_is_deleted() {
    let site = Site::start().await;
    let large = png(1, 9_000);
    let small = png(2, 900);
    let image = upload(&site, &large).send().await.is(201);
    let id = image["id"].as_str().unwrap();
    let url = image["url"].as_str().unwrap();
    let shrink = async |of: &str, file: &[u8]| {
        let ask = site.post(&format!("{IMAGES}?small_of={of}")).token(&site.operator());
        ask.raw("image/png", file.into()).send().await
    };
    let served = async |file: &[u8], control| {
        let reply = site.get(&format!("{url}?size=small")).send().await;
        assert!(reply.body == file && reply.header("cache-control") == Some(control), "{control}");
    };
    settled(&site, &format!("{url}?size=small")).await;
    served(&large, "public, max-age=3600").await;
    assert_eq!(
        shrink(id, &large).await.is_problem(422, "validation_failed")["errors"][0]["code"],
        "not_smaller"
    );
    shrink("7", &small).await.is_problem(422, "validation_failed");
    let stored = shrink(id, &small).await.is(201);
    assert_eq!(shrink(id, &png(3, 800)).await.is(201), stored, "caches have the first");
    served(&small, "public, max-age=31536000, immutable").await;
    assert!(site.get(url).send().await.body == large);
    assert_eq!(listed(&site, IMAGES).await.len(), 1);
    site.get(&format!("{url}?size=tiny")).send().await.is_problem(422, "validation_failed");

    let remove = async |id: &str| {
        site.ask("DELETE", &format!("{IMAGES}/{id}")).token(&site.operator()).send().await.status
    };
    assert_eq!(remove(stored["id"].as_str().unwrap()).await, 409);
    assert!(remove(id).await < 300);
    site.get(stored["url"].as_str().unwrap()).send().await.is_problem(404, "not_found");
    shrink(id, &small).await.is_problem(404, "not_found");
}

#[tokio::test]
async fn no_picture_is_served_with_its_metadata_even_if_it_was_stored_with_it() {
    let site = Site::start().await;
    let photo = include_bytes!("../../../jepsen/fuzz/corpus/picture_metadata/exif-big-endian.jpg");
    let id = ImageId::new(7);
    let bytes = u32::try_from(photo.len()).unwrap();
    let chunk = ImageChunk { image: id, number: 0, bytes: ChunkBytes(photo.into()) };
    let add = ImageAdd { id, format: ImageFormat::Jpeg, bytes, width: 24, height: 16 };
    for action in [Action::ImageChunkPut(ImageChunkPut { chunk }), Action::ImageAdd(add)] {
        let actor = Actor::User { id: UserId::new(900), role: Role::Admin };
        site.node.propose(Command::new(actor, action)).await.unwrap();
    }
    let image = upload(&site, photo).send().await.is(201);
    let served = site.get(image["url"].as_str().unwrap()).send().await.body;
    assert!(served != photo && site.get(&format!("/v1/images/{id}")).send().await.body == served);
    assert_eq!(upload(&site, &served).send().await.is(201), image);
    assert!(served.len() < photo.len());
}

#[tokio::test]
async fn errors_identify_the_unsupported_file_format_or_control_character() {
    let site = Site::start().await;
    for (file, name) in
        [(&b"\0\0\0\x18ftypheix"[..], "HEIC"), (b"<?xml?>\n<svg/>", "SVG"), (b"GIF89a", "GIF")]
    {
        let detail = upload(&site, file).send().await.json()["detail"].to_string();
        assert!(detail.contains(name) && detail.contains("Convert"), "{detail}");
    }
    for (terms, cause) in
        [(r"{\rtf1 Pay.}", "rich text"), ("\r\nOne\r\nTwo\u{c}Three", "line 3 has U+000C")]
    {
        let ask = site.ask("PATCH", "/v1/admin/shop").token(&site.admin()).header("if-match", "0");
        let refused = ask.json(&json!({ "pages": { "terms": terms } })).send().await;
        let wrong = crate::files::errors(&refused);
        assert!(wrong[0].1.contains(cause), "{wrong:?}");
    }
    let ask = site.ask("PATCH", "/v1/admin/shop").token(&site.admin()).header("if-match", "0");
    let wrong = crate::files::errors(&ask.json(&json!({ "name": "A\u{1b}B" })).send().await);
    assert!(wrong[0].1.ends_with("it has U+001B"), "a name has no lines: {wrong:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_picture_uploaded_before_an_upgrade_gets_resized_copies_that_are_deleted_with_it() {
    let site = Site::start_at(Level::FOURTH, ApiOptions::default()).await;
    site.stop_resizing_pictures();
    let photo = photo();
    let image = upload(&site, &photo).send().await.is(201);
    let id = image["id"].as_str().unwrap();
    let url = image["url"].as_str().unwrap();
    let sized = async |size| settled(&site, &format!("{url}?size={size}")).await;
    assert!(site.get(&format!("{url}?size=small")).send().await.body == photo);

    site.finalize_upgrade().await;
    tokio::spawn(make_picture_sizes(site.node.clone()));
    for (size, widths, bytes_max) in [
        ("thumbnail", 120..=240, 3_500),
        ("small", 500..=800, 46_000),
        ("large", 900..=900, 240_000),
    ] {
        let reply = sized(size).await;
        assert_eq!(reply.header("content-type"), Some("image/jpeg"));
        assert_eq!(reply.header("cache-control"), Some("public, max-age=31536000, immutable"));
        let width = image::load_from_memory(&reply.body).unwrap().width();
        assert!(widths.contains(&width) && reply.body.len() <= bytes_max, "{size}: {width}");
    }
    assert!(site.get(url).send().await.body == photo);
    assert_eq!(listed(&site, IMAGES).await.len(), 1);

    // A small version that the client uploads wins, even if the leader has already generated one.
    let own = site.post(&format!("{IMAGES}?small_of={id}")).token(&site.operator());
    assert_eq!(own.raw("image/png", png(2, 900)).send().await.is(201)["bytes"], 900);
    assert!(sized("small").await.body == png(2, 900));

    let removed = site.ask("DELETE", &format!("{IMAGES}/{id}")).token(&site.operator());
    assert!(removed.send().await.status < 300);
    sized("thumbnail").await.is_problem(404, "not_found");
    let chunks = site.node.read(|rows| rows.rows::<ImageChunk>((ImageId::new(0), 0), 1));
    assert_eq!(chunks.unwrap(), []);
}
