//! Reads an entry of the audit log back, for clients that recompute its hash.

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Revision, Stamp};
use serde_json::Value;

use crate::rfc3339;

/// Reads an entry as the API shows it.
pub fn read_audit_entry(shown: &Value) -> Option<AuditEntry> {
    let text = |name| shown.get(name).and_then(Value::as_str);
    let number = |name| shown.get(name).and_then(Value::as_u64);
    let bytes = |text: &str| hex::decode(text).ok();
    let reason = match text("reason_sealed") {
        Some(sealed) => Some(Sealed(bytes(sealed)?)),
        None => None,
    };
    Some(AuditEntry {
        seq: number("seq")?,
        stamp: Stamp {
            revision: Revision::new(number("revision")?),
            now: rfc3339::parse(text("at")?)?,
        },
        actor: text("actor_id")?.parse().ok()?,
        api_key: text("api_key_id").map(str::parse).transpose().ok()?,
        action: text("action")?.to_owned(),
        target: text("target")?.to_owned(),
        reason,
        previous: bytes(text("previous")?)?.try_into().ok()?,
        hash: bytes(text("hash")?)?.try_into().ok()?,
    })
}
