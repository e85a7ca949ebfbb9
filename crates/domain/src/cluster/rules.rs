//! Raises the cluster's feature level by one. The level is never lowered.
//!
//! Every release must decide this command the same way, even one that does not know the new level;
//! such a node stops when the decision is applied. So the rule does not depend on the highest level
//! that this release knows. [`crate::decide::unavailable`] keeps a node from proposing a level that
//! it does not know.

use super::command::FeatureLevelRaise;
use super::row::FeatureLevel;
use crate::audit::row::AuditEntry;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::{Revision, RowStamp};
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::sale::publishing;
use crate::settings::row::Settings;
use crate::settings::row::SettingsExtra;
use crate::shop::unsafe_defaults::replace_defaults;

/// The maximum length of a release name.
const RELEASE_CHARS_MAX: usize = 64;

impl Rule for FeatureLevelRaise {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let next = draft.level().0.saturating_add(1);
        field::require(self.to == next, "/to", "out_of_range")?;
        field::text("/release", &self.release, RELEASE_CHARS_MAX)?;
        let level = self.to;
        let release = self.release.clone();
        draft.put(FeatureLevel { level, release, row: RowStamp::default() });
        // If the cluster itself requested the new feature level, it has just been created, so apply the
        // default settings for new clusters. This cannot make nodes diverge: an older release that lacks
        // this code does not support the new level, and stops anyway.
        let is_new = actor.user() == Some(AuditEntry::CLUSTER);
        if is_new && Level(level) == Level::SECOND && draft.get::<Settings>(()).is_none() {
            draft.put_defaults(Settings::for_new_cluster());
        }
        if is_new && Level(level) == Feature::NewClusterDefaults.level() {
            let mut settings = draft.settings();
            settings.limit_by.mailbox = true;
            draft.put_unstamped(settings);
            draft.put(SettingsExtra {
                line_mails: true,
                code_login: true,
                show_customers: true,
                ..SettingsExtra::default()
            });
        }
        if Level(level) == Feature::Unpublished.level() {
            publishing::stop_older_drafts(draft);
        }
        if Level(level) == Feature::ShopDefaults.level() {
            replace_defaults(draft, &self.extra.replaced);
        }
        let settings = draft.settings();
        if Level(level) == Feature::EndedLogins.level() && settings.require_second_factor {
            draft.put_unstamped(Settings { second_factor_since: Revision::default(), ..settings });
        }
        Ok(Done::FeatureLevel(self.to))
    }
}
