//! Legal withdrawals from a purchase that are declared without logging in: either staff record the
//! buyer's letter, or the buyer proves their e-mail address with a mailed code. That code authorises
//! nothing but a withdrawal, so it is accepted even if the account is blocked.

use super::backdating;
use super::command::{WithdrawalByCode, WithdrawalRecord};
use super::lifecycle::{done, find, load};
use super::withdrawal::require_refund_within_limit;
use crate::draft::Draft;
use crate::email_code::{CodePurpose, TypedCode};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::Sealed;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::user::find::by_email;

impl Rule for WithdrawalRecord {
    const SINCE: Level = Feature::LegalPeriods.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::RefundsCreate)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.statement.id)]
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.statement.name)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let statement = &self.statement;
        let now = draft.now();
        statement.check()?;
        let order = load(draft, statement.id)?;
        let at = self.received_at.unwrap_or(now);
        let at = backdating::within_life(draft, &order, "/received_at", at)?;
        let units = statement.accepted_units(draft, &order)?;
        require_refund_within_limit(draft, actor, &order, &units, at)?;
        Ok(done(statement.record(draft, order, units, at)))
    }
}

/// Records a buyer's withdrawal from a purchase, authorised by a code that was mailed to them. The code
/// is checked first, so that nobody without it learns anything about an order. The code is used up only
/// if this command succeeds.
impl Rule for WithdrawalByCode {
    const SINCE: Level = Feature::LegalPeriods.level();

    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.statement.id)]
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.statement.name)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let statement = &self.statement;
        let code = TypedCode::of(CodePurpose::Withdrawal, self.email, self.mac);
        statement.check()?;
        code.require(draft)?;
        let account = by_email(draft.base(), self.email);
        let order = find(draft, statement.id, |owner| account == Some(owner))?;
        if let Some(external) = order.payment.extra.external.as_ref()
            && order.is_paid_elsewhere()
        {
            return Err(Refusal::HandledElsewhere {
                number: external.main().and_then(|it| it.number.clone()),
            });
        }
        let units = statement.accepted_units(draft, &order)?;
        code.use_up(draft);
        Ok(done(statement.record(draft, order, units, draft.now())))
    }
}
