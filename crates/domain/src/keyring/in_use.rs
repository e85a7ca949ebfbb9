//! Finds the versions of the master key that stored data still depends on.

use std::collections::BTreeSet;

use super::row::{Keyring, MasterState, MasterVersion};
use crate::effect::row::{Effect, Mail, Work};
use crate::kernel::id::{EffectId, UserId};
use crate::user::row::UsersByMaster;
use crate::view::{RowSource, View as _};

/// How many outbox entries are read at a time.
const STEP_ROWS: usize = 256;

/// Returns the master key versions that are still needed, sorted by number: the active one, and
/// unretired ones that encrypt a user's data or a queued mail. If any version is in the state
/// `Known`, this reads the whole outbox.
pub fn versions_in_use(rows: &dyn RowSource) -> Vec<MasterVersion> {
    let Some(keyring) = rows.get::<Keyring>(()) else { return Vec::new() };
    let has_known = keyring.versions.iter().any(|version| version.state == MasterState::Known);
    let of_letters = if has_known { of_letters(rows) } else { BTreeSet::new() };
    let is_used = |version: &&MasterVersion| match version.state {
        MasterState::Active => true,
        MasterState::Known => {
            let user = |id| (version.number, UserId::new(id));
            of_letters.contains(&version.number)
                || !rows.scan::<UsersByMaster>(user(0), user(u128::MAX), 1).is_empty()
        }
        MasterState::Retired => false,
    };
    keyring.versions.iter().filter(is_used).cloned().collect()
}

/// Returns the master key versions that queued mails are encrypted with.
fn of_letters(rows: &dyn RowSource) -> BTreeSet<u32> {
    let mut versions = BTreeSet::new();
    let mut from = Some(0);
    while let Some(first) = from {
        let effects = rows.rows::<Effect>(EffectId::new(first), STEP_ROWS);
        from = effects.last().and_then(|effect| effect.id.get().checked_add(1));
        versions.extend(effects.iter().filter_map(|effect| match &effect.work {
            Work::Mail(Mail::Letter { sealed, .. }) => sealed.master_version(),
            Work::Mail(Mail::Notice { .. }) | Work::Payment(_) => None,
        }));
    }
    versions
}
