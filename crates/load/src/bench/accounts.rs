//! Creates real buyer accounts before the benchmark starts, each with a random id, a saved address and a
//! login session.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::{Duration, Instant};

use firstcome_api_types::bench::BenchAccountBody;
use firstcome_api_types::op;
use firstcome_domain::Role;
use firstcome_terminal::credentials::fresh_user;
use firstcome_terminal::exit::{Exit, ExitError};
use futures_util::future::try_join_all;
use indicatif::{ProgressBar, ProgressStyle};
use rand::seq::SliceRandom as _;
use serde_json::json;

use super::target::Target;
use super::tokens::TOKEN_SECONDS;
use crate::connection::Post;
use crate::nodes::{Nodes, Response};
use crate::requests;
use crate::user::User;

/// How many accounts are created at the same time: enough for the nodes to form large batches.
const CONNECTIONS: usize = 128;
/// The timeout for creating one account, including retries.
const ACCOUNT_LIMIT: Duration = Duration::from_secs(30);

/// Creates `count` accounts through all nodes, and returns them in random order.
pub(super) async fn create(target: &Target, count: u64) -> anyhow::Result<Vec<BenchAccountBody>> {
    requests::lengthen_tokens(&target.admin(0)?).await?;
    let address = json!({
        "recipient": "Ann Lee", "phone": "010-1234-5678", "country": "KR", "postcode": "04524",
        "region": "Seoul", "city": "Jung-gu", "line1": "110 Sejong-daero", "line2": "3rd floor",
    });
    let post = Post::json(op::create_bench_account::OPERATION.path, &json!({ "address": address }));
    let style = ProgressStyle::with_template("accounts {wide_bar} {pos} of {len}")?;
    let bar = ProgressBar::new(count).with_style(style);
    let begun = Cell::new(0);
    let accounts = RefCell::new(Vec::new());
    let mut nodes = Nodes::with_failover(&target.addresses);
    if let Some(tls) = target.tls() {
        nodes.tls = Some(Arc::new(tls.config(true)?).into());
    }
    let connection = async |number: usize| {
        while begun.replace(begun.get() + 1) < count {
            // Create each account as a different admin user, because one admin sending all these
            // requests would exceed their rate limit.
            let admin = target.keys.mint(fresh_user(), Role::Admin, TOKEN_SECONDS);
            let staff = User { nodes: &nodes, number, token: Some(&admin) };
            let deadline = Instant::now() + ACCOUNT_LIMIT;
            let account = staff.post_until(&post, "unused", deadline).await.and_then(Response::ok);
            accounts.borrow_mut().push(account.map_err(|reason| {
                ExitError::new(Exit::Refused, format!("cannot create an account: {reason}"))
            })?);
            bar.inc(1);
        }
        Ok::<(), ExitError>(())
    };
    let created = try_join_all((0..CONNECTIONS).map(connection)).await;
    bar.finish_and_clear();
    created?;
    let mut accounts = accounts.take();
    accounts.shuffle(&mut rand::rng());
    Ok(accounts)
}
