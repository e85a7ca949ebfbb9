//! The uses of an access code.

use super::row::AccessCode;
use crate::draft::Draft;
use crate::kernel::identity::Digest;
use crate::outcome::Refusal;
use crate::sale::row::Sale;
use crate::view::View;

/// The code that a buyer shows, if the sale needs one; `access_code_invalid` unless it has a use left
/// there.
pub(crate) fn require<V: View>(
    draft: &mut Draft<'_, V>,
    sale: &Sale,
    shown: Option<Digest>,
) -> Result<Option<Digest>, Refusal> {
    if !sale.extra.admission.needs_code {
        return Ok(None);
    }
    let code = shown.and_then(|hash| draft.get::<AccessCode>(hash));
    let is_valid = code.is_some_and(|code| code.sale == sale.whole() && code.used < code.uses);
    if is_valid { Ok(shown) } else { Err(Refusal::AccessCodeInvalid) }
}

/// `access_code_invalid` if the code that an order had is used up by now.
pub(crate) fn require_left<V: View>(
    draft: &mut Draft<'_, V>,
    hash: Option<Digest>,
) -> Result<(), Refusal> {
    let code = hash.and_then(|hash| draft.get::<AccessCode>(hash));
    if code.is_none_or(|code| code.used < code.uses) {
        Ok(())
    } else {
        Err(Refusal::AccessCodeInvalid)
    }
}

/// Takes a use (1) or gives one back (-1).
pub(crate) fn count<V: View>(draft: &mut Draft<'_, V>, hash: Option<Digest>, change: i32) {
    if let Some(code) = hash.and_then(|hash| draft.get::<AccessCode>(hash)) {
        draft.put(AccessCode { used: code.used.saturating_add_signed(change), ..*code });
    }
}
