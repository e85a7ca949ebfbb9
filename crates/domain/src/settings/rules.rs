//! Changing the settings.

use super::command::{SettingsExtraUpdate, SettingsUpdate};
use super::row::{LEVEL_1_HOLD_MS, LEVEL_1_WAITLIST_CAP, Settings, SettingsExtra};
use crate::draft::Draft;
use crate::field;
use crate::journal::event::Event;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::extra::OptionalFields as _;
use crate::kernel::feature::Feature;
use crate::kernel::identity::LimitBy;
use crate::kernel::value::Revision;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;

impl Rule for SettingsUpdate {
    fn since(&self) -> Level {
        Level::second_if(
            self.settings.return_after_ms.is_none()
                || self.settings.pay_within_ms > LEVEL_1_HOLD_MS
                || self.settings.waitlist_cap > LEVEL_1_WAITLIST_CAP
                || self.settings.limit_by != LimitBy::default()
                || self.settings.require_second_factor
                || self.settings.second_factor_since != Revision::default(),
        )
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SettingsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        update(draft, self, None, actor)
    }
}

impl Rule for SettingsExtraUpdate {
    fn since(&self) -> Level {
        Feature::Mailings.level().max(self.extra.since())
    }

    fn needs(&self) -> Needs {
        self.update.needs()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        self.extra.check().refuse()?;
        update(draft, &self.update, Some(self.extra.clone()), actor)
    }
}

/// Validates and replaces all settings. An existing order uses the new settings from its next change of
/// status. If `extra` is `None`, the `SettingsExtra` row stays as it is.
fn update(
    draft: &mut Draft<'_>,
    command: &SettingsUpdate,
    extra: Option<SettingsExtra>,
    actor: Actor,
) -> Result<Done, Refusal> {
    command.settings.check().refuse()?;
    field::version(draft.settings().row, Some(command.if_version))?;
    let second_factor_since = second_factor_since(draft, &command.settings, actor)?;
    let settings = draft.put(Settings { second_factor_since, ..command.settings });
    draft.publish(Event::SettingsChanged);
    let extra = extra.map(|extra| draft.put(extra)).or_else(|| draft.get::<SettingsExtra>(()));
    let settings = Box::new(*settings);
    Ok(match extra {
        Some(extra) => Done::SettingsWithExtra(settings, extra),
        None => Done::Settings(settings),
    })
}

/// Returns the log index at which `require_second_factor` was last turned on or off: that of this
/// command if the new settings `next` change it. Refuses such a change from an API key, because API keys
/// may never manage access.
fn second_factor_since(
    draft: &mut Draft<'_>,
    next: &Settings,
    actor: Actor,
) -> Result<Revision, Refusal> {
    let now = draft.settings();
    if now.require_second_factor == next.require_second_factor {
        Ok(now.second_factor_since)
    } else if matches!(actor, Actor::ApiKey { .. }) {
        Err(Refusal::PermissionDenied)
    } else if draft.has(Feature::EndedLogins) {
        Ok(Revision::default())
    } else {
        Ok(draft.stamp().revision)
    }
}
