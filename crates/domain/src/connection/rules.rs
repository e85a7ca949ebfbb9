//! Stores the settings of a connection to an external service, and notifies the admins.

use super::command::{ConnectionRemove, ConnectionSet};
use super::row::{Connection, Service};
use crate::draft::Draft;
use crate::effect::row::AdminNotice;
use crate::effect::rules::notify_admins;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::id::UserId;
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::payment::incident::Incidents;
use crate::payment::ways;
use crate::permission::Needs;
use crate::rule::Rule;

impl Rule for ConnectionSet {
    fn since(&self) -> Level {
        self.service.since()
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::credentials(&self.sealed)?;
        let before = draft.get::<Connection>(self.service.number());
        let (row, since) = before.map_or_default(|it| (it.row, it.account_since));
        field::version(row, Some(self.if_version))?;
        let account_since: Millis = if self.is_new_account { draft.now() } else { since };
        let sealed = self.sealed.clone();
        draft.put(Connection { service: self.service, sealed, account_since, row });
        Ok(changed(draft, self.service, &self.told))
    }
}

impl Rule for ConnectionRemove {
    fn since(&self) -> Level {
        self.service.since()
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let key = self.service.number();
        draft.get::<Connection>(key).ok_or(Refusal::NotFound(Kind::Connection))?;
        draft.delete::<Connection>(key);
        Ok(changed(draft, self.service, &self.told))
    }
}

/// Finishes a change of a service's connection settings by mailing the active admins, except those who
/// were already mailed (`told`). For a payment provider, also deletes its recorded failures, and ends its
/// pause, so that it is offered to buyers. Returns `Done::Noted` with the service's name.
fn changed(draft: &mut Draft<'_>, service: Service, told: &[UserId]) -> Done {
    if let Some(all) = draft.get::<Incidents>(()) {
        let others = all.0.iter().filter(|(_, it)| Some(it.provider) != service.provider());
        draft.put(Incidents(others.cloned().collect()));
    }
    if let Some(provider) = service.provider() {
        ways::resume(draft, provider);
    }
    notify_admins(draft, AdminNotice::ConnectionChanged(service), told);
    Done::Noted(service.as_str().to_owned())
}
