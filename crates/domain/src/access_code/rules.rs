//! Adding and revoking access codes.

use super::command::{AccessCodesAdd, AccessCodesRevoke, CODES_MAX, USES_MAX};
use super::row::AccessCode;
use crate::draft::Draft;
use crate::field::{self, Errors};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::sale::row::Sale;
use crate::sale::rules::require_not_over;
use crate::sale::variant::require_whole;

impl AccessCodesAdd {
    /// Validates the number of codes in a new batch and the uses per code. Returns the invalid
    /// fields.
    pub fn check(count: usize, uses: u32) -> Errors {
        field::check().range("/count", count, 1..=CODES_MAX).range("/uses", uses, 1..=USES_MAX)
    }
}

impl Rule for AccessCodesAdd {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let Self { sale, batch, uses, .. } = *self;
        Self::check(self.hashes.len(), uses).refuse()?;
        let row = draft.get::<Sale>(sale).ok_or(Refusal::NotFound(Kind::Sale))?;
        require_whole(&row)?;
        require_not_over(&row, draft.now())?;
        if self.hashes.iter().any(|hash| draft.get::<AccessCode>(*hash).is_some()) {
            return Err(Refusal::IdInUse);
        }
        for hash in &self.hashes {
            draft.put(AccessCode { hash: *hash, sale, uses, used: 0 });
        }
        Ok(Done::AccessCodes { sale, batch })
    }
}

/// Existing orders and waitlist entries that use a revoked access code are not affected.
impl Rule for AccessCodesRevoke {
    const SINCE: Level = Feature::KeptCodeUses.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::check().range("/codes", self.hashes.len(), 1..=CODES_MAX).refuse()?;
        let sale = draft.get::<Sale>(self.sale).ok_or(Refusal::NotFound(Kind::Sale))?;
        require_whole(&sale)?;
        let codes = self.hashes.iter().enumerate().map(|(at, hash)| {
            let code = draft.get::<AccessCode>(*hash).filter(|code| code.sale == sale.id);
            code.ok_or_else(|| field::invalid(format!("/codes/{at}"), "not_of_this_sale"))
        });
        for code in codes.collect::<Result<Vec<_>, _>>()? {
            draft.put(AccessCode { uses: 0, ..*code });
        }
        Ok(Done::Noted(sale.id.to_string()))
    }
}
