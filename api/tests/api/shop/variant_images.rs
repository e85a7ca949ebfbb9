//! Variants with their own pictures.

use serde_json::{Value, json};

use super::{ANN, Sneakers, has, invalid};
use crate::files::{export, import};
use crate::images::png;
use crate::site::{Reply, path};

const PRODUCTS: &str = "/v1/admin/products";

impl Sneakers {
    /// Uploads a picture, and returns an `images` list that contains only that picture.
    async fn picture(&self, seed: u8) -> Value {
        let ask = self.site.post("/v1/admin/images").token(&self.site.admin());
        json!([{ "id": ask.raw("image/png", png(seed, 100)).send().await.json()["id"] }])
    }

    /// Creates a variant of `parent` with the colour `name` and these pictures.
    async fn colour(&self, parent: &Value, name: &str, images: &Value) -> Reply {
        let options = json!({ "Colour": name });
        let body =
            json!({ "parent_id": parent["id"], "options": options, "stock": 2, "images": images });
        self.staff(PRODUCTS, body).await
    }

    /// Deletes the first picture in `images`, and returns the HTTP status.
    async fn remove_picture(&self, images: &Value) -> u16 {
        let ask = self.site.ask("DELETE", &path(&images[0], "/v1/admin/images", ""));
        ask.token(&self.site.admin()).send().await.status
    }

    /// Asserts that the API shows `product` with these pictures.
    async fn shows(&self, product: &Value, images: &Value) {
        let url = path(&images[0], "/v1/images", "");
        let shown = self.read(&path(product, "/v1/products", "")).await;
        has(&shown, &json!({ "images": images, "image_url": url }));
    }
}

#[tokio::test]
async fn a_variant_shows_its_own_pictures_or_inherits_those_of_its_parent_product() {
    let shop = Sneakers::start().await;
    let old = shop.picture(1).await;
    let new = shop.picture(2).await;
    let own = shop.picture(3).await;
    let hoodie = shop.site.product_of("Hoodie", 0, &json!({ "images": old })).await;
    let green = shop.colour(&hoodie, "Green", &json!([])).await.is(201);
    let black = shop.colour(&hoodie, "Black", &own).await.is(201);
    has(&black, &json!({ "images": own, "has_own_images": true }));
    shop.shows(&green, &old).await;

    shop.edit(&hoodie, json!({ "images": new })).await.is(200);
    shop.edit(&black, json!({ "sku": "BLACK" })).await.is(200);
    shop.shows(&green, &new).await;
    shop.shows(&black, &own).await;
    let listed = shop.read(&path(&hoodie, "/v1/products", "")).await["variants"].take();
    assert_eq!(listed[0].get("images"), None);
    has(&listed[1], &json!({ "images": own }));
    assert_eq!((shop.remove_picture(&old).await, shop.remove_picture(&own).await), (204, 409));

    has(&shop.edit(&green, json!({ "images": own })).await.is(200), &json!({ "images": own }));
    for variant in [&green, &black] {
        let reset = shop.edit(variant, json!({ "images": [] })).await.is(200);
        has(&reset, &json!({ "images": new }));
        assert_eq!(reset.get("has_own_images"), None);
    }
    assert_eq!(shop.remove_picture(&own).await, 204);
    assert_eq!(invalid(&shop.colour(&hoodie, "Red", &own).await), "/images/0/id not_found");
    assert_eq!(
        invalid(&shop.edit(&black, json!({ "images": own })).await),
        "/images/0/id not_found"
    );
    let nine = json!(vec![&new[0]; 9]);
    assert_eq!(invalid(&shop.colour(&hoodie, "Red", &nine).await), "/images too_long");
}

#[tokio::test]
async fn a_variants_own_picture_appears_in_its_sale_and_orders_and_survives_a_reimport() {
    let shop = Sneakers::start().await;
    let green = shop.picture(1).await;
    let own = shop.picture(2).await;
    let hoodie = shop.site.product_of("Hoodie", 0, &json!({ "images": green })).await;
    let black = shop.colour(&hoodie, "Black", &own).await.is(201);
    let sale = json!({
        "product_id": hoodie["id"], "title": "Drop", "opens_at": shop.site.instant(-1000),
        "variants": [{ "product_id": black["id"], "units": 1 }],
    });
    let sale = shop.staff("/v1/admin/sales", sale).await.is(201);
    let sale = shop.site.get(&path(&sale, "/v1/sales", "")).send().await.is(200);
    has(&sale["variants"][0], &json!({ "images": own }));

    let lines = json!([{ "sale_id": sale["variants"][0]["sale_id"], "quantity": 1 }]);
    let order = shop.buyer(ANN, "/v1/orders", json!({ "lines": lines })).await.is(201);
    let pictured = json!({ "lines": [{ "image_url": path(&own[0], "/v1/images", "") }] });
    let read =
        async |path: &str| shop.site.get(path).token(&shop.site.customer(ANN)).send().await.is(200);
    has(&read(&path(&order, "/v1/orders", "")).await, &pictured);
    has(&read("/v1/orders").await["data"][0], &pictured);
    has(&shop.read(&path(&order, "/v1/admin/orders", "")).await, &pictured);

    let file = export(&shop.site, "products", &shop.site.admin()).await.join("\n");
    import(&shop.site, "products", &file.replace("Hoodie", "Sweater")).await.is(200);
    has(
        &shop.read(&path(&black, "/v1/products", "")).await,
        &json!({ "name": "Sweater", "images": own }),
    );
}
