//! The shop that keeps running after `demo --keep-running`: sets up an open sale, prints how to use it,
//! and prints its sign-in codes.
//!
//! Everything here uses the public API and the files of the demo's own nodes. The nodes have no demo
//! mode, so none of it can be turned on in a real shop.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use firstcome_api_types::op;
use firstcome_api_types::user::AdminRequest;
use firstcome_domain::Role;
use firstcome_terminal::credentials::fresh_user;
use firstcome_terminal::output;
use serde_json::json;
use tokio::time::sleep;

use super::plan::ADMIN_LIMIT;
use super::{brand, days_work};
use crate::local_cluster::LocalCluster;

const ADMIN: &str = "admin@example.com";
/// How often the nodes' mail folders are read.
const MAIL_PERIOD: Duration = Duration::from_millis(200);

/// Sets the shop up on an empty cluster, and prints how to use it.
pub(super) async fn open(cluster: &LocalCluster) -> anyhow::Result<()> {
    let admin = cluster.admin(0, ADMIN_LIMIT)?;
    let drops = brand::create(&admin).await?;
    days_work::place_orders(cluster, &admin, &drops).await?;
    let sale = drops.shoes;
    let password = format!("demo-{:012x}", rand::random::<u64>() >> 16);
    let account = AdminRequest {
        email: ADMIN.to_owned(),
        password: password.clone().into(),
        name: "Admin".to_owned(),
        phone: "+49 30 23125 000".to_owned(),
    };
    admin.retry(op::create_first_admin(&account)).await?;

    let url = format!("http://{}", cluster.addresses().into_iter().next().unwrap_or_default());
    let id = &sale.id;
    let size = sale.variants.first().map(|it| &it.sale_id);
    let order = json!({ "lines": [{ "sale_id": size, "quantity": 1 }], "address_later": true });
    let buyer = cluster.keys.mint(fresh_user(), Role::Customer, 86_400);
    output::line(&format!(
        "\nA shop is running on new nodes. One of its drops is open now.\n\n\
         Storefront  {url}/sales/{id}\n            \
         Sign in with any e-mail address. Its code appears here.\n\
         Console     {url}/console\n            \
         Log in as {ADMIN} with the password {password}\n\
         REST API    {url}/docs\n            \
         Paste this into another terminal to order a pair:\n\n\
         curl -sS {url}/v1/orders \\\n  \
         -H 'Authorization: Bearer {buyer}' \\\n  \
         -H 'Idempotency-Key: mine-1' -H 'Content-Type: application/json' \\\n  \
         -d '{order}'\n\n\
         Ctrl-C stops the nodes, and deletes the shop."
    ));
    Ok(())
}

/// Watches the nodes' mail folders, and prints the sign-in code from each new mail. Never returns.
pub(super) async fn print_codes(cluster: &LocalCluster) {
    let folders: Vec<PathBuf> =
        cluster.names().iter().map(|name| cluster.path().join(name).join("mail")).collect();
    let mut seen = HashSet::new();
    loop {
        // A node has no mail folder until it has sent its first mail.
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
