//! Idempotency for requests that do more than propose one command.
//!
//! Most requests propose one command, and a retry gets its outcome from the receipt (the result stored
//! under the idempotency key). Others call another server, change the cluster's membership, or first
//! check a password or code that is no longer valid once they succeed. For these, the finished response
//! is encrypted and stored in a receipt of its own.
//!
//! That takes a second log entry. If the node dies between the two, a retry runs the request again. These
//! routes tolerate that: they refuse a used code, set the same value, or repeat a test.

use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::operation::JSON;
use firstcome_domain::command::ResponseStore;
use firstcome_domain::receipt::ReceiptKey;
use firstcome_domain::{Action, Actor, Command, Done, Outcome, Revision, find_receipt};
use firstcome_secrets::keys::feed;
use firstcome_secrets::seal::{open_response, seal_response};
use firstcome_storage::codec;
use serde::{Deserialize, Serialize};

use super::call::Call;
use super::idempotency;
use crate::app::App;
use crate::problem::{Code, Problem};
use crate::request::json::Json;
use crate::response::success::ApiResponse;

/// How long to wait for the leader when looking up a stored response before the handler runs, and when
/// storing one afterwards. The wait is bounded because some routes that store their responses must work
/// without a leader.
const LEADER_WAIT: Duration = Duration::from_secs(2);

#[derive(Serialize, Deserialize)]
struct StoredResponse {
    body: String,
    location: Option<String>,
    version: Option<u64>,
    revision: Option<Revision>,
}

/// Returns the response that is stored under the client's idempotency key, or runs the handler and tries
/// to store its response. Concurrent requests with the same key wait for each other on this node. Fails
/// with `idempotency_key_reused` if the stored response belongs to a different request.
///
/// Errors and oversized responses are not stored. Nothing is stored if there is no leader. In those
/// cases, a retry runs the handler again.
pub(super) async fn serve<F: Future<Output = Result<ApiResponse, Problem>>>(
    call: Call,
    key: String,
    handler: fn(Call) -> F,
) -> Result<ApiResponse, Problem> {
    let app = Arc::clone(&call.app);
    let receipt = receipt_key(&call, &key)?;
    let secret = call.secret_of(&key, &receipt.scope.0)?;
    let _turn = app.keys_in_flight.lock(receipt.scope).await;
    let had_leader = app.node.leader_name().is_some();
    if had_leader {
        drop(tokio::time::timeout(LEADER_WAIT, app.linearize()).await);
    }
    if let Some(response) = find(&call, receipt, &secret)? {
        return Ok(response);
    }
    let response = handler(call).await?;
    // Also try to store the response if a leader was known only before the handler ran. The request
    // itself may have transferred leadership to a node that this one has not heard from yet.
    let expects_leader = had_leader || app.node.leader_name().is_some();
    if expects_leader {
        // Failing to store the response is not an error, because the request itself has already
        // succeeded.
        let stored = StoredResponse {
            body: String::from_utf8_lossy(response.body.plain()).into_owned(),
            location: response.location.clone(),
            version: response.version,
            revision: response.revision,
        };
        store(&app, receipt, &secret, stored).await;
    }
    Ok(response)
}

/// Computes the key under which the response is stored for retries. It consists of a fingerprint of the
/// request, and a scope that hashes the caller, the route, the query and the idempotency key. An
/// anonymous request has no caller, so its fingerprint is hashed instead. This ensures that different
/// anonymous requests cannot collide.
fn receipt_key(call: &Call, key: &str) -> Result<ReceiptKey, Problem> {
    let mut mac = call.fingerprint_key()?;
    let body = serde_json::from_slice(&call.body).unwrap_or_else(|_| {
        // The body is not JSON, but a file or empty, so hash its raw bytes.
        feed(&mut mac, &call.body);
        Json::Null
    });
    let fingerprint = call.fingerprint_with(mac, &body);
    // Anonymous clients may pick the same idempotency key, so use the request's fingerprint in place of
    // a user id to keep them apart. Include the query too, so that an import's dry run and its real run
    // can use the same key.
    let owner = call.caller.map_or_else(|| hex::encode(fingerprint), |it| it.id.to_string());
    let principal = format!("{owner}?{}", call.query.encoded());
    Ok(ReceiptKey {
        scope: idempotency::scope(principal.as_bytes(), call.route, key.as_bytes()),
        fingerprint,
    })
}

/// Looks up and decrypts the stored response for `key`. Returns `None` if there is none or it has
/// expired. Fails if the key was used for a different request.
fn find(call: &Call, key: ReceiptKey, secret: &[u8; 32]) -> Result<Option<ApiResponse>, Problem> {
    let found = call.app.node.read(|rows| find_receipt(rows, key.scope))?;
    let Some((receipt, _)) = found.filter(|(it, _)| call.now() < it.expires_at) else {
        return Ok(None);
    };
    if receipt.key != key {
        return Err(Problem::new(Code::IdempotencyKeyReused));
    }
    let Ok(Outcome::Done(Done::Response(sealed))) = codec::decode_outcome(&receipt.outcome.0)
    else {
        return Err(Problem::new(Code::Internal));
    };
    let stored = open_response(secret, &sealed).and_then(|json| serde_json::from_slice(&json).ok());
    let StoredResponse { body, location, version, revision } =
        stored.ok_or_else(|| Problem::new(Code::Internal))?;
    Ok(Some(ApiResponse {
        location,
        version,
        revision,
        replayed: true,
        ..ApiResponse::media(call.route, JSON, body.into())
    }))
}

/// Encrypts a response and stores it in the cluster under `key`, so that a retry of the request can get
/// the same response. Returns `None` if the response is too large or was not committed in time.
async fn store(
    app: &App,
    key: ReceiptKey,
    secret: &[u8; 32],
    stored: StoredResponse,
) -> Option<()> {
    let sealed = seal_response(secret, &serde_json::to_vec(&stored).ok()?);
    let response = sealed.filter(|it| it.0.len() <= ResponseStore::BYTES_MAX)?;
    let command = Command {
        receipt: Some(key),
        ..Command::new(Actor::Anyone, Action::ResponseStore(ResponseStore { response }))
    };
    tokio::time::timeout(LEADER_WAIT, app.propose(Box::new(command))).await.ok()?.ok().map(drop)
}
