//! CSV files in the console, without script.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_domain::Role;
use serde_json::json;

use super::shop;
use crate::back_office::{place, sale_at, step, text};
use crate::files::whole;
use crate::site::{Reply, Site};

pub(super) const MULTIPART: &str = "multipart/form-data; boundary=--edge";

async fn post(site: &Site, role: Role, path: &str, media: &str, body: &str) -> Reply {
    let cookie = format!("__Host-fc_at={}", site.token(1 << 72, role));
    site.post(path).header("cookie", &cookie).raw(media, body.into()).send().await
}

pub(super) fn multipart(fields: &[(&str, &str)]) -> String {
    let part = |(name, value): &(&str, &str)| {
        format!("----edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
    };
    fields.iter().map(part).collect::<String>() + "----edge--\r\n"
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_uploaded_product_file_is_previewed_first_and_imported_only_after_confirmation() {
    let site = shop().await;
    let upload = async |role, body: &str| {
        let reply = post(&site, role, "/console/imports/products", MULTIPART, body).await;
        (reply.status, String::from_utf8(reply.body).unwrap())
    };
    let count =
        async || site.get("/v1/products").send().await.is(200)["data"].as_array().unwrap().len();
    let file = "name,price,stock\r\nLamp,12.50EUR,3\r\nCup,3EUR,1\r\n";

    let wrong = multipart(&[("file", &file.replace("3EUR", "<3"))]);
    let (status, page) = upload(Role::Operator, &wrong).await;
    assert_eq!(status, 422);
    for text in ["Nothing was imported", "<span>3</span>", "<code>price</code>", "&lt;3"] {
        assert!(page.contains(text), "{text}: {page}");
    }
    let (_, page) = upload(Role::Operator, &multipart(&[("file", file)])).await;
    assert!(page.contains("<dt>To import</dt><dd>2</dd>"), "{page}");
    assert!(page.contains(&format!("name=\"file\" value=\"{file}\"")), "{page}");
    let confirmed = multipart(&[("confirmed", "true"), ("file", file)]);
    let (cut_off, _) = confirmed.split_once("Cup").unwrap();
    assert_eq!(upload(Role::Operator, cut_off).await.0, 422);
    for role in [Role::Customer, Role::Support] {
        assert_eq!(upload(role, &confirmed).await.0, 403);
    }
    let remapped = multipart(&[("confirmed", "true"), ("file", file), ("column", "stock=")]);
    assert!(
        upload(Role::Operator, &remapped).await.1.contains("To import"),
        "nobody has seen that yet"
    );
    let (status, page) =
        upload(Role::Operator, &multipart(&[("file", &"x".repeat(20 << 20))])).await;
    assert!(status == 422 && page.contains("larger than 10 MiB"), "{page}");
    assert_eq!(count().await, 0);

    let (_, page) = upload(Role::Operator, &confirmed).await;
    assert!(page.contains("<dt>Imported</dt><dd>2</dd>"), "{page}");
    assert_eq!(count().await, 2);

    // The confirmation form carries over a file that is not UTF-8, and the `same_name` option.
    let mended = "name,price,stock,<i>\r\nLamp,13EUR,9,\r\n";
    let wide: String = mended.chars().flat_map(|c| [c, '\0']).collect();
    assert_eq!(upload(Role::Operator, &multipart(&[("file", &wide)])).await.0, 422);
    let update = ("same_name", "update");
    let (_, page) = upload(Role::Operator, &multipart(&[("file", &wide), update])).await;
    let carried = STANDARD.encode(&wide);
    let hidden = format!("name=\"file_base64\" value=\"{carried}\"");
    for text in [&hidden, "value=\"update\"", "The stock was ignored", "not read: &lt;i&gt;"] {
        assert!(page.contains(text), "{text}: {page}");
    }
    let confirmed = multipart(&[("confirmed", "true"), update, ("file_base64", &carried)]);
    let (_, page) = upload(Role::Operator, &confirmed).await;
    assert!(page.contains("<dd>1</dd>") && page.contains("<span>Price</span>"), "{page}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exports_are_downloaded_with_their_filters() {
    let site = shop().await;
    let sale = sale_at(&site, "Lamp", 1250).await;
    let paid = place(&site, &site.customer(1), &[(&sale, 1)]).await;
    step(&site, &paid, "settlements", json!({})).await;
    place(&site, &site.customer(2), &[(&sale, 1)]).await;
    let download = async |role, what: &str, form: &str| {
        let path = format!("/console/exports/{what}");
        post(&site, role, &path, "application/x-www-form-urlencoded", form).await
    };
    let of_sale = format!("status=paid&sale_id={}", text(&sale, "id"));
    for (what, form, lines, cell) in [
        ("orders", "status=&sale_id=&placed_after=", 3, "payment_pending"),
        ("orders", &of_sale, 2, text(&paid, "number")),
        ("orders", "placed_before=2001-01-01T00:00", 1, "order_id"),
        ("labels", "reason=Monday", 2, "Road 1"),
        ("products", "", 2, "Lamp"),
    ] {
        let reply = download(Role::Operator, what, form).await;
        let saved_as = format!("attachment; filename=\"{what}.csv\"");
        assert_eq!(reply.header("content-disposition"), Some(saved_as.as_str()), "{what} {form}");
        let file = String::from_utf8(whole(&reply)).unwrap();
        assert!(file.starts_with('\u{feff}') && file.contains(cell), "{file}");
        assert_eq!(file.lines().count(), lines, "{file}");
    }
    assert_eq!(download(Role::Operator, "labels", "reason=").await.status, 422);
    assert_eq!(download(Role::Support, "orders", "").await.status, 403);
}
