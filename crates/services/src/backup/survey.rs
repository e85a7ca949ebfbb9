//! Compares a node's data with what its bucket has.

use std::io;

use firstcome_domain::Revision;
use firstcome_raft::Node;
use firstcome_secrets::fairness::FairnessKeys;
use firstcome_storage::log_archive::FileName;

use super::shop_files::{Claim, ListedBackup, ShopFiles, reach};

/// How many of the newest files are compared with the node's log, until one gives an answer.
const COMPARED_FILES_MAX: usize = 4;

/// Why a shop must close.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Stale {
    pub(super) reason: String,
    /// If the data was set back, the last revision that it shares with the bucket.
    pub(super) shared_until: Option<Revision>,
}

/// What the claims say about a history that is open.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Standing {
    /// The greatest claim is its own.
    Current,
    /// It is the newest history, but has not written its claim yet.
    Unclaimed,
    /// Another history has taken over.
    Superseded,
}

impl Standing {
    /// Judges the history `own` by the sorted `claims`. A history claims by itself only once, so two
    /// shops never take the bucket from each other in turn.
    pub(super) fn of(own: u32, claims: &[Claim]) -> Self {
        let has_claimed = claims.iter().any(|it| it.incarnation == own);
        match claims.last() {
            Some(greatest) if greatest.incarnation == own => Self::Current,
            Some(greatest) if has_claimed || greatest.incarnation > own => Self::Superseded,
            _ => Self::Unclaimed,
        }
    }
}

impl Stale {
    pub(super) fn superseded() -> Self {
        let reason = "the shop is closed, because its bucket says that it was restored and reopened \
                      on another host. If that one is the real shop, switch this one off";
        Self { reason: reason.to_owned(), shared_until: None }
    }
}

/// What a bucket has of a node's history.
pub(super) struct Survey {
    is_superseded: bool,
    /// The backup with the highest revision.
    pub(super) backup: Option<ListedBackup>,
    /// The log from a little before that backup on, or else from a little before the node's revision.
    log: Vec<FileName>,
}

impl Survey {
    /// Lists the claims, the backups and the end of the log.
    pub(super) async fn take(
        files: ShopFiles<'_>,
        node: &Node,
        keys: &FairnessKeys,
    ) -> io::Result<Self> {
        let own = node.incarnation();
        let (claims, backups) = tokio::try_join!(files.claims(Some(keys)), files.backups())?;
        let is_superseded = Standing::of(own, &claims) == Standing::Superseded
            || (claims.is_empty() && backups.iter().any(|it| it.id.incarnation > own));
        let backups = backups.into_iter().filter(|it| it.id.incarnation == own);
        let backup = backups.max_by_key(|it| it.revision);
        let around = backup.as_ref().map_or(node.applied().revision.get(), |it| it.revision);
        let log = if is_superseded { Vec::new() } else { files.log_around(own, around).await? };
        Ok(Self { is_superseded, backup, log })
    }

    pub(super) const fn is_superseded(&self) -> bool {
        self.is_superseded
    }

    /// Returns the highest revision in the log or in a backup.
    pub(super) fn end(&self) -> Option<u64> {
        let ends = self.log.iter().map(|it| *it.revisions.end());
        ends.chain(self.backup.iter().map(|it| it.revision)).max()
    }

    /// Returns whether there is a backup, and the log continues from it to its end without a gap.
    pub(super) fn is_restorable(&self) -> bool {
        self.backup.as_ref().is_some_and(|it| Some(reach(&self.log, it.revision)) == self.end())
    }

    /// Returns why the node's data is out of date, if it is. The linearizable read comes after the
    /// lists, so the node then has everything that any leader had uploaded. Fails without a quorum.
    pub(super) async fn compare(&self, node: &Node) -> io::Result<Option<Stale>> {
        if self.is_superseded {
            return Ok(Some(Stale::superseded()));
        }
        let applied = node.linearize().await.map_err(io::Error::other)?.get();
        let set_back = |what: String| Stale {
            reason: format!("the shop is closed, because {what}"),
            shared_until: Some(node.revision_at_start()),
        };
        if let Some(end) = self.end().filter(|end| *end > applied) {
            let what =
                format!("its data ends at revision {applied}, but its bucket has revision {end}");
            return Ok(Some(set_back(what)));
        }
        // A shop that was set back while its bucket was down may have grown past it since.
        for file in self.log.iter().rev().take(COMPARED_FILES_MAX) {
            let Some(differs) = node.differs_from_log_file(file.clone()).await? else { continue };
            let last = file.revisions.end();
            let what = format!("its bucket has other changes than its data at revision {last}");
            return Ok(differs.then(|| set_back(what)));
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_greatest_claim_counts_and_only_a_newer_history_claims_by_itself_once() {
        let standing = |own, incarnations: &[u32]| {
            let claim =
                |(number, incarnation): (u64, &u32)| Claim { number, incarnation: *incarnation };
            Standing::of(own, &(1..).zip(incarnations).map(claim).collect::<Vec<_>>())
        };
        assert_eq!(standing(0, &[]), Standing::Unclaimed);
        assert_eq!(standing(7, &[0]), Standing::Unclaimed, "it reopened while the bucket was down");
        assert_eq!(standing(7, &[0, 9]), Standing::Superseded);
        assert_eq!(standing(0, &[0, 7]), Standing::Superseded);
        assert_eq!(standing(7, &[0, 9, 7]), Standing::Current);
        assert_eq!(standing(9, &[0, 9, 7]), Standing::Superseded);
    }
}
