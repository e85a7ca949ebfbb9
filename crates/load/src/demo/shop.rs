//! The shop that `demo --keep-running` leaves: an open drop, a way into it, and its sign-in codes.
//!
//! Everything here uses the public API and the files of the demo's own nodes. The nodes have no demo mode,
//! so none of it can be turned on in a real shop.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use firstcome_api_types::file::ImageFile;
use firstcome_api_types::op;
use firstcome_api_types::product::{NewProduct, NewProductImage};
use firstcome_api_types::sale::{NewSale, NewSaleVariant, SaleBody};
use firstcome_api_types::user::AdminRequest;
use firstcome_domain::Role;
use firstcome_terminal::client::Client;
use firstcome_terminal::credentials::fresh_user;
use firstcome_terminal::output;
use serde_json::json;
use tokio::time::sleep;

use super::plan::ADMIN_LIMIT;
use crate::local_cluster::LocalCluster;
use crate::requests;

const ADMIN: &str = "admin@example.com";
const SIZES: [&str; 5] = ["40", "41", "42", "43", "44"];
const UNITS_OF_SIZE: u64 = 20;
/// Drawn by `tests/browser/artwork.js`.
const PICTURES: [(&[u8], &str); 2] = [
    (include_bytes!("pictures/side.jpg"), "The shoe from the side"),
    (include_bytes!("pictures/pair.jpg"), "The pair, toe to toe"),
];
const DESCRIPTION: &str = "Our first trail runner, made in one run and never again.\n\n\
    - Suede and recycled mesh\n- Natural gum sole with 4 mm lugs\n- **True to size**, 280 g";
/// How often the nodes' mail folders are read.
const MAIL_PERIOD: Duration = Duration::from_millis(200);

/// Sets the shop up in place of the demo's sold-out sale, and prints how to use it.
pub(super) async fn open(cluster: &LocalCluster, sold_out: &str) -> anyhow::Result<()> {
    let admin = cluster.admin(0, ADMIN_LIMIT)?;
    close_sale(&admin, sold_out).await?;
    let profile = serde_json::from_value(json!({
        "name": "Nordkick", "country": "DE", "currency": "EUR", "accent_color": "#d9412b",
        "pickup_instructions": "This is a demo, so there is nothing to pick up.",
    }))?;
    let etag = admin.etag(op::get_shop()).await?;
    admin.send_ok(op::update_shop(&profile).if_match(etag)).await?;
    let sale = create_drop(&admin).await?;
    let password = format!("demo-{:012x}", rand::random::<u64>() >> 16);
    let account = AdminRequest {
        email: ADMIN.to_owned(),
        password: password.clone().into(),
        name: "Admin".to_owned(),
        phone: "+49 30 23125 000".to_owned(),
    };
    admin.retry(op::create_first_admin(&account)).await?;

    let url = format!("http://{}", cluster.addresses().into_iter().next().unwrap_or_default());
    let (id, size) = (&sale.id, sale.variants.first().map_or("", |it| &it.sale_id));
    let buyer = cluster.keys.mint(fresh_user(), Role::Customer, 86_400);
    output::line(&format!(
        "\nThe nodes keep running, with a new drop that is open now.\n\n\
         Storefront  {url}/sales/{id}\n            \
         Sign in with any e-mail address. Its code appears here.\n\
         Console     {url}/console\n            \
         Log in as {ADMIN} with the password {password}\n\
         REST API    {url}/docs\n            \
         Paste this into another terminal to order a pair:\n\n\
         curl -sS {url}/v1/orders \\\n  \
         -H 'Authorization: Bearer {buyer}' \\\n  \
         -H 'Idempotency-Key: mine-1' -H 'Content-Type: application/json' \\\n  \
         -d '{{\"lines\": [{{\"sale_id\": \"{size}\", \"quantity\": 1}}]}}'\n\n\
         Ctrl-C stops the nodes, and deletes the shop."
    ));
    Ok(())
}

/// Closes a sale and withdraws its product, so that the storefront no longer lists them.
async fn close_sale(admin: &Client, id: &str) -> anyhow::Result<()> {
    let product = admin.get(op::get_sale(id)).await?.product_id;
    let etag = admin.etag(op::get_sale(id)).await?;
    admin.send_ok(op::close_sale(id).if_match(etag)).await?;
    let etag = admin.etag(op::get_product(&product)).await?;
    admin.send_ok(op::discontinue_product(&product).if_match(etag)).await.map(drop)
}

/// Creates a product with pictures and sizes, and a sale of all its units that opens now.
async fn create_drop(admin: &Client) -> anyhow::Result<SaleBody> {
    let mut images = Vec::new();
    for (file, alt) in PICTURES {
        let id = admin.retry(op::upload_image(&ImageFile(file.into()))).await?.id;
        images.push(NewProductImage { id, alt: Some(alt.to_owned()) });
    }
    let shoe = requests::product("Fjell Runner Ember", DESCRIPTION, (12_990, "EUR"), 0);
    let parent =
        requests::create_product(admin, &NewProduct { images, sale_only: true, ..shoe }).await?;
    let mut variants = Vec::new();
    for size in SIZES {
        let variant = NewProduct {
            parent_id: Some(parent.clone()),
            options: Some([("Size".to_owned(), size.to_owned())].into()),
            stock: UNITS_OF_SIZE,
            ..NewProduct::default()
        };
        let product_id = requests::create_product(admin, &variant).await?;
        variants.push(NewSaleVariant { product_id, units: UNITS_OF_SIZE });
    }
    let sale = requests::sale(parent, 0, "The first run", None)?;
    let sale = NewSale { units: None, variants: Some(variants), waitlist: true, ..sale };
    let id = admin.retry(op::create_sale(&sale)).await?.id;
    admin.get(op::get_sale(&id)).await
}

/// Prints the code of each mail that a node writes to its mail folder. Never returns.
pub(super) async fn print_codes(cluster: &LocalCluster) {
    let folders: Vec<PathBuf> =
        cluster.names().iter().map(|name| cluster.path().join(name).join("mail")).collect();
    let mut seen = HashSet::new();
    loop {
        // A node has no such folder until it has sent a mail.
        let files = folders.iter().flat_map(std::fs::read_dir).flatten().flatten();
        for file in files.filter(|it| it.path().extension() == Some("eml".as_ref())) {
            if seen.insert(file.file_name())
                && let Some(line) = code_line(&file.path())
            {
                output::line(&line);
            }
        }
        sleep(MAIL_PERIOD).await;
    }
}

/// Returns a line that names a mail's recipient and its code, or `None` if the mail has no code.
fn code_line(file: &Path) -> Option<String> {
    let mail = std::fs::read_to_string(file).ok()?;
    let to = mail.lines().find_map(|line| line.strip_prefix("To: "))?;
    let is_code =
        |line: &&str| matches!(line.len(), 6 | 8) && line.bytes().all(|it| it.is_ascii_digit());
    Some(format!("The code for {} is {}", output::escape(to), mail.lines().find(is_code)?))
}
