//! Invitations to join the cluster. Each is valid for one hour, and for one host.

use super::command::{InvitationCreate, InvitationRedeem, InvitationRevoke};
use super::row::{INVITATION_LIFE_MS, Invitation, Invitations, JoiningHost};
use crate::draft::Draft;
use crate::effect::row::AdminNotice;
use crate::effect::rules::notify_admins;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;

/// The most invitations that are stored. Beyond that, a new one replaces the oldest.
const INVITATIONS_MAX: usize = 32;
/// The maximum length of a peer address: a host name and a port.
const ADDRESS_CHARS_MAX: usize = 260;

impl Rule for InvitationCreate {
    const SINCE: Level = Feature::Invitations.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let now = draft.now();
        let mut row = stored(draft);
        // Do nothing if the invitation exists already, so that a repeated request neither extends it nor
        // makes a used one usable again.
        if row.find(&self.key, now).is_none() {
            row.all.retain(|it| now < it.expires_at);
            if row.all.len() >= INVITATIONS_MAX {
                row.all.remove(0);
            }
            let expires_at = now.plus(INVITATION_LIFE_MS);
            row.all.push(Invitation { key: self.key, expires_at, host: None });
            draft.put(row);
        }
        Ok(Done::Noted("invitation".to_owned()))
    }
}

impl Rule for InvitationRedeem {
    const SINCE: Level = Feature::Invitations.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::text("/address", &self.address, ADDRESS_CHARS_MAX)?;
        let mut row = stored(draft);
        let found = row.find(&self.key, draft.now()).ok_or(Refusal::NotFound(Kind::Invitation))?;
        let host = match found.host {
            Some(host) if host.id == self.host => host,
            Some(_) => return Err(Refusal::IdInUse),
            None => {
                row.last_number = row.last_number.max(self.numbers_used).saturating_add(1);
                let host = JoiningHost { id: self.host, number: row.last_number };
                for invitation in row.all.iter_mut().filter(|it| it.key == self.key) {
                    invitation.host = Some(host);
                }
                draft.put(row);
                notify_admins(draft, AdminNotice::HostJoined(host.number), &[]);
                host
            }
        };
        Ok(Done::Noted(format!("{} at {}", host.name(), self.address)))
    }
}

impl Rule for InvitationRevoke {
    const SINCE: Level = Feature::RevokedInvitations.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let mut row = stored(draft);
        let id = row.find(&self.key, draft.now()).ok_or(Refusal::NotFound(Kind::Invitation))?.id();
        row.all.retain(|it| it.key != self.key);
        draft.put(row);
        Ok(Done::Noted(id))
    }
}

/// Returns a copy of the invitations row, or an empty one if none is stored.
fn stored(draft: &mut Draft<'_>) -> Invitations {
    draft.get::<Invitations>(()).as_deref().cloned().unwrap_or_default()
}
